"""Recognise photos, and list, validate and read folders of numbered images."""

import os
import re
import shlex
from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import islice, pairwise
from pathlib import Path

import numpy as np

from tempcons.base.frames import evenly_spaced
from tempcons.errors import InputError
from tempcons.video.animation import is_animation
from tempcons.video.cuts import LIKELY, THUMBNAIL, thumbnail, unmatched_fraction
from tempcons.video.image_file import DECODER_ERRORS, image_profile, image_size, open_header, open_image, read_image
from tempcons.video.limits import MAX_FOLDER_FILES, check_frame_size

IMAGE_SUFFIXES = {".png", ".jpg", ".jpeg", ".jpe", ".jfif", ".bmp", ".webp", ".tif", ".tiff"}
IMAGE_SUFFIXES |= {".heic", ".heif", ".hif", ".avif"}
VIDEO_SUFFIXES = {".mp4", ".m4v", ".mov", ".mkv", ".webm", ".avi", ".mts", ".m2ts", ".ts", ".mpg", ".mpeg", ".vob"}
VIDEO_SUFFIXES |= {".wmv", ".flv", ".3gp", ".mxf", ".ogv", ".gif", ".mjpg", ".mjpeg"}
VIDEO_SUFFIXES |= {".f4v", ".3g2", ".asf", ".dv", ".y4m"}
TYPESCRIPT_SUFFIXES = {".ts", ".mts"}
# Each packet of a transport stream begins with the letter G, and has 188, 192 or 204 bytes.
TRANSPORT_STREAM = re.compile(rb"(G.{187}){3}|(G.{191}){3}|(G.{203}){3}", re.DOTALL)
HEADER_BYTES = 2048
RAW_SUFFIXES = {".dng", ".cr2", ".cr3", ".nef", ".arw", ".raf", ".orf", ".rw2"}
UNSUPPORTED_SUFFIXES = RAW_SUFFIXES | {".jxl", ".psd", ".exr", ".svg"}
# Detected by content unless the suffix is a video's. Not TIFF: camera raw files pass for it, and yield their preview.
RECOGNISED_FORMATS = ("JPEG", "PNG", "WEBP", "AVIF", "HEIF", "GIF", "JPEG2000", "PPM")
COMPARED_PAIRS = 5  # pairs of neighbouring images that are checked in a folder
NORMALISED_STD = 48  # standard deviation of the intensities (0 to 255) of compared thumbnails


def is_photo(path: Path) -> bool:
    """Whether a file is one still image."""
    suffix = path.suffix.lower()
    if not path.is_file() or suffix in VIDEO_SUFFIXES - {".gif"}:  # Motion JPEG, for example, starts like a photo
        return False
    if suffix in IMAGE_SUFFIXES:
        return not is_animation(path)
    try:
        with open_header(path, RECOGNISED_FORMATS) as image:
            return not getattr(image, "is_animated", False)
    except DECODER_ERRORS:
        return False


def is_video_file(path: Path) -> bool:
    """Whether a path has the suffix of a video. TypeScript uses two of these, so their content is checked too."""
    suffix = path.suffix.lower()
    if suffix not in TYPESCRIPT_SUFFIXES or not os.path.isfile(path) or not os.access(path, os.R_OK):
        return suffix in VIDEO_SUFFIXES
    with path.open("rb") as file:
        return TRANSPORT_STREAM.search(file.read(HEADER_BYTES)) is not None


def source_profile(source: Path) -> bytes | None:
    """Return the ICC profile of a photo or of a folder's first frame; None for a video, and without a profile."""
    first = image_paths(source)[0] if source.is_dir() else source
    return image_profile(first) if is_photo(first) else None


def check_format(path: Path) -> None:
    """Raise InputError if a file has an unsupported image format."""
    if path.suffix.lower() in UNSUPPORTED_SUFFIXES and path.is_file():
        kind = "camera raw" if path.suffix.lower() in RAW_SUFFIXES else path.suffix[1:].upper()
        raise InputError("clip", f"{path}: {kind} files aren't read", "export it as JPEG, PNG or TIFF")


def natural_key(name: str) -> list[int | str]:
    """Return a sort key of alternating text and numbers, which puts frame2 before frame10."""
    return [int(part) if part.isdecimal() else part for part in re.split(r"(\d+)", name.lower())]


def image_paths(folder: Path) -> list[Path]:
    """List the files of a folder that have an image suffix, in natural order, without opening them.

    Raises:
        InputError: the folder has too many files.
    """
    return [path for path in _visible_files(folder) if path.suffix.lower() in IMAGE_SUFFIXES]


def videos_and_subfolders(folder: Path) -> list[Path]:
    """List what may be or hold a clip in a folder, in natural order."""
    return [path for path in _visible_files(folder) if is_video_file(path) or os.path.isdir(path)]


def holds_frames(folder: Path) -> bool:
    """Whether a folder is one clip: its numbered images outnumber its videos and subfolders.

    An image with the name of a video or subfolder is its thumbnail, and doesn't count.
    """
    others = videos_and_subfolders(folder)
    names = {path.stem for path in others}
    frames = [path for path in image_paths(folder) if re.search(r"\d", path.stem) and path.stem not in names]
    return len(frames) > len(others)


def separate_videos(folder: Path) -> list[Path]:
    """List the videos of a folder in natural order, or none if it holds the frames of one clip."""
    videos = list(filter(is_video_file, _visible_files(folder)))
    return videos if videos and not holds_frames(folder) else []


