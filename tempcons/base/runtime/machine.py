"""Describe the installation and the machine, for the manifest of a result."""

import os
import platform
import sys
from datetime import UTC, datetime
from importlib.metadata import version
from typing import Any

from tempcons import __version__

PACKAGES = ("torch", "pytorch-lightning", "hydra-core", "kornia", "opencv-python-headless", "av", "wandb")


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
