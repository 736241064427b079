"""Blinks, which stay whatever an edit draws there. An open eye has edges in all directions, a closed one is a line."""

from collections.abc import Callable, Iterator

import cv2
import numpy as np

from tempcons.compositing.filters import BLACK, GRID, blur, disc, gray, load, ramp
from tempcons.faces.region import from_between_eyes, region_of
from tempcons.frames import Frames, StreamedFrames, spread
from tempcons.results import Aligned

IRIS = 0.15, 0.1  # half width and half height of where it may be, in eye distances
FRAMES, USUAL = 16, 75  # that tell how open the person's eyes are; their percentile
CLOSED = 0.5, 0.7  # share of that: eyes are closed below the first, and open above the second
AROUND, FEATHER = 17, 2.5  # px of GRID: an eye that is drawn wide open is larger than the source's


def find_blinks(aligned: Aligned) -> Callable[[int], np.ndarray]:
    """From the position of a frame to (GRID, GRID) in [0, 1]: 1 around both eyes while one is closed."""
    usual = np.percentile([openness(aligned, at) for at in spread(len(aligned.frame_ids), FRAMES)], USUAL)

    def blink(at: int) -> np.ndarray:
        closed = 1 - ramp((openness(aligned, at) + 1e-6) / (usual + 1e-6), CLOSED)
        if not closed:
            return np.zeros((GRID, GRID), np.float32)
        eyes = cv2.dilate(region_of(aligned, at, GRID, "both eyes").astype(np.float32), disc(AROUND))
        return float(closed) * blur(eyes, FEATHER)

    return blink


def with_blinks(frames: Frames, direct: Frames, aligned: Aligned) -> Frames:
    """Frames of the phases, which take a blink for flicker, with the direct edit's eyes while the source blinks.

    Args:
        frames, direct: (T, S, S, 3) uint8, one for each of ``aligned``.
    """
    blink = find_blinks(aligned)

    def frames_from(first: int) -> Iterator[np.ndarray]:
        for at in range(first, len(frames)):
            share = cv2.resize(blink(at), frames.size[::-1])
            yield cv2.blendLinear(direct.take(at), frames.take(at), share, 1 - share)

    return Frames(StreamedFrames((len(frames), *frames.size), frames_from))


def openness(aligned: Aligned, at: int) -> float:
    """In [0, 1], of the eye that is less open: its edges in their weakest direction, as a share of the strongest."""
    slopes = np.dstack(np.gradient(blur(np.log(gray(load(aligned.frames, at, GRID)).clip(0) + BLACK), 0.8)))
    across, down, _ = from_between_eyes(aligned.landmarks[at], aligned.quads[at], GRID)
    eyes = (slopes[(abs(across - side) < IRIS[0]) & (abs(down) < IRIS[1])] for side in (-0.5, 0.5))
    edges = (np.linalg.eigvalsh(eye.T @ eye).clip(0) for eye in eyes)  # of the structure tensor
    return min(float(np.sqrt(weakest / (strongest + 1e-6))) for weakest, strongest in edges)
