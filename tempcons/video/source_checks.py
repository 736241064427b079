"""Check a source by its headers alone, and warn about the properties that its result won't have."""

import logging
import os
from pathlib import Path

from tempcons.errors import InputError
from tempcons.video.animation import is_animation
from tempcons.video.display import VideoInfo
from tempcons.video.display_boxes import stereo_box
from tempcons.video.image_file import image_size
from tempcons.video.images import check_format, image_paths, is_photo
from tempcons.video.limits import check_frame_size
from tempcons.video.read import open_video

log = logging.getLogger(__name__)


def check_limits(path: str) -> None:
    """Raise InputError if a source is too large or can't be opened. Commands call this before their slow imports.

    A path that names no file or folder passes, and is left to the reader: it may be the demo clip.
    """
    source = Path(os.path.expanduser(path))
    if os.path.isdir(source) and os.access(source, os.R_OK):
        for first in image_paths(source)[:1]:
            check_frame_size(first, *image_size(first))
    elif os.path.isfile(source):
        check_format(source)
        if is_photo(source):
            image_size(source)
        elif not is_animation(source):
            open_video(source).close()


def warn_about_conversions(video: VideoInfo) -> None:
    """Warn if a video's result will be displayed as a flat picture, because its file can't have the source's flag."""
    name = video.path.name
    if video.stereo_mode is not None and (video.has_alpha or not stereo_box(video.stereo_mode)):
        log.warning(
            "clip: the result of %s may lack its 3D flag; to set it: "
            "ffmpeg -i RESULT -c copy -metadata:s:v stereo_mode=%s new.mkv",
            name,
            video.stereo_mode,
        )
    if video.is_spherical and (video.has_alpha or not video.spherical_box):
        log.warning("clip: the result of %s may lack its 360-degree flag, so that players show it flat", name)
    if video.stereo_mode is not None:
        log.info("clip: %s is 3D video, and align.face=all edits both views", name)


def refuse_arrays(name: str) -> None:
    """Raise InputError if ``tempcons steady`` is given files of floats. Converting them to a video would round them."""
    path = Path(os.path.expanduser(name))
    suffixes = {file.suffix.lower() for file in (path.glob("[!.]*") if os.path.isdir(path) else [path])}
    if suffixes and suffixes <= {".npy", ".npz", ".pt", ".safetensors", ".exr", ".pfm"}:
        remedy = "load them in Python, and call tempcons.steady(original, edit) on the arrays"
        raise InputError("steady", f"{path}: {min(suffixes)} files aren't read", remedy)
