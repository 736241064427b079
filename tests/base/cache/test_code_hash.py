"""A changed line of a step, or of what it imports, makes the step anew."""

import math
import shutil

import pytest
import torch
from small_family import phases_of
from tiny import ROOT, tiny_edited, tiny_recipe

from tempcons.base.cache import code_hash as step_code, make_key
from tempcons.faces.opening_masks import OpeningMasks

pytestmark = pytest.mark.slow

LOSSES = "consistency/losses.py"


@pytest.fixture
def package(tmp_path, monkeypatch):
    """A copy of the package, from which the code of steps is read."""
    copy = shutil.copytree(ROOT / "tempcons", tmp_path / "copy" / "tempcons")
    monkeypatch.setattr(step_code, "ROOT", copy.parent)
    monkeypatch.setattr("tempcons.base.cache.loaded_code.STARTED_NS", math.inf)  # as if each run were a new process
    return copy


def change(path, old: str, new: str) -> None:
    """As an editor does, before the next run."""
    text = path.read_text(encoding="utf-8")
    assert old in text
    path.write_text(text.replace(old, new, 1), encoding="utf-8")


def test_a_step_runs_again_after_a_changed_line(package, tmp_path):
    def reused() -> bool:
        phases = phases_of(tiny_edited(), tiny_recipe(), tmp_path / "cache")
        phases.refine_codes()
        return phases.cache.records[0]["reused"]

    assert [reused(), reused()] == [False, True]
    change(package / LOSSES, '"""', '"""Another docstring. ')
    change(package / LOSSES, "\n\n\n", "\n\n\n# a comment\n\n")
    assert reused()
    change(package / LOSSES, "return ", "return 2 * ")
    assert [reused(), reused()] == [False, True]


@pytest.mark.parametrize(
    ("file", "step", "counts"),
    [
        ("editing/inversion/pivotal.py", "editing.inversion.invert", True),
        ("networks/mobile_stylegan.py", "editing.inversion.invert", True),  # reaches it as an argument
        ("run/baselines/dvp.py", "run.baselines.methods", True),  # imported in a function
        ("run/report/report.py", "editing.inversion.invert", False),
        (LOSSES, "editing.inversion.invert", False),
        ("errors.py", "editing.inversion.invert", False),
        ("compositing/replacement/detail.py", "consistency.driver", False),
    ],
)
def test_a_step_depends_on_what_it_imports(package, file, step, counts):
    before = step_code.hash_code(f"tempcons.{step}")
    with (package / file).open("a", encoding="utf-8") as module:
        module.write("\nmore = 1\n")
    assert (step_code.hash_code(f"tempcons.{step}") != before) == counts


@pytest.mark.parametrize("step", ["faces.align", "editing.inversion.invert"])
def test_no_line_of_compositing_invalidates_the_inversion(package, step):
    before = step_code.hash_code(f"tempcons.{step}")
    for file in (package / "compositing").rglob("*.py"):
        change(file, "", "more = 1\n")
    assert step_code.hash_code(f"tempcons.{step}") == before


def test_every_way_to_import_counts(package):
    (package / "mine").mkdir()
    (package / "mine" / "__init__.py").write_text("from .loss import loss", encoding="utf-8")
    (package / "mine" / "loss.py").write_text("loss = 1", encoding="utf-8")
    step = package / "consistency" / "step.py"
    keys = set()
    for line in ("from tempcons.mine import loss", "import tempcons.mine.loss as l", "from ..mine import loss"):
        step.write_text(line, encoding="utf-8")
        for value in "12":
            (package / "mine" / "loss.py").write_text(f"loss = {value}", encoding="utf-8")
            keys.add(step_code.hash_code("tempcons.consistency.step"))
    assert len(keys) == 6


def test_the_phases_depend_on_the_code_of_the_masks_that_they_are_given(package):
    masks = OpeningMasks(torch.zeros(2, 3, 5))
    before = make_key("phase", {"masks": masks})
    change(package / "faces/opening_masks.py", "0.008", "0.009")
    assert make_key("phase", {"masks": masks}) != before


def test_a_public_name_stands_for_the_code_of_its_module():
    assert step_code.hash_target("tempcons.DISFlow") == step_code.hash_code("tempcons.networks.flow")
