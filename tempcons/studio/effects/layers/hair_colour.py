"""Hair colour: the hair gets another pigment, and keeps its own strands, shading and highlights.

Lengths are in eye distances, and intensities from 0 to 255.

The constants were set by inspecting the sheets of ``experiments.benchmarks.filter_sheet``; none was fitted. "Lower" and
"Higher" say what goes wrong if one is moved.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import ClassVar

import cv2
import numpy as np

from tempcons.base.arrays import blur, coarse_blur, masked_blur
from tempcons.compositing.image_ops import bounding_box, ramp
from tempcons.compositing.layer import FLAG
from tempcons.compositing.matting import MATTE_RADIUS
from tempcons.compositing.viewport import Viewport, camera_blur, estimate_softness
from tempcons.faces.crop import crop_to_source, side_px, transform
from tempcons.faces.head import Head
from tempcons.faces.masks.occlusion import opacity
from tempcons.faces.masks.wide_crop import WideCrop, area
from tempcons.faces.raster import silhouette
from tempcons.studio.effects.layers.dye import DyeLayer
from tempcons.studio.effects.layers.hair_mask import CERTAIN, MIN_AREA, HairCrop, colour_odds, hair_posterior
from tempcons.studio.effects.layers.light import LUMA, black_body, estimate_light
from tempcons.studio.effects.layers.strands import strand_matte, strand_texture, texture_quad
from tempcons.video.buffer import FrameBuffer

# A pixel is examined if its probability of hair exceeds MIN_EXAMINED, and may be dyed above MIN_DYED.
# Lower: more of the frame is processed. Higher: stray hairs stay undyed.
MIN_EXAMINED, MIN_DYED = 0.03, 0.1
# The dye is fitted again when the visible hair grows by this factor.
# Lower: its shade steps often. Higher: it keeps a shade that was measured on a few strands.
REFIT_GROWTH = 2
# Hair counts increasingly as grey between these log brightnesses, relative to the face.
# Lower: dark hair is dyed. Higher: grey is missed.
GREY_BRIGHTNESS_RAMP = -0.62, -0.3
# Hair stops counting as grey between these log ratios of red to blue.
# Lower: grey is missed. Higher: blond hair is dyed.
GREY_SATURATION_RAMP = 0.15, 0.3

# Hair beside the skull counts increasingly as dense between the probabilities DENSE_RAMP. The skull's mask fades out
# between the distances SKULL_RAMP from its centre.
# Lower: an ear or the scalp is dyed. Higher: hair in warm light stays undyed.
DENSE_RAMP, SKULL_RAMP = (0.9, 1), (1.3, 1.7)
# Density of a pixel that has exactly the hair's colour. Lower: noise leaves undyed specks. Higher: the scalp is dyed.
HAIR_DENSITY = 1.12

# The blur that separates strands from shading.
# Lower: locks lose their contrast. Higher: shading is amplified as strands.
STRANDS = 0.06
# Intensity that is added before a logarithm. Lower: the noise of black hair is amplified. Higher: its strands are lost.
BLACK = 13.0
# Standard deviations of log intensity that dyed hair is given.
# Lower: it looks like a helmet. Higher: it looks streaked.
SHADING_CONTRAST, STRAND_CONTRAST = 0.33, 0.2
# The largest factors on the source's shading and strands.
# Lower: synthetic strands replace the real ones. Higher: the codec's noise shows.
MAX_GAINS = 1.2, 2.0
# The intensity of the codec's noise.
# Lower: the codec's blocks become blotches. Higher: faint real strands are lost.
CODEC_NOISE = 1.5
# Log intensity of the brightest highlight. Lower: the hair is dull. Higher: background between the strands glows.
MAX_HIGHLIGHT = 0.55
# Two thresholds on the blurred hair mask, as ramps. DEPTH_RAMP selects pixels deep inside the hair, and INTERIOR_RAMP
# selects all pixels but those at the outline.
# Lower: skin and ringing at the outline count as highlights. Higher: thin locks are flat and dark.
DEPTH_RAMP, INTERIOR_RAMP = (0.4, 1.0), (0.6, 1.0)
# Synthetic strands fade with the cosine of the head's rotation since the fit. This is the lowest cosine that is used.
# Lower: turned hair is flat. Higher: the strands of the front view show in profile.
MIN_VIEW_COSINE = 0.7
# Synthetic shading darkens the hair near its outline, up to this fraction of the full depth, and brightens the rest.
# Lower: the crown glows. Higher: the outline is too dark.
NEUTRAL_DEPTH = 0.8
# Log intensity that hair loses where head and neck hide all light, and the blur of that shadow.
# Lower: light hair glows beside the neck, or the shadow has an edge. Higher: the hair there looks undyed.
AMBIENT_OCCLUSION, OCCLUSION_BLUR = 1.0, 0.4
# The fraction of the head's shadow that falls on a single lock. Lower: the lock glows. Higher: it looks undyed.
LOCK_OCCLUSION = 0.4
# How fast log saturation falls with log brightness. Lower: the dye looks like paint. Higher: highlights turn grey.
DESATURATION = 0.55
# Highlights above KNEE are compressed to stay below KNEE + HEADROOM. Both are fractions of white.
# Lower: blond is dull. Higher: it clips.
KNEE, HEADROOM = 0.7, 0.4


@dataclass(frozen=True)
class HairModel:
    """Measurements of one person's hair in one scene."""

    colour_odds: np.ndarray  # see :func:`colour_odds`
    brightness: float  # median log intensity of the hair, relative to the light on the face
    gains: list[float]  # factors on the contrast of the source's shading and of its strands
    flatness: float  # contrast that the amplified shading still lacks, and that is synthesised
    texture: np.ndarray  # see :func:`strand_texture`
    view: np.ndarray  # (3,) the ``Pose.view`` of the frame that the texture was made from
    colour: np.ndarray  # (3,) mean colour of the darker half of the hair, relative to the light on the face
    uptake: float  # factor on the number of coats: the hair's greyness in [0, 1] with ``only_grey``, otherwise 1


