"""What one face has looked like, and what covers it: background subtraction on the chart, with the face as background.

A region that reaches in from the face's outline is suspect if it is very unlike the skin, or if it has changed. It is
an occluder if an edge bounds most of it; changes of light and expression have no such edge. Colours are logarithms
relative to this face's own skin in the frame, so neither skin colour nor exposure matters.

Lengths are px of the masks, in which the eyes are 32 apart. Masks are uint8, 0 or 1.
"""

from functools import cache
from typing import NamedTuple

import cv2
import numpy as np

from tempcons.faces import mesh
from tempcons.faces.parsing import MASK_PX
from tempcons.faces.raster import Raster, fill_polygon, rasterise, signed_areas
from tempcons.faces.template import append_rings, load_template

CHART_PX = 112
BLACK = 0.15  # of the skin's intensity; added before a logarithm, as dark places are noisy
OPPONENT = np.array([[1 / 3, 1 / 3, 1 / 3], [1, -1, 0], [0.5, 0.5, -1]])  # brightness, red, yellow
DARKER, BRIGHTER, HUE = 0.35, 0.09, 0.05  # tolerances of a place against its past; shadows are common
DARK_HAIR, FOREIGN_HUE, BEARD_HUE = 0.9, 0.27, 0.5  # the same against the skin
RATE = 0.15  # of the running mean
LIGHT_PX = 8.0  # blur of changes of the light
EDGE, STILL_EDGE = 0.025, 0.7  # gradient of the colours; fraction of that which keeps an earlier occluder
BOUNDED, STILL_BOUNDED = 0.75, 0.55  # fraction of a boundary that is an edge: of a new occluder, and of an earlier one
CHANGE_FACTOR, EDGE_FACTOR = 3.0, 1.8  # times what is typical of the frame
DETAIL_PX, SHOWS_THROUGH = 1.5, 0.3  # blur; fraction of the face's finer detail from which a region is no occluder
FAINT = 0.012  # detail too weak to tell by
SUSPECT = 0.2  # factor of the rate where the face has changed: an occluder may be recognised only in later frames
CHANGED = 0.22  # fraction of an occluder that must differ from the face behind it
LEAST_AREA = 12
BROW_DEPTH = 0.13  # eye distances around the points of brows and lids
BROWS = [70, 63, 105, 66, 107, 46, 53, 52, 65, 55, 300, 293, 334, 296, 336, 276, 283, 282, 295, 285]
SQUARE, RIM, REACH = (np.ones((side, side), np.uint8) for side in (3, 9, 21))  # nothing is learned next to the outline
DISC = cv2.getStructuringElement(cv2.MORPH_ELLIPSE, (5, 5))


class Chart(NamedTuple):
    """What is known of any face."""

    points: np.ndarray  # (N, 2) texels
    raster: Raster
    regions: np.ndarray  # (CHART_PX, CHART_PX, 4) in [0, 1], in the order of :class:`Regions`
    plain: np.ndarray  # the first of them as a mask


class Regions(NamedTuple):
    """Masks (MASK_PX, MASK_PX) bool of the parts of a face."""

    plain: np.ndarray  # skin for sure, unless it is covered
    hairless: np.ndarray  # no brows, lashes or beard
    skin_coloured: np.ndarray  # no eyes or lips
    closed: np.ndarray  # not within the eyes or the mouth


class Comparison(NamedTuple):
    """One frame against the model; images are (MASK_PX, MASK_PX, ...)."""

    colours: np.ndarray  # log opponent colours, relative to the skin
    change: np.ndarray  # against the model, in tolerances
    foreign: np.ndarray  # mask of occluders that are unlike skin: hair, cloth, a flower
    arrived: np.ndarray  # mask of those that have come in front of what was seen before, of any colour


