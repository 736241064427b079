"""A hash of the code that a stage runs for its cache key, so that a changed line invalidates the result.

Files that have changed since the process began get a hash that no other process gets (:mod:`.loaded_code`).
"""

import ast
import hashlib
import os
import secrets
import sys
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from functools import cache, partial
from importlib import import_module, util
from pathlib import Path
from pkgutil import resolve_name
from types import ModuleType

from tempcons.base.cache.keys import hash_file_once
from tempcons.base.cache.loaded_code import ipython_shell, is_newer_than_process, private_mark

PACKAGE = "tempcons"
ROOT = Path(__file__).parents[3]
# Modules that no result depends on: argument handling, messages and the cache itself.
IGNORED = {
    PACKAGE,
    *(f"{PACKAGE}.{name}" for name in ("base.cache", "errors")),
    *(f"{PACKAGE}.base.runtime.{name}" for name in ("events", "progress", "stage_log")),
    *(f"{PACKAGE}.base.settings.{name}" for name in ("catalogue", "cli")),
}
STANDARD_LIBRARY = os.path.dirname(os.__file__) + os.sep
INSTALL_FOLDERS = {"site-packages", "dist-packages"}


def hash_code(module: str) -> str:
    """Return the SHA-256 of a module and of all package modules that it imports, directly or indirectly.

    Imports inside functions count. So do imports for type annotations, because stages receive networks as arguments.
    Comments, docstrings and blank lines don't count.
    """
    return _hash_modules(_with_imports(module))


def hash_function(function: Callable) -> str:
    """Return the SHA-256 of the module that defines a function, ours or a user's; see :func:`hash_target`."""
    return hash_target((function.func if isinstance(function, partial) else function).__module__)


def hash_target(target: str) -> str:
    """Return the SHA-256 of the code of a class, given its dotted name.

    For a user's class, that is its module and the user's other modules that it imports; for an installed one, its
    entire package. A class from a notebook's cell has no file, and gets a new hash each time.

    A user's module is imported only if it uses ``sys.path``, as its imports can't be found before that has run.
    """
    package = target.partition(".")[0]
    if package == PACKAGE:  # a public name doesn't tell its file
        named = resolve_name(target)
        return hash_code(named.__name__ if isinstance(named, ModuleType) else named.__module__)
    if _is_interactive(package):
        return secrets.token_hex()
    module = target
    while "." in module and not _find_file(module):
        module = module.rpartition(".")[0]
    path = _find_file(module)
    if path is None or (_is_library(path) and package != "__main__"):
        return _hash_package(package)
    modules = _with_imports(module)
    if module not in sys.modules and any(b"sys.path" in Path(path).read_bytes() for path in modules.values()):
        with suppress(Exception):  # a run that needs the module reports that
            import_module(module)
        modules = _with_imports(module)
    return _hash_modules(modules)


def _is_interactive(name: str) -> bool:
    """Return whether no file has a module's code. An editor that sends cells to IPython may still name one."""
    if name == "__main__" and ipython_shell():
        return True
    module = sys.modules.get(name)
    if module is None or _file_of(module):
        return False
    return module.__spec__ is None or str(module.__spec__.origin).endswith(".py")  # the latter has been deleted


def _hash_modules(files: dict[str, str]) -> str:
    """Hash modules, given each one's file by its name."""
    hashes = {name: _parse(Path(path).read_bytes())[0] for name, path in files.items()}
    return _hash(f"{sorted(hashes.items())} {private_mark(files)}")


def _hash_package(package: str) -> str:
    """Hash all files of a package that is installed or compiled."""
    paths = []
    for location in map(Path, _locations(package)):
        paths += sorted(location.rglob("*.py")) if location.is_dir() else [location]
    is_upgraded = package in sys.modules and any(map(is_newer_than_process, paths))
    return secrets.token_hex() if is_upgraded else _hash(repr(list(map(hash_file_once, paths))))


