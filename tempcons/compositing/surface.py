"""The surface layer: a texture and a displacement on the face's mesh, the same in all frames of a scene.

    result = source + darken * source + brighten * blur(source)

Both terms scale with the frame's own light. The eyes and the inside of the mouth stay the person's own.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from functools import cached_property

import cv2
import numpy as np
from safetensors.numpy import load, save

from tempcons.compositing.displacement import Displacement
from tempcons.compositing.image_ops import blur, coarse_blur, disc, gray, is_monochrome, ramp
from tempcons.compositing.viewport import Viewport, camera_blur
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.parsing import Masks
from tempcons.faces.raster import Raster, fill_polygon, rasterise
from tempcons.faces.template import append_rings, load_template
from tempcons.video.buffer import FrameBuffer

CHART = 512  # texels of a side
DARK = 6.0  # intensity that is added before a ratio, as black is noisy
LIGHT_BLUR = 14.0  # texels over which the light on the face is measured
BEYOND_FACE = 11  # px of the masks, in diameter: how far a beard may stand out
DISPLACED_MARGIN = 0.25  # eye distances around the inner ring, beyond which nothing is visible skin
NEGLIGIBLE = 1e-3  # values of a texture that change no intensity
COVERS = 0.25, 0.7  # probabilities between which hair or an occluder comes to hide the face


def chart_points() -> np.ndarray:
    """(N, 2) the template's points in texels."""
    return load_template().uv.astype(np.float64) * (CHART - 1)


def visible_skin(masks: Masks) -> np.ndarray:
    """A mask on the head crop: the face and its margin, without the hair and objects in front."""
    near_face = blur(cv2.dilate(ramp(masks.face, (0.1, 0.5)), disc(BEYOND_FACE)), 2)
    return near_face * (1 - ramp(masks.hair + masks.occluder, COVERS))


def texels_per_eye_distance() -> float:
    """The chart's resolution in the middle of the face."""
    on_chart, on_face = (np.subtract(*one[mesh.EYE_CORNERS]) for one in (chart_points(), load_template().shape))
    return float(np.linalg.norm(on_chart) / np.linalg.norm(on_face))


def project_chart(head: Head, points: np.ndarray, view: Viewport) -> tuple[Raster, np.ndarray, np.ndarray]:
    """A mesh with its rings (N, 3) on the grid of a viewport.

    Returns:
        The raster, (h, w) where skin is visible, and (h, w) the weight of a texture, which spares eyes and mouth.
    """
    points = view.local(points)
    raster, scale = rasterise(points, load_template().triangles, view.grid), head.pose.scale / view.step
    visible = view.from_crop(visible_skin(head.masks), head.quad)
    openings = np.max([fill_polygon(points[contour], view.grid) for contour in mesh.OPENINGS], axis=0)
    # Eroded, as coordinates on the chart mean nothing where they are interpolated across its border.
    on_mesh = cv2.erode((raster.index >= 0).view(np.uint8), np.ones((3, 3), np.uint8))
    return raster, visible, visible * on_mesh * (1 - 2 * blur(openings, 0.02 * scale)).clip(0)


