"""Arms of put-on glasses, continued to the ear.

The generator lets an arm end under the hair that it imagines. On a turned head with a bare temple that is half of the
way. Lengths are in eye distances, as the frame shows them.
"""

import cv2
import numpy as np

from tempcons.compositing.filters import BLACK, load, ramp
from tempcons.compositing.paste import Layer
from tempcons.faces.region import from_between_eyes, nose_aside, smoothstep
from tempcons.results import Aligned

EAR = 1.1, 3.5  # from between the eyes, seen from the front; times how far the nose points to the other side
HINGE, ROWS = 0.95, (-0.3, 0.1)  # an arm begins no nearer to the nose; above and below the eyes
DARKER = 0.15, 0.5  # logarithm of how much: a line begins to be an arm, and is one
WIDTH, SMALLEST = 0.05, 0.004  # of an arm; the area of a stump that is continued in full
FADE = 0.15  # over which it comes out of the stump, and vanishes behind the ear


def with_arms(layer: Layer, aligned: Aligned, at: int, hidden: np.ndarray) -> Layer:
    """A layer with glasses, whose arm on the side that is turned to the camera reaches the ear.

    Args:
        at: position of the frame.
        hidden: (N, N) in [0, 1], of any size: what is in front of the face.
    """
    size, aside = len(layer.keep), nose_aside(aligned.landmarks[at])
    across, down, px = from_between_eyes(aligned.landmarks[at], aligned.quads[at], size)
    out, ear = -np.sign(aside) * across, EAR[0] + EAR[1] * abs(aside)

    near = (out > HINGE) & (out < ear) & (down > ROWS[0]) & (down < ROWS[1])
    source = load(aligned.frames, at, size).clip(0)
    shown = (layer.keep[near][:, None] * source[near] + layer.add[near]).clip(0)
    darker = np.log((source[near].mean(1) + BLACK) / (shown.mean(1) + BLACK))
    stump = ramp(darker, DARKER)
    if not stump.any():
        return layer
    tip = stump * (out[near] - HINGE) ** 2
    start, height = (np.average(values[near], weights=tip) for values in (out, down))
    colour = np.average(shown, axis=0, weights=stump * darker**2).astype(np.float32)
    colour = np.minimum(colour, source)  # it is lost in dark hair

    off_line = abs(down - height * (ear - out) / (ear - start + FADE))  # it ends at the height of the eyes
    opaque = smoothstep((WIDTH / 2 - off_line) * px / 2 + 0.5) * smoothstep(stump.sum() / px**2 / SMALLEST)
    opaque *= smoothstep((out - start) / FADE + 1) * smoothstep((ear - out) / FADE) * smoothstep(np.abs(aside) / FADE)
    arm = (opaque * (1 - cv2.resize(hidden, (size, size)))).astype(np.float32)
    return Layer(layer.keep * (1 - arm), layer.add + arm[..., None] * (colour - layer.add))
