"""The names of the files that a run writes, and where it writes them."""

import glob
import json
import os
from pathlib import Path

from tempcons.base.runtime.own_files import STATE, FileRecord, fingerprint, in_the_way

STAGING = f"{STATE}/run"  # a run's private subfolder
MANIFEST = "manifest.json"
RESULT_FILE = "result.safetensors"  # the codes and the tuned weights

# Patterns of the names that runs write.
VIDEO = ("full.mp4", "full.mov", "full.webm")
PHOTO = ("full.jpg", "full.png")
STEADY = ("steady.mp4", "steady.mov", "steady.webm")
FILTER = "filter.safetensors"
STYLE = ("style.safetensors", "style_preview.jpg", "style_targets.jpg")
SUMMARY = (MANIFEST, "metrics.json", "report.html")
REPORT = (
    *SUMMARY,
    *("input.mp4", "direct.mp4", "phase[12].mp4", "moved.mp4", "side_by_side.mp4"),
    *("slices.png", "masks_phase[12].png", "reconstruction.png", "per_frame.csv", "curves.csv", "epochs.csv"),
    *(RESULT_FILE, "result_[1-9].safetensors", "result_[1-9][0-9].safetensors"),
)
SETTINGS = ("config/config.yaml", "config/hydra.yaml", "config/overrides.yaml")
LOG = "train.log"
RECORD = "record.json"
LAUNCHES = "launches.json"
LOGGER_FILES = ("metrics.csv", "hparams.yaml")  # in the subfolder of one of Lightning's loggers


def record_of_run(folder: Path) -> FileRecord:
    """Return the record of the files that the run in a folder has written."""
    return FileRecord(folder, "run")


def final_folder(folder: Path) -> Path:
    """Return the folder of a run, given that folder or the run's private subfolder."""
    return folder.parents[1] if folder.match(STAGING) else folder


def files_of_stored_run(folder: Path) -> set[str]:
    """Guess the names of a finished run's files without its record. They may be copied or moved, but never removed."""
    try:
        manifest = json.loads((folder / MANIFEST).read_bytes())
        outputs = list(map(glob.escape, manifest.get("outputs", {}).values()))
    except OSError, ValueError, TypeError, AttributeError:  # there is none, or it is somebody else's
        return set()
    if "environment" not in manifest:
        return set()
    patterns = [*outputs, *VIDEO, *PHOTO, *STEADY, FILTER, *STYLE, *REPORT, *SETTINGS, LOG, RECORD]
    patterns += [f"{logger}/{name}" for logger in ("csv", "tensorboard") for name in LOGGER_FILES]
    return {name for name in in_the_way(folder, patterns) if fingerprint(folder, name)}


def is_run_folder(folder: Path) -> bool:
    """Return whether a run or a sweep's job has written to this folder. It may be unfinished."""
    is_saved_result = all(os.path.isfile(folder / name) for name in (RESULT_FILE, MANIFEST))
    return is_saved_result or os.path.isfile(folder / "config" / "overrides.yaml")
