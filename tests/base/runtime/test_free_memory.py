"""The free memory is the least that the machine, a cgroup and ``ulimit -v`` leave."""

import sys
from unittest.mock import Mock

import psutil
import pytest

from tempcons.base.runtime import free_memory

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="it reads Linux's files")

KB = 1024


@pytest.mark.parametrize(
    ("files", "address_space", "free"),
    [
        ({"job/memory.max": "max"}, None, 900),
        ({"job/memory.max": "max", "memory.max": 600 * KB}, None, 500),
        ({"memory/job/memory.limit_in_bytes": 400 * KB}, None, 300),
        ({}, 700 * KB, 400),
    ],
)
def test_the_smallest_limit_counts(tmp_path, monkeypatch, files, address_space, free):
    for name, text in (files | {"cgroup": "0::/job\n4:memory:/job"}).items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(f"{text}\n", encoding="utf-8")
    monkeypatch.setattr(free_memory, "CGROUPS", tmp_path / "cgroup")
    monkeypatch.setattr(free_memory, "CGROUP_ROOT", tmp_path)
    monkeypatch.setattr(psutil, "virtual_memory", lambda: Mock(available=900 * KB))
    monkeypatch.setattr(psutil.Process, "memory_info", lambda _: Mock(vms=300 * KB, rss=100 * KB))
    monkeypatch.setattr(psutil.Process, "rlimit", lambda *_: (address_space or psutil.RLIM_INFINITY, None))
    assert free_memory.free_memory() == free * KB
