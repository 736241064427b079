"""Portability: missing packages, Windows, Macs, Slurm, and unsupported GPUs."""

import re
import tomllib
from dataclasses import replace
from types import SimpleNamespace

import numpy as np
import pytest
import pytorch_lightning as pl
import torch
from composed import parsed
from packaging.requirements import Requirement
from pytorch_lightning.accelerators import CPUAccelerator, MPSAccelerator
from tiny import CPU, ROOT
from videos import encode, moving_square

from tempcons.base.frames import Frames, write_frames
from tempcons.base.runtime.allocator import keep_freed_memory
from tempcons.errors import ConfigError
from tempcons.networks.device import pick_device
from tempcons.networks.training import gpu
from tempcons.networks.training.fit import fit
from tempcons.networks.training.gpu import gpu_problem
from tempcons.video.decord_reader import why_not_decord
from tempcons.video.read import probe


def test_pyav_reads_where_decord_has_no_wheel(tmp_path, monkeypatch):
    video = probe(encode(tmp_path / "square.mp4", moving_square(4, 240, 320)))
    assert why_not_decord(video) is None
    monkeypatch.setattr("tempcons.video.decord_reader.find_spec", lambda name: None)
    assert why_not_decord(video) == "it isn't installed"


def test_frames_are_read_without_madvise(tmp_path, monkeypatch):
    """As on Windows."""
    frames = np.arange(2 * 4 * 4 * 3, dtype=np.uint8).reshape(2, 4, 4, 3)
    write_frames(tmp_path / "frames.npy", (2, 4, 4), [frames])
    opened = Frames.open(tmp_path / "frames.npy")
    monkeypatch.setattr(opened.array, "_mmap", object())
    assert (opened.take(slice(None)) == frames).all()


def test_a_fit_ignores_mps_and_slurm_tasks(tmp_path, monkeypatch):
    """A fit uses the CPU on a Mac, and runs as an independent process in each task of a Slurm job."""
    monkeypatch.setattr("torch.cuda.is_available", lambda: False)
    monkeypatch.setattr(MPSAccelerator, "is_available", lambda: True)
    for name, value in {"JOB_NAME": "train", "NTASKS": "2", "PROCID": "1", "LOCALID": "1"}.items():
        monkeypatch.setenv(f"SLURM_{name}", value)
    trainers = []
    monkeypatch.setattr(pl.Trainer, "fit", lambda self, *_, **__: trainers.append(self))
    fit(pl.LightningModule(), [], tmp_path, replace(CPU, accelerator="auto"), "fit", epochs=1)
    assert isinstance(trainers[0].accelerator, CPUAccelerator)
    assert (trainers[0].world_size, trainers[0].global_rank) == (1, 0)


def machine_with(patch: pytest.MonkeyPatch, card: str | None, capability: str = "8.6", works: bool = True) -> None:
    """Simulate a CUDA 13 build of PyTorch with this GPU. ``works`` says whether the driver does."""
    major, minor = map(int, capability.split("."))
    patch.setattr("torch.version.cuda", "13.0")
    patch.delenv("CUDA_VISIBLE_DEVICES", raising=False)
    patch.setattr(gpu, "query_driver", lambda: card and (580 if works else 550, 10 * major + minor))
    patch.setattr(gpu, "has_nvidia_card", lambda: card is not None)
    attributes = {"is_available": card is not None and works, "device_count": int(card is not None)}
    attributes["get_device_properties"] = SimpleNamespace(name=card, major=major, minor=minor)
    attributes["get_arch_list"] = ["sm_75", "sm_80", "sm_86", "sm_90", "sm_100", "sm_120", "compute_120"]
    for name, value in attributes.items():
        patch.setattr(torch.cuda, name, lambda *_, value=value: value)


@pytest.mark.parametrize(
    ("card", "capability", "works"),
    [
        ("NVIDIA GeForce GTX 1080", "6.1", False),
        ("Tesla V100", "7.0", False),
        ("Tesla T4", "7.5", True),
        ("NVIDIA GeForce RTX 4090", "8.9", True),
        ("a future GPU", "13.0", True),
        ("a GPU between architectures", "11.0", False),
    ],
)
def test_an_unsupported_gpu_falls_back_to_the_cpu(monkeypatch, caplog, card, capability, works):
    machine_with(monkeypatch, card, capability)
    with caplog.at_level("INFO"):
        device = pick_device(replace(CPU, accelerator="auto"), parsed().family)
    assert device.type == ("cuda" if works else "cpu")
    assert (
        f"computing on the CPU, without a GPU: PyTorch {torch.__version__} has no code for {card}" in caplog.text
    ) != works


def test_a_driver_that_is_too_old_is_named(monkeypatch):
    machine_with(monkeypatch, "NVIDIA GeForce RTX 3060", works=False)
    assert re.search(r"driver.*CUDA 13\.0", gpu_problem())


@pytest.mark.parametrize(
    ("trainer", "family", "message"),
    [
        ("24gb", "mobile", "trainer=24gb needs a GPU: PyTorch .* finds none .*; use trainer=cpu instead"),
        ("default", "mobile", "trainer.accelerator=gpu needs a GPU: .*; use trainer=cpu instead"),
        ("24gb", "ffhq", "family=ffhq needs a GPU: .*; trainer=cpu forces the CPU"),
    ],
)
def test_the_error_names_the_setting_that_needs_a_gpu(monkeypatch, trainer, family, message):
    machine_with(monkeypatch, None)
    with pytest.raises(ConfigError, match=message):
        pick_device(replace(CPU, name=trainer, accelerator="gpu"), parsed(f"family={family}").family)


@pytest.mark.parametrize("limit", [1 << 30, 32 << 20])
def test_big_blocks_are_kept_with_an_older_glibc_too(monkeypatch, limit):
    """Before 2.35, glibc rejects a threshold above 32 MB, and then stops adapting it dynamically."""
    options = {}

    def mallopt(option: int, size: int) -> int:
        is_accepted = option != -3 or size <= limit
        options.update({option: size} if is_accepted else {})
        return int(is_accepted)

    monkeypatch.setattr("sys.platform", "linux")
    monkeypatch.setattr("ctypes.CDLL", lambda name: SimpleNamespace(mallopt=mallopt))
    keep_freed_memory()
    assert options == {-1: 1 << 30, -3: limit, -8: 1}


def test_the_hydra_requirement_excludes_the_vulnerable_version():
    requirements = map(
        Requirement, tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]["dependencies"]
    )
    [versions] = [requirement.specifier for requirement in requirements if requirement.name == "hydra-core"]
    assert "1.3.3" not in versions
    assert "1.3.4" in versions


@pytest.mark.parametrize(
    ("platform", "percents", "spins"), [("linux", [10, 0], True), ("linux", [100, 0], False), ("darwin", [0, 0], False)]
)
def test_threads_spin_only_where_nothing_else_runs(monkeypatch, platform, percents, spins):
    from tempcons.commands import train as command

    monkeypatch.setattr("psutil.cpu_percent", lambda interval, percpu: percents)
    monkeypatch.setattr("sys.platform", platform)
    monkeypatch.setattr("os.nice", lambda by: 0, raising=False)
    settings = {}
    monkeypatch.setattr("os.environ", settings)
    command.spin_if_idle()
    assert ("GOMP_SPINCOUNT" in settings) == spins
