"""``tempcons paint``: turn a clip and painted pictures into a filter and the filtered video."""

import logging
from collections.abc import Sequence
from dataclasses import dataclass, replace
from itertools import count, islice
from pathlib import Path
from typing import NamedTuple

from filelock import FileLock

from tempcons.compositing.layers.portrait.coverage import Coverage
from tempcons.compositing.layers.portrait.layer import Portrait
from tempcons.compositing.layers.portrait.sprite import Sprite
from tempcons.compositing.renderer import Renderer
from tempcons.compositing.stack import decode_layer, encode_layer
from tempcons.errors import ConfigError, InputError
from tempcons.faces.head import Head, TrackedHead
from tempcons.faces.masks.choice import tracking_weights
from tempcons.faces.tracking.selection import PersonChoice
from tempcons.faces.tracking.tracker import Tracker
from tempcons.filters.apply import apply_filter
from tempcons.filters.file import SUFFIX, save_filter
from tempcons.filters.filter import Filter
from tempcons.frames import evenly_spaced
from tempcons.painting.bake import bake_paint
from tempcons.painting.canvas import best_frames, frame_id_in, write_frame
from tempcons.painting.footage import Footage
from tempcons.painting.keyframe import Keyframe
from tempcons.painting.matching import Match, find_frames, has_aspect, resize_matrix
from tempcons.painting.picture import Picture
from tempcons.painting.settings import FOLDER, PaintSettings
from tempcons.painting.sprites import bake_sprites
from tempcons.runtime.progress import track
from tempcons.runtime.streams import opencv_in_one_thread
from tempcons.video.buffer import RgbBuffer
from tempcons.video.images import source_profile
from tempcons.video.output import Targets
from tempcons.weights.registry import entry

log = logging.getLogger(__name__)

NAME = "painted"
TEMPLATE_LICENCE = {"face-template": "Apache-2.0"}  # from assets/template.md
MAX_PICTURES = 12
MIN_PAINTED_AREA = 2e-4  # painted area, in squared eye distances
PLATE_FRAMES = 8  # in which uncovered background is looked for
MAX_LISTED = 5  # locations of left-out paint that a message lists


@dataclass(frozen=True)
class Painted:
    """The results of ``tempcons paint``."""

    result: Path  # the video, or photo
    filter: Path  # for ``tempcons apply``
    layer: Path | None  # the edit as a separate layer, with ``render.layer``
    frame_ids: tuple[int, ...]  # the frame of each picture
    left_out: tuple[str, ...]  # locations of paint that is in neither video nor filter
    clip_only: tuple[str, ...] = ()  # locations of edits that are in the video, but not in the filter
    poorly_covered: tuple[tuple[int, int], ...] = ()  # first and last frame id of stretches that need a keyframe
    next_frame: Path | None = None  # the frame to edit for them, with the edit so far


class BakedKeyframe(NamedTuple):
    """One person in one picture."""

    frame_id: int
    keyframe: Keyframe
    sprites: list[Sprite]
    worn: list[Sprite]  # for other takes


@dataclass(frozen=True)
class Baked:
    """Painted pictures as a filter; the other fields are those of :class:`Painted`."""

    filter: Filter
    frame_ids: tuple[int, ...]
    left_out: tuple[str, ...]
    person: PersonChoice  # selects the people who were painted
    for_clip: Filter  # with all of the edit; it fits this clip alone
    clip_only: tuple[str, ...]
    coverage: Coverage  # fills as ``for_clip`` is rendered
    keyframes: list[BakedKeyframe]


def paint(source: Path, paths: Sequence[Path], settings: PaintSettings) -> Painted:
    """Bake painted pictures of a clip into a filter, and write the filter and the filtered clip; overwrite no file.

    Raises:
        TempconsError: a file can't be read or written, or a picture isn't a frame of the clip, shows another face,
            or has no paint on the person.
    """
    if not 1 <= len(paths) <= MAX_PICTURES:
        raise ConfigError("paint", f"{len(paths)} painted pictures", f"give 1 to {MAX_PICTURES}")
    if len(settings.frames) not in (0, len(paths)):
        raise ConfigError(
            "paint", f"frame lists {len(settings.frames)} frames for {len(paths)} pictures", "give one for each"
        )
    footage = Footage.open(source, settings.apply)
    with opencv_in_one_thread():  # the flow would otherwise depend on the number of cores
        baked = bake_pictures(footage, paths, settings)
    files = _write_results(baked, replace(footage, settings=replace(footage.settings, person=baked.person)))
    spans = tuple(baked.coverage.poor_spans())
    results = files["full"], files["filter"], files.get("layer")
    return Painted(*results, baked.frame_ids, baked.left_out, baked.clip_only, spans, _write_next_frame(baked, footage))


