"""The part of a frame that a layer on the mesh is painted in, and what the camera does to a sharp image there."""

from __future__ import annotations

from dataclasses import dataclass

import cv2
import numpy as np

from tempcons.faces.crop import crop_to_source
from tempcons.faces.geometry import Geometry

EXPOSURE_S = 1 / 60  # a common shutter time; videos don't record theirs
PROBE_PX, STRONGEST = 1.0, 97  # blur that edges are compared under; percentile of the gradients that are edges
SHARPEST_PX, SOFTEST_PX = 0.4, 2.5


@dataclass(frozen=True)
class Viewport:
    """A rectangle of whole pixels in a frame."""

    left: int
    top: int
    size: tuple[int, int]  # (H, W); empty outside the frame

    @classmethod
    def around(cls, points: np.ndarray, frame_size: tuple[int, ...], margin: float = 1.0) -> Viewport:
        """The bounding box of points (N, 2+) and a margin in px, within a frame of size (H, W)."""
        box = [np.floor(points[:, :2].min(0) - margin), np.ceil(points[:, :2].max(0) + margin) + 1]
        (left, top), (right, bottom) = np.clip(box, 0, frame_size[1::-1]).astype(int).tolist()
        return cls(left, top, (bottom - top, right - left))

    @property
    def slices(self) -> tuple[slice, slice]:
        """Its rows and columns."""
        return slice(self.top, self.top + self.size[0]), slice(self.left, self.left + self.size[1])

    def local(self, points: np.ndarray) -> np.ndarray:
        """Points (N, 3) of the frame in its own px."""
        return points - [self.left, self.top, 0]

    def from_crop(self, image: np.ndarray, quad: np.ndarray) -> np.ndarray:
        """(H, W, ...) its part of an image (S, S, ...) on the crop at a quad (4, 2)."""
        matrix = crop_to_source(quad, len(image)) - [[0, 0, self.left], [0, 0, self.top]]
        return cv2.warpAffine(image, matrix, self.size[::-1], borderMode=cv2.BORDER_REPLICATE)


def camera_blur(image: np.ndarray, softness_px: float, velocity: np.ndarray) -> np.ndarray:
    """An image (H, W, C) float32 with Gaussian blur, and the motion blur of a velocity (2,) in px per second."""
    if softness_px > 0:
        image = cv2.GaussianBlur(image, (0, 0), softness_px)
    path = EXPOSURE_S * velocity
    if (length := float(np.linalg.norm(path))) < 0.25:
        return image
    radius = int(np.ceil(length / 2))
    along = np.linspace(-0.5, 0.5, 4 * radius + 1)[:, None, None] * path[:, None]
    x, y = (1 - np.abs(along - np.arange(-radius, radius + 1))).clip(0).transpose(1, 0, 2)  # bilinear splats
    return cv2.filter2D(image, -1, (y.T @ x / len(x)).astype(np.float32))


def estimate_softness(frame: np.ndarray, geometry: Geometry, index: int) -> float:
    """The standard deviation in px of the blur of a face's strongest edges, in its frame (H, W, 3) uint8.

    A step edge of blur s loses the factor sqrt(1 + (p / s)^2) of its gradient under a further blur p.
    Source: Zhuo and Sim, "Defocus map estimation from a single image", 2011.
    """
    view = Viewport.around(geometry.points[index], frame.shape)
    if min(view.size) < 3:
        return SHARPEST_PX
    grey = cv2.cvtColor(frame[view.slices], cv2.COLOR_RGB2GRAY).astype(np.float32)
    sharp, soft = (np.hypot(*np.gradient(one)) for one in (grey, cv2.GaussianBlur(grey, (0, 0), PROBE_PX)))
    edges = sharp >= np.percentile(sharp, STRONGEST)
    ratio = (sharp[edges].mean() + 1e-6) / (soft[edges].mean() + 1e-6)
    variance = PROBE_PX**2 / max(ratio**2 - 1, 1e-3) - 1 / 2  # central differences and the pixels' area blur too
    return float(np.sqrt(np.clip(variance, SHARPEST_PX**2, SOFTEST_PX**2)))
