"""The GPU presets train under each launcher, in real processes. Only their accelerator is replaced.

A preset can clash with a launcher through its workers, and with a sweeper or a logger through its devices.
"""

import json
import subprocess
import sys
from pathlib import Path

import pytest
import torch
from lab import TOY_FILES, write
from launchers import ROOT, launched_by, sweep_environment
from safetensors.torch import save_file

import tempcons

pytestmark = pytest.mark.slow

TOY = "--config-dir=lab/conf family=toy codes=codes.safetensors min_sharpness=0 metrics.every_epochs=0"
SHORT = "phase=generator phase2.steps=2 trainer.accelerator=cpu trainer.num_threads=1 sweep.name=s"
GRID = "lambda_r=1,900"
SEARCH = "hydra/sweeper=pareto hydra.sweeper.n_trials=2 lambda_r=interval(1,900)"


def sweep(folder: Path, launcher: str, arguments: str) -> dict[str, Path]:
    """Run a sweep of two jobs, check that both have trained, and return their folders by ``lambda_r``."""
    write(folder, TOY_FILES)
    random = torch.Generator().manual_seed(0)
    codes = torch.randn(1, 24, generator=random) + 0.2 * torch.randn(3, 24, generator=random)
    save_file({"w": codes}, folder / "codes.safetensors")
    command = [sys.executable, ROOT / "train.py", "-m", *f"{TOY} {SHORT} {arguments}".split(), *launched_by(launcher)]
    ended = subprocess.run(command, cwd=folder, env=sweep_environment(folder), capture_output=True, text=True)
    assert ended.returncode == 0, ended.stdout + ended.stderr
    assert "Results of the sweep s" in ended.stdout
    results = folder / "outputs" / "sweeps" / "s"
    jobs = tempcons.read_jobs(results, metrics=True)
    assert jobs.state.tolist() == ["done", "done"]
    assert jobs.lpips.gt(0).all()
    return {job.lambda_r: results / str(name) for name, job in jobs.iterrows()}


def figures(jobs: dict[str, Path]) -> dict[str, dict]:
    return {value: json.loads((job / "metrics.json").read_bytes()) for value, job in jobs.items()}


def trainer_of(job: Path) -> dict:
    return json.loads((job / "manifest.json").read_bytes())["settings"]["trainer"]


@pytest.fixture(scope="module")
def one_after_another(tmp_path_factory) -> dict[str, Path]:
    return sweep(tmp_path_factory.mktemp("basic"), "basic", f"trainer=24gb {GRID} logger=csv")


@pytest.mark.parametrize(("launcher", "logger"), [("joblib", "wandb"), ("submitit_local", "csv"), ("ray", "csv")])
def test_each_launcher_gives_the_same_figures(tmp_path, one_after_another, launcher, logger):
    jobs = sweep(tmp_path, launcher, f"trainer=24gb {GRID} logger={logger}")
    assert [trainer_of(job)["workers"] for job in jobs.values()] == [2, 2]
    assert figures(jobs) == figures(one_after_another)
    assert figures(jobs)["1"] != figures(jobs)["900"]


def test_a_search_trains_in_parallel_with_the_smallest_preset(tmp_path):
    pytest.importorskip("hydra_plugins.hydra_optuna_sweeper", reason="the extra 'sweeps' isn't installed")
    jobs = sweep(tmp_path, "joblib", f"trainer=8gb {SEARCH} logger=tensorboard")
    assert {trainer_of(job)["precision"] for job in jobs.values()} == {"bf16-mixed"}


def test_each_job_trains_on_two_devices(tmp_path, one_after_another):
    """``trainer=ddp`` counts GPUs, so a CPU needs the number. The workers are those of ``trainer=12gb``."""
    jobs = sweep(tmp_path, "basic", f"trainer=ddp trainer.devices=2 trainer.workers=1 {GRID}")
    assert [trainer_of(job)["devices"] for job in jobs.values()] == [2, 2]
    assert figures(jobs)["1"] != figures(one_after_another)["1"]