@dataclass(frozen=True)
class HairColour(DyeLayer):
    """One colour on all of a person's hair."""

    stored: ClassVar = DyeLayer.stored | {"only_grey": FLAG}
    coat_opacity: ClassVar = 0.92  # Lower: dark hair stays muddy. Higher: a larger strength adds nothing.
    only_grey: bool = False  # dye the hair only as far as it is grey
    # :meth:`fitted_to` sets the next three fields.
    model: HairModel | None = None  # None without visible hair
    white: np.ndarray | float = 1.0  # (3,) the colour of white, relative to the light on the face
    hair_area: float = 0.0  # area of the hair in the fitted frame, in square eye distances
    needs_hair: ClassVar = True  # whether to warn if a person has no visible hair
    grid_px: ClassVar = 30  # maximum samples per eye distance of the grid for smooth quantities

    def fitted_to(self, head: Head, frame: FrameBuffer) -> HairColour:
        """Measure a person's hair and light; warn once if no hair is visible."""
        crop = HairCrop.from_frame(head, frame)
        white, has_colour = estimate_light(head, frame)
        if not crop.shows_hair and self.needs_hair and not self.only_grey:
            self.warn_once("edit: no hair is visible on this person; the dye begins when some comes into view")
        colour = self.visible_colour(has_colour)
        model = self._measure(crop, head, frame, white) if crop.shows_hair else None
        return replace(self, colour=colour, model=model, white=white, hair_area=area(head.masks.hair > CERTAIN))

    def needs_refit(self, head: Head) -> bool:
        """Return whether more hair is visible than at the fit. Dyed hair needs much more: a refit shifts its shade."""
        return area(head.masks.hair > CERTAIN) > (REFIT_GROWTH if self.model else 1) * self.hair_area + MIN_AREA / 2

    def _measure(self, crop: HairCrop, head: Head, frame: FrameBuffer, white: np.ndarray) -> HairModel:
        view, small, maps = _surroundings(crop, head, frame, self.grid_px)
        odds = colour_odds(small, head.light, maps[0])
        scale = head.pose.scale
        mask = hair_posterior(small, head.light, maps, odds)[0]
        source = frame.read(view.slices)
        alpha = view.upsample(mask)
        intensity = _intensity(source)
        grid = view.coarse(scale)
        core = cv2.erode(alpha, np.ones((5, 5), np.uint8)) > CERTAIN
        core = core if core.any() else alpha >= alpha.max()
        shading = view.upsample(masked_blur(cv2.log(_intensity(small)), mask**4, STRANDS * scale / view.step))[core]
        contrasts = np.array([shading.std(), (np.log(intensity[core]) - shading).std()]) + 1e-3
        gains = np.minimum(np.array([SHADING_CONTRAST, STRAND_CONTRAST]) / contrasts, MAX_GAINS)
        flatness = float(np.sqrt(max(SHADING_CONTRAST**2 - (gains[0] * contrasts[0]) ** 2, 0)))
        texture = strand_texture(grid.downsample(intensity), grid.downsample(alpha), head, grid)
        texel_px = float(side_px(texture_quad(head))) / len(texture)
        texture = blur(texture, estimate_softness(frame, head.points) / 2 / texel_px)
        brightness = float(np.median(shading) - np.log(head.light.mean() + BLACK))
        is_dark = intensity <= np.median(intensity[core])
        colour = source[core & is_dark].mean(0) / head.light
        uptake = _greyness(source[core] / (white * head.light), brightness) if self.only_grey else 1.0
        return HairModel(odds, brightness, gains.tolist(), flatness, texture, head.pose.view, colour, uptake)

    def render(self, head: Head, frame: FrameBuffer, amount: float = 1.0) -> None:
        """Dye the hair of a head in its frame; ``amount`` in [0, 1] fades the dye."""
        if self.model and self.model.uptake:
            self.dye(head, frame, WideCrop.from_frame(head, frame), amount)

    def dye(self, head: Head, frame: FrameBuffer, wide: WideCrop, amount: float) -> None:
        """Like :meth:`render`, given the head's wide crop."""
        if (model := self.model) is None:
            return
        crop = HairCrop.from_wide_crop(head, wide)
        if crop.probability.max() < CERTAIN:
            return
        around, small, maps = _surroundings(crop, head, frame, self.grid_px)
        mask, strays = hair_posterior(small, head.light, maps, model.colour_odds)
        view, cells = around.trimmed(cv2.dilate((mask > MIN_DYED).view(np.uint8), np.ones((9, 9), np.uint8)))
        if view.is_tiny:
            return
        before = np.ascontiguousarray(frame.read(view.slices))
        coarse = _intensity(small[cells])
        mask = mask[cells]
        intensity = _intensity(before)
        unit = head.pose.scale / view.step
        shading = masked_blur(cv2.log(coarse), np.square(mask * mask), STRANDS * unit)
        probability, _, reach, _ = maps
        probability = probability[cells]
        reach = reach[cells]
        strays = strays[cells]
        slope, offset = strand_matte(coarse, mask, strays, MATTE_RADIUS * unit)
        alpha = (view.upsample(slope) * intensity + view.upsample(offset)).clip(0, 1)
        density = _hair_density(before, model.colour * head.light, head.light)
        # There is no scalp under loose locks or beside the skull, so skin-coloured pixels there are warmly lit hair.
        beside_skull = ramp(probability * mask, DENSE_RAMP) * (1 - _skull(head, view))
        density += view.upsample(strays * (1 - opacity(probability)) + beside_skull)
        alpha *= np.square(density.clip(0, 1))
        # Where background or scalp shows between the strands, the hair is as bright as denser hair nearby.
        detail = cv2.log(intensity) - view.upsample(shading)
        strands = detail * np.square(alpha * alpha)
        shade = _shade(model, head, view, mask, reach, shading, strands)
        dyed = _shade_pigment(self.colour, black_body(self.white * head.light), shade)
        alpha *= np.float32(amount * self.coverage(model.uptake))
        frame.write(view.slices, before, _replace_light(before, dyed, alpha, cv2.exp(strands - detail)))


