"""Validation estimates the final table, and works with Lightning's Trainer and callbacks."""

import copy
import re
from dataclasses import replace

import numpy as np
import pytest
import pytorch_lightning as pl
import torch
from pans import pan
from small_family import phases_of
from tiny import CPU, ZeroFlow, tiny_edited, tiny_recipe

from tempcons.base.frames import Frames
from tempcons.base.settings.components import Component
from tempcons.consistency.additions import sharpness_guard
from tempcons.consistency.generator_phase import GeneratorTunePhase
from tempcons.consistency.metrics.evaluate import Evaluator
from tempcons.consistency.monitoring.curves import load_curve
from tempcons.consistency.monitoring.validation import ValidationPairs, systematic_sample
from tempcons.consistency.outcome import measure_outcome
from tempcons.consistency.settings import PhaseSettings
from tempcons.errors import ConfigError
from tempcons.networks.training.run_log import RunLog

NAMES = ("e_warp", "e_warp_lai2018", "lpips", "sharpness")
RECIPE = tiny_recipe(pairs="both", phase1=PhaseSettings(0.02, 2, steps=2), phase2=PhaseSettings(1e-3, 1, steps=7))


def validated(point, prefix="val/"):
    return [point[prefix + name] for name in NAMES]


def in_table(phases, frames):
    return pytest.approx(validated(phases.measurements.table({"video": frames})["video"].summary, ""), rel=1e-4)


@pytest.mark.slow
def test_a_few_pairs_estimate_a_video_whose_error_comes_in_bursts():
    random = np.random.default_rng(0)
    times = np.arange(100)
    source = pan(speed=0, frames=100)[:, :32, :32]
    noise = random.normal(size=(100, 32, 32, 3))
    source[70:] = 255 - source[70:]
    strength = 2 + 14 * (abs(times - 22) < 4) + 8 * (abs(times - 61) < 3)

    def noisy(strength):
        return Frames((source + strength[:, None, None, None] * noise).clip(0, 255).astype(np.uint8))

    direct = noisy(strength)
    result = noisy(2 + 0.4 * strength)  # the bursts get better, and the rest gets worse
    table = Evaluator(direct, [ZeroFlow()], None, 0, cuts=[70], source=Frames(source))
    pairs = ValidationPairs(table, table.measure(direct), times)
    estimate = pairs.estimate(pairs.evaluator.measure(result.select(pairs.positions)))
    assert len(pairs.positions) <= 28
    for name in NAMES[:2]:
        assert estimate[name] == pytest.approx(table.measure(result).summary[name], rel=0.15)
        assert pairs.start[name] == pytest.approx(table.measure(direct).summary[name])


def test_a_short_clip_is_validated_on_all_its_pairs():
    random = np.random.default_rng(0)
    source = pan(speed=0, frames=16)[:, :32, :32]
    direct, result = (
        Frames((source + random.normal(size=source.shape) * random.uniform(1, 20, (16, 1, 1, 1))).astype(np.uint8))
        for _ in range(2)
    )
    table = Evaluator(direct, [ZeroFlow()], None, 0, source=Frames(source))
    pairs = ValidationPairs(table, table.measure(direct), np.arange(16))
    estimate = pairs.estimate(pairs.evaluator.measure(result.select(pairs.positions)))
    for name in NAMES[:2]:
        assert estimate[name] == pytest.approx(table.measure(result).summary[name])


def test_a_dominant_item_is_sampled_once_and_stands_only_for_itself():
    chosen, weights = systematic_sample(np.array([1.0, 1, 1, 100, 1, 1, 1]), 3)
    assert chosen.tolist() == [1, 3, 5]
    assert weights == pytest.approx([3, 1, 3])


@pytest.mark.parametrize("precision", ["32-true", "bf16-mixed"])
def test_the_curves_lead_from_the_direct_edits_row_to_each_phases_row(tmp_path, precision):
    phases = phases_of(tiny_edited(), RECIPE, tmp_path, metrics_every=1, trainer=replace(CPU, precision=precision))
    before = phases.video
    for result, steps in zip(phases.run().values(), ([0, 2, 4], [0, 2, 4, 7]), strict=True):
        points = [point for point in load_curve(result.folder) if "val/lpips" in point]
        assert [point["step"] for point in points] == steps
        assert validated(points[0]) == in_table(phases, before.frames)
        assert validated(points[-1]) == validated(points[-1], "estimate/") == in_table(phases, result.frames)
        before = result


