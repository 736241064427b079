"""Find out how much more memory this process may use. In a container, that is less than the machine has."""

import os
import re
import sys
from collections.abc import Iterator
from pathlib import Path

PROC = Path("/proc")
CGROUP_ROOT = Path("/sys/fs/cgroup")
CGROUP_LIMITS = ("memory.max", "memory.limit_in_bytes")  # of cgroups v2 and v1


def free_memory() -> int:
    """Return the bytes that are left of the machine's memory, a cgroup's limit or ``ulimit -v``, whichever is least."""
    if sys.platform != "linux":
        import psutil

        return psutil.virtual_memory().available
    import resource

    files = [folder / name for folder in _cgroups() for name in CGROUP_LIMITS]
    limits = [file.read_text(encoding="utf-8").strip() for file in files if os.access(file, os.R_OK)]
    free = [int(limit) - _bytes_of("VmRSS", "self/status") for limit in limits if limit.isdigit()]
    address_space, _ = resource.getrlimit(resource.RLIMIT_AS)
    if address_space != resource.RLIM_INFINITY:
        free.append(address_space - _bytes_of("VmSize", "self/status"))
    return max(0, min([_bytes_of("MemAvailable", "meminfo"), *free]))


def _cgroups() -> Iterator[Path]:
    """Yield the process's v1 and v2 cgroups and their ancestors, whose limits apply too."""
    for line in (PROC / "self" / "cgroup").read_text(encoding="utf-8").splitlines():
        _, controllers, path = line.split(":", 2)
        if not controllers or "memory" in controllers.split(","):
            group = Path(path.lstrip("/"))
            yield from (CGROUP_ROOT / controllers / folder for folder in (group, *group.parents))


def _bytes_of(field: str, file: str) -> int:
    [kilobytes] = re.findall(rf"^{field}:\s*(\d+) kB", (PROC / file).read_text(encoding="utf-8"), re.MULTILINE)
    return 1024 * int(kilobytes)
