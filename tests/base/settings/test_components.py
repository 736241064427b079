"""A user's classes and files: how they are found and checked, what they add to cache keys, and old spellings."""

import pytest
import torch
import yaml
from command_line import train
from lab import own_folder, write
from small_family import phases_of, small_clip, small_context, small_family
from tiny import tiny_edited, tiny_recipe

from tempcons.api import compose
from tempcons.base.cache import make_key
from tempcons.base.settings.components import Component
from tempcons.consistency.setup.checks import check_components
from tempcons.editing.inversion.methods import PTI
from tempcons.editing.load import load_edit
from tempcons.errors import ConfigError
from tempcons.networks.family import load_flow

pytestmark = pytest.mark.settings

OWN = """
import torch
from tempcons.editing.editor import Edit, Editor
from tempcons.editing.inversion.interface import Inversion
from tempcons.networks.flow import FlowNetwork

class Plain(Editor):
    domain = "out"
    def __init__(self, refine=0, rows=None):
        self.refine = refine
    def load(self, family, strength):
        return Edit(lambda codes, generator: (codes[:1], generator))

class Mean(Inversion):
    def __init__(self, growth):
        self.growth = growth
    def encode(self, frames, context):
        return context.family.mean_code.expand(len(frames), -1, -1) + self.growth

class Still(FlowNetwork):
    def pair(self, a, b):
        return (torch.zeros_like(a[:, :2]),) * 2
"""


@pytest.fixture
def lab(tmp_path):
    with own_folder(tmp_path) as flag:
        write(tmp_path / "lab", {"own.py": OWN, "broken.py": "1 / 0", "conf/edit/plain.yaml": "_target_: own.Plain"})
        yield flag


def checked(*settings: str):
    """Compose a run, and make the checks of its start."""
    config = compose(*settings)
    check_components(config.family, [config.recipe], config.trainer, config.logger)
    return config


@pytest.mark.parametrize(
    ("settings", "message"),
    [
        ("+speedup=2", "no setting speedup"),
        ("lambda_photo={smile:1}", "lambda_photo = .*; give a value of type float"),
        ("+hardware_x=2", "no setting hardware_x"),
        ("+edit.refinement=2", "no setting edit.refinement"),
        ("edit=average +edit.row=1", "no setting edit.row; did you mean rows"),
        ("edit=average edit.rows=many", "edit.rows = 'many'; give a value of type int"),
        ("edit=average edit._target_=average.Averge", "no attribute 'Averge'; did you mean Average"),
        ("edit=average edit._target_=nowhere.Average", "No module named 'nowhere'; write MODULE.CLASS"),
        ("edit=average edit._target_=broken.Average", r"ZeroDivisionError: division by zero \(.*broken.py:1\)"),
        ("edit=average edit._target_=decoder.Decoder", "is no Editor; derive it from tempcons.Editor"),
        ("family=decoder edit=smile", "smile does not exist for family=decoder; choose family=mobile, family=ffhq"),
        ("family=decoder edit=average +family.generator.depth=1", "no setting family.generator.depth"),
        ("family.generator=none.pt", "no file and no weights called 'none.pt'"),
        ("losses=l1 +losses.l1.scale=2", "no setting losses.l1.scale"),
        ("losses=l1 +losses.l1.phases=[phase3]", "known: phase1, phase2"),
        ("+losses.photo._target_=warped_l1.WarpedL1", "can't be called 'photo'"),
        ("callbacks=early", "no callbacks named 'early'; add --config-dir"),
        ("+losses._target_=warped_l1.WarpedL1", "losses._target_ has no name"),
        ("+losses.mine.weight=1", "losses.mine names no class"),
        ("+callbacks.stop._target_=pytorch_lightning.callbacks.EarlyStopping", "callbacks.stop.monitor is not set"),
        ("+callbacks.loss._target_=warped_l1.WarpedL1", "is no Callback"),
        ("+trainer.gradient_clip=1", "no setting trainer.gradient_clip; did you mean gradient_clip_val"),
        ("+trainer.profiler=fast", "trainer: pytorch_lightning.Trainer can't be created"),
        ("logger=csv +logger.csv.folder=a", "no setting logger.csv.folder"),
        ("inversion.pivot=e5e", "inversion.pivot = 'e5e'; did you mean e4e"),
    ],
)
def test_a_wrong_target_or_argument_is_one_error(lab, settings, message):
    with pytest.raises(ConfigError, match=message) as caught:
        checked(lab, *settings.split())
    assert "\n" not in str(caught.value)


