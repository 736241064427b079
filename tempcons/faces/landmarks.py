"""Face and landmark detection in single frames.

A video may be rotated without metadata that says so, so detection can also try rotations by multiples of 90 degrees.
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
from tempcons.faces.track import Detection, match_detections
from tempcons.frames import Frames
from tempcons.runtime.progress import track
from tempcons.runtime.threads import in_threads
from tempcons.video.cuts import LIKELY, thumbnail, unmatched_fraction

log = logging.getLogger(__name__)

SHORT_SIDE = 432  # px that the short side of frames is scaled to before detection
MAX_SCALE = 3.0
# The detector runs on every third frame, and on the frames between only where faces appear, disappear or jump.
DETECTION_STRIDE = 3
# Small faces take most of the time, so all sizes are searched only in every twelfth frame. Between two of these, a face
# must be at least MIN_RELATIVE_SIZE times as large as the smallest one in them.
FULL_SEARCH_STRIDE = 12
MIN_RELATIVE_SIZE = 0.4
MIN_FACE_PX = 20  # px after scaling; MTCNN's own limit is 12
MTCNN_RECORD = {
    "name": "mtcnn",
    "kind": "detector",
    "licence": "MIT",
    "card": "https://github.com/timesler/facenet-pytorch",
}
FLIP_ORDER = [1, 0, 2, 4, 3]  # order of the five points after a left-right flip
UPRIGHT_SCORE = 0.999  # MTCNN reaches this score on upright faces; on rotated ones it stays below 0.995
PROBE_POSITIONS = (0.5, 0.2, 0.8)  # frames on which rotations are tried, as fractions of the clip's length
TURNS = (0, 1, 3, 2)  # counter-clockwise quarter turns, the most likely first

Detector = Callable[[np.ndarray, float], list[Detection]]
"""Maps an (H, W, 3) uint8 RGB frame and a minimum size in px to its upright faces; smaller faces may be missed."""


def detect_faces(detect: Detector, turn: str | int, frames: Frames) -> list[list[Detection]]:
    """Detect the faces of each frame, in the pixel coordinates of the unrotated frame.

    ``turn`` is the counter-clockwise rotation, in degrees, that makes the frames upright. "auto" searches for it if at
    least half of the frames have no upright face.
    """
    if turn != "auto":
        return _detect_all(partial(detect_turned, detect, int(turn) // 90), frames)
    detections = _detect_all(detect, frames)
    if sum(map(_is_upright, detections)) > len(detections) / 2:
        return detections
    probes = [frames.take(int(fraction * len(frames))) for fraction in PROBE_POSITIONS]
    attempts = ((quarters, detect_turned(detect, quarters, frame)) for quarters in TURNS for frame in probes)
    quarters = next((quarters for quarters, faces in attempts if _is_upright(faces)), 0)
    if not quarters:
        return detections
    message = "align: the video is rotated; its faces are upright after a turn by %d degrees"
    log.warning(f"{message}. If that's wrong, set align.turn=0", 90 * quarters)
    return _detect_all(partial(detect_turned, detect, quarters), frames)


def detect_turned(detect: Detector, quarters: int, frame: np.ndarray, smallest_px: float = 0.0) -> list[Detection]:
    """Detect faces after ``quarters`` counter-clockwise quarter turns, and map them back to the frame's pixels."""
    upright = np.ascontiguousarray(np.rot90(frame, quarters))
    before, after = ((np.array(image.shape[1::-1]) - 1) / 2 for image in (upright, frame))  # image centres

    def to_frame(points: np.ndarray) -> np.ndarray:
        points = points - before
        for _ in range(quarters):
            points = rot90(points)
        return points + after

    return [face.mapped(to_frame) for face in detect(upright, smallest_px)]


def _is_upright(faces: Sequence[Detection]) -> bool:
    return any(face.score >= UPRIGHT_SCORE for face in faces)


