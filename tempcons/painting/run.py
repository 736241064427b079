"""``tempcons paint``: from a clip and painted pictures to a filter and the video with it."""

import logging
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import count, islice
from pathlib import Path

from filelock import FileLock

from tempcons.errors import ConfigError, InputError
from tempcons.faces.head import Head
from tempcons.filters.apply import OPEN_WEIGHTS, apply_filter
from tempcons.filters.file import SUFFIX, save_filter
from tempcons.filters.filter import Filter
from tempcons.filters.stored_layers import decode_layer, encode_layer
from tempcons.painting.bake import bake_paint
from tempcons.painting.canvas import best_frames, frame_id_in
from tempcons.painting.footage import Footage
from tempcons.painting.keyframe import Keyframe
from tempcons.painting.matching import Match, find_frames, resize_matrix
from tempcons.painting.picture import Picture
from tempcons.painting.settings import FOLDER, PaintSettings
from tempcons.runtime.progress import track
from tempcons.video.buffer import RgbBuffer
from tempcons.video.output import Targets
from tempcons.weights.registry import entry

log = logging.getLogger(__name__)

NAME = "painted"
TEMPLATE = {"face-template": "Apache-2.0"}  # see its card
MAX_PICTURES = 12
OTHER_PICTURE = 0.6  # mismatch from which a picture isn't of a frame
LEAST_AREA = 2e-4  # of paint, in squares of an eye distance
NAMED = 5  # places of paint that is left out


@dataclass(frozen=True)
class Painted:
    """What ``tempcons paint`` leaves."""

    result: Path  # the video, or photo
    filter: Path  # for ``tempcons apply``
    layer: Path | None  # the change alone, with ``render.layer``
    frame_ids: tuple[int, ...]  # of each picture
    left_out: tuple[str, ...]  # where paint was that the filter lacks


def paint(source: Path, paths: Sequence[Path], settings: PaintSettings) -> Painted:
    """Bake painted pictures of a clip into a filter, and write that and the clip with it; no file is overwritten.

    Raises:
        TempconsError: a file can't be read or written, or a picture is no frame of the clip, shows another face, or
            has no paint on the face.
    """
    if not 1 <= len(paths) <= MAX_PICTURES:
        raise ConfigError("paint", f"{len(paths)} painted pictures", f"give 1 to {MAX_PICTURES}")
    if len(settings.frames) not in (0, len(paths)):
        raise ConfigError("paint", f"frame names {len(settings.frames)} for {len(paths)} pictures", "give one for each")
    footage = Footage.open(source, settings.apply)
    pictures = [Picture.read(path, footage.clip.frames.size) for path in paths]
    matches = _matches(footage, pictures, settings)
    positions, last = [match.position for match in matches], max(match.position for match in matches)
    tracked = enumerate(track(islice(footage.heads(), last + 1), "following the face", last + 1))
    heads = {position: own for position, own in tracked if position in positions}
    keyframes, left_out = [], []
    for picture, match in zip(pictures, matches, strict=True):
        own, places = _keyframes(footage, picture, match, heads[match.position])
        keyframes += own
        left_out += [f"{picture.path.name}: {place}" for place in places]
    licences = {name: entry(name).licence for name in OPEN_WEIGHTS} | TEMPLATE
    # As it is stored, so that the file gives the same video again.
    filter_ = Filter(NAME, (decode_layer(*encode_layer(bake_paint(keyframes))),), licences, commercial_use=True)
    files, frame_ids = _write(filter_, footage), tuple(footage.clip.frame_ids[positions].tolist())
    return Painted(files["full"], files["filter"], files.get("layer"), frame_ids, tuple(left_out))


def _matches(footage: Footage, pictures: list[Picture], settings: PaintSettings) -> list[Match]:
    """A picture shows which frame it is; a layer's is in the settings or its name, or else the best frame."""
    given: list[int | None] = [footage.position_of(place) for place in settings.frames] or [None] * len(pictures)
    whole = [index for index, picture in enumerate(pictures) if not picture.is_layer]
    found = find_frames(footage, [pictures[i].pixels for i in whole], [given[i] for i in whole])
    matches, best = dict(zip(whole, found, strict=True)), None
    for index, (picture, position) in enumerate(zip(pictures, given, strict=True)):
        if not picture.is_layer:
            if matches[index].mismatch > OTHER_PICTURE:
                which = "no frame" if position is None else f"not frame {footage.clip.frame_ids[position]}"
                remedy = "paint on what tempcons frame writes, and keep all of it in the picture"
                raise InputError("paint", f"{picture.path} is {which} of {footage.clip.source}", remedy)
            continue
        if position is None and (frame_id := frame_id_in(picture.path)) is not None:
            position = footage.position_of(frame_id)
        if position is None:
            position = best = best_frames(footage)[0] if best is None else best
            log.warning(
                "paint: %s names no frame, so it is taken for the one of tempcons frame; else set frame=ID",
                picture.path.name,
            )
        matches[index] = Match(position, resize_matrix(picture.pixels.shape, footage.clip.frames.size)[:2], 0.0)
    return [matches[index] for index in range(len(pictures))]


def _keyframes(footage: Footage, picture: Picture, match: Match, heads: list[Head]) -> tuple[list[Keyframe], list[str]]:
    """One for each head that is painted, and the places of the paint that is left out."""
    frame_id, frame = footage.clip.frame_ids[match.position], RgbBuffer(footage.clip.frames.take(match.position))
    if not heads:
        finding = f"{picture.path} is frame {frame_id}, in which the face isn't found"
        raise InputError("paint", finding, "paint on what tempcons frame writes; check align.face")
    keyframes = [Keyframe(picture, match.to_frame, frame, head) for head in heads]
    if not all(keyframe.likeness.is_own_face for keyframe in keyframes):
        finding = f"the face in {picture.path} is not that of frame {frame_id}, or is painted over entirely"
        raise InputError("paint", finding, "tempcons swaps no faces: keep the person's own eyes, nose and mouth")
    places = keyframes[0].left_out(heads[1:])
    named = "; ".join(places[:NAMED]) + f"; and {len(places) - NAMED} more" * (len(places) > NAMED)
    if not (painted := [keyframe for keyframe in keyframes if keyframe.painted_area > LEAST_AREA]):
        finding = f"{picture.path} has no paint on the face of frame {frame_id}" + f" (only {named})" * bool(places)
        raise InputError("paint", finding, "paint on the skin, brows or lips; align.face chooses another person")
    log.info("paint: %s is frame %d", picture.path.name, frame_id)
    if places:
        log.warning("paint: paint outside the face is left out of %s: %s", picture.path.name, named)
    return painted, places


def _write(filter_: Filter, footage: Footage) -> dict[str, Path]:
    """The files by name, under the first stem that is free."""
    folder, name = footage.settings.root / FOLDER, f"{footage.stem}_{NAME}"
    try:
        folder.mkdir(parents=True, exist_ok=True)
        with FileLock(folder / f".{name}.lock"):  # two starts may share a folder
            taken = {path.stem.removesuffix("_layer") for path in folder.iterdir()}
            stems = (name + f"_{number}" * (number > 1) for number in count(1))
            stem = next(stem for stem in stems if stem not in taken)
            path = save_filter(folder / f"{stem}{SUFFIX}", filter_)
    except OSError as error:
        raise InputError("paint", f"can't write to {folder} ({error.strerror})", "set output.root") from error
    source = footage.clip.source
    try:
        files = apply_filter(filter_, source, Targets(folder, stem, f"{stem}_layer", source.name), footage.settings)
    except BaseException:
        path.unlink()
        raise
    return files | {"filter": path}
