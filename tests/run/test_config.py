"""Every option in conf/ is accepted, and recipe values are resolved by domain and edit."""

from dataclasses import replace
from pathlib import Path

import pytest
import yaml
from composed import parsed
from tiny import ROOT

from tempcons.api import compose
from tempcons.consistency.settings import PHASES, PhaseSettings
from tempcons.editing.inversion.methods import PTI, Encoder

pytestmark = pytest.mark.settings

CONF = ROOT / "conf"
NEEDS = {
    "clip=file": ["clip.path=some.mp4"],
    "clip=ravdess": ["clip.path=some.mp4"],
    "baselines=folder": [f"baselines.folder={CONF}"],
    "baselines=latent_transformer": ["family=ffhq", "edit=eyeglasses"],
    "family=custom": ["family.generator._target_=mine.Generator", f"edit.file={CONF / 'config.yaml'}"],
    "edit=examples": ["edit.examples=portraits"],
    "edit=stack": ["edit.stack=[smile,beard:0.5]"],
}


def options() -> list[str]:
    """List every GROUP=NAME in conf/."""
    return [f"{path.parent.name}={path.stem}" for path in sorted(CONF.glob("*/*.yaml"))]


def required_settings(option: str) -> list[str]:
    """Return the other settings that an option requires, such as an edit's family, file or prompts."""
    group, name = option.split("=")
    if group != "edit" or option in NEEDS:
        return NEEDS.get(option, [])
    edit = yaml.safe_load((CONF / "edit" / f"{name}.yaml").read_text(encoding="utf-8"))
    placeholders = {"file": str(CONF / "config.yaml"), "source": "a photo", "target": "a sketch"}
    overrides = [f"edit.{key}={placeholders[key]}" for key, value in edit.items() if value == "???"]
    return overrides if edit.keys() & {"mobile", "_target_"} else [*overrides, "family=ffhq"]


@pytest.mark.slow
@pytest.mark.parametrize("option", options())
def test_every_option_is_accepted(option):
    group, name = option.split("=")
    config = parsed(f"{group}=[{name}]" if group == "baselines" else option, *required_settings(option))
    names = {"recipe": config.recipe.recipe, "trainer": config.trainer.name, "edit": config.edit.name}
    assert config.phase in PHASES
    assert name in ("stack", "words") or names.get(group, name) == name


def test_defaults_need_no_account_and_no_extra_downloads():
    config = parsed()
    assert (config.family.name, config.recipe.recipe, config.phase) == ("mobile", "tempcons", "full")
    assert config.official_weights() == ["alexnet", "mobilestylegan-ffhq", "face-mesh", "eye-landmarks"]
    assert config.composed["logger"]["wandb"] == "offline"


def test_the_papers_values_by_domain_and_edit():
    smile, sketch, glasses = (
        parsed("recipe=paper", "family.calibration=null", f"edit={e}").recipe
        for e in ("smile", "nada_sketch", "eyeglasses")
    )
    for recipe in (smile, sketch, glasses):
        assert (recipe.lambda_eps, recipe.lambda_rf, recipe.lambda_r, recipe.visibility) == (10, 0.1, 200, 10)
        assert recipe.lambda_target == recipe.lambda_sharp == 0
        assert recipe.pairs == "anchor"
    assert (smile.alpha, sketch.alpha, glasses.alpha) == (0.04, 0.04, 0.12)
    assert (smile.lambda_photo, smile.lambda_m, smile.last_layer) == (1, 7.5, None)
    assert parsed("edit=eyeglasses", "family=ffhq").recipe == glasses
    assert (smile.phase1, smile.phase2) == (PhaseSettings(0.05, 10), PhaseSettings(1e-4, 5))
    assert (sketch.phase1, sketch.phase2) == (PhaseSettings(0.005, 5), PhaseSettings(8e-4, 5))


def test_the_familys_calibration_reaches_the_papers_recipe_and_the_command_line_wins():
    changed = ("edit=smile", "family.calibration.lambda_eps=3", "family.calibration.phase2_lr=0.5")
    for recipe in (parsed("recipe=paper", *changed).recipe, parsed("compare=paper", *changed).compare):
        assert recipe is not None
        assert (recipe.lambda_eps, recipe.phase2.lr, recipe.last_layer) == (3, 0.5, 6)
    assert parsed("recipe=paper", "lambda_eps=7", *changed).recipe.lambda_eps == 7
    assert parsed(*changed).recipe == parsed("edit=smile").recipe


def test_a_value_on_the_command_line_reaches_the_recipe():
    config = compose("edit=smile", "lambda_r=50", "phase1.lr=0.3", "alpha=0.7", "compare=paper", "compare.lambda_m=1")
    assert (config.recipe.lambda_r, config.recipe.phase1.lr, config.recipe.alpha) == (50, 0.3, 0.7)
    assert config.compare is not None
    assert (config.compare.lambda_r, config.compare.lambda_m, config.compare.alpha) == (200, 1, 0.04)
    assert parsed("alpha=0.5", "edit=nada_sketch").recipe.alpha == 0.5


def test_trainers_for_smaller_gpus_use_checkpointing():
    trainers = [parsed(f"trainer={name}").trainer for name in ("24gb", "12gb", "8gb")]
    assert [t.checkpointing for t in trainers] == [False, True, True]
    assert parsed("trainer=8gb", "trainer.precision=32-true").trainer.precision == "32-true"