@dataclass(frozen=True)
class Surface:
    """A baked edit."""

    darken: np.ndarray  # (CHART, CHART, 3) in [-1, 0]
    brighten: np.ndarray  # (CHART, CHART, 3), 0 or more
    displacement: Displacement
    _levels: dict[int, list[np.ndarray]] = field(default_factory=dict, compare=False, init=False)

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

    @cached_property
    def peak(self) -> float:
        """The value of ``brighten`` that :meth:`textures` give as 255."""
        return max(float(self.brighten.max()), NEGLIGIBLE)

    def textures(self, texels_per_px: float) -> list[np.ndarray]:
        """``-darken`` and ``brighten / peak``, low-pass filtered for a face of this size, in steps too small to see.

        They are (CHART, CHART, 4) uint8, for which OpenCV is fastest; the last channel is unused.
        """
        level = max(0, round(4 * np.log2(texels_per_px)))
        if level not in self._levels:
            sigma, textures = 0.4 * np.sqrt(2 ** (level / 2) - 1), (-self.darken, self.brighten / self.peak)
            filtered = (cv2.convertScaleAbs(blur(one, sigma) if level else one, alpha=255) for one in textures)
            self._levels[level] = [cv2.cvtColor(one, cv2.COLOR_RGB2RGBA) for one in filtered]
        return self._levels[level]

    def scaled(self, strength: float) -> Surface:
        """The edit ``strength`` times, 0 or more."""
        if strength == 1:
            return self
        darken = (1 + self.darken).clip(1e-6) ** np.float32(strength) - 1  # as if it were laid on so many times
        return Surface(darken, np.float32(strength) * self.brighten, self.displacement.scaled(strength))

    def fitted_to(self, head: Head, frame: FrameBuffer) -> Surface:
        """For a face that it wasn't baked on: without colour where the video has none."""
        view = Viewport.around(append_rings(head.points), frame.size)
        if min(view.size) < 8 or not is_monochrome(frame.read(view.slices)):
            return self
        darken, brighten = (cv2.merge([gray(texture)] * 3) for texture in (self.darken, self.brighten))
        return Surface(darken, brighten, self.displacement)

    @cached_property
    def _textured_points(self) -> np.ndarray:
        """Indices of the corners of all triangles on which a texture changes anything."""
        changes = (np.maximum(-self.darken, self.brighten).max(2) > NEGLIGIBLE).view(np.uint8)
        triangles = load_template().triangles
        touched = rasterise(chart_points(), triangles, (CHART, CHART)).index[cv2.dilate(changes, disc(9)) > 0]
        return np.unique(triangles[np.unique(touched[touched >= 0])])

    def paint(self, head: Head, frame: FrameBuffer, amount: float = 1.0) -> None:
        """Put the edit on a head in its frame; ``amount`` in [0, 1] fades it."""
        scale, offsets = head.pose.scale, amount * self.displacement.of(head.points)
        offsets = np.concatenate([offsets, 0.6 * offsets[mesh.OUTLINE], 0 * offsets[mesh.OUTLINE]])
        moved, texels = append_rings(head.points) + offsets, texels_per_eye_distance() / scale
        if offsets.any():
            view = Viewport.around(moved[: -len(mesh.OUTLINE)], frame.size, DISPLACED_MARGIN * scale)
        elif len(self._textured_points):
            view = Viewport.around(moved[self._textured_points], frame.size, 0.05 * scale)
        else:
            return
        if min(view.size) < 4:
            return
        grid = view.coarse(scale)
        raster, visible, weight = project_chart(head, moved, grid)
        before = source = frame.read(view.slices)
        if offsets.any():
            # What covers the face keeps its place and shape.
            back = raster.interpolate(-offsets[:, :2]) * cv2.merge([blur(visible, 0.05 * scale / grid.step)] * 2)
            source = grid.displace(source, blur(back, 0.02 * scale / grid.step))
        u, v = grid.upsample_maps(raster.interpolate(chart_points()))
        weight = cv2.merge([cv2.convertScaleAbs(grid.upsample(weight), alpha=255 * amount)] * 4)
        darken, brighten = (
            _times(camera_blur(cv2.remap(texture, u, v, cv2.INTER_LINEAR), 0, head.velocity), weight)
            for texture in self.textures(texels)
        )
        source = cv2.cvtColor(source, cv2.COLOR_RGB2RGBA)
        light = cv2.convertScaleAbs(coarse_blur(source, LIGHT_BLUR / texels), beta=DARK)
        after = cv2.add(_times(source, ~darken), _times(light, brighten, self.peak))
        frame.write(view.slices, before, cv2.cvtColor(after, cv2.COLOR_RGBA2RGB))


def _times(image: np.ndarray, factors: np.ndarray, unit: float = 1.0) -> np.ndarray:
    """The product of two uint8 images, of which the second means ``unit`` by 255."""
    return cv2.multiply(image, factors, scale=unit / 255)
