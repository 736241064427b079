"""Tells a style file from other safetensors files, without PyTorch."""

from pathlib import Path

from safetensors import SafetensorError, safe_open

KIND = "generator_difference"  # the value of "kind" in the header of a style file


def holds_style(path: Path) -> bool:
    """Return whether a file's header is that of a style."""
    try:
        with safe_open(path, "np") as file:
            return (file.metadata() or {}).get("kind") == KIND
    except (SafetensorError, OSError):
        return False
