"""Render the sprites of edited keyframes. Every frame is matched to them directly, so nothing drifts."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from typing import Self

import cv2
import numpy as np

from tempcons.compositing.image_ops import blur, gray, ramp
from tempcons.compositing.keyframe_flow import blend_films, sample
from tempcons.compositing.layer import FLAG, STRENGTH, Arrays, Bounds, Layer, Order
from tempcons.compositing.layers.paint import estimate_white, skin_difference
from tempcons.compositing.layers.portrait.coverage import Coverage
from tempcons.compositing.layers.portrait.placement import GRID_EYES_PX, Observation, Placement, place
from tempcons.compositing.layers.portrait.sprite import Sprite
from tempcons.compositing.viewport import Viewport, camera_blur, estimate_grain, estimate_softness
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.masks.occlusion import in_front
from tempcons.faces.masks.person import segment_person
from tempcons.faces.raster import fill_polygon, silhouette
from tempcons.faces.template import load_template
from tempcons.video.buffer import FrameBuffer

MARGIN = 0.6  # eye distances around the sprites in which the flow is measured
MAX_BLENDED = 3  # keyframes in one frame
MIN_WEIGHT = 0.12  # of a keyframe, relative to the best one
MAX_SPRITES, MAX_STORED_PX = 256, 4096
MAX_STORED_AREA = 1_500_000  # px of all films, which then take 12 MB of a filter file
MIN_GRAIN = 0.7  # intensity; less is the rounding to 8 bits
SOFTNESS_TOLERANCE = 1.3  # factor by which the estimates of equally sharp frames differ


@dataclass(frozen=True)
class Portrait(Layer):
    """The edits of several keyframes beyond the face mesh."""

    sprites: tuple[Sprite, ...]
    strength: float = 1.0
    coverage: Coverage = field(default_factory=Coverage, compare=False)  # copies of the layer share it

    @property
    def order(self) -> Order:
        """First, because the flow needs the unedited frame."""
        return Order.REPLACEMENT

    def fitted_to(self, head: Head, frame: FrameBuffer) -> Portrait:
        """Keep the colours of stored sprites on darker or lighter skin."""
        white = estimate_white(frame)
        sprites = (
            sprite
            if sprite.scene
            else replace(
                sprite, light=sprite.light / np.exp(skin_difference(sprite.light / head.light, sprite.white / white))
            )
            for sprite in self.sprites
        )
        return replace(self, sprites=tuple(sprites))

    def render(self, head: Head, frame: FrameBuffer, amount: float = 1.0) -> None:
        """Render the body's sprites, then the head's; each part chooses its own keyframes."""
        parts = []
        for on_body in True, False:
            sprites = [sprite for sprite in self.sprites if sprite.on_body == on_body]
            if sprites and (seen := _observe(sprites, head, frame)):
                parts.append((seen, _choose(sprites, seen)))
        coverages = [_render_part(chosen, seen, frame, amount * min(self.strength, 1)) for seen, chosen in parts]
        if coverages and self.sprites[0].scene:
            self.coverage.add(head, min(coverages))

    def to_arrays(self) -> Arrays:
        """Return the sprites without their scenes."""
        arrays = {"strength": np.array([self.strength]), "count": np.array([len(self.sprites)])}
        factor = min(1, np.sqrt(MAX_STORED_AREA / sum(sprite.film[..., 0].size for sprite in self.sprites)))
        for index, sprite in enumerate(sprite.resized(factor) for sprite in self.sprites):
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
        for index in range(int(Bounds(1, MAX_SPRITES).read(arrays, "count")[0])):
            height, width, _ = np.clip(arrays[f"{index}.film"].shape, 1, MAX_STORED_PX)
            film = Bounds([-512] * 3 + [0], [512] * 3 + [1], (height, width, 4)).read(arrays, f"{index}.film")
            points = Bounds(-MAX_STORED_PX, MAX_STORED_PX, (mesh.POINTS, 3)).read(arrays, f"{index}.points")
            covered = FLAG._replace(shape=(3,)).read(arrays, f"{index}.covered") > 0
            light = Bounds(1e-3, 512, (4,)).read(arrays, f"{index}.light")
            softness = Bounds(0, 1).read(arrays, f"{index}.softness").item()
            sprites.append(Sprite(film.astype(np.float32), np.zeros(2), points, covered, light[:3], light[3], softness))
            if sprites[-1].pose.scale < 1:
                raise ValueError("a sprite's mesh has no extent")
        return cls(tuple(sprites), STRENGTH.read(arrays, "strength").item())


def _observe(sprites: Sequence[Sprite], head: Head, frame: FrameBuffer) -> Observation | None:
    """Read the part of a frame that the sprites may change; None if that is outside the frame."""
    scale, scene = head.pose.scale, sprites[0].scene
    # The grid keeps its step and its phase while the head moves; otherwise the flow would jitter.
    zoom = 2.0 ** round(np.log2(scale / sprites[0].pose.scale))
    step = max(1, round(zoom * (scene.step if scene else sprites[0].pose.scale / GRID_EYES_PX)))
    box = Viewport.around(np.concatenate([sprite.bounds(head.pose) for sprite in sprites]), frame.size, MARGIN * scale)
    left, top = box.left % (8 * step), box.top % (8 * step)
    view = Viewport(box.left - left, box.top - top, (box.size[0] + top, box.size[1] + left), step)
    if min(box.size) < 4 * step:
        return None
    image, person = view.downsample(frame.read(view.slices)).astype(np.float32), np.zeros(view.grid, np.float32)
    if scene:
        wide = replace(Viewport.around(head.points, frame.size, 5 * scale), step=2 * step)
        mask = segment_person(
            frame.read(wide.slices, wide.step), wide.local(head.points)[mesh.NOSE_BRIDGE, :2], scale / wide.step
        )
        person = view.from_view(mask, wide)
    occluders = np.pad(in_front(head.masks, hair=False)[1:-1, 1:-1], 1)  # nothing is known beyond the crop
    return Observation(head, view, image, person, view.from_crop(occluders, head.quad))


def _choose(sprites: Sequence[Sprite], seen: Observation) -> list[tuple[Sprite, float]]:
    """Weigh keyframes by how alike their pose and their source are to the frame. The weights sum to 1.

    A weight falls to 0 before its keyframe is dropped (Buehler et al., "Unstructured Lumigraph Rendering", 2001).
    """
    if len(sprites) == 1:
        return [(sprites[0], 1.0)]
    costs = np.array([np.linalg.norm(sprite.pose.view - seen.head.pose.view) + 0.01 for sprite in sprites])
    for index, sprite in enumerate(sprites):
        if sprite.scene:
            posed = sprite.posed_field(seen.head, seen.view)
            source, weights = sample(sprite.scene.source, posed), sample(sprite.scene.masks, posed)[..., 3] + 1e-3
            error = np.average(gray(np.abs(seen.image - source)) / (gray(seen.image + source) + 30), weights=weights)
            costs[index] += (6 if sprite.on_body else 1) * error
    weights = (costs.min() / costs) ** 4 - 1e-6 * np.arange(len(costs))
    weights = (weights - max([MIN_WEIGHT, *np.sort(weights)[:-MAX_BLENDED]])).clip(0)
    return [(sprite, float(weight)) for sprite, weight in zip(sprites, weights / weights.sum(), strict=True) if weight]


def _render_part(chosen: list[tuple[Sprite, float]], seen: Observation, frame: FrameBuffer, amount: float) -> float:
    """Render weighted sprites of the head or of the body, and return their coverage."""
    head, view, (sprites, weights) = seen.head, seen.view, zip(*chosen, strict=True)
    placements = [place(sprite, sprite.scene, seen) if sprite.scene else _posed(sprite, seen) for sprite in sprites]
    film = blend_films([_warp(*pair, seen) for pair in zip(sprites, placements, strict=True)], weights)
    own_softness = SOFTNESS_TOLERANCE * head.pose.scale * np.dot(weights, [sprite.softness for sprite in sprites])
    softness = np.sqrt(max(estimate_softness(frame, head.points) ** 2 - own_softness**2, 0))
    film = camera_blur(film, softness, head.velocity * (0 if sprites[0].on_body else 0.5))
    before, opacity = frame.read(view.slices), cv2.extractChannel(film, 3)
    base = _without_person(before, frame, seen, list(zip(sprites, weights, placements, strict=True)))
    colour = cv2.cvtColor(film, cv2.COLOR_RGBA2RGB)
    if (grain := estimate_grain(before)) > MIN_GRAIN:
        noise = np.random.default_rng(abs(head.frame_id)).standard_normal(view.size, np.float32)
        colour += cv2.merge([noise * opacity * (grain**2 - MIN_GRAIN**2) ** 0.5] * 3)
    edited = cv2.add(cv2.multiply(base, cv2.merge([1 - opacity] * 3), dtype=cv2.CV_32F), colour, dtype=cv2.CV_8U)
    occluded = np.sum([weight * placement.occluded for weight, placement in zip(weights, placements, strict=True)], 0)
    shown = view.upsample(np.float32(amount) * (1 - occluded))
    for index in np.flatnonzero(~sprites[np.argmax(weights)].covered):
        outline = replace(view, step=1).local(head.points[mesh.OPENINGS[index]])
        if min((box := Viewport.around(outline, view.size, 0.1 * head.pose.scale)).size):
            opening = blur(fill_polygon(box.local(outline), box.size), 0.02 * head.pose.scale)
            shown[box.slices] *= (1 - 2 * opening).clip(0)
    frame.write(view.slices, before, cv2.blendLinear(edited, before, shown, 1 - shown))
    return max(placement.coverage for placement in placements)


def _without_person(
    pixels: np.ndarray, frame: FrameBuffer, seen: Observation, placed: list[tuple[Sprite, float, Placement]]
) -> np.ndarray:
    """Put the background in place of the person where weighted sprites redraw the outline; (H, W, 3) uint8."""
    background, total, removed = pixels, 0.0, np.zeros_like(seen.person)
    for sprite, weight, placement in placed:
        if sprite.scene and sprite.scene.plate:
            plate = sprite.scene.plate.behind(frame, seen.view, seen.image, 1 - ramp(placement.person, (0, 0.5)))
            total, removed = total + weight, removed + weight * placement.removed
            background = cv2.addWeighted(plate, weight / total, background, 1 - weight / total, 0)
    removed = seen.view.upsample(removed * (1 - silhouette(seen.view.local(seen.head.points), seen.view.grid)))
    return cv2.blendLinear(background, pixels, removed, 1 - removed) if total else pixels


def _posed(sprite: Sprite, seen: Observation) -> Placement:
    """Place a stored sprite, which knows nothing of the clip, by the head alone."""
    head, view, nothing = seen.head, seen.view, np.zeros_like(seen.person)
    light = np.full_like(seen.image, sprite.exposure(head))
    return Placement(
        sprite.with_features(sprite.posed_field(head, view), head, view), light, seen.in_front, nothing, nothing, 1.0
    )


def _warp(sprite: Sprite, placement: Placement, seen: Observation) -> np.ndarray:
    """Return a sprite's film (H, W, 4) in the frame's light, at the viewport's full resolution."""
    view, shrink = seen.view, sprite.pose.scale / seen.head.pose.scale
    film = blur(sprite.film, 0.4 * np.sqrt(shrink**2 - 1)) if shrink > 1.2 else sprite.film  # anti-aliasing
    padded = np.pad(
        placement.field - sprite.corner.astype(np.float32), [(1, 1), (1, 1), (0, 0)], "reflect", reflect_type="odd"
    )
    positions = cv2.resize(padded, None, fx=view.step, fy=view.step)[view.step :, view.step :]
    film = sample(film, positions[: view.size[0], : view.size[1]], cv2.INTER_CUBIC)
    if placement.repair:
        voted, weight = map(view.upsample, placement.repair)
        film = cv2.blendLinear(voted, film, weight, 1 - weight)
    light = cv2.cvtColor(placement.light, cv2.COLOR_RGB2RGBA)
    if slip := sprite.slip(seen.head.pose):  # the eyes are then no longer where the film has them
        band, size = np.abs(load_template().shape[:, 1] - 0.15) < 0.45, (len(sprite.film), sprite.film.shape[1])
        theirs = sample(silhouette(sprite.points[band, :2] - sprite.corner, size), padded[1:-1, 1:-1])
        eyes = np.maximum(
            cv2.dilate(theirs, np.ones((1, 9))), silhouette(view.local(seen.head.points[band]), view.grid)
        )
        light *= 1 - min(3 * slip, 1) * blur(eyes, 2)[..., None]
    return cv2.multiply(film, view.upsample(light))