def _replace_light(image: np.ndarray, dyed: np.ndarray, alpha: np.ndarray, ratio: np.ndarray) -> np.ndarray:
    """Replace only the hair's part of each pixel of an image (H, W, 3) uint8 with the dyed hair.

    ``ratio`` (H, W) is the intensity of the hair relative to the pixel's, which includes what is behind it.
    """
    added = cv2.merge([cv2.convertScaleAbs(alpha, alpha=255)] * 3)
    removed = cv2.merge([cv2.convertScaleAbs(alpha * ratio.clip(0, 1), alpha=255)] * 3)
    after = cv2.add(cv2.multiply(image, 255 - removed, scale=1 / 255), cv2.multiply(dyed, added, scale=1 / 255))
    # No pixel is brightened beyond the dye's colour. Otherwise a matte that is too wide would leave a halo.
    return cv2.min(after, cv2.max(image, dyed))


def _greyness(albedo: np.ndarray, brightness: float) -> float:
    """Return how grey hair is, in [0, 1], from its colours (N, 3) in white light and its ``HairModel.brightness``."""
    red, _, blue = np.log(np.median(albedo, axis=0) + 0.02)
    return float(ramp(np.array(brightness), GREY_BRIGHTNESS_RAMP) * (1 - ramp(red - blue, GREY_SATURATION_RAMP)))


