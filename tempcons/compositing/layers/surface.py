"""The surface layer: a texture and a displacement on the face mesh, shared by all frames of a scene.

    result = source + darken * source + brighten * blur(source)

Both terms scale with the frame's own light. The eyes and the inside of the mouth are left unchanged.
"""

import struct
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from functools import cache, cached_property
from typing import Self

import cv2
import numpy as np

from tempcons.base.arrays import blur, coarse_blur, sample
from tempcons.compositing.image_ops import disc, gray, is_monochrome, ramp
from tempcons.compositing.layer import Arrays, Bounds, Layer, Order
from tempcons.compositing.layers.displacement import Displacement
from tempcons.compositing.matting import behind_occluders
from tempcons.compositing.viewport import Viewport, camera_blur
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.masks.occlusion import visible_skin
from tempcons.faces.raster import Raster, fill_polygon, rasterise
from tempcons.faces.template import append_rings, load_template
from tempcons.video.buffer import FrameBuffer

CHART = 512  # side of the UV chart in texels
DARK = 6.0  # intensity added before taking a ratio, because black is noisy
LIGHT_BLUR = 14.0  # sigma in texels of the blur that measures the light on the face
DISPLACED_MARGIN = 0.25  # margin around the mesh's inner ring, in eye distances; no skin is visible farther out
NEGLIGIBLE = 1e-3  # smaller texture values change no intensity
MAX_BRIGHTEN = 64.0  # upper limit of ``Surface.brighten``
MAX_REFERENCES = 64
SCATTERING = np.array([0.85, 1.05, 1.1], np.float32)  # red light spreads under the skin, so shadows there are warm
PNG_HEADER = b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR" + struct.pack(">IIBB", CHART, CHART, 8, 2)  # 8-bit RGB, CHART px square


def encode_texture(texture: np.ndarray) -> np.ndarray:
    """Encode a texture (CHART, CHART, 3) in [0, 1] as PNG bytes, (N,) uint8."""
    pixels = np.rint(255 * texture.clip(0, 1)).astype(np.uint8)
    return cv2.imencode(".png", cv2.cvtColor(pixels, cv2.COLOR_RGB2BGR), (cv2.IMWRITE_PNG_COMPRESSION, 4))[1]


def decode_texture(png: np.ndarray) -> np.ndarray:
    """Decode the result of :func:`encode_texture` to float32; raise ValueError for any other data."""
    is_texture = png.dtype == np.uint8 and png.ndim == 1 and png.tobytes().startswith(PNG_HEADER)
    if not is_texture or (pixels := cv2.imdecode(png, cv2.IMREAD_COLOR_RGB)) is None:
        raise ValueError(f"a texture is not a PNG of {CHART} px")
    return pixels / np.float32(255)


def chart_points() -> np.ndarray:
    """Return the template's points (N, 2) on the UV chart, in texels."""
    return load_template().uv.astype(np.float64) * (CHART - 1)


@cache
def chart_raster() -> Raster:
    """Return the template with its rings, rasterised on the UV chart."""
    return rasterise(chart_points(), load_template().triangles, (CHART, CHART))


@cache
def chart_coordinates() -> tuple[np.ndarray, np.ndarray]:
    """Return the head coordinates x and y (CHART, CHART) of each texel; texels beyond the mesh lie far away."""
    x, y = cv2.split(chart_raster().interpolate(append_rings(load_template().shape)[:, :2], outside=9.0))
    return x, y


@cache
def texels_per_eye_distance() -> float:
    """Return the chart's resolution in the middle of the face."""
    on_chart = np.subtract(*chart_points()[mesh.EYE_CORNERS])
    on_face = np.subtract(*load_template().shape[mesh.EYE_CORNERS])
    return float(np.linalg.norm(on_chart) / np.linalg.norm(on_face))


def project_chart(
    head: Head, points: np.ndarray, view: Viewport, lip_inset: float = 0.0
) -> tuple[Raster, np.ndarray, np.ndarray]:
    """Rasterise a mesh with its rings (N, 3) on the grid of a viewport.

    Args:
        lip_inset: how far, in eye distances, the texture continues into the mouth.

    Returns:
        The raster, the visible skin (h, w), and the texture's weight (h, w), which is 0 in the eyes and mouth.
    """
    points = view.local(points)
    raster = rasterise(points, load_template().triangles, view.grid)
    scale = head.pose.scale / view.step
    visible = view.from_crop(visible_skin(head.masks), head.quad)
    mouth, left, right = (fill_polygon(points[contour], view.grid) for contour in mesh.OPENINGS)
    openings = np.maximum(left, right) + (ramp(blur(mouth, lip_inset * scale), (0.6, 1)) if lip_inset else mouth)
    # Erode, because chart coordinates are meaningless where they are interpolated across the mesh's border.
    on_mesh = cv2.erode((raster.index >= 0).view(np.uint8), np.ones((3, 3), np.uint8))
    return raster, visible, visible * on_mesh * (1 - 2 * blur(openings, 0.02 * scale)).clip(0, 1)


