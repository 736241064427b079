"""Arms of put-on glasses, continued to the ear.

The generator lets an arm end under the hair that it imagines. On a turned head with a bare temple that is half of the
way. Lengths are in eye distances, as the frame shows them.
"""

from typing import NamedTuple

import cv2
import numpy as np

from tempcons.compositing.filters import BLACK, load, ramp
from tempcons.compositing.paste import Layer
from tempcons.faces.region import from_between_eyes, nose_aside, smoothstep
from tempcons.results import Aligned

EAR = 1.1, 3.5  # from between the eyes, seen from the front; times how far the nose points to the other side
HINGE, ROWS = 0.95, (-0.3, 0.1)  # an arm begins no nearer to the nose; above and below the eyes
DARKER = 0.15, 0.5  # logarithm of how much: a line begins to be an arm, and is one
WIDTH = 0.045, 0.07  # of an arm at the ear, and at its start
SMALLEST = 0.004  # area of a stump that is continued in full
FADE = 0.15  # over which it comes out of a stump, and vanishes behind the ear
OUT_OF_HINGE, TURNED = 0.03, (0.045, 0.07)  # over which it comes out of a hinge; the nose is so far aside as it shows


class Arm(NamedTuple):
    """The arm on the side that is turned to the camera."""

    start: float  # out from between the eyes
    height: float  # below them, there
    colour: np.ndarray  # (3,) levels
    fade: float = OUT_OF_HINGE  # before its start
    opacity: float | np.ndarray = 1.0  # or one for each pixel


def with_arms(layer: Layer, aligned: Aligned, at: int, hidden: np.ndarray) -> Layer:
    """A layer with glasses, in which the stump of an arm is continued.

    Args:
        at: position of the frame.
        hidden: (N, N) in [0, 1], of any size: what is in front of the face.
    """
    size = len(layer.keep)
    out, down, ear, px = _towards_ear(aligned, at, size)
    near = (out > HINGE) & (out < ear) & (down > ROWS[0]) & (down < ROWS[1])
    source = load(aligned.frames, at, size).clip(0)[near]
    shown = (layer.keep[near][:, None] * source + layer.add[near]).clip(0)
    darker = np.log((source.mean(1) + BLACK) / (shown.mean(1) + BLACK))
    stump = ramp(darker, DARKER)
    if not stump.any():
        return layer
    tip = stump * (out[near] - HINGE) ** 2
    start, height = (np.average(values[near], weights=tip) for values in (out, down))
    colour = np.average(shown, axis=0, weights=stump * darker**2)
    opacity = smoothstep(stump.sum() / px**2 / SMALLEST) * (1 - cv2.resize(hidden, (size, size)))
    return with_arm(layer, Arm(start, height, colour, FADE, opacity), aligned, at)


def with_arm(layer: Layer, arm: Arm, aligned: Aligned, at: int) -> Layer:
    """The layer of the frame at a position, with an arm that reaches the ear."""
    out, down, ear, px = _towards_ear(aligned, at, len(layer.keep))
    from_ear = ((ear - out) / max(ear - arm.start, FADE)).clip(0, 1)  # where it is at the height of the eyes
    inside = (WIDTH[0] + from_ear * (WIDTH[1] - WIDTH[0])) / 2 - abs(down - arm.height * from_ear)
    opaque = arm.opacity * smoothstep(inside * px / 2 + 0.5) * smoothstep((ear - out) / FADE)
    opaque *= smoothstep((out - arm.start) / arm.fade + 1) * ramp(np.abs(nose_aside(aligned.landmarks[at])), TURNED)
    opaque = opaque.astype(np.float32)
    source = load(aligned.frames, at, len(layer.keep)).clip(0)
    colour = np.minimum(arm.colour.astype(np.float32), source)  # it is lost in dark hair
    return Layer(layer.keep * (1 - opaque), layer.add + opaque[..., None] * (colour - layer.add))


def _towards_ear(aligned: Aligned, at: int, size: int) -> tuple[np.ndarray, np.ndarray, float, float]:
    """(S, S) how far out each pixel is on the side of the camera, and down; how far out the ear is; px of a length."""
    aside = nose_aside(aligned.landmarks[at])
    across, down, px = from_between_eyes(aligned.landmarks[at], aligned.quads[at], size)
    return -np.sign(aside) * across, down, EAR[0] + EAR[1] * abs(aside), px
