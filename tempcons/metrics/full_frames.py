"""Metrics of the face in full frames, at the source's own resolution, while the frames stream by."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence

import cv2
import numpy as np
import torch

from tempcons.frames import to_images
from tempcons.metrics.evaluate import LONG_STEP, reduced_size
from tempcons.metrics.ewarp import NanMean, WarpError, running_mean, safe_ratio
from tempcons.metrics.quality import sharpness
from tempcons.networks.flow import FlowNetwork
from tempcons.warp import visible_xu

FACE_SHARE = 0.7  # of the side of the crop
LONGEST_PX = 256  # of the face where its warping error is measured

Box = tuple[slice, slice]
Metrics = dict[str, float | None]


class FaceMetrics:
    """Sharpness, E_warp (Eq. 9) and E_long of the face in one video of full frames.

    E_long is the same error between every fourth frame and the first face of its scene. Three frames are held
    in memory.

    Args:
        faces: rows and columns of the face in every frame (:func:`face_box`), None where there is none.
        cuts: positions of frames that begin a new scene; no pair across one is measured.
    """

    def __init__(
        self,
        faces: Sequence[Box | None],
        flow: FlowNetwork,
        cuts: Collection[int] = (),
        device: torch.device | str = "cpu",
    ) -> None:
        self.faces, self.flow, self.cuts, self.device = faces, flow, cuts, device
        self.sharpness, self.errors = NanMean(sharpness), {"e_warp": WarpError(), "e_long": WarpError()}

    def watch(self, frames: Iterable[np.ndarray]) -> Iterator[np.ndarray]:
        """Measure (H, W, 3) uint8 frames and hand them on, so that one pass can write them too."""
        before: np.ndarray | None = None
        first: np.ndarray | None = None
        for t, (frame, face) in enumerate(zip(frames, self.faces, strict=True)):
            if t in self.cuts:
                before = first = None
            if face is not None:
                self.sharpness.update(to_images(frame[face]))
                if before is not None:
                    self._compare("e_warp", before[face], frame[face])
                if first is None:
                    first = frame[face]
                elif t % LONG_STEP == 0:
                    self._compare("e_long", first, frame[face])
            before = frame
            yield frame

    @torch.no_grad()
    def _compare(self, name: str, before: np.ndarray, now: np.ndarray) -> None:
        height, width = reduced_size(now.shape[:2], LONGEST_PX)
        small = (cv2.resize(face, (width, height), interpolation=cv2.INTER_AREA) for face in (before, now))
        a, b = (to_images(face).to(self.device) for face in small)
        forward, backward = self.flow.pair(a, b)
        self.errors[name].update(a, b, forward, visible_xu(forward, backward))

    def compute(self) -> Metrics:
        """``e_warp``, ``e_long`` and ``sharpness``, absolute; None where nothing was measured."""
        return {name: running_mean(error) for name, error in self.errors.items()} | {
            "sharpness": running_mean(self.sharpness)
        }


def face_box(quad: np.ndarray, size: tuple[int, int]) -> Box | None:
    """Rows and columns of the face in a frame of ``size`` (H, W); None where most of it is outside the frame.

    Args:
        quad: (4, 2) corners of the face's crop in px, x first.
    """
    side = FACE_SHARE * float(np.linalg.norm(quad[1] - quad[0]))
    low, high = quad.mean(0) - side / 2, quad.mean(0) + side / 2
    (left, right), (top, bottom) = (
        np.clip([low[axis], high[axis]], 0, size[1 - axis]).round().astype(int).tolist() for axis in (0, 1)
    )
    return (slice(top, bottom), slice(left, right)) if min(right - left, bottom - top) >= side / 2 else None


def relative_to_source(videos: Mapping[str, Metrics]) -> dict[str, Metrics]:
    """Makes ``sharpness`` a share of the source's.

    A face of a single colour has no metrics: its error would be the lowest of all.
    """
    source = videos["source"]
    found = {}
    for name, metrics in videos.items():
        known = metrics if metrics["sharpness"] else dict.fromkeys(metrics)
        found[name] = known | {"sharpness": safe_ratio(known["sharpness"], source["sharpness"])}
    return found
