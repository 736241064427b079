"""Occluder detection by background subtraction on the UV chart, with the face's own appearance as the background.

A region that extends inwards from the face's outline is a candidate if it differs strongly from skin, or if it has
changed. It is an occluder if most of its boundary is an image edge; changes of lighting and expression have no such
edge. Colours are logarithmic and relative to the face's own skin in the frame, so neither skin colour nor exposure
matters.

Lengths are in mask pixels, where the eyes are 32 apart. Masks are uint8, 0 or 1.

The constants were set by inspecting the masks on the development clips of ``experiments/benchmarks/quality.yaml``; none
was fitted. "Lower" and "Higher" say what goes wrong if one is moved. A missed occluder is painted over, and a false one
leaves a hole in the edit.
"""

from functools import cache
from typing import NamedTuple

import cv2
import numpy as np

from tempcons.base.arrays import blur, sample, shrunk
from tempcons.faces import mesh
from tempcons.faces.head import MASK_PX
from tempcons.faces.raster import Raster, connected_components, fill_contours, rasterise, signed_areas
from tempcons.faces.template import append_rings, load_template

# Side of the chart. Lower: the model lacks the face's detail. Higher: it is slower, and gains nothing on such masks.
CHART_PX = 112
# Fraction of the skin's intensity that is added before the logarithm.
# Lower: the noise of dark pixels counts as a change. Higher: dark occluders lose their contrast.
LOG_OFFSET = 0.15
OPPONENT = np.array([[1 / 3, 1 / 3, 1 / 3], [1, -1, 0], [0.5, 0.5, -1]])  # brightness, red, yellow
# Factors from log colours to the 8-bit image of the watershed. Lower: faint edges round to 0. Higher: colours clip.
WATERSHED_GAINS = np.array([80, 250, 250], np.float32)

# Log colour by which a pixel may differ from the running mean. Darkening gets more, because shadows are common.
# Lower: shadows and expressions count as occluders. Higher: a hand in the skin's colour is missed.
DARK_TOLERANCE, BRIGHT_TOLERANCE, HUE_TOLERANCE = 0.35, 0.09, 0.05
# Log darkness and log hue by which a pixel must differ from skin to be something else.
# Lower: deep shadows and blush count as occluders. Higher: hair and cloth are missed.
NON_SKIN_DARKNESS, NON_SKIN_HUE = 0.9, 0.27
# Replaces NON_SKIN_HUE where a beard may grow.
# Lower: a beard counts as an occluder. Higher: a flower at the chin is missed.
BEARD_HUE = 0.5

# Fraction of the running mean that each frame replaces.
# Lower: a new expression counts as a change for long. Higher: a slow occluder is learned as skin.
RATE = 0.15
# Factor on RATE in changed pixels, which may turn out to be occluded later. It has the same trade-off as RATE.
CHANGED_RATE_FACTOR = 0.2
# Blur of the estimated change of lighting. Lower: it explains occluders away. Higher: it misses the shading of a turn.
LIGHT_PX = 8.0
# The estimated change of lighting fades out where less than this fraction of the pixels is usable. It has the same
# trade-off as LIGHT_PX.
MIN_LIGHT_SUPPORT = 0.02

# Log colour per pixel that counts as an edge. Lower: shadows count as occluders. Higher: blurred hands are missed.
MIN_EDGE = 0.025
# Fraction of a new occluder's boundary that must be an edge. It has the same trade-off as MIN_EDGE.
MIN_EDGE_FRACTION = 0.75
# A region continues an occluder of the previous frame if the fraction KEPT_OVERLAP of it overlaps that occluder. Its
# edges then need only KEPT_EDGE times the usual strength, along KEPT_EDGE_FRACTION of its boundary.
# Lower: false occluders persist. Higher: real ones flicker.
KEPT_OVERLAP, KEPT_EDGE, KEPT_EDGE_FRACTION = 0.25, 0.7, 0.55
# A frame's typical change and typical edge are this percentile. An occluder must exceed them by these factors.
# Lower: a grimace or noise counts as an occluder. Higher: occluders are missed in such frames.
TYPICAL_PERCENTILE, CHANGE_FACTOR, EDGE_FACTOR = 60, 3.0, 1.8
# Three outlines are tried for each occluder. The strictest multiplies the threshold on the change by this factor.
# Lower: that outline leaks into a shadow. Higher: it has holes.
STRICT_FACTOR = 2
# Fraction of an occluder that must differ from the face behind it.
# Lower: an outline that has leaked into the face stays. Higher: a hand in the skin's colour is missed.
MIN_CHANGED_FRACTION = 0.22
# Pixels of the smallest occluder. Lower: specks of noise count. Higher: a fingertip is missed.
MIN_AREA = 12

