"""One pair of glasses for a whole scene.

The generator draws other glasses on a face that turns, and loses their far rim; real ones keep their shape. So the best
half that it draws in a scene is cut out, and mirrored.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

import cv2
import numpy as np

from tempcons.compositing import lens
from tempcons.compositing.filters import GRID, blur, disc, gray, load, ramp, resized
from tempcons.compositing.paste import Layer
from tempcons.compositing.placement import MIRRORED, fitted, front_of, moved, on_front
from tempcons.faces.region import nose_aside
from tempcons.results import Aligned

LOOKED_AT = 24  # frames at most
FRONTAL = 0.08, 0.35  # eye distances by which the nose points aside at most: more than in the most frontal, and in all
MOST_GAPS = 0.1  # share of a rim
GAPS, FLAWS, FAR_SIDE = 6.0, 30.0, 3.0  # weights against a half; behind the far one are hair and wall, not skin
CORE, ACROSS, SHADE = 5, 9, 5.0  # px: wider than a rim's edge, and than a rim; blur
SOLID, MIDDLE = 0.85, (0.8, 1.0)  # share of a rim's contrast that is opaque; of its depth, where its middle begins
# In eye distances:
THINNEST, SOFT = 0.035, 0.01  # rim; edge
SEAM, SHADOW = (0.01, 0.03), (0.1, 0.35)  # between these the rim ends beyond its outline, and its shade beyond the lens
BRIDGE, JOIN = 0.12, 0.04  # how far it reaches over a lens; over which the halves meet
HINGE, TO_HINGE = 0.07, np.array([-1.0, -0.7])  # its length and height; it is where a rim goes farthest that way


class Half(NamedTuple):
    """The left half of a front, as its corners have it: they are mirrored for the right half of a frame."""

    at: int  # position of the frame
    corners: np.ndarray  # (4, 2) px at GRID


class Pair(NamedTuple):
    """The front of glasses on a crop, which shows ``(1 - opacity) (source + shade) + colour``."""

    opacity: np.ndarray  # (N, N) in [0, 1]
    colour: np.ndarray  # (N, N, 3) levels, times the opacity
    shade: np.ndarray  # (N, N, 3) levels: what lenses and rims do to the light on the face
    corners: np.ndarray  # (4, 2) px at GRID
    hinge: np.ndarray  # (2,) on the front: where the left arm begins

    def resized(self, size: int) -> Pair:
        """The same on a crop with another side."""
        opacity, colour, shade = (resized(image, size) for image in self[:3])
        return Pair(opacity[..., 0], colour, shade, self.corners, self.hinge)

    def at(self, corners: np.ndarray) -> Pair:
        """The same in another place."""
        opacity, colour, shade = (moved(image, self.corners, corners) for image in self[:3])
        return Pair(opacity.clip(0, 1), colour, shade, corners, self.hinge)


def best_half(aligned: Aligned, scene: range, rims: Callable[[int], np.ndarray]) -> Half | None:
    """Of the most frontal frames, the half whose rim is whole, smooth and like the others.

    None if no rim is whole, or if the face is always turned far: what is drawn then doesn't tell the front's shape.

    Args:
        rims: from the position of a frame to the (GRID, GRID) opacity of those that are drawn on it.
    """
    aside = {at: nose_aside(aligned.landmarks[at]) for at in scene}
    frontal = sorted(scene, key=lambda at: abs(aside[at]))[:LOOKED_AT]
    farthest = min(abs(aside[frontal[0]]) + FRONTAL[0], FRONTAL[1])
    if not (drawn := {at: rims(at) for at in frontal if abs(aside[at]) <= farthest}):
        return None
    first, guess = drawn[frontal[0]], front_of(aligned, frontal[0])
    if (mirror := fitted(first, guess[MIRRORED], first, guess)) is None:
        return None
    home = (guess + mirror) / 2  # as wide on both sides
    places = {at: fitted(first, home, one, front_of(aligned, at)) for at, one in drawn.items()}
    found = [(at, place) for at, place in places.items() if place is not None]
    halves = [Half(at, corners) for at, place in found for corners in (place, place[MIRRORED])]

    laid = np.array([moved(drawn[at], corners, home) for at, corners in halves])
    gaps = np.array([lens.gaps(half, home) for half in laid])
    if not (whole := np.flatnonzero(gaps < MOST_GAPS).tolist()):
        return None
    left = laid[:, on_front(home, GRID)[0] < 0]
    unusual = ((left - left.mean(0)) ** 2).sum(1) / left.mean(0).sum()
    against = unusual + GAPS * gaps + FAR_SIDE * np.outer([aside[at] for at, _ in found], [-1, 1]).ravel()
    at, corners = halves[min(whole, key=lambda one: against[one] + FLAWS * lens.flaws(laid[one], home))]
    return Half(at, lens.around_bridge(drawn[at], corners))


def pair_of(half: Half, layer: Layer, aligned: Aligned) -> Pair | None:
    """A half and its mirror image, with hinges and without arms; None if the layer of its frame hardly shows it."""
    size = len(layer.keep)
    opacity, colour, shade = _cut_out(layer, load(aligned.frames, half.at, size))
    if lens.gaps(opacity, half.corners) > lens.NO_RIM:
        return None
    across, down = on_front(half.corners, size)
    inner, outer = lens.outlines(opacity, half.corners)
    off_lens, off_rim = (lens.beyond(edge, half.corners, size) for edge in (inner, outer))

    # An ear or a brow that the edit has moved is a dark line too, so only rim and bridge are kept.
    is_bridge = (across > inner[:, 0].max() - BRIDGE) & (down > outer[:, 1].min()) & (down < lens.MIDDLE[1])
    around_lens = blur(cv2.dilate((off_lens > SOFT).astype(np.float32), _disc(3, size)), 1)
    is_worn = np.maximum(1 - ramp(off_rim, SEAM), is_bridge) * around_lens
    opacity, colour = opacity * is_worn, colour * is_worn[..., None]

    # The hinge went with them, and the rim may have a gap.
    hinge = outer[(outer @ TO_HINGE).argmax()] + [-HINGE / 4, HINGE / 2]
    in_hinge = HINGE / 2 - np.hypot((abs(across - hinge[0]) - HINGE / 2).clip(0), down - hinge[1])
    drawn = np.maximum(ramp(in_hinge, (-SOFT, SOFT)), ramp(THINNEST - off_lens, (0, SOFT)))
    missing = (drawn * ramp(off_lens, (0, SOFT)) * (1 - opacity)).astype(np.float32)
    opacity, colour = opacity + missing, colour + missing[..., None] * mean_colour(opacity, colour)

    left = ramp(-across, (-JOIN, JOIN))
    parts = opacity * left, colour * left[..., None], shade * (left * (1 - ramp(off_lens, SHADOW)))[..., None]
    opacity, colour, shade = (part + moved(part, half.corners, half.corners[MIRRORED]) for part in parts)
    upright = half.corners if half.corners[0, 0] < half.corners[1, 0] else half.corners[MIRRORED]
    return Pair(opacity.clip(0, 1), colour, shade, upright, hinge)


def mean_colour(opacity: np.ndarray, colour: np.ndarray) -> np.ndarray:
    """(3,) levels of the rims, from those two of a :class:`Pair`."""
    return colour.sum((0, 1)) / opacity.sum()


def _cut_out(layer: Layer, source: np.ndarray) -> tuple[np.ndarray, np.ndarray, np.ndarray]:
    """Opacity, colour and shade as in :class:`Pair`; a layer's rims have a seam of skin, which would show on a wall."""
    size, covered = len(source), 1 - layer.keep
    core, across, scale = _disc(CORE, size), _disc(ACROSS, size), size / GRID
    shown, clear = layer.keep[..., None] * source + layer.add, cv2.erode(layer.keep, core) ** 2
    shade = blur(clear[..., None] * layer.add, SHADE * scale) / (blur(clear, SHADE * scale)[..., None] + 0.05)
    behind = np.maximum(source + shade, cv2.morphologyEx(shown, cv2.MORPH_CLOSE, across))
    behind = np.minimum(behind, cv2.dilate(shown, across))
    contrast = (gray(behind) - blur(cv2.erode(gray(shown), core), scale)).clip(5)
    # Before dark hair a rim has no contrast, and a glint has the opposite; but the middle of a line is opaque.
    depth = blur(covered, scale)
    middle = ramp(depth / cv2.dilate(depth, core).clip(0.5), MIDDLE)
    opacity = np.maximum((gray(behind - shown) / (SOLID * contrast)).clip(0, 1), middle)
    near = cv2.dilate(covered, disc(3))
    return near * opacity, near[..., None] * (shown - (1 - opacity[..., None]) * behind).clip(0), shade


def _disc(px: int, size: int) -> np.ndarray:
    """As wide on a crop of this size as ``px`` are at GRID."""
    return disc(round(px * size / GRID) | 1)
