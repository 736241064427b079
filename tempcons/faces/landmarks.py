"""Faces and their landmarks in single frames.

Pictures may lie on their side without a flag that says so: faces are looked for in them after quarter turns too.
"""

import copy
import logging
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from itertools import pairwise

import cv2
import numpy as np
import torch

from tempcons.faces.crop import rot90
from tempcons.faces.track import Detection, follow
from tempcons.frames import Frames
from tempcons.runtime.progress import track
from tempcons.runtime.threads import in_threads
from tempcons.video.cuts import LIKELY, new_share, thumbnail

log = logging.getLogger(__name__)

SHORT_SIDE = 432  # px that the short side of frames is scaled to before detection
LARGEST_SCALE = 3.0
EVERY = 3  # frame is looked at; the others where faces come, go or leap
SEARCHED = 12  # likewise for faces of any size; between them for those that are at least
OF_SMALLEST = 0.4  # times as large as the smallest there: small ones take most of the time
SMALLEST_FACE = 20  # px after scaling; MTCNN's own limit is 12
MTCNN_RECORD = {
    "name": "mtcnn",
    "kind": "detector",
    "licence": "MIT",
    "card": "https://github.com/timesler/facenet-pytorch",
}
MIRRORED = [1, 0, 2, 4, 3]  # order of the five points after a left-right flip
SURE = 0.999  # MTCNN's score of upright faces; of others it is below 0.995
TRIED = (0.5, 0.2, 0.8)  # places in the clip
TURNS = (0, 1, 3, 2)  # quarters, counter-clockwise; the likely ones first

Detector = Callable[[np.ndarray, float], list[Detection]]
"""The upright faces in an (H, W, 3) uint8 RGB frame, in its pixels; those of fewer px than given may be missing."""


