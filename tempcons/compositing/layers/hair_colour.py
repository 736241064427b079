"""Hair colour: the hair gets another pigment, and keeps its own strands, shading and highlights.

Lengths are eye distances.
"""

from __future__ import annotations

import logging
from dataclasses import dataclass, replace
from typing import ClassVar

import cv2
import numpy as np

from tempcons.compositing.image_ops import blur, gray, guided_filter, masked_blur, ramp
from tempcons.compositing.layer import COLOUR, FLAG, STRENGTH, Layer
from tempcons.compositing.layers.lipstick import LUMA, estimate_light
from tempcons.compositing.layers.strands import comb, straightness
from tempcons.compositing.viewport import Viewport
from tempcons.faces.crop import crop_to_source, transform
from tempcons.faces.head import Head
from tempcons.faces.masks.hair import CERTAIN, HairCrop
from tempcons.faces.masks.wide_crop import SIZE
from tempcons.faces.raster import silhouette
from tempcons.video.buffer import FrameBuffer

log = logging.getLogger(__name__)

GRID_PX = 64  # points across an eye distance, at most, of the grid for the matte's coefficients
MATTE_RADIUS, MATTE_EPS = 0.06, 30.0  # of the guided filter; the second in squared intensity
SURROUND = 0.08  # blur over which the colours of hair and background are estimated
STRANDS = 0.06  # blur that separates strands from shading
BLACK = 13.0  # intensity that is added before a logarithm, since black hair is noisy
SHADING_CONTRAST, STRAND_CONTRAST = 0.33, 0.2  # standard deviations of log intensity that dyed hair is given
MAX_GAINS = 1.1, 2.0  # of shading and strands; more would show the codec's noise
MAX_HIGHLIGHT = 0.55  # log intensity; what is much brighter than the hair is mostly background between its strands
NOISE = 1.5  # intensity; smaller differences between neighbouring pixels are the codec's
# Hair is grey if it has more than this log brightness, relative to the face, and less than this log saturation.
GREY_BRIGHTNESS_RAMP, GREY_SATURATION_RAMP = (-0.62, -0.3), (0.15, 0.3)
AMBIENT_OCCLUSION = 1.0  # log intensity that hair loses where the head and neck hide all light
WARMTH = 0.0, 0.25  # range of the log ratio of red to green, and of green to blue, in the light
# The light is a guess, and blond that is too dim reads as brown; so it is pulled towards a normal exposure.
EXPOSURE_TRUST, NORMAL_WHITE = 0.55, 215.0
COVERAGE = 0.92  # of the dye at strength 1


@dataclass(frozen=True)
class HairModel:
    """What is measured of one person's hair in one scene."""

    colour_odds: np.ndarray  # see :meth:`HairCrop.colour_odds`
    brightness: float  # median log intensity of the hair, relative to the light on the face
    gains: list[float]  # of its shading and its strands
    straightness: float  # see :func:`straightness`
    white: np.ndarray  # (3,) the colour of white, relative to the light on the face
    has_colour: bool  # false in monochrome video
    uptake: float  # factor on the coats: how grey the hair is, if only grey hair is dyed


