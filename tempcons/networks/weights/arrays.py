"""Reads the arrays and the headers of our weight files, for code that runs without PyTorch."""

from pathlib import Path

import numpy as np
from safetensors import SafetensorError, safe_open
from safetensors.numpy import load_file

from tempcons.errors import WeightsError

ASSETS = Path(__file__).parents[2] / "assets"
STYLE_KIND = "generator_difference"  # the value of "kind" in the header of a style file


def asset_path(name: str) -> Path:
    """The file of weights with this name."""
    return ASSETS / f"{name}.safetensors"


def load_arrays(path: Path) -> dict[str, np.ndarray]:
    """The arrays of a file by name; floating-point ones as float32.

    Raises:
        WeightsError: no such file, or damaged.
    """
    try:
        arrays = load_file(path)
    except (SafetensorError, OSError) as error:
        raise WeightsError("weights", f"can't read {path} ({error})", "make it again, or reinstall") from error
    return {key: one.astype(np.float32) if one.dtype.kind == "f" else one for key, one in arrays.items()}


def asset_licence(name: str) -> str:
    """The licence in the header of a file."""
    with safe_open(asset_path(name), "np") as file:
        return file.metadata()["licence"]


def holds_style(path: Path) -> bool:
    """Return whether a file's header is that of a style."""
    try:
        with safe_open(path, "np") as file:
            return (file.metadata() or {}).get("kind") == STYLE_KIND
    except SafetensorError, OSError:
        return False