@pytest.mark.parametrize("share", [0.5, 1.0])
def test_the_curve_shows_what_the_guard_undoes_also_from_the_cache(tmp_path, monkeypatch, share):
    def guard(render, direct, minimum):
        return render(share), sharpness_guard.GuardOutcome(share=share, trained=0.8, kept=0.9)

    monkeypatch.setattr(sharpness_guard, "last_sharp_state", guard)
    for _ in range(2):
        with RunLog([], tmp_path, {}) as log:
            phases = phases_of(
                tiny_edited(), replace(RECIPE, min_sharpness=0.9), tmp_path, metrics_every=1, log_id=log.id
            )
            results = phases.run()
        trained, guarded = list(log.points.values())[-2:]
        assert guarded["val/after_guard"] == guarded["step"] - trained["step"] == 1
        assert validated(guarded) == in_table(phases, results["phase2"].frames)
        assert (validated(guarded) == validated(trained)) == (share == 1)
        assert guarded["step"] == 12
        assert validated(log.points["phase2", 0]) == in_table(phases, results["phase1"].frames)


@pytest.mark.parametrize("devices", [1, pytest.param(2, marks=pytest.mark.slow)])
@pytest.mark.usefixtures("fork_server")
def test_callbacks_stop_a_single_epoch_and_keep_its_best_state(tmp_path, devices):
    settings = {
        "EarlyStopping": {"monitor": "val/e_warp_lai2018", "patience": 1, "min_delta": 1e9},
        "ModelCheckpoint": {"monitor": "val/lpips"},
    }
    callbacks = {
        name: Component({"_target_": f"pytorch_lightning.callbacks.{name}", **values}, name)
        for name, values in settings.items()
    }
    trainer = replace(CPU, devices=devices, callbacks=callbacks, root_dir=str(tmp_path / "run"))
    result = phases_of(tiny_edited(), RECIPE, tmp_path, trainer=trainer).run("generator")["phase2"]
    assert load_curve(result.folder)[-1]["step"] == 4
    assert [path.name for path in (tmp_path / "run").rglob("*.ckpt")] == ["epoch=0-step=2.ckpt"]


def keeping_the_best(folder, devices=1):
    """The LPIPS to the direct edit grows as a phase trains, so the first validated state is the best."""
    values = {"_target_": "pytorch_lightning.callbacks.ModelCheckpoint", "monitor": "val/lpips", "dirpath": str(folder)}
    callbacks = {"best": Component(values | {"filename": "best", "save_last": True}, "best")}
    return replace(CPU, devices=devices, callbacks=callbacks, restore_best=True)


@pytest.mark.parametrize("devices", [1, pytest.param(2, marks=pytest.mark.slow)])
@pytest.mark.usefixtures("fork_server")
@pytest.mark.filterwarnings("ignore:Checkpoint directory")
def test_each_phase_can_deliver_its_best_state_and_has_its_own_files(tmp_path, devices):
    trainer = keeping_the_best(tmp_path / "kept", devices)
    with RunLog([], tmp_path, {}) as log:
        recipe = replace(RECIPE, mapper_init="zero")
        phases = phases_of(tiny_edited(), recipe, tmp_path, trainer=trainer, log_id=log.id)
        results = phases.run()
    for name in ("phase1", "phase2"):
        points = [point for point in load_curve(results[name].folder)[1:] if "val/lpips" in point]
        best = min(points, key=lambda point: point["val/lpips"])
        assert best is not points[-1]
        assert validated(best) == in_table(phases, results[name].frames)
        checkpoint = torch.load(tmp_path / "kept" / name / "best.ckpt", weights_only=True)
        generator = copy.deepcopy(phases.video.generator)
        generator.load_state_dict(checkpoint["generator"])
        torch.testing.assert_close(generator(checkpoint["codes"]), results[name].generator(results[name].codes))
        assert (tmp_path / "kept" / name / "last.ckpt").exists()
    assert validated(log.last_values) == in_table(phases, results["phase2"].frames)
    assert log.last_values["val/after_restore"] == 1
    if devices == 1:  # the same cache doesn't give the best state to a run that asks for the last
        last = phases_of(tiny_edited(), recipe, tmp_path, trainer=replace(trainer, restore_best=False)).run("latent")
        assert not last["phase1"].codes.equal(results["phase1"].codes)


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:Checkpoint directory")
def test_a_resumed_phase_remembers_its_best_state(tmp_path, monkeypatch):
    recipe = replace(RECIPE, phase2=PhaseSettings(1e-3, 4, steps=2))

    def tuned(run, cache):
        trainer = keeping_the_best(tmp_path / run)
        return phases_of(tiny_edited(), recipe, tmp_path / cache, trainer=trainer).run("generator")["phase2"]

    def interrupt(module):
        if module.current_epoch == 2:
            raise KeyboardInterrupt

    with monkeypatch.context() as patch, pytest.raises(KeyboardInterrupt):
        patch.setattr(GeneratorTunePhase, "on_train_epoch_start", interrupt)
        tuned("run", "cache")
    assert np.array_equal(*(tuned("run", cache).frames.take(slice(None)) for cache in ("cache", "other")))