def _write_next_frame(baked: Baked, footage: Footage) -> Path | None:
    """If the keyframes don't cover the clip, say where, and write the frame to edit next."""
    if not (spans := baked.coverage.poor_spans()) or (head := baked.coverage.next_keyframe) is None:
        return None
    times = (footage.clip.timestamps_s[list(map(footage.position_of, span))] for span in spans)
    listed = _listed([f"{start:.1f}s to {end:.1f}s" for start, end in times])
    log.warning("paint: the keyframes don't cover %s, where the person looks too different", listed)
    position = footage.position_of(head.frame_id)
    frame = RgbBuffer(footage.clip.frames.take(position))
    Renderer(baked.for_clip.layers).render(head.frame_id, frame, [TrackedHead(head, 0)])
    return write_frame(footage, position, frame.pixels)


def _listed(items: Sequence[str]) -> str:
    return "; ".join(items[:MAX_LISTED]) + f"; and {len(items) - MAX_LISTED} more" * (len(items) > MAX_LISTED)


def bake_pictures(
    footage: Footage, paths: Sequence[Path], settings: PaintSettings, earlier: Baked | None = None
) -> Baked:
    """Bake painted pictures into a filter, without writing anything. Raises as :func:`paint` does.

    Args:
        earlier: its keyframes of other frames are kept.
    """
    profile = source_profile(footage.clip.source)
    pictures, matches = _match_pictures(footage, [Picture.read(path, profile) for path in paths], settings)
    positions, last = [match.position for match in matches], max(match.position for match in matches)
    tracker = footage.tracker()
    followed = enumerate(track(islice(tracker(footage.frames()), last + 1), "following the face", last + 1))
    tracked = {position: frame_heads for position, (_, frame_heads) in followed if position in positions}
    heads = {position: [head for head, _ in frame_heads] for position, frame_heads in tracked.items()}
    frame_ids, left_out, clip_only = tuple(footage.clip.frame_ids[positions].tolist()), [], []
    keyframes = [baked for baked in earlier.keyframes if baked.frame_id not in frame_ids] if earlier else []
    for picture, match, frame_id in zip(pictures, matches, frame_ids, strict=True):
        picture_keyframes, locations = _make_keyframes(footage, picture, match, heads[match.position])
        left_out += [f"{picture.path.name}: {location}" for location in locations]
        for keyframe in picture_keyframes:
            frames = footage.clip.frames
            own, portable, lacking = bake_sprites(keyframe, map(frames.take, evenly_spaced(len(frames), PLATE_FRAMES)))
            keyframes.append(BakedKeyframe(frame_id, keyframe, own, portable))
            clip_only += [f"{picture.path.name}: {location}" for location in lacking]
            keyframe.release()
    if clip_only:
        log.info("paint: the filter lacks what belongs to this clip alone: %s", _listed(clip_only))
    licences = {name: entry(name).licence for name in tracking_weights(commercial_use=True)} | TEMPLATE_LICENCE
    # Encode and decode the paint, so that the saved file reproduces it exactly.
    on_face = decode_layer(*encode_layer(bake_paint([baked.keyframe for baked in keyframes])))
    worn = tuple(sprite for baked in keyframes for sprite in baked.worn)
    portrait = Portrait(tuple(sprite for baked in keyframes for sprite in baked.sprites), worn)
    filter_, for_clip = (
        Filter(NAME, (layer, on_face) if layer.sprites else (on_face,), licences, commercial_use=True)
        for layer in (Portrait(worn, worn), portrait)
    )
    person = _painted_person(tracker, [number for frame_heads in tracked.values() for _, number in frame_heads])
    return Baked(filter_, frame_ids, tuple(left_out), person, for_clip, tuple(clip_only), portrait.coverage, keyframes)


def _painted_person(tracker: Tracker, tracks: list[int]) -> PersonChoice:
    """Return a choice of the people in the painted tracks, unless the user has made another choice."""
    if tracker.choice.face != "auto" or tracker.choice.is_named:
        return tracker.choice
    painted = {tracker.people[number] for number in tracks}
    known = zip(tracker.people, tracker.appearances, strict=True)
    return PersonChoice(appearances=tuple(appearance for person, appearance in known if person in painted))


