"""Hair colour: the hair gets another pigment, and keeps its own strands, shading and highlights.

Lengths are eye distances.
"""

from __future__ import annotations

import logging
from dataclasses import dataclass, field, replace
from typing import ClassVar

import cv2
import numpy as np

from tempcons.compositing.image_ops import blur, coarse_blur, masked_blur, ramp
from tempcons.compositing.layer import COLOUR, FLAG, STRENGTH, Layer
from tempcons.compositing.layers.strands import comb, straightness
from tempcons.compositing.light import LUMA, black_body, estimate_light
from tempcons.compositing.matting import MATTE_RADIUS, matte
from tempcons.compositing.viewport import Viewport
from tempcons.faces.crop import crop_to_source, transform
from tempcons.faces.head import Head
from tempcons.faces.masks.hair import CERTAIN, MIN_AREA, HairCrop, colour_odds, hair_posterior
from tempcons.faces.masks.wide_crop import WideCrop, area
from tempcons.faces.raster import silhouette
from tempcons.video.buffer import FrameBuffer

log = logging.getLogger(__name__)

GRID_PX = 30  # approximate samples per eye distance of the grid for smooth quantities
STRANDS = 0.06  # blur that separates strands from shading
BLACK = 13.0  # intensity that is added before a logarithm, since black hair is noisy
SHADING_CONTRAST, STRAND_CONTRAST = 0.33, 0.2  # standard deviations of log intensity that dyed hair is given
MAX_GAINS = 1.1, 2.0  # of shading and strands; more would show the codec's noise
MAX_HIGHLIGHT = 0.55  # log intensity; what is much brighter than the hair is mostly background between its strands
# Hair is grey if it has more than this log brightness, relative to the face, and less than this log saturation.
GREY_BRIGHTNESS_RAMP, GREY_SATURATION_RAMP = (-0.62, -0.3), (0.15, 0.3)
AMBIENT_OCCLUSION = 1.0  # log intensity that hair loses where the head and neck hide all light
COVERAGE = 0.92  # of the dye at strength 1


@dataclass(frozen=True)
class HairModel:
    """What is measured of one person's hair in one scene."""

    colour_odds: np.ndarray  # see :func:`colour_odds`
    brightness: float  # median log intensity of the hair, relative to the light on the face
    gains: list[float]  # of its shading and its strands
    straightness: float  # see :func:`straightness`
    colour: np.ndarray  # (3,) of the darker half of the hair, relative to the light on the face
    uptake: float  # factor on the coats: how grey the hair is, if only grey hair is dyed


