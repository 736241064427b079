"""MediaPipe's full-range face detector: boxes and five points, without PyTorch.

Source: Bazarevsky et al., "BlazeFace: Sub-millisecond Neural Face Detection on Mobile GPUs", 2019. The network is
Google's, Apache-2.0.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from itertools import product

import cv2
import numpy as np

from tempcons.faces.crop import rot90
from tempcons.networks.lite import load_lite
from tempcons.video.buffer import FrameBuffer, Window, full_window

WEIGHTS = "face-detector"
INPUT_PX = 192  # side of the network's input
STRIDE_PX = 4  # distance between the network's anchors
MERGE_IOU = 0.3  # boxes with a larger intersection over union are merged
# The distance from the mouth's centre to its corners, in eye distances. The network predicts only the centre.
MOUTH_CORNER = 0.4
# A second pass zooms out by this factor, because a face that fills the input is often missed, especially in
# profile.
ZOOM_OUT = 2
TILES = 3  # tiles per side of the frame in the search for small faces; they overlap by half


@dataclass(frozen=True)
class Detection:
    """One face in one frame, in the frame's pixels, with pixel centres at integer coordinates."""

    box: np.ndarray  # (4,) left, top, right, bottom
    score: float  # confidence in [0, 1]
    # (K, 2), x first; five points: left eye, right eye, nose, left and right mouth corner, left and right as seen in
    # the image
    points: np.ndarray

    @property
    def centre(self) -> np.ndarray:
        return (self.box[:2] + self.box[2:]) / 2

    @property
    def side(self) -> float:
        """The geometric mean of the box's width and height, in px."""
        return float(np.sqrt(np.prod(np.maximum(self.box[2:] - self.box[:2], 0))))

    def overlap(self, box: Sequence[float] | np.ndarray) -> float:
        """Return the intersection over union with a box: left, top, right, bottom."""
        box = np.asarray(box)
        intersection = np.prod((np.minimum(self.box[2:], box[2:]) - np.maximum(self.box[:2], box[:2])).clip(0))
        return float(intersection / max(self.side**2 + np.prod(box[2:] - box[:2]) - intersection, 1e-9))

    def mapped(self, transform: Callable[[np.ndarray], np.ndarray]) -> Detection:
        """Return the detection after ``transform``, which rotates, mirrors or scales points (..., 2)."""
        corners = transform(self.box.reshape(2, 2))
        return Detection(np.concatenate([corners.min(0), corners.max(0)]), self.score, transform(self.points))

    def __str__(self) -> str:
        """The box as a value for ``align.face_box``."""
        return f"[{','.join(str(round(float(edge))) for edge in self.box)}]"

    @classmethod
    def around(cls, points: np.ndarray) -> Detection:
        """Return the bounding box of a mesh (468, 3)."""
        return cls(np.concatenate([points[:, :2].min(0), points[:, :2].max(0)]), 1.0, points[:, :2])


def detect(frame: FrameBuffer, window: Window | None = None, quarters: int = 0) -> list[Detection]:
    """Detect faces in a window of a frame, in frame pixels. Faces below 1/20 of its longer side are missed.

    Args:
        quarters: counter-clockwise quarter turns that make the faces upright.
    """
    window = window or full_window(frame)
    return _merge_overlapping([face for zoom in (1, ZOOM_OUT) for face in _run_detector(frame, window, quarters, zoom)])


def detect_small(frame: FrameBuffer) -> list[Detection]:
    """Detect upright faces down to half the size that :func:`detect` finds, at five times its cost."""
    rows, columns = (
        [slice(tile * side // (TILES + 1), (tile + 2) * side // (TILES + 1)) for tile in range(TILES)]
        for side in frame.size
    )
    windows = [window for window in product(rows, columns) if all(part.stop > part.start for part in window)]
    return _merge_overlapping([*detect(frame), *(face for window in windows for face in _run_detector(frame, window))])


def _run_detector(frame: FrameBuffer, window: Window, quarters: int = 0, zoom: int = 1) -> list[Detection]:
    """Return the raw detections for a window, which is centred in a square of ``zoom`` times its longer side."""
    rows, columns = window
    size = np.array([columns.stop - columns.start, rows.stop - rows.start])
    step = int(np.clip(zoom * size.max() // (2 * INPUT_PX), 1, size.min()))
    pixels = frame.read((rows, columns), step)
    height, width = pixels.shape[:2]
    side = zoom * max(height, width)
    top = (side - height) // 2
    left = (side - width) // 2
    square = cv2.copyMakeBorder(pixels, top, side - height - top, left, side - width - left, cv2.BORDER_CONSTANT)
    image = np.rot90(cv2.resize(square, (INPUT_PX, INPUT_PX), interpolation=cv2.INTER_AREA), quarters)
    logits, offsets = sorted(load_lite(WEIGHTS)(image / np.float32(127.5) - 1), key=np.size)

    def to_frame(points: np.ndarray) -> np.ndarray:
        points = points - INPUT_PX / 2
        for _ in range(quarters):
            points = rot90(points)
        return ((points / INPUT_PX + 0.5) * side - [left, top]) * step + [columns.start - 0.5, rows.start - 0.5]

    anchors = np.flatnonzero(logits[:, 0] > 0).tolist()
    return [_decode(anchor, logits[anchor, 0], offsets[anchor]).mapped(to_frame) for anchor in anchors]


def _decode(anchor: int, logit: float, offsets: np.ndarray) -> Detection:
    row, column = divmod(anchor, INPUT_PX // STRIDE_PX)
    pairs = offsets.reshape(-1, 2).astype(np.float64)
    origin = (np.array([column, row]) + 0.5) * STRIDE_PX
    centre, left, right, nose, mouth = pairs[[0, 2, 3, 4, 5]] + origin
    corner = MOUTH_CORNER * (right - left)
    box = np.concatenate([centre - pairs[1] / 2, centre + pairs[1] / 2])
    score = float(1 / (1 + np.exp(-logit)))
    return Detection(box, score, np.stack([left, right, nose, mouth - corner, mouth + corner]))


def _merge_overlapping(faces: list[Detection]) -> list[Detection]:
    """Apply weighted non-maximum suppression: average each group of overlapping faces, highest score first."""
    remaining = sorted(faces, key=lambda face: -face.score)
    merged = []
    while remaining:
        best = remaining[0]
        overlaps = [remaining[0].overlap(face.box) for face in remaining[1:]]
        group = [best, *(face for face, overlap in zip(remaining[1:], overlaps, strict=True) if overlap > MERGE_IOU)]
        remaining = [face for face, overlap in zip(remaining[1:], overlaps, strict=True) if overlap <= MERGE_IOU]
        scores = [face.score for face in group]
        box = np.average([face.box for face in group], 0, scores)
        points = np.average([face.points for face in group], 0, scores)
        merged.append(Detection(box, best.score, points))
    return merged
