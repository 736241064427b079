"""How a sweep divides simulated GPUs and cores among its jobs, and what a failed job reports."""

import functools
import os
import tempfile
from types import SimpleNamespace

import pytest
import torch
from command_line import train
from launchers import launched_by
from small_family import phases_of
from test_machines import machine_with
from tiny import tiny_edited, tiny_recipe

from tempcons.base.runtime.process_state import preserve_environment
from tempcons.base.settings.cli import compose_overrides
from tempcons.errors import ConfigError, InputError, first_cause
from tempcons.networks.training.gpu import check_gpus
from tempcons.run.sweep import job, launchers
from tempcons.run.sweep.gpu import reserve_gpu
from tempcons.run.sweep.launchers import prepare_launcher

pytestmark = pytest.mark.filterwarnings(r"ignore:\s*'hydra/launcher/")  # as run/sweep/names.py does


@pytest.fixture(autouse=True)
def machine(tmp_path, monkeypatch):
    """Four GPUs and twelve cores."""
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    monkeypatch.setattr("cv2.getNumberOfCPUs", lambda: 12)
    monkeypatch.setattr(launchers, "START_METHOD", "fork", raising=False)  # the new process has the simulated cards too
    with preserve_environment():
        os.environ["CUDA_VISIBLE_DEVICES"] = "2,3,5,7"
        for name in ("OMP_NUM_THREADS", "OPENCV_FOR_THREADS_NUM"):
            os.environ.pop(name, None)
        yield


def prepared(launcher, *settings, job_count=20):
    config = compose_overrides([*launched_by(launcher), *settings], with_hydra=True)
    prepare_launcher(config, job_count)
    return config.hydra


@pytest.mark.parametrize(
    ("settings", "job_count", "jobs", "threads"),
    [
        ([], 20, 4, 3),
        ([], 3, 3, 4),
        (["trainer=cpu"], 20, 2, 6),
        (["hydra.launcher.n_jobs=6"], 20, 6, 2),
        (["trainer.num_threads=5"], 20, 4, 5),
    ],
)
def test_joblib_starts_a_job_for_each_gpu(settings, job_count, jobs, threads):
    assert prepared("joblib", *settings, job_count=job_count).launcher.n_jobs == jobs
    assert os.environ["OPENCV_FOR_THREADS_NUM"] == str(threads)


@pytest.mark.parametrize(
    ("launcher", "settings", "trials"),
    [("basic", [], 1), ("joblib", [], 4), ("submitit_local", [], 4), ("joblib", ["hydra.sweeper.n_jobs=2"], 2)],
)
def test_a_search_launches_a_trial_for_each_gpu(launcher, settings, trials, capsys):
    assert prepared(launcher, "hydra/sweeper=pareto", *settings).sweeper.n_jobs == trials
    assert ("set hydra.sweeper.n_jobs=4" in capsys.readouterr().err) == bool(settings)


def test_jobs_of_submitit_see_the_gpus():
    prepared("submitit_local")
    os.environ["CUDA_VISIBLE_DEVICES"] = ""  # what submitit sets
    with reserve_gpu():
        assert os.environ["CUDA_VISIBLE_DEVICES"] == "2"


def test_a_process_keeps_its_gpu_between_its_jobs():
    prepared("joblib")
    of_second_process = dict(os.environ)
    for _ in range(2):
        with reserve_gpu():
            assert os.environ["CUDA_VISIBLE_DEVICES"] == "2"
    os.environ.update(of_second_process)
    with reserve_gpu():
        assert os.environ["CUDA_VISIBLE_DEVICES"] == "3"


def test_an_old_display_card_gets_no_work(monkeypatch, capsys):
    del os.environ["CUDA_VISIBLE_DEVICES"]
    machine_with(monkeypatch, "new")
    cards = [SimpleNamespace(name=f"sm{major}", major=major, minor=0) for major in (9, 9, 6)]
    monkeypatch.setattr(torch.cuda, "device_count", lambda: 3)
    monkeypatch.setattr(torch.cuda, "get_device_properties", cards.__getitem__)
    assert prepared("joblib").launcher.n_jobs == 2
    assert os.environ["TEMPCONS_GPUS"] == "0,1"
    assert "GPU 2 gets no jobs" in capsys.readouterr().err
    check_gpus(2)
    with pytest.raises(ConfigError, match=r"includes GPU 2, but .* no code for sm6.*CUDA_VISIBLE_DEVICES"):
        check_gpus(3)


