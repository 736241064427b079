"""The part of a frame that a layer on the mesh is painted in, and what the camera does to a sharp image there."""

from __future__ import annotations

from dataclasses import dataclass, replace

import cv2
import numpy as np

from tempcons.faces.crop import crop_to_source
from tempcons.video.buffer import FrameBuffer

COARSE_PX = 80  # points of a coarse grid across an eye distance, at most
EXPOSURE_S = 1 / 60  # a common shutter time; videos don't record theirs
LONGEST_KERNEL_PX = 10  # OpenCV takes twenty times as long for larger ones; there, half the resolution does
LEAST_MOTION_PX = 0.5  # during an exposure; less blurs by under 0.15 px
PROBE_PX, STRONGEST = 1.0, 97  # blur that edges are compared under; percentile of the gradients that are edges
SHARPEST_PX, SOFTEST_PX = 0.4, 2.5


@dataclass(frozen=True)
class Viewport:
    """A rectangle of whole pixels in a frame, with a grid of one point for each ``step`` x ``step`` of them."""

    left: int
    top: int
    size: tuple[int, int]  # (H, W); empty outside the frame
    step: int = 1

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

    @property
    def grid(self) -> tuple[int, int]:
        """(h, w) of the grid."""
        return -(-self.size[0] // self.step), -(-self.size[1] // self.step)

    def coarse(self, scale: float) -> Viewport:
        """The same with a grid for what is smooth on a face of ``scale`` px per eye distance."""
        return replace(self, step=int(np.ceil(scale / COARSE_PX)))

    def local(self, points: np.ndarray) -> np.ndarray:
        """Points (N, 3) of the frame in px of the grid."""
        centre = (self.step - 1) / 2
        return (points - [self.left + centre, self.top + centre, 0]) / self.step

    def from_crop(self, image: np.ndarray, quad: np.ndarray) -> np.ndarray:
        """(h, w, ...) on the grid: its part of an image (S, S, ...) on the crop at a quad (4, 2)."""
        matrix = crop_to_source(self.local(np.pad(quad, [(0, 0), (0, 1)]))[:, :2], len(image))
        return cv2.warpAffine(image, matrix, self.grid[::-1], borderMode=cv2.BORDER_REPLICATE)

    def upsample(self, image: np.ndarray) -> np.ndarray:
        """(H, W, ...) of an image (h, w, ...) on the grid."""
        if self.step == 1:
            return image
        return cv2.resize(image, None, fx=self.step, fy=self.step)[: self.size[0], : self.size[1]]

    def upsample_maps(self, images: np.ndarray) -> list[np.ndarray]:
        """(H, W) for each channel of (h, w, C) on the grid."""
        return [self.upsample(channel) for channel in cv2.split(images)]

    def displace(self, image: np.ndarray, offsets: np.ndarray) -> np.ndarray:
        """An image (H, W, C) whose pixels are taken from ``offsets`` (h, w, 2) float32 px away, given on the grid."""
        x, y = self.upsample_maps(offsets)
        x, y = x + np.arange(self.size[1], dtype=np.float32), y + np.arange(self.size[0], dtype=np.float32)[:, None]
        return cv2.remap(image, x, y, cv2.INTER_CUBIC, borderMode=cv2.BORDER_REPLICATE)


def camera_blur(image: np.ndarray, softness_px: float, velocity: np.ndarray) -> np.ndarray:
    """An image (H, W, C) float32 with Gaussian blur, and the motion blur of a velocity (2,) in px per second."""
    if softness_px > 0:
        image = cv2.GaussianBlur(image, (0, 0), softness_px)
    path = EXPOSURE_S * velocity
    if (length := float(np.linalg.norm(path))) < LEAST_MOTION_PX:
        return image
    if length > LONGEST_KERNEL_PX:
        half = (
            camera_blur(cv2.resize(image, None, fx=0.5, fy=0.5), 0, velocity / 2) if min(image.shape[:2]) > 2 else image
        )
        return cv2.resize(half, image.shape[1::-1])
    radius = int(np.ceil(length / 2))
    along = np.linspace(-0.5, 0.5, 4 * radius + 1)[:, None, None] * path[:, None]
    x, y = (1 - np.abs(along - np.arange(-radius, radius + 1))).clip(0).transpose(1, 0, 2)  # bilinear splats
    return cv2.filter2D(image, -1, (y.T @ x / len(x)).astype(np.float32))


def estimate_softness(frame: FrameBuffer, points: np.ndarray) -> float:
    """The standard deviation in px of the blur of the strongest edges within a mesh (468, 3).

    A step edge of blur s loses the factor sqrt(1 + (p / s)^2) of its gradient under a further blur p.
    Source: Zhuo and Sim, "Defocus map estimation from a single image", 2011.
    """
    view = Viewport.around(points, frame.size)
    if min(view.size) < 3:
        return SHARPEST_PX
    grey = cv2.cvtColor(frame.read(view.slices), cv2.COLOR_RGB2GRAY).astype(np.float32)
    sharp, soft = (np.hypot(*np.gradient(one)) for one in (grey, cv2.GaussianBlur(grey, (0, 0), PROBE_PX)))
    edges = sharp >= np.percentile(sharp, STRONGEST)
    ratio = (sharp[edges].mean() + 1e-6) / (soft[edges].mean() + 1e-6)
    variance = PROBE_PX**2 / max(ratio**2 - 1, 1e-3) - 1 / 2  # central differences and the pixels' area blur too
    return float(np.sqrt(np.clip(variance, SHARPEST_PX**2, SOFTEST_PX**2)))