class SkinModel:
    """The running mean of one face on the chart."""

    def __init__(self) -> None:
        self._state = np.zeros((CHART_PX, CHART_PX, 4), np.float32)  # colours, and in [0, 1] how well they are known
        self._foreign, self._arrived = np.zeros((2, MASK_PX, MASK_PX), np.uint8)  # of the frame before

    def compare(self, crop: np.ndarray, raster: Raster, face: np.ndarray) -> Comparison:
        """Find the occluders in a head crop (MASK_PX, MASK_PX, 3) uint8.

        Args:
            raster: the mesh with its rings on the crop.
            face: mask of where the face is, unless something covers it that isn't known yet.
        """
        uv = raster.interpolate(_chart().points)
        state, parts = (cv2.remap(one, uv, None, cv2.INTER_LINEAR) for one in (self._state, _chart().regions))  # type: ignore[call-overload]
        regions = Regions(*(part > 0.5 for part in cv2.split(parts)))
        known, was_visible = cv2.extractChannel(state, 3), (face > self._foreign | self._arrived)
        expected = cv2.cvtColor(state, cv2.COLOR_RGBA2RGB) / cv2.merge([np.maximum(known, 1e-3)] * 3)
        colours, grey = _relative_colours(crop, was_visible & (regions.plain | (known > 0.5)), expected)
        gradient = _gradient(colours)
        is_blackened = regions.closed & (known > 0.5) & (colours[..., 0] < np.minimum(expected[..., 0], 0) - DARK_HAIR)
        unlike = (
            _opened((_is_unlike_skin(colours, grey, regions) | is_blackened).view(np.uint8) | (1 - face), SQUARE) & face
        )
        foreign = _bounded(unlike, cv2.dilate(gradient, SQUARE) / EDGE, face, _rim(face), self._foreign)

        expected += _light(colours - expected, was_visible * known)
        change = _distance(colours, expected) * (regions.closed & (known > 0.5))
        rest = face & (1 - foreign)
        # In profile, lips and lids lie on the outline, and change like something that comes in.
        entry = _rim(rest) & cv2.erode(regions.skin_coloured.view(np.uint8), RIM)
        arrived = self._arrivals(colours, gradient, expected, change, rest, entry)
        self._foreign, self._arrived = foreign, arrived
        return Comparison(colours, change, foreign, arrived)

    def _arrivals(
        self,
        colours: np.ndarray,
        gradient: np.ndarray,
        expected: np.ndarray,
        change: np.ndarray,
        face: np.ndarray,
        entry: np.ndarray,
    ) -> np.ndarray:
        """Thresholds rise with what differs all over the face, as in a grimace, a fast turn or a noisy frame."""
        was_visible = face > self._arrived
        least = max(1, CHANGE_FACTOR * _typical(change[was_visible]))
        seeds = _opened((change > least).view(np.uint8) & face, DISC)
        if not seeds.any():
            return seeds
        # Neither the face's own edges count, nor those of a ghost in the model.
        edges = cv2.dilate(np.minimum(gradient - _gradient(expected) / 2, _gradient(colours - expected)), SQUARE)
        edges[:] = edges / max(EDGE, EDGE_FACTOR * _typical(edges[was_visible]))
        details = [cv2.extractChannel(one, 0) for one in (colours, expected)]
        seen, own = (one - cv2.GaussianBlur(one, (0, 0), DETAIL_PX) for one in details)
        # Where one outline of an occluder leaks into the face, another may hold.
        outlines = _grown(seeds, colours, face), seeds, _opened((change > 2 * least).view(np.uint8) & face, DISC)
        return np.max(
            [_opaque(_bounded(one, edges, face, entry, self._arrived), seen, own) for one in outlines], axis=0
        )

    def update(self, compared: Comparison, points: np.ndarray, visible: np.ndarray) -> None:
        """Learn a frame within a mask; ``points`` (468, 3) are the mesh on it."""
        chart, points = _chart().raster, append_rings(points)
        weight = cv2.erode(visible * np.where(compared.change > 1, SUSPECT, 1).astype(np.float32), SQUARE)
        places = chart.interpolate(points[:, :2], -1)
        colours, weight = (cv2.remap(one, places, None, cv2.INTER_LINEAR) for one in (compared.colours, weight))  # type: ignore[call-overload]
        weight *= chart.per_triangle(signed_areas(points, chart.triangles) > 0)
        rate = weight * (1 - (1 - RATE) * self._state[..., 3])
        self._state += cv2.merge([rate] * 4) * (cv2.cvtColor(colours, cv2.COLOR_RGB2RGBA) - self._state)
        # Frames are aligned with the model, which would drift unless its plain skin were kept at 0.
        drift = np.array(cv2.mean(self._state, _chart().plain))
        centre = np.eye(4)
        centre[:3, 3] = -RATE * drift[:3] / max(drift[3], 1e-3)
        self._state[:] = cv2.transform(self._state, centre)


