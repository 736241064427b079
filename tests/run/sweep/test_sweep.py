"""Running a sweep: folder names, invalid settings, resuming, isolated failures, and one GPU per job."""

import os
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import hydra
import pytest
from filelock import FileLock, Timeout
from launchers import launched_by, sweep_environment
from omegaconf import OmegaConf

from tempcons.base.cache import write_json
from tempcons.base.settings.hydra_internals import expand_jobs
from tempcons.base.settings.origin import Origin
from tempcons.base.settings.swept import sweep_arguments
from tempcons.errors import ConfigError
from tempcons.run.sweep import callback, job
from tempcons.run.sweep.gpu import SLURM_ID_VARIABLES, reserve_gpu
from tempcons.run.sweep.names import job_key, sweep_folder
from tempcons.run.sweep.results import count_states, read_jobs

pytestmark = pytest.mark.slow

ROOT = Path(__file__).parents[3]
APP = ROOT / "tests" / "helpers" / "sweep_app.py"


def compose(*overrides: str) -> Any:
    """The configuration of a multirun, with Hydra's own part."""
    with hydra.initialize_config_dir(str(ROOT / "conf"), version_base=None):
        return hydra.compose("config", overrides=list(overrides), return_hydra_config=True)


def start(root: Path, *arguments: str, **environment: str) -> subprocess.Popen[str]:
    """Start a sweep of the stand-in application, in its own process group."""
    return subprocess.Popen(
        [sys.executable, str(APP), "-m", f"output.root={root}", "sweep.name=s", "trainer=cpu", *arguments],
        env=sweep_environment(root) | environment,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        start_new_session=True,
    )


def sweep(root: Path, *arguments: str) -> tuple[int, str]:
    """Exit code and output of a sweep."""
    started = start(root, *arguments)
    output, _ = started.communicate(timeout=600)
    return started.returncode, output


def wait_until(ready: Callable[[], bool], running: subprocess.Popen[str]) -> None:
    """Wait until ``ready`` is true; fails if the process ends first."""
    end = time.monotonic() + 300
    while not ready():
        assert running.poll() is None, running.communicate()[0]
        assert time.monotonic() < end, running.communicate()[0]
        time.sleep(0.1)


def test_job_key_depends_only_on_what_affects_the_result(tmp_path: Path) -> None:
    clip = tmp_path / "talk.mp4"
    clip.write_bytes(b"one")
    key = job_key(compose(f"clip.path={clip}"))
    assert key == job_key(compose(f"clip.path={clip}", "output.root=x", "logger.wandb=disabled", "sweep.name=x"))
    assert key != job_key(compose(f"clip.path={clip}", "seed=1"))
    clip.write_bytes(b"another")
    assert key != job_key(compose(f"clip.path={clip}"))
    other = compose("baselines=[folder]", f"baselines.folder={tmp_path}")
    key = job_key(other)
    clip.write_bytes(b"a third")
    assert key != job_key(other)


