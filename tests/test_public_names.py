"""The names that ``tempcons`` offers: they load lazily, and the manual uses no others."""

import inspect
import re
import subprocess
import sys

import pytest
from composed import parsed
from tiny import ROOT

import tempcons

PAGES = [ROOT / "README.md", *sorted((ROOT / "docs").glob("*.md")), *sorted((ROOT / "notebooks").glob("*.ipynb"))]


@pytest.mark.parametrize("name", tempcons.__all__)
def test_a_public_name_is_defined_and_documented(name):
    value = getattr(tempcons, name)
    assert value.__name__ == name
    assert value.__doc__
    assert name in dir(tempcons)


def test_type_checkers_may_read_the_package():
    assert (ROOT / "tempcons" / "py.typed").is_file()


def test_importing_the_package_loads_no_large_library():
    code = "import sys, tempcons as t; t.TempconsError, t.compose, t.edit, t.make_consistent; print(*sys.modules)"
    modules = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True).stdout.split()
    assert not {"torch", "numpy", "hydra"} & set(modules)


def test_an_unknown_name_is_an_attribute_error():
    with pytest.raises(AttributeError, match="LatentPhase"):
        _ = tempcons.LatentPhase


def test_a_public_name_can_be_a_target():
    flow = parsed("family.flow._target_=tempcons.DISFlow")
    assert isinstance(flow.family.flow.network.build(tempcons.FlowNetwork), tempcons.DISFlow)


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_the_manual_uses_only_public_names(page):
    text = page.read_text(encoding="utf-8")
    used = set(re.findall(r"(?<![\w/.])tempcons\.(\w+)", text))
    used.update(*(names.split(", ") for names in re.findall(r"from tempcons import (\w+(?:, \w+)*)", text)))
    assert used <= set(tempcons.__all__)


@pytest.mark.parametrize("name", tempcons.__all__)
def test_the_signatures_of_a_public_name_can_be_inspected(name):
    value = getattr(tempcons, name)
    members = [value, *vars(value).values()] if inspect.isclass(value) else [value]
    for function in filter(inspect.isfunction, members):
        inspect.signature(function).bind_partial()  # raises NameError for an annotation that it can't evaluate
