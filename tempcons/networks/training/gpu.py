"""Checks whether PyTorch can use this machine's GPU; ``torch.cuda`` also counts GPUs that it doesn't support."""

import os
import re
import shlex
import subprocess
import sys
import warnings
from contextlib import suppress
from pathlib import Path

import torch

from tempcons.base.runtime.machine import NO_GPUS

PCI_DEVICES = Path("/sys/bus/pci/devices")  # Linux lists the graphics cards here
NVIDIA_VENDOR, DISPLAY_CLASS = "0x10de", "0x03"
# PyTorch's builds, the preferred first: the oldest driver that runs each, and the compute capabilities it has code for.
BUILDS = {"cu130": (580, range(75, 130)), "cu126": (525, range(50, 100))}


def gpu_problem() -> str | None:
    """Return the reason why the first GPU can't be used, or None if it can."""
    with warnings.catch_warnings():  # PyTorch warns of the same problems at length
        warnings.simplefilter("ignore")
        if not torch.cuda.is_available():
            if torch.cuda.device_count():
                return f"the GPU's driver can't run CUDA {torch.version.cuda}; a newer one may"
            if torch.version.cuda is None and torch.version.hip is None:
                return f"PyTorch {torch.__version__} is built without CUDA"
            return f"PyTorch {torch.__version__} finds none (check nvidia-smi)"
        card = torch.cuda.get_device_properties(0)
    archs = torch.cuda.get_arch_list()
    if torch.version.cuda is None or not archs or any(supports_arch(arch, card.major, card.minor) for arch in archs):
        return None
    return f"PyTorch {torch.__version__} has no code for {card.name} (sm_{card.major}{card.minor})"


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
        driver = f"install NVIDIA's driver {BUILDS['cu130'][0]} or later and restart"
        return f"nvidia-smi can't query the GPU: {driver}, or start the container with --gpus all"
    driver_version, capability = card
    builds = {name: oldest for name, (oldest, capabilities) in BUILDS.items() if capability in capabilities}
    if not builds:
        return f"no build of PyTorch that tempcons knows has code for sm_{capability}"
    build = next((name for name, oldest in builds.items() if oldest <= driver_version), None)
    is_new_driver = build is None
    build = build or next(iter(builds))
    is_installed = (torch.version.cuda or "")[:2] == build[2:4]  # a driver runs all versions of a major one
    if is_new_driver:
        update = f"update NVIDIA's driver from {driver_version} to {builds[build]} or later"
        return update if is_installed else f"{update}, then run: {install_command(build)}"
    if is_installed:
        return "the driver suits this build: check CUDA_VISIBLE_DEVICES, or restart the machine"
    return f"to use the GPU, run: {install_command(build)}"


def query_driver() -> tuple[int, int] | None:
    """Return the driver's major version and the first GPU's compute capability (86 for 8.6), or None without them.

    This asks ``nvidia-smi``, which works with any build of PyTorch.
    """
    command = ["nvidia-smi", "--query-gpu=driver_version,compute_cap", "--format=csv,noheader"]
    try:
        answer = subprocess.run(command, capture_output=True, encoding="utf-8", errors="replace", timeout=10).stdout
    except (OSError, subprocess.TimeoutExpired):
        return None
    match = re.search(r"^(\d+)[\d.]*, (\d+)\.(\d)$", answer, re.MULTILINE)
    return (int(match[1]), int(match[2] + match[3])) if match else None


def has_nvidia_card() -> bool:
    """Return whether Linux lists one of NVIDIA's GPUs, which it does without a driver too."""
    with suppress(OSError):
        for device in PCI_DEVICES.iterdir():
            vendor, kind = ((device / name).read_text(encoding="utf-8") for name in ("vendor", "class"))
            if vendor.startswith(NVIDIA_VENDOR) and kind.startswith(DISPLAY_CLASS):
                return True
    return False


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
