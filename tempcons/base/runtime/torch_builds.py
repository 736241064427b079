"""Which build of PyTorch suits this machine's driver and GPU.

The Makefile runs this file before anything is installed, so it may import only the standard library. It prints the
value of ``TORCH``, and its reason on stderr.
"""

import re
import shutil
import subprocess
import sys
from contextlib import suppress
from pathlib import Path

PCI_DEVICES = Path("/sys/bus/pci/devices")  # Linux lists the graphics cards here
NVIDIA_VENDOR = "0x10de"
DISPLAY_CLASS = "0x03"
# PyTorch's builds, the preferred first: the oldest driver that runs each, and the compute capabilities it has code for.
BUILDS = {"cu132": (580, range(75, 130)), "cu126": (525, range(50, 100))}
DEFAULT_BUILD = "cu132"  # pip installs this one on Linux


def choose_build() -> tuple[str, str]:
    """Return the build for a new environment, and the reason for it."""
    if sys.platform != "linux":
        return DEFAULT_BUILD, "this system isn't Linux"
    card = query_driver()
    if card is None:
        reason = "this machine has no NVIDIA GPU"
    else:
        driver, capability = card
        machine = f"driver {driver} with compute capability {capability / 10}"
        if build := runnable_build(driver, capability):
            return build, f"it supports {machine}"
        reason = f"no other supports {machine}"
    if shutil.which("sbatch"):
        return DEFAULT_BUILD, "Slurm's nodes may have GPUs"
    if card is None and has_nvidia_card():
        return DEFAULT_BUILD, "nvidia-smi can't query this machine's GPU"
    return "cpu", reason


def builds_for(capability: int) -> dict[str, int]:
    """Return the builds that have code for a compute capability (86 for 8.6), each with its oldest driver."""
    return {name: oldest for name, (oldest, capabilities) in BUILDS.items() if capability in capabilities}


def runnable_build(driver: int, capability: int) -> str | None:
    """Return the preferred build among those that a driver and a GPU can run, or None."""
    for name, oldest in builds_for(capability).items():
        if oldest <= driver:
            return name
    return None


def query_driver() -> tuple[int, int] | None:
    """Return the driver's major version and the highest compute capability of its GPUs (86 for 8.6), or None.

    This asks ``nvidia-smi``, which works with any build of PyTorch. It lists the cards by slot, so an old display card
    may come first, whereas CUDA puts the fastest first.
    """
    command = ["nvidia-smi", "--query-gpu=driver_version,compute_cap", "--format=csv,noheader"]
    try:
        answer = subprocess.run(command, capture_output=True, encoding="utf-8", errors="replace", timeout=10).stdout
    except OSError, subprocess.TimeoutExpired:
        return None
    rows = re.findall(r"^(\d+)[\d.]*, (\d+)\.(\d)$", answer, re.MULTILINE)
    return max(((int(driver), int(major + minor)) for driver, major, minor in rows), default=None)


def has_nvidia_card() -> bool:
    """Return whether Linux lists one of NVIDIA's GPUs, which it does without a driver too."""
    with suppress(OSError):
        for device in PCI_DEVICES.iterdir():
            vendor = (device / "vendor").read_text(encoding="utf-8")
            kind = (device / "class").read_text(encoding="utf-8")
            if vendor.startswith(NVIDIA_VENDOR) and kind.startswith(DISPLAY_CLASS):
                return True
    return False


def main() -> None:
    """Print the chosen build, or nothing for the default one."""
    build, reason = choose_build()
    name = "default" if build == DEFAULT_BUILD else build
    print(f"setup: choosing PyTorch's {name} build, because {reason}", file=sys.stderr)
    if build != DEFAULT_BUILD:
        print(build)


if __name__ == "__main__":
    main()