def _match_pictures(
    footage: Footage, pictures: list[Picture], settings: PaintSettings
) -> tuple[list[Picture], list[Match]]:
    """Match each picture to a frame. A layer that shows a part of a frame is returned as a cut-out.

    A painted frame is matched by its content. A layer's frame comes from the settings or its file name, and defaults to
    the best frame.
    """
    known: list[int | None] = [footage.position_of(frame) for frame in settings.frames] or [None] * len(pictures)
    opaque = [index for index, picture in enumerate(pictures) if picture.may_show_frame]
    opaque_matches = find_frames(footage, [pictures[i].pixels for i in opaque], [known[i] for i in opaque])
    matches, best = dict(zip(opaque, opaque_matches, strict=True)), None
    matched = {index for index, match in matches.items() if match.is_found}
    pictures = [
        picture.as_cutout() if picture.is_layer and index in matched else picture
        for index, picture in enumerate(pictures)
    ]
    for index, (picture, position) in enumerate(zip(pictures, known, strict=True)):
        if not picture.is_layer:
            if index not in matched:
                mismatch = "not a frame" if position is None else f"not frame {footage.clip.frame_ids[position]}"
                remedy = "paint on what tempcons frame writes, and keep the whole head in the picture"
                raise InputError("paint", f"{picture.path} is {mismatch} of {footage.clip.source}", remedy)
            continue
        _check_layer_size(picture, footage.clip.frames.size)
        if position is None and (frame_id := frame_id_in(picture.path)) is not None:
            position = footage.position_of(frame_id)
        if position is None:
            position = best = best_frames(footage)[0] if best is None else best
            log.warning(
                "paint: %s names no frame; using the one that tempcons frame chooses. If that's wrong, set frame=ID",
                picture.path.name,
            )
        matches[index] = Match(position, resize_matrix(picture.pixels.shape, footage.clip.frames.size)[:2], 0.0)
    return pictures, [matches[index] for index in range(len(pictures))]


def _check_layer_size(layer: Picture, frame_size: tuple[int, int]) -> None:
    if not has_aspect(layer.pixels, frame_size):
        sizes = "{1}x{0}, and the frames are {3}x{2}".format(*layer.pixels.shape[:2], *frame_size)
        remedy = "export it with the size of the frame, not trimmed to the paint"
        raise InputError("paint", f"{layer.path} is a transparent layer of {sizes}", remedy)


def _make_keyframes(
    footage: Footage, picture: Picture, match: Match, heads: list[Head]
) -> tuple[list[Keyframe], list[str]]:
    """Return a keyframe for each painted head, and the locations of the paint that is left out."""
    frame_id, frame = footage.clip.frame_ids[match.position], RgbBuffer(footage.clip.frames.take(match.position))
    if not heads:
        finding = f"{picture.path} is frame {frame_id}, in which the face isn't found"
        raise InputError("paint", finding, "paint on what tempcons frame writes; check align.face")
    keyframes = [Keyframe(picture, match.to_frame, frame, head) for head in heads]
    if not all(keyframe.likeness.is_own_face for keyframe in keyframes):
        finding = f"the face in {picture.path} is not that of frame {frame_id}, or is painted over entirely"
        raise InputError("paint", finding, "tempcons swaps no faces: keep the person's own eyes, nose and mouth")
    locations = keyframes[0].left_out(keyframes[1:])
    listed = _listed(locations)
    painted = [
        keyframe for keyframe in keyframes if keyframe.painted_area > MIN_PAINTED_AREA or keyframe.separation.regions
    ]
    if not painted:
        finding = f"{picture.path} has no paint on the person in frame {frame_id}" + f" (only {listed})" * bool(
            locations
        )
        raise InputError("paint", finding, "edit the face, hair or clothes; align.face chooses another person")
    log.info("paint: %s is frame %d", picture.path.name, frame_id)
    if locations:
        log.warning("paint: these edits of %s are left out: %s", picture.path.name, listed)
    return painted, locations


def _write_results(baked: Baked, footage: Footage) -> dict[str, Path]:
    """Write the filter and the video under the first unused stem, and return the files by name."""
    folder, name = footage.settings.root / FOLDER, f"{footage.stem}_{NAME}"
    try:
        folder.mkdir(parents=True, exist_ok=True)
        with FileLock(folder / f".{name}.lock"):  # concurrent runs may share a folder
            taken = {path.stem.removesuffix("_layer") for path in folder.iterdir()}
            stems = (name + f"_{number}" * (number > 1) for number in count(1))
            stem = next(stem for stem in stems if stem not in taken)
            path = save_filter(folder / f"{stem}{SUFFIX}", baked.filter)
    except OSError as error:
        raise InputError("paint", f"can't write to {folder} ({error.strerror})", "set output.root") from error
    source = footage.clip.source
    try:
        files = apply_filter(
            baked.for_clip, source, Targets(folder, stem, f"{stem}_layer", source.name), footage.settings
        )
    except BaseException:
        path.unlink()
        raise
    return files | {"filter": path}
