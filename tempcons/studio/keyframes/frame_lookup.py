"""Find the frame of each picture: by its content or, for a transparent layer, by the settings or its file's name."""

import logging
import re
from collections.abc import Sequence
from pathlib import Path

from tempcons.errors import InputError
from tempcons.studio.keyframes.canvas import best_frames, frame_id_in
from tempcons.studio.keyframes.edge_matching import find_restyled_frame
from tempcons.studio.keyframes.footage import Footage
from tempcons.studio.keyframes.matching import ASPECT_TOLERANCE, Match, find_frames
from tempcons.studio.keyframes.picture import Picture
from tempcons.tools.registration import aspect_difference, resize_matrix
from tempcons.video.images import list_images

log = logging.getLogger(__name__)

SEQUENCE_NAME = re.compile(r"(\d+)|.*?\D(\d{3,})")  # the stem of a numbered image: 7, 00003 or frame_0004


def match_pictures(
    footage: Footage, pictures: list[Picture], known: Sequence[int | None]
) -> list[tuple[Picture, Match]]:
    """Match each picture to a frame, whose position may be known. A layer that shows a frame is returned as a cut-out.

    Raises:
        InputError: a picture is no frame of the clip, or a layer has another shape.
    """
    opaque = [index for index, picture in enumerate(pictures) if picture.may_show_frame]
    by_detail = find_frames(footage, [pictures[i].pixels for i in opaque], [known[i] for i in opaque])
    matches = dict(zip(opaque, by_detail, strict=True))
    matched = []
    for index, (picture, position) in enumerate(zip(pictures, known, strict=True)):
        if (match := matches.get(index)) and match.is_found:
            matched.append((picture.as_cutout() if picture.is_layer else picture, match))
        elif picture.is_layer:
            matched.append((picture, _place_layer(footage, picture, position)))
        elif match := find_restyled_frame(footage, picture.pixels, position, matches[index]):
            matched.append((picture, match))
        else:
            raise not_a_frame(footage, picture, position)
    return matched


def not_a_frame(footage: Footage, picture: Picture, position: int | None) -> InputError:
    """Return the error for a picture that doesn't show the frame at a position, or any frame."""
    mismatch = "not a frame" if position is None else f"not frame {footage.clip.frame_ids[position]}"
    remedy = "paint on what tempcons frame writes, and keep the whole head in the picture"
    if position is None:
        remedy += "; for a much restyled frame, set frame=ID"
    return InputError("paint", f"{picture.path} is {mismatch} of {footage.clip.source}", remedy)


def _place_layer(footage: Footage, layer: Picture, position: int | None) -> Match:
    size = footage.clip.frames.size
    name = layer.path.name
    if aspect_difference(layer.pixels.shape, size) > ASPECT_TOLERANCE:
        sizes = "{1}x{0}, and the frames are {3}x{2}".format(*layer.pixels.shape[:2], *size)
        remedy = "export it with the size of the frame, not trimmed to the paint"
        raise InputError("paint", f"{layer.path} is a transparent layer of {sizes}", remedy)
    if position is None and (frame_id := frame_id_in(layer.path)) is not None:
        position = footage.position_of(frame_id)
    if position is None and (numbered := _sequence_id(layer.path, footage.clip.source)) in footage.clip.frame_ids:
        position = footage.position_of(numbered)
        log.info("paint: by its number, %s is frame %d, counted from 0. If that's wrong, set frame=ID", name, numbered)
    if position is None:
        position = best_frames(footage)[0]
        log.warning(
            "paint: %s names no frame; using the one that tempcons frame chooses. If that's wrong, set frame=ID", name
        )
    return Match(position, resize_matrix(layer.pixels.shape, size)[:2], mismatch=0.0)


def _sequence_id(path: Path, source: Path) -> int:
    """Return the frame id of a file that is named like an exported frame; -1 if it isn't.

    In a folder of frames, the file with the same number is meant. Otherwise a bare number counts from 0, as in
    EbSynth's examples, and one after a name from 1, as ffmpeg writes frame_%04d.png.
    """

    def number(path: Path) -> int | None:
        match = SEQUENCE_NAME.fullmatch(path.stem)
        return int(match[1] or match[2]) if match else None

    if (file_number := number(path)) is None:
        return -1
    if source.is_dir():
        numbers = list(map(number, list_images(source)))
        return numbers.index(file_number) if file_number in numbers else -1
    return file_number if path.stem.isdecimal() else max(file_number - 1, 0)
