"""The code that a step runs, as part of its cache key: a changed line invalidates the result."""

import ast
import hashlib
from collections.abc import Iterator
from functools import cache
from importlib.util import resolve_name
from pathlib import Path

ROOT = Path(__file__).parents[2]
PACKAGE = "tempcons"
# Settings, messages and the cache itself, on which no result depends.
NO_PART = {
    PACKAGE,
    *(f"{PACKAGE}.{name}" for name in ("cache", "errors", "runtime.progress", "settings.cli", "settings.old_names")),
}


def hash_code(module: str) -> str:
    """SHA-256 of a module and of all that it imports of the package, at the top, in functions or for types.

    Types count because networks reach a step as arguments. Comments, docstrings and blank lines don't.
    """
    found: dict[str, str] = {}
    waiting = [module]
    while waiting:
        name = waiting.pop()
        if name not in found:
            found[name], imported = _read(name)
            waiting += imported
    return _hash(repr(sorted(found.items())))


@cache
def _read(name: str) -> tuple[str, list[str]]:
    """SHA-256 of what a module does, and the names of those of the package that it imports."""
    path = _path(name)
    tree = _WithoutText().visit(ast.parse(path.read_bytes()))
    room = name if path.stem == "__init__" else name.rpartition(".")[0]
    return _hash(ast.dump(tree)), [found for found in _imported(tree, room) if found not in NO_PART]


def _hash(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


def _path(name: str) -> Path:
    path = ROOT.joinpath(*name.split("."))
    return path / "__init__.py" if path.is_dir() else path.with_suffix(".py")


def _imported(tree: ast.AST, room: str) -> Iterator[str]:
    for node in ast.walk(tree):
        names: list[str] = []
        if isinstance(node, ast.Import):
            names = [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            module = resolve_name("." * node.level + (node.module or ""), room)
            names = [module, *(f"{module}.{alias.name}" for alias in node.names)]
        yield from (found for found in names if found.split(".")[0] == PACKAGE and _path(found).is_file())


class _WithoutText(ast.NodeTransformer):
    """Drops docstrings; comments are no part of a tree."""

    def visit_Expr(self, node: ast.Expr) -> ast.Expr | None:
        return None if isinstance(node.value, ast.Constant) else node
