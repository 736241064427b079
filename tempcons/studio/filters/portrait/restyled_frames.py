"""The layer of keyframes that are restyled as a whole. It renders every frame, with or without a face."""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from typing import ClassVar, Self

import cv2
import numpy as np

from tempcons.base.arrays import resized
from tempcons.base.frames import reduced_size
from tempcons.compositing.image_ops import gray
from tempcons.compositing.keyframe_flow import blend_films, keyframe_weights
from tempcons.compositing.layer import STRENGTH, Arrays, Bounds, Layer, Order
from tempcons.compositing.viewport import Viewport
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.masks.person import segment_person
from tempcons.studio.filters.portrait.analogy import Analogy, View
from tempcons.studio.filters.portrait.coverage import Coverage
from tempcons.studio.filters.portrait.restyled import Restyled, render_restyled
from tempcons.video.buffer import FrameBuffer, full_window

GRID_PX = 272  # maximum number of samples along the longer side of the grid for flow and masks
FACELESS_EYES = 1 / 10  # the eye distance that the segmenter assumes without a face, relative to the frame's height
# At most MAX_PEOPLE are tracked, if their size is at least MIN_PERSON times the largest's. Anybody else is treated as
# background.
MAX_PEOPLE, MIN_PERSON = 3, 0.4
SIDE = Bounds(1, 4096)


@dataclass(frozen=True)
class RestyledFrames(Layer):
    """Restyled keyframes of one clip. A filter file holds only the analogy, which suffices for other clips."""

    order = Order.REPLACEMENT  # this layer is rendered first, because the flow needs the unedited frame
    analogy: Analogy  # the analogy that was fitted to the first keyframe
    side: int  # longest side in px at which frames are restyled
    keyframes: tuple[Restyled, ...] = ()
    strength: float = 1.0
    coverage: Coverage = field(default_factory=Coverage, compare=False)  # copies of the layer share it
    needs_face: ClassVar[bool] = False

    @classmethod
    def of(cls, keyframes: Sequence[Restyled]) -> Self:
        """Create the layer of keyframes of one size."""
        return cls(keyframes[0].analogy, max(keyframes[0].plate.pixels.shape[:2]), tuple(keyframes))

    def render(self, head: Head, frame: FrameBuffer, amount: float = 1.0) -> None:
        """Do nothing: the people are a part of the whole frame."""

    def render_background(self, frame_id: int, frame: FrameBuffer, heads: Sequence[Head], amount: float) -> None:
        """Restyle a frame."""
        before = frame.read(full_window(frame))
        size = self.keyframes[0].plate.pixels.shape[:2] if self.keyframes else reduced_size(frame.size, self.side)
        view = view_of(before, heads, size)
        after = self._from_keyframes(frame_id, view) if self.keyframes else self.analogy.render(view)
        if after.shape != before.shape:
            after = _at_size_of(before, after, view.pixels, self.analogy.gain)
        alpha = amount * min(self.strength, 1)
        frame.write(full_window(frame), before, cv2.addWeighted(after, alpha, before, 1 - alpha, 0, dtype=cv2.CV_8U))

    def _from_keyframes(self, frame_id: int, view: View) -> np.ndarray:
        """Blend the keyframes that are most like a frame. At each pixel, those that match it weigh more."""
        costs = [_cost(keyframe, view) for keyframe in self.keyframes] if len(self.keyframes) > 1 else [1.0]
        chosen = [pair for pair in zip(self.keyframes, keyframe_weights(np.array(costs)), strict=True) if pair[1]]
        images, matched, coverages = zip(*(render_restyled(keyframe, view) for keyframe, _ in chosen), strict=True)
        self.coverage.add(frame_id, view.heads, max(coverages))
        if len(images) == 1:
            return images[0]
        weights = [weight * view.grid.upsample(part + 0.1) for (_, weight), part in zip(chosen, matched, strict=True)]
        # ``blend_films`` needs an opacity. The value 0.4 centres the images that it aligns on 0.
        films = [cv2.merge([image, np.full_like(image[..., 0], 0.4)]) for image in images]
        return cv2.cvtColor(blend_films(films, weights), cv2.COLOR_RGBA2RGB)

    def to_arrays(self) -> Arrays:
        return {"strength": np.array([self.strength]), "side": np.array([self.side]), **self.analogy.to_arrays()}

    @classmethod
    def from_arrays(cls, arrays: Arrays) -> Self:
        strength = STRENGTH.read(arrays, "strength").item()
        return cls(Analogy.from_arrays(arrays), int(SIDE.read(arrays, "side").item()), strength=strength)


def resized_frame(pixels: np.ndarray, heads: Sequence[Head], size: tuple[int, ...]) -> tuple[np.ndarray, list[Head]]:
    """Bring a frame (H, W, 3) and the meshes of its heads to another size with the same aspect ratio."""
    if pixels.shape[:2] == size:
        return pixels, list(heads)
    factor = size[0] / len(pixels)
    heads = [replace(head, points=factor * (head.points + 0.5) - 0.5, quad=factor * head.quad) for head in heads]
    return resized(pixels, size, sharp=True), heads


def view_of(pixels: np.ndarray, heads: Sequence[Head], size: tuple[int, ...]) -> View:
    """Bring a frame (H, W, 3) uint8 to the keyframes' size, and segment its main people."""
    heads = sorted(heads, key=lambda head: -head.pose.scale)[:MAX_PEOPLE]
    pixels, heads = resized_frame(pixels, [h for h in heads if h.pose.scale > MIN_PERSON * heads[0].pose.scale], size)
    grid = Viewport(0, 0, (size[0], size[1]), -(-max(size[:2]) // GRID_PX))
    small = grid.downsample(pixels)
    eyes = [(grid.local(head.points)[mesh.NOSE_BRIDGE, :2], head.pose.scale / grid.step) for head in heads]
    places = eyes or [(np.divide(grid.grid[::-1], 2), FACELESS_EYES * len(small))]
    person = np.max([segment_person(small, *place) for place in places], 0)
    return View(pixels, grid, small.astype(np.float32), person, heads)


def _cost(keyframe: Restyled, view: View) -> float:
    """Return how unlike a frame a keyframe is, by its source and by the poses of its people."""
    source = view.grid.downsample(keyframe.plate.pixels).astype(np.float32)
    error = float(np.mean(gray(np.abs(view.small - source)) / (gray(view.small + source) + 30)))
    turns = [np.linalg.norm(who.sprite.pose.view - head.pose.view) for who in keyframe.people for head in view.heads]
    return 6 * error + float(min(turns, default=0)) + 0.01


def _at_size_of(frame: np.ndarray, image: np.ndarray, source: np.ndarray, gain: float) -> np.ndarray:
    """Resize an image to a frame, and add ``gain`` times the detail that the frame has beyond ``source``."""
    image = resized(image, frame.shape[:2], sharp=True)
    source = resized(source, frame.shape[:2], sharp=True)
    return image + gain * gray(cv2.subtract(frame, source, dtype=cv2.CV_32F))[..., None]
