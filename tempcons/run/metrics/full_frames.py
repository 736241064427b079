"""Streaming metrics of the face in full frames, at the source's resolution."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

import cv2
import numpy as np
import torch

from tempcons.base.frames import reduced_size, to_images
from tempcons.consistency.metrics.common_pairs import common_means
from tempcons.consistency.metrics.evaluate import ERRORS, LONG_STEP
from tempcons.consistency.metrics.ewarp import OwnFlow, SourceFlow, known_mean, safe_ratio
from tempcons.consistency.metrics.quality import coarse_detail, sharpness
from tempcons.networks.flow import FlowNetwork

FACE_FRACTION = 0.7  # side of the face box, relative to the side of the crop
MAX_FLOW_PX = 256  # the face is downscaled to at most this size for the warping error
DETAIL = {"sharpness": sharpness, "coarse_detail": coarse_detail}
MEASURED = (*ERRORS, "e_long", *DETAIL)

Box = tuple[slice, slice]
Metrics = dict[str, float | None]


@dataclass(eq=False)
class FaceMetrics:
    """The detail and the warping errors of the face in one video of full frames.

    E_long is the warping error between every fourth frame and the first face of its scene. Only three frames are kept
    in memory.

    Args:
        faces: the face's box in each frame (:func:`face_box`), or None for a frame without a face.
        cuts: indices of frames that start a new scene; pairs across a cut are skipped.
        stride: E_warp is the mean over every n-th pair of neighbours.
        source: has already watched the source, and gives its flow; None if this video is the source.
    """

    faces: Sequence[Box | None]
    flow: FlowNetwork
    cuts: Collection[int] = ()
    device: torch.device | str = "cpu"
    stride: int = 1
    source: FaceMetrics | None = None

    def __post_init__(self) -> None:
        self.source_flows: dict[int, SourceFlow] = {} if self.source is None else self.source.source_flows
        self.rows: list[dict[str, Any]] = []  # one for each frame with a face

    def watch(self, frames: Iterable[np.ndarray]) -> Iterator[np.ndarray]:
        """Measure (H, W, 3) uint8 frames and yield them, so that the same pass can also write them."""
        previous: np.ndarray | None = None
        first_face: np.ndarray | None = None
        for t, (frame, face) in enumerate(zip(frames, self.faces, strict=True)):
            if t in self.cuts:
                previous = first_face = None
            if face is not None:
                self.rows.append({"frame": t})
                image = to_images(frame[face])
                self._add(**{name: measure(image) for name, measure in DETAIL.items()})
                if previous is not None and t % self.stride == 0:
                    pair = self._own_flow(previous[face], frame[face])
                    if t not in self.source_flows:
                        self.source_flows[t] = SourceFlow(pair.forward, pair.backward)
                    self._add(e_warp=pair.e_warp, e_warp_lai2018=self.source_flows[t].error(pair.a, pair.b))
                if first_face is None:
                    first_face = frame[face]
                elif t % LONG_STEP == 0:
                    self._add(e_long=self._own_flow(first_face, frame[face]).e_long)
            previous = frame
            yield frame

    @torch.no_grad()
    def _own_flow(self, earlier: np.ndarray, later: np.ndarray) -> OwnFlow:
        height, width = reduced_size(later.shape[:2], MAX_FLOW_PX)
        small = (cv2.resize(face, (width, height), interpolation=cv2.INTER_AREA) for face in (earlier, later))
        a, b = (to_images(face).to(self.device) for face in small)
        return OwnFlow.estimate(self.flow, a, b)

    def _add(self, **values: torch.Tensor) -> None:
        for name, value in values.items():
            self.rows[-1][name] = known_mean([value.item()])

    def compute(self) -> Metrics:
        """Return the absolute metrics of this video alone; None for what wasn't measured."""
        return {name: known_mean(row.get(name) for row in self.rows) for name in MEASURED}


def compare_faces(videos: Mapping[str, FaceMetrics]) -> dict[str, Metrics]:
    """Return the metrics of watched videos on their common pairs, with the ``DETAIL`` relative to the source's.

    If a video's face is a single colour, all its metrics are None, because it would have the lowest possible error.
    """
    blank = [name for name, video in videos.items() if not video.compute()["sharpness"]]
    means = common_means({name: video.rows for name, video in videos.items()}, MEASURED, controls=blank)
    relative = {}
    for name, metrics in means.items():
        valid = metrics if metrics["sharpness"] else dict.fromkeys(metrics)
        relative[name] = valid | {key: safe_ratio(valid[key], means["source"][key]) for key in DETAIL}
    return relative


def face_box(quad: np.ndarray, size: tuple[int, int]) -> Box | None:
    """Return the face's row and column slices in a frame of ``size`` (H, W); None if it is mostly outside.

    Args:
        quad: (4, 2) corners of the face's crop in px, x first.
    """
    side = FACE_FRACTION * float(np.linalg.norm(quad[1] - quad[0]))
    low = quad.mean(0) - side / 2
    high = quad.mean(0) + side / 2
    left, right = np.clip([low[0], high[0]], 0, size[1]).round().astype(int).tolist()
    top, bottom = np.clip([low[1], high[1]], 0, size[0]).round().astype(int).tolist()
    return (slice(top, bottom), slice(left, right)) if min(right - left, bottom - top) >= side / 2 else None
