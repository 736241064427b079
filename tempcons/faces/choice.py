"""Detect the faces of a clip, and select the person to edit."""

import json
import logging
from collections.abc import Sequence
from pathlib import Path

import numpy as np

from tempcons.cache import write_json
from tempcons.context import Context
from tempcons.errors import FaceChoiceError, NoFaceError
from tempcons.faces.landmarks import MtcnnDetector, detect_faces
from tempcons.faces.people import FaceEmbedder, check_unambiguous, group_by_identity
from tempcons.faces.settings import AlignConfig
from tempcons.faces.swaps import FaceThumbnails, find_swaps
from tempcons.faces.track import Detection, Track, choose, format_box, link, prominence
from tempcons.faces.tracking.stillness import LEFT_OUT, deformations, without_portraits
from tempcons.family import Family
from tempcons.results import Clip
from tempcons.runtime.progress import track
from tempcons.runtime.threads import read_ahead
from tempcons.video.buffer import RgbBuffer
from tempcons.video.cuts import find_cuts, split_scenes

log = logging.getLogger(__name__)

LEAST = 0.1  # minimum prominence relative to the most prominent person; anyone below it is a passer-by

Faces = list[list[Detection]]
"""The detections of each frame."""


def find_scenes(clip: Clip, faces: Faces, config: AlignConfig, family: Family) -> list[range]:
    """Split the clip at its cuts, and return the range of positions of each scene."""
    total = len(clip.frames)
    if not config.scene_cuts or total == 1:
        return [range(total)]
    thumbnails = FaceThumbnails(faces)
    cuts = find_cuts(track(thumbnails.collect(read_ahead(clip.frames.stream())), "looking for cuts", total))
    tracklets = [tracklet for scene in split_scenes(total, cuts) for tracklet in _link_scene(faces, scene)]
    swaps = find_swaps(thumbnails, tracklets, FaceEmbedder(clip.frames, faces, family))
    scenes = split_scenes(total, sorted([*cuts, *swaps]))
    if len(scenes) > 1:
        starts = [int(clip.frame_ids[scene.start]) for scene in scenes[1:]]
        log.warning("align: %d scenes, each handled on its own; cuts before frames %s", len(scenes), starts)
    return scenes


def find_faces(clip: Clip, config: AlignConfig, context: Context) -> Faces:
    """Detect all faces in each frame. The result is cached, because several people are edited in turn."""

    def make(folder: Path) -> None:
        faces = detect_faces(MtcnnDetector(context.family.device), config.turn, clip.frames)
        rows = [
            [(face.box.tolist(), face.score, face.points.tolist()) for face in frame_faces] for frame_faces in faces
        ]
        write_json(folder / "faces.json", rows)

    folder = context.cache.get("faces", {"clip": clip.key, "turn": config.turn}, make)
    rows = json.loads((folder / "faces.json").read_text(encoding="utf-8"))
    return [
        [Detection(np.array(box), score, np.array(points)) for box, score, points in frame_faces]
        for frame_faces in rows
    ]


def find_person(clip: Clip, faces: Faces, config: AlignConfig, scenes: Sequence[range], family: Family) -> Track:
    """Return the selected person's track through the clip; by default, that of each scene's most prominent face.

    Raises:
        InputError: there are no faces, or another person can't be told apart from the selected one.
        ConfigError: the selection matches nobody, or none was made and two faces are equally prominent.
    """
    tracklets = [_link_scene(faces, scene) for scene in scenes]
    all_tracklets = [tracklet for scene in tracklets for tracklet in scene]
    _check_has_faces(faces)
    embedder = FaceEmbedder(clip.frames, faces, family)
    face = "0" if config.face == "all" else str(config.face)
    if config.face_box is None and not face.isdigit():
        per_scene = [_living(group_by_identity(scene, embedder), clip) for scene in tracklets if scene]
        return {index: detection for people in per_scene for index, detection in choose(people, face).items()}
    people = group_by_identity(all_tracklets, embedder)
    chosen = choose(people, face, config.face_box)
    if not chosen:
        boxes = ", ".join(map(format_box, people))
        raise FaceChoiceError("align", f"no face at align.face_box={config.face_box}", f"there are faces at {boxes}")
    check_unambiguous(chosen, [person for person in people if person is not chosen], embedder, clip.frame_ids)
    return chosen


def count_people(clip: Clip, config: AlignConfig, context: Context) -> int:
    """Count the people in a clip, except passers-by; ``align.face`` numbers them from 0.

    Raises:
        InputError: there are no faces.
    """
    faces = find_faces(clip, config, context)
    _check_has_faces(faces)
    scenes = find_scenes(clip, faces, config, context.family)
    tracklets = [tracklet for scene in scenes for tracklet in _link_scene(faces, scene)]
    people = group_by_identity(tracklets, FaceEmbedder(clip.frames, faces, context.family))
    prominences = [prominence(person) for person in people]
    return sum(value > LEAST * max(prominences) for value in prominences)


def _living(people: list[Track], clip: Clip) -> list[Track]:
    """Leave out the portraits on the wall among the people of a scene, unless they are all that it has."""
    watched = [person for person in people if prominence(person) > LEAST * max(map(prominence, people))]
    if len(watched) < 2:
        return people
    amounts = []
    for person in watched:
        starts = [sorted(person)[len(person) * third // 3] for third in range(3)]  # a listener keeps still for a while
        parts = {start: clip.frames.select(range(start, max(person) + 1)) for start in starts}
        amounts.append(
            max(deformations([person[start]], map(RgbBuffer, part.stream()))[0] for start, part in parts.items())
        )
    alive = without_portraits(amounts)
    for portrait in (person for index, person in enumerate(watched) if index not in alive):
        log.info(LEFT_OUT, format_box(portrait))
    return [watched[index] for index in alive]


def _check_has_faces(faces: Faces) -> None:
    if not any(faces):
        raise NoFaceError("align", "no face in any frame", "check the clip; the face must be seen from the front")


def _link_scene(faces: Faces, scene: range) -> list[Track]:
    """Link a scene's detections into tracklets, which are keyed by position in the clip."""
    tracklets = link(faces[scene.start : scene.stop])
    return [{scene.start + index: face for index, face in tracklet.items()} for tracklet in tracklets]
