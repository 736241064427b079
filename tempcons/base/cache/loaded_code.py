"""Whether a process runs the code that is in a file. That is certain only if the file is older than the process."""

import logging
import os
import secrets
import sys
import time
from functools import cache
from importlib.machinery import SourceFileLoader
from importlib.util import cache_from_source
from pathlib import Path
from typing import Any

log = logging.getLogger(__name__)

PROCESS = secrets.token_hex()

_hashed: set[str] = set()  # the files whose code is in a key of this process
_imports: dict[str, tuple[object, int]] = {}  # by module, the spec of its last import, and how often that was replaced


def private_mark(files: dict[str, str]) -> str:
    """Return "" if any process would run this one's code from some files, given by their modules' names.

    Otherwise return a text that no other process gets. It changes with each edit and reload. In IPython it is new each
    time, because ``%autoreload`` patches functions without a reload.
    """
    _hashed.update(files.values())
    if not any(is_newer_than_process(path) or _has_stale_bytecode(path) for path in files.values()):
        return ""
    if ipython_shell():
        return secrets.token_hex()
    return f"{PROCESS} {os.getpid()} {list(map(_changed_ns, files.values()))} {list(map(_count_reloads, files))}"


def is_newer_than_process(path: str | Path) -> bool:
    """Return whether a file has changed since the process began."""
    return _changed_ns(path) > STARTED_NS


def has_changed_since(time_ns: int) -> bool:
    """Return whether a file in one of this process's keys has changed after a Unix time."""
    return any(os.path.exists(path) and _changed_ns(path) > time_ns for path in tuple(_hashed))


def ipython_shell() -> Any:
    """Return the shell of a notebook or of IPython; None in any other process."""
    get_ipython = getattr(sys.modules.get("IPython"), "get_ipython", None)
    return get_ipython and get_ipython()


def _count_reloads(name: str) -> int:
    spec = getattr(sys.modules.get(name), "__spec__", None)
    previous, count = _imports.get(name, (None, 0))
    if previous is not None and spec is not previous:
        count += 1
    _imports[name] = spec, count
    return count


@cache
def _has_stale_bytecode(path: str) -> bool:
    """Whether Python runs other code than a file has. It compares only the size and the second of the last change."""
    loader = SourceFileLoader("source", path)
    try:
        if _changed_ns(cache_from_source(path)) >= _changed_ns(path):
            return False
        is_stale = loader.get_code("source") != loader.source_to_code(loader.get_data(path), path)
    except OSError, SyntaxError, ValueError, EOFError:  # there is no bytecode, or the import reports the error
        return False
    if is_stale:
        log.warning("Python runs an earlier version of %s; save it again, or delete its __pycache__", path)
    return is_stale


def _changed_ns(path: str | Path) -> int:
    status = os.stat(path)
    return status.st_mtime_ns if sys.platform == "win32" else status.st_ctime_ns  # a copy may keep an old mtime


def _process_start_ns() -> int:
    if sys.platform != "linux":  # psutil is up to a second early there
        import psutil

        return int(psutil.Process().create_time() * 1e9)
    with open("/proc/self/stat", "rb") as file:
        ticks = int(file.read().rpartition(b")")[2].split()[19]) + 1  # rounded up, as Python takes longer to start
    booted_ns = time.time_ns() - time.clock_gettime_ns(time.CLOCK_BOOTTIME)
    return booted_ns + ticks * 10**9 // os.sysconf("SC_CLK_TCK")


STARTED_NS = _process_start_ns()  # a forked process keeps its parent's, whose modules it has