# Blur that separates fine detail. Lower: only noise is left. Higher: the edge of a shadow counts as detail.
DETAIL_PX = 1.5
# A region that keeps this fraction of the face's detail is a shadow.
# Lower: occluders count as shadows by chance. Higher: shadows count as occluders.
MAX_TRANSMISSION = 0.3
# Detail below this log brightness is too weak to show that a region is a shadow. It has the same trade-off as
# MAX_TRANSMISSION.
MIN_DETAIL = 0.012

# Eye distances around brows and lids in which dark pixels are expected.
# Lower: thick brows count as occluders. Higher: a fringe over the brows is missed.
BROW_RADIUS = 0.13
# Eye distances above the tip of the nose at which a beard may begin.
# Lower: a high beard counts as an occluder. Higher: hair over the cheeks is missed.
BEARD_LINE = 0.1
# Eye distances from the middle of the face within which it is plain skin.
# Lower: few pixels give the skin's colour. Higher: sideburns and hair tint it.
PLAIN_HALF_WIDTH = 0.75
# Structuring elements. The border is wide, because the model learns nothing next to the outline.
SQUARE = np.ones((3, 3), np.uint8)
BORDER_KERNEL = np.ones((9, 9), np.uint8)
GROWTH_KERNEL = np.ones((21, 21), np.uint8)
DISC = cv2.getStructuringElement(cv2.MORPH_ELLIPSE, (5, 5))


class Chart(NamedTuple):
    """The UV chart and its face regions, which are the same for all faces."""

    points: np.ndarray  # (N, 2) texels
    raster: Raster
    regions: np.ndarray  # (CHART_PX, CHART_PX, 4) in [0, 1], in the order of :class:`Regions`
    plain: np.ndarray  # ``Regions.plain`` as a uint8 mask


class Regions(NamedTuple):
    """Masks (MASK_PX, MASK_PX) bool of the parts of a face."""

    plain: np.ndarray  # certainly skin, unless it is occluded
    hairless: np.ndarray  # no brows, lashes or beard
    skin_coloured: np.ndarray  # no eyes or lips
    closed: np.ndarray  # outside the eyes and the mouth


class Comparison(NamedTuple):
    """The comparison of one frame with the model; images are (MASK_PX, MASK_PX, ...)."""

    colours: np.ndarray  # log opponent colours, relative to the skin
    change: np.ndarray  # distance from the model, in tolerances
    non_skin: np.ndarray  # mask of occluders that are unlike skin: hair, cloth, a flower
    entered: np.ndarray  # mask of occluders of any colour that have moved over previously seen skin


