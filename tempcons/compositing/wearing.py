"""Layers of a scene in which one pair of glasses is worn."""

from collections.abc import Callable, Iterator

import cv2
import numpy as np

from tempcons.compositing.arms import Arm, with_arm
from tempcons.compositing.detail import flow_around_eyes
from tempcons.compositing.filters import BLACK, GRID, WIDE, blur, load, resized
from tempcons.compositing.in_front import InFront
from tempcons.compositing.one_pair import Pair, mean_colour
from tempcons.compositing.paste import Layer
from tempcons.compositing.placement import fitted, front_of, in_crop, steadied
from tempcons.compositing.smoothing import head_motion
from tempcons.faces.region import EYES, from_between_eyes, nose_aside, rectangle, region_of, soften
from tempcons.results import Aligned

SHADE_GRID, FEATHER = 64, 0.06  # px: side at which the face is found; share of it, over which the shade ends
BRIGHTEST = 0.7  # of a rim, as a share of what is around it


def wearing(
    pair: Pair, made_at: int, aligned: Aligned, scene: range, rims: Callable[[int], np.ndarray], hidden: InFront
) -> Iterator[Layer]:
    """A layer for each frame of a scene: the pair where the generator has drawn glasses, in the frame's light.

    Args:
        made_at: position of the frame that the pair is from.
        rims: from the position of a frame to the (GRID, GRID) opacity of those that are drawn on it.
    """
    size, made_in = len(pair.opacity), light_on_eyes(aligned, made_at)
    colour = mean_colour(pair.opacity, pair.colour)
    for at, corners in zip(scene, places(pair, made_at, aligned, scene, rims), strict=True):
        here, light = pair.at(corners), light_on_eyes(aligned, at) / made_in
        face = cv2.resize(soften(region_of(aligned, at, SHADE_GRID, "face"), FEATHER), (size, size))
        around = resized(blur(load(aligned.frames, at, GRID), WIDE), size)  # a rim in the shadow is no brighter
        shown = np.minimum(light * here.colour, here.opacity[..., None] * BRIGHTEST * around)
        layer = Layer(1 - here.opacity, shown + light * here.shade * (face * (1 - here.opacity))[..., None])
        arm = Arm(*near_hinge(here, aligned, at), light * colour)
        yield with_arm(layer, arm, aligned, at).faded(1 - cv2.resize(hidden(at), (size, size)))


def places(pair: Pair, made_at: int, aligned: Aligned, scene: range, rims: Callable[[int], np.ndarray]) -> np.ndarray:
    """(T, 4, 2) corners of the pair in a scene; where nothing drawn fits, by the landmarks and the fits around."""
    shape, flow = resized(pair.opacity, GRID)[..., 0], flow_around_eyes(aligned)
    guesses = {at: front_of(aligned, at) for at in scene}
    fits = {at: fitted(shape, pair.corners, rims(at), guess) for at, guess in guesses.items()}
    found = {at: corners for at, corners in fits.items() if corners is not None} or {made_at: pair.corners}
    off = [corners - guesses[at] for at, corners in found.items()]
    corners = np.apply_along_axis(lambda one: np.interp(scene, list(found), one), 0, off) + list(guesses.values())
    return steadied(corners, [head_motion(flow(at, at + 1)) for at in scene[:-1]])


def light_on_eyes(aligned: Aligned, at: int) -> np.ndarray:
    """(3,) levels: the mean colour of a frame around the eyes."""
    return load(aligned.frames, at, GRID)[rectangle(EYES, GRID)].mean((0, 1)) + BLACK


def near_hinge(pair: Pair, aligned: Aligned, at: int) -> tuple[float, float]:
    """Eye distances out and down from between the eyes: the hinge on the side that is turned to the camera."""
    side = -1 if nose_aside(aligned.landmarks[at]) > 0 else 1
    [point] = in_crop(pair.hinge[None] * [-side, 1], pair.corners)
    across, down, _ = from_between_eyes(aligned.landmarks[at], aligned.quads[at], GRID)
    out, below = (cv2.getRectSubPix(one.astype(np.float32), (1, 1), tuple(point)).item() for one in (across, down))
    return side * out, below
