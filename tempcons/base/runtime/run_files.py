"""Which files in a folder a run has written. All others are the user's.

A run lists its files in ``.tempcons/files.json``. Until it ends, that file has the patterns of their names instead, so
that the files of a run that was killed are known too. A name is a path within the folder, with forward slashes.
"""

import glob
import json
import os
from collections.abc import Iterable
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

from tempcons.base.runtime.new_files import write_json

STATE = ".tempcons"
LISTING = f"{STATE}/files.json"
MANIFEST = "manifest.json"
RESULT_FILE = "result.safetensors"  # the codes and the tuned weights

# Patterns of the names that runs write. "FOLDER/**" stands for all that is in a folder.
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
BY_PRODUCTS = (*SETTINGS, LOG, RECORD, "config/*.pickle", "phase[12]/**", "wandb/**", ".*.partial.*")
JOB_STATE = ("status.json", "done.json", "failed.json", LAUNCHES, "wandb_run.json")
LOGGERS = ("csv/metrics.csv", "csv/hparams.yaml", "tensorboard/events.out.tfevents.*", "tensorboard/hparams.yaml")


@dataclass
class Listing:
    """The contents of ``.tempcons/files.json``."""

    patterns: list[str]  # of the run's files. Once it has ended, each matches one name.
    others: list[str] = field(default_factory=list)  # names that match, but were there before the run
    managed: list[str] = field(default_factory=list)  # patterns of the files that Hydra or a sweep writes for the run
    has_ended: bool = False

    @classmethod
    def read(cls, folder: Path) -> "Listing | None":
        """Return a folder's listing; None if it has none, or a damaged one."""
        try:
            return cls(**_read(folder / LISTING))
        except TypeError:
            return None

    def write(self, folder: Path) -> None:
        """Save the listing in a run's folder."""
        write_json(folder / LISTING, asdict(self))

    def ended(self, names: Iterable[str]) -> "Listing":
        """Return the listing of this run once it has ended with these files."""
        return Listing(sorted(map(glob.escape, names)), managed=self.managed, has_ended=True)

    def files(self, folder: Path) -> set[str]:
        """Return the names of the files that the run itself has written."""
        return find_files(folder, self.patterns) - find_files(folder, self.managed) - set(self.others)


def files_of_run(folder: Path) -> set[str]:
    """Return the names of the files of the run in a folder, whether it is finished or not."""
    listing = Listing.read(folder)
    if listing is None:
        return _files_without_listing(folder)
    return listing.files(folder) | find_files(folder, listing.managed)


def find_files(folder: Path, patterns: Iterable[str]) -> set[str]:
    """Return the names of the files and links that match. None is outside the folder, whatever a listing says."""
    paths = []
    for pattern in patterns:
        for name in glob.glob(pattern.removesuffix("/**"), root_dir=folder):
            paths += _all_within(folder / name) if pattern.endswith("/**") else [folder / name]
    root = folder.resolve()
    files = (path for path in paths if path.is_symlink() or path.is_file())
    return {path.relative_to(folder).as_posix() for path in files if path.parent.resolve().is_relative_to(root)}


def _all_within(folder: Path) -> list[Path]:
    return [Path(parent, name) for parent, folders, files in os.walk(folder) for name in (*folders, *files)]


def _files_without_listing(folder: Path) -> set[str]:
    """Recognise the files of a run of an earlier release by their names."""
    manifest = _read(folder / MANIFEST)
    has_settings = all((folder / name).is_file() for name in SETTINGS)
    is_our_manifest = "environment" in manifest and ("steps" in manifest or "edited" in manifest)
    if not is_our_manifest and not has_settings:
        return set()
    patterns = {*VIDEO, *PHOTO, *STEADY, FILTER, *STYLE, *REPORT, *BY_PRODUCTS, *LOGGERS}
    patterns |= set(map(glob.escape, manifest.get("outputs", {}).values()))
    if has_settings:
        patterns |= set(JOB_STATE)
    # Few runs write these, and a user may well have a file of such a name.
    if "strength" in manifest or manifest.get("settings", {}).get("render", {}).get("layer"):
        patterns.add("layer.png" if find_files(folder, PHOTO) else "layer.mov")
    if not (folder / "direct.mp4").exists():
        patterns.remove("input.mp4")
    return find_files(folder, patterns)


def _read(path: Path) -> dict[str, Any]:
    try:
        return dict(json.loads(path.read_bytes()))
    except (OSError, ValueError, TypeError):  # there is none, or it is somebody else's
        return {}


def is_run_folder(folder: Path) -> bool:
    """Return whether a run or a sweep's job has written to this folder. It may be unfinished."""
    is_saved_result = all(os.path.isfile(folder / name) for name in (RESULT_FILE, MANIFEST))
    return is_saved_result or os.path.isfile(folder / "config" / "overrides.yaml")
