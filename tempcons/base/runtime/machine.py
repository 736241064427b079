"""Describe the installation and the machine, without importing PyTorch."""

import ctypes
import os
import platform
import sys
from datetime import UTC, datetime
from importlib.metadata import version
from typing import Any

from tempcons import __version__

PACKAGES = (
    "torch",
    "torchvision",
    "pytorch-lightning",
    "hydra-core",
    "numpy",
    "kornia",
    "opencv-python-headless",
    "av",
    "wandb",
)
NO_GPUS = ("", "-1", "NoDevFiles")  # values of CUDA_VISIBLE_DEVICES that hide all GPUs; Slurm sets the last


def may_have_gpu() -> bool:
    """Return False if PyTorch can't find a GPU, because all are hidden or NVIDIA's driver is missing."""
    if "rocm" in version("torch"):  # AMD's driver has no such library
        return True
    if os.environ.get("CUDA_VISIBLE_DEVICES") in NO_GPUS:
        return False
    try:
        ctypes.CDLL("nvcuda.dll" if sys.platform == "win32" else "libcuda.so.1")
    except OSError:
        return False
    return True


def environment() -> dict[str, Any]:
    """Return the package versions, machine and date for a manifest."""
    return {
        "tempcons": __version__,
        "python": sys.version.split()[0],
        "packages": {name: version(name) for name in PACKAGES},
        "machine": platform.platform(),
        "cores": os.cpu_count(),
        "date": datetime.now(UTC).date().isoformat(),
    }
