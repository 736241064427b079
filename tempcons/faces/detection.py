"""MediaPipe's full-range face detector: boxes and five points, without PyTorch.

Source: Bazarevsky et al., "BlazeFace: Sub-millisecond Neural Face Detection on Mobile GPUs", 2019. The network is
Google's, Apache-2.0.
"""

from itertools import product

import cv2
import numpy as np

from tempcons.faces.crop import rot90
from tempcons.faces.track import Detection
from tempcons.video.buffer import FrameBuffer, Window, full_window
from tempcons.weights.lite import load_lite

WEIGHTS = "face-detector"
INPUT_PX, STRIDE_PX = 192, 4  # of the network, and between its anchors
SAME_FACE = 0.3  # intersection over union from which two boxes are merged
MOUTH_CORNER = 0.4  # eye distances from the mouth's middle, which is all that the network gives of it
ZOOMED_OUT = 2  # times the side of a second input: a face that fills the first is often missed, most of all in profile
TILES = 3  # along each side of a frame, overlapping by half, in which small faces are looked for


def detect(frame: FrameBuffer, window: Window | None = None, quarters: int = 0) -> list[Detection]:
    """Faces in a window of a frame, in px of the frame; those below a twentieth of its longer side are missed.

    Args:
        quarters: counter-clockwise quarter turns that set the faces upright.
    """
    return _merged(
        [face for zoom in (1, ZOOMED_OUT) for face in _candidates(frame, window or full_window(frame), quarters, zoom)]
    )


def detect_small(frame: FrameBuffer) -> list[Detection]:
    """Upright faces down to half the size that :func:`detect` finds, at five times its cost."""
    rows, columns = (
        [slice(tile * side // (TILES + 1), (tile + 2) * side // (TILES + 1)) for tile in range(TILES)]
        for side in frame.size
    )
    windows = [window for window in product(rows, columns) if all(part.stop > part.start for part in window)]
    return _merged([*detect(frame), *(face for window in windows for face in _candidates(frame, window))])


def _candidates(frame: FrameBuffer, window: Window, quarters: int = 0, zoom: int = 1) -> list[Detection]:
    """The network's boxes for a window in the middle of a square of ``zoom`` times its longer side."""
    rows, columns = window
    size = np.array([columns.stop - columns.start, rows.stop - rows.start])
    step = int(np.clip(zoom * size.max() // (2 * INPUT_PX), 1, size.min()))
    pixels = frame.read((rows, columns), step)
    height, width = pixels.shape[:2]
    side = zoom * max(height, width)
    top, left = (side - height) // 2, (side - width) // 2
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
    pairs, origin = offsets.reshape(-1, 2).astype(np.float64), (np.array([column, row]) + 0.5) * STRIDE_PX
    centre, left, right, nose, mouth = pairs[[0, 2, 3, 4, 5]] + origin
    corner = MOUTH_CORNER * (right - left)
    box = np.concatenate([centre - pairs[1] / 2, centre + pairs[1] / 2])
    return Detection(
        box, float(1 / (1 + np.exp(-logit))), np.stack([left, right, nose, mouth - corner, mouth + corner])
    )


def _merged(faces: list[Detection]) -> list[Detection]:
    """Weighted non-maximum suppression: the mean of each group of overlapping faces, the surest first."""
    rest, merged = sorted(faces, key=lambda face: -face.score), []
    while rest:
        best, overlaps = rest[0], [rest[0].overlap(face.box) for face in rest[1:]]
        group = [best, *(face for face, overlap in zip(rest[1:], overlaps, strict=True) if overlap > SAME_FACE)]
        rest = [face for face, overlap in zip(rest[1:], overlaps, strict=True) if overlap <= SAME_FACE]
        scores = [face.score for face in group]
        box, points = (np.average([getattr(face, name) for face in group], 0, scores) for name in ("box", "points"))
        merged.append(Detection(box, best.score, points))
    return merged
