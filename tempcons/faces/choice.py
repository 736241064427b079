"""The faces of a clip, and the person among them who is to be edited."""

import json
import logging
from collections.abc import Sequence
from pathlib import Path

import numpy as np

from tempcons.cache import write_json
from tempcons.context import Context
from tempcons.errors import ConfigError, InputError
from tempcons.faces.landmarks import MtcnnDetector, detect_faces
from tempcons.faces.people import Looks, check_certain, people_of
from tempcons.faces.settings import AlignConfig
from tempcons.faces.swaps import FacePictures, find_swaps
from tempcons.faces.track import Detection, Track, box_text, choose, link, prominence
from tempcons.family import Family
from tempcons.results import Clip
from tempcons.runtime.progress import track
from tempcons.runtime.threads import ahead
from tempcons.video.cuts import find_cuts, split_scenes

log = logging.getLogger(__name__)

LEAST = 0.1  # of the most prominent person; others are passers-by

Faces = list[list[Detection]]
"""All that were found in each frame."""


def find_scenes(clip: Clip, faces: Faces, config: AlignConfig, family: Family) -> list[range]:
    """Positions of each scene of the clip."""
    total = len(clip.frames)
    if not config.scene_cuts or total == 1:
        return [range(total)]
    pictures = FacePictures(faces)
    cuts = find_cuts(track(pictures.watch(ahead(clip.frames.stream())), "looking for cuts", total))
    pieces = [piece for scene in split_scenes(total, cuts) for piece in _pieces(faces, scene)]
    swaps = find_swaps(pictures, pieces, Looks(clip.frames, faces, family))
    scenes = split_scenes(total, sorted([*cuts, *swaps]))
    if len(scenes) > 1:
        starts = [int(clip.frame_ids[scene.start]) for scene in scenes[1:]]
        log.warning("align: %d scenes, each handled on its own; cuts before frames %s", len(scenes), starts)
    return scenes


def find_faces(clip: Clip, config: AlignConfig, context: Context) -> Faces:
    """All faces of each frame; cached, for several people are edited one after the other."""

    def make(folder: Path) -> None:
        faces = detect_faces(MtcnnDetector(context.family.device), config.turn, clip.frames)
        rows = [[(face.box.tolist(), face.score, face.points.tolist()) for face in some] for some in faces]
        write_json(folder / "faces.json", rows)

    folder = context.cache.get("faces", {"clip": clip.key, "turn": config.turn}, make)
    rows = json.loads((folder / "faces.json").read_text(encoding="utf-8"))
    return [[Detection(np.array(box), score, np.array(points)) for box, score, points in some] for some in rows]


def find_person(clip: Clip, faces: Faces, config: AlignConfig, scenes: Sequence[range], family: Family) -> Track:
    """The person that the user names, in the whole clip; without a name the most prominent one of each scene.

    Raises:
        InputError: no faces, or another person may be the one who is named.
        ConfigError: nobody is there, or two are alike and none is named.
    """
    pieces = [_pieces(faces, scene) for scene in scenes]
    every = [piece for scene in pieces for piece in scene]
    _check_any(faces)
    looks = Looks(clip.frames, faces, family)
    face = "0" if config.face == "all" else str(config.face)
    if config.face_box is None and not face.isdigit():
        per_scene = [people_of(scene, looks) for scene in pieces if scene]
        return {at: found for people in per_scene for at, found in choose(people, face).items()}
    people = people_of(every, looks)
    chosen = choose(people, face, config.face_box)
    if not chosen:
        boxes = ", ".join(map(box_text, people))
        raise ConfigError("align", f"no face at align.face_box={config.face_box}", f"there are faces at {boxes}")
    check_certain(chosen, [person for person in people if person is not chosen], looks, clip.frame_ids)
    return chosen


def count_people(clip: Clip, config: AlignConfig, context: Context) -> int:
    """How many people a clip shows, without passers-by: ``align.face`` from 0 on.

    Raises:
        InputError: nobody.
    """
    faces = find_faces(clip, config, context)
    _check_any(faces)
    scenes = find_scenes(clip, faces, config, context.family)
    pieces = [piece for scene in scenes for piece in _pieces(faces, scene)]
    shares = [prominence(person) for person in people_of(pieces, Looks(clip.frames, faces, context.family))]
    return sum(share > LEAST * max(shares) for share in shares)


def _check_any(faces: Faces) -> None:
    if not any(faces):
        raise InputError("align", "no face in any frame", "check the clip; the face must be seen from the front")


def _pieces(faces: Faces, scene: range) -> list[Track]:
    """Pieces of tracks in a scene."""
    pieces = link(faces[scene.start : scene.stop])
    return [{scene.start + at: face for at, face in piece.items()} for piece in pieces]
