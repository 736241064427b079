"""Captions that are burnt into the picture: find their lines on a face, and lift their letters off it.

The networks know no captions. They take them for a blurred object, and the mesh bends around them. So the tracker and
the layers work on a picture without the letters, and these are put back afterwards.

A line is a level row of thin, bright strokes with one top and one bottom. Lengths are in eye distances unless noted,
and intensities from 0 to 255.
"""

import cv2
import numpy as np

from tempcons.base.arrays import channel_max, masked_blur
from tempcons.faces import mesh

NO_LINES = np.zeros((0, 4))
# A stroke's least contrast, and the least sum of that and its intensity: a thin stroke blurs into a dark face, and is
# darker than a bold one.
# Lower: highlights and grey hair count as strokes. Higher: small or thin letters are missed.
MIN_CONTRAST, MIN_SUM = 50, 240
MAX_STROKE = 0.25  # width of the boldest stroke. Lower: large letters are missed. Higher: bright skin counts.
MAX_GAP = 0.25  # between the letters and words of a line. Lower: a line falls apart. Higher: it takes in a bright ear.
MIN_HEIGHT, MAX_HEIGHT = 0.08, 1.0  # of a line
SURROUNDINGS = np.array([1, MAX_HEIGHT / 2])  # how far beside and above the face a line is followed
MIN_ASPECT = 2  # a line's width over its height
# Strokes that a typical row of a line crosses. Lower: teeth and reflections count. Higher: a short word is missed.
MIN_STROKES = 5
# The least step in intensity along the top and along the bottom of a line. Glasses, white beards and embroidery reached
# 15 in 18 clips at four exposures. Of 400 lines in eight styles, nearly all had more than 27.
MIN_EDGE = 20
# The rows of a line have at least this fraction of the strokes of its fullest row; ascenders and descenders have fewer.
BODY_FRACTION = 0.5
# Letters are lifted this far beside and above the body of a line, in its heights: a faint last word may have been
# missed, and there are ascenders and descenders.
MARGINS = np.array([3, 0.8])
INK_TOLERANCE = 20  # a pixel within this of the strokes' colour is a part of the caption, however wide
OUTLINE = 0.22  # how far a letter's outline or shadow reaches, in the heights of the line's body
# A pixel next to a letter counts increasingly as its outline between these differences from the picture behind it.
OPAQUE_RAMP = 15, 45


def find_lines(image: np.ndarray, points: np.ndarray, scale: float) -> np.ndarray:
    """Return the lines of text that touch a face, as boxes (N, 4): left, top, right and bottom of their bodies.

    Args:
        image: (H, W, 3) uint8.
        points, scale: the face's mesh (468, 3) and its eye distance, in pixels of the image.
    """
    low = points[:, :2].min(0)
    high = points[:, :2].max(0) + np.array([0, 0.3 * scale])  # a beard hangs below the chin
    left, top = (low - SURROUNDINGS * scale).clip(0).astype(int).tolist()
    right, bottom = (high + SURROUNDINGS * scale).clip(0).astype(int).tolist()
    window = image[top:bottom, left:right]
    if not window.size or not (strokes := _strokes(window, MAX_STROKE * scale)).any():
        return NO_LINES
    # Teeth and the whites of the eyes lie in rows too, but a line of text goes on beyond them.
    openings = [np.rint(points[contour, :2] - [left, top]).astype(np.int32) for contour in mesh.OPENINGS]
    counted = cv2.fillPoly(strokes.copy(), openings, 0)
    joined = cv2.morphologyEx(strokes, cv2.MORPH_CLOSE, np.ones((1, _odd(MAX_GAP * scale)), np.uint8))
    contours, _ = cv2.findContours(joined, cv2.RETR_EXTERNAL, cv2.CHAIN_APPROX_SIMPLE)
    lines = []
    for x, y, width, height in map(cv2.boundingRect, contours):
        if width < MIN_ASPECT * MIN_HEIGHT * scale or height < MIN_HEIGHT * scale:
            continue
        for start, stop in _bodies(counted[y : y + height, x : x + width]):
            box = np.array([x, y + start, x + width, y + stop])
            corners = box.reshape(2, 2) + np.array([left, top])
            has_shape = MIN_HEIGHT * scale <= stop - start <= min(MAX_HEIGHT * scale, width / MIN_ASPECT)
            is_on_face = (corners[0] < high).all() and (corners[1] > low).all()
            if has_shape and is_on_face and _level_edges(window, box) > MIN_EDGE:
                lines.append(corners)
    return np.array(lines, float).reshape(-1, 4)


