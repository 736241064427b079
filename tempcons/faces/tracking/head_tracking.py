"""Streaming head tracking within one scene. Each frame is measured once, on a small copy of the head region.

Results are delayed by a few frames, so that smoothing can use both earlier and later frames. Memory doesn't grow with
the length of the scene.
"""

from collections import deque
from dataclasses import dataclass
from itertools import islice

import cv2
import numpy as np

from tempcons.faces.head import MASK_PX, Head, Masks
from tempcons.faces.masks.ownership import Neighbours
from tempcons.faces.mesh_detection import MeshDetection, Parser, log_colours
from tempcons.faces.mesh_tracking import Measurement, MeshSmoother, correct_yaw, head_quad, track_step
from tempcons.faces.template import load_template

MASK_RADIUS = 3  # masks are averaged over this many frames before and after
COLOUR_TOLERANCE = 0.12  # difference of log colours up to which a pixel shows the same content in two frames


@dataclass
class _Observation:
    """The measurements of a frame that is buffered until later frames arrive."""

    measurement: Measurement
    quad: np.ndarray
    light: np.ndarray
    gray: np.ndarray  # the head crop for optical flow
    colours: np.ndarray  # the head crop's log colours, at half the size of the masks
    masks: np.ndarray  # the parser's output
    mask_sum: np.ndarray  # weighted sum of the masks of nearby frames
    weight_sum: np.ndarray
    # Corrections of the lids. They are added after smoothing, so that a blink neither lags nor moves the whole head.
    lid_offsets: np.ndarray
    foreign: np.ndarray | None  # see ``Head.foreign``
    captions: np.ndarray


class HeadTracker:
    """Turns the mesh detections of successive frames into smoothed heads, with a delay of ``lag`` frames."""

    def __init__(self, parser: Parser, fps: float, lag: int) -> None:
        self.parser = parser
        self.fps = fps
        self.lag = lag
        self.smoother = MeshSmoother()
        self._buffered = deque[_Observation]()
        self._recent = deque[_Observation](maxlen=MASK_RADIUS)
        self._last_centre: np.ndarray | None = None  # face centre of the last released head

    def add(self, detection: MeshDetection, neighbours: Neighbours | None = None) -> list[Head]:
        """Add the next frame, and return the head of the frame ``lag`` frames earlier, if there is one."""
        quad = head_quad(detection.measurement.points)
        crop = detection.image.mask_crop(quad)
        masks, outline = self.parser(detection, quad, crop)
        measurement = correct_yaw(detection.measurement, outline)
        foreign = None
        if neighbours is not None:
            masks = neighbours.as_occluders(masks, outline, quad)
            foreign = neighbours.foreign
        weights = masks[..., 0].ravel() + np.float32(1e-3)
        light = (weights @ crop.reshape(-1, 3).astype(np.float32) / weights.sum() + 1).astype(np.float64)
        sums = masks.copy(), np.ones((MASK_PX, MASK_PX), np.float32)
        crops = detection.image.flow_crop(quad), log_colours(crop)
        lids = detection.lid_offsets()
        new = _Observation(measurement, quad, light, *crops, masks, *sums, lids, foreign, detection.image.captions)
        step = None
        if self._recent:
            old = self._recent[-1]
            shifted = old.quad + (measurement.points - old.measurement.points)[:, :2].mean(0)
            images = old.gray, detection.image.flow_crop(shifted)
            step = track_step(images, (old.quad, shifted), old.measurement, measurement, old.masks[..., 0])
        for old in self._recent:
            _blend_masks(old, new)
        self.smoother.add(measurement, step)
        self._buffered.append(new)
        self._recent.append(new)
        return self._release(len(self._buffered) - self.lag)

    def finish(self) -> list[Head]:
        """Return the heads of all frames that are still buffered."""
        return self._release(len(self._buffered))

    def _release(self, count: int) -> list[Head]:
        if count <= 0:
            return []
        meshes = self.smoother.release(count)
        heads = []
        rigid = load_template().rigid
        centres = [rigid @ points[:, :2] / rigid.sum() for points in islice(meshes, count + 1)]
        for index in range(count):
            neighbours = ([] if self._last_centre is None else [self._last_centre]) + centres[index : index + 2]
            velocity = (neighbours[-1] - neighbours[0]) * self.fps / max(len(neighbours) - 1, 1)
            observation = self._buffered.popleft()
            self._last_centre = centres[index]
            # Rounded to the 8 bits that are stored, so that a stored head renders like this one.
            factor = 255 / observation.weight_sum
            masks = Masks(*(np.rint(factor * channel) / 255 for channel in cv2.split(observation.mask_sum)))
            points = meshes[index] + observation.lid_offsets
            confidence = observation.measurement.confidence
            foreign = None if observation.foreign is None else np.rint(255 * observation.foreign) / 255
            crop = observation.quad, observation.light, masks
            heads.append(Head(points, velocity, confidence, *crop, foreign=foreign, captions=observation.captions))
        return heads


def colour_difference(first: np.ndarray, second: np.ndarray) -> np.ndarray:
    """Return the local squared difference of two log-colour images, scaled to 1 at ``COLOUR_TOLERANCE``."""
    return cv2.blur(cv2.transform((first - second) ** 2, np.full((1, 3), 1 / (3 * COLOUR_TOLERANCE**2))), (3, 3))


def _blend_masks(first: _Observation, second: _Observation) -> None:
    """Accumulate the masks of two nearby frames into each other, wherever their crops are similar.

    The crops follow the head, so most pixels match. A moving hand changes the colours, and therefore leaves no trail.
    """
    weight = cv2.resize(np.exp(-colour_difference(first.colours, second.colours)), (MASK_PX, MASK_PX))
    weights = cv2.merge([weight] * 4)
    for target, source in ((first, second), (second, first)):
        cv2.accumulateProduct(source.masks, weights, target.mask_sum)
        target.weight_sum += weight
