"""Count the CPUs that this process may use. In a container, ``os.cpu_count`` ignores the cgroup's quota."""

import math
import os
from collections.abc import Iterator
from pathlib import Path

CGROUP_ROOT = Path("/sys/fs/cgroup")
OWN_CGROUPS = Path("/proc/self/cgroup")


def available_cpus() -> int:
    """Return the number of CPUs in the affinity mask, or the CPU quota rounded up if that is less; at least 1."""
    cores = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count() or 1
    quotas = map(_quota, cgroup_folders("cpu"))
    return min([cores, *(math.ceil(quota) for quota in quotas if quota)])


def cgroup_folders(controller: str) -> Iterator[Path]:
    """Yield the process's v1 and v2 cgroups and their ancestors, whose quotas apply too; none outside of Linux."""
    for line in read_if_present(OWN_CGROUPS).splitlines():
        _, controllers, path = line.split(":", 2)
        if not controllers or controller in controllers.split(","):
            group = Path(path.lstrip("/"))
            yield from (CGROUP_ROOT / controllers / folder for folder in (group, *group.parents))


def _quota(folder: Path) -> float | None:
    """Return a cgroup's quota in CPUs, or None if it is unlimited ("max" in v2, -1 in v1)."""
    names = "cpu.max", "cpu.cfs_quota_us", "cpu.cfs_period_us"
    fields = " ".join(read_if_present(folder / name) for name in names).split()
    return int(fields[0]) / int(fields[1]) if len(fields) == 2 and fields[0].isdigit() else None


def read_if_present(path: Path) -> str:
    """Return a file's text, or an empty string if it is missing or unreadable."""
    try:
        return path.read_text(encoding="utf-8")
    except OSError:
        return ""
