"""Checks whether PyTorch can use this machine's GPU; ``torch.cuda`` also counts GPUs that it doesn't support."""

import os
import re
import shlex
import sys
import warnings
from pathlib import Path

import torch

from tempcons.base.runtime.machine import NO_GPUS
from tempcons.base.runtime.process_state import use_driver_check
from tempcons.base.runtime.torch_builds import (
    BUILDS,
    DEFAULT_BUILD,
    builds_for,
    has_nvidia_card,
    query_driver,
    runnable_build,
)
from tempcons.errors import ConfigError

AMPERE = 8  # the first major compute capability for which cuDNN has bfloat16


def gpu_problem() -> str | None:
    """Return the reason why the first GPU can't be used, or None if it can."""
    use_driver_check()
    with warnings.catch_warnings(action="ignore"):  # PyTorch warns of the same problems at length
        if not torch.cuda.is_available():
            if torch.cuda.device_count():
                return f"the GPU's driver can't run CUDA {torch.version.cuda}; a newer one may"
            if torch.version.cuda is None and torch.version.hip is None:
                return f"PyTorch {torch.__version__} is built without CUDA"
            return f"PyTorch {torch.__version__} finds none (check nvidia-smi)"
    return _missing_code(0)


def unsupported_gpus() -> dict[int, str]:
    """Return the visible GPUs that PyTorch has no code for, such as an old display card: a reason for each index."""
    use_driver_check()
    count = torch.cuda.device_count() if torch.cuda.is_available() else 0
    return {index: problem for index in range(count) if (problem := _missing_code(index))}


def check_gpus(count: int) -> None:
    """Raise ConfigError unless the first ``count`` GPUs exist and can be used."""
    present = torch.cuda.device_count()
    if count > present:
        raise ConfigError("config", f"trainer.devices = {count}, but there are {present} GPUs", "set it lower")
    for index, problem in unsupported_gpus().items():
        if index < count:
            finding = f"trainer.devices includes GPU {index}, but {problem}"
            raise ConfigError("config", finding, "list the other GPUs in CUDA_VISIBLE_DEVICES")


def _missing_code(index: int) -> str | None:
    with warnings.catch_warnings(action="ignore"):
        card = torch.cuda.get_device_properties(index)
    archs = torch.cuda.get_arch_list()
    if torch.version.cuda is None or not archs or any(supports_arch(arch, card.major, card.minor) for arch in archs):
        return None
    return f"PyTorch {torch.__version__} has no code for {card.name} (sm_{card.major}{card.minor})"


def has_bfloat16() -> bool:
    """Return whether the first GPU, which must be usable, has fast convolutions in bfloat16."""
    return torch.cuda.get_device_properties(0).major >= AMPERE


def supports_arch(arch: str, major: int, minor: int) -> bool:
    """Return whether compute capability MAJOR.MINOR runs ``arch``: "sm_86" (one generation) or "compute_86" (PTX)."""
    version = int(re.sub(r"\D", "", arch))
    return version <= 10 * major + minor and (arch.startswith("compute") or version // 10 == major)


def gpu_remedy() -> str | None:
    """Say what helps with a :func:`gpu_problem`. None if there is no NVIDIA GPU, or all are hidden on purpose."""
    if os.environ.get("CUDA_VISIBLE_DEVICES") in NO_GPUS:
        return None
    if (card := query_driver()) is None:
        if not torch.cuda.device_count() and not has_nvidia_card():
            return None
        driver = f"install NVIDIA's driver {BUILDS[DEFAULT_BUILD][0]} or later and restart"
        return f"nvidia-smi can't query the GPU: {driver}, or start the container with --gpus all"
    driver_version, capability = card
    builds = builds_for(capability)
    if not builds:
        return f"no build of PyTorch that tempcons knows has code for sm_{capability}"
    build = runnable_build(driver_version, capability)
    is_new_driver = build is None
    build = build or next(iter(builds))
    is_installed = (torch.version.cuda or "")[:2] == build[2:4]  # a driver runs all versions of a major one
    if is_new_driver:
        update = f"update NVIDIA's driver from {driver_version} to {builds[build]} or later"
        return update if is_installed else f"{update}, then run: {install_command(build)}"
    if is_installed:
        return "the driver suits this build: check CUDA_VISIBLE_DEVICES, or restart the machine"
    return f"to use the GPU, run: {install_command(build)}"


def install_command(build: str) -> str:
    """Return the command that puts a build of PyTorch, such as "cu126", into this environment."""
    environment = Path(sys.prefix)
    if (environment / ".runnable").exists():  # make created it
        folder = [] if environment.name == ".venv" else [f"VENV={environment}"]
        return shlex.join(["make", "setup", f"TORCH={build}", *folder])
    packages = "--reinstall-package torch --reinstall-package torchvision torch torchvision"
    return f"uv pip install --python {shlex.quote(sys.executable)} --torch-backend={build} {packages}"


def describe_device(device: torch.device) -> str:
    """Return "cpu", or a GPU's type with its name and memory."""
    if device.type != "cuda":
        return device.type
    card = torch.cuda.get_device_properties(device)
    return f"cuda ({card.name}, {card.total_memory / 2**30:.0f} GB)"


def describe_gpus() -> list[str]:
    """Return lines for a bug report: PyTorch's CUDA build, and each GPU or the reason why none is usable."""
    build = f"CUDA {torch.version.cuda}" if torch.version.cuda else "no CUDA in this PyTorch"
    if problem := gpu_problem():
        return ["; ".join(filter(None, (f"GPU: {problem}", build, gpu_remedy())))]
    cards = map(torch.cuda.get_device_properties, range(torch.cuda.device_count()))
    return [
        f"GPU {index}: {card.name}, sm_{card.major}{card.minor}, {card.total_memory / 2**30:.0f} GB; {build}"
        for index, card in enumerate(cards)
    ]
