"""How many CPUs this process may use. In a container ``os.cpu_count`` reports the host's; the limit is the cgroup's."""

import math
import os
from collections.abc import Iterator
from pathlib import Path

CGROUP_ROOT, OWN_CGROUPS = Path("/sys/fs/cgroup"), Path("/proc/self/cgroup")


def available_cpus() -> int:
    """The CPUs that this process may be scheduled on, or its CPU quota rounded up if that is less; 1 or more."""
    cores = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count() or 1
    return min([cores, *(math.ceil(quota) for folder in _cgroup_folders() if (quota := _quota(folder)))])


def _cgroup_folders() -> Iterator[Path]:
    """The process's cgroups of versions 1 and 2 and their ancestors, whose quotas apply too; none outside of Linux."""
    for line in _read(OWN_CGROUPS).splitlines():
        _, controllers, path = line.split(":", 2)
        if not controllers or "cpu" in controllers.split(","):
            group = Path(path.lstrip("/"))
            yield from (CGROUP_ROOT / controllers / folder for folder in (group, *group.parents))


def _quota(folder: Path) -> float | None:
    """A cgroup's quota in CPUs; None without a limit, which version 2 writes as "max" and version 1 as -1."""
    fields = " ".join(_read(folder / name) for name in ("cpu.max", "cpu.cfs_quota_us", "cpu.cfs_period_us")).split()
    return int(fields[0]) / int(fields[1]) if len(fields) == 2 and fields[0].isdigit() else None


def _read(path: Path) -> str:
    """A file's text; empty where the system doesn't have or show it."""
    try:
        return path.read_text(encoding="utf-8")
    except OSError:
        return ""
