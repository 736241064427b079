"""Lists the clips that a folder of videos, a pattern, or a text file of paths stands for."""

import codecs
import glob
import os
import re
from collections.abc import Sequence
from fnmatch import fnmatch
from pathlib import Path

from tempcons.errors import InputError
from tempcons.video.clip import DEMO
from tempcons.video.images import VIDEO_SUFFIXES, image_paths, is_photo, natural_key, separate_videos
from tempcons.video.read import check_source

LIST_SUFFIXES = (".txt", ".lst", ".list")


def clips_in_set(name: str) -> list[str] | None:
    """Return the paths of a set of clips; None if ``name`` is a single clip, such as a folder of frames, or is missing.

    Raises:
        InputError: a pattern or a text file names no clip.
    """
    path = Path(os.path.expanduser(name))
    if name == DEMO:
        return None
    if not os.path.lexists(path):  # Path.exists raises if the name is too long
        is_pattern = re.search(r"[*?]", name) or glob.glob(str(path))  # brackets are also common in plain names
        return matching_clips([name]) if is_pattern else None
    if not path.is_dir():
        return _listed_clips(path) if path.suffix.lower() in LIST_SUFFIXES else None
    clips = _clips_in_folder(path)
    if not clips:  # data sets often have a subfolder for each person, or for the frames of each clip
        clips = [clip for child in _sorted_matches(path, "*/") for clip in _clips_in_folder(child)]
    return None if clips in ([], [path]) else list(map(str, clips))


def matching_clips(patterns: Sequence[str], excluded: Sequence[str] = ()) -> list[str]:
    """Return the clips that match any of the patterns, in natural order. ``**`` matches any depth of folders.

    Args:
        excluded: patterns for the paths or the file names to leave out.

    Raises:
        InputError: there are none.
    """
    matches = [path for pattern in patterns for path in _sorted_matches(Path(), os.path.expanduser(pattern))]
    clips = []
    for path in matches:
        if path.is_dir():
            clips += _clips_in_folder(path)
        elif path.suffix.lower() in VIDEO_SUFFIXES:
            clips.append(path)
    if not clips:  # then the pattern asks for a rare format
        clips = [path for path in matches if path.is_file() and not is_photo(path)]
    for pattern in excluded:
        clips = [path for path in clips if not fnmatch(str(path), pattern) and not fnmatch(path.name, pattern)]
    if not clips:
        remedy = f"the working directory is {Path.cwd()}"
        if any(map(is_photo, matches)):
            remedy = "for the frames of a clip, give their folder"
        raise InputError("clip", f"no clip matches {', '.join(patterns)}", remedy)
    return list(map(str, clips))


def _sorted_matches(folder: Path, pattern: str) -> list[Path]:
    names = glob.glob(pattern, root_dir=folder, recursive=True)
    return [folder / name for name in sorted(names, key=natural_key)]


def _clips_in_folder(folder: Path) -> list[Path]:
    """Return a folder's videos, or the folder itself if it holds frames. One that can't be read fails in its job."""
    if not os.access(folder, os.R_OK):
        return [folder]
    return separate_videos(folder) or ([folder] if image_paths(folder) else [])


def _listed_clips(file: Path) -> list[str]:
    """Return the path in each line of a text file, without empty lines and comments."""
    check_source(file)
    lines = [line.strip() for line in _read_text(file).splitlines()]
    clips = [_find_listed(line, file.parent) for line in lines if line and not line.startswith("#")]
    if not any(clip == DEMO or os.path.exists(clip) for clip in clips):
        remedy = "write one path in each line, relative to that file or to the working directory"
        raise InputError("clip", f"{file} is no video, and lists no clip that exists", remedy)
    return clips


def _read_text(file: Path) -> str:
    """Read UTF-8, or one of the encodings in which PowerShell and Excel save text."""
    content = file.read_bytes()
    is_utf16 = content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    try:
        return content.decode("utf-16" if is_utf16 else "utf-8-sig")
    except UnicodeDecodeError:
        return content.decode("cp1252", errors="replace")


def _find_listed(line: str, folder: Path) -> str:
    """Look for a clip in the list's folder, and then in the working directory. A missing one keeps its name."""
    is_quoted = line[0] == line[-1] and line[0] in "\"'"
    name = os.path.expanduser(line[1:-1] if is_quoted else line)
    spellings = name, name.replace("\\", "/")
    candidates = (str(start / spelling) for start in (folder, Path()) for spelling in spellings)
    return next(filter(os.path.exists, candidates), name)
