"""Finds and names the videos that a command compares. This module can be imported without PyTorch."""

import glob
import shlex
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from tempcons.base.runtime.run_files import is_run_folder
from tempcons.errors import InputError
from tempcons.video.clip_sets import clips_in_set
from tempcons.video.images import is_video_file

SOURCE = "source"


@dataclass(frozen=True)
class Sample:
    """One clip of a data set."""

    name: str  # its path in the folder of the sources, without a suffix
    source: str
    edits: dict[str, str]  # by method


def names_of(paths: Sequence[str]) -> list[str]:
    """Name files by their stems or, if those collide, by the shortest path suffixes that are unique."""
    parts = [Path(path).absolute().parts for path in paths]
    names = [Path(path).absolute().stem for path in paths]
    for count in range(1, max(map(len, parts))):
        if len({SOURCE, *names}) > len(names):
            break
        names = ["/".join(path[-count:]) for path in parts]
    return names


def videos_of(paths: Sequence[str], stage: str) -> list[str]:
    """Replace each folder of a run by its delivered video; InputError for this stage if it has written none."""
    runs = [path for path in paths if is_run_folder(Path(path))]
    videos = {run: min(Path(run).glob("full.*"), default=None) for run in runs}
    for run in (run for run in runs if videos[run] is None):
        remedy = (
            f"tempcons repeat {shlex.quote(run)} phase=full writes it. "
            f"To compare the face crops instead, run: tempcons sweep table {shlex.join(runs)}"
        )
        raise InputError(stage, f"the run {run} has no full.mp4", remedy)
    return [str(videos.get(path, path)) for path in paths]


def find_samples(sources: str, methods: Mapping[str, str]) -> list[Sample] | None:
    """Match each clip in a folder with its edits, by name. None if ``sources`` is no folder of clips.

    Args:
        methods: the folder of each method, by its name.

    Raises:
        InputError: a method has no folder, or no video of some clips, or a name stands for several videos.
    """
    root = Path(sources).expanduser()
    if not root.is_dir() or (clips := clips_in_set(sources)) is None:
        return None
    folders = {method: Path(folder).expanduser() for method, folder in methods.items()}
    for folder in (folder for folder in folders.values() if not folder.is_dir()):
        finding = f"{sources} is a folder of clips, but {folder} is no folder"
        raise InputError("compare", finding, "give a folder for each method, with an edit of each clip")
    names = [
        (path if path.is_dir() else path.with_suffix("")).relative_to(root).as_posix() for path in map(Path, clips)
    ]
    found = {(method, name): _named(name, folder) for method, folder in folders.items() for name in names}
    repeated = [f"{root / name}" for name, count in Counter(names).items() if count > 1]
    repeated += [f"{folders[method] / name}" for (method, name), paths in found.items() if len(paths) > 1]
    if repeated:
        raise InputError("compare", f"several videos are named {', '.join(repeated)}", "keep one of each name")
    if missing := [f"{folders[method] / name}" for (method, name), paths in found.items() if not paths]:
        remedy = "give each edit the name of its source, with any video's suffix"
        raise InputError("compare", f"these edits are missing: {', '.join(missing)}", remedy)
    samples = []
    for name, clip in zip(names, clips, strict=True):
        edits = videos_of([found[method, name][0] for method in methods], "compare")
        samples.append(Sample(name, clip, dict(zip(methods, edits, strict=True))))
    return samples


def _named(name: str, folder: Path) -> list[str]:
    """Return the videos and the subfolder of this name in a folder."""
    path = folder / name
    videos = [file for file in folder.glob(f"{glob.escape(name)}.*") if file.stem == path.name and is_video_file(file)]
    return list(map(str, [*videos, *filter(Path.is_dir, [path])]))
