"""Recognises the folder of a run."""

import os
from pathlib import Path

RESULT_FILE = "result.safetensors"  # the codes and the tuned weights


def is_run_folder(folder: Path) -> bool:
    """Return whether a run or a sweep's job has written to this folder. It may be unfinished."""
    is_saved_result = all(os.path.isfile(folder / name) for name in (RESULT_FILE, "manifest.json"))
    return is_saved_result or os.path.isfile(folder / "config" / "overrides.yaml")
