"""Fit one pair of glasses to the glasses that the generator renders on a scene's reference frames.

The darkening that the edit causes in each reference frame is projected onto the front of the glasses and averaged over
all views and both halves. The rim's shape is fitted to that map by least squares, with ordinary glasses as the prior.
"""

import logging
from dataclasses import replace

import numpy as np
from scipy.optimize import OptimizeResult, least_squares
from scipy.special import expit

from tempcons.base.arrays import blur, sample
from tempcons.compositing.image_ops import LOG_OFFSET, gray, is_monochrome
from tempcons.compositing.layers.accessory import Glasses, fit_to_head, glasses_pose, scene_colours
from tempcons.compositing.layers.glasses_model import GlassesModel, LensShape
from tempcons.compositing.reference_frames import FRONTAL_SINE, ReferenceFrames, frame_quality
from tempcons.faces.crop import source_to_crop, transform
from tempcons.faces.geometry import Geometry

log = logging.getLogger(__name__)

STEP = 0.02  # spacing of the samples on the front, in eye distances
X, Y = np.meshgrid(np.arange(0, 1.2, STEP), np.arange(-0.55, 0.85, STEP))
PRIOR_STD = LensShape(0.025, 0.08, 0.04, 0.07, 0.8, 0.6, 0.04, 0.02)  # standard deviations of the prior
LOWER_BOUNDS = LensShape(0.12, 0.0, 0.36, 0.24, 2, 2, 0.04, 0.03)
UPPER_BOUNDS = LensShape(0.18, 0.13, 0.44, 0.32, 5, 4, 0.16, 0.044)
# The fit starts once from each of these half heights of a lens, with the upper rim START_TOP above the eyes.
START_HEIGHTS, START_TOP = (0.25, 0.28, 0.31), 0.2
PRIOR_WEIGHT = 0.06  # weight of the prior relative to the data term, whose target has norm 1
# A rim counts as visible above the first log darkening, and a lens counts as tinted above the second.
MIN_DARKENING, TINTED_DARKENING = 0.1, 0.45
# The fraction of the light that passes through clear lenses, and the range of that fraction for tinted lenses.
CLEAR_TRANSMISSION, TINTED_TRANSMISSION = 0.95, (0.1, 0.3)
# The rim is at most this bright, relative to the face. The generator renders thin rims too pale.
MAX_RIM_BRIGHTNESS = 0.33


def fit_glasses(references: ReferenceFrames, softness_px: float, tinted: bool = False) -> Glasses:
    """Fit the glasses of a scene whose video has a blur of ``softness_px``. ``tinted`` forces dark lenses."""
    geometry = references.geometry
    quality = frame_quality(references.geometry)
    shape = np.average([geometry.pose(i).to_head(points) for i, points in enumerate(geometry.points)], 0, quality)
    model, nose = fit_to_head(LensShape(), shape)
    views = np.array([geometry.pose(index).view[:2] for index in range(len(geometry))])
    weights = quality * np.exp(-((views / FRONTAL_SINE) ** 2).sum(1)) + 1e-9
    fronts = [_sample_fronts(references, index, model, nose) for index in range(len(geometry))]
    before, after = np.average(fronts, axis=0, weights=weights).astype(np.float32)
    lens, rim_darkening, lens_darkening = fit_lens(gray(np.log((before + LOG_OFFSET) / (after + LOG_OFFSET))))
    if max(rim_darkening, lens_darkening) < MIN_DARKENING:
        first = geometry.aligned.frame_ids.min()
        log.warning("stitch: the generator shows no clear glasses around frame %d; an ordinary pair is used", first)
        lens = LensShape()
    materials = _fit_materials(lens, before, after, tinted or lens_darkening > TINTED_DARKENING, geometry)
    return Glasses(replace(model, lens=lens), nose, *materials, softness_px)


