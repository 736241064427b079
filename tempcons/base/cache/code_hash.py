"""A hash of a stage's source code for its cache key, so that a changed line invalidates the result."""

import ast
import hashlib
import secrets
import sys
from collections.abc import Callable, Iterator
from functools import cache, partial
from importlib import util
from pathlib import Path
from pkgutil import resolve_name
from types import ModuleType

ROOT = Path(__file__).parents[3]
PACKAGE = "tempcons"
# Modules that no result depends on: argument handling, messages and the cache itself.
IGNORED = {
    PACKAGE,
    *(f"{PACKAGE}.{name}" for name in ("base.cache", "errors", "base.runtime.events", "base.runtime.progress")),
    f"{PACKAGE}.base.runtime.stage_log",
    *(f"{PACKAGE}.base.settings.{name}" for name in ("catalogue", "cli", "help", "migration", "old_names")),
}
INSTALL_FOLDERS = {"site-packages", "dist-packages"}

_of_imported: dict[str, tuple[object, str]] = {}  # by a user's module: the spec that it was imported with, its hash


def hash_code(module: str) -> str:
    """Return the SHA-256 of a module and of all package modules that it imports, directly or indirectly.

    Imports inside functions count. So do imports for type annotations, because stages receive networks as arguments.
    Comments, docstrings and blank lines don't count.
    """
    return _hash_imports(ROOT, module, _read_once)


def hash_function(function: Callable) -> str:
    """Return the SHA-256 of the module that defines a function, ours or a user's; see :func:`hash_target`."""
    return hash_target((function.func if isinstance(function, partial) else function).__module__)


def hash_target(target: str) -> str:
    """Return the SHA-256 of the code of a class, given its dotted name. No code of a user's is imported.

    For a user's class, that is its module and the modules in the same folder that it imports; for an installed one,
    its entire package. A module that changes after it was imported keeps its hash, as its old code still runs.
    """
    package = target.partition(".")[0]
    if package == PACKAGE:  # a public name, or one of an earlier release, doesn't tell its file
        named = resolve_name(target)
        return hash_code(named.__name__ if isinstance(named, ModuleType) else named.__module__)
    if package == "__main__":  # a notebook has no file, so nothing is reused in another session
        script = getattr(sys.modules[package], "__file__", None)
        return _hash(Path(script).read_text(encoding="utf-8") if script else secrets.token_hex())
    spec = util.find_spec(package) if package.isidentifier() else None
    locations = spec and (spec.submodule_search_locations or (spec.has_location and [str(spec.origin)]))
    if not locations:
        return ""
    location = Path(next(iter(locations)))
    module = target
    while "." in module and not _path(location.parent, module).is_file():
        module = module.rpartition(".")[0]
    imported = getattr(sys.modules.get(module), "__spec__", None)
    if imported is None or _of_imported.get(module, [None])[0] is not imported:
        _of_imported[module] = imported, _hash_foreign(location, module)
    return _of_imported[module][1]


def _hash_foreign(location: Path, module: str) -> str:
    if location.parent.name not in INSTALL_FOLDERS and _path(location.parent, module).is_file():
        return _hash_imports(location.parent, module, _read)
    files = sorted(location.rglob("*.py")) if location.is_dir() else [location]
    return hashlib.sha256(b"".join(path.read_bytes() for path in files)).hexdigest()


def _hash_imports(root: Path, module: str, read: Callable[[Path, str], tuple[str, list[str]]]) -> str:
    hashes: dict[str, str] = {}
    pending = [module]
    is_ours = module.partition(".")[0] == PACKAGE
    while pending:
        name = pending.pop()
        if name not in hashes:
            hashes[name], imported = read(root, name)
            pending += [other for other in imported if (other.partition(".")[0] == PACKAGE) == is_ours]
    return _hash(repr(sorted(hashes.items())))


def _read(root: Path, name: str) -> tuple[str, list[str]]:
    """Return the SHA-256 of a module's syntax tree, and the modules in ``root`` that it imports."""
    path = _path(root, name)
    try:
        tree = ast.parse(path.read_bytes())
    except SyntaxError:  # importing it reports that
        return "", []
    package = name if path.stem == "__init__" else name.rpartition(".")[0]
    imported = [other for other in _imported(tree, package) if other not in IGNORED and _path(root, other).is_file()]
    for block in _blocks(tree):  # comments never reach the syntax tree, but docstrings do
        block[:] = [node for node in block if not (isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant))]
    return _hash(ast.dump(tree)), imported


_read_once = cache(_read)


def _hash(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


def _path(root: Path, name: str) -> Path:
    path = root.joinpath(*name.split("."))
    return path / "__init__.py" if (path / "__init__.py").is_file() else path.with_suffix(".py")


def _imported(tree: ast.AST, package: str) -> Iterator[str]:
    for node in (statement for block in _blocks(tree) for statement in block):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom) and (package or not node.level):
            module = util.resolve_name("." * node.level + (node.module or ""), package)
            yield from (module, *(f"{module}.{alias.name}" for alias in node.names))


def _blocks(node: ast.AST) -> Iterator[list[ast.AST]]:
    """Yield every list of statements in a tree. Skipping the expressions makes this much faster than ``ast.walk``."""
    for name in ("body", "orelse", "finalbody", "handlers", "cases"):
        if block := getattr(node, name, None):
            yield block
            for child in block:
                yield from _blocks(child)