def _detect_all(detect: Detector, frames: Frames) -> list[list[Detection]]:
    """Detect faces in every third frame, and interpolate them between frames whose detections match unambiguously."""
    detections: dict[int, list[Detection]] = {}
    thumbnails: dict[int, np.ndarray] = {}
    fully_searched = sorted({*range(0, len(frames), FULL_SEARCH_STRIDE), len(frames) - 1})

    def detect_one(item: tuple[int, np.ndarray, float]) -> None:
        index, frame, smallest_px = item
        detections[index], thumbnails[index] = detect(frame, smallest_px), thumbnail(frame)

    def detect_frames(smallest_px: dict[int, float]) -> Iterator[None]:
        stream = frames.select(list(smallest_px)).stream()
        return in_threads(detect_one, zip(smallest_px, stream, smallest_px.values(), strict=True))

    def two_passes() -> Iterator[None]:
        yield from detect_frames(dict.fromkeys(fully_searched, 0.0))
        between: dict[int, float] = {}
        for first, last in pairwise(fully_searched):
            smallest_sides = [min((face.side for face in detections[index]), default=0.0) for index in (first, last)]
            between |= dict.fromkeys(
                range(first + DETECTION_STRIDE, last, DETECTION_STRIDE), MIN_RELATIVE_SIZE * min(smallest_sides)
            )
        yield from detect_frames(between)

    list(track(two_passes(), "finding the face", len({*range(0, len(frames), DETECTION_STRIDE), *fully_searched})))
    uncertain = []
    for first, last in pairwise(sorted(detections)):
        same_scene = unmatched_fraction(thumbnails[first], thumbnails[last]) < LIKELY
        pairs = match_detections(detections[first], detections[last]) if same_scene else None
        for index in range(first + 1, last):
            fraction = (index - first) / (last - first)
            if pairs is None:
                uncertain.append(index)
            else:
                detections[index] = [before.interpolate(after, fraction) for before, after in pairs]
    list(track(detect_frames(dict.fromkeys(uncertain, 0.0)), "detecting faces in uncertain frames", len(uncertain)))
    return [detections[index] for index in range(len(frames))]


class MtcnnDetector:
    """MTCNN's five landmarks, averaged over the frame and its mirror image.

    The average removes MTCNN's left-right bias and half of its noise. A face that isn't found in the mirror
    image keeps the points of the frame.

    Source: Zhang et al., "Joint Face Detection and Alignment using Multi-task Cascaded Convolutional
    Networks", 2016; weights of facenet-pytorch 2.5.3.
    """

    def __init__(self, device: torch.device) -> None:
        from facenet_pytorch import MTCNN  # it loads torchvision, which takes seconds

        self.network = MTCNN(keep_all=True, select_largest=False, min_face_size=MIN_FACE_PX, device=device).eval()

    def __call__(self, frame: np.ndarray, smallest_px: float = 0.0) -> list[Detection]:
        """Detect faces in an (H, W, 3) uint8 RGB frame, in its pixels; those below ``smallest_px`` may be missed."""
        scale = min(SHORT_SIDE / min(frame.shape[:2]), MAX_SCALE)
        method = cv2.INTER_CUBIC if scale > 1 else cv2.INTER_AREA
        scaled = cv2.resize(frame, None, fx=scale, fy=scale, interpolation=method)
        network, threads = copy.copy(self.network), torch.get_num_threads()
        # skip pyramid levels without changing the others
        while network.min_face_size / network.factor < scale * smallest_px:
            network.min_face_size /= network.factor
        torch.set_num_threads(1)  # MTCNN makes many tiny calls, which more threads slow down up to ten times
        try:
            detections = network.detect(np.stack([scaled, scaled[:, ::-1]]), landmarks=True)
        finally:
            torch.set_num_threads(threads)
        plain, mirror = (_to_detections(*image) for image in zip(*detections, strict=True))
        mirror = [face.mapped(lambda points: [scaled.shape[1] - 1, 0] + points * [-1, 1]) for face in mirror]
        # Map back to the frame; pixel centres are at integer coordinates in both images.
        return [
            _average_with_mirror(face, mirror).mapped(lambda points: (points + 0.5) / scale - 0.5) for face in plain
        ]


def _to_detections(boxes: np.ndarray | None, scores: np.ndarray, points: np.ndarray) -> list[Detection]:
    if boxes is None:
        return []
    rows = zip(boxes, scores, points, strict=True)
    return [Detection(np.asarray(b, float), float(s), np.asarray(p, float)) for b, s, p in rows]


def _average_with_mirror(detection: Detection, mirrored: Sequence[Detection]) -> Detection:
    """Average a detection with the nearest one in the mirror image, if that is the same face."""
    nearest = min(mirrored, key=detection.distance, default=None)
    if nearest is None or detection.distance(nearest) > 0.3 * detection.side:
        return detection
    box, points = (detection.box + nearest.box) / 2, (detection.points + nearest.points[FLIP_ORDER]) / 2
    return Detection(box, max(detection.score, nearest.score), points)