def list_images(folder: Path) -> list[Path]:
    """List the frames of a folder in natural order, and validate their headers.

    Raises:
        InputError: too many files, videos in place of frames, no images, an unreadable or too large one, or images of
            different sizes.
    """
    images = image_paths(folder)
    if videos := separate_videos(folder):
        finding = f"{folder} holds videos ({_first_names(videos)}), not the frames of one clip"
        setting = shlex.quote(f"clip.path={folder}")
        raise InputError("clip", finding, f"give one of them, or edit all with: tempcons -m {setting}")
    if not images:
        files = _visible_files(folder)
        remedy = f"frames must end in {', '.join(sorted(IMAGE_SUFFIXES))}"
        raise InputError("clip", f"no images in {folder} (found: {_first_names(files) or 'nothing'})", remedy)
    sides = _sorted_sides(images[0])
    for path in images[1:]:
        if _sorted_sides(path) != sides:
            raise _size_mismatch_error(images[0], path)
    if is_animation(images[0]):
        finding = f"{folder} holds animations ({images[0].name}), not the frames of one clip"
        raise InputError("clip", finding, _shell_loop_hint(folder))
    check_frame_size(images[0], *image_size(images[0]))
    return images


def check_sequence(images: Sequence[Path]) -> None:
    """Raise InputError if most neighbours among a folder's images show different scenes, as separate photos do."""
    starts = evenly_spaced(len(images) - 1, COMPARED_PAIRS) if len(images) > 1 else []
    majority = len(starts) // 2 + 1
    cuts = (
        start for start in starts if unmatched_fraction(*map(_normalised_thumbnail, images[start : start + 2])) > LIKELY
    )
    if len(list(islice(cuts, majority))) == majority:
        folder = images[0].parent
        finding = f"{folder} holds separate photos ({_first_names(images)}), not the frames of one clip"
        raise InputError("clip", finding, f"if they are frames, set clip.fps; otherwise {_shell_loop_hint(folder)}")


def missing_numbers(images: Sequence[Path]) -> list[range]:
    """Return the gaps in the numbering of sorted images, provided that most numbers are consecutive."""
    digits_in_names = (re.findall(r"\d+", path.stem) for path in images)
    numbers = [int(digits[-1]) for digits in digits_in_names if digits]
    steps = Counter(after - before for before, after in pairwise(numbers))
    if len(numbers) < len(images) or steps.most_common(1)[:1] != [(1, steps[1])]:
        return []
    return [range(before + 1, after) for before, after in pairwise(numbers) if after > before + 1]


def read_images(paths: Sequence[Path], deep: bool = False) -> Iterator[np.ndarray]:
    """Read images of one size as :func:`~tempcons.video.image_file.read_image` does.

    Raises:
        InputError: a damaged image, or one of another size.
    """
    size = None
    for path in paths:
        pixels = read_image(path, deep)
        if size not in (None, pixels.shape[:2]):
            raise _size_mismatch_error(paths[0], path)
        size = pixels.shape[:2]
        yield pixels


def _visible_files(folder: Path) -> list[Path]:
    with os.scandir(folder) as entries:
        names = list(islice((entry.name for entry in entries if entry.name[0] != "."), MAX_FOLDER_FILES + 1))
    if len(names) > MAX_FOLDER_FILES:
        finding = f"{folder} has too many files: the limit for a folder is {MAX_FOLDER_FILES}"
        raise InputError("clip", finding, "move the frames to edit into a folder of their own, or make a video of them")
    return [folder / name for name in sorted(names, key=natural_key)]


def _sorted_sides(path: Path) -> list[int]:
    """Return the shorter and the longer side. The orientation isn't read, since a PNG may store it after its pixels."""
    with open_image(path) as image:
        return sorted(image.size)


def _normalised_thumbnail(path: Path) -> np.ndarray:
    """Return a (36, 64, 3) uint8 grey thumbnail with normalised brightness and contrast, which removes flicker."""
    with open_image(path) as image:
        image.draft("L", THUMBNAIL)
        grey = thumbnail(np.asarray(image if image.mode.startswith("I") else image.convert("L"), np.float32))
    # Don't amplify a nearly blank frame, or only its noise would be compared.
    scaled = 128 + (grey - grey.mean()) * NORMALISED_STD / max(float(grey.std()), NORMALISED_STD / 2)
    return np.dstack([scaled.clip(0, 255).astype(np.uint8)] * 3)


def _size_mismatch_error(first: Path, other: Path) -> InputError:
    sizes = ", ".join("{0} is {2}x{1}".format(path.name, *image_size(path)) for path in (first, other))
    remedy = f"if they are frames, bring them to one size; otherwise {_shell_loop_hint(first.parent)}"
    return InputError("clip", f"images of different sizes in {first.parent}: {sizes}", remedy)


def _first_names(paths: Sequence[Path]) -> str:
    names = ", ".join(path.name for path in paths[:3])
    return f"{names}, ..." if len(paths) > 3 else names


def _shell_loop_hint(folder: Path) -> str:
    """Suggest a loop in the system's shell that edits each photo or animation of a folder."""
    if os.name == "nt":
        loop = f'for %f in ("{folder}\\*") do tempcons "clip.path=%f" edit=smile'
    else:
        loop = f'for f in {shlex.quote(str(folder))}/*; do tempcons clip.path="$f" edit=smile; done'
    return f"edit each file by itself, with your settings: {loop}"
