"""Real frames, hands and objects for the head parser, labelled by SAM 2 (:mod:`.teacher`).

The prompts come from the mesh, the hand landmarks, the hair network and the packaged parser.
"""

from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

import cv2
import numpy as np
import yaml

from experiments.weights.classifier import read_faces
from experiments.weights.parser.labels import (
    CHEEKS_AND_NOSE,
    FACE_BRIGHTNESS,
    find_hands,
    predict_hair,
    predict_person,
    skin_likeness,
)
from experiments.weights.parser.teacher import Teacher, spread_points
from tempcons.base.arrays import resized_square
from tempcons.compositing.image_ops import disc
from tempcons.faces.head import MASK_PX
from tempcons.faces.masks.hands import finger_width, hand_mask
from tempcons.faces.masks.parsing import WideMasks, load_parser, parse
from tempcons.faces.raster import fill_polygon, silhouette
from tempcons.faces.template import load_template
from tempcons.faces.tracking.search import search_thoroughly
from tempcons.networks.lite import LiteNetwork
from tempcons.video.buffer import RgbBuffer
from tempcons.video.read import probe, read_pyav

PICTURES = Path(__file__).with_suffix(".yaml")
TEACHER_PX, STORED_PX = 512, 256
SIDE = 8.5  # eye distances; a little more than a wide crop


class LabelledFrames(NamedTuple):
    """N squares around a head, of ``STORED_PX``."""

    images: np.ndarray  # (N, S, S, 3) uint8
    meshes: np.ndarray  # (N, 468, 3) px
    masks: np.ndarray  # (N, S, S, C) uint8, in the order of the parser's classes; a hand is occluder and skin


def label_frames(data: Path, portraits: Path, hair: Path, split: str) -> LabelledFrames:
    """Label the "training" or "test" pictures of ``PICTURES``; ``data`` has the clips at any depth."""
    teacher = Teacher(TEACHER_PX)
    hair_network = LiteNetwork(hair.read_bytes())
    rows = []
    for entry, frame in _read_pictures(data, portraits, split):
        points = search_thoroughly(RgbBuffer(frame), 0, 0)[0].mesh.measurement.points
        size = np.array(frame.shape[1::-1])
        side = int(min(SIDE * load_template().pose_of(points).scale, *size))
        left, top = (points[:, :2].mean(0) - [0.5 * side, 0.45 * side]).clip(0, size - side).astype(int)
        square = frame[top : top + side, left : left + side]
        zoom = TEACHER_PX / side
        boxes = {
            kind: (np.reshape(entry.get(kind, []), (-1, 2, 2)) * size / 100 - [left, top]) * zoom
            for kind in ("hands", "objects", "headwear")
        }
        points = (points - [left, top, 0]) * zoom
        masks = _label(
            teacher, hair_network, resized_square(square, TEACHER_PX), points, boxes, entry.get("hair", True)
        )
        stored = np.dstack([resized_square(255 * mask, STORED_PX) for mask in masks]).astype(np.uint8)
        rows.append((resized_square(square, STORED_PX), points * STORED_PX / TEACHER_PX, stored))
    return LabelledFrames(*map(np.stack, zip(*rows, strict=True)))


def _read_pictures(data: Path, portraits: Path, split: str) -> Iterator[tuple[dict[str, Any], np.ndarray]]:
    images, rows = read_faces(portraits)
    numbers = [int(Path(row["file"]).stem) for row in rows]
    for entry in yaml.safe_load(PICTURES.read_bytes())[split]:
        if "frames" in entry:
            clip = probe(next(data.rglob(f"{entry['name']}.mp4")))
            yield from ((entry, frame) for frame in read_pyav(clip, entry["frames"]))
        else:
            yield entry, resized_square(images[numbers.index(entry["name"])].permute(1, 2, 0).numpy(), STORED_PX)


def _label(
    teacher: Teacher,
    hair_network: LiteNetwork,
    pixels: np.ndarray,
    points: np.ndarray,
    boxes: dict[str, np.ndarray],
    has_hair: bool,
) -> WideMasks:
    """Label a picture (S, S, 3) uint8 from front to back, given its mesh and boxes (K, 2, 2) in px."""
    shape = pixels.shape[:2]
    image = pixels / np.float32(255)
    outline = silhouette(points, shape)
    cheeks = fill_polygon(points[CHEEKS_AND_NOSE], shape) > 0.5
    image **= min(float(np.log(FACE_BRIGHTNESS) / np.log(image[cheeks].mean())), 1)
    teacher.set_image(image)
    small = resized_square(image, MASK_PX)
    nothing = np.zeros(shape, np.float32)
    rough = WideMasks(
        *(cv2.resize(mask, shape) for mask in cv2.split(parse(load_parser(len(WideMasks._fields)), 255 * small)))
    )
    between_eyes = points[[168], :2]

    def in_boxes(kind: str) -> np.ndarray:
        filled = (cv2.rectangle(nothing.copy(), low, high, 1, -1) for low, high in boxes[kind].astype(int))
        return np.max([nothing, *(teacher.refine(box, between_eyes, count=0) for box in filled)], axis=0)

    hands, objects, headwear = map(in_boxes, ("hands", "objects", "headwear"))
    for hand in [] if hands.any() else find_hands(pixels):
        skeleton = hand_mask(hand, len(pixels), finger_width(hand)) * cv2.dilate(silhouette(hand, shape), disc(41))
        column, row = between_eyes[0].astype(int)
        if not skeleton[row, column]:  # else the face was taken for a hand
            hands = np.maximum(hands, teacher.refine(skeleton, between_eyes))
    occluder = np.maximum(hands, objects)
    free = (1 - occluder) * (1 - headwear)
    not_hair = np.concatenate([spread_points(mask > 0.8, 2) for mask in (rough.face, rough.skin)])
    hair = free * teacher.refine(has_hair * free * cv2.resize(predict_hair(hair_network, small), shape), not_hair)
    person = teacher.refine(np.max([cv2.resize(predict_person(small), shape), hair, outline], 0), np.empty((0, 2)))
    free *= 1 - hair
    bare = np.maximum(outline, np.sqrt(rough.skin) * skin_likeness(image, cheeks)) * free * person
    skin = np.maximum(teacher.refine(bare, spread_points(hair > 0.5, 2)), bare > 0.7) * free
    face = outline * free
    background = free * (1 - np.max([person, skin, outline], 0))
    return WideMasks(face, hair, occluder, nothing, np.maximum(skin * (1 - outline), hands), headwear, background)
