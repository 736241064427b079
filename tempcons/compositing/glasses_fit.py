"""Fit one pair of glasses to those that the generator renders on a scene's keyframes.

How much the edit darkens each keyframe is projected onto the front of the pair, where all views and both halves are
averaged. The rim's shape is fitted to that by least squares, with an ordinary pair as the prior.
"""

import logging
from dataclasses import replace

import cv2
import numpy as np
from scipy.optimize import OptimizeResult, least_squares
from scipy.special import expit

from tempcons.compositing.accessory import Glasses, fit_to_head, glasses_pose, scene_colours
from tempcons.compositing.glasses_model import GlassesModel, LensShape
from tempcons.compositing.image_ops import BLACK, blur, gray, is_monochrome
from tempcons.compositing.keyframes import FRONTAL, Keyframes, frame_quality
from tempcons.faces.crop import source_to_crop, transform
from tempcons.faces.geometry import Geometry

log = logging.getLogger(__name__)

STEP = 0.02  # eye distances between the samples of the front
X, Y = np.meshgrid(np.arange(0, 1.2, STEP), np.arange(-0.55, 0.85, STEP))
SPREAD = LensShape(0.025, 0.08, 0.04, 0.07, 0.8, 0.6, 0.04, 0.02)  # standard deviations of the prior
LOWER, UPPER = LensShape(0.12, 0.0, 0.36, 0.24, 2, 2, 0.04, 0.03), LensShape(0.18, 0.13, 0.44, 0.32, 5, 4, 0.16, 0.044)
HEIGHTS, ABOVE_EYES = (0.25, 0.28, 0.31), 0.2  # half heights that the fit starts from; their upper rim
PRIOR = 0.06  # its weight against the error of all samples, which have the norm 1
VISIBLE, TINTED = 0.1, 0.45  # log darkening from which a rim shows, and from which a lens is dark
CLEAR, TINT = 0.95, (0.1, 0.3)  # transmission of clear lenses, and its range for dark ones
BRIGHTEST_RIM = 0.33  # of the face's brightness: thin rims come out of the generator paler than they are


def fit_glasses(keyframes: Keyframes, softness_px: float, tinted: bool = False) -> Glasses:
    """The pair of a scene, whose video has a blur of ``softness_px``; ``tinted`` lenses are dark in any case."""
    geometry, quality = keyframes.geometry, frame_quality(keyframes.geometry)
    shape = np.average([geometry.pose(i).to_head(points) for i, points in enumerate(geometry.points)], 0, quality)
    model, nose = fit_to_head(LensShape(), shape)
    views = np.array([geometry.pose(index).view[:2] for index in range(len(geometry))])
    weights = quality * np.exp(-((views / FRONTAL) ** 2).sum(1)) + 1e-9
    fronts = [_fronts(keyframes, index, model, nose) for index in range(len(geometry))]
    before, after = np.average(fronts, axis=0, weights=weights).astype(np.float32)
    lens, rim_darkening, lens_darkening = fit_lens(gray(np.log((before + BLACK) / (after + BLACK))))
    if max(rim_darkening, lens_darkening) < VISIBLE:
        first = geometry.aligned.frame_ids.min()
        log.warning("stitch: the generator shows no clear glasses around frame %d; an ordinary pair is used", first)
        lens = LensShape()
    return _with_materials(
        replace(model, lens=lens), nose, before, after, tinted or lens_darkening > TINTED, geometry, softness_px
    )


def _fronts(keyframes: Keyframes, index: int, model: GlassesModel, nose: np.ndarray) -> list[np.ndarray]:
    """(H, W, 3) the images without and with the edit at X and Y, as means of the left and the right half."""
    geometry, size = keyframes.geometry, keyframes.size
    pose, to_crop = glasses_pose(geometry.head(index), nose), source_to_crop(geometry.aligned.quads[index], size)
    halves = [transform(to_crop, pose.to_image(model.on_front(np.dstack([x, Y])))[..., :2]) for x in (X, -X)]
    places = [cv2.split(half.astype(np.float32)) for half in halves]
    nearer = float(expit(-10 * pose.view[0]))  # the generator loses the far half of a turned face's
    images = (picture(index, size) for picture in (keyframes.before, keyframes.after))
    return [
        np.average(
            [cv2.remap(image, x, y, cv2.INTER_LINEAR) for x, y in places],
            0,
            [nearer, 1 - nearer],
        )
        for image in images
    ]


def fit_lens(darkening: np.ndarray) -> tuple[LensShape, float, float]:
    """The shape that explains a log darkening (H, W) at X and Y, and how much its rim and its lens darken."""

    def explain(values: np.ndarray, sigma: float) -> tuple[np.ndarray, np.ndarray]:
        """Residuals, and the darkening of rim, lens and everything, with all images blurred by ``sigma`` samples."""
        target, *masks = (blur(image, sigma).ravel() for image in (darkening, *_rim_and_lens(LensShape(*values))))
        basis = np.column_stack([*masks, np.ones(X.size)])
        amounts = np.linalg.lstsq(basis, target, rcond=None)[0]
        amounts[0] = max(amounts[0], 0)
        error = (basis @ amounts - target) / (np.linalg.norm(target - target.mean()) + 1e-6)
        return np.concatenate([error, PRIOR * (values - LensShape()) / SPREAD]), amounts

    def refine(start: np.ndarray, sigma: float) -> OptimizeResult:
        options = {"bounds": (LOWER, UPPER), "x_scale": SPREAD, "max_nfev": 12}
        return least_squares(lambda values: explain(values, sigma)[0], start, **options)

    starts = (np.array(LensShape(y=height - ABOVE_EYES, half_height=height)) for height in HEIGHTS)
    best = refine(min((refine(start, 2.0) for start in starts), key=lambda fit: fit.cost).x, 1.0).x
    rim, lens, _ = explain(best, 1.0)[1].tolist()
    return LensShape(*best.tolist()), rim, lens


def _rim_and_lens(lens: LensShape) -> tuple[np.ndarray, np.ndarray]:
    """Soft masks (H, W) at X and Y."""
    level = lens.level(X, Y)
    distance = (level - 1) / (np.hypot(*np.gradient(level, STEP)) + 1e-6)
    inside, outside = (expit((edge - distance) / (STEP / 3)) for edge in (-lens.thickness / 2, lens.thickness / 2))
    return outside - inside, inside


def _with_materials(
    model: GlassesModel,
    nose: np.ndarray,
    before: np.ndarray,
    after: np.ndarray,
    is_tinted: bool,
    geometry: Geometry,
    softness_px: float,
) -> Glasses:
    """The pair with the colours of the generator's, in the light of the first keyframe."""
    rim, lens = (mask > 0.7 for mask in _rim_and_lens(model.lens))
    crop, light = geometry.aligned.frames.take(0), geometry.light[0]
    colour = np.percentile(after[rim], 20, axis=0)
    transmission = (
        np.median((after[lens] + 1) / (before[lens] + 1), axis=0).clip(*TINT) if is_tinted else np.full(3, CLEAR)
    )
    if is_monochrome(crop):
        colour, transmission = light * colour.mean() / light.mean(), np.full(3, transmission.mean())
    colour = colour * min(1.0, BRIGHTEST_RIM * light.mean() / max(colour.mean(), 1e-6))
    materials = colour / light, transmission, *scene_colours(crop, light)
    return Glasses(model, nose, *materials, softness_px)
