"""Lists the clips that a folder, a pattern, or a text file of paths stands for."""

import codecs
import glob
import os
import re
from collections.abc import Iterator, Sequence
from fnmatch import fnmatch
from itertools import takewhile
from pathlib import Path

from tempcons.errors import InputError
from tempcons.video.clip import DEMO
from tempcons.video.clip_search import Search, check_search, find_clips, is_result_folder
from tempcons.video.images import is_photo, natural_key
from tempcons.video.read import check_source

LIST_SUFFIXES = (".txt", ".lst", ".list")
NAME_THE_RESULTS = "to edit results again, name their files, as in 'outputs/*/*/full.mp4'"


def clips_in_set(name: str) -> list[str] | None:
    """Return the paths of a set of clips; None if ``name`` is a single clip, such as a folder of frames, or is missing.

    A warning names the pictures, videos, subfolders and results that are left out.

    Raises:
        InputError: a pattern or a text file names no clip, or a folder holds only runs or is too large to search.
    """
    path = Path(os.path.expanduser(name))
    if name == DEMO:
        return None
    if not os.path.lexists(path):  # Path.exists raises if the name is too long
        is_pattern = re.search(r"[*?]", name) or glob.glob(str(path))  # brackets are also common in plain names
        return matching_clips([name]) if is_pattern else None
    if not path.is_dir():
        return _listed_clips(path) if path.suffix.lower() in LIST_SUFFIXES else None
    search = find_clips([path])
    if search.results and not search.clips:
        raise InputError("clip", f"{path} holds only results of tempcons", NAME_THE_RESULTS)
    search.warn()
    return None if search.clips in ([], [path]) else list(map(str, search.clips))


def matching_clips(patterns: Sequence[str], excluded: Sequence[str] = ()) -> list[str]:
    """Return the clips that match any of the patterns, in natural order. ``**`` matches any depth of folders.

    Args:
        excluded: patterns for the paths, or the names of files and folders, to leave out.

    Raises:
        InputError: there are none, or a folder is too large to search.
    """
    searches = [_search_pattern(os.path.expanduser(pattern), excluded) for pattern in patterns]
    clips = [path for search in searches for path in search.clips if not _is_excluded(path, excluded)]
    if not clips:
        remedy = f"the working directory is {Path.cwd()}"
        if any(search.pictures for search in searches):
            remedy = "for the frames of a clip, give their folder"
        elif any(search.results for search in searches):
            remedy = NAME_THE_RESULTS
        raise InputError("clip", f"no clip matches {', '.join(patterns)}", remedy)
    for search in searches:
        search.warn()
    return list(map(str, clips))


def _search_pattern(pattern: str, excluded: Sequence[str]) -> Search:
    """Find the clips of one pattern. Runs, sweeps and caches count only if the pattern points at them."""
    names = sorted(map(str, _expand(Path(pattern))), key=natural_key)
    matches = [path for path in map(Path, names) if not _is_excluded(path, excluded)]
    parts = Path(pattern).parts
    start = Path(*takewhile(lambda part: not glob.has_magic(part), parts))
    result_folders = {path: _result_folder_of(path, start) for path in matches}
    others = [path for path in matches if not result_folders[path]]
    search = find_clips(others)
    is_blind = "**" in parts and glob.has_magic(parts[-1]) and not is_result_folder(start)
    if not search.has_originals and not is_blind and others != matches:
        return find_clips(matches)
    search.results += filter(None, result_folders.values())
    if not search.clips:  # then the pattern asks for a rare format
        search.clips = [path for path in others if path.is_file() and not is_photo(path)]
    return search


def _expand(pattern: Path) -> Iterator[Path]:
    """Yield the matches of a pattern. The standard library's ``**`` would follow links that lead back up for ever."""
    if "**" not in pattern.parts:
        yield from map(Path, glob.glob(str(pattern)))
        return
    index = pattern.parts.index("**")
    rest = pattern.parts[index + 1 :] or ("*",)
    for start in filter(os.path.isdir, glob.glob(str(Path(*pattern.parts[:index])))):
        if index == len(pattern.parts) - 1:
            yield Path(start)
        for folder in _folders_from(Path(start)):
            yield from _expand(Path(glob.escape(str(folder)), *rest))


def _folders_from(start: Path) -> Iterator[Path]:
    """Yield a folder and all visible ones below it, each once."""
    visited = set()
    for parent, children, _ in os.walk(start, followlinks=True):
        is_new = os.path.realpath(parent) not in visited
        children[:] = sorted(name for name in children if is_new and name[0] != ".")
        if is_new:
            visited.add(os.path.realpath(parent))
            check_search(Path(parent), len(visited), len(Path(parent).parts) - len(start.parts))
            yield Path(parent)


def _result_folder_of(path: Path, start: Path) -> Path | None:
    """Return the outermost run, sweep or cache below ``start`` that is or holds a path."""
    folders = [*reversed(path.parents), path][len(start.parts) :]
    return next(filter(is_result_folder, folders), None)


def _is_excluded(path: Path, patterns: Sequence[str]) -> bool:
    return any(fnmatch(str(path), pattern) or fnmatch(path.name, pattern) for pattern in patterns)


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
