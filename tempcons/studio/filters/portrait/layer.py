"""Render the sprites of edited keyframes. Every frame is matched to them directly, so nothing drifts."""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from typing import Self

import numpy as np

from tempcons.base.arrays import sample
from tempcons.compositing.image_ops import gray
from tempcons.compositing.keyframe_flow import keyframe_weights
from tempcons.compositing.layer import FLAG, STRENGTH, Arrays, Bounds, Layer, Order
from tempcons.compositing.viewport import Viewport, estimate_softness
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.masks.occlusion import in_front
from tempcons.faces.masks.person import segment_person
from tempcons.studio.filters.paint import estimate_white, skin_difference
from tempcons.studio.filters.portrait.coverage import Coverage
from tempcons.studio.filters.portrait.placement import GRID_EYES_PX, Observation
from tempcons.studio.filters.portrait.rendering import render_part
from tempcons.studio.filters.portrait.sprite import SHARP_POINTS, Sprite
from tempcons.video.buffer import FrameBuffer

MARGIN = 0.6  # margin around the sprites within which the flow is measured, in eye distances
MAX_SPRITES, MAX_STORED_PX = 256, 4096
# The lowest and highest RGBA values of a stored sprite. Rounding can leave an opacity just below 0.
FILM_RANGE = [-512, -512, -512, -1e-4], [512, 512, 512, 1]
MAX_STORED_AREA = 1_500_000  # maximum number of pixels in all stored sprites; this many take 12 MB


@dataclass(frozen=True)
class Portrait(Layer):
    """The edits of several keyframes beyond the face mesh."""

    order = Order.REPLACEMENT  # this layer is rendered first, because the flow needs the unedited frame
    sprites: tuple[Sprite, ...]
    worn: tuple[Sprite, ...] = ()  # the sprites that can be applied to other clips; a filter file stores only these
    strength: float = 1.0
    coverage: Coverage = field(default_factory=Coverage, compare=False)  # copies of the layer share it

    def fitted_to(self, head: Head, frame: FrameBuffer) -> Portrait:
        """Keep the colours of stored sprites on darker or lighter skin."""
        white = estimate_white(frame)

        def relit(sprite: Sprite) -> Sprite:
            difference = skin_difference(sprite.light / head.light, sprite.white / white)
            return replace(sprite, light=sprite.light / np.exp(difference))

        return replace(self, sprites=tuple(sprite if sprite.scene else relit(sprite) for sprite in self.sprites))

    def render(self, head: Head, frame: FrameBuffer, amount: float = 1.0) -> None:
        """Render the body's sprites, then the head's; each part chooses its own keyframes."""
        parts = []
        if self.sprites and min(Viewport.around(head.points, frame.size).size) > 0.2 * head.pose.scale:
            person = _segment(head, frame) if self.sprites[0].scene else None
            softness = estimate_softness(frame, head.points[SHARP_POINTS])
            for on_body in True, False:
                sprites = [sprite for sprite in self.sprites if sprite.on_body == on_body]
                if sprites and (observed := _observe(sprites, head, frame, person, softness)):
                    parts.append((observed, _choose(sprites, observed)))
        coverages = [render_part(chosen, observed, frame, amount * min(self.strength, 1)) for observed, chosen in parts]
        if coverages and self.sprites[0].scene:
            # Ignore the coverage of a part that is tiny next to the main edit.
            areas = np.array([chosen[0][0].film.size for _, chosen in parts])
            self.coverage.add(head.frame_id, [head], float(np.min(np.compress(areas > 0.1 * areas.max(), coverages))))

    def to_arrays(self) -> Arrays:
        """Return the arrays of the sprites in ``worn``."""
        arrays = {"strength": np.array([self.strength]), "count": np.array([len(self.worn)])}
        factor = min(1, np.sqrt(MAX_STORED_AREA / (1 + sum(sprite.film[..., 0].size for sprite in self.worn))))
        for index, sprite in enumerate(sprite.resized(factor) for sprite in self.worn):
            arrays |= {
                f"{index}.film": sprite.film.astype(np.float16),
                f"{index}.points": sprite.points - [*sprite.corner, 0],
                f"{index}.covered": sprite.covered.astype(np.uint8),
                f"{index}.light": np.array([*sprite.light, sprite.white], np.float64),
                f"{index}.softness": np.array([sprite.softness]),
            }
        return arrays

    @classmethod
    def from_arrays(cls, arrays: Arrays) -> Self:
        """Invert :meth:`to_arrays`."""
        sprites = []
        for index in range(int(Bounds(0, MAX_SPRITES).read(arrays, "count")[0])):
            height, width, _ = np.clip(arrays[f"{index}.film"].shape, 1, MAX_STORED_PX)
            film = Bounds(*FILM_RANGE, (height, width, 4)).read(arrays, f"{index}.film")
            points = Bounds(-MAX_STORED_PX, MAX_STORED_PX, (mesh.POINTS, 3)).read(arrays, f"{index}.points")
            covered = FLAG._replace(shape=(3,)).read(arrays, f"{index}.covered") > 0
            light = Bounds(1e-3, 512, (4,)).read(arrays, f"{index}.light")
            softness = Bounds(0, 1).read(arrays, f"{index}.softness").item()
            sprites.append(Sprite(film.astype(np.float32), np.zeros(2), points, covered, light[:3], light[3], softness))
            if sprites[-1].pose.scale < 1:
                raise ValueError("a sprite's mesh has no extent")
        return cls(tuple(sprites), tuple(sprites), STRENGTH.read(arrays, "strength").item())


