"""Imports go one way: a folder may use those listed before it, and no modules import each other in a circle."""

import ast
import re
from collections.abc import Iterator
from graphlib import TopologicalSorter
from pathlib import Path

import pytest
from tiny import ROOT

ORDER = """
    errors runtime settings cache warp frames networks weights training family results context
    video faces compositing filters painting metrics consistency inversion styles editing planning baselines config
    person report preflight stages pipeline deflicker comparison sweep method api old_api app commands doctor __main__
""".split()  # noqa: SIM905
PACKAGE = ROOT / "tempcons"
MODULES = {
    ".".join(path.relative_to(PACKAGE).with_suffix("").parts).removesuffix(".__init__"): path
    for path in sorted(PACKAGE.rglob("*.py"))
    if path != PACKAGE / "__init__.py"
}


def imported(path: Path) -> Iterator[str]:
    """Modules of the package that a file imports, anywhere in it."""
    for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
        if isinstance(node, ast.ImportFrom) and (node.module or "").startswith("tempcons"):
            for alias in node.names:
                names = (name.removeprefix("tempcons.") for name in (f"{node.module}.{alias.name}", str(node.module)))
                yield from [name for name in names if name in MODULES][:1]


@pytest.mark.parametrize("module", MODULES)
def test_imports_go_one_way(module):
    for name in imported(MODULES[module]):
        assert ORDER.index(name.split(".")[0]) <= ORDER.index(module.split(".")[0]), f"{module} must not import {name}"


def test_editing_does_not_import_compositing():
    """An edit only changes codes and generator. What needs both folders belongs in ``planning``."""
    graph = {module: set(imported(path)) for module, path in MODULES.items() if module.startswith("editing")}
    assert graph
    for module, names in graph.items():
        assert not {name.split(".")[0] for name in names} & {"compositing", "filters", "painting"}, module


def test_no_modules_import_each_other():
    graph = {module: set(imported(path)) for module, path in MODULES.items()}
    assert set(TopologicalSorter(graph).static_order()) == set(MODULES)


def test_no_scripts_of_the_page_import_each_other():
    scripts = {path.name: path.read_text(encoding="utf-8") for path in (PACKAGE / "app" / "page").glob("*.js")}
    graph = {name: set(re.findall(r'(?:from|import) "\./([\w.]+)"', text)) for name, text in scripts.items()}
    assert any(graph.values())
    assert set(TopologicalSorter(graph).static_order()) == set(scripts)