@dataclass(frozen=True)
class HairColour(Layer):
    """One colour on all of a person's hair."""

    stored: ClassVar = {"colour": COLOUR, "coats": STRENGTH, "only_grey": FLAG}
    colour: np.ndarray  # (3,) sRGB in [0, 1], in white light
    coats: float = 1.0
    only_grey: bool = False  # dye the hair only as far as it is grey
    model: HairModel | None = None  # None until it is fitted, and for a person without visible hair

    def fitted_to(self, head: Head, frame: FrameBuffer) -> HairColour:
        """Measure a person's hair and light; warn if no hair is visible."""
        crop = HairCrop.from_frame(head, frame)
        if not crop.shows_hair:
            if not self.only_grey:
                log.warning("edit: no hair is visible on this person, so its colour doesn't change")
            return replace(self, model=None)
        odds = crop.colour_odds()
        view, mask = _hair_window(crop, odds, head, frame)
        source = frame.read(view.slices).astype(np.float32)
        alpha = _matte(source, mask, view, head.pose.scale)
        core = cv2.erode(alpha, np.ones((5, 5), np.uint8)) > CERTAIN
        core = core if core.any() else alpha >= alpha.max()
        straight = straightness(view.downsample(gray(source)), view.downsample(alpha), head.pose.scale / view.step)
        shading, strands = _bands(comb(gray(source), alpha, head, view, straight)[0], alpha, head.pose.scale)
        contrasts = np.array([shading[core].std(), strands[core].std()]) + 1e-3
        gains = np.minimum(np.array([SHADING_CONTRAST, STRAND_CONTRAST]) / contrasts, MAX_GAINS)
        brightness = float(np.median(shading[core]) - np.log(head.light.mean() + BLACK))
        white, has_colour = estimate_light(head, frame)
        uptake = _greyness(source[core] / (white * head.light), brightness) if self.only_grey else 1.0
        model = HairModel(odds, brightness, gains.tolist(), straight, white, has_colour, uptake)
        return replace(self, model=model if uptake else None)

    def render(self, head: Head, frame: FrameBuffer, amount: float = 1.0) -> None:
        """Dye the hair of a head in its frame; ``amount`` in [0, 1] fades the dye."""
        if (model := self.model) is None:
            return
        view, mask = _hair_window(HairCrop.from_frame(head, frame), model.colour_odds, head, frame)
        if min(view.grid) < 4:
            return
        before, scale = frame.read(view.slices), head.pose.scale
        source = before.astype(np.float32)
        alpha = _matte(source, mask, view, scale)
        hair = _foreground(source, alpha, view, scale)
        combed, added = comb(gray(hair), alpha, head, view, model.straightness)
        shading, strands = _bands(combed, alpha, scale)
        shading -= np.float32(model.brightness + np.log(head.light.mean() + BLACK))
        # Wispy hair at the edge is bright from the background behind it.
        depth = ramp(blur(view.downsample(alpha), 2 * MATTE_RADIUS * scale / view.step), (0.5, 0.95))
        shading = np.minimum(shading, view.upsample(depth) * shading)
        shade = model.gains[0] * shading + model.gains[1] * strands + added - AMBIENT_OCCLUSION * _occlusion(head, view)
        colour = self.colour if model.has_colour else np.full(3, LUMA @ self.colour)
        dyed = _shade_pigment(colour, _black_body(model.white * head.light), shade)
        opacity = np.float32(amount * (1 - (1 - COVERAGE) ** (self.coats * model.uptake))) * alpha
        after = source + cv2.multiply(dyed - hair, cv2.merge([opacity] * 3))
        # Where the matte is too wide, the background would get a halo.
        after = np.clip(after, np.minimum(source, dyed), np.maximum(source, dyed))
        frame.write(view.slices, before, cv2.convertScaleAbs(after))


def _greyness(albedo: np.ndarray, brightness: float) -> float:
    """Return how grey hair is, in [0, 1], from its colours (N, 3) in white light and its ``HairModel.brightness``."""
    red, _, blue = np.log(np.median(albedo, axis=0) + 0.02)
    return float(ramp(np.array(brightness), GREY_BRIGHTNESS_RAMP) * (1 - ramp(red - blue, GREY_SATURATION_RAMP)))


def _hair_window(crop: HairCrop, odds: np.ndarray, head: Head, frame: FrameBuffer) -> tuple[Viewport, np.ndarray]:
    """Return a viewport around the hair, and the hair's mask on its grid."""
    mask, scale = crop.mask(odds), head.pose.scale
    left, top, width, height = cv2.boundingRect((mask > 0.1).view(np.uint8))
    box = transform(crop_to_source(crop.quad, SIZE), np.array([[left, top], [left + width, top + height]]))
    view = replace(Viewport.around(box, frame.size, 3 * MATTE_RADIUS * scale), step=int(np.ceil(scale / GRID_PX)))
    return view, view.from_crop(mask, crop.quad) if min(view.grid) else mask[:0]


