"""Metrics of the face in a delivered video, compared with its source: flicker, drop-outs, lip sync and shape.

They need only the two videos and the source's mesh, so they can score the output of any tool.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cached_property, partial
from typing import NamedTuple

import numpy as np

from tempcons.base.arrays import blur, luma, warp
from tempcons.base.runtime.threads import in_threads
from tempcons.consistency.metrics.ewarp import safe_ratio
from tempcons.faces import mesh
from tempcons.faces.crop import corners, source_to_crop
from tempcons.faces.geometry import Geometry
from tempcons.faces.mesh_tracking import CROP_PX, head_crop, map_mesh
from tempcons.faces.raster import silhouette
from tempcons.networks.flow import DISFlow
from tempcons.run.metrics.kept_motion import lip_motion

COLUMNS = ("flicker_1", "flicker_8", "change", "weakest", "lip_sync", "lip_motion", "shape")
FRAME_GAPS = {"flicker_1": 1, "flicker_8": 8}  # distance in frames between the two frames of a pair
CROP_SCALE = 0.85  # half the side of a crop, relative to the extent of the mesh
CODEC_BLUR = 1.0  # sigma in px of the blur that suppresses codec noise
CONSISTENT_PX = 0.7  # largest forward-backward error of usable flow


class Scores(NamedTuple):
    """The scores of one video.

    ``summary`` has these keys. A value is None if the source has no suitable frame pairs or no lip motion, or if the
    video is unchanged.

    - ``flicker_1``, ``flicker_8``: squared error 1 or 8 frames apart along the source's flow, over the source's error.
    - ``change``: root mean square difference from the source (0 to 255), as the median over frames.
    - ``weakest``: the smallest difference of any frame, relative to ``change``.
    - ``lip_sync``: correlation of the mouth's opening with the source's.
    - ``lip_motion``: standard deviation of the mouth's opening, relative to the source's.
    - ``shape``: mean distance of the mesh from the source's, in percent of the face's width.
    """

    summary: dict[str, float | None]
    per_frame: dict[str, np.ndarray]  # (T,) "flicker" to the next frame, "change" and "lip_error"


class FaceScorer:
    """Collects face crops from streamed videos, and scores each video against the one named "source"."""

    def __init__(self, geometry: Geometry) -> None:
        points = geometry.points[..., :2].astype(np.float64)
        self.scenes = geometry.aligned.scenes
        half_sides = CROP_SCALE * np.ptp(points, axis=1).max(1, keepdims=True)
        self.quads = corners(points.mean(1), half_sides * [1, 0])
        self.meshes = list(map(map_mesh, source_to_crop(self.quads, CROP_PX), geometry.points, strict=True))
        self.faces = [silhouette(vertices, (CROP_PX, CROP_PX)) > 0.5 for vertices in self.meshes]
        self.crops: dict[str, list[np.ndarray]] = {}

    def watch(self, name: str, frames: Iterable[np.ndarray]) -> Iterator[np.ndarray]:
        """Store the face crop of each frame (H, W, 3) uint8, and yield the frame. Frames must match the geometry's."""
        crops = self.crops[name] = []
        for frame, quad in zip(frames, self.quads, strict=True):
            crops.append(head_crop(frame, quad))
            yield frame

    def compute(self) -> dict[str, Scores]:
        """Return the scores of all videos that were passed to :meth:`watch`."""
        blurred = {
            name: [blur(crop.astype(np.float32), CODEC_BLUR) for crop in crops] for name, crops in self.crops.items()
        }
        by_gap = in_threads(partial(self._warp_errors, blurred), FRAME_GAPS.values())
        errors = dict(zip(FRAME_GAPS, by_gap, strict=True))
        scores = {}
        meshes = {
            name: np.stack(
                [mesh.predict(crop, mesh.face_window(seed))[0] for crop, seed in zip(crops, self.meshes, strict=True)]
            )
            for name, crops in self.crops.items()
        }
        source_lips = mesh.opening(meshes["source"], mesh.INNER_LIPS)
        width = np.linalg.norm(np.subtract(*meshes["source"][:, mesh.TEMPLES].swapaxes(0, 1)), axis=1).mean()
        for name, crops in blurred.items():
            squares = (np.square(a - b)[face] for a, b, face in zip(crops, blurred["source"], self.faces, strict=True))
            change = np.sqrt([square.mean() for square in squares])
            lips = mesh.opening(meshes[name], mesh.INNER_LIPS)
            moved = lip_motion(lips, source_lips)
            summary = {column: safe_ratio(error[name].sum(), error["source"].sum()) for column, error in errors.items()}
            summary |= {
                "change": float(np.median(change)),
                "weakest": safe_ratio(change.min(), np.median(change)),
                "lip_sync": float(np.corrcoef(lips, source_lips)[0, 1]) if moved else None,
                "lip_motion": moved,
                "shape": safe_ratio(
                    100 * np.linalg.norm((meshes[name] - meshes["source"])[..., :2], axis=2).mean(), width
                ),
            }
            flicker = errors["flicker_1"][name] - errors["flicker_1"]["source"]
            scores[name] = Scores(
                summary, {"flicker": flicker, "change": change, "lip_error": np.abs(lips - source_lips)}
            )
        return scores

    @cached_property
    def _greys(self) -> list[np.ndarray]:
        return [luma(crop) for crop in self.crops["source"]]

    def _warp_errors(self, videos: Mapping[str, Sequence[np.ndarray]], gap: int) -> dict[str, np.ndarray]:
        """Return (T,) squared errors per video, between frames ``gap`` apart, along the source's flow."""
        flow = DISFlow(upscale=1)
        errors = {name: np.zeros(len(self.quads)) for name in videos}
        for index in (index for scene in self.scenes for index in scene[:-gap]):
            pair = self._greys[index], self._greys[index + gap]
            forward = flow.estimate(*pair)
            backward = flow.estimate(*pair[::-1])
            round_trip = forward + warp(backward, forward, padding="zeros")
            visible = self.faces[index] & (np.linalg.norm(round_trip, axis=2) < CONSISTENT_PX)
            for name, crops in videos.items():
                difference = crops[index] - warp(crops[index + gap], forward, padding="zeros")
                errors[name][index] = np.square(difference)[visible].sum()
        return errors
