"""Lipstick: the lips get another albedo, and keep their own shading, creases and highlights.

The mesh says roughly where they are; the frame's colours move that edge onto theirs. Lengths are eye distances.
"""

from __future__ import annotations

import logging
from dataclasses import dataclass, field, replace

import cv2
import numpy as np

from tempcons.compositing.image_ops import blur, gray, is_monochrome, ramp
from tempcons.compositing.surface import DARK, visible_skin
from tempcons.compositing.viewport import Viewport, camera_blur
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.head_tracking import HeadImage
from tempcons.faces.mesh_tracking import TURNED
from tempcons.faces.raster import fill_polygon
from tempcons.video.buffer import FrameBuffer

log = logging.getLogger(__name__)

COVERAGE = 0.8  # of one coat
SKIN_HUE = np.array([1.27, 0.92, 0.81])  # of skin in white light over its mean; much the same for dark and light skin
CAST = 0.8  # exponent: how much of a face's difference from that hue is taken for the light's
SKIN_ALBEDO = 0.4, 0.8  # least and most intensity of a face over that of white in the same light
LIT = 0.8  # light on the lips over that on the brightest thing around the head
LUMA = np.array([0.299, 0.587, 0.114])
MARGIN, REACH = 0.16, 0.03  # of the skin that the lips are compared with; blur within which colours move their edge
GRAIN = 0.01  # blur of the colours, against noise
INSIDE, EDGE = 0.62, 0.3  # value of a blurred mask at the edge, as overpainting shows most; half the edge's width
SHAPE = 0.05  # blur that parts shading from creases
SHADING, CREASES = 0.9, 1.4  # their exponents: some shading is the lips' pigment, and a strong colour hides creases
GLOSS, HIGHLIGHT = 0.9, (0.0, 0.3)  # weight of highlights; relative excess of brightness over which they turn white
TEETH, FOREIGN = (0.1, 0.25), (0.25, 0.5)  # log of how much less red than the lips: next to the opening; anywhere


@dataclass(frozen=True)
class Lipstick:
    """One colour on both lips."""

    colour: np.ndarray  # (3,) sRGB in [0, 1], in white light
    coats: float = 1.0
    white: np.ndarray = field(default_factory=lambda: 1.3 / SKIN_HUE)  # (3,) relative to the ``light`` on the face
    _warnings: set[str] = field(default_factory=set, compare=False, init=False)

    def scaled(self, strength: float) -> Lipstick:
        """So many times the coats: a tint below 1, opaque above."""
        return replace(self, coats=strength * self.coats)

    def fitted_to(self, head: Head, frame: FrameBuffer) -> Lipstick:
        """In the light of a scene; where the video has no colour, as the grey that it would be, with one warning."""
        crop, brightness = HeadImage.around(frame, head.points).crop(head.quad), head.light.mean()
        # Dark skin in bright light and light skin in dim light differ only in what else is there.
        exposure = LIT / np.clip(brightness / (np.percentile(crop.mean(2), 99) + 1), *SKIN_ALBEDO)
        if not is_monochrome(crop):
            hue = head.light / brightness
            return replace(self, white=exposure * (hue / SKIN_HUE) ** CAST / hue)
        if not self._warnings:
            self._warnings.add("monochrome")
            log.warning("apply: the picture has no colour, so lipstick only makes the lips darker or lighter")
        return replace(self, colour=np.full(3, LUMA @ self.colour), white=np.full(3, exposure))

    def paint(self, head: Head, frame: FrameBuffer, amount: float = 1.0) -> None:
        """Put the lipstick on a head in its frame; ``amount`` in [0, 1] fades it."""
        scale = head.pose.scale
        view = Viewport.around(head.points[mesh.OUTER_LIPS], frame.size, MARGIN * scale)
        if min(view.size) < 4:
            return
        before = frame.read(view.slices)
        source = before.astype(np.float32)
        lips = lip_mask(head, view, source)
        brightness = gray(source) + DARK
        mean = _mean(brightness, lips).item() + 1e-3
        smooth = (blur(brightness * lips, SHAPE * scale) + 0.01 * mean) / (blur(lips, SHAPE * scale) + 0.01)
        # What is brighter at the edge is skin or teeth, and no highlight.
        brightness -= (brightness - smooth).clip(0) * (1 - ramp(blur(lips, REACH * scale / 2), (0.7, 1.0)))
        creases, white = brightness / smooth, (self.white * head.light).astype(np.float32)
        diffuse = (smooth / mean) ** SHADING * np.minimum(creases, 1 + HIGHLIGHT[1] / 2) ** CREASES
        specular = GLOSS * (brightness - smooth) * ramp(creases - 1, HIGHLIGHT)
        painted = diffuse[..., None] * (white * self.colour.astype(np.float32))
        painted += specular[..., None] * (white / white.mean())
        opacity = np.float32(amount * (1 - (1 - COVERAGE) ** self.coats)) * camera_blur(lips, 0, head.velocity)
        change = opacity[..., None] * (painted - source)
        frame.write(view.slices, before, cv2.add(source, change, dtype=cv2.CV_8U))


