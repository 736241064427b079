"""Blinks, which stay whatever a replacement shows there."""

from collections.abc import Callable, Iterator

import cv2
import numpy as np

from tempcons.compositing.image_ops import GRID, blur, disc, ramp
from tempcons.compositing.regions import region_mask
from tempcons.faces import mesh
from tempcons.faces.geometry import Geometry
from tempcons.frames import Frames, StreamedFrames

USUAL = 75  # percentile of a scene that tells how far the person's eyes are open
CLOSED = 0.5, 0.7  # fraction of that: eyes are closed below the first, and open above the second
AROUND, FEATHER = 21, 2.5  # px of GRID: an eye that is rendered wide open is larger than the source's


def find_blinks(geometry: Geometry) -> Callable[[int], np.ndarray]:
    """From the index of a frame to (GRID, GRID) in [0, 1]: 1 around both eyes while one is closed."""
    opening = np.minimum(*(mesh.opening(geometry.points, eye) for eye in (mesh.LEFT_EYE, mesh.RIGHT_EYE)))
    relative = [opening[scene] / (np.percentile(opening[scene], USUAL) + 1e-6) for scene in geometry.aligned.scenes]
    closed = 1 - ramp(np.concatenate(relative), CLOSED)

    def blink(index: int) -> np.ndarray:
        if not closed[index]:
            return np.zeros((GRID, GRID), np.float32)
        eyes = cv2.dilate(region_mask(geometry, index, GRID, "both eyes").astype(np.float32), disc(AROUND))
        return float(closed[index]) * blur(eyes, FEATHER)

    return blink


def restore_blinks(frames: Frames, direct: Frames, geometry: Geometry) -> Frames:
    """Frames of the phases, which take a blink for flicker, with the direct edit's eyes while the source blinks.

    Args:
        frames, direct: (T, S, S, 3) uint8, one for each of the geometry's.
    """
    blink = find_blinks(geometry)

    def frames_from(first: int) -> Iterator[np.ndarray]:
        for at in range(first, len(frames)):
            share = cv2.resize(blink(at), frames.size[::-1])
            yield cv2.blendLinear(direct.take(at), frames.take(at), share, 1 - share)

    return Frames(StreamedFrames((len(frames), *frames.size), frames_from))
