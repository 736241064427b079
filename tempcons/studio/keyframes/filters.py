"""Bake edited pictures of a clip into filters: one for each painted person, or one that restyles the whole frame."""

import logging
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from itertools import combinations
from pathlib import Path
from typing import NamedTuple

from tempcons.compositing.layer import Layer
from tempcons.errors import InputError, first_few
from tempcons.faces.masks.choice import tracking_weights
from tempcons.faces.tracking.appearance import SAME_PERSON, similarity_in_any_light
from tempcons.faces.tracking.selection import PersonChoice
from tempcons.faces.tracking.tracker import Tracker
from tempcons.networks.weights.registry import entry
from tempcons.studio.filters.filter import Filter
from tempcons.studio.filters.portrait.coverage import Coverage
from tempcons.studio.filters.portrait.layer import Portrait
from tempcons.studio.filters.portrait.restyled import Restyled
from tempcons.studio.filters.portrait.restyled_frames import RestyledFrames
from tempcons.studio.filters.portrait.sprite import Sprite
from tempcons.studio.filters.stored_layers import decode_layer, encode_layer
from tempcons.studio.keyframes.bake import bake_paint
from tempcons.studio.keyframes.edge_matching import find_restyled_frame
from tempcons.studio.keyframes.footage import Footage
from tempcons.studio.keyframes.frame_lookup import match_pictures, not_a_frame
from tempcons.studio.keyframes.keyframe import Keyframe
from tempcons.studio.keyframes.matched_picture import MatchedPicture, with_heads
from tempcons.studio.keyframes.matching import MAX_PARTIAL_MISMATCH
from tempcons.studio.keyframes.picture import Picture
from tempcons.studio.keyframes.settings import PaintSettings
from tempcons.studio.keyframes.sprites import bake_sprites
from tempcons.video.images import source_profile

log = logging.getLogger(__name__)

NAME = "painted"
TEMPLATE_LICENCE = {"face-template": "Apache-2.0"}  # from assets/template.md
PLATE_FRAMES = 8  # this many frames are searched for the background that an edit uncovers


class PaintedKeyframe(NamedTuple):
    """One person in one picture."""

    frame_id: int
    keyframe: Keyframe
    sprites: list[Sprite]
    worn: list[Sprite]  # the sprites that also fit other takes of the person


class RestyledKeyframe(NamedTuple):
    """One picture that is restyled as a whole."""

    frame_id: int
    restyled: Restyled


@dataclass(frozen=True)
class Baked:
    """Edited pictures as filters; the fields without a comment are those of :class:`.run.Painted`."""

    filter: Filter  # the filter for other takes; if several people are painted, it has the first one's paint
    frame_ids: tuple[int, ...]
    person: PersonChoice  # selects the people who were edited
    for_clip: Filter  # the filter with the complete edit, which fits only this clip
    coverage: Coverage  # how well the keyframes cover each frame; it is filled in while the clip is rendered
    keyframes: Sequence[PaintedKeyframe | RestyledKeyframe]  # the keyframes that ``for_clip`` is made of
    left_out: tuple[str, ...] = ()
    clip_only: tuple[str, ...] = ()
    # If people must be told apart, this holds the clip's filter for each painted person, by their number in the
    # tracker.
    by_person: Mapping[int, Filter] = field(default_factory=dict)


def bake_pictures(
    footage: Footage, paths: Sequence[Path], settings: PaintSettings, earlier: Baked | None = None
) -> Baked:
    """Bake pictures into filters, without writing anything. If one of them is restyled, all are taken to be.

    Args:
        earlier: its keyframes of other frames are kept, as those of the first painted person.

    Raises:
        TempconsError: a picture can't be read, isn't a frame of the clip, shows another face, or edits nobody.
    """
    profile = source_profile(footage.clip.source)
    known: list[int | None] = [footage.position_of(frame) for frame in settings.frames] or [None] * len(paths)
    matches = match_pictures(footage, [Picture.read(path, profile) for path in paths], known)
    pictures, tracker = with_heads(footage, matches)
    before = earlier.keyframes if earlier else []
    painted = [baked for baked in before if isinstance(baked, PaintedKeyframe)]
    restyled = [baked for baked in before if isinstance(baked, RestyledKeyframe)]
    is_restyled = settings.restyled
    if is_restyled is None:
        is_restyled = bool(restyled) or any(
            not matched.picture.is_layer and matched.change.is_restyled for matched in pictures
        )
    if not is_restyled:
        for matched, position in zip(pictures, known, strict=True):
            if not matched.match.is_found:
                raise not_a_frame(footage, matched.picture, position)
        return _bake_paint(footage, pictures, tracker, painted)
    for index, ((picture, match), position) in enumerate(zip(matches, known, strict=True)):
        # Edges register a restyled picture better than its detail does.
        if match.is_found and match.mismatch > MAX_PARTIAL_MISMATCH:
            matches[index] = picture, find_restyled_frame(footage, picture.pixels, position, match) or match
    if any(matched.match is not match for matched, (_, match) in zip(pictures, matches, strict=True)):
        pictures, tracker = with_heads(footage, matches)
    frame_ids = tuple(matched.frame_id for matched in pictures)
    kept = [baked for baked in restyled if baked.frame_id not in frame_ids]
    if any(baked.frame_id not in frame_ids for baked in painted):
        raise InputError("paint", f"{paths[0]} is restyled as a whole, unlike the other keyframes", "remove those")
    keyframes = kept + [RestyledKeyframe(matched.frame_id, matched.as_restyled()) for matched in pictures]
    layer = RestyledFrames.of([baked.restyled for baked in keyframes])
    portable = decode_layer(*encode_layer(layer))
    return Baked(_filter(portable), frame_ids, tracker.choice, _filter(layer), layer.coverage, keyframes)