class Annotated:
    def __init__(self, scale: OnlyForTheTypeChecker = 1):  # noqa: F821
        self.scale = scale


def test_an_own_class_may_have_annotations_that_cannot_be_evaluated():
    assert Component({"_target_": f"{__name__}.Annotated", "scale": 2}).build().scale == 2


def test_an_own_editor_works_alone_and_in_a_stack(lab):
    [average, smile] = compose(lab, "edit=[average:0.5,smile]").edit.parts
    assert (average.total_strength, average.editor.rows, smile.name) == (0.25, 2, "smile")
    codes = torch.ones(3, 8, 16)
    family = small_family()
    edited, _ = load_edit(compose(lab, "edit=average").edit, family).apply(codes, family.generator)
    assert edited[0, :, 0].tolist() == [0.5] * 2 + [1] * 6


def test_a_stack_may_stand_before_the_flags(lab, capsys):
    ended = train(["edit=[average,nada_elf]", *lab.split("="), "seed=1", "--cfg", "job"], capsys)
    shown = yaml.safe_load(ended.out)
    assert (shown["domain"]["name"], shown["phase2"]["steps"], shown["seed"]) == ("out", 80, 1)


def test_an_own_editor_brings_its_domain_and_its_arguments(lab):
    config = compose(lab, "edit=plain", "+edit.refine=3")
    assert (config.edit.name, config.edit.editor.refine, config.domain) == ("Plain", 3, "out")
    assert config.recipe.phase2.steps == compose("edit=nada_sketch").recipe.phase2.steps
    with pytest.raises(ConfigError, match=r"Plain gave no codes of shape \(3, 8, 16\)"):
        family = small_family()
        load_edit(config.edit, family).apply(torch.ones(3, 8, 16), family.generator)


def test_an_own_inversion_is_cached_by_its_arguments_and_can_be_a_pivot(lab, tmp_path):
    write(tmp_path, {"lab/conf/inversion/mean.yaml": "{_target_: own.Mean, growth: 1}"})
    aligned = small_clip(small_family())[1]
    context = small_context(tmp_path / "cache")
    one, two = (compose(lab, "inversion=mean", f"inversion.growth={value}").inversion for value in (1, 2))
    assert [method.invert(aligned, context).codes.unique().item() for method in (one, two, one)] == [1, 2, 1]
    assert len(context.cache.records) == 2
    assert compose(lab, "inversion.pivot=mean").inversion.pivot.growth == 1


def test_an_own_flow_replaces_the_familys(lab, tmp_path):
    write(tmp_path, {"lab/conf/flow/still.yaml": "_target_: own.Still"})
    flow = checked(lab, "flow=still", "family.flow.size=64").family.flow
    assert (load_flow(flow)[0].name, flow.size) == ("Still", 64)


def test_the_source_of_a_loss_is_in_the_key_of_its_phase_only(lab, tmp_path):
    def keys(*settings):
        recipe = tiny_recipe(losses=checked(lab, "losses=l1", *settings).recipe.losses)
        return [make_key(name, phases_of(tiny_edited(), recipe, tmp_path).key(name)) for name in ("phase1", "phase2")]

    def edit(name, text):
        with (tmp_path / "lab" / name).open("a", encoding="utf-8") as file:
            file.write(text)

    edit("factor.py", "FACTOR = 1\n"), edit("warped_l1.py", "import factor\n")
    first = keys()
    heavier = keys("losses.l1.weight=5")
    assert heavier[0] == first[0]
    assert heavier[1] != first[1]
    edit("factor.py", "FACTOR = 2\n")
    assert keys()[0] == first[0]
    assert keys()[1] != first[1]


def test_a_family_that_extends_the_official_one_keeps_pivotal_tuning(lab, tmp_path):
    write(tmp_path, {"lab/conf/family/mine.yaml": "defaults: [ffhq]\ngenerator: stylegan2-ada-ffhq"})
    inversion = compose(lab, "family=mine", "inversion=pti", "inversion.pivotal.lr=0.5").inversion
    assert isinstance(inversion, PTI)
    assert inversion.pivotal.lr == 0.5
