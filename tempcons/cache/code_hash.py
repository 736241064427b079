"""A hash of a stage's source code for its cache key, so that a changed line invalidates the result."""

import ast
import hashlib
from collections.abc import Iterator
from functools import cache
from importlib.util import resolve_name
from pathlib import Path

ROOT = Path(__file__).parents[2]
PACKAGE = "tempcons"
# Modules that no result depends on: argument handling, messages and the cache itself.
IGNORED = {
    PACKAGE,
    *(f"{PACKAGE}.{name}" for name in ("cache", "errors", "settings.cli", "settings.help", "settings.old_names")),
    *(f"{PACKAGE}.runtime.{name}" for name in ("events", "progress")),
}


def hash_code(module: str) -> str:
    """Return the SHA-256 of a module and of all package modules that it imports, directly or indirectly.

    Imports inside functions count. So do imports for type annotations, because stages receive networks as arguments.
    Comments, docstrings and blank lines don't count.
    """
    hashes: dict[str, str] = {}
    pending = [module]
    while pending:
        name = pending.pop()
        if name not in hashes:
            hashes[name], imported = _read(name)
            pending += imported
    return _hash(repr(sorted(hashes.items())))


@cache
def _read(name: str) -> tuple[str, list[str]]:
    """Return the SHA-256 of a module's syntax tree, and the package modules that it imports."""
    path = _path(name)
    tree = _StripDocstrings().visit(ast.parse(path.read_bytes()))
    package = name if path.stem == "__init__" else name.rpartition(".")[0]
    return _hash(ast.dump(tree)), [candidate for candidate in _imported(tree, package) if candidate not in IGNORED]


def _hash(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


def _path(name: str) -> Path:
    path = ROOT.joinpath(*name.split("."))
    return path / "__init__.py" if path.is_dir() else path.with_suffix(".py")


def _imported(tree: ast.AST, package: str) -> Iterator[str]:
    for node in ast.walk(tree):
        names: list[str] = []
        if isinstance(node, ast.Import):
            names = [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            module = resolve_name("." * node.level + (node.module or ""), package)
            names = [module, *(f"{module}.{alias.name}" for alias in node.names)]
        yield from (
            candidate for candidate in names if candidate.split(".")[0] == PACKAGE and _path(candidate).is_file()
        )


class _StripDocstrings(ast.NodeTransformer):
    """Drops docstrings. Comments never reach the syntax tree."""

    def visit_Expr(self, node: ast.Expr) -> ast.Expr | None:
        return None if isinstance(node.value, ast.Constant) else node