def detect_faces(detect: Detector, turn: str | int, frames: Frames) -> list[list[Detection]]:
    """Faces of each frame, in its pixels as it lies; ``turn`` sets it upright, in degrees, counter-clockwise.

    "auto" looks for them where upright faces are missing from half of the frames.
    """
    if turn != "auto":
        return _detect_all(partial(detect_turned, detect, int(turn) // 90), frames)
    found = _detect_all(detect, frames)
    if sum(map(_is_upright, found)) > len(found) / 2:
        return found
    some = [frames.take(int(place * len(frames))) for place in TRIED]
    tried = ((quarters, detect_turned(detect, quarters, frame)) for quarters in TURNS for frame in some)
    quarters = next((quarters for quarters, faces in tried if _is_upright(faces)), 0)
    if not quarters:
        return found
    message = "align: the picture lies on its side; its faces are upright after a turn by %d degrees"
    log.warning(f"{message}. If that's wrong, set align.turn=0", 90 * quarters)
    return _detect_all(partial(detect_turned, detect, quarters), frames)


def detect_turned(detect: Detector, quarters: int, frame: np.ndarray, smallest_px: float = 0.0) -> list[Detection]:
    """Faces of a frame that ``quarters`` counter-clockwise turns set upright, in its pixels as it lies."""
    upright = np.ascontiguousarray(np.rot90(frame, quarters))
    before, after = ((np.array(image.shape[1::-1]) - 1) / 2 for image in (upright, frame))  # their middles

    def as_it_lies(points: np.ndarray) -> np.ndarray:
        points = points - before
        for _ in range(quarters):
            points = rot90(points)
        return points + after

    return [face.mapped(as_it_lies) for face in detect(upright, smallest_px)]


def _is_upright(faces: Sequence[Detection]) -> bool:
    return any(face.score >= SURE for face in faces)


def _detect_all(detect: Detector, frames: Frames) -> list[list[Detection]]:
    """Faces of each frame: those of every third are followed to the frames between, where that is certain."""
    found: dict[int, list[Detection]] = {}
    thumbnails: dict[int, np.ndarray] = {}
    searched = sorted({*range(0, len(frames), SEARCHED), len(frames) - 1})

    def look(one: tuple[int, np.ndarray, float]) -> None:
        at, frame, smallest_px = one
        found[at], thumbnails[at] = detect(frame, smallest_px), thumbnail(frame)

    def look_at(smallest_px: dict[int, float]) -> Iterator[None]:
        some = frames.only(list(smallest_px)).stream()
        return in_threads(look, zip(smallest_px, some, smallest_px.values(), strict=True))

    def both_rounds() -> Iterator[None]:
        yield from look_at(dict.fromkeys(searched, 0.0))
        between: dict[int, float] = {}
        for first, last in pairwise(searched):
            known = [min((face.side for face in found[at]), default=0.0) for at in (first, last)]
            between |= dict.fromkeys(range(first + EVERY, last, EVERY), OF_SMALLEST * min(known))
        yield from look_at(between)

    list(track(both_rounds(), "finding the face", len({*range(0, len(frames), EVERY), *searched})))
    unsure = []
    for first, last in pairwise(sorted(found)):
        pairs = follow(found[first], found[last]) if new_share(thumbnails[first], thumbnails[last]) < LIKELY else None
        for at in range(first + 1, last):
            share = (at - first) / (last - first)
            if pairs is None:
                unsure.append(at)
            else:
                found[at] = [before.towards(after, share) for before, after in pairs]
    list(track(look_at(dict.fromkeys(unsure, 0.0)), "looking where faces come and go", len(unsure)))
    return [found[at] for at in range(len(frames))]


class MtcnnDetector:
    """MTCNN's five points, averaged over the frame and its mirror image.

    The average removes MTCNN's left-right bias and half of its noise. A face that isn't found in the mirror
    image keeps the points of the frame.

    Source: Zhang et al., "Joint Face Detection and Alignment using Multi-task Cascaded Convolutional
    Networks", 2016; weights of facenet-pytorch 2.5.3.
    """

    def __init__(self, device: torch.device) -> None:
        from facenet_pytorch import MTCNN  # it loads torchvision, which takes seconds

        self.network = MTCNN(keep_all=True, select_largest=False, min_face_size=SMALLEST_FACE, device=device).eval()

    def __call__(self, frame: np.ndarray, smallest_px: float = 0.0) -> list[Detection]:
        """Faces in an (H, W, 3) uint8 RGB frame, in its pixels; those below ``smallest_px`` may be missing."""
        scale = min(SHORT_SIDE / min(frame.shape[:2]), LARGEST_SCALE)
        method = cv2.INTER_CUBIC if scale > 1 else cv2.INTER_AREA
        scaled = cv2.resize(frame, None, fx=scale, fy=scale, interpolation=method)
        network, threads = copy.copy(self.network), torch.get_num_threads()
        while network.min_face_size / network.factor < scale * smallest_px:  # the other scales stay the same
            network.min_face_size /= network.factor
        torch.set_num_threads(1)  # MTCNN makes many tiny calls, which more threads slow down up to ten times
        try:
            found = network.detect(np.stack([scaled, scaled[:, ::-1]]), landmarks=True)
        finally:
            torch.set_num_threads(threads)
        plain, mirror = (_detections(*image) for image in zip(*found, strict=True))
        mirror = [face.mapped(lambda points: [scaled.shape[1] - 1, 0] + points * [-1, 1]) for face in mirror]
        # Back to the pixels of the frame; pixel centres are at whole numbers in both.
        return [_average(face, mirror).mapped(lambda points: (points + 0.5) / scale - 0.5) for face in plain]


def _detections(boxes: np.ndarray | None, scores: np.ndarray, points: np.ndarray) -> list[Detection]:
    if boxes is None:
        return []
    rows = zip(boxes, scores, points, strict=True)
    return [Detection(np.asarray(b, float), float(s), np.asarray(p, float)) for b, s, p in rows]


def _average(detection: Detection, mirrored: Sequence[Detection]) -> Detection:
    """Mean with the nearest detection of the mirror image, if that is the same face."""
    near = min(mirrored, key=detection.distance, default=None)
    if near is None or detection.distance(near) > 0.3 * detection.side:
        return detection
    box, points = (detection.box + near.box) / 2, (detection.points + near.points[MIRRORED]) / 2
    return Detection(box, max(detection.score, near.score), points)
