"""Choose the frame filter that gives photos the texture and the saturation of a style's examples."""

from collections.abc import Iterable, Sequence
from dataclasses import replace

import numpy as np

from tempcons.base.arrays import blur, resized_square
from tempcons.base.settings.frame_filter import PENCIL, FrameFilter
from tempcons.compositing.style_layer.frame_filter import BLACK_LEVEL, CROP_PX, apply_filter, luma
from tempcons.editing.styles.portrait import GRID, AlignedPortrait
from tempcons.faces.raster import silhouette

SIZE = 256  # the side in px at which texture is compared; many examples are no sharper
CANDIDATES = *(FrameFilter(smoothing) for smoothing in (0.0, 0.06, 0.12, 0.2)), FrameFilter(smoothing=0.2, lines=0.8)
# The rows and columns of the face in an aligned portrait.
FACE = slice(SIZE * 3 // 10, SIZE * 17 // 20), slice(SIZE * 3 // 10, SIZE * 7 // 10)
MAX_SATURATION = 1.15  # the largest factor on the saturation; more would change a person's skin tone
PAPER_SATURATION, PAPER_BRIGHTNESS = 0.3, 0.65  # examples that are less colourful and brighter are drawings on paper
# Examples count as pencil drawings only if their colours deviate from a single hue by less than this intensity. Pencil
# measures under 1, dim photos 3, and paintings 7.
PAPER_HUE_SPREAD = 3.0


def fit_frame_filter(examples: Iterable[AlignedPortrait], photos: Sequence[AlignedPortrait]) -> FrameFilter:
    """Return the filter whose results on photos have statistics closest to those of the examples."""
    saturation = float(np.median([_saturation(p) for p in examples]) / np.median([_saturation(p) for p in photos]))
    if saturation < PAPER_SATURATION and np.median([np.median(luma(p.image)) for p in examples]) > PAPER_BRIGHTNESS:
        if np.median([_hue_spread(example) for example in examples]) < PAPER_HUE_SPREAD:
            return PENCIL
        saturation = 1.0  # only the skin is white, which says nothing about hair and clothes
    wanted = np.mean([_contrasts(resized_square(example.image, SIZE)) for example in examples], axis=0)
    images = [resized_square(photo.image, SIZE) for photo in photos]

    def distance(candidate: FrameFilter) -> float:
        reached = np.mean([_contrasts(apply_filter(image, candidate, SIZE / CROP_PX)) for image in images], axis=0)
        return float(np.var(reached - wanted))  # the overall contrast is a matter of light

    return replace(min(CANDIDATES, key=distance), saturation=round(min(saturation, MAX_SATURATION), 2))


def _saturation(portrait: AlignedPortrait) -> float:
    face = resized_square(portrait.image, SIZE)[FACE]
    return float(np.median((np.ptp(face, axis=2) + 1e-3) / (face.max(2) + BLACK_LEVEL)))


def _hue_spread(portrait: AlignedPortrait) -> float:
    """Return how far the colours of face and hair are from a function of brightness, as one ink on any paper is."""
    is_head = (silhouette(portrait.points, GRID) > 0.5) | (portrait.masks.hair > 0.5)
    colours = blur(portrait.image, 2.0)[is_head][::7]
    powers = np.vander(colours.mean(1), 3)
    return 255 * float((colours - powers @ np.linalg.lstsq(powers, colours, rcond=None)[0]).std())


def _contrasts(image: np.ndarray) -> np.ndarray:
    """Return log quantiles of the fine contrast: the low ones measure texture, the high ones edges and lines."""
    brightness = np.log(luma(image) + BLACK_LEVEL)
    return np.log(np.quantile(abs(brightness - blur(brightness, 1.0))[FACE], (0.1, 0.3, 0.5, 0.95)) + 1e-3)
