"""One head through the frames of one scene, as a stream: each frame is measured once, on a small copy of the head.

Results come some frames late, so that they are smoothed from both sides; memory doesn't grow with the scene.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from functools import cached_property
from itertools import islice

import cv2
import numpy as np

from tempcons.faces import mesh, parsing
from tempcons.faces.crop import crop_to_source, side_px, transform
from tempcons.faces.head import Head
from tempcons.faces.mesh_tracking import (
    ABSENT,
    CROP_CENTRE,
    CROP_HALF_SIDE,
    CROP_PX,
    LOST,
    Measurement,
    MeshSmoother,
    head_crop,
    head_quad,
    map_mesh,
    measure_mesh,
    track_step,
    turn_into_silhouette,
)
from tempcons.faces.parsing import MASK_PX, Masks
from tempcons.faces.template import load_template
from tempcons.video.buffer import FrameBuffer, Window

REACH = 3.2  # eye distances around the head's middle that are copied: a turned head crop, and the motion of a frame
RADIUS = 3  # frames before and after one that its masks are averaged with
REUSED, UNCHANGED = 2, 0.02  # frames that may keep masks; fraction of the crop that may differ for that
SIMILAR = 0.12  # difference of log colours up to which a place shows the same thing in two frames


@dataclass(frozen=True)
class HeadImage:
    """The surroundings of a head, at the resolution of a head crop or less."""

    pixels: np.ndarray  # (h, w, 3) uint8
    window: Window  # of the frame
    to_frame: np.ndarray  # (2, 3) from its px to the frame's

    @classmethod
    def around(cls, frame: FrameBuffer, points: np.ndarray) -> HeadImage:
        """Of a mesh (468, 3) in a frame; beyond the frame's edge, the nearest part of it."""
        pose, size = load_template().pose_of(points), np.array(frame.size[::-1])
        reduction = max(2 * CROP_HALF_SIDE * pose.scale / CROP_PX, 1.0)
        step = int(np.clip(reduction + 0.4, 1, size.min()))
        centre = pose.to_image(CROP_CENTRE)[:2]
        low = ((centre - REACH * pose.scale) // step * step).clip(0, size - step).astype(int)
        high = np.ceil(centre + REACH * pose.scale).clip(low + step, size).astype(int)
        (left, top), (right, bottom) = low.tolist(), high.tolist()
        window = slice(top, bottom), slice(left, right)
        pixels, rest = frame.read(window, step), reduction / step
        if rest > 1 and min(pixels.shape[:2]) > rest:  # 1.6 at most, which bilinear sampling does without aliasing
            pixels = cv2.resize(pixels, None, fx=1 / rest, fy=1 / rest)
        else:
            reduction = step
        return cls(pixels, window, np.column_stack([reduction * np.eye(2), low + (reduction - 1) / 2]))

    @cached_property
    def from_frame(self) -> np.ndarray:
        """(2, 3) the inverse of ``to_frame``."""
        return cv2.invertAffineTransform(self.to_frame)

    def crop(self, quad: np.ndarray) -> np.ndarray:
        """(CROP_PX, CROP_PX, 3) uint8 at a quad (4, 2) of the frame."""
        return head_crop(self.pixels, transform(self.from_frame, quad))

    def mask_crop(self, quad: np.ndarray) -> np.ndarray:
        """(MASK_PX, MASK_PX, 3) uint8: :meth:`crop` at the size of the masks."""
        factor = int(np.clip(round(side_px(quad) / self.to_frame[0, 0] / MASK_PX), 1, min(2, *self.pixels.shape[:2])))
        small = cv2.resize(self.pixels, None, fx=1 / factor, fy=1 / factor)
        matrix = crop_to_source((transform(self.from_frame, quad) + 0.5) / factor - 0.5, MASK_PX)
        flags = cv2.INTER_LINEAR | cv2.WARP_INVERSE_MAP
        return cv2.warpAffine(small, matrix, (MASK_PX, MASK_PX), flags=flags, borderMode=cv2.BORDER_REFLECT)

    @cached_property
    def _gray(self) -> np.ndarray:
        return cv2.cvtColor(self.pixels, cv2.COLOR_RGB2GRAY)

    def flow_crop(self, quad: np.ndarray) -> np.ndarray:
        """(CROP_PX, CROP_PX) uint8: :meth:`crop` in gray for optical flow, equally bright in any light."""
        gray = head_crop(self._gray, transform(self.from_frame, quad))
        return cv2.convertScaleAbs(gray, alpha=110 / (cv2.mean(gray)[0] + 1))


@dataclass(frozen=True)
class MeshDetection:
    """A mesh in one frame, before it is smoothed."""

    measurement: Measurement  # in px of the frame
    presence: float  # the network's probability that there is a face
    image: HeadImage

    def is_at(self, other: MeshDetection) -> bool:
        """Whether two meshes of one frame are less than an eye distance apart, and so of one face."""
        offset = (self.measurement.points - other.measurement.points)[:, :2].mean(0)
        return bool(np.linalg.norm(offset) < load_template().pose_of(other.measurement.points).scale)


Parser = Callable[[MeshDetection, np.ndarray, np.ndarray], np.ndarray]
"""From a sighting, its head quad (4, 2) and the crop there (MASK_PX, MASK_PX, 3) uint8 to (MASK_PX, MASK_PX, 4) float32
in the order of :class:`Masks`. It is called for the frames of one head in their order, and may remember them."""


def trained_parser() -> Parser:
    """The head parser that comes with the package; a crop that looks like the last parsed one keeps its masks."""
    network = parsing.load_parser()
    parsed, masks, age = np.empty(0), np.empty(0), REUSED

    def parse(sighting: MeshDetection, quad: np.ndarray, crop: np.ndarray) -> np.ndarray:
        nonlocal parsed, masks, age
        colours, age = _log_colours(crop), age + 1
        if age > REUSED or (_difference(colours, parsed) > 1).mean() > UNCHANGED:
            parsed, masks, age = colours, parsing.parse(network, crop), 0
        return masks

    return parse


def detect_mesh(frame: FrameBuffer, seed: np.ndarray, is_rough: bool = False) -> MeshDetection:
    """The mesh near a ``seed`` mesh (468, 3); a rough one, as from landmarks, is refined first."""
    network, image = mesh.load_face_mesh(), HeadImage.around(frame, seed)
    seed = map_mesh(image.from_frame, seed)
    if is_rough:
        seed = network(image.pixels, mesh.face_window(seed))[0]
    measurement, presence = measure_mesh(network, image.pixels, seed)
    return MeshDetection(measurement._replace(points=map_mesh(image.to_frame, measurement.points)), presence, image)


def find_mesh(frame: FrameBuffer, landmarks: np.ndarray, tracked: MeshDetection | None = None) -> MeshDetection:
    """The mesh at landmarks (K, 2): the one ``tracked`` from the previous frame, unless that has lost the face.

    Where the network sees no face, this is the template on the landmarks, with confidence 0.
    """
    template, attempts = load_template(), []
    guess = template.fit_to_landmarks(landmarks)
    if tracked is not None:
        points = tracked.measurement.points
        # A mesh that has left the landmarks may have caught another person's face.
        if np.linalg.norm((points - guess)[:, :2].mean(0)) < template.pose_of(points).scale:
            attempts.append(tracked)
    if not attempts or attempts[0].presence < LOST:
        attempts.append(detect_mesh(frame, guess, is_rough=True))
    best = max(attempts, key=lambda attempt: attempt.presence)
    return best if best.presence > ABSENT else MeshDetection(Measurement(guess, 0.0), best.presence, attempts[-1].image)


@dataclass
class _Observation:
    """A frame that waits for later ones."""

    measurement: Measurement
    quad: np.ndarray
    light: np.ndarray
    gray: np.ndarray  # the head crop for optical flow
    colours: np.ndarray  # its log colours, at half the size of the masks
    masks: np.ndarray  # the parser's
    mask_sum: np.ndarray  # weighted, of those of nearby frames
    weight_sum: np.ndarray


class HeadTracker:
    """Turns the sightings of successive frames into steady heads, ``lag`` frames later."""

    def __init__(self, parser: Parser, fps: float, lag: int) -> None:
        self.parser, self.fps, self.lag = parser, fps, lag
        self._smoother, self._waiting = MeshSmoother(), deque[_Observation]()
        self._recent = deque[_Observation](maxlen=RADIUS)
        self._middle: np.ndarray | None = None  # of the face that was given out last

    @property
    def prediction(self) -> np.ndarray:
        """(468, 3) where the mesh is expected in the next frame; after the first sighting."""
        return self._smoother.latest

    def add(self, sighting: MeshDetection) -> list[Head]:
        """Take the next frame; returns the head of the one ``lag`` frames before it, if there is one."""
        quad = head_quad(sighting.measurement.points)
        crop = sighting.image.mask_crop(quad)
        masks = self.parser(sighting, quad, crop)
        measurement = turn_into_silhouette(sighting.measurement, (masks[..., 0] + masks[..., 1]).clip(0, 1))
        weights = masks[..., 0].ravel() + np.float32(1e-3)
        light = (weights @ crop.reshape(-1, 3).astype(np.float32) / weights.sum() + 1).astype(np.float64)
        sums = masks.copy(), np.ones((MASK_PX, MASK_PX), np.float32)
        new, step = (
            _Observation(measurement, quad, light, sighting.image.flow_crop(quad), _log_colours(crop), masks, *sums),
            None,
        )
        if self._recent:
            old = self._recent[-1]
            shifted = old.quad + (measurement.points - old.measurement.points)[:, :2].mean(0)
            images = old.gray, sighting.image.flow_crop(shifted)
            step = track_step(images, (old.quad, shifted), old.measurement, measurement, old.masks[..., 0])
        for old in self._recent:
            _share_masks(old, new)
        self._smoother.add(measurement, step)
        self._waiting.append(new)
        self._recent.append(new)
        return self._release(len(self._waiting) - self.lag)

    def finish(self) -> list[Head]:
        """The heads of the frames that still wait."""
        return self._release(len(self._waiting))

    def _release(self, count: int) -> list[Head]:
        if count <= 0:
            return []
        meshes, heads, rigid = self._smoother.release(count), [], load_template().rigid
        middles = [rigid @ points[:, :2] / rigid.sum() for points in islice(meshes, count + 1)]
        for index in range(count):
            around = ([] if self._middle is None else [self._middle]) + middles[index : index + 2]
            velocity = (around[-1] - around[0]) * self.fps / max(len(around) - 1, 1)
            one, self._middle = self._waiting.popleft(), middles[index]
            masks = Masks(*(channel / one.weight_sum for channel in cv2.split(one.mask_sum)))
            heads.append(Head(meshes[index], velocity, one.measurement.confidence, one.quad, one.light, masks))
        return heads


def _log_colours(crop: np.ndarray) -> np.ndarray:
    small = cv2.resize(crop, (MASK_PX // 2, MASK_PX // 2), interpolation=cv2.INTER_AREA)
    return np.log(small + np.float32(0.3 * small.mean() + 1))  # the offset hides the noise of dark places


def _difference(first: np.ndarray, second: np.ndarray) -> np.ndarray:
    """The local squared difference of two images of log colours; 1 where it is ``SIMILAR``."""
    return cv2.blur(cv2.transform((first - second) ** 2, np.full((1, 3), 1 / (3 * SIMILAR**2))), (3, 3))


def _share_masks(first: _Observation, second: _Observation) -> None:
    """Add the masks of two nearby frames to each other's, wherever their crops look the same.

    Crops follow the head, so most places stay; a moving hand changes its place's colour, and leaves no trail.
    """
    weight = cv2.resize(np.exp(-_difference(first.colours, second.colours)), (MASK_PX, MASK_PX))
    weights = cv2.merge([weight] * 4)
    for one, other in ((first, second), (second, first)):
        cv2.accumulateProduct(other.masks, weights, one.mask_sum)
        one.weight_sum += weight