class SkinModel:
    """The running mean of one face on the chart."""

    def __init__(self) -> None:
        self._state = np.zeros((CHART_PX, CHART_PX, 4), np.float32)  # colours, and their confidence in [0, 1]
        self._non_skin, self._entered = np.zeros((2, MASK_PX, MASK_PX), np.uint8)  # the previous frame's masks

    def compare(self, crop: np.ndarray, raster: Raster, face: np.ndarray) -> Comparison:
        """Find the occluders in a head crop (MASK_PX, MASK_PX, 3) uint8.

        Args:
            raster: the mesh with its rings on the crop.
            face: mask of the face, without the occluders that are already known.
        """
        uv = raster.interpolate(_chart().points)
        state = sample(self._state, uv, padding="zeros")
        parts = sample(_chart().regions, uv, padding="zeros")
        regions = Regions(*(part > 0.5 for part in cv2.split(parts)))
        confidence = cv2.extractChannel(state, 3)
        was_visible = face > self._non_skin | self._entered
        expected = cv2.cvtColor(state, cv2.COLOR_RGBA2RGB) / cv2.merge([np.maximum(confidence, 1e-3)] * 3)
        colours, grey = _relative_colours(crop, was_visible & (regions.plain | (confidence > 0.5)), expected)
        gradient = _gradient(colours)
        is_modelled = regions.closed & (confidence > 0.5)
        is_blackened = is_modelled & (colours[..., 0] < np.minimum(expected[..., 0], 0) - NON_SKIN_DARKNESS)
        unlike_skin = (_is_unlike_skin(colours, grey, regions) | is_blackened).view(np.uint8)
        candidates = _close_and_open(unlike_skin | (1 - face), SQUARE) & face
        edges = cv2.dilate(gradient, SQUARE) / MIN_EDGE
        non_skin = _keep_edge_bounded(candidates, edges, face, _border_mask(face), self._non_skin)

        expected += _lighting_change(colours - expected, was_visible * confidence)
        change = _colour_distance(colours, expected) * is_modelled
        remaining = face & (1 - non_skin)
        # In profile, lips and eyelids lie on the outline, where their motion resembles an entering occluder.
        entry = _border_mask(remaining) & cv2.erode(regions.skin_coloured.view(np.uint8), BORDER_KERNEL)
        entered = self._find_entered(colours, gradient, expected, change, remaining, entry)
        self._non_skin = non_skin
        self._entered = entered
        return Comparison(colours, change, non_skin, entered)

    def _find_entered(
        self,
        colours: np.ndarray,
        gradient: np.ndarray,
        expected: np.ndarray,
        change: np.ndarray,
        face: np.ndarray,
        entry: np.ndarray,
    ) -> np.ndarray:
        """Return a mask of the occluders that have entered the face.

        The thresholds rise when the whole face changes, as in a grimace, a fast turn or a noisy frame.
        """
        was_visible = face > self._entered
        threshold = max(1, CHANGE_FACTOR * _typical_value(change[was_visible]))
        seeds = _close_and_open((change > threshold).view(np.uint8) & face, DISC)
        if not seeds.any():
            return seeds
        # Ignore the face's own edges, and the edges that earlier occluders have left in the model.
        edges = cv2.dilate(np.minimum(gradient - _gradient(expected) / 2, _gradient(colours - expected)), SQUARE)
        edges[:] = edges / max(MIN_EDGE, EDGE_FACTOR * _typical_value(edges[was_visible]))
        details = [cv2.extractChannel(image, 0) for image in (colours, expected)]
        observed_detail, expected_detail = (image - blur(image, DETAIL_PX) for image in details)
        # Try several outlines: if one leaks into the face, another may be bounded by edges.
        strict_seeds = _close_and_open((change > STRICT_FACTOR * threshold).view(np.uint8) & face, DISC)
        outlines = _grow_to_edges(seeds, colours, face), seeds, strict_seeds
        bounded = (_keep_edge_bounded(outline, edges, face, entry, self._entered) for outline in outlines)
        return np.max([_keep_opaque(mask, observed_detail, expected_detail) for mask in bounded], axis=0)

    def update(self, comparison: Comparison, points: np.ndarray, visible: np.ndarray) -> None:
        """Update the running mean within the mask ``visible``; ``points`` (468, 3) is the mesh in mask pixels."""
        chart = _chart().raster
        points = append_rings(points)
        weight = cv2.erode(visible * np.where(comparison.change > 1, CHANGED_RATE_FACTOR, 1).astype(np.float32), SQUARE)
        positions = chart.interpolate(points[:, :2], outside=-1)
        colours = sample(comparison.colours, positions, padding="zeros")
        weight = sample(weight, positions, padding="zeros")
        weight *= chart.per_triangle(signed_areas(points, chart.triangles) > 0)
        rate = weight * (1 - (1 - RATE) * self._state[..., 3])
        self._state += cv2.merge([rate] * 4) * (cv2.cvtColor(colours, cv2.COLOR_RGB2RGBA) - self._state)
        # Frames are aligned with the model, which would drift unless its plain skin were kept at 0.
        drift = np.array(cv2.mean(self._state, _chart().plain))
        centre = np.eye(4)
        centre[:3, 3] = -RATE * drift[:3] / max(drift[3], 1e-3)
        self._state[:] = cv2.transform(self._state, centre)