def _with_imports(module: str) -> dict[str, str]:
    """Return the files of a module and of those that it imports: our modules for one of ours, or else the user's."""
    files: dict[str, str] = {}
    pending = [module]
    while pending:
        name = pending.pop()
        if name in files or (path := _find_file(name)) is None:
            continue
        files[name] = path
        source = Path(path).read_bytes()
        package = name if path.endswith("__init__.py") else name.rpartition(".")[0]
        pending += _our_imports(source, package, ROOT) if _is_ours(name) else _users_imports(source, package)
    return files


@cache
def _our_imports(source: bytes, package: str, root: Path) -> list[str]:
    names = _absolute(_parse(source)[1], package)
    return [name for name in names if _is_ours(name) and name not in IGNORED and _file_in([str(root)], name)]


def _users_imports(source: bytes, package: str) -> Iterator[str]:
    for name in _absolute(_parse(source)[1], package):
        while name and not _is_ours(name):
            if (path := _find_file(name)) and not _is_library(path):
                yield name
            name = name.rpartition(".")[0]  # "import lab.losses" runs lab/__init__.py too


@cache
def _parse(source: bytes) -> tuple[str, list[str]]:
    """Return the SHA-256 of a module's syntax tree, and the names that it imports. Relative ones start with dots."""
    try:
        tree = ast.parse(source)
    except SyntaxError, ValueError:  # importing it reports that
        return "", []
    for block in _blocks(tree):  # comments never reach the syntax tree, but docstrings do
        block[:] = [node for node in block if not (isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant))]
    return _hash(ast.dump(tree)), list(_imported(tree))


def _hash(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


def _is_ours(name: str) -> bool:
    return name.partition(".")[0] == PACKAGE


def _is_library(path: str) -> bool:
    return path.startswith(STANDARD_LIBRARY) or not INSTALL_FOLDERS.isdisjoint(path.split(os.sep))


def _file_of(module: object) -> str | None:
    """Return a loaded module's source file, if it has one."""
    try:
        path = object.__getattribute__(module, "__file__")  # getattr would make a lazy module load
    except AttributeError:
        return None
    return os.path.abspath(path) if isinstance(path, str) and path.endswith(".py") and os.path.isfile(path) else None


def _find_file(name: str) -> str | None:
    """Return the source file of a module, without importing anything."""
    if _is_ours(name):
        return _file_in([str(ROOT)], name)
    if name in sys.modules:
        return _file_of(sys.modules[name])
    package, _, rest = name.partition(".")
    locations = _locations(package)
    if not rest and locations and locations[0].endswith(".py"):
        return os.path.abspath(locations[0])
    return _file_in(locations, rest)


def _locations(package: str) -> list[str]:
    """Return the folders of a top-level package, or the file of a top-level module."""
    try:
        spec = util.find_spec(package) if package.isidentifier() else None
    except ValueError:  # it was loaded in another way than by an import, as a script is
        return []
    if spec is None:
        return []
    return list(spec.submodule_search_locations or ([str(spec.origin)] if spec.has_location else []))


def _file_in(folders: Iterable[str], name: str) -> str | None:
    for folder in folders:
        stem = os.path.abspath(os.path.join(folder, *name.split(".")))
        for path in (os.path.join(stem, "__init__.py"), f"{stem}.py"):
            if os.path.isfile(path):
                return path
    return None


def _absolute(names: Iterable[str], package: str) -> Iterator[str]:
    for name in names:
        with suppress(ImportError):  # a relative name that leaves the package; importing the module reports that
            yield util.resolve_name(name, package)


def _imported(tree: ast.AST) -> Iterator[str]:
    for node in (statement for block in _blocks(tree) for statement in block):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            module = "." * node.level + (node.module or "")
            prefix = f"{module}." if node.module else module
            yield from (module, *(prefix + alias.name for alias in node.names))


def _blocks(node: ast.AST) -> Iterator[list[ast.AST]]:
    """Yield every list of statements in a tree. Skipping the expressions makes this much faster than ``ast.walk``."""
    for name in ("body", "orelse", "finalbody", "handlers", "cases"):
        if block := getattr(node, name, None):
            yield block
            for child in block:
                yield from _blocks(child)
