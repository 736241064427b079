"""Imports go one way: a module may use those of its own room and of the rooms listed before it."""

import ast
from collections.abc import Iterator
from pathlib import Path

import pytest
from tiny import ROOT

LAYERS = """
    errors old_names progress step_code allocator cpu_quota hydra_parser
    streams threads edit_names prompts
    quoting settings_files people_settings
    cli cache warp
    frames time_left
    networks
    weights
    training
    faces.settings compositing.settings
    family results
    context
    video
    faces
    compositing
    filters
    painting
    metrics
    consistency
    inversion
    editing
    baselines
    config
    person long_clip latest
    report
    runtime
    pipeline
    deflicker
    comparison
    sweep
    api old_notebooks
    commands
    app weights_command doctor __main__
"""
RANKS = {room: rank for rank, line in enumerate(LAYERS.strip().splitlines()) for room in line.split()}
MODULES = sorted(path for path in (ROOT / "tempcons").rglob("*.py") if path.name != "__init__.py")


def room_of(module: str) -> str:
    """The longest name in the list that a module of the package belongs to."""
    return max((room for room in RANKS if f"{module}.".startswith(f"{room}.")), key=len)


def imported(path: Path) -> Iterator[str]:
    """Modules of the package that a file imports, anywhere in it."""
    for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
        if isinstance(node, ast.ImportFrom) and (node.module or "").startswith("tempcons"):
            names = [node.module] if node.module != "tempcons" else [f"tempcons.{a.name}" for a in node.names]
            yield from (str(name).removeprefix("tempcons.") for name in names if name != "tempcons.__version__")


@pytest.mark.parametrize("path", MODULES, ids=lambda path: path.stem)
def test_imports_go_one_way(path):
    own = ".".join(path.relative_to(ROOT / "tempcons").with_suffix("").parts)
    for name in imported(path):
        same = name.split(".")[0] == own.split(".")[0]
        assert same or RANKS[room_of(name)] < RANKS[room_of(own)], f"{own} must not import {name}"