def _matte(image: np.ndarray, mask: np.ndarray, view: Viewport, scale: float) -> np.ndarray:
    """Return the alpha (H, W) of a mask (h, w) on the grid, with the edges of the image (H, W, 3)."""
    slopes, offset = guided_filter(view.downsample(image), mask, MATTE_RADIUS * scale / view.step, MATTE_EPS)
    alpha = cv2.transform(image * view.upsample(slopes), np.ones((1, 3))) + view.upsample(offset)
    return ramp(alpha, (0.03, 0.85))


def _foreground(image: np.ndarray, alpha: np.ndarray, view: Viewport, scale: float) -> np.ndarray:
    """Return the hair's own colours (H, W, 3), without the background that shows between its strands.

    Source: Forte and Pitié, "Approximate Fast Foreground Colour Estimation", 2021.
    """
    small, weight, sigma = view.downsample(image), view.downsample(alpha), SURROUND * scale / view.step
    hair, background = (view.upsample(masked_blur(small, one**2, sigma)) for one in (weight, 1 - weight))
    weights = cv2.merge([alpha] * 3)
    return (hair + weights * (image - background - weights * (hair - background))).clip(0, 255)


def _bands(intensity: np.ndarray, alpha: np.ndarray, scale: float) -> tuple[np.ndarray, np.ndarray]:
    """Split an intensity (H, W) into the logarithms of the hair's shading and of its strands."""
    brightness = np.log(cv2.bilateralFilter(intensity, 7, NOISE, 2.5) + BLACK)
    shading = masked_blur(brightness, alpha**2, STRANDS * scale)
    # What is brighter at the hair's edge is skin or background, not a highlight.
    strands, interior = brightness - shading, ramp(blur(alpha, MATTE_RADIUS * scale / 2), (0.7, 1.0))
    return shading, np.minimum(strands, interior * strands)


def _occlusion(head: Head, view: Viewport) -> np.ndarray:
    """Return the shadow (H, W) in [0, 1] beside the jaw and neck, which dark hair doesn't show and light hair does."""
    shape = head.pose.to_image(np.array([[x, y, 0.9] for x in (-1.1, 1.1) for y in (0.2, 2.2)]))
    shadow = silhouette(view.local(shape), view.grid)
    return view.upsample(blur(shadow, 0.4 * head.pose.scale / view.step))


def _black_body(white: np.ndarray) -> np.ndarray:
    """Reduce a light (3,) to its brightness and warmth; any error towards green or blue would turn blond olive."""
    warmth = np.clip(np.log(white[0] / white[2]) / 2, *WARMTH)
    return (
        white.mean() ** EXPOSURE_TRUST
        * NORMAL_WHITE ** (1 - EXPOSURE_TRUST)
        * np.exp(warmth * np.array([0.8, 0.2, -1]))
    )


def _shade_pigment(colour: np.ndarray, white: np.ndarray, shade: np.ndarray) -> np.ndarray:
    """Return (H, W, 3) intensities of a pigment (3,) in a light (3,), at a log brightness (H, W) around 0.

    By Beer and Lambert's law, light that has passed through more hair is both darker and more saturated.
    """
    steps = np.linspace(-2, 2, 256)[:, None]
    steps = np.minimum(steps, MAX_HIGHLIGHT * np.tanh(steps.clip(0) / MAX_HIGHLIGHT))
    brightness = max(float(LUMA @ colour), 0.02)
    hue = (colour.clip(0.02) / brightness) ** np.exp(-0.55 * steps)
    linear = brightness * np.exp(steps) * hue / (hue @ LUMA)[:, None]
    table = white * np.where(linear < 0.7, linear, 0.7 + 0.4 * np.tanh((linear - 0.7) / 0.4))  # highlights roll off
    indices = cv2.convertScaleAbs(np.maximum(shade, -2), alpha=255 / 4, beta=255 / 2)
    return cv2.LUT(cv2.merge([indices] * 3), table.astype(np.float32)[None])