@dataclass(frozen=True)
class HairColour(Layer):
    """One colour on all of a person's hair."""

    stored: ClassVar = {"colour": COLOUR, "coats": STRENGTH, "only_grey": FLAG}
    colour: np.ndarray  # (3,) sRGB in [0, 1], in white light
    coats: float = 1.0
    only_grey: bool = False  # dye the hair only as far as it is grey
    # What is fitted to a person.
    model: HairModel | None = None  # None without visible hair
    white: np.ndarray | float = 1.0  # (3,) the colour of white, relative to the light on the face
    seen_area: float = 0.0  # of the hair in the frame that it was fitted to
    _warnings: set[str] = field(default_factory=set, compare=False, init=False)
    needs_hair: ClassVar = True  # whether to warn about a person without any

    def coverage(self, uptake: float = 1.0) -> float:
        """Return the opacity of all coats."""
        return 1 - (1 - COVERAGE) ** (self.coats * uptake)

    def fitted_to(self, head: Head, frame: FrameBuffer) -> HairColour:
        """Measure a person's hair and light; warn once if no hair is visible."""
        crop, (white, has_colour) = HairCrop.from_frame(head, frame), estimate_light(head, frame)
        if not crop.shows_hair and self.needs_hair and not self.only_grey and not self._warnings:
            self._warnings.add("no hair")
            log.warning("edit: no hair is visible on this person; the dye begins when some comes into view")
        colour = self.colour if has_colour else np.full(3, LUMA @ self.colour)
        model = self._measure(crop, head, frame, white) if crop.shows_hair else None
        return replace(self, colour=colour, model=model, white=white, seen_area=area(head.masks.hair > CERTAIN))

    def needs_refit(self, head: Head) -> bool:
        """Return whether a head shows more hair. Once the dye is on, it takes twice as much, as its shade may step."""
        return area(head.masks.hair > CERTAIN) > (2 if self.model else 1) * self.seen_area + MIN_AREA / 2

    def _measure(self, crop: HairCrop, head: Head, frame: FrameBuffer, white: np.ndarray) -> HairModel:
        scale = head.pose.scale
        view = _hair_window(crop, head, frame, margin=0.5)
        before, grid = frame.read(view.slices), view.coarse(scale)
        small = view.downsample(before)
        prior = view.from_crop(crop.probability, crop.quad)
        source = before.astype(np.float32)
        mask = hair_posterior(small, head.light, prior, odds := colour_odds(small, head.light, prior))
        alpha, intensity = matte(source, mask, view, scale), cv2.cvtColor(source, cv2.COLOR_RGB2GRAY)
        core = cv2.erode(alpha, np.ones((5, 5), np.uint8)) > CERTAIN
        core = core if core.any() else alpha >= alpha.max()
        straight = straightness(grid.downsample(intensity), grid.downsample(alpha), scale / grid.step)
        weight = view.downsample(alpha)
        shading, strands = _bands(comb(intensity, weight, head, view, straight)[0], weight, view, scale)
        shading = view.upsample(shading)[core]
        contrasts = np.array([shading.std(), strands[core].std()]) + 1e-3
        gains = np.minimum(np.array([SHADING_CONTRAST, STRAND_CONTRAST]) / contrasts, MAX_GAINS)
        brightness = float(np.median(shading) - np.log(head.light.mean() + BLACK))
        colour = source[core & (intensity <= np.median(intensity[core]))].mean(0) / head.light
        uptake = _greyness(source[core] / (white * head.light), brightness) if self.only_grey else 1.0
        return HairModel(odds, brightness, gains.tolist(), straight, colour, uptake)

    def render(self, head: Head, frame: FrameBuffer, amount: float = 1.0) -> None:
        """Dye the hair of a head in its frame; ``amount`` in [0, 1] fades the dye."""
        if self.model and self.model.uptake:
            self.dye(head, frame, WideCrop.from_frame(head, frame), amount)

    def dye(self, head: Head, frame: FrameBuffer, wide: WideCrop, amount: float) -> None:
        """Like :meth:`render`, given the head's wide crop."""
        if (model := self.model) is None:
            return
        crop = HairCrop.from_wide_crop(head, wide)
        view = _hair_window(crop, head, frame, margin=MATTE_RADIUS)
        if min(view.grid) < 4:
            return
        before, scale = frame.read(view.slices), head.pose.scale
        small, unit = view.downsample(before), scale / view.step
        prior = view.from_crop(np.maximum(crop.probability, crop.nearby), crop.quad)
        mask = hair_posterior(small, head.light, prior, model.colour_odds)
        alpha = matte(before, mask, view, scale) * _hair_density(before, model.colour * head.light, head.light)
        weight, purity = view.downsample(alpha), np.square(alpha * alpha)
        # Where background or scalp shows between the strands, the hair has the colour of denser hair nearby.
        nearby = masked_blur(small, np.square(weight * weight), MATTE_RADIUS * unit)
        hair = cv2.blendLinear(before, view.upsample(cv2.convertScaleAbs(nearby)), purity, 1 - purity)
        combed, added = comb(
            cv2.cvtColor(hair, cv2.COLOR_RGB2GRAY).astype(np.float32), weight, head, view, model.straightness
        )
        shading, strands = _bands(combed, weight, view, scale)
        shading -= np.float32(model.brightness + np.log(head.light.mean() + BLACK))
        # Wispy hair at the edge is bright from the background behind it.
        shading = np.minimum(shading, ramp(blur(weight, 2 * MATTE_RADIUS * unit), (0.5, 0.95)) * shading)
        shade = view.upsample(model.gains[0] * shading + added - AMBIENT_OCCLUSION * _occlusion(head, view))
        dyed = _shade_pigment(self.colour, black_body(self.white * head.light), shade + model.gains[1] * strands)
        opacity = cv2.merge([cv2.convertScaleAbs(alpha, alpha=255 * amount * self.coverage(model.uptake))] * 3)
        more, less = (
            cv2.multiply(cv2.subtract(*pair), opacity, scale=1 / 255) for pair in ((dyed, hair), (hair, dyed))
        )
        # No pixel passes the dye's colour, or the background would get a halo where the matte is too wide.
        after = before + cv2.min(more, cv2.subtract(dyed, before)) - cv2.min(less, cv2.subtract(before, dyed))
        frame.write(view.slices, before, after)


