"""Stabilise fine detail at full resolution by averaging neighbouring frames, warped along the original's flow."""

from collections.abc import Callable, Sequence
from functools import lru_cache, partial

import cv2
import numpy as np

from tempcons.base.frames import evenly_spaced, reduced_size
from tempcons.compositing.replacement.smoothing import estimate_motion, warp_image
from tempcons.consistency.along_flow import CHANGE_THRESHOLD
from tempcons.tools.deflicker.overlays import Overlays
from tempcons.tools.deflicker.pair import Pair

RADIUS = 3  # frames before and after
MAX_FLOW_PX = 1280  # longer side at which flow is estimated
# Sub-pixel warping blurs, so the mean is sharpened by unsharp masking, up to this fraction of the edit's sharpness.
TARGET_SHARPNESS, SHARPEN_SIGMA_PX, MAX_SHARPEN_GAIN = 0.92, 0.5, 3.0
SHARPNESS_SAMPLES = 9  # frames per scene from which the sharpening gain is estimated

Image = np.ndarray


class Detail:
    """Render an edit's frames with corrected colours, and with the detail that is common to their neighbours.

    Args:
        corrections: (T, h, w, 4) from :func:`tempcons.tools.deflicker.colours.colour_corrections`.
        gains: (T, 3) per-channel factors, applied last.
        scenes: ranges of positions. Frames are never averaged across scenes.
    """

    def __init__(self, pair: Pair, corrections: np.ndarray, gains: np.ndarray, scenes: Sequence[range]) -> None:
        self.pair, self.corrections, self.gains, self.scenes = pair, corrections, gains, scenes
        self.size = pair.edited.size
        self.flow_size = reduced_size(self.size, MAX_FLOW_PX)
        cached: Callable = lru_cache(2 * RADIUS + 2)
        self.corrected, self.gray = cached(self._corrected), cached(self._gray)
        self.overlay = cached(partial(Overlays(pair).layer, size=self.flow_size))
        self.flow = estimate_motion(self.gray, RADIUS * (RADIUS + 3))  # (h, w, 2) in pixels at ``flow_size``
        self.sharpen_gain = lru_cache(1)(self._sharpen_gain)
        rows, columns = np.indices(self.flow_size, np.float32)
        self.grid = np.dstack([columns, rows])

    def frame(self, position: int) -> Image:
        """Return the finished frame (H, W, 3) uint8."""
        scene = next(scene for scene in self.scenes if position in scene)
        mean = self._temporal_mean(position, scene)
        sharpened = mean + self.sharpen_gain(scene) * high_pass(mean)
        return np.rint((sharpened * self.gains[position].astype(np.float32)).clip(0, 255)).astype(np.uint8)

    def _sharpen_gain(self, scene: range) -> float:
        """Return the unsharp-mask gain that gives a scene the target sharpness (the variance of the Laplacian)."""
        samples = [scene[index] for index in evenly_spaced(len(scene), SHARPNESS_SAMPLES)]
        means = [self._temporal_mean(index, scene) for index in samples]
        base, added = (np.stack([laplacian(image) for image in images]) for images in (means, map(high_pass, means)))
        target = TARGET_SHARPNESS * np.mean([laplacian(self.pair.edited.take(index)).var() for index in samples])
        # Solve |base + gain * added|^2 = target for the gain.
        a, b, c = (added**2).mean(), (base * added).mean(), (base**2).mean() - target
        return float(np.clip((np.sqrt(max(b * b - a * c, 0.0)) - b) / max(a, 1e-9), 0, MAX_SHARPEN_GAIN))

    def _temporal_mean(self, position: int, scene: range) -> Image:
        """Return the weighted mean (H, W, 3) float32 of a frame and its warped neighbours."""
        base = self.corrected(position)
        total, weights = base[..., :3] * base[..., 3:], base[..., 3:].copy()
        for other in range(max(scene.start, position - RADIUS), min(scene.stop, position + RADIUS + 1)):
            if other != position:
                warped = self._warped(other, position)
                weight = self._visibility(position, other)[..., None] * warped[..., 3:].clip(0, 1)
                total += weight * warped[..., :3]
                weights += weight
        return total / weights

    def _corrected(self, position: int) -> Image:
        """Return (H, W, 4) float32: a colour-corrected frame (0 to 255), and its confidence."""
        change = cv2.resize(
            self.corrections[position].astype(np.float32), self.size[::-1], interpolation=cv2.INTER_CUBIC
        )
        intensities = self.pair.edited.take(position) + 127.5 * change[..., :3]
        return np.dstack([intensities, change[..., 3:].clip(1e-3, 1)])

    def _gray(self, position: int) -> Image:
        return cv2.cvtColor(self.pair.guide(position, self.flow_size), cv2.COLOR_RGB2GRAY)

    def _warped(self, other: int, position: int) -> Image:
        """Warp a colour-corrected frame onto the frame at ``position``."""
        scale = np.array([self.size[1] / self.flow_size[1], self.size[0] / self.flow_size[0]], np.float32)
        return warp_image(self.corrected(other), cv2.resize(self.flow(position, other), self.size[::-1]) * scale)

    def _visibility(self, position: int, neighbour: int) -> Image:
        """Return (H, W) in [0, 1]: high where forward and backward flow agree, and the guide and overlays match."""
        flow = self.flow(position, neighbour)
        coordinates = self.grid + flow
        backward = sample_at(self.flow(neighbour, position), coordinates)
        other = sample_at(self.gray(neighbour), coordinates)
        change = cv2.blur(((self.gray(position).astype(np.float32) - other) / 127.5) ** 2, (5, 5))
        overlay, other_overlay = self.overlay(position), self.overlay(neighbour)
        if overlay.any() or other_overlay.any():
            difference = (overlay.astype(np.float32) - sample_at(other_overlay, coordinates)) / 127.5
            change += cv2.blur((difference**2).mean(2), (5, 5))
        height, width = self.flow_size
        inside = ((coordinates >= 0) & (coordinates <= (width - 1, height - 1))).all(2)
        visibility = np.exp(-np.hypot(*np.moveaxis(flow + backward, 2, 0)) - change / CHANGE_THRESHOLD**2) * inside
        return cv2.resize(visibility, self.size[::-1])


def high_pass(image: Image) -> Image:
    """Return the finest detail of an image (H, W, 3)."""
    return image - cv2.GaussianBlur(image, (0, 0), SHARPEN_SIGMA_PX)


def laplacian(image: Image) -> Image:
    """Return the Laplacian (H, W) of an image's luma."""
    return cv2.Laplacian(cv2.cvtColor(image.astype(np.float32), cv2.COLOR_RGB2GRAY), cv2.CV_32F)


def sample_at(image: Image, coordinates: Image) -> Image:
    """Sample an image at coordinates (H, W, 2) in pixels, x first, repeating the border."""
    x, y = cv2.split(coordinates)
    return cv2.remap(image, x, y, cv2.INTER_LINEAR, borderMode=cv2.BORDER_REPLICATE)
