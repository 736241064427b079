"""The surface layer: a texture and a displacement on the face's mesh, the same in all frames of a scene.

    result = source + darken * source + brighten * blur(source)

Both terms scale with the frame's own light. The eyes and the inside of the mouth stay the person's own.
"""

from __future__ import annotations

from dataclasses import dataclass, field

import cv2
import numpy as np
from safetensors.numpy import load, save

from tempcons.compositing.displacement import Displacement
from tempcons.compositing.filters import blur, disc, ramp
from tempcons.compositing.viewport import Viewport, camera_blur
from tempcons.faces import mesh
from tempcons.faces.geometry import Geometry
from tempcons.faces.raster import fill_polygon, rasterise
from tempcons.faces.template import load_template, with_rings

CHART = 512  # texels of a side
DARK = 6.0  # intensity that is added before a ratio, as black is noisy
LIGHT_BLUR = 14.0  # texels over which the light on the face is measured
BEYOND_FACE = 11  # px of the masks, in diameter: how far a beard may stand out
COVERS = 0.25, 0.7  # probabilities between which hair or an occluder comes to hide the face


def chart_points() -> np.ndarray:
    """(N, 2) the template's points in texels."""
    return load_template().uv.astype(np.float64) * (CHART - 1)


def visible_skin(geometry: Geometry, index: int) -> np.ndarray:
    """A mask on the head crop: the face and its margin, without the hair and objects in front."""
    masks = geometry.masks(index)
    near_face = blur(cv2.dilate(ramp(masks.face, (0.1, 0.5)), disc(BEYOND_FACE)), 2)
    return near_face * (1 - ramp(masks.hair + masks.occluder, COVERS))


@dataclass(frozen=True)
class Surface:
    """A baked edit."""

    darken: np.ndarray  # (CHART, CHART, 3) in [-1, 0]
    brighten: np.ndarray  # (CHART, CHART, 3), 0 or more
    displacement: Displacement
    _levels: dict[int, list[np.ndarray]] = field(default_factory=dict, compare=False)

    def to_bytes(self) -> bytes:
        """As safetensors."""
        textures = {"darken": self.darken.astype(np.float16), "brighten": self.brighten.astype(np.float16)}
        return save({name: np.ascontiguousarray(one) for name, one in (textures | self.displacement._asdict()).items()})

    @classmethod
    def from_bytes(cls, data: bytes) -> Surface:
        """The inverse of :meth:`to_bytes`."""
        arrays = load(data)
        darken, brighten = (arrays.pop(name).astype(np.float32) for name in ("darken", "brighten"))
        return cls(darken, brighten, Displacement(**arrays))

    def textures(self, texels_per_px: float) -> list[np.ndarray]:
        """Both textures, low-pass filtered for a face of this size, in steps too small to see."""
        level = max(0, round(4 * np.log2(texels_per_px)))
        if level not in self._levels:
            sigma = 0.4 * np.sqrt(2 ** (level / 2) - 1)
            self._levels[level] = [blur(one, sigma) if level else one for one in (self.darken, self.brighten)]
        return self._levels[level]

    def paint(self, geometry: Geometry, index: int, frame: np.ndarray, amount: float = 1.0) -> np.ndarray:
        """A frame (H, W, 3) uint8 with the edit on the face of an aligned frame; ``amount`` in [0, 1] fades it."""
        template, points = load_template(), geometry.points[index].astype(np.float64)
        view = Viewport.around(with_rings(points), frame.shape)
        if min(view.size) < 4:
            return frame
        start, offsets = view.local(with_rings(points)), amount * self.displacement.of(points)
        offsets = np.concatenate([offsets, 0.6 * offsets[mesh.OUTLINE], 0 * offsets[mesh.OUTLINE]])
        moved = start + offsets
        raster = rasterise(moved, template.triangles, view.size)
        visible = view.from_crop(visible_skin(geometry, index), geometry.quads[index])
        source, scale = frame[view.slices].astype(np.float32), geometry.pose(index).scale
        if offsets.any():
            # What covers the face keeps its place and shape.
            back = blur(raster.interpolate(-offsets[:, :2]) * blur(visible, 0.05 * scale)[..., None], 0.02 * scale)
            places = back + np.dstack(np.meshgrid(*(np.arange(side, dtype=np.float32) for side in view.size[::-1])))
            source = cv2.remap(source, places, None, cv2.INTER_CUBIC, borderMode=cv2.BORDER_REPLICATE)  # type: ignore[call-overload]
        texels = (
            float(
                np.linalg.norm(np.subtract(*chart_points()[mesh.EYE_CORNERS]))
                / np.linalg.norm(np.subtract(*template.shape[mesh.EYE_CORNERS]))
            )
            / scale
        )
        uv = raster.interpolate(chart_points())
        openings = np.max([fill_polygon(moved[contour], view.size) for contour in mesh.OPENINGS], axis=0)
        weight = cv2.merge([np.float32(amount) * visible * (1 - 2 * blur(openings, 0.02 * scale)).clip(0)] * 3)
        darken, brighten = (
            camera_blur(cv2.remap(texture, uv, None, cv2.INTER_LINEAR), 0, geometry.velocity[index])  # type: ignore[call-overload]
            for texture in self.textures(texels)
        )
        change = darken * source + brighten * (blur(source, LIGHT_BLUR / texels) + DARK)
        result = frame.copy()
        result[view.slices] = cv2.add(source, weight * change, dtype=cv2.CV_8U)
        return result
