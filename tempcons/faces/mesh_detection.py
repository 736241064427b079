"""The mesh of a head in one frame, before it is smoothed over time. The tracker and the parsers both work on it."""

from collections.abc import Callable
from dataclasses import dataclass, field, replace
from functools import cached_property

import cv2
import numpy as np

from tempcons.faces import mesh
from tempcons.faces.captions import NO_LINES, find_lines, lift_letters
from tempcons.faces.crop import crop_to_source, sample_affine, side_px, transform
from tempcons.faces.head import MASK_PX
from tempcons.faces.lids import refine_lids
from tempcons.faces.mesh_tracking import (
    ABSENT,
    CROP_CENTRE,
    CROP_HALF_SIDE,
    CROP_PX,
    LOST,
    Measurement,
    head_crop,
    map_mesh,
    measure_mesh,
    measure_mesh_once,
)
from tempcons.faces.template import load_template
from tempcons.video.buffer import FrameBuffer, Window

# Half side of the copied region in eye distances: enough for a rotated head crop plus one frame's motion.
REGION_RADIUS = 3.2


@dataclass(frozen=True)
class HeadImage:
    """The region around a head, downscaled to at most the resolution of a head crop."""

    pixels: np.ndarray  # (h, w, 3) uint8
    window: Window  # the region in the frame
    to_frame: np.ndarray  # (2, 3) affine map from these pixels to the frame's
    captions: np.ndarray = field(default_factory=NO_LINES.copy)  # those that were removed; see ``Head.captions``

    @classmethod
    def around(cls, frame: FrameBuffer, points: np.ndarray) -> HeadImage:
        """Copy the region around a mesh (468, 3); if that is outside the frame, copy the nearest part of the frame."""
        pose = load_template().pose_of(points)
        size = np.array(frame.size[::-1])
        reduction = max(2 * CROP_HALF_SIDE * pose.scale / CROP_PX, 1.0)
        step = int(np.clip(reduction + 0.65, 1, size.min()))
        centre = pose.to_image(CROP_CENTRE)[:2]
        low = ((centre - REGION_RADIUS * pose.scale) // step * step).clip(0, size - step).astype(int)
        high = np.ceil(centre + REGION_RADIUS * pose.scale).clip(low + step, size).astype(int)
        left, top = low.tolist()
        right, bottom = high.tolist()
        window = slice(top, bottom), slice(left, right)
        pixels = frame.read(window, step)
        residual = reduction / step
        # The remaining factor is at most 1.35, so bilinear resizing doesn't alias.
        if residual > 1 and min(pixels.shape[:2]) > residual:
            pixels = cv2.resize(pixels, None, fx=1 / residual, fy=1 / residual)
        else:
            reduction = step
        return cls(pixels, window, np.column_stack([reduction * np.eye(2), low + (reduction - 1) / 2]))

    def without_captions(self, points: np.ndarray) -> HeadImage:
        """Remove the lines of text that touch a mesh (468, 3), which is given in these pixels."""
        lines = find_lines(self.pixels, points, load_template().pose_of(points).scale)
        if not len(lines):
            return self
        in_frame = transform(self.to_frame, lines.reshape(-1, 2)).reshape(-1, 4)
        return replace(self, pixels=lift_letters(self.pixels, lines)[0], captions=in_frame)

    @cached_property
    def from_frame(self) -> np.ndarray:
        """The inverse (2, 3) of ``to_frame``."""
        return cv2.invertAffineTransform(self.to_frame)

    def crop(self, quad: np.ndarray) -> np.ndarray:
        """Crop a quad (4, 2), given in frame pixels, as a uint8 image (CROP_PX, CROP_PX, 3)."""
        return head_crop(self.pixels, transform(self.from_frame, quad))

    def mask_crop(self, quad: np.ndarray) -> np.ndarray:
        """Crop like :meth:`crop`, at the size of the masks: (MASK_PX, MASK_PX, 3) uint8."""
        factor = int(np.clip(round(side_px(quad) / self.to_frame[0, 0] / MASK_PX), 1, min(2, *self.pixels.shape[:2])))
        small = cv2.resize(self.pixels, None, fx=1 / factor, fy=1 / factor)
        matrix = crop_to_source((transform(self.from_frame, quad) + 0.5) / factor - 0.5, MASK_PX)
        return sample_affine(small, matrix, (MASK_PX, MASK_PX), cv2.BORDER_REFLECT)

    @cached_property
    def _gray(self) -> np.ndarray:
        return cv2.cvtColor(self.pixels, cv2.COLOR_RGB2GRAY)

    def flow_crop(self, quad: np.ndarray) -> np.ndarray:
        """Crop like :meth:`crop`, in gray with normalised brightness for optical flow: (CROP_PX, CROP_PX) uint8."""
        gray = head_crop(self._gray, transform(self.from_frame, quad))
        return cv2.convertScaleAbs(gray, alpha=110 / (cv2.mean(gray)[0] + 1))


@dataclass(frozen=True)
class MeshDetection:
    """A mesh in one frame, before it is smoothed."""

    measurement: Measurement  # the mesh in frame pixels, and its confidence
    presence: float  # the network's probability that there is a face
    image: HeadImage

    def lid_offsets(self) -> np.ndarray:
        """Return offsets (468, 3) in frame pixels that move the mesh's lids onto the image's; 0 without a face."""
        points = self.measurement.points
        image = self.image
        if self.presence <= ABSENT:
            return np.zeros_like(points)
        return map_mesh(image.to_frame, refine_lids(image.pixels, map_mesh(image.from_frame, points))) - points

    def is_at(self, other: MeshDetection) -> bool:
        """Return whether two meshes of one frame are less than an eye distance apart, and thus on the same face."""
        offset = (self.measurement.points - other.measurement.points)[:, :2].mean(0)
        return bool(np.linalg.norm(offset) < load_template().pose_of(other.measurement.points).scale)


Parser = Callable[[MeshDetection, np.ndarray, np.ndarray], tuple[np.ndarray, np.ndarray]]
"""Maps a detection, its head quad (4, 2) and the uint8 crop (MASK_PX, MASK_PX, 3) to float32 masks.

The first are (MASK_PX, MASK_PX, 4), in the order of :class:`Masks`; the second is the head's silhouette. A parser is
called for the frames of one head in order, and may keep state.
"""


def detect_mesh(
    frame: FrameBuffer, seed: np.ndarray, is_coarse: bool = False, recent: Measurement | None = None
) -> MeshDetection:
    """Predict the mesh near a ``seed`` mesh (468, 3).

    Args:
        is_coarse: the seed is only approximate, such as one from landmarks, and is refined first.
        recent: a confident measurement of this face from the last few frames; it replaces the mirrored pass.
    """
    image = HeadImage.around(frame, seed)
    seed = map_mesh(image.from_frame, seed)
    image = image.without_captions(seed)
    if is_coarse:
        seed = mesh.predict(image.pixels, mesh.face_window(seed))[0]
    if recent is None:
        measurement, presence = measure_mesh(image.pixels, seed)
    else:
        measurement, presence = measure_mesh_once(image.pixels, seed, recent)
    return MeshDetection(measurement._replace(points=map_mesh(image.to_frame, measurement.points)), presence, image)


def find_mesh(frame: FrameBuffer, landmarks: np.ndarray, tracked: MeshDetection | None = None) -> MeshDetection:
    """Return the mesh at landmarks (K, 2): the one ``tracked`` from the previous frame, unless it lost the face.

    If the network sees no face, the result is the template fitted to the landmarks, with confidence 0.
    """
    template = load_template()
    attempts = []
    guess = template.fit_to_landmarks(landmarks)
    if tracked is not None:
        points = tracked.measurement.points
        # A mesh that has drifted off the landmarks may have jumped to another person's face.
        if np.linalg.norm((points - guess)[:, :2].mean(0)) < template.pose_of(points).scale:
            attempts.append(tracked)
    if not attempts or attempts[0].presence < LOST:
        attempts.append(detect_mesh(frame, guess, is_coarse=True))
    best = max(attempts, key=lambda attempt: attempt.presence)
    return best if best.presence > ABSENT else MeshDetection(Measurement(guess, 0.0), best.presence, attempts[-1].image)


def log_colours(crop: np.ndarray) -> np.ndarray:
    """Return the log colours of a uint8 crop, at half the size of the masks."""
    small = cv2.resize(crop, (MASK_PX // 2, MASK_PX // 2), interpolation=cv2.INTER_AREA)
    return np.log(small + np.float32(0.3 * small.mean() + 1))  # the offset suppresses noise in dark regions