def test_restoring_the_best_state_needs_a_checkpoint_that_monitors(tmp_path):
    with pytest.raises(ConfigError, match="needs a ModelCheckpoint that monitors"):
        phases_of(tiny_edited(), RECIPE, tmp_path, trainer=replace(CPU, restore_best=True)).run()


def test_the_log_gives_the_epochs_that_ran(tmp_path, caplog):
    values = {"_target_": "pytorch_lightning.callbacks.EarlyStopping", "monitor": "val/e_warp", "min_delta": 1e9}
    trainer = replace(CPU, callbacks={"stop": Component(values | {"patience": 1}, "stop")})
    recipe = replace(RECIPE, phase1=PhaseSettings(0.02, 5, steps=1))
    with caplog.at_level("INFO", "tempcons"):
        phases_of(tiny_edited(), recipe, tmp_path, trainer=trainer).run("latent")
    assert re.search(r"phase 1: done in .*stopped at step 2; the plan was 5 steps in 5 epochs", caplog.text)


@pytest.mark.parametrize(("limit", "steps"), [(0.5, 2), (1.0, 4), (0.01, 1), (3, 3)])
def test_a_limit_that_is_a_fraction_refers_to_the_phases_steps(tmp_path, limit, steps):
    trainer = replace(CPU, arguments={"limit_train_batches": limit, "limit_val_batches": limit})
    recipe = replace(RECIPE, phase2=PhaseSettings(1e-3, 1, steps=4))
    result = phases_of(tiny_edited(), recipe, tmp_path, trainer=trainer).run("generator")["phase2"]
    last = load_curve(result.folder)[-1]
    assert last["step"] == steps
    assert "val/e_warp" in last


def test_the_trainers_arguments_can_choose_when_to_validate(tmp_path):
    trainer = replace(CPU, arguments={"val_check_interval": 3})
    result = phases_of(tiny_edited(), RECIPE, tmp_path, trainer=trainer).run("generator")["phase2"]
    assert [point["step"] for point in load_curve(result.folder) if "val/lpips" in point] == [0, 3, 6, 7]


@pytest.mark.parametrize(
    ("phase", "devices"),
    [("latent_phase", 1), ("generator_phase", 1), pytest.param("generator_phase", 2, marks=pytest.mark.slow)],
)
def test_a_users_trainer_validates_before_and_after_a_fit(tmp_path, phase, devices, fork_server):
    phases = phases_of(tiny_edited(), replace(RECIPE, mapper_init="zero"), tmp_path)
    module = getattr(phases, phase)()
    quiet = {"logger": False, "enable_checkpointing": False}
    strategy = "auto" if devices == 1 else pl.strategies.DDPStrategy(start_method=fork_server)
    trainer = pl.Trainer(accelerator="cpu", devices=devices, strategy=strategy, max_steps=3, **quiet)
    [before] = trainer.validate(module, phases.pairs())
    assert before["val/e_warp"] == pytest.approx(phases.measurements.direct.summary["e_warp"], rel=1e-3)
    if devices == 1:
        trainer.fit(module, phases.pairs())
        random_state = torch.get_rng_state()
        assert trainer.validate(module, phases.pairs())[0]["val/lpips"] > before["val/lpips"]
        assert torch.get_rng_state().equal(random_state)


def test_a_curve_that_was_estimated_from_one_pair_ends_at_the_tables_figures(tmp_path, monkeypatch):
    monkeypatch.setattr("tempcons.consistency.monitoring.validation.ALL_UP_TO", 0)
    monkeypatch.setattr("tempcons.consistency.monitoring.measuring.PAIRS", 1)
    with RunLog([], tmp_path, {}) as log:
        phases = phases_of(tiny_edited(), RECIPE, tmp_path, metrics_every=1, log_id=log.id)
        phases.run()
        outcome = measure_outcome(phases, RECIPE, {}, log)
    *_, estimated, last = outcome.curve
    assert validated(last) == validated(outcome.metrics, "") != validated(estimated)
    assert last["val/table"] == last["step"] - estimated["step"] == 1
