"""The part of a frame that a mesh layer is painted in, and a model of the camera's blur."""

from dataclasses import dataclass, replace

import cv2
import numpy as np

from tempcons.base.arrays import blur, sample
from tempcons.faces.crop import crop_to_source
from tempcons.video.buffer import FrameBuffer

COARSE_PX = 64  # maximum samples per eye distance on a coarse grid
EXPOSURE_S = 1 / 60  # a common shutter time; videos don't record theirs
MAX_KERNEL_PX = 10  # OpenCV is 20 times slower with larger kernels, so longer blurs run at half resolution
MIN_MOTION_PX = 0.5  # less motion during one exposure is ignored, because it blurs by under 0.15 px
# :func:`estimate_softness` applies a test blur of this sigma, and takes gradients above this percentile as edges.
PROBE_PX, EDGE_PERCENTILE = 1.0, 97
MIN_SOFTNESS_PX, MAX_SOFTNESS_PX = 0.4, 2.5


@dataclass(frozen=True)
class Viewport:
    """A pixel-aligned rectangle in a frame, with a grid that has one sample per ``step`` x ``step`` pixels.

    Example:
        >>> import numpy as np, tempcons
        >>> view = tempcons.Viewport(left=10, top=20, size=(40, 60), step=4)
        >>> view.downsample(np.zeros((90, 160, 3), np.uint8)[view.slices]).shape
        (10, 15, 3)
    """

    left: int
    top: int
    size: tuple[int, int]  # (H, W); empty outside the frame
    step: int = 1

    @classmethod
    def around(cls, points: np.ndarray, frame_size: tuple[int, ...], margin: float = 1.0) -> Viewport:
        """Create the bounding box of points (N, 2+) plus a margin in px, clipped to a frame of size (H, W)."""
        box = [np.floor(points[:, :2].min(0) - margin), np.ceil(points[:, :2].max(0) + margin) + 1]
        (left, top), (right, bottom) = np.clip(box, 0, frame_size[1::-1]).astype(int).tolist()
        return cls(left, top, (bottom - top, right - left))

    @property
    def slices(self) -> tuple[slice, slice]:
        """The rows and columns of the rectangle in the frame."""
        return slice(self.top, self.top + self.size[0]), slice(self.left, self.left + self.size[1])

    @property
    def grid(self) -> tuple[int, int]:
        """The size (h, w) of the grid."""
        return -(-self.size[0] // self.step), -(-self.size[1] // self.step)

    @property
    def is_tiny(self) -> bool:
        """Whether the grid is too small to render in, as it is for a face outside the frame."""
        return min(self.grid) < 4

    def coarse(self, scale: float, max_samples: int = COARSE_PX) -> Viewport:
        """Return a copy whose grid has at most ``max_samples`` per eye distance, which is ``scale`` px long."""
        return replace(self, step=int(np.ceil(scale / max_samples)))

    def trimmed(self, mask: np.ndarray) -> tuple[Viewport, tuple[slice, slice]]:
        """Return the bounding box of a uint8 mask (h, w) as a viewport, and its rows and columns on this grid."""
        left, top, width, height = cv2.boundingRect(mask)
        x = left * self.step
        y = top * self.step
        size = min(height * self.step, self.size[0] - y), min(width * self.step, self.size[1] - x)
        return Viewport(self.left + x, self.top + y, size, self.step), np.s_[top : top + height, left : left + width]

    def local(self, points: np.ndarray) -> np.ndarray:
        """Convert points (N, 2 or 3) from frame pixels to grid coordinates."""
        centre = (self.step - 1) / 2
        return (points - [self.left + centre, self.top + centre, 0][: points.shape[-1]]) / self.step

    def from_crop(self, image: np.ndarray, quad: np.ndarray) -> np.ndarray:
        """Resample an image (S, S, ...) of the crop at a quad (4, 2) onto the grid, giving (h, w, ...)."""
        matrix = crop_to_source(self.local(quad), len(image))
        return cv2.warpAffine(image, matrix, self.grid[::-1], borderMode=cv2.BORDER_REPLICATE)

    def from_view(self, image: np.ndarray, other: Viewport) -> np.ndarray:
        """Resample an image from another viewport's grid onto this one's."""
        ratio = other.step / self.step
        shift = self.local(np.zeros(3)) - ratio * other.local(np.zeros(3))
        matrix = np.column_stack([ratio * np.eye(2), shift[:2]])
        return cv2.warpAffine(image, matrix, self.grid[::-1], borderMode=cv2.BORDER_REPLICATE)

    def downsample(self, image: np.ndarray) -> np.ndarray:
        """Average an image (H, W, ...) over the cells of the grid, giving (h, w, ...)."""
        height, width = self.size
        rows, columns = self.grid
        bottom = rows * self.step - height
        right = columns * self.step - width
        padded = cv2.copyMakeBorder(image, 0, bottom, 0, right, cv2.BORDER_REFLECT)
        return cv2.resize(padded, (columns, rows), interpolation=cv2.INTER_AREA)

    def upsample(self, image: np.ndarray) -> np.ndarray:
        """Upsample an image (h, w, ...) from the grid to the full resolution (H, W, ...)."""
        if self.step == 1:
            return image
        return cv2.resize(image, None, fx=self.step, fy=self.step)[: self.size[0], : self.size[1]]

    def upsample_field(self, field: np.ndarray) -> np.ndarray:
        """Upsample positions (h, w, 2) to (H, W, 2). Unlike :meth:`upsample`, it extrapolates at the border."""
        padded = np.pad(field, [(1, 1), (1, 1), (0, 0)], "reflect", reflect_type="odd")
        enlarged = cv2.resize(padded, None, fx=self.step, fy=self.step)[self.step :, self.step :]
        return enlarged[: self.size[0], : self.size[1]]

    def upsample_maps(self, images: np.ndarray) -> list[np.ndarray]:
        """Upsample each channel of (h, w, C) on the grid to a separate image (H, W)."""
        return [self.upsample(channel) for channel in cv2.split(images)]

    def displace(self, image: np.ndarray, offsets: np.ndarray) -> np.ndarray:
        """Warp an image (H, W, 4) uint8 backwards by ``offsets`` (h, w, 2) float32, given in px on the grid.

        Bilinear interpolation at a fraction f between pixels blurs with a variance of f (1 - f). Subtracting as much
        of the luma's Laplacian gives about the sharpness of bicubic interpolation in a third of its time.
        """
        x, y = self.upsample_maps(offsets)
        x = x + np.arange(self.size[1], dtype=np.float32)
        y = y + np.arange(self.size[0], dtype=np.float32)[:, None]
        warped = sample(image, (x, y))
        fraction = offsets - np.floor(offsets)
        half_variance = self.upsample(cv2.transform(fraction * (1 - fraction), np.full((1, 2), 0.25)))
        laplacian = cv2.Laplacian(cv2.cvtColor(warped, cv2.COLOR_RGBA2GRAY), cv2.CV_32F)
        # Uint8 has no negative values, so the brightening and the darkening are computed separately.
        brighter = cv2.multiply(laplacian, half_variance, scale=-1, dtype=cv2.CV_8U)
        darker = cv2.multiply(laplacian, half_variance, scale=1, dtype=cv2.CV_8U)
        return cv2.subtract(cv2.add(warped, cv2.merge([brighter] * 4)), cv2.merge([darker] * 4))


def camera_blur(image: np.ndarray, softness_px: float, velocity: np.ndarray) -> np.ndarray:
    """Apply a Gaussian blur and the motion blur of a velocity (2,) in px per second to a float32 or uint8 image."""
    if softness_px > 0:
        image = cv2.GaussianBlur(image, (0, 0), softness_px)
    path = EXPOSURE_S * velocity
    if (length := float(np.linalg.norm(path))) < MIN_MOTION_PX:
        return image
    if length > MAX_KERNEL_PX:
        if min(image.shape[:2]) <= 2:
            return image.copy()
        half = camera_blur(cv2.resize(image, None, fx=0.5, fy=0.5), 0, velocity / 2)
        return cv2.resize(half, image.shape[1::-1])
    radius = int(np.ceil(length / 2))
    along = np.linspace(-0.5, 0.5, 4 * radius + 1)[:, None, None] * path[:, None]
    x, y = (1 - np.abs(along - np.arange(-radius, radius + 1))).clip(0).transpose(1, 0, 2)  # bilinear splats
    # Even with both conversions, OpenCV filters floats faster than bytes.
    blurred = cv2.filter2D(image.astype(np.float32, copy=False), -1, (y.T @ x / len(x)).astype(np.float32))
    return cv2.convertScaleAbs(blurred) if image.dtype == np.uint8 else blurred


def estimate_softness(frame: FrameBuffer, points: np.ndarray) -> float:
    """Estimate the blur of the strongest edges inside a mesh (468, 3), as a standard deviation in px.

    A further blur p divides the gradient of a step edge with blur s by sqrt(1 + (p / s)^2).

    Source: Zhuo and Sim, "Defocus map estimation from a single image", 2011.
    """
    view = Viewport.around(points, frame.size)
    if min(view.size) < 3:
        return MIN_SOFTNESS_PX
    grey = cv2.cvtColor(frame.read(view.slices), cv2.COLOR_RGB2GRAY).astype(np.float32)
    sharp = np.hypot(*np.gradient(grey))
    soft = np.hypot(*np.gradient(blur(grey, PROBE_PX)))
    edges = sharp >= np.percentile(sharp, EDGE_PERCENTILE)
    ratio = (sharp[edges].mean() + 1e-6) / (soft[edges].mean() + 1e-6)
    variance = PROBE_PX**2 / max(ratio**2 - 1, 1e-3) - 1 / 2  # central differences and the pixels' area blur too
    return float(np.sqrt(np.clip(variance, MIN_SOFTNESS_PX**2, MAX_SOFTNESS_PX**2)))


def estimate_grain(image: np.ndarray) -> float:
    """Estimate the standard deviation of the noise in an image (H, W, 3) uint8, from its flattest quarter."""
    detail = cv2.Laplacian(cv2.cvtColor(image, cv2.COLOR_RGB2GRAY), cv2.CV_32F)
    return float(np.sqrt(max(np.percentile(cv2.blur(detail * detail, (8, 8))[::8, ::8], 25), 0) / 20))
