"""Find out how much more memory this process may use. In a container, that is less than the machine has."""

import os
import sys
from collections.abc import Iterator
from pathlib import Path

import psutil

CGROUPS = Path("/proc/self/cgroup")
CGROUP_ROOT = Path("/sys/fs/cgroup")
CGROUP_LIMITS = ("memory.max", "memory.limit_in_bytes")  # of cgroups v2 and v1


def free_memory() -> int:
    """Return the bytes that are left of the machine's memory, a cgroup's limit or ``ulimit -v``, whichever is least."""
    free = [psutil.virtual_memory().available]
    if sys.platform == "linux":
        process = psutil.Process()
        used = process.memory_info()
        files = [folder / name for folder in _cgroups() for name in CGROUP_LIMITS]
        limits = [file.read_text(encoding="utf-8").strip() for file in files if os.access(file, os.R_OK)]
        free += [int(limit) - used.rss for limit in limits if limit.isdigit()]
        address_space, _ = process.rlimit(psutil.RLIMIT_AS)
        if address_space != psutil.RLIM_INFINITY:
            free.append(address_space - used.vms)
    return max(0, min(free))


def _cgroups() -> Iterator[Path]:
    """Yield the process's v1 and v2 cgroups and their ancestors, whose limits apply too."""
    for line in CGROUPS.read_text(encoding="utf-8").splitlines():
        _, controllers, path = line.split(":", 2)
        if not controllers or "memory" in controllers.split(","):
            group = Path(path.lstrip("/"))
            yield from (CGROUP_ROOT / controllers / folder for folder in (group, *group.parents))
