"""The free memory is the least that the machine, a cgroup and ``ulimit -v`` leave."""

import sys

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
    import resource

    process = {"self/status": "VmSize:\t 300 kB\nVmRSS:\t 100 kB", "self/cgroup": "0::/job\n4:memory:/job"}
    for name, text in (files | process | {"meminfo": "MemTotal: 2000 kB\nMemAvailable: 900 kB"}).items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(f"{text}\n", encoding="utf-8")
    monkeypatch.setattr(free_memory, "PROC", tmp_path)
    monkeypatch.setattr(free_memory, "CGROUP_ROOT", tmp_path)
    monkeypatch.setattr(resource, "getrlimit", lambda _: (address_space or resource.RLIM_INFINITY, None))
    assert free_memory.free_memory() == free * KB