def _bake_paint(
    footage: Footage, pictures: list[MatchedPicture], tracker: Tracker, earlier: list[PaintedKeyframe]
) -> Baked:
    frame_ids = tuple(matched.frame_id for matched in pictures)
    people = dict[int, list[PaintedKeyframe]]()
    left_out = []
    clip_only = []
    for matched in pictures:
        keyframes, locations = matched.as_paint()
        left_out += [f"{matched.picture.path.name}: {location}" for location in locations]
        for person, keyframe in keyframes.items():
            sprites, portable, lacking = bake_sprites(keyframe, footage.sample_frames(count=PLATE_FRAMES))
            people.setdefault(person, []).append(PaintedKeyframe(matched.frame_id, keyframe, sprites, portable))
            clip_only += [f"{matched.picture.path.name}: {location}" for location in lacking]
            keyframe.release()
    if clip_only:
        log.info("paint: the filter lacks what belongs to this clip alone: %s", first_few(clip_only))
    choice = tracker.choice
    is_one = tracker.choice.is_named or _is_one_person(list(people), pictures, tracker)
    # Select the person by appearance, because their number may change when the light does.
    if is_one and not choice.is_named:
        views = zip(tracker.people, tracker.appearances, strict=True)
        choice = PersonChoice(appearances=tuple(appearance for person, appearance in views if person in people))
    groups = [[baked for group in people.values() for baked in group]] if is_one else list(people.values())
    groups[0][:0] = [baked for baked in earlier if baked.frame_id not in frame_ids]
    coverage = Coverage()
    portables, filters = zip(*(_paint_filters(group, coverage) for group in groups), strict=True)
    if len(groups) > 1:
        log.info("paint: each of %d people keeps their own paint; the filter has the first one's", len(groups))
    by_person = {} if is_one else dict(zip(people, filters, strict=True))
    places = tuple(left_out), tuple(clip_only)
    return Baked(portables[0], frame_ids, choice, filters[0], coverage, groups[0], *places, by_person)


def _is_one_person(painted: list[int], pictures: list[MatchedPicture], tracker: Tracker) -> bool:
    """Return whether the painted people look the same, and are beside nobody else who does."""
    appearances = dict(zip(tracker.people, tracker.appearances, strict=True))

    def is_alike(pair: tuple[int, int]) -> bool:
        return similarity_in_any_light(appearances[pair[0]], appearances[pair[1]]) > SAME_PERSON

    together = (pair for matched in pictures for pair in combinations(matched.heads, 2) if set(pair) & set(painted))
    return all(map(is_alike, combinations(painted, 2))) and not any(map(is_alike, together))


def _paint_filters(keyframes: list[PaintedKeyframe], coverage: Coverage) -> tuple[Filter, Filter]:
    """Return one person's filter for other takes, and that for this clip."""
    # Encode and decode the paint, so that the saved file reproduces it exactly.
    on_face = decode_layer(*encode_layer(bake_paint([baked.keyframe for baked in keyframes])))
    worn = tuple(sprite for baked in keyframes for sprite in baked.worn)
    whole = Portrait(tuple(sprite for baked in keyframes for sprite in baked.sprites), worn, coverage=coverage)
    portable = _filter(Portrait(worn, worn), on_face) if worn else _filter(on_face)
    for_clip = _filter(whole, on_face) if whole.sprites else _filter(on_face)
    return portable, for_clip


def _filter(*layers: Layer) -> Filter:
    licences = {name: entry(name).licence for name in tracking_weights(commercial_use=True)} | TEMPLATE_LICENCE
    return Filter(NAME, layers, licences, commercial_use=True)