def _relative_colours(crop: np.ndarray, is_face: np.ndarray, expected: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """Log opponent colours (S, S, 3) whose median on the face is as expected, and the hue (2,) of grey in them."""
    samples = np.flatnonzero(is_face if is_face.any() else ~is_face)[::3]
    black = BLACK * float(np.median(crop.reshape(-1, 3)[samples].mean(1))) + 2
    colours = cv2.transform(np.log(cv2.GaussianBlur(crop.astype(np.float32), (3, 3), 0.6) + black), OPPONENT)
    skin = np.median(colours.reshape(-1, 3)[samples] - expected.reshape(-1, 3)[samples], axis=0)
    return cv2.transform(colours, np.column_stack([np.eye(3), -skin])), -skin[1:]


def _is_unlike_skin(colours: np.ndarray, grey: np.ndarray, regions: Regions) -> np.ndarray:
    """Hues between the skin's and grey are those of highlights, shadows and beards."""
    brightness, red, yellow = cv2.split(colours)
    paler = ((red * grey[0] + yellow * grey[1]) / (grey @ grey + 1e-6)).clip(0, 1)
    hue = cv2.magnitude(red - paler * grey[0], yellow - paler * grey[1])
    is_no_skin = (brightness < -DARK_HAIR) | (hue > FOREIGN_HUE)
    return (regions.hairless & is_no_skin) | (regions.skin_coloured & (hue > BEARD_HUE))


def _light(change: np.ndarray, weights: np.ndarray) -> np.ndarray:
    """The smooth part of a change (S, S, 3), from the places (S, S) where it is too small to be an occluder's."""
    small, weights = (
        cv2.resize(one, None, fx=0.25, fy=0.25, interpolation=cv2.INTER_AREA) for one in (change, weights)
    )
    weights *= np.exp(-((small / (2 * np.array([BRIGHTER, HUE, HUE]))) ** 2).sum(2))
    small = cv2.GaussianBlur(np.dstack([small * weights[..., None], weights]), (0, 0), LIGHT_PX / 4)
    return cv2.resize(small[..., :3] / (small[..., 3:] + 0.02), change.shape[1::-1])


def _distance(colours: np.ndarray, expected: np.ndarray) -> np.ndarray:
    """(S, S) in tolerances, to the range of the expected colours within a pixel, by which the mesh may be off."""
    above, below = (
        np.maximum(colours - cv2.dilate(expected, SQUARE), 0),
        np.maximum(cv2.erode(expected, SQUARE) - colours, 0),
    )
    squares = (
        cv2.transform(side**2, 1 / np.array([[most, HUE, HUE]]) ** 2)
        for side, most in ((above, BRIGHTER), (below, DARKER))
    )
    return np.sqrt(np.add(*squares))


def _gradient(colours: np.ndarray) -> np.ndarray:
    x, y = (cv2.Sobel(colours, cv2.CV_32F, *order, scale=1 / 8) for order in ((1, 0), (0, 1)))
    return np.sqrt(cv2.transform(x * x + y * y, np.ones((1, 3))))


def _typical(values: np.ndarray) -> float:
    return float(np.percentile(values, 60)) if values.size else 0.0


def _rim(face: np.ndarray) -> np.ndarray:
    return 1 - cv2.erode(face, RIM)


def _opened(mask: np.ndarray, element: np.ndarray) -> np.ndarray:
    return cv2.morphologyEx(cv2.morphologyEx(mask, cv2.MORPH_CLOSE, SQUARE), cv2.MORPH_OPEN, element)


def _grown(seeds: np.ndarray, colours: np.ndarray, face: np.ndarray) -> np.ndarray:
    """A mask grown up to the nearest strong edges, by the watershed: parts of an occluder may match the face."""
    markers = (2 * cv2.erode(seeds, SQUARE) + (face > cv2.dilate(seeds, REACH))).astype(np.int32)
    image = (128 + colours * np.array([80, 250, 250], np.float32)).clip(0, 255).astype(np.uint8)
    grown = cv2.dilate((cv2.watershed(image, markers) == 2).view(np.uint8), SQUARE) & face
    count, labels = cv2.connectedComponents(grown)
    is_supported = np.bincount(labels[seeds > 0], minlength=count) > CHANGED * np.bincount(labels.ravel())
    return grown & is_supported.take(labels)


def _bounded(
    candidates: np.ndarray, edges: np.ndarray, face: np.ndarray, entry: np.ndarray, before: np.ndarray
) -> np.ndarray:
    """Regions of a mask, bounded by edges above 1, that touch an ``entry`` to the face or were there ``before``."""
    if not candidates.any():
        return candidates
    count, labels = cv2.connectedComponents(candidates, connectivity=4)
    inside, boundary = (
        np.flatnonzero(candidates),
        np.bitwise_and(cv2.erode(face, SQUARE), 1 - cv2.erode(candidates, SQUARE)),
    )

    def total(values: np.ndarray) -> np.ndarray:
        return np.bincount(labels.take(inside), values.take(inside), count)

    area, length = total(candidates), np.maximum(total(boundary), 1)
    is_new = (total(entry) > 0) & (total(boundary & (edges > 1)) > BOUNDED * length)
    is_kept = (total(before) > area / 4) & (total(boundary & (edges > STILL_EDGE)) > STILL_BOUNDED * length)
    return ((area >= LEAST_AREA) & (is_new | is_kept)).take(labels).view(np.uint8)


def _opaque(candidates: np.ndarray, seen: np.ndarray, own: np.ndarray) -> np.ndarray:
    """The regions of a mask in which the detail that is ``seen`` has little of the face's ``own``, unlike a shadow."""
    if not candidates.any():
        return candidates
    (count, labels), inside = cv2.connectedComponents(candidates), cv2.erode(candidates, DISC) > 0
    seen, own = seen[inside], own[inside]
    shared, total = (np.bincount(labels[inside], one, count) for one in (seen * own, own**2 + FAINT**2))
    return (shared < SHOWS_THROUGH * total).take(labels.astype(np.intp)).view(np.uint8)


@cache
def _chart() -> Chart:
    template, size = load_template(), (CHART_PX, CHART_PX)
    points = template.uv.astype(np.float64) * (CHART_PX - 1)
    raster = rasterise(points, template.triangles, size)
    shape = raster.interpolate(append_rings(template.shape)[:, :2])

    def within(*contours: np.ndarray) -> np.ndarray:
        return cv2.dilate(np.max([fill_polygon(points[contour], size) for contour in contours], axis=0), DISC) > 0

    eyes, sideways = template.shape[np.concatenate([BROWS, mesh.LEFT_EYE, mesh.RIGHT_EYE]), :2], np.abs(shape[..., 0])
    near_eyes = (np.linalg.norm(shape[:, :, None] - eyes, axis=3).min(2) < BROW_DEPTH) & (sideways < eyes[:, 0].max())
    hairless = ~near_eyes & (shape[..., 1] < template.shape[mesh.NOSE_TIP, 1] - 0.1)
    plain = within(mesh.OUTLINE) & hairless & (sideways < 0.75) & (shape[..., 1] > eyes[:, 1].min())
    regions = Regions(plain, hairless, ~near_eyes & ~within(mesh.OUTER_LIPS), ~within(*mesh.OPENINGS))
    return Chart(points, raster, np.dstack(regions).astype(np.float32), plain.view(np.uint8))
