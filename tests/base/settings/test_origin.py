"""A value that the user sets always wins, and another ``_target_`` doesn't inherit the old one's arguments."""

import pytest
import yaml
from command_line import train
from lab import write

from tempcons import compose
from tempcons.base.settings.nested import flattened
from tempcons.errors import ConfigError

pytestmark = pytest.mark.settings

STYLE_STACK = "edit=[smile,nada_elf]"  # only its editors' classes know that it is out-of-domain


@pytest.fixture(params=[False, True], ids=["cpu", "gpu"])
def has_gpu(request, monkeypatch):
    monkeypatch.setattr("tempcons.networks.training.gpu.gpu_problem", lambda: None if request.param else "none")
    return request.param


def values_of(group: str, *settings: str) -> dict:
    """Return the plain values of a group by their dotted names, as a run has them."""
    values = flattened({group: compose(*settings).composed[group]})
    return {name: value for name, value in values.items() if name != f"{group}.name"}


def as_overrides(values: dict) -> list[str]:
    return [f"{name}={'null' if value is None else value}" for name, value in values.items()]


@pytest.mark.parametrize("option", ["quick", "standard", "thorough"])
def test_every_value_of_another_budget_can_be_set(has_gpu, option):
    wanted = values_of("budget", f"budget={option}")
    budget = flattened({"budget": compose(*as_overrides(wanted)).composed["budget"]})
    assert budget == wanted | {"budget.name": "thorough" if has_gpu else "standard"}


@pytest.mark.parametrize(("edit", "other"), [(STYLE_STACK, "in"), ("edit=[smile,beard]", "out")])
def test_every_value_of_the_other_domain_can_be_set(edit, other):
    settings = edit, "family.calibration=null"
    own = values_of("domain", *settings)
    wanted = values_of("domain", *settings, f"domain={other}")
    wanted = {name: value for name, value in wanted.items() if name in own}
    assert sum(own[name] != value for name, value in wanted.items()) >= 18
    assert values_of("domain", *settings, *as_overrides(wanted)) == own | wanted


def test_the_other_values_follow_the_device_and_the_editor(has_gpu):
    settings = STYLE_STACK, "budget.out.phase2.steps=80", "domain.tempcons.lambda_photo=40"
    automatic = compose(*settings)
    chosen = compose(*settings, "domain=out", f"budget={'thorough' if has_gpu else 'standard'}")
    assert automatic == chosen
    assert (chosen.recipe.phase2.steps, chosen.recipe.lambda_photo) == (80, 40)
    assert compose("trainer=cpu").composed["budget"]["name"] == "standard"


def test_a_value_of_the_domain_wins_over_the_calibration():
    recipe = compose(STYLE_STACK, "recipe=paper", "domain.paper.phase1.lr=0.05", "domain.paper.phase2.lr=1e-4").recipe
    assert (recipe.phase1.lr, recipe.phase2.lr) == (0.05, 1e-4)


def test_a_value_in_a_users_file_wins_too(has_gpu, tmp_path):
    files = {"experiment/mine.yaml": "budget: {out: {phase2: {steps: 80}}}\ndomain: {tempcons: {lambda_photo: 40.0}}"}
    write(tmp_path, files | {"budget/mine.yaml": "defaults: [auto, _self_]\nthumbnails: true"})
    recipe = compose(f"--config-dir={tmp_path}", "experiment=mine", "budget=mine", STYLE_STACK).recipe
    assert (recipe.phase2.steps, recipe.lambda_photo, recipe.thumbnails) == (80, 40, True)
    assert recipe.phase2.patch == (1.0 if has_gpu else 0.5)


def test_cfg_job_shows_what_this_machine_runs(has_gpu, capsys):
    shown = yaml.safe_load(train(["--cfg", "job", STYLE_STACK, "family.flow._target_=tempcons.DISFlow"], capsys).out)
    assert (shown["budget"]["name"], shown["phase2"]["steps"]) == (("thorough", 150) if has_gpu else ("standard", 80))
    assert shown["inversion"]["codes"]["steps"] == (120 if has_gpu else 26)
    assert shown["family"]["flow"] == {"_target_": "tempcons.DISFlow", "size": None}
    assert "hydra" not in shown


def test_another_target_in_a_file_leaves_the_old_arguments_behind():
    family = compose("family=ffhq", "experiment=table3").family
    assert family.second_flow.network.values == {"_target_": "tempcons.networks.flow.FarnebackFlow"}


def test_another_target_on_the_command_line_keeps_what_is_no_argument():
    flow = compose("family=ffhq", "family.flow._target_=tempcons.DISFlow").family.flow
    assert (flow.network.values, flow.size) == ({"_target_": "tempcons.DISFlow"}, 256)


def test_an_argument_that_is_set_with_the_new_target_is_checked():
    flow = compose("family.flow.updates=2", "family.flow._target_=tempcons.DISFlow").family.flow
    with pytest.raises(ConfigError, match=r"no setting family\.flow\.updates"):
        flow.network.check()


def test_only_the_same_class_or_a_subclass_inherits_the_arguments(tmp_path, monkeypatch):
    code = """
from tempcons.editing.inversion.methods import Joint
class Derived(Joint): pass
def other_flow(weights="mine"): pass
"""
    write(tmp_path, {"replacing.py": code})
    monkeypatch.syspath_prepend(tmp_path)
    config = compose("inversion._target_=replacing.Derived", "family.flow._target_=replacing.other_flow")
    assert config.inversion.codes == compose().inversion.codes
    assert not config.family.flow.weights
    assert compose("family.flow._target_=tempcons.pretrained_raft").family.flow.weights == "flow"
