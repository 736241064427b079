"""What a video keeps of the person's motion. A face that moves less flickers less, so E_warp alone would reward that.

- ``followed``: the part of the source's motion in the face that the video has too, without the head's shift. It is the
  slope of a regression between their flows. These are Farneback's, which no stage optimises.
- ``lip_motion``: the standard deviation of the mouth's opening, relative to the source's.
- ``blinks``: how far the lids close where the source's eyes are closed; 1 is as far as there. Drawn eyes can fool the
  network that reads them.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence

import cv2
import numpy as np

from tempcons.base.arrays import luma
from tempcons.base.cache import Cache
from tempcons.base.frames import Frames
from tempcons.base.runtime.threads import in_threads
from tempcons.consistency.metrics.evaluate import Value
from tempcons.consistency.metrics.ewarp import safe_ratio
from tempcons.faces import mesh
from tempcons.faces.crop import crop_face
from tempcons.faces.geometry import Geometry
from tempcons.faces.lids import refine_lids
from tempcons.faces.openings import OPEN_PERCENTILE, closed_eyes, lid_gaps
from tempcons.faces.region import rectangle
from tempcons.networks.flow import FarnebackFlow

KEPT_MOTION = ("followed", "lip_motion", "blinks")
SIZE = 256  # the side in px at which motion and blinks are measured
FACE = (0.31, 0.86), (0.27, 0.73)  # rows and columns of an aligned crop, as fractions of its side
OPEN_FRAMES = 24  # the usual gap of a video's lids is read from about this many frames
MIN_LIP_STD = 0.002  # lips are compared only if the mouth's opening varies more than this, in face heights


class AlignedCrops:
    """Collects the aligned crops of a streamed video of full frames, given their quads (T, 4, 2)."""

    def __init__(self, quads: np.ndarray) -> None:
        self.quads = quads
        self.crops: list[np.ndarray] = []

    def watch(self, frames: Iterable[np.ndarray]) -> Iterator[np.ndarray]:
        """Keep the crop of each frame (H, W, 3) uint8, and yield the frame."""
        for frame, quad in zip(frames, self.quads, strict=True):
            self.crops.append(crop_face(frame, quad, SIZE))
            yield frame

    def frames(self) -> Frames:
        """Return the crops so far."""
        return Frames(np.stack(self.crops))


def cached_kept_motion(
    videos: Mapping[str, Frames], source: Frames, geometry: Geometry, pairs: Sequence[tuple[int, int]], cache: Cache
) -> dict[str, dict[str, Value]]:
    """Return :func:`kept_motion`, from the cache if it is there."""
    depends = {"kept_motion": videos, "source": source, "geometry": geometry, "pairs": pairs}
    return cache.info(cache.get("metrics", depends, lambda _: kept_motion(videos, source, geometry, pairs)))


def kept_motion(
    videos: Mapping[str, Frames], source: Frames, geometry: Geometry, pairs: Sequence[tuple[int, int]]
) -> dict[str, dict[str, Value]]:
    """Return the ``KEPT_MOTION`` of aligned videos by name; None if the source doesn't move, speak or blink.

    Args:
        geometry: the geometry of the source's frames.
        pairs: indices of neighbouring frames.
    """
    kept = followed_and_blinks(videos, source, geometry, pairs)
    real = _mouth_gaps(source, geometry)
    for name, frames in videos.items():
        kept[name]["lip_motion"] = lip_motion(real if frames is source else _mouth_gaps(frames, geometry), real)
    return kept


def followed_and_blinks(
    videos: Mapping[str, Frames], source: Frames, geometry: Geometry, pairs: Sequence[tuple[int, int]]
) -> dict[str, dict[str, Value]]:
    """Like :func:`kept_motion`, without the lips."""

    def products(pair: tuple[int, int]) -> np.ndarray:
        real = _face_flow(source, pair)
        flows = [real if frames is source else _face_flow(frames, pair) for frames in videos.values()]
        return np.array([flow @ real for flow in (real, *flows)])  # one matrix would round each row differently

    own, *shared = sum(in_threads(products, pairs), np.zeros(1 + len(videos))).tolist()
    closed = closed_eyes(lid_gaps(geometry.points))
    depth = _blink_depth(source, geometry, closed)
    depths = [depth if frames is source else _blink_depth(frames, geometry, closed) for frames in videos.values()]
    return {
        name: {"followed": safe_ratio(product, own), "blinks": safe_ratio(own_depth, depth)}
        for name, product, own_depth in zip(videos, shared, depths, strict=True)
    }


def lip_motion(gaps: np.ndarray, source_gaps: np.ndarray) -> Value:
    """Return how much a mouth's openings (T,) vary, relative to the source's; None if those hardly do."""
    return float(gaps.std() / source_gaps.std()) if source_gaps.std() > MIN_LIP_STD else None


def _mouth_gaps(frames: Frames, geometry: Geometry) -> np.ndarray:
    """Return the mouth's opening (T,) in face heights."""

    def points_of(index: int) -> np.ndarray:
        image = _read(frames, index)
        # The source's window follows the source's chin, which would show as motion. So the mesh gets its own.
        rough, _ = mesh.predict(image, mesh.face_window(geometry.in_crop(index, SIZE)))
        return mesh.predict(image, mesh.face_window(rough))[0]

    return mesh.opening(np.stack(list(in_threads(points_of, range(len(frames))))), mesh.INNER_LIPS)


def _face_flow(frames: Frames, pair: tuple[int, int]) -> np.ndarray:
    greys = (luma(_read(frames, index)) for index in pair)
    flow = FarnebackFlow().estimate(*greys)[rectangle(FACE, SIZE)]
    return (flow - flow.mean((0, 1))).ravel()


def _blink_depth(frames: Frames, geometry: Geometry, closed: np.ndarray) -> Value:
    """Return by which fraction of their usual gap a video's lids close in the frames where ``closed`` (T,) is set."""
    if not closed.any():
        return None

    def gaps(indices: np.ndarray) -> np.ndarray:
        return lid_gaps(np.stack([refine_lids(_read(frames, i), geometry.in_crop(i, SIZE)) for i in indices.tolist()]))

    others = np.flatnonzero(~closed)
    usual = np.percentile(gaps(others[:: max(1, len(others) // OPEN_FRAMES)]), OPEN_PERCENTILE)
    return float(1 - gaps(np.flatnonzero(closed)).mean() / usual)


def _read(frames: Frames, index: int) -> np.ndarray:
    return cv2.resize(frames.take(index), (SIZE, SIZE), interpolation=cv2.INTER_AREA)