@pytest.mark.parametrize(("settings", "job_count"), [([], 20), ([], 1), (["hydra.launcher.n_jobs=1"], 20)])
def test_a_job_in_the_sweeps_own_process_sees_only_the_usable_card(monkeypatch, settings, job_count):
    machine_with(monkeypatch, "new")
    cards = [SimpleNamespace(name=f"sm{major}", major=major, minor=0) for major in (6, 9)]

    @functools.cache  # CUDA reads the variable once, when it starts
    def start_cuda():
        return [cards[int(index)] for index in os.environ.get("CUDA_VISIBLE_DEVICES", "0,1").split(",")]

    monkeypatch.setattr(torch.cuda, "device_count", lambda: 2)
    monkeypatch.setattr(torch.cuda, "get_device_properties", lambda index: start_cuda()[index])
    assert prepared("joblib", *settings, job_count=job_count).launcher.n_jobs == 1
    with reserve_gpu():
        assert start_cuda() == [cards[1]]


@pytest.mark.parametrize(
    ("arguments", "visible"),
    [("trainer=ddp seed=0,1", "2,3,5,7"), ("trainer.devices=1,2", "2,3,5,7"), ("seed=0,1", "2")],
)
def test_jobs_with_several_devices_see_all_gpus(arguments, visible, tmp_path, capsys, monkeypatch):
    seen = []

    def run(config, folder):
        seen.append(os.environ["CUDA_VISIBLE_DEVICES"])
        raise InputError("test", "enough")

    monkeypatch.setattr(job, "run", run)
    train(["-m", *arguments.split()], capsys, tmp_path)
    assert seen == [visible, visible]


@pytest.mark.parametrize("launcher", ["joblib", "submitit_local"])
def test_a_parallel_launcher_refuses_several_devices_before_any_job(launcher, tmp_path, capsys):
    ended = train(["-m", *launched_by(launcher), "trainer=ddp", "seed=0,1"], capsys, tmp_path)
    [error] = ended.errors
    assert f"-m hydra/launcher={launcher} trainer=gpu" in error
    assert "-m trainer=ddp without a launcher" in error
    assert ended.code == 1
    assert not (tmp_path / "outputs").exists()


def test_a_failed_job_shows_its_first_cause(tmp_path, capsys, monkeypatch):
    def fail(loader):
        raise AttributeError("no worker can start")

    def run(config, folder):
        phases_of(tiny_edited(), tiny_recipe(), tmp_path / "cache").run("generator")

    monkeypatch.setattr(torch.utils.data.DataLoader, "__iter__", fail)  # Lightning's teardown then fails too
    monkeypatch.setattr(job, "run", run)
    ended = train(["-m", "trainer=cpu"], capsys, tmp_path)
    assert ": AttributeError: no worker can start\n" in ended.err
    assert "combined_loader" not in ended.err
    assert "repeat the command" not in ended.err


def test_an_error_that_explains_another_is_kept():
    with pytest.raises(ValueError, match="explained") as raised:
        try:
            raise KeyError("raw")
        except KeyError as error:
            raise ValueError("explained") from error
    assert first_cause(raised.value) is raised.value


def test_a_worker_chooses_its_card_before_a_job_on_the_cpu_starts_cuda():
    prepared("joblib")
    of_second_process = dict(os.environ)
    for card in "23":
        os.environ.update(of_second_process)
        for accelerator in ("cpu", "gpu"):
            with reserve_gpu(accelerator):
                assert os.environ["CUDA_VISIBLE_DEVICES"] == card


@pytest.mark.slow
def test_ray_hides_no_card_from_a_job_without_gpus(monkeypatch):
    utils = pytest.importorskip("ray._private.utils", reason="the extra 'cluster' isn't installed")
    context = SimpleNamespace(get_accelerator_ids=lambda: {"GPU": []})
    monkeypatch.setattr("ray.get_runtime_context", lambda: context)
    utils.set_visible_accelerator_ids()
    assert os.environ["CUDA_VISIBLE_DEVICES"] == "2,3,5,7"