def test_finished_job_runs_again_after_a_code_change(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    run = Mock(return_value={"e_warp": 1.0})
    monkeypatch.setattr(job, "run", run)
    monkeypatch.setattr(job, "job_origin", Origin)
    config = compose("trainer=cpu")
    for code, calls in (("old", 1), ("old", 1), ("new", 2)):
        monkeypatch.setattr(job, "code_key", lambda config, folders, code=code: code)
        write_json(tmp_path / job.METRICS, {"direct": {}})
        write_json(tmp_path / job.RECORD, {})
        assert job.run_once(config, tmp_path) == {"e_warp": 1.0}
        assert run.call_count == calls


def test_the_same_command_has_the_same_folder() -> None:
    folder = sweep_folder("out", None, None, ["lambda_r=1,2", "alpha=0.1,0.2", "output.root=out"])
    assert folder == sweep_folder("out", None, {"lambda_r": "1,2"}, ["alpha=0.1,0.2"])
    assert folder.startswith("out/sweeps/alpha-lambda_r-")
    assert folder != sweep_folder("out", None, None, ["lambda_r=1,3", "alpha=0.1,0.2"])
    assert sweep_folder("out", "mine", None, ["lambda_r=1,2"]) == "out/sweeps/mine"


def test_runs_that_start_together_have_folders_of_their_own() -> None:
    first, second = (OmegaConf.create({"folder": "${run_id:}", "again": "${run_id:}"}) for _ in range(2))
    assert first.folder == first.again != second.folder
    assert "${run_id:}" in (ROOT / "conf" / "config.yaml").read_text(encoding="utf-8")


def test_the_command_line_replaces_an_experiments_grid() -> None:
    grid = compose("experiment=table3").hydra.sweeper.params
    jobs = expand_jobs(sweep_arguments(grid, ["experiment=table3", "phase=both,full"]))
    assert len(jobs) == 4
    assert ("edit=surprised", "phase=full", "experiment=table3") in jobs


def test_a_missing_plugin_names_its_extra() -> None:
    config = OmegaConf.create({"hydra": {"launcher": {"_target_": "hydra_plugins.none.launcher.Launcher"}}})
    with pytest.raises(ConfigError, match=r"pip install .tempcons\[cluster\]"):
        callback.require_plugin(config, "launcher", "cluster")


def test_slurm_gets_settings_that_its_launcher_knows() -> None:
    config = pytest.importorskip(
        "hydra_plugins.hydra_submitit_launcher.config", reason="the extra 'cluster' isn't installed"
    )
    launcher = compose("hydra/launcher=submitit_slurm", "hydra.launcher.partition=gpu").hydra.launcher
    assert launcher.gpus_per_node == launcher.tasks_per_node == 1
    assert set(launcher) <= set(config.SlurmQueueConf.__dataclass_fields__)


@pytest.mark.parametrize("slurm_job", ["", "71"])
def test_each_job_has_a_gpu_of_its_own(slurm_job: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """On a machine of one's own, and within an allocation of several GPUs."""
    for name in SLURM_ID_VARIABLES:
        monkeypatch.delenv(name, raising=False)
    if slurm_job:
        monkeypatch.setenv("SLURM_JOB_ID", slurm_job)
    first = tmp_path / ("tempcons-gpu-71-2.lock" if slurm_job else "tempcons-gpu-2.lock")
    monkeypatch.setenv("CUDA_VISIBLE_DEVICES", "2,5")
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    with reserve_gpu():
        assert os.environ["CUDA_VISIBLE_DEVICES"] == "2"
        monkeypatch.setenv("CUDA_VISIBLE_DEVICES", "2,5")
        with reserve_gpu():
            assert os.environ["CUDA_VISIBLE_DEVICES"] == "5"
            with pytest.raises(Timeout):
                FileLock(first).acquire(timeout=0)
    FileLock(first).acquire(timeout=0)


def test_a_job_killed_before_its_settings_were_written_was_not_started(tmp_path: Path) -> None:
    for name, overrides in {"0": "- alpha=0.04\n", "1": ""}.items():
        (tmp_path / name / "config").mkdir(parents=True)
        (tmp_path / name / "config" / "overrides.yaml").write_text(overrides, encoding="utf-8")
        os.utime(tmp_path / name / "config" / "overrides.yaml", (time.time() - 60,) * 2)
    assert list(read_jobs(tmp_path).index) == ["0"]


@pytest.mark.parametrize("launcher", ["basic", "submitit_local", "ray"])
def test_a_killed_sweep_runs_only_what_is_missing(tmp_path: Path, launcher: str) -> None:
    folder = tmp_path / "sweeps" / "s"
    arguments = ["alpha=0.04,0.08,0.12", *launched_by(launcher)]
    started = start(tmp_path, *arguments, SWEEP_APP_STOP_AT="0.08")
    try:
        wait_until(lambda: any(folder.glob("*/waiting")) and any(folder.glob("*/status.json")), started)
    finally:
        os.killpg(started.pid, signal.SIGKILL)
        for waiting in folder.glob("*/waiting"):
            os.kill(int((waiting.parent / "ran.txt").read_text(encoding="utf-8")), signal.SIGKILL)
    started.communicate()
    finished = {path: path.stat().st_mtime_ns for path in folder.glob("*/status.json")}
    assert "missing" in count_states(read_jobs(folder))
    code, output = sweep(tmp_path, *arguments)
    assert code == 0, output
    assert "3 done" in output, output
    table = output.partition("Results of the sweep s\n")[2]
    assert all(f"\n{alpha} " in table for alpha in (0.04, 0.08, 0.12)), output
    assert "seed=0,1,2" in table, output
    assert {path: path.stat().st_mtime_ns for path in finished} == finished


def test_failing_job_does_not_stop_the_others(tmp_path: Path) -> None:
    code, output = sweep(tmp_path, "alpha=-1,0.04,2,0.08")
    assert code == 1, output
    assert "2 done, 2 failed" in output, output
    assert "failed: alpha=-1: config: alpha = -1; use 0 or more" in output
    assert "failed: alpha=2: ValueError: a fault of the program" in output
    assert "repeat the command" not in output
    assert output.index("E_lai") < output.index("failed: alpha=-1")
    assert "drift" not in output


def test_the_same_sweep_twice_at_once_runs_every_job_once(tmp_path: Path) -> None:
    both = [start(tmp_path, "alpha=0.04,0.08") for _ in range(2)]
    for started in both:
        output, _ = started.communicate(timeout=600)
        assert started.returncode == 0, output
        assert "2 done" in output, output
    assert [len(path.read_text(encoding="utf-8").split()) for path in tmp_path.glob("sweeps/s/*/ran.txt")] == [1, 1]


def test_a_search_leaves_failed_trials_out(tmp_path: Path) -> None:
    pytest.importorskip("hydra_plugins.hydra_optuna_sweeper", reason="the extra 'sweeps' isn't installed")
    search = ["hydra/sweeper=pareto", "hydra.sweeper.n_trials=4", "sweep.objectives=[e_warp,distance]"]
    code, output = sweep(tmp_path, *search, "lambda_r=tag(log,interval(0.1,10))", "alpha=interval(-0.13,0.07)")
    assert code == 1, output
    assert "2 done, 2 failed" in output, output


def test_local_submitit_jobs_need_no_folder_of_their_own() -> None:
    """submitit creates such a folder after it has started the job; on a busy machine the job is there first."""
    assert "%" not in OmegaConf.to_container(compose("hydra/launcher=submitit_local").hydra.launcher)["submitit_folder"]