def test_only_reference_frames_of_layers_on_the_mesh_get_the_shorter_phases():
    configs = {True: parsed(), False: parsed("every_frame=true")}
    steps = {
        (kind, on_references): configs[on_references].recipe_of(kind).phase2.steps
        for kind in ("surface", "accessory", "replacement")
        for on_references in (True, False)
    }
    assert {case for case in steps if steps[case] == 14} == {("surface", True), ("accessory", True)}
    assert set(steps.values()) == {14, 24}


@pytest.mark.parametrize("setting", ["phase2.steps=9", "phase2={steps:9}"])
def test_what_a_user_sets_holds_for_every_layer(setting):
    config = compose(setting)
    assert (config.recipe.phase2.steps, config.mesh_recipe.phase2.steps, config.mesh_recipe.phase1.steps) == (9, 9, 12)


def test_the_edit_selects_the_domain_unless_the_user_does():
    def chosen(*settings):
        config = compose("recipe=paper", *settings)
        return config.domain, config.recipe.phase1.lr, config.recipe.frozen_share, config.recipe.lambda_m

    inside, outside = ("in", 0.05, 0.0, 0.5), ("out", 0.005, 0.4444, 0.0)
    assert chosen() == chosen("edit=nada_sketch", "domain=in") == chosen("edit=nada_elf", "people=[smile]") == inside
    assert chosen("edit=nada_sketch") == chosen("domain=out") == chosen("edit=[smile,nada_elf]") == outside
    assert chosen("edit=[smile,nada_elf]", "domain=in") == inside
    assert chosen("edit=[smile,nada_elf]", "domain.paper.phase1.lr=0.7")[:2] == ("out", 0.7)
    people = compose("people=[smile,nada_elf]")
    assert (people.domain, people.others[0].domain, people.others[0].recipe.phase2.steps) == ("in", "out", 80)


def test_the_domain_selects_the_inversion_of_the_official_networks():
    assert compose("family=ffhq", "edit=nada_sketch", "phase=both").inversion == Encoder("restyle_psp")
    assert compose("family=ffhq", "edit=nada_sketch", "inversion=e4e").inversion == Encoder("e4e")
    assert isinstance(compose("family=ffhq").inversion, PTI)
    assert compose("edit=nada_sketch").inversion == compose().inversion


def test_composed_settings_are_resolved_for_the_edit():
    glasses, sketch = (parsed(f"edit={e}", "compare=paper").composed for e in ("eyeglasses", "nada_sketch"))
    assert (glasses["alpha"], glasses["phase2"]["steps"], glasses["compare"]["phase1"]["lr"]) == (0.12, 24, 0.05)
    assert (sketch["alpha"], sketch["phase2"]["steps"], sketch["compare"]["phase1"]["lr"]) == (0.12, 80, 0.005)


def test_settings_are_kept_as_plain_values():
    composed = parsed("lambda_r=7", f"clip.path={Path('a b.mp4')}").composed
    assert (composed["lambda_r"], composed["clip"]["path"]) == (7, "a b.mp4")
    assert type(composed["clip"]) is dict


@pytest.mark.parametrize(("has_bf16", "precision"), [(True, "bf16-mixed"), (False, "32-true")])
def test_half_precision_only_on_cpus_with_bf16(monkeypatch, has_bf16, precision):
    monkeypatch.setattr("torch.cpu._is_avx512_bf16_supported", lambda: has_bf16)
    assert parsed("trainer=cpu").trainer.cache_key()["precision"] == precision
    assert parsed("trainer=cpu", "trainer.precision=32-true").trainer.used_precision == "32-true"


def test_all_frames_are_measured_if_asked_for():
    assert parsed("metrics=all", "metrics.slice_row=0.5").renders_every_frame
    assert not parsed().renders_every_frame


def test_a_setting_selects_reference_frames_and_the_name_of_the_recipe_does_not():
    assert parsed("recipe=paper").renders_every_frame
    assert parsed("recipe=released_code").renders_every_frame
    assert not parsed("recipe=paper", "every_frame=false").renders_every_frame
    default = parsed()
    assert not replace(default, recipe=replace(default.recipe, recipe="mine")).renders_every_frame


def test_the_budget_follows_the_device_unless_it_is_chosen(monkeypatch):
    on_cpu = compose("edit=nada_sketch")
    quick = compose("edit=nada_sketch", "budget=quick")
    assert on_cpu == compose("edit=nada_sketch", "budget=standard")
    assert on_cpu.recipe.phase2.growth
    monkeypatch.setattr("tempcons.networks.training.gpu.gpu_problem", lambda: None)
    on_gpu = compose("edit=nada_sketch")
    assert on_gpu == compose("edit=nada_sketch", "budget=thorough")
    assert on_gpu.recipe.phase2.patch == on_gpu.mesh_recipe.phase2.patch == 1
    assert not on_gpu.recipe.thumbnails
    assert compose("edit=nada_sketch", "budget=quick") == quick
    assert not quick.recipe.phase2.growth


@pytest.mark.parametrize("setting", ["phase2.steps=7", "budget.out.phase2.steps=7"])
def test_steps_that_a_user_sets_win_over_the_budget_of_a_gpu(setting, monkeypatch):
    monkeypatch.setattr("tempcons.networks.training.gpu.gpu_problem", lambda: None)
    assert compose("edit=nada_sketch", setting).recipe.phase2.steps == 7
