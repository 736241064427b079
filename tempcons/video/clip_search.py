"""Searches folders for clips, and keeps tempcons' own results out of them."""

import logging
import os
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from tempcons.base.cache.usage import RUNS
from tempcons.base.runtime.run_files import is_run_folder
from tempcons.base.settings.saved_run import SWEEP_FILE
from tempcons.errors import InputError, first_few
from tempcons.video.images import IMAGE_SUFFIXES, holds_frames, image_paths, is_video_file, videos_and_subfolders
from tempcons.video.limits import MAX_FOLDER_DEPTH, MAX_FOLDER_FILES
from tempcons.video.read import open_video

log = logging.getLogger(__name__)


@dataclass
class Search:
    """The clips that were found, and what was left out."""

    clips: list[Path] = field(default_factory=list)
    pictures: list[Path] = field(default_factory=list)  # images that are no frames, such as thumbnails
    beside_frames: list[Path] = field(default_factory=list)  # videos and subfolders in a folder of frames
    subfolders: list[Path] = field(default_factory=list)  # those of a folder with videos, which aren't searched
    results: list[Path] = field(default_factory=list)  # videos, runs, sweeps and caches that tempcons wrote
    has_originals: bool = False  # whether the clips are other than tempcons' results
    picture_folders: list[Path] = field(default_factory=list)  # the searched folders in which ``pictures`` lie
    _visited: set[str] = field(default_factory=set)

    def add(self, path: Path, depth: int = 0) -> None:
        """Add a file, a folder's videos, or if it has none the clips of its subfolders; InputError if too many."""
        if os.path.isdir(path):
            self._add_folder(path, depth)
        elif is_video_file(path):
            self.clips.append(path)
        elif path.suffix.lower() in IMAGE_SUFFIXES:
            self.pictures.append(path)

    def warn(self) -> None:
        """Name what was left out."""
        _warn(self.pictures, "pictures that aren't the numbered frames of a clip")
        _warn(self.beside_frames, "what lies beside the frames of a clip")
        unsearched = [path for path in self.subfolders if os.path.realpath(path) not in self._visited]
        _warn(unsearched, "the subfolders beside videos, which a pattern with ** would take")
        _warn(self.results, "tempcons' own results")

    def _add_folder(self, folder: Path, depth: int) -> None:
        if (target := os.path.realpath(folder)) in self._visited:  # a link may lead back up
            return
        self._visited.add(target)
        check_search(folder, len(self._visited), depth)
        if not os.access(folder, os.R_OK):  # its job fails, with the reason
            self.clips.append(folder)
            return
        children = videos_and_subfolders(folder)
        if holds_frames(folder):
            self.clips.append(folder)
            self.beside_frames += children
            return
        if pictures := image_paths(folder):
            self.pictures += pictures
            self.picture_folders.append(folder)
        has_videos = any(not os.path.isdir(child) and not _is_edited_video(child) for child in children)
        for child in children:
            if is_result_folder(child):
                self.results.append(child)
            elif has_videos and os.path.isdir(child):  # such as masks, or old takes
                self.subfolders.append(child)
            else:
                self.add(child, depth + 1)


def check_search(folder: Path, count: int, depth: int) -> None:
    """Raise InputError if a search has reached its ``count``-th folder at some depth, and that is too much."""
    remedy = "give a smaller folder, or a text file that lists the clips"
    if count > MAX_FOLDER_FILES:
        raise InputError("clip", f"the search for clips ended at {folder}, after {MAX_FOLDER_FILES} folders", remedy)
    if depth > MAX_FOLDER_DEPTH:
        finding = f"{folder.parents[depth - 1]} has folders that are nested more than {MAX_FOLDER_DEPTH} deep"
        raise InputError("clip", finding, remedy)


def find_clips(paths: Iterable[Path]) -> Search:
    """Return the videos and the folders of frames among some paths and below them, in their order.

    Videos that tempcons edited count only if there is no other clip, as the user then means to edit them further.
    The same holds for folders of images without numbers.

    Raises:
        InputError: there are too many files or folders.
    """
    search = Search()
    for path in paths:
        search.add(path)
    search.clips = list(dict.fromkeys(search.clips))
    if not search.clips:
        folders = set(search.picture_folders)
        search.clips = [folder for folder in search.picture_folders if folders.isdisjoint(folder.parents)]
    clips = set(search.clips)  # a pattern with ** matches a folder, and also what is in it
    search.pictures = [path for path in search.pictures if path.parent not in clips]
    search.beside_frames = [path for path in search.beside_frames if path not in clips]
    edited = set(filter(_is_edited_video, search.clips))
    search.has_originals = len(edited) < len(search.clips)
    if search.has_originals:
        search.results += [clip for clip in search.clips if clip in edited]
        search.clips = [clip for clip in search.clips if clip not in edited]
    return search


def is_result_folder(path: Path) -> bool:
    """Return whether a path is the folder of a run, a sweep or a cache."""
    return is_run_folder(path) or os.path.isfile(path / SWEEP_FILE) or os.path.isdir(path / RUNS)


def _is_edited_video(path: Path) -> bool:
    """Recognise a result by its comment, since ``tempcons apply`` and the page write theirs to plain folders."""
    if not os.path.isfile(path):
        return False
    try:
        with open_video(path) as video:
            return any(value.startswith("Edited video") and "tempcons" in value for value in video.metadata.values())
    except InputError:  # its job fails, with the reason
        return False


def _warn(paths: Sequence[Path], what: str) -> None:
    if names := list(dict.fromkeys(map(str, paths))):
        log.warning("clip: left out %s: %s", what, first_few(names, 3))
