"""Threads follow a container's CPU quota, not the host's cores."""

import pytest

from tempcons.base.runtime import cpu_quota
from tempcons.base.runtime.threads import limit_threads

V1 = {"cpu,cpuacct/cpu.cfs_period_us": "100000\n"}


@pytest.mark.parametrize(
    ("cgroups", "files", "expected"),
    [
        ("0::/", {"cpu.max": "200000 100000\n"}, 2),
        ("0::/", {"cpu.max": "50000 100000\n"}, 1),
        ("0::/", {"cpu.max": "max 100000\n"}, 64),
        ("0::/", {"cpu.max": "9900000 100000\n"}, 64),
        ("0::/pod/job", {"pod/cpu.max": "250000 100000\n", "pod/job/cpu.max": "max 100000\n"}, 3),
        ("3:cpuset:/\n2:cpu,cpuacct:/docker/id", V1 | {"cpu,cpuacct/cpu.cfs_quota_us": "400000\n"}, 4),
        ("2:cpu,cpuacct:/", V1 | {"cpu,cpuacct/cpu.cfs_quota_us": "-1\n"}, 64),
        (None, {}, 64),
    ],
    ids=["v2", "half a CPU", "no limit", "above the cores", "ancestor", "v1", "v1 without a limit", "not Linux"],
)
def test_available_cpus_on_a_host_with_64_cores(tmp_path, monkeypatch, cgroups, files, expected):
    for name, text in (files | ({"own": cgroups} if cgroups else {})).items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text, encoding="utf-8")
    monkeypatch.setattr(cpu_quota, "CGROUP_ROOT", tmp_path)
    monkeypatch.setattr(cpu_quota, "OWN_CGROUPS", tmp_path / "own")
    monkeypatch.setattr("os.sched_getaffinity", lambda pid: set(range(64)), raising=False)
    assert cpu_quota.available_cpus() == expected


@pytest.mark.parametrize(("default", "requested", "expected"), [(64, None, 4), (1, None, 1), (64, 2, 2), (1, 16, 4)])
def test_pytorch_gets_no_more_threads_than_the_quota(monkeypatch, default, requested, expected):
    counts = [default]
    monkeypatch.setattr("tempcons.base.runtime.threads.available_cpus", lambda: 4)
    monkeypatch.setattr("torch.get_num_threads", lambda: counts[-1])
    monkeypatch.setattr("torch.set_num_threads", counts.append)
    limit_threads(requested)
    assert counts[-1] == expected