def _sample_fronts(references: ReferenceFrames, index: int, model: GlassesModel, nose: np.ndarray) -> list[np.ndarray]:
    """Sample the images before and after the edit at X and Y, (H, W, 3) each, averaging the left and right half."""
    geometry = references.geometry
    size = references.size
    pose = glasses_pose(geometry.head(index), nose)
    to_crop = source_to_crop(geometry.aligned.quads[index], size)
    halves = [transform(to_crop, pose.to_image(model.on_front(np.dstack([x, Y])))[..., :2]) for x in (X, -X)]
    half_weight = float(expit(-10 * pose.view[0]))  # the generator renders the far lens of a turned face poorly
    images = (render(index, size) for render in (references.before, references.after))
    sampled = ([sample(image, half.astype(np.float32), padding="zeros") for half in halves] for image in images)
    return [np.average(pair, 0, [half_weight, 1 - half_weight]) for pair in sampled]


def fit_lens(darkening: np.ndarray) -> tuple[LensShape, float, float]:
    """Fit a lens shape to a log darkening (H, W) at X and Y; also return the darkening of its rim and of its lens."""

    def evaluate(values: np.ndarray, sigma: float) -> tuple[np.ndarray, np.ndarray]:
        """Return the residuals and the darkening of rim, lens and background, after a blur of ``sigma`` samples."""
        target = blur(darkening, sigma).ravel()
        masks = [blur(mask, sigma).ravel() for mask in _rim_and_lens_masks(LensShape(*values))]
        basis = np.column_stack([*masks, np.ones(X.size)])
        coefficients = np.linalg.lstsq(basis, target, rcond=None)[0]
        coefficients[0] = max(coefficients[0], 0)
        error = (basis @ coefficients - target) / (np.linalg.norm(target - target.mean()) + 1e-6)
        return np.concatenate([error, PRIOR_WEIGHT * (values - LensShape()) / PRIOR_STD]), coefficients

    def refine(start: np.ndarray, sigma: float) -> OptimizeResult:
        options = {"bounds": (LOWER_BOUNDS, UPPER_BOUNDS), "x_scale": PRIOR_STD, "max_nfev": 12}
        return least_squares(lambda values: evaluate(values, sigma)[0], start, **options)

    starts = (np.array(LensShape(y=height - START_TOP, half_height=height)) for height in START_HEIGHTS)
    best = refine(min((refine(start, 2.0) for start in starts), key=lambda fit: fit.cost).x, 1.0).x
    rim, lens, _ = evaluate(best, 1.0)[1].tolist()
    return LensShape(*best.tolist()), rim, lens


def _rim_and_lens_masks(lens: LensShape) -> tuple[np.ndarray, np.ndarray]:
    """Return soft masks (H, W) of the rim and the lens at X and Y."""
    level = lens.level(X, Y)
    distance = (level - 1) / (np.hypot(*np.gradient(level, STEP)) + 1e-6)
    inside = expit((-lens.thickness / 2 - distance) / (STEP / 3))
    outside = expit((lens.thickness / 2 - distance) / (STEP / 3))
    return outside - inside, inside


def _fit_materials(
    shape: LensShape, before: np.ndarray, after: np.ndarray, is_tinted: bool, geometry: Geometry
) -> tuple[np.ndarray, np.ndarray, np.ndarray, np.ndarray]:
    """Return the colour, transmission, white and black of :class:`Glasses`, in the first reference frame's light."""
    rim, lens = (mask > 0.7 for mask in _rim_and_lens_masks(shape))
    crop = geometry.aligned.frames.take(0)
    light = geometry.light[0]
    colour = np.percentile(after[rim], 20, axis=0)
    transmission = np.full(3, CLEAR_TRANSMISSION)
    if is_tinted:
        transmission = np.median((after[lens] + 1) / (before[lens] + 1), axis=0).clip(*TINTED_TRANSMISSION)
    if is_monochrome(crop):
        colour = light * colour.mean() / light.mean()
        transmission = np.full(3, transmission.mean())
    colour = colour * min(1.0, MAX_RIM_BRIGHTNESS * light.mean() / max(colour.mean(), 1e-6))
    return colour / light, transmission, *scene_colours(crop, light)
