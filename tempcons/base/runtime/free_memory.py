"""Find out how much more memory this process may use. In a container, that is less than the machine has."""

import re
import sys
from pathlib import Path

from tempcons.base.runtime.cpu_quota import cgroup_folders, read_if_present

PROC = Path("/proc")
CGROUP_LIMITS = ("memory.max", "memory.limit_in_bytes")  # of cgroups v2 and v1


def free_memory() -> int:
    """Return the bytes that are left of the machine's memory, a cgroup's limit or ``ulimit -v``, whichever is least."""
    if sys.platform != "linux":
        import psutil

        return psutil.virtual_memory().available
    import resource

    limits = [read_if_present(folder / name).strip() for folder in cgroup_folders("memory") for name in CGROUP_LIMITS]
    free = [int(limit) - _bytes_of("VmRSS", "self/status") for limit in limits if limit.isdigit()]
    address_space, _ = resource.getrlimit(resource.RLIMIT_AS)
    if address_space != resource.RLIM_INFINITY:
        free.append(address_space - _bytes_of("VmSize", "self/status"))
    return max(0, min([_bytes_of("MemAvailable", "meminfo"), *free]))


def _bytes_of(field: str, file: str) -> int:
    [kilobytes] = re.findall(rf"^{field}:\s*(\d+) kB", (PROC / file).read_text(encoding="utf-8"), re.MULTILINE)
    return 1024 * int(kilobytes)