def _greyness(albedo: np.ndarray, brightness: float) -> float:
    """Return how grey hair is, in [0, 1], from its colours (N, 3) in white light and its ``HairModel.brightness``."""
    red, _, blue = np.log(np.median(albedo, axis=0) + 0.02)
    return float(ramp(np.array(brightness), GREY_BRIGHTNESS_RAMP) * (1 - ramp(red - blue, GREY_SATURATION_RAMP)))


def _hair_window(crop: HairCrop, head: Head, frame: FrameBuffer, margin: float) -> Viewport:
    """Return a viewport around all that may be hair, with a grid for smooth quantities."""
    mask, scale = crop.probability + crop.nearby > 0.03, head.pose.scale
    left, top, width, height = cv2.boundingRect(mask.view(np.uint8))
    box = transform(crop_to_source(crop.quad, len(mask)), np.array([[left, top], [left + width, top + height]]) - 0.5)
    return replace(Viewport.around(box, frame.size, margin * scale), step=max(round(scale / GRID_PX), 1))


def _hair_density(image: np.ndarray, hair: np.ndarray, skin: np.ndarray) -> np.ndarray:
    """Return how much (H, W) of each pixel of a uint8 image is hair rather than scalp, given their colours (3,).

    Scalp is both brighter and redder than dark hair, and a highlight only brighter. Hair that is as bright or as red
    as the skin can't be told from it, and counts as dense.
    """
    red, green, _ = cv2.split(image)
    densities = []
    for values, axis in ((red, [1, 0, 0]), (cv2.subtract(red, green), [1, -1, 0])):
        start, length = (np.stack([hair, skin - hair]) @ axis).clip(0)
        scalp = (np.arange(256) - start) * length / (length**2 + start**2 + BLACK)
        densities.append(cv2.LUT(values, 1 - ramp(scalp, (0.1, 0.9)).astype(np.float32)))
    return np.maximum(*densities)


def _bands(intensity: np.ndarray, hair: np.ndarray, view: Viewport, scale: float) -> tuple[np.ndarray, np.ndarray]:
    """Split an intensity (H, W) into the log shading (h, w) of the hair (h, w) on the grid, and its strands (H, W)."""
    brightness, unit = cv2.log(cv2.GaussianBlur(intensity, (3, 3), 0.5) + BLACK), scale / view.step
    shading = masked_blur(view.downsample(brightness), hair**2, STRANDS * unit)
    # What is brighter at the hair's edge is skin or background, not a highlight.
    strands, interior = brightness - view.upsample(shading), ramp(blur(hair, MATTE_RADIUS * unit / 2), (0.7, 1.0))
    strands -= strands.clip(-0.5 / BLACK, 0.5 / BLACK) / 2  # so small a step may be the rounding of black
    return shading, np.minimum(strands, view.upsample(interior) * strands)


def _occlusion(head: Head, view: Viewport) -> np.ndarray:
    """Return the shadow (h, w) in [0, 1] beside the jaw and neck, which dark hair doesn't show and light hair does."""
    shape = head.pose.to_image(np.array([[x, y, 0.9] for x in (-1.1, 1.1) for y in (0.2, 2.2)]))
    shadow = silhouette(view.local(shape), view.grid)
    return coarse_blur(shadow, 0.4 * head.pose.scale / view.step)


def _shade_pigment(colour: np.ndarray, white: np.ndarray, shade: np.ndarray) -> np.ndarray:
    """Return (H, W, 3) uint8 of a pigment (3,) in a light (3,), at a log brightness (H, W) around 0.

    By Beer and Lambert's law, light that has passed through more hair is both darker and more saturated.
    """
    steps = np.linspace(-2, 2, 256)[:, None]
    steps = np.minimum(steps, MAX_HIGHLIGHT * np.tanh(steps.clip(0) / MAX_HIGHLIGHT))
    brightness = max(float(LUMA @ colour), 0.02)
    hue = (colour.clip(0.02) / brightness) ** np.exp(-0.55 * steps)
    linear = brightness * np.exp(steps) * hue / (hue @ LUMA)[:, None]
    table = white * np.where(linear < 0.7, linear, 0.7 + 0.4 * np.tanh((linear - 0.7) / 0.4))  # highlights roll off
    indices = cv2.convertScaleAbs(np.maximum(shade, -2), alpha=255 / 4, beta=255 / 2)
    return cv2.merge([cv2.LUT(indices, channel) for channel in cv2.convertScaleAbs(table.T)])
