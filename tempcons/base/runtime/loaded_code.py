"""Which versions of a source file this process may be running. The file on disk tells that only until it is edited.

A file is read whenever Python is about to import or reload it. In IPython it is also read before each cell, because
``%autoreload`` then patches functions and constants without an import. Only our files and the user's are watched.
"""

import os
import sys
import time
from collections.abc import Sequence
from contextlib import suppress
from importlib.machinery import PathFinder, SourceFileLoader
from importlib.util import cache_from_source
from typing import Any

PACKAGE = "tempcons"
INSTALL_FOLDERS = {"site-packages", "dist-packages"}
STANDARD_LIBRARY = os.path.dirname(os.__file__) + os.sep
UNKNOWN = None  # in place of a version that was loaded before this module, and may have been overwritten since

_loaded: dict[str, set[bytes | None]] = {}  # by path, each version that may have been loaded
_upcoming: dict[str, bytes] = {}  # by path, what the next import will load
_imported_ns: dict[str, int] = {}  # by module, the Unix time of its import
_changes: list[str] = []  # a path for each time that a new version of it has turned up


def watch_imports() -> None:
    """Start to note what is loaded. Importing tempcons calls this."""
    note_files()
    sys.meta_path.insert(0, sys.modules[__name__])
    if shell := ipython_shell():
        shell.events.register("pre_run_cell", lambda *_: note_files())


def find_spec(name: str, folders: Sequence[str] | None = None, target: object = None) -> None:
    """Note the file that Python is about to load, as a finder in ``sys.meta_path`` that leaves the import to others."""
    if name not in sys.modules:
        _imported_ns[name] = time.time_ns()
    if folders and not any(_is_watched(name, folder + os.sep) for folder in folders):
        return
    spec = PathFinder.find_spec(name, folders)
    if spec and spec.origin and spec.origin.endswith(".py") and _is_watched(name, spec.origin):
        path = os.path.abspath(spec.origin)
        _note(name, path)
        _remove_stale_bytecode(name, path)
        if target is not None:  # who reloads one module expects the edits of the others to count too
            note_files()


def note_files() -> None:
    """Count the present version of each loaded module's file as loaded: something other than an import may load it."""
    for name, module in list(sys.modules.items()):
        if (path := file_of(module)) and _is_watched(name, path):
            _note(name, path)


def versions_of(name: str, path: str) -> set[bytes | None]:
    """Return each version of a module's file that may run in this process, which includes one that awaits its import.

    Args:
        path: the absolute path of the file.
    """
    is_loaded = file_of(sys.modules.get(name)) == path
    if not is_loaded or (path not in _loaded and path not in _upcoming) or ipython_shell():
        _note(name, path)
    versions = _loaded.get(path, set()).copy()
    if path in _upcoming:
        versions.add(_upcoming[path])
    if is_loaded:
        _loaded[path] = versions.copy()
    return versions or {UNKNOWN}


def count_changes() -> int:
    """Return how often a file has turned out to differ from all versions of it that were known until then."""
    return len(_changes)


def changed_since_import(name: str, path: str) -> bool:
    """Return whether a file has changed since a module's import, or since the process began if that wasn't seen."""
    return _changed_ns(path) > (_imported_ns.get(name) or _process_start_ns())


def is_library(path: str) -> bool:
    """Return whether a file is installed, or belongs to Python."""
    return path.startswith(STANDARD_LIBRARY) or not INSTALL_FOLDERS.isdisjoint(path.split(os.sep))


def file_of(module: object) -> str | None:
    """Return the absolute path of a module's source file, if it has one."""
    try:
        path = object.__getattribute__(module, "__file__")  # getattr would make a lazy module load
    except AttributeError:
        return None
    return os.path.abspath(path) if isinstance(path, str) and path.endswith(".py") else None


def ipython_shell() -> Any:
    """Return the shell of a notebook or of IPython; None in any other process."""
    get_ipython = getattr(sys.modules.get("IPython"), "get_ipython", None)
    return get_ipython and get_ipython()


def _is_watched(name: str, path: str) -> bool:
    return name.partition(".")[0] == PACKAGE or not is_library(path)


def _note(name: str, path: str) -> None:
    try:
        with open(path, "rb") as file:
            source = file.read()
    except OSError:  # what is known of a file stays true when it is removed
        return
    module = sys.modules.get(name)
    known = _loaded.get(path, set()).copy()
    if path in _upcoming:
        known.add(_upcoming[path])
    if known and source not in known:
        _changes.append(path)
    if file_of(module) != path:
        _upcoming[path] = source
        return
    if not known:
        is_importing = getattr(getattr(module, "__spec__", None), "_initializing", False)  # it has just been read
        if _remove_stale_bytecode(name, path) or (changed_since_import(name, path) and not is_importing):
            known.add(UNKNOWN)
    _loaded[path] = known | {source}


def _remove_stale_bytecode(name: str, path: str) -> bool:
    """Remove a file's ``.pyc`` if Python would run it although it has other code; return whether that was so.

    Python compares only the file's size and the second of its last change. A quick edit of one digit keeps both.
    """
    bytecode = cache_from_source(path)
    try:
        if is_library(path) or _changed_ns(bytecode) > _changed_ns(path):
            return False
        loader = SourceFileLoader(name, path)
        if loader.get_code(name) == loader.source_to_code(loader.get_data(path), path):
            return False
    except (OSError, SyntaxError, ValueError, EOFError):  # there is no bytecode, or the import reports the error
        return False
    try:
        os.remove(bytecode)
    except OSError:
        _loaded.setdefault(path, set()).add(UNKNOWN)
    return True


def _changed_ns(path: str) -> int:
    status = os.stat(path)
    return status.st_mtime_ns if sys.platform == "win32" else status.st_ctime_ns  # a copy may keep an old mtime


def _process_start_ns() -> int:
    if sys.platform == "linux":  # psutil is up to a second early there
        with suppress(OSError), open("/proc/self/stat", "rb") as file:
            ticks = int(file.read().rpartition(b")")[2].split()[19]) + 1  # rounded up, as Python takes longer to start
            booted_ns = time.time_ns() - time.clock_gettime_ns(time.CLOCK_BOOTTIME)
            return booted_ns + ticks * 10**9 // os.sysconf("SC_CLK_TCK")
        return 0  # without /proc, no file counts as older than the process
    import psutil

    return int(psutil.Process().create_time() * 1e9)
