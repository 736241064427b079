"""Metrics of a delivered video against its source, on the face: flicker, drop-outs, lip sync and shape.

They need no more than both videos and the source's mesh, so they score the result of any tool.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from typing import NamedTuple

import cv2
import numpy as np

from tempcons.faces import mesh
from tempcons.faces.crop import corners, source_to_crop
from tempcons.faces.geometry import Geometry
from tempcons.faces.mesh_tracking import CROP_PX, head_crop, map_mesh
from tempcons.faces.raster import silhouette
from tempcons.networks.flow import DISFlow

COLUMNS = ("flicker_1", "flicker_8", "change", "weakest", "lip_sync", "lip_motion", "shape")
GAPS = {"flicker_1": 1, "flicker_8": 8}  # frames between the two of a pair
REACH = 0.85  # half side of a crop, over the extent of the mesh
CODEC_BLUR, CONSISTENT_PX = 1.0, 0.7  # px of blur against a codec's noise; forward-backward error of usable flow
SPEAKS = 0.002  # standard deviation of the mouth's opening, in heights of the face, from which lips are compared


class Scores(NamedTuple):
    """Of one video."""

    # flicker_1, flicker_8: squared error along the source's flow between frames so far apart, over the source's own.
    # change: root mean square difference to the source (0 to 255), in the median frame; weakest: in the frame with the
    # least, over that. lip_sync: correlation of the mouth's opening with the source's; lip_motion: the ratio of their
    # standard deviations. shape: mean distance of the mesh from the source's, in percent of the face's width.
    # None where the source has no such pairs or no moving lips, or where nothing was changed.
    summary: dict[str, float | None]
    per_frame: dict[str, np.ndarray]  # (T,) "flicker" to the next frame, "change" and "lip_error"


class FaceScorer:
    """Collects the face from videos as they stream by, and scores each against the one called "source"."""

    def __init__(self, geometry: Geometry) -> None:
        points, self.scenes = geometry.points[..., :2].astype(np.float64), geometry.aligned.scenes
        half_sides = REACH * np.ptp(points, axis=1).max(1, keepdims=True)
        self.quads = corners(points.mean(1), half_sides * [1, 0])
        self.meshes = list(map(map_mesh, source_to_crop(self.quads, CROP_PX), geometry.points))
        self.faces = [silhouette(one, (CROP_PX, CROP_PX)) > 0.5 for one in self.meshes]
        self.crops: dict[str, list[np.ndarray]] = {}

    def watch(self, name: str, frames: Iterable[np.ndarray]) -> Iterator[np.ndarray]:
        """Keep the face of frames (H, W, 3) uint8, one for each of the geometry's, and hand them on."""
        crops = self.crops[name] = []
        for frame, quad in zip(frames, self.quads, strict=True):
            crops.append(head_crop(frame, quad))
            yield frame

    def compute(self) -> dict[str, Scores]:
        """The scores of all videos that were watched."""
        soft = {
            name: [cv2.GaussianBlur(crop.astype(np.float32), (0, 0), CODEC_BLUR) for crop in crops]
            for name, crops in self.crops.items()
        }
        errors = {column: self._warp_errors(soft, gap) for column, gap in GAPS.items()}
        network, scores = mesh.load_face_mesh(), {}
        meshes = {
            name: np.stack(
                [network(crop, mesh.face_window(seed))[0] for crop, seed in zip(crops, self.meshes, strict=True)]
            )
            for name, crops in self.crops.items()
        }
        own_lips = mesh.opening(meshes["source"], mesh.INNER_LIPS)
        width = np.linalg.norm(np.subtract(*meshes["source"][:, mesh.TEMPLES].swapaxes(0, 1)), axis=1).mean()
        for name, crops in soft.items():
            squares = (np.square(a - b)[face] for a, b, face in zip(crops, soft["source"], self.faces, strict=True))
            change, lips = np.sqrt([one.mean() for one in squares]), mesh.opening(meshes[name], mesh.INNER_LIPS)
            speaks = own_lips.std() > SPEAKS and lips.std() > 0
            summary = {column: _ratio(error[name].sum(), error["source"].sum()) for column, error in errors.items()}
            summary |= {
                "change": float(np.median(change)),
                "weakest": _ratio(change.min(), np.median(change)),
                "lip_sync": float(np.corrcoef(lips, own_lips)[0, 1]) if speaks else None,
                "lip_motion": _ratio(lips.std(), own_lips.std()) if speaks else None,
                "shape": _ratio(100 * np.linalg.norm((meshes[name] - meshes["source"])[..., :2], axis=2).mean(), width),
            }
            flicker = errors["flicker_1"][name] - errors["flicker_1"]["source"]
            scores[name] = Scores(summary, {"flicker": flicker, "change": change, "lip_error": np.abs(lips - own_lips)})
        return scores

    @cached_property
    def _greys(self) -> list[np.ndarray]:
        return [cv2.cvtColor(crop, cv2.COLOR_RGB2GRAY) for crop in self.crops["source"]]

    def _warp_errors(self, videos: Mapping[str, Sequence[np.ndarray]], gap: int) -> dict[str, np.ndarray]:
        """(T,) by video: squared error between each frame and a later one of its scene, along the source's flow."""
        flow, errors = DISFlow(upscale=1), {name: np.zeros(len(self.quads)) for name in videos}
        grid = np.dstack(np.meshgrid(*[np.arange(CROP_PX, dtype=np.float32)] * 2))
        for index in (index for scene in self.scenes for index in scene[:-gap]):
            pair = self._greys[index], self._greys[index + gap]
            forward, backward = flow.estimate(*pair), flow.estimate(*pair[::-1])
            x, y = cv2.split(grid + forward)
            is_seen = self.faces[index] & (
                np.linalg.norm(forward + cv2.remap(backward, x, y, cv2.INTER_LINEAR), axis=2) < CONSISTENT_PX
            )
            for name, crops in videos.items():
                errors[name][index] = np.square(crops[index] - cv2.remap(crops[index + gap], x, y, cv2.INTER_LINEAR))[
                    is_seen
                ].sum()
        return errors


def _ratio(value: float, reference: float) -> float | None:
    return float(value / reference) if reference > 0 else None