def _surroundings(
    crop: HairCrop, head: Head, frame: FrameBuffer, grid_px: int
) -> tuple[Viewport, np.ndarray, Sequence[np.ndarray]]:
    """Return a viewport around all that may be hair, and on its grid the pixels (h, w, 3) and the crop's maps."""
    mask = crop.probability + crop.reach > MIN_EXAMINED
    size = np.array(frame.size[::-1])
    step = int(np.clip(np.ceil(head.pose.scale / grid_px), 1, size.min()))
    box = transform(crop_to_source(crop.quad, len(mask)), bounding_box(mask) - 0.5)
    box[0] = box[0].clip(0, size - step) // (2 * step) * 2 * step  # a grid that moved over the frame would flicker
    view = replace(Viewport.around(np.stack([box[0], np.maximum(box[1], box[0] + step)]), frame.size, 0), step=step)
    small = frame.read(view.slices, step)
    rows, columns = np.subtract(view.grid, small.shape[:2])
    padded = cv2.copyMakeBorder(small, 0, rows, 0, columns, cv2.BORDER_REPLICATE)
    return view, padded, cv2.split(view.from_crop(crop.maps, crop.quad))


def _intensity(image: np.ndarray) -> np.ndarray:
    """Return the luma (H, W) float32 of a uint8 image, plus ``BLACK``."""
    return cv2.cvtColor(image, cv2.COLOR_RGB2GRAY) + np.float32(BLACK)


def _hair_density(image: np.ndarray, hair: np.ndarray, skin: np.ndarray) -> np.ndarray:
    """Return how much (H, W) of each pixel of a uint8 image is hair rather than scalp, given their colours (3,).

    Scalp is both brighter and redder than dark hair, and a highlight only brighter. Hair that is as bright or as red
    as the skin can't be told from it, and counts as dense.
    """
    red, green, _ = cv2.split(image)
    densities = []
    for values, axis in ((red, [1, 0, 0]), (cv2.subtract(red, green), [1, -1, 0])):
        start, length = (np.stack([hair, skin - hair]) @ axis).clip(0)
        slope = length / (length**2 + start**2 + BLACK)
        densities.append(cv2.addWeighted(values, -255 * slope, values, 0, 255 * (HAIR_DENSITY + slope * start)))
    return cv2.max(*densities) * np.float32(1 / 255)


def _skull(head: Head, view: Viewport) -> np.ndarray:
    """Return a soft mask (h, w) of the cranium."""
    x, y, _ = view.local(head.pose.to_image(np.array([0, -0.4, 0.9]))).tolist()
    rows, columns = (np.arange(side, dtype=np.float32) for side in view.grid)
    distance = np.sqrt(np.square(columns - x) + np.square(rows - y)[:, None]) * (view.step / head.pose.scale)
    return 1 - ramp(distance, SKULL_RAMP)


