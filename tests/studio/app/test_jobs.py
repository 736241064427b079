"""Worker processes: their progress, their errors, and the page's messages for these."""

import signal
import subprocess
from pathlib import Path
from unittest.mock import Mock

import psutil
import pytest

from tempcons import errors
from tempcons.base.runtime.events import StageFinished, StageStarted
from tempcons.studio.app import jobs
from tempcons.studio.app.jobs import WorkerProcess
from tempcons.studio.app.time_left import INVERSION, load_durations


def start(folder: Path, *task: str) -> WorkerProcess:
    return WorkerProcess(task, folder / "job.log", folder / "lock", INVERSION, 72, folder / "seconds.json")


@pytest.fixture
def popen(monkeypatch) -> Mock:
    """Replaces the process by one that runs forever."""
    mock = Mock(return_value=Mock(poll=Mock(return_value=None)))
    monkeypatch.setattr(subprocess, "Popen", mock)
    return mock


def test_progress_follows_the_events_and_waits_for_incomplete_lines(tmp_path, popen):
    job = start(tmp_path, "invert")
    lines = f"{StageStarted('clip', time_s=1).to_json()}\n{StageFinished('clip', time_s=4).to_json()}\n"
    (tmp_path / "job.events").write_text(lines[:-5], encoding="utf-8")
    assert job.progress().step == "Reading the file"
    (tmp_path / "job.events").write_text(lines, encoding="utf-8")
    assert job.progress().step == "Finding the face"
    assert load_durations(tmp_path / "seconds.json") == {"clip": 3}


def test_a_job_is_stopped_as_windows_does_it(tmp_path, popen, monkeypatch):
    monkeypatch.setattr(subprocess, "CREATE_NEW_PROCESS_GROUP", 512, raising=False)
    monkeypatch.setattr(signal, "CTRL_BREAK_EVENT", 1, raising=False)
    job = start(tmp_path, "invert")
    job.stop()
    assert popen.call_args.kwargs["creationflags"] == 512  # else the server would be stopped too
    popen.return_value.send_signal.assert_called_once_with(1)
    popen.return_value.poll.return_value = 0xC000013A
    assert job.was_stopped
    assert job.error is None


def test_a_job_that_is_stopped_while_it_starts_has_not_failed(tmp_path, popen):
    job = start(tmp_path, "invert")
    job.stop()
    popen.return_value.poll.return_value = popen.return_value.returncode = 1
    assert job.was_stopped
    assert job.error is None


@pytest.mark.slow
def test_an_error_reaches_the_server_with_its_type(tmp_path):
    job = start(tmp_path, "run", str(tmp_path), "no_such_setting=1")
    job.process.wait()
    assert type(job.error) is errors.ConfigError
    assert "no_such_setting" in job.error.what


@pytest.mark.parametrize(
    ("status", "cores", "starves"),
    [(psutil.STATUS_RUNNING, 0.05, True), (psutil.STATUS_RUNNING, 0.3, False), (psutil.STATUS_SLEEPING, 0.0, False)],
)
def test_a_job_starves_only_if_it_wants_a_core_and_gets_too_little(
    tmp_path, popen, monkeypatch, status, cores, starves
):
    """The process runs for a minute on a simulated clock. Real ones that starve each other can stall other tests."""
    clock = Mock(now_s=0.0)

    async def sleep(seconds):
        clock.now_s += seconds

    clock.monotonic = clock.time = lambda: clock.now_s
    popen.return_value.poll = lambda: None if clock.now_s < 60 else 0
    process = Mock(status=lambda: status, cpu_times=lambda: (cores * clock.now_s, 0.0))
    monkeypatch.setattr(jobs, "time", clock)
    monkeypatch.setattr(jobs, "asyncio", Mock(sleep=sleep))
    monkeypatch.setattr(
        jobs,
        "psutil",
        Mock(Process=lambda pid: process, STATUS_RUNNING=psutil.STATUS_RUNNING, NoSuchProcess=psutil.NoSuchProcess),
    )
    with pytest.raises(StopIteration) as ended:  # needs no event loop, which a browser of this process may be running
        start(tmp_path, "invert").starves().send(None)
    assert ended.value.value is starves
    assert (jobs.PATIENCE_S < clock.now_s < 2 * jobs.PATIENCE_S) is starves
