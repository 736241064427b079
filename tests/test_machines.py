"""What other machines lack, and what clusters and Macs add."""

import tomllib
from dataclasses import replace
from types import SimpleNamespace

import numpy as np
import pytest
import pytorch_lightning as pl
import torch
from packaging.requirements import Requirement
from pytorch_lightning.accelerators import CPUAccelerator, MPSAccelerator
from tiny import CPU, ROOT
from videos import encode, moving_square

from tempcons.errors import ConfigError
from tempcons.frames import Frames, write_frames
from tempcons.preflight import pick_device
from tempcons.runtime.allocator import keep_freed_memory
from tempcons.training.fit import fit
from tempcons.training.gpu import gpu_problem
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


def test_a_fit_runs_where_the_other_steps_do(tmp_path, monkeypatch):
    """On the CPU of a Mac, and as one process of its own in each task of a Slurm job."""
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
    """PyTorch as it is built today, on a machine with this card; ``works``: its driver."""
    major, minor = map(int, capability.split("."))
    patch.setattr("torch.version.cuda", "13.0")
    found = {"is_available": card is not None and works, "device_count": int(card is not None)}
    found["get_device_properties"] = SimpleNamespace(name=card, major=major, minor=minor)
    found["get_arch_list"] = ["sm_75", "sm_80", "sm_86", "sm_90", "sm_100", "sm_120", "compute_120"]
    for name, value in found.items():
        patch.setattr(torch.cuda, name, lambda *_, value=value: value)


@pytest.mark.parametrize(
    ("card", "capability", "works"),
    [
        ("NVIDIA GeForce GTX 1080", "6.1", False),
        ("Tesla V100", "7.0", False),
        ("Tesla T4", "7.5", True),
        ("NVIDIA GeForce RTX 4090", "8.9", True),
        ("one of tomorrow", "13.0", True),
        ("one between", "11.0", False),
    ],
)
def test_a_card_that_pytorch_has_no_code_for_is_not_used(monkeypatch, caplog, card, capability, works):
    machine_with(monkeypatch, card, capability)
    with caplog.at_level("INFO"):
        device = pick_device(replace(CPU, accelerator="auto"), "mobile")
    assert device.type == ("cuda" if works else "cpu")
    assert (
        f"computing on the CPU, without a GPU: PyTorch {torch.__version__} has no code for {card}" in caplog.text
    ) != works


def test_a_driver_that_is_too_old_is_named(monkeypatch):
    machine_with(monkeypatch, "NVIDIA GeForce RTX 3060", works=False)
    assert gpu_problem() == "the GPU's driver can't run CUDA 13.0; a newer one may"


@pytest.mark.parametrize(
    ("trainer", "family", "message"),
    [
        ("24gb", "mobile", "trainer=24gb needs a GPU: PyTorch .* finds none .*; trainer=cpu does without"),
        ("default", "mobile", "trainer.accelerator=gpu needs a GPU: .*; trainer=cpu does without"),
        ("24gb", "ffhq", "family=ffhq needs a GPU: .*; trainer=cpu takes days"),
    ],
)
def test_what_needs_a_gpu_is_named(monkeypatch, trainer, family, message):
    machine_with(monkeypatch, None)
    with pytest.raises(ConfigError, match=message):
        pick_device(replace(CPU, name=trainer, accelerator="gpu"), family)


@pytest.mark.parametrize("most", [1 << 30, 32 << 20])
def test_big_blocks_are_kept_with_an_older_glibc_too(monkeypatch, most):
    """Before 2.35 it refuses a threshold above 32 MB, and then gives up adapting its own."""
    kept = {}

    def mallopt(option: int, size: int) -> int:
        is_taken = option != -3 or size <= most
        kept.update({option: size} if is_taken else {})
        return int(is_taken)

    monkeypatch.setattr("sys.platform", "linux")
    monkeypatch.setattr("ctypes.CDLL", lambda name: SimpleNamespace(mallopt=mallopt))
    keep_freed_memory()
    assert kept == {-1: 1 << 30, -3: most, -8: 1}


def test_hydra_is_one_without_the_security_fault():
    wanted = map(
        Requirement, tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]["dependencies"]
    )
    [versions] = [one.specifier for one in wanted if one.name == "hydra-core"]
    assert "1.3.3" not in versions and "1.3.4" in versions


@pytest.mark.parametrize(
    ("load", "spins"), [("0.1 0.1 0.1 1/131 9", True), ("0.1 0.1 0.1 11/131 9", False), ("", False)]
)
def test_threads_spin_only_where_nothing_else_runs(tmp_path, monkeypatch, load, spins):
    from tempcons import __main__ as command

    if load:
        (tmp_path / "load").write_text(load, encoding="utf-8")
    monkeypatch.setattr(command, "LOAD", tmp_path / "load")
    monkeypatch.setattr("os.nice", lambda by: 0, raising=False)
    monkeypatch.setattr("os.environ", settings := {})
    command.spin_if_idle()
    assert ("GOMP_SPINCOUNT" in settings) == spins