def _segment(head: Head, frame: FrameBuffer) -> tuple[np.ndarray, Viewport]:
    """Return the mask of the person, and the viewport on whose grid it is."""
    view = replace(Viewport.around(head.points, frame.size, 5 * head.pose.scale), step=1 + int(head.pose.scale / 20))
    eyes = view.local(head.points)[mesh.NOSE_BRIDGE, :2]
    return segment_person(frame.read(view.slices, view.step), eyes, head.pose.scale / view.step), view


def _observe(
    sprites: Sequence[Sprite],
    head: Head,
    frame: FrameBuffer,
    person: tuple[np.ndarray, Viewport] | None,
    softness: float,
) -> Observation | None:
    """Read the part of a frame that the sprites may change; None if that is outside the frame."""
    scale = head.pose.scale
    scene = sprites[0].scene
    # The grid keeps its spacing and its alignment to the frame while the head moves; otherwise the flow would jitter.
    zoom = 2.0 ** round(np.log2(scale / sprites[0].pose.scale))
    step = max(1, round(zoom * (scene.step if scene else sprites[0].pose.scale / GRID_EYES_PX)))
    box = Viewport.around(np.concatenate([sprite.bounds(head.pose) for sprite in sprites]), frame.size, MARGIN * scale)
    left = box.left % (8 * step)
    top = box.top % (8 * step)
    view = Viewport(box.left - left, box.top - top, (box.size[0] + top, box.size[1] + left), step)
    if min(box.size) < 4 * step:
        return None
    image = view.downsample(frame.read(view.slices)).astype(np.float32)
    mask = view.from_view(*person) if person else np.zeros(view.grid, np.float32)
    occluders = np.pad(in_front(head.masks, hair=False)[1:-1, 1:-1], 1)  # nothing is known beyond the crop
    return Observation(head, view, image, mask, view.from_crop(occluders, head.quad), softness)


def _choose(sprites: Sequence[Sprite], observed: Observation) -> list[tuple[Sprite, float]]:
    """Weigh keyframes by how alike their pose and their source are to the frame. The weights sum to 1."""
    if len(sprites) == 1:
        return [(sprites[0], 1.0)]
    costs = np.array([np.linalg.norm(sprite.pose.view - observed.head.pose.view) + 0.01 for sprite in sprites])
    for index, sprite in enumerate(sprites):
        if sprite.scene:
            posed = sprite.posed_field(observed.head, observed.view)
            source = sample(sprite.scene.source, posed)
            weights = sample(sprite.scene.masks, posed)[..., 3] + 1e-3
            difference = gray(np.abs(observed.image - source)) / (gray(observed.image + source) + 30)
            error = np.average(difference, weights=weights)
            costs[index] += (6 if sprite.on_body else 1) * error
    return [(sprite, float(weight)) for sprite, weight in zip(sprites, keyframe_weights(costs), strict=True) if weight]
