"""Imports go one way: a folder may use those listed before it, and nothing imports each other in a circle."""

import ast
import re
from collections import Counter, defaultdict
from collections.abc import Iterator
from functools import cache
from graphlib import TopologicalSorter
from pathlib import Path

import pytest
from tiny import ROOT

# The folders within each folder, from the bottom up. The top level also lists its modules.
ORDER = {
    "": "errors base networks consistency video faces compositing editing run tools compat consistent api app "
    "commands __main__",
    "base": "runtime settings cache",
    "networks": "weights training",
    "consistency": "solver metrics",
    "faces": "masks tracking",
    "compositing": "effect_settings layers replacement style_layer baking",
    "compositing.layers": "portrait",
    "editing": "sentences inversion styles editors",
    "run": "planning metrics baselines report stages sweep",
    "tools": "filters keyframes deflicker comparison",
}
PACKAGE = ROOT / "tempcons"
MODULES = {
    ".".join(path.relative_to(PACKAGE).with_suffix("").parts).removesuffix(".__init__"): path
    for path in sorted(PACKAGE.rglob("*.py"))
    if path != PACKAGE / "__init__.py"
}
FOLDERS = [name for name, path in MODULES.items() if path.name == "__init__.py"]


@cache
def tree(path: Path) -> ast.Module:
    return ast.parse(path.read_text(encoding="utf-8"))


@cache
def imported(module: str) -> set[str]:
    """Modules of the package that a module imports, anywhere in it."""
    found = set()
    for node in ast.walk(tree(MODULES[module])):
        if isinstance(node, ast.ImportFrom) and (node.module or "").startswith("tempcons"):
            for name in {alias.name for alias in node.names} - {"__version__"}:
                paths = [path.removeprefix("tempcons.") for path in (f"{node.module}.{name}", str(node.module))]
                # The cache follows the imports to hash a stage's code, and would miss a public or an old name.
                assert any(path in MODULES for path in paths), f"{module} must import {name} from its own module"
                found.add(next(path for path in paths if path in MODULES))
    return found


def crossings(module: str) -> Iterator[tuple[str, str, str]]:
    """Yield for each import the innermost folder that has both modules, and its two entries that hold them."""
    for other in imported(module):
        parts = module.split("."), other.split(".")
        for depth, (own, theirs) in enumerate(zip(*parts, strict=False)):
            if own != theirs:
                yield ".".join(parts[0][:depth]), own, theirs
                break


def test_the_top_level_is_short():
    folders = [path for path in PACKAGE.iterdir() if path.is_dir() and path.name != "__pycache__"]
    assert len(folders) <= 13 and len(list(PACKAGE.glob("*.py"))) <= 5


def test_the_order_lists_every_folder():
    listed = {f"{folder}.{name}".lstrip(".") for folder, names in ORDER.items() for name in names.split()}
    assert listed == {*FOLDERS, *(name for name in MODULES if "." not in name)}


@pytest.mark.parametrize("folder", FOLDERS)
def test_a_folder_says_what_it_may_import(folder):
    assert "import" in (ast.get_docstring(tree(MODULES[folder])) or "")


@pytest.mark.parametrize("module", MODULES)
def test_imports_go_one_way(module):
    for folder, own, theirs in crossings(module):
        order = ORDER.get(folder, "").split()
        if own in order and theirs in order:
            assert order.index(theirs) < order.index(own), f"{module} must not import {theirs}"


def test_no_entries_of_a_folder_import_each_other():
    """This also covers the modules next to the folders, which the order doesn't list."""
    graphs = defaultdict(lambda: defaultdict(set))
    for module in MODULES:
        for folder, own, theirs in crossings(module):
            graphs[folder][own].add(theirs)
    assert graphs.keys() >= ORDER.keys()
    for graph in graphs.values():
        TopologicalSorter(graph).prepare()  # raises CycleError


def test_no_modules_import_each_other():
    graph = {module: imported(module) for module in MODULES}
    assert set(TopologicalSorter(graph).static_order()) == set(MODULES)


def test_editors_do_not_import_compositing():
    """An edit only changes codes and generator. What needs both folders belongs in ``run/planning``."""
    modules = [name for name in MODULES if name.startswith("editing") and not name.startswith("editing.styles")]
    assert modules
    for module in modules:
        used = {name for name in imported(module) if name.startswith("compositing")}
        assert all(name.startswith("compositing.effect_settings") for name in used), module


def test_nothing_imports_compat():
    users = [module for module in MODULES for _, _, theirs in crossings(module) if theirs == "compat"]
    assert users == []


def test_no_two_classes_share_a_name():
    paths = [path for name, path in MODULES.items() if not name.startswith("compat")]
    names = Counter(node.name for path in paths for node in tree(path).body if isinstance(node, ast.ClassDef))
    assert [name for name, count in names.items() if count > 1] == []


def test_no_scripts_of_the_page_import_each_other():
    scripts = {path.name: path.read_text(encoding="utf-8") for path in (PACKAGE / "app" / "page").glob("*.js")}
    graph = {name: set(re.findall(r'(?:from|import) "\./([\w.]+)"', text)) for name, text in scripts.items()}
    assert any(graph.values())
    assert set(TopologicalSorter(graph).static_order()) == set(scripts)
