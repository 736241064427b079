"""The files of a folder that get a filter, and the names of the results."""

import logging
import os
from collections.abc import Iterator
from itertools import count, islice
from pathlib import Path

from tempcons.errors import InputError
from tempcons.video.encode import COMMENT
from tempcons.video.image_file import open_image
from tempcons.video.images import IMAGE_SUFFIXES, VIDEO_SUFFIXES, is_photo, is_video_file, natural_key
from tempcons.video.limits import MAX_FOLDER_FILES
from tempcons.video.read import open_video

log = logging.getLogger(__name__)
STEM_BYTES = 150  # a result's name keeps this much of its source's name; file systems allow 255 bytes


def list_sources(folder: Path, results: Path) -> list[Path]:
    """List the videos and photos below a folder in natural order, and log each visible file that is left out.

    Earlier results are left out, unless the folder has nothing else: then the user means to edit them further.

    Args:
        results: the folder that this command writes to. It isn't searched.

    Raises:
        InputError: too many files, or no video or photo.
    """
    files = list(islice(_visible_files(folder, results.resolve()), MAX_FOLDER_FILES + 1))
    if len(files) > MAX_FOLDER_FILES:
        finding = f"{folder} has too many files: the limit for a folder is {MAX_FOLDER_FILES}"
        raise InputError("apply", finding, "split it into several folders")
    originals = list[Path]()
    edited = list[Path]()
    for path in sorted(files, key=lambda path: natural_key(str(path))):
        if path.suffix.lower() in IMAGE_SUFFIXES or is_video_file(path) or is_photo(path):
            (edited if _is_result(path) else originals).append(path)
        else:
            log.warning("apply: skipped %s: not a known format of video or photo; name it to try it", path)
    if not originals and not edited:
        raise InputError("apply", f"no videos or photos in {folder}", "check the folder")
    for path in edited if originals else ():
        log.warning("apply: skipped %s: an earlier result; name it to edit it again", path)
    return originals or edited


def _visible_files(folder: Path, results: Path) -> Iterator[Path]:
    def log_unreadable(error: OSError) -> None:
        log.warning("apply: skipped %s: %s", error.filename, error.strerror)

    for parent, children, names in os.walk(folder, onerror=log_unreadable):
        children[:] = [name for name in children if name[0] != "." and Path(parent, name).resolve() != results]
        for link in filter(Path.is_symlink, (Path(parent, name) for name in children)):
            log.warning("apply: skipped %s: a link to a folder; name it to edit its files", link)
        yield from (Path(parent, name) for name in names if name[0] != ".")


def _is_result(path: Path) -> bool:
    """Return whether a file has the comment that marks all results, which survives moving and renaming."""
    try:
        if path.suffix.lower() in VIDEO_SUFFIXES:
            with open_video(path) as video:
                return any(COMMENT in value for value in video.metadata.values())
        with open_image(path) as image:
            return any(COMMENT in str(image.info.get(tag)) for tag in ("comment", "Comment"))
    except InputError:  # the error is reported later, when the file is edited
        return False


def truncate_name(text: str, length: int) -> str:
    """Truncate a file name to at most ``length`` bytes."""
    return os.fsencode(text)[:length].decode(errors="ignore")


def source_stem(source: Path) -> str:
    """Return the prefix for the names of the results of a file, or of a folder of frames."""
    return truncate_name(source.resolve().name if source.is_dir() else source.stem, STEM_BYTES)


def numbered_names(name: str) -> Iterator[str]:
    """Yield NAME, NAME_2, NAME_3 and so on."""
    return (name if number == 1 else f"{name}_{number}" for number in count(1))