def _shade(
    model: HairModel,
    head: Head,
    view: Viewport,
    hair: np.ndarray,
    reach: np.ndarray,
    shading: np.ndarray,
    strands: np.ndarray,
) -> np.ndarray:
    """Return the log brightness (H, W) of dyed hair, around 0. Contrast that the source lacks is synthesised.

    Args:
        hair, reach: (h, w) the mask, and ``HairCrop.reach``.
        shading: (h, w) the source's smooth log intensity in the hair.
        strands: (H, W) the source's log intensity minus ``shading``.
    """
    unit = head.pose.scale / view.step
    depth = ramp(coarse_blur(hair, 2 * MATTE_RADIUS * unit), DEPTH_RAMP)
    interior = ramp(cv2.blur(hair, (5, 5)), INTERIOR_RAMP)
    energy = coarse_blur(interior * np.square(cv2.resize(strands, hair.shape[::-1])), 3 * STRANDS * unit)
    energy /= coarse_blur(interior, 3 * STRANDS * unit) + np.float32(1e-3)
    # A Wiener filter limits the gain. Otherwise a light dye on dark hair would turn the codec's blocks into blotches.
    gain = model.gains[1] * energy / (energy + CODEC_NOISE**2 * cv2.exp(-2 * shading))
    missing = (STRAND_CONTRAST - gain * np.sqrt(energy)).clip(0, 1)
    missing *= max(float(model.view @ head.pose.view), MIN_VIEW_COSINE) ** 2
    gain *= 0.5 + 0.5 * interior  # the codec rings at the outline
    shading = shading - np.float32(model.brightness + np.log(head.light.mean() + BLACK))
    # Brighter pixels at the hair's edge are skin or background, not highlights.
    shading = model.gains[0] * np.minimum(shading, depth * shading)
    amplified = view.upsample(gain) * cv2.GaussianBlur(strands, (3, 3), 0.45)
    strands = np.minimum(amplified, view.upsample(MAX_HIGHLIGHT * interior))
    # Hair curves away from the light towards its outline and its roots.
    bulk = cv2.blur(cv2.dilate(depth, np.ones((15, 15), np.uint8)), (9, 9))  # a single lock is lit from all sides
    shading += 2 * model.flatness * (depth - NEUTRAL_DEPTH * bulk)
    near_skin = cv2.blur(1 - reach, (5, 5))
    shadow = (LOCK_OCCLUSION + (1 - LOCK_OCCLUSION) * bulk) * _occlusion(head, view)
    shading -= AMBIENT_OCCLUSION * (shadow + near_skin / 2)
    matrix = crop_to_source(replace(view, step=1).local(texture_quad(head)), len(model.texture))
    texture = camera_blur(cv2.warpAffine(model.texture, matrix, view.size[::-1]), 0, head.velocity)
    return view.upsample(shading) + strands + view.upsample(missing) * texture


def _occlusion(head: Head, view: Viewport) -> np.ndarray:
    """Return the shadow (h, w) in [0, 1] beside the jaw and neck, which dark hair doesn't show and light hair does."""
    shape = head.pose.to_image(np.array([[x, y, 0.9] for x in (-1.1, 1.1) for y in (0.2, 2.2)]))
    shadow = silhouette(view.local(shape), view.grid)
    return coarse_blur(shadow, OCCLUSION_BLUR * head.pose.scale / view.step)


def _shade_pigment(colour: np.ndarray, white: np.ndarray, shade: np.ndarray) -> np.ndarray:
    """Return (H, W, 3) uint8 of a pigment (3,) in a light (3,), at a log brightness (H, W) around 0.

    By Beer and Lambert's law, light that has passed through more hair is both darker and more saturated.
    """
    steps = np.linspace(-2, 2, 256)[:, None]
    steps = np.minimum(steps, MAX_HIGHLIGHT * np.tanh(steps.clip(0) / MAX_HIGHLIGHT))
    brightness = max(float(LUMA @ colour), 0.02)
    hue = (colour.clip(0.02) / brightness) ** np.exp(-DESATURATION * steps)
    linear = brightness * np.exp(steps) * hue / (hue @ LUMA)[:, None]
    table = white * np.where(linear < KNEE, linear, KNEE + HEADROOM * np.tanh((linear - KNEE) / HEADROOM))
    indices = cv2.convertScaleAbs(shade.clip(-2, 2), alpha=255 / 4, beta=255 / 2)
    return cv2.applyColorMap(indices, cv2.convertScaleAbs(table[:, None]))