@dataclass(frozen=True)
class Surface(Layer):
    """An edit that is baked into two textures and a displacement."""

    darken: np.ndarray  # (CHART, CHART, 3) in [-1, 0]
    brighten: np.ndarray  # (CHART, CHART, 3), 0 or more
    displacement: Displacement
    _mip_levels: dict[int, list[np.ndarray]] = field(default_factory=dict, compare=False, init=False)
    lip_inset = 0.0  # see :func:`project_chart`
    coarseness = 1  # factor on the spacing of the grid that the mesh is rasterised on

    @property
    def order(self) -> Order:
        return Order.DISPLACEMENT if self.displacement.offsets.any() else Order.TEXTURE

    def to_arrays(self) -> Arrays:
        # The square root spends most of the 8 bits on small changes, where banding would show.
        peak = np.float32(self.brighten.max().clip(1, MAX_BRIGHTEN))
        textures = {"darken": encode_texture(-self.darken), "brighten": encode_texture(np.sqrt(self.brighten / peak))}
        displacement = {name: array.astype(np.float32) for name, array in self.displacement._asdict().items()}
        return textures | displacement | {"peak": np.array([peak])}

    @classmethod
    def from_arrays(cls, arrays: Arrays) -> Self:
        if not 1 <= (count := len(arrays["weights"])) <= MAX_REFERENCES:
            raise ValueError(f"{count} reference frames")
        displacement = Displacement(
            Bounds(-3, 3, (count, mesh.POINTS, 3)).read(arrays, "offsets"),
            Bounds(0, 100, (count, 2)).read(arrays, "expressions"),
            Bounds(1e-30, 1e3, (count,)).read(arrays, "weights"),
            Bounds(-10, 10, (len(mesh.OPENINGS),)).read(arrays, "gains"),
        )
        peak = Bounds(1, MAX_BRIGHTEN).read(arrays, "peak").item()
        return cls(-decode_texture(arrays["darken"]), peak * decode_texture(arrays["brighten"]) ** 2, displacement)

    @cached_property
    def peak(self) -> float:
        """The value of ``brighten`` that :meth:`textures` maps to 255."""
        return max(float(self.brighten.max()), NEGLIGIBLE)

    def textures(self, texels_per_px: float) -> list[np.ndarray]:
        """Return the textures, low-pass filtered for a face of this size. Sizes are rounded to quarter octaves."""
        level = max(0, round(4 * np.log2(texels_per_px)))
        if level not in self._mip_levels:
            sigma = 0.4 * np.sqrt(2 ** (level / 2) - 1)
            self._mip_levels[level] = self._mip_level(lambda texture: blur(texture, sigma) if level else texture)
        return self._mip_levels[level]

    def _mip_level(self, low_pass: Callable[[np.ndarray], np.ndarray]) -> list[np.ndarray]:
        """Return ``-darken`` and ``brighten / peak`` as (CHART, CHART, 4) uint8, which OpenCV processes fastest."""
        textures = map(low_pass, (-self.darken, self.brighten / self.peak))
        return [cv2.cvtColor(cv2.convertScaleAbs(texture, alpha=255), cv2.COLOR_RGB2RGBA) for texture in textures]

    def scaled(self, strength: float) -> Surface:
        """Return the edit ``strength`` (0 or more) times as strong."""
        if strength == 1:
            return self
        darken = (1 + self.darken).clip(1e-6) ** np.float32(strength) - 1  # as if it were applied that many times
        brighten = np.float32(strength) * self.brighten
        displacement = self.displacement.scaled(strength)
        return replace(self, darken=darken, brighten=brighten, displacement=displacement)

    def fitted_to(self, head: Head, frame: FrameBuffer) -> Surface:
        """Adapt the surface to a face that it wasn't baked on: it loses its colour if the video is monochrome."""
        view = Viewport.around(append_rings(head.points), frame.size)
        if min(view.size) < 8 or not is_monochrome(frame.read(view.slices)):
            return self
        darken = cv2.merge([gray(self.darken)] * 3)
        brighten = cv2.merge([gray(self.brighten)] * 3)
        return Surface(darken, brighten, self.displacement)

    @cached_property
    def _textured_points(self) -> np.ndarray:
        """Indices of the corners of all triangles on which a texture changes anything."""
        changes = (np.maximum(-self.darken, self.brighten).max(2) > NEGLIGIBLE).view(np.uint8)
        triangles = load_template().triangles
        touched = chart_raster().index[cv2.dilate(changes, disc(9)) > 0]
        touched = np.unique(touched[touched >= 0])
        return np.unique(triangles[touched])

    def illumination(self, head: Head, blurred: np.ndarray) -> np.ndarray:
        """Return what ``brighten`` multiplies, given the blurred frame; both are (h, w, 4) uint8."""
        return cv2.convertScaleAbs(blurred, beta=DARK)

    def render(self, head: Head, frame: FrameBuffer, amount: float = 1.0) -> None:
        """Paint the edit onto a head in its frame, with opacity ``amount`` in [0, 1]."""
        scale = head.pose.scale
        offsets = amount * self.displacement.of(head.points)
        offsets = np.concatenate([offsets, 0.6 * offsets[mesh.OUTLINE], 0 * offsets[mesh.OUTLINE]])
        displaced = append_rings(head.points) + offsets
        if offsets.any():
            view = Viewport.around(displaced[: -len(mesh.OUTLINE)], frame.size, DISPLACED_MARGIN * scale)
        elif len(self._textured_points):
            view = Viewport.around(displaced[self._textured_points], frame.size, 0.05 * scale)
        else:
            return
        if view.is_tiny:
            return
        # An edit of shape has only smooth shading in its texture, so half the resolution is enough on a large face.
        step = 2 if offsets.any() and view.coarse(scale).step >= 3 else 1
        grid = view.coarse(self.coarseness * scale)
        grid = replace(grid, step=grid.step + grid.step % step)
        raster, visible, weight = project_chart(head, displaced, grid, self.lip_inset)
        before = frame.read(view.slices)
        source = cv2.cvtColor(before, cv2.COLOR_RGB2RGBA)  # OpenCV is fastest with four channels
        if offsets.any():
            # Occluders keep their position and shape.
            inverse = raster.interpolate(-offsets[:, :2]) * cv2.merge([blur(visible, 0.05 * scale / grid.step)] * 2)
            source = grid.displace(source, blur(inverse, 0.02 * scale / grid.step))
        size = replace(view, step=step).grid[::-1]

        def refine(values: np.ndarray) -> np.ndarray:
            factor = grid.step // step
            return values if factor == 1 else cv2.resize(values, None, fx=factor, fy=factor)[: size[1], : size[0]]

        u, v = map(refine, cv2.split(raster.interpolate(chart_points())))
        after = self._paint(head, replace(view, step=step), source, (u, v), refine(np.float32(amount) * weight))
        frame.write(view.slices, before, behind_occluders(head, view, before, after))

    def _paint(
        self, head: Head, view: Viewport, source: np.ndarray, uv: tuple[np.ndarray, np.ndarray], weight: np.ndarray
    ) -> np.ndarray:
        """Return a uint8 RGBA image as textured RGB, given chart coordinates and a weight (h, w) on the grid."""
        texels = view.step * texels_per_eye_distance() / head.pose.scale
        velocity = head.velocity / view.step
        weight = cv2.merge([cv2.convertScaleAbs(weight, alpha=255)] * 4)
        darken, brighten = (
            _multiply_uint8(camera_blur(sample(texture, uv, padding="zeros"), 0, velocity), weight)
            for texture in self.textures(texels)
        )
        light = coarse_blur(source if view.step == 1 else cv2.resize(source, view.grid[::-1]), LIGHT_BLUR / texels)
        added = _multiply_uint8(self.illumination(head, light), brighten, self.peak)
        after = cv2.add(_multiply_uint8(source, ~view.upsample(darken)), view.upsample(added))
        return cv2.cvtColor(after, cv2.COLOR_RGBA2RGB)


