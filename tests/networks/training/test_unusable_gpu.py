"""A GPU that PyTorch can't use gets a warning with what helps. ``nvidia-smi`` and the list of PCI devices are fakes."""

import logging
import os
import sys
from collections.abc import Callable
from dataclasses import replace
from types import SimpleNamespace

import pytest
import torch
from tiny import CPU

from tempcons.base.runtime import torch_builds
from tempcons.errors import ConfigError
from tempcons.networks.device import pick_device
from tempcons.networks.training import gpu

pytestmark = pytest.mark.skipif(os.name == "nt", reason="the fake nvidia-smi is a shell script")
AUTO = replace(CPU, accelerator="auto")
FAMILY = SimpleNamespace(name="mobile", needs_gpu=False)
MISMATCH = "Failed to initialize NVML: Driver/library version mismatch"


def own_records(caplog: pytest.LogCaptureFixture) -> list[logging.LogRecord]:
    return [record for record in caplog.records if record.name.startswith("tempcons")]


@pytest.fixture
def machine(tmp_path, monkeypatch) -> Callable[..., None]:
    """Sets up a machine without a usable GPU, whose environment make has created."""

    def set_up(cuda: str | None, answer: str | None, vendor: str = "0x10de", kind: str = "0x030200") -> None:
        for path, text in {"pci/0/vendor": vendor, "pci/0/class": kind, ".venv/.runnable": ""}.items():
            (tmp_path / path).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / path).write_text(f"{text}\n", encoding="utf-8")
        if answer is not None:
            (tmp_path / "nvidia-smi").write_text(f"#!/bin/sh\necho '{answer}'\n", encoding="utf-8")
            (tmp_path / "nvidia-smi").chmod(0o755)
        monkeypatch.setenv("PATH", str(tmp_path))
        monkeypatch.delenv("CUDA_VISIBLE_DEVICES", raising=False)
        monkeypatch.setattr(torch_builds, "PCI_DEVICES", tmp_path / "pci")
        monkeypatch.setattr(sys, "prefix", str(tmp_path / ".venv"))
        monkeypatch.setattr("torch.version.cuda", cuda)
        monkeypatch.setattr(torch.cuda, "is_available", lambda: False)
        monkeypatch.setattr(torch.cuda, "device_count", lambda: int(bool(cuda and answer and answer[0].isdigit())))

    return set_up


@pytest.mark.parametrize(
    ("cuda", "answer", "ending"),
    [
        ("13.2", "550.54.14, 8.6", "a newer one may; to use the GPU, run: make setup TORCH=cu126"),
        (None, "580.65.06, 8.9\n580.65.06, 8.9", "built without CUDA; to use the GPU, run: make setup TORCH=cu132"),
        (None, "580.65.06, 6.1\n580.65.06, 12.0", "run: make setup TORCH=cu132"),
        (None, "580.65.06, 6.1", "run: make setup TORCH=cu126"),
        (None, "535.104.05, 7.5", "run: make setup TORCH=cu126"),
        ("13.2", "570.133.07, 12.0", "update NVIDIA's driver from 570 to 580 or later"),
        ("13.2", "515.65.01, 7.0", "from 515 to 525 or later, then run: make setup TORCH=cu126"),
        ("13.2", "580.65.06, 3.7", "has code for sm_37"),
        ("13.2", "580.65.06, 8.6", "check CUDA_VISIBLE_DEVICES, or restart the machine"),
        ("13.2", MISMATCH, "or later and restart, or start the container with --gpus all"),
        (None, None, "or later and restart, or start the container with --gpus all"),
    ],
)
def test_the_warning_says_what_helps(machine, caplog, cuda, answer, ending):
    machine(cuda, answer)
    assert pick_device(AUTO, FAMILY).type == "cpu"
    [record] = own_records(caplog)
    assert record.levelname == "WARNING"
    assert record.message.endswith(ending)


@pytest.mark.parametrize("device", [{"vendor": "0x8086"}, {"kind": "0x040300"}])
@pytest.mark.parametrize("answer", [None, "No devices were found"])
def test_a_machine_without_a_gpu_gets_no_warning(machine, caplog, answer, device):
    machine("13.2", answer, **device)
    with caplog.at_level("INFO"):
        pick_device(AUTO, FAMILY)
    assert [record.levelname for record in own_records(caplog)] == ["INFO"]


def test_a_gpu_that_is_left_out_on_purpose_gets_no_warning(machine, caplog, monkeypatch):
    machine(None, "580.65.06, 8.9")
    pick_device(CPU, FAMILY)
    monkeypatch.setenv("CUDA_VISIBLE_DEVICES", "")
    pick_device(AUTO, FAMILY)
    assert "WARNING" not in [record.levelname for record in own_records(caplog)]


def test_the_error_and_the_doctor_name_the_command_too(machine):
    machine(None, "550.54.14, 8.6")
    with pytest.raises(ConfigError, match="make setup TORCH=cu126; use trainer=cpu instead"):
        pick_device(replace(CPU, accelerator="gpu"), FAMILY)
    assert gpu.describe_gpus()[0].endswith("make setup TORCH=cu126")


def test_the_command_suits_the_environment(tmp_path, monkeypatch):
    monkeypatch.setattr(sys, "prefix", str(tmp_path))
    assert gpu.install_command("cu126").startswith(f"uv pip install --python {sys.executable} --torch-backend=cu126 ")
    (tmp_path / ".runnable").touch()
    assert gpu.install_command("cu126") == f"make setup TORCH=cu126 VENV={tmp_path}"


@pytest.mark.parametrize(
    ("answer", "vendor", "has_slurm", "build"),
    [
        ("580.65.06, 8.9", "0x10de", False, "cu132"),
        ("580.65.06, 6.1", "0x10de", False, "cu126"),
        ("580.65.06, 6.1\n580.65.06, 12.0", "0x10de", False, "cu132"),
        ("580.65.06, 12.0\n580.65.06, 6.1", "0x10de", False, "cu132"),
        ("550.54.14, 8.6", "0x10de", True, "cu126"),
        ("515.65.01, 7.0", "0x10de", False, "cpu"),
        (MISMATCH, "0x10de", False, "cu132"),
        (None, "0x8086", False, "cpu"),
        (None, "0x8086", True, "cu132"),
    ],
)
def test_a_new_environment_gets_the_machines_build(machine, tmp_path, monkeypatch, answer, vendor, has_slurm, build):
    machine(None, answer, vendor)
    monkeypatch.setattr(sys, "platform", "linux")
    if has_slurm:
        (tmp_path / "sbatch").touch(0o755)
    assert torch_builds.choose_build()[0] == build
