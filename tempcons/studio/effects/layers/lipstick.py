"""Lipstick: change the albedo of the lips and keep their shading, creases and highlights.

The mesh locates the lips roughly, and the frame's colours refine their edge. Lengths are in eye distances.
"""

from dataclasses import dataclass, field, replace

import cv2
import numpy as np

from tempcons.base.arrays import blur, mean_within
from tempcons.compositing.image_ops import gray, ramp
from tempcons.compositing.layers.surface import DARK
from tempcons.compositing.matting import behind_occluders
from tempcons.compositing.viewport import Viewport, camera_blur
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.masks.occlusion import visible_skin
from tempcons.faces.mesh_tracking import TURNED
from tempcons.faces.raster import fill_polygon
from tempcons.studio.effects.layers.dye import DyeLayer
from tempcons.studio.effects.layers.light import SKIN_HUE, estimate_light
from tempcons.video.buffer import FrameBuffer

SKIN_MARGIN = 0.16  # width of the surrounding skin that the lips are compared with
EDGE_SIGMA = 0.03  # sets how far colours can move the edge of the lips
DENOISE_SIGMA = 0.01  # blur that removes noise from the colours
# Value of the blurred mask at the edge; above 0.5, because painting outside the lips is most visible.
EDGE_THRESHOLD = 0.62
EDGE_SOFTNESS = 0.3  # half the range of mask values over which the edge fades
SHADING_SIGMA = 0.05  # blur that separates shading from creases
# Exponents on the lips' shading and creases. Shading is reduced, because part of it is the lips' own pigment. Creases
# are amplified, because a strong colour would hide them.
SHADING_POWER, CREASE_POWER = 0.9, 1.4
# GLOSS is the weight of highlights. A pixel becomes a highlight as it exceeds the local brightness by the fractions
# HIGHLIGHT_RAMP.
GLOSS, HIGHLIGHT_RAMP = 0.9, (0.0, 0.3)
# A pixel is left unpainted as its log redness falls short of the lips' by these amounts. TEETH_RAMP applies next to the
# mouth's opening, and NON_LIP_RAMP everywhere.
TEETH_RAMP, NON_LIP_RAMP = (0.1, 0.25), (0.25, 0.5)


@dataclass(frozen=True)
class Lipstick(DyeLayer):
    """A single colour on both lips."""

    # The colour (3,) of white, relative to the light on the face.
    white: np.ndarray = field(default_factory=lambda: 1.3 / SKIN_HUE)

    def fitted_to(self, head: Head, frame: FrameBuffer) -> Lipstick:
        """Adapt the lipstick to a scene's light. In monochrome video it becomes grey, and a warning is logged once."""
        white, has_colour = estimate_light(head, frame)
        if not has_colour:
            self.warn_once("apply: the picture has no colour, so lipstick only makes the lips darker or lighter")
        return replace(self, colour=self.visible_colour(has_colour), white=white)

    def render(self, head: Head, frame: FrameBuffer, amount: float = 1.0) -> None:
        """Paint the lipstick onto a head in its frame, with opacity ``amount`` in [0, 1]."""
        scale = head.pose.scale
        view = Viewport.around(head.points[mesh.OUTER_LIPS], frame.size, SKIN_MARGIN * scale)
        if view.is_tiny:
            return
        before = frame.read(view.slices)
        source = before.astype(np.float32)
        lips = lip_mask(head, view, source)
        brightness = gray(source) + DARK
        mean = mean_within(brightness, lips).item() + 1e-3
        sigma = SHADING_SIGMA * scale
        smooth = (blur(brightness * lips, sigma) + 0.01 * mean) / (blur(lips, sigma) + 0.01)
        # Brighter pixels at the edge are skin or teeth, not highlights.
        brightness -= (brightness - smooth).clip(0) * (1 - ramp(blur(lips, EDGE_SIGMA * scale / 2), (0.7, 1.0)))
        creases = brightness / smooth
        white = (self.white * head.light).astype(np.float32)
        diffuse = (smooth / mean) ** SHADING_POWER * np.minimum(creases, 1 + HIGHLIGHT_RAMP[1] / 2) ** CREASE_POWER
        specular = GLOSS * (brightness - smooth) * ramp(creases - 1, HIGHLIGHT_RAMP)
        painted = diffuse[..., None] * (white * self.colour.astype(np.float32))
        painted += specular[..., None] * (white / white.mean())
        opacity = np.float32(amount * self.coverage()) * camera_blur(lips, 0, head.velocity)
        change = opacity[..., None] * (painted - source)
        frame.write(view.slices, before, behind_occluders(head, view, before, cv2.add(source, change, dtype=cv2.CV_8U)))


def lip_mask(head: Head, view: Viewport, image: np.ndarray) -> np.ndarray:
    """Segment the visible lips, without teeth and skin, in a viewport's image (H, W, 3) float32; (H, W) in [0, 1]."""
    scale = head.pose.scale
    points = view.local(head.points)
    outer = fill_polygon(points[mesh.OUTER_LIPS], view.size)
    inner = fill_polygon(points[mesh.INNER_LIPS], view.size)
    # A blurred mask approximates the signed distance from its edge, which lies at 0.5.
    mouth = blur(outer, EDGE_SIGMA * scale)
    opening = blur(inner, EDGE_SIGMA * scale)
    visible = view.from_crop(visible_skin(head.masks), head.quad)
    colours = np.log(blur(image, max(DENOISE_SIGMA * scale, 0.5)) + DARK)
    core = visible * ramp(mouth - 2 * opening, (0.5, 0.9))
    skin = visible * (1 - ramp(mouth, (0.02, 0.2)))
    evidence = blur(np.tanh(_log_odds(colours, core, skin) / 3), EDGE_SIGMA * scale / 2)
    # Blurring rounds off the corners, so lip-coloured pixels inside the mesh's contour count too.
    mouth = np.maximum(mouth, blur(outer, EDGE_SIGMA * scale / 2) * ramp(evidence, (0.0, 0.8)))
    inside = ramp(mouth + 0.3 * evidence, (EDGE_THRESHOLD - EDGE_SOFTNESS, EDGE_THRESHOLD + EDGE_SOFTNESS))
    redness = colours[..., 0] - colours[..., 1]
    # In profile the mesh's lips can lie on the teeth. Real lips are at least as red as the skin.
    red, green, _ = np.log(head.light + DARK).tolist()
    paler = max(mean_within(redness, core).item(), red - green) - redness
    is_turned = float(ramp(np.abs(head.pose.view[0]), TURNED))
    teeth = ramp(paler, TEETH_RAMP) * np.maximum(ramp(opening, (0.05, 0.2)), is_turned)
    return visible * inside * (1 - ramp(opening, (0.35, 0.7))) * (1 - teeth) * (1 - ramp(paler, NON_LIP_RAMP))


def _log_odds(colours: np.ndarray, first: np.ndarray, second: np.ndarray) -> np.ndarray:
    """Return the log odds (H, W) that a colour (H, W, 3) belongs to the first of two masks (H, W).

    Uses linear discriminant analysis. The result is near 0 everywhere if both masks have the same colours.
    """
    means = [mean_within(colours, mask) for mask in (first, second)]
    scatter = 1e-4 * np.eye(3)
    for mean, mask in zip(means, (first, second), strict=True):
        centred = colours.reshape(-1, 3) - mean
        scatter += (centred.T * mask.ravel()) @ centred / (2 * mask.sum() + 1e-6)
    direction = np.linalg.solve(scatter, means[0] - means[1]).astype(np.float32)
    return colours @ direction - direction @ (means[0] + means[1]) / 2