def _bodies(strokes: np.ndarray) -> list[tuple[int, int]]:
    """Return the start and stop of each run of rows that cross many strokes of a uint8 0/1 mask."""
    crossings = (strokes[:, 1:] > strokes[:, :-1]).sum(1)
    is_body = crossings >= max(BODY_FRACTION * crossings.max(), 1)
    runs = np.flatnonzero(np.diff(is_body, prepend=False, append=False)).reshape(-1, 2).tolist()
    return [(start, stop) for start, stop in runs if np.median(crossings[start:stop]) >= MIN_STROKES]


def _level_edges(image: np.ndarray, box: np.ndarray) -> float:
    """Return the step in the rows' mean intensity at the top or the bottom of a box (4,), whichever is smaller."""
    left, top, right, bottom = box.tolist()
    steps = np.abs(np.diff(_intensity(image[:, left:right]).mean(1), prepend=np.nan))
    reach = max(1, round((bottom - top) / 5))
    return min(np.nanmax(steps[max(row - reach, 0) : row + reach + 1], initial=0) for row in (top, bottom))


def lift_letters(image: np.ndarray, lines: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """Return an image (H, W, 3) uint8 without the letters of some lines (N, 4), and their opacity (H, W) float32."""
    clean = image.copy()
    opacity = np.zeros(image.shape[:2], np.float32)
    for line in lines:
        height = line[3] - line[1]
        left, top, right, bottom = np.rint(line + height * np.concatenate([-MARGINS, MARGINS])).clip(0).astype(int)
        box = np.s_[top:bottom, left:right]
        if not (pixels := clean[box].astype(np.float32)).size:
            continue
        letters = _strokes(clean[box], height / 2)
        if not letters.any():
            continue
        # Between dark letters on a white plate, the strokes are that plate.
        ink = np.median(pixels[letters > 0], axis=0)
        letters |= channel_max(np.abs(pixels - ink)) < INK_TOLERANCE
        reach = cv2.getStructuringElement(cv2.MORPH_ELLIPSE, (_odd(2 * OUTLINE * height + 2),) * 2)
        near = cv2.dilate(letters, reach).astype(np.float32)
        behind = masked_blur(pixels, 1 - near, height / 3)
        difference = channel_max(cv2.absdiff(pixels, behind))
        alpha = np.maximum(letters, near * np.interp(difference, OPAQUE_RAMP, (0, 1)))
        clean[box] = cv2.convertScaleAbs(pixels + near[..., None] * (behind - pixels))
        opacity[box] = np.maximum(opacity[box], alpha)
    return clean, opacity


def line_corners(lines: np.ndarray) -> np.ndarray:
    """Return the corners (N, 4, 2) of lines (N, 4), with the outline of their letters."""
    heights = lines[:, 3:] - lines[:, 1:2]
    boxes = lines + OUTLINE * heights * [-1, -1, 1, 1]
    return boxes[:, [[0, 1], [2, 1], [2, 3], [0, 3]]]


def _strokes(image: np.ndarray, width: float) -> np.ndarray:
    """Return the uint8 0/1 mask (H, W) of what is bright and at most ``width`` px wide in an image (H, W, 3)."""
    intensity = _intensity(image)
    contrast = cv2.morphologyEx(intensity, cv2.MORPH_TOPHAT, np.ones((_odd(width),) * 2, np.uint8))
    return ((cv2.add(intensity, contrast) >= MIN_SUM) & (contrast >= MIN_CONTRAST)).view(np.uint8)


def _intensity(image: np.ndarray) -> np.ndarray:
    """Return the lesser (H, W) of red and green, which is high in white and in yellow."""
    return cv2.min(cv2.extractChannel(image, 0), cv2.extractChannel(image, 1))


def _odd(length: float) -> int:
    return max(int(length) | 1, 3)
