"""What a phase runs with, given its recipe, its video and its devices."""

from collections import Counter
from dataclasses import replace
from functools import cache

import pytest
from small_family import phases_of
from tiny import CPU, tiny_edited, tiny_recipe

from tempcons import compose
from tempcons.base.cache import make_key
from tempcons.consistency.pairs import AnchorPairDataModule
from tempcons.consistency.plan import PhaseInput, make_plan
from tempcons.consistency.settings import PhaseSettings
from tempcons.networks.training.callbacks import load_epochs

SHORT = PhaseInput(domain="out", can_follow_source=True, frames=24, pairs=69, flow_size=128)
LONG = replace(SHORT, frames=300, pairs=1100)


@cache
def sketch(settings):
    return compose("edit=nada_sketch", *settings.split())


def plan(settings, phase="phase2", video=SHORT):
    return make_plan(sketch(settings).recipe, video, sketch(settings).trainer).phases[phase]


@pytest.mark.parametrize(
    ("settings", "video", "steps", "passes"),
    [
        ("", SHORT, 69, 1),
        ("", LONG, 196, 1),
        ("trainer.devices=2", SHORT, 35, 1),
        ("trainer.devices=2", LONG, 98, 1),
        ("budget.out.phase2.steps=300", SHORT, 69, 1),
        ("phase2.steps=300", SHORT, 300, 5),
        ("phase2.steps=300", LONG, 300, 1),
        ("phase2.steps=300 trainer.devices=2 pairs_per_step=2", SHORT, 300, 18),
        ("phase2.steps=300 +phase2.repeat_pairs=false", SHORT, 69, 1),
        ("phase2.steps=300 +trainer.limit_train_batches=0.5", SHORT, 150, 3),
        ("phase2.steps=null phase2.epochs=2", SHORT, 138, 1),
        ("+trainer.accumulate_grad_batches=2 +trainer.max_epochs=3 +trainer.max_steps=100", SHORT, 100, 1),
        ("recipe=paper +phase2.steps=100", SHORT, 500, 2),
    ],
)
def test_typed_steps_are_taken_and_the_budgets_are_a_limit(settings, video, steps, passes):
    planned = plan(settings, video=video)
    assert (planned.steps, planned.passes) == (steps, passes)


def test_typed_steps_of_a_compared_recipe_are_taken():
    compared = sketch("compare=tempcons compare.phase2.steps=300 compare.phase2.lr=1e-4").compare
    planned = make_plan(compared, LONG, CPU).phases["phase2"]
    assert (planned.steps, planned.settings.kernel_lr) == (300, 0.0012)
    assert make_plan(compared, SHORT, CPU).phases["phase2"].steps == 300


@pytest.mark.parametrize(
    ("settings", "rates"),
    [
        ("", (1e-3, 0.012)),
        ("phase2.lr=1e-5", (1e-5, 1.2e-4)),
        ("phase2.lr=1e-5 phase2.kernel_lr=0.5", (1e-5, 0.5)),
        ("trainer.devices=4", (2e-3, 0.024)),
        ("trainer.devices=4 device_lr_power=1", (4e-3, 0.048)),
        ("trainer.devices=4 phase2.steps=10", (1e-3, 0.012)),
    ],
)
def test_the_rates_of_phase_2_follow_its_lr_and_its_devices(settings, rates):
    planned = plan(settings).settings
    assert (planned.lr, planned.kernel_lr) == rates


def test_the_weight_decay_grows_with_the_devices():
    assert plan("trainer.devices=4").recipe.weight_decay == 2 * plan("").recipe.weight_decay


@pytest.mark.parametrize(
    ("settings", "follows", "start", "lr"),
    [("", True, "calm", 0.6), ("calm_lr_factor=1", True, "calm", 6.0), ("", False, "solved", 6.0)],
)
def test_only_a_calm_start_lowers_the_rate_of_phase_1(settings, follows, start, lr):
    record = plan(settings, "phase1", replace(SHORT, can_follow_source=follows)).record()
    assert (record["start"], record["lr"]) == (start, lr)


@pytest.mark.parametrize(("patch", "used"), [(0.2, 0.5), (0.6, 0.625)])
def test_the_patch_is_the_one_that_is_rendered(patch, used):
    assert plan(f"phase2.patch={patch}").record()["patch"] == used


def test_each_pass_has_all_pairs_in_a_new_order():
    edited = tiny_edited()

    def frames(passes):
        loader = AnchorPairDataModule(edited, edited.codes, "both", passes=passes).train_dataloader()
        return [tuple(batch["frame_ids"][0].tolist()) for batch in loader]

    once = frames(1)
    twice = frames(2)
    assert twice[: len(once)] == once
    assert twice[len(once) :] != once
    assert Counter(twice[len(once) :]) == Counter(once)


def test_only_steps_that_change_the_training_train_again(tmp_path):
    def trained(steps, repeats):
        recipe = tiny_recipe(phase2=PhaseSettings(1e-3, 1, steps=steps, repeat_pairs=repeats))
        return phases_of(tiny_edited(), recipe, tmp_path).tune_generator().folder

    assert trained(6, False) == trained(9, False) == trained(4, True)  # the video has four pairs
    assert load_epochs(trained(6, True))[-1]["step"] == 6


@pytest.mark.parametrize(
    ("phase", "change"),
    [
        *(("phase1", change) for change in ("thumbnails=false", "phase1.patch=1", "phase1.growth=0")),
        *(("phase1", change) for change in ("phase1.divide_steps=false", "budget=thorough")),
        *(("phase2", change) for change in ("phase2.patch=1", "phase2.kernel_lr=0.1")),
        *(("phase2", change) for change in ("phase2.growth=0", "phase2.divide_steps=false", "device_lr_power=1")),
        ("phase2", "+phase2.repeat_pairs=true"),
    ],
)
def test_what_changes_a_plan_changes_the_cache_key(phase, change, tmp_path):
    def key(settings):
        config = sketch(f"trainer.devices=2 lambda_target=0 {settings}")
        phases = phases_of(tiny_edited(), config.recipe, tmp_path, trainer=config.trainer)
        phases.plan = make_plan(config.recipe, replace(LONG, domain="in", pairs=100), config.trainer)
        return make_key(phase, phases.key(phase))

    assert key(change) != key("")


@pytest.mark.parametrize(("settings", "steps"), [("", 32), ("phase2.detail_factor=1", 80), ("phase2.steps=50", 50)])
def test_frames_with_their_own_detail_take_fewer_of_the_budgets_steps(settings, steps):
    assert plan(settings, video=replace(SHORT, frames=32, pairs=93, keeps_motion=True)).steps == steps


def test_a_strong_l_r_shortens_only_muons_steps_and_keeps_its_weight():
    usual = plan("").settings
    plans = [plan(f"lambda_r={weight}") for weight in (0, 20, 320, 5120)]
    assert [each.settings.kernel_lr / usual.kernel_lr for each in plans] == pytest.approx([1, 1, 0.5, 0.25])
    assert [each.recipe.r_weight for each in plans] == [0, 20, 320, 5120]
    assert {each.settings.lr for each in plans} == {usual.lr}
    for setting in "full_step_r_weight=null", "max_r_weight=20":
        assert plan(f"lambda_r=320 {setting}").settings == usual