@dataclass(frozen=True)
class Relief(Surface):
    """Wrinkles and folds that were baked for no particular face. They are shading alone, without a colour."""

    coarseness = 2

    def fitted_to(self, head: Head, frame: FrameBuffer) -> Surface:
        """Scale the textures to the person's skin and light; see :func:`relief_gain`."""
        return replace(super().fitted_to(head, frame).scaled(relief_gain(head)), displacement=self.displacement)

    def _mip_level(self, low_pass: Callable[[np.ndarray], np.ndarray]) -> list[np.ndarray]:
        return [low_pass(gray(self.darken + self.brighten))]

    def _paint(
        self, head: Head, view: Viewport, source: np.ndarray, uv: tuple[np.ndarray, np.ndarray], weight: np.ndarray
    ) -> np.ndarray:
        [texture] = self.textures(view.step * texels_per_eye_distance() / head.pose.scale)
        relief = camera_blur(sample(texture, uv, padding="zeros"), 0, head.velocity / view.step)
        return shade_skin(cv2.cvtColor(source, cv2.COLOR_RGBA2RGB), view.upsample(relief * weight))


def shade_skin(image: np.ndarray, relief: np.ndarray) -> np.ndarray:
    """Change the brightness of skin (H, W, 3) uint8 by a fraction (H, W)."""
    relief = relief.clip(-1 / SCATTERING.max(), 1)
    factors = cv2.merge([cv2.convertScaleAbs(relief, alpha=float(128 * channel), beta=128) for channel in SCATTERING])
    return cv2.multiply(image, factors, scale=1 / 128)


def relief_gain(head: Head) -> float:
    """Return the factor that makes a relative contrast as visible on this face as on a mid-grey one.

    The least visible difference grows with the square root of the intensity (the law of de Vries and Rose).
    """
    return float(np.sqrt(128 / (head.light.mean() + 2 * DARK)))


def _multiply_uint8(image: np.ndarray, factors: np.ndarray, unit: float = 1.0) -> np.ndarray:
    """Multiply two uint8 images; in ``factors``, 255 stands for ``unit``."""
    return cv2.multiply(image, factors, scale=unit / 255)
