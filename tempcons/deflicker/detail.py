"""Fine detail at full size: the mean of neighbouring frames, warped along the flow of the original."""

from collections.abc import Callable, Sequence
from functools import lru_cache, partial

import cv2
import numpy as np

from tempcons.compositing.smoothing import motion_of, warp_image
from tempcons.consistency.along_flow import CHANGED
from tempcons.deflicker.overlays import Overlays
from tempcons.deflicker.pair import Pair
from tempcons.frames import spread
from tempcons.metrics.evaluate import reduced_size

REACH = 3  # frames before and after
FLOW_PX = 1280  # longer side, at most
# What moving by parts of a pixel blurs is sharpened again, until it is this sharp, as a share of the edit.
SHARPNESS, SHARPER_PX, SHARPEST = 0.92, 0.5, 3.0
LOOKED_AT = 9  # frames of a scene, to tell how much that takes

Image = np.ndarray


class Detail:
    """Frames of an edit in steady colours, each with the detail that is common to those around it.

    Args:
        changes: (T, h, w, 4) from :func:`tempcons.deflicker.colours.changes`.
        gains: (T, 3) factors of the frames' channels, applied last.
        scenes: no frame takes detail from another scene.
    """

    def __init__(self, pair: Pair, changes: np.ndarray, gains: np.ndarray, scenes: Sequence[range]) -> None:
        self.pair, self.changes, self.gains, self.scenes = pair, changes, gains, scenes
        self.size = pair.edited.size
        self.flow_size = reduced_size(self.size, FLOW_PX)
        kept: Callable = lru_cache(2 * REACH + 2)
        self.coloured, self.gray = kept(self._coloured), kept(self._gray)
        self.overlay = kept(partial(Overlays(pair).layer, size=self.flow_size))
        self.flow = motion_of(self.gray, REACH * (REACH + 3))  # (h, w, 2) in px of its own size
        self.sharper = lru_cache(1)(self._sharper)
        rows, columns = np.indices(self.flow_size, np.float32)
        self.grid = np.dstack([columns, rows])

    def frame(self, position: int) -> Image:
        """(H, W, 3) uint8."""
        scene = next(scene for scene in self.scenes if position in scene)
        mean = self._mean(position, scene)
        sharpened = mean + self.sharper(scene) * fine(mean)
        return np.rint((sharpened * self.gains[position].astype(np.float32)).clip(0, 255)).astype(np.uint8)

    def _sharper(self, scene: range) -> float:
        """How much of the finest detail makes a scene as sharp as it should be, by the variance of the Laplacian."""
        some = [scene[at] for at in spread(len(scene), LOOKED_AT)]
        means = [self._mean(at, scene) for at in some]
        own, added = (np.stack([laplacian(one) for one in images]) for images in (means, map(fine, means)))
        wanted = SHARPNESS * np.mean([laplacian(self.pair.edited.take(at)).var() for at in some])
        # |own + x added|^2 = wanted
        a, b, c = (added**2).mean(), (own * added).mean(), (own**2).mean() - wanted
        return float(np.clip((np.sqrt(max(b * b - a * c, 0.0)) - b) / max(a, 1e-9), 0, SHARPEST))

    def _mean(self, position: int, scene: range) -> Image:
        """(H, W, 3) float32: the detail that a frame shares with those around it."""
        own = self.coloured(position)
        total, weights = own[..., :3] * own[..., 3:], own[..., 3:].copy()
        for other in range(max(scene.start, position - REACH), min(scene.stop, position + REACH + 1)):
            if other != position:
                warped = self._warped(other, position)
                weight = self._seen(position, other)[..., None] * warped[..., 3:].clip(0, 1)
                total += weight * warped[..., :3]
                weights += weight
        return total / weights

    def _coloured(self, position: int) -> Image:
        """(H, W, 4) float32: a frame in its steady colours, in levels, and how far it is trusted."""
        change = cv2.resize(self.changes[position].astype(np.float32), self.size[::-1], interpolation=cv2.INTER_CUBIC)
        levels = self.pair.edited.take(position) + 127.5 * change[..., :3]
        return np.dstack([levels, change[..., 3:].clip(1e-3, 1)])

    def _gray(self, position: int) -> Image:
        return cv2.cvtColor(self.pair.guide(position, self.flow_size), cv2.COLOR_RGB2GRAY)

    def _warped(self, other: int, to: int) -> Image:
        """A frame in its steady colours, warped onto another one."""
        scale = np.array([self.size[1] / self.flow_size[1], self.size[0] / self.flow_size[0]], np.float32)
        return warp_image(self.coloured(other), cv2.resize(self.flow(to, other), self.size[::-1]) * scale)

    def _seen(self, here: int, there: int) -> Image:
        """(H, W) in [0, 1]: where forward and backward flow agree, and the guide and the overlays look the same."""
        flow = self.flow(here, there)
        places = self.grid + flow
        back = look_up(self.flow(there, here), places)
        other = look_up(self.gray(there), places)
        change = cv2.blur(((self.gray(here).astype(np.float32) - other) / 127.5) ** 2, (5, 5))
        overlay, other_overlay = self.overlay(here), self.overlay(there)
        if overlay.any() or other_overlay.any():
            difference = (overlay.astype(np.float32) - look_up(other_overlay, places)) / 127.5
            change += cv2.blur((difference**2).mean(2), (5, 5))
        height, width = self.flow_size
        inside = ((places >= 0) & (places <= (width - 1, height - 1))).all(2)
        seen = np.exp(-np.hypot(*np.moveaxis(flow + back, 2, 0)) - change / CHANGED**2) * inside
        return cv2.resize(seen, self.size[::-1])


def fine(image: Image) -> Image:
    """The finest detail of an image (H, W, 3)."""
    return image - cv2.GaussianBlur(image, (0, 0), SHARPER_PX)


def laplacian(image: Image) -> Image:
    """(H, W) of an image's light."""
    return cv2.Laplacian(cv2.cvtColor(image.astype(np.float32), cv2.COLOR_RGB2GRAY), cv2.CV_32F)


def look_up(image: Image, places: Image) -> Image:
    """Values of an image at places (H, W, 2) in px, x first; the border is repeated."""
    x, y = cv2.split(places)
    return cv2.remap(image, x, y, cv2.INTER_LINEAR, borderMode=cv2.BORDER_REPLICATE)