def lip_mask(head: Head, view: Viewport, image: np.ndarray) -> np.ndarray:
    """(H, W) in [0, 1]: the visible lips, without teeth and skin, in a viewport's image (H, W, 3) float32."""
    scale, points = head.pose.scale, view.local(head.points)
    outer, inner = (fill_polygon(points[contour], view.size) for contour in (mesh.OUTER_LIPS, mesh.INNER_LIPS))
    # Blurred, a mask serves as a signed distance from its edge, which is at 0.5.
    mouth, opening = blur(outer, REACH * scale), blur(inner, REACH * scale)
    visible = view.from_crop(visible_skin(head.masks), head.quad)
    colours = np.log(blur(image, max(GRAIN * scale, 0.5)) + DARK)
    core, skin = visible * ramp(mouth - 2 * opening, (0.5, 0.9)), visible * (1 - ramp(mouth, (0.02, 0.2)))
    evidence = blur(np.tanh(_log_odds(colours, core, skin) / 3), REACH * scale / 2)
    # A blur blunts the corners; there, lip colours within the mesh's contour count as well.
    mouth = np.maximum(mouth, blur(outer, REACH * scale / 2) * ramp(evidence, (0.0, 0.8)))
    inside = ramp(mouth + 0.3 * evidence, (INSIDE - EDGE, INSIDE + EDGE))
    redness = colours[..., 0] - colours[..., 1]
    # In profile the mesh's lips may lie anywhere on the teeth; the real ones are no less red than the skin.
    red, green, _ = np.log(head.light + DARK).tolist()
    paler = max(_mean(redness, core).item(), red - green) - redness
    is_turned = float(ramp(np.abs(head.pose.view[0]), TURNED))
    teeth = ramp(paler, TEETH) * np.maximum(ramp(opening, (0.05, 0.2)), is_turned)
    return visible * inside * (1 - ramp(opening, (0.35, 0.7))) * (1 - teeth) * (1 - ramp(paler, FOREIGN))


def _mean(image: np.ndarray, weights: np.ndarray) -> np.ndarray:
    """(C,) weighted mean of an image (H, W) or (H, W, C); 0 without any weight."""
    return weights.ravel() @ image.reshape(weights.size, -1) / (weights.sum() + 1e-6)


def _log_odds(colours: np.ndarray, first: np.ndarray, second: np.ndarray) -> np.ndarray:
    """(H, W) that a colour (H, W, 3) belongs to the first of two masks (H, W), by linear discriminant analysis.

    They are near 0 everywhere if both have the same colours.
    """
    means, scatter = [_mean(colours, mask) for mask in (first, second)], 1e-4 * np.eye(3)
    for mean, mask in zip(means, (first, second), strict=True):
        centred = colours.reshape(-1, 3) - mean
        scatter += (centred.T * mask.ravel()) @ centred / (2 * mask.sum() + 1e-6)
    direction = np.linalg.solve(scatter, means[0] - means[1]).astype(np.float32)
    return colours @ direction - direction @ (means[0] + means[1]) / 2