def _relative_colours(crop: np.ndarray, is_face: np.ndarray, expected: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """Return log opponent colours (S, S, 3) with the ``expected`` median on the face, and the hue (2,) of grey."""
    samples = np.flatnonzero(is_face if is_face.any() else ~is_face)[::3]
    black = LOG_OFFSET * float(np.median(crop.reshape(-1, 3)[samples].mean(1))) + 2
    colours = cv2.transform(np.log(cv2.GaussianBlur(crop.astype(np.float32), (3, 3), 0.6) + black), OPPONENT)
    skin = np.median(colours.reshape(-1, 3)[samples] - expected.reshape(-1, 3)[samples], axis=0)
    return cv2.transform(colours, np.column_stack([np.eye(3), -skin])), -skin[1:]


def _is_unlike_skin(colours: np.ndarray, grey: np.ndarray, regions: Regions) -> np.ndarray:
    """Return a mask of non-skin colours. Hues between skin and grey pass, as in highlights, shadows and beards."""
    brightness, red, yellow = cv2.split(colours)
    paler = ((red * grey[0] + yellow * grey[1]) / (grey @ grey + 1e-6)).clip(0, 1)
    hue = cv2.magnitude(red - paler * grey[0], yellow - paler * grey[1])
    is_no_skin = (brightness < -NON_SKIN_DARKNESS) | (hue > NON_SKIN_HUE)
    return (regions.hairless & is_no_skin) | (regions.skin_coloured & (hue > BEARD_HUE))


def _lighting_change(change: np.ndarray, weights: np.ndarray) -> np.ndarray:
    """Return the smooth part of a change (S, S, 3), estimated where the change is too small for an occluder."""
    small = shrunk(change, 0.25)
    weights = shrunk(weights, 0.25)
    weights *= np.exp(-((small / (2 * np.array([BRIGHT_TOLERANCE, HUE_TOLERANCE, HUE_TOLERANCE]))) ** 2).sum(2))
    small = blur(np.dstack([small * weights[..., None], weights]), LIGHT_PX / 4)
    return cv2.resize(small[..., :3] / (small[..., 3:] + MIN_LIGHT_SUPPORT), change.shape[1::-1])


def _colour_distance(colours: np.ndarray, expected: np.ndarray) -> np.ndarray:
    """Return the distance (S, S), in tolerances, to the range of the expected colours within one pixel.

    The range allows for a mesh that is a pixel off.
    """
    above = np.maximum(colours - cv2.dilate(expected, SQUARE), 0)
    below = np.maximum(cv2.erode(expected, SQUARE) - colours, 0)
    squares = (
        cv2.transform(side**2, 1 / np.array([[tolerance, HUE_TOLERANCE, HUE_TOLERANCE]]) ** 2)
        for side, tolerance in ((above, BRIGHT_TOLERANCE), (below, DARK_TOLERANCE))
    )
    return np.sqrt(np.add(*squares))


def _gradient(colours: np.ndarray) -> np.ndarray:
    x = cv2.Sobel(colours, cv2.CV_32F, 1, 0, scale=1 / 8)
    y = cv2.Sobel(colours, cv2.CV_32F, 0, 1, scale=1 / 8)
    return np.sqrt(cv2.transform(x * x + y * y, np.ones((1, 3))))


def _typical_value(values: np.ndarray) -> float:
    return float(np.percentile(values, TYPICAL_PERCENTILE)) if values.size else 0.0


def _border_mask(face: np.ndarray) -> np.ndarray:
    return 1 - cv2.erode(face, BORDER_KERNEL)


def _close_and_open(mask: np.ndarray, element: np.ndarray) -> np.ndarray:
    return cv2.morphologyEx(cv2.morphologyEx(mask, cv2.MORPH_CLOSE, SQUARE), cv2.MORPH_OPEN, element)


def _grow_to_edges(seeds: np.ndarray, colours: np.ndarray, face: np.ndarray) -> np.ndarray:
    """Grow a mask to the nearest strong edges by watershed, because parts of an occluder may match the face."""
    markers = (2 * cv2.erode(seeds, SQUARE) + (face > cv2.dilate(seeds, GROWTH_KERNEL))).astype(np.int32)
    image = (128 + colours * WATERSHED_GAINS).clip(0, 255).astype(np.uint8)
    grown = cv2.dilate((cv2.watershed(image, markers) == 2).view(np.uint8), SQUARE) & face
    count, labels = connected_components(grown)
    is_supported = np.bincount(labels[seeds > 0], minlength=count) > MIN_CHANGED_FRACTION * np.bincount(labels.ravel())
    return grown & is_supported.take(labels)


def _keep_edge_bounded(
    candidates: np.ndarray, edges: np.ndarray, face: np.ndarray, entry: np.ndarray, previous: np.ndarray
) -> np.ndarray:
    """Keep the components that are bounded by ``edges`` above 1, and touch ``entry`` or overlap ``previous``."""
    if not candidates.any():
        return candidates
    count, labels = connected_components(candidates, connectivity=4)
    inside = np.flatnonzero(candidates)
    inner_face: np.ndarray = cv2.erode(face, SQUARE)
    boundary = inner_face & (cv2.erode(candidates, SQUARE) == 0)

    def total(values: np.ndarray) -> np.ndarray:
        return np.bincount(labels.take(inside), values.take(inside), count)

    area = total(candidates)
    length = np.maximum(total(boundary), 1)
    is_new = (total(entry) > 0) & (total(boundary & (edges > 1)) > MIN_EDGE_FRACTION * length)
    is_kept = total(previous) > KEPT_OVERLAP * area
    is_kept &= total(boundary & (edges > KEPT_EDGE)) > KEPT_EDGE_FRACTION * length
    return ((area >= MIN_AREA) & (is_new | is_kept)).take(labels).view(np.uint8)


def _keep_opaque(candidates: np.ndarray, observed: np.ndarray, expected: np.ndarray) -> np.ndarray:
    """Keep the components whose ``observed`` detail has little of the ``expected`` detail; a shadow preserves it."""
    if not candidates.any():
        return candidates
    count, labels = connected_components(candidates)
    inside = cv2.erode(candidates, DISC) > 0
    observed, expected = observed[inside], expected[inside]
    covariance = np.bincount(labels[inside], observed * expected, count)
    variance = np.bincount(labels[inside], expected**2 + MIN_DETAIL**2, count)
    return (covariance < MAX_TRANSMISSION * variance).take(labels.astype(np.intp)).view(np.uint8)


@cache
def _chart() -> Chart:
    template = load_template()
    size = (CHART_PX, CHART_PX)
    points = template.uv.astype(np.float64) * (CHART_PX - 1)
    raster = rasterise(points, template.triangles, size)
    shape = raster.interpolate(append_rings(template.shape)[:, :2])

    def within(*contours: np.ndarray) -> np.ndarray:
        return cv2.dilate(fill_contours(points, contours, size), DISC) > 0

    eyes = template.shape[np.concatenate([*mesh.BROWS, mesh.LEFT_EYE, mesh.RIGHT_EYE]), :2]
    sideways = np.abs(shape[..., 0])
    near_eyes = (np.linalg.norm(shape[:, :, None] - eyes, axis=3).min(2) < BROW_RADIUS) & (sideways < eyes[:, 0].max())
    hairless = ~near_eyes & (shape[..., 1] < template.shape[mesh.NOSE_TIP, 1] - BEARD_LINE)
    plain = within(mesh.OUTLINE) & hairless & (sideways < PLAIN_HALF_WIDTH) & (shape[..., 1] > eyes[:, 1].min())
    regions = Regions(plain, hairless, ~near_eyes & ~within(mesh.OUTER_LIPS), ~within(*mesh.OPENINGS))
    return Chart(points, raster, np.dstack(regions).astype(np.float32), plain.view(np.uint8))
