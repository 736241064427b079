"""Composite placed sprites into a frame: over its background, with its blur and grain, behind its occluders."""

from collections.abc import Sequence
from dataclasses import replace

import cv2
import numpy as np

from tempcons.base.arrays import blur, sample
from tempcons.compositing.image_ops import channel_max, ramp
from tempcons.compositing.keyframe_flow import blend_films
from tempcons.compositing.layers.portrait.placement import Observation, Placement, place
from tempcons.compositing.layers.portrait.sprite import Sprite
from tempcons.compositing.viewport import Viewport, camera_blur, estimate_grain
from tempcons.faces import mesh
from tempcons.faces.raster import fill_polygon, silhouette
from tempcons.faces.template import load_template
from tempcons.video.buffer import FrameBuffer

MIN_GRAIN = 0.7  # intensity; less is the rounding to 8 bits
SOFTNESS_TOLERANCE = 1.3  # factor by which the estimates of equally sharp frames differ


def render_part(chosen: list[tuple[Sprite, float]], seen: Observation, frame: FrameBuffer, amount: float) -> float:
    """Render weighted sprites of the head or of the body, and return their coverage."""
    head, (sprites, weights) = seen.head, zip(*chosen, strict=True)
    placements = [place(sprite, sprite.scene, seen) if sprite.scene else _posed(sprite, seen) for sprite in sprites]
    seen, placements = _cropped(seen, sprites, placements)
    view = seen.view
    film = blend_films([_warp(*pair, seen) for pair in zip(sprites, placements, strict=True)], weights)
    own_softness = SOFTNESS_TOLERANCE * head.pose.scale * np.dot(weights, [sprite.softness for sprite in sprites])
    softness = np.sqrt(max(seen.softness**2 - own_softness**2, 0))
    film = camera_blur(film, softness, head.velocity * (0 if sprites[0].on_body else 0.5))
    before, opacity = frame.read(view.slices), cv2.extractChannel(film, 3)
    base = _without_person(before, frame, seen, list(zip(sprites, weights, placements, strict=True)))
    colour = cv2.cvtColor(film, cv2.COLOR_RGBA2RGB)
    if (grain := estimate_grain(_stripes(before))) > MIN_GRAIN:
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


def _stripes(image: np.ndarray) -> np.ndarray:
    """Return evenly spread stripes of 32 rows of a large image, which suffice for its statistics."""
    return image[np.arange(len(image)) // 32 % max(1, len(image) // 128) == 0]


def _cropped(
    seen: Observation, sprites: Sequence[Sprite], placements: list[Placement]
) -> tuple[Observation, list[Placement]]:
    """Crop all maps to what the placed sprites change, with a margin for blur and for the plate's surroundings."""
    changed = np.zeros(seen.view.grid, bool)
    for sprite, placement in zip(sprites, placements, strict=True):
        film = sample(sprite.film, placement.field - sprite.corner.astype(np.float32))
        changed |= (channel_max(np.abs(film)) + placement.removed) > 0.01
    left, top, width, height = cv2.boundingRect(changed.view(np.uint8))
    box, view = Viewport.around(np.array([[left, top], [left + width, top + height]]), changed.shape, 4), seen.view
    size = np.minimum(np.multiply(box.size, view.step), view.size - view.step * np.array([box.top, box.left])).tolist()
    seen = seen._replace(
        view=Viewport(view.left + view.step * box.left, view.top + view.step * box.top, tuple(size), view.step)
    )

    def crop(maps: tuple) -> list:
        return [value[box.slices] if isinstance(value, np.ndarray) else value for value in maps]

    return Observation(*crop(seen)), [Placement(*crop(placement)) for placement in placements]


def _without_person(
    pixels: np.ndarray, frame: FrameBuffer, seen: Observation, placed: list[tuple[Sprite, float, Placement]]
) -> np.ndarray:
    """Put the background in place of the person where weighted sprites redraw the outline; (H, W, 3) uint8."""
    background, total, removed = pixels, 0.0, np.zeros_like(seen.person)
    for sprite, weight, placement in placed:
        if sprite.scene and sprite.scene.plate and placement.removed.any():
            plate = sprite.scene.plate.behind(frame, seen.view, seen.image, 1 - ramp(placement.person, (0, 0.5)))
            total, removed = total + weight, removed + weight * placement.removed
            background = cv2.addWeighted(plate, weight / total, background, 1 - weight / total, 0)
    if not removed.any():
        return pixels
    removed = seen.view.upsample(removed * (1 - silhouette(seen.view.local(seen.head.points), seen.view.grid)))
    return cv2.blendLinear(background, pixels, removed, 1 - removed)


def _posed(sprite: Sprite, seen: Observation) -> Placement:
    """Place a stored sprite, which knows nothing of the clip, by the head alone."""
    head, view, nothing = seen.head, seen.view, np.zeros_like(seen.person)
    light = np.full_like(seen.image, sprite.exposure(head))
    field = sprite.with_features(sprite.posed_field(head, view), head, view)
    return Placement(field, light, seen.in_front, nothing, nothing, 1.0)


def _warp(sprite: Sprite, placement: Placement, seen: Observation) -> np.ndarray:
    """Return a sprite's film (H, W, 4) in the frame's light, at the viewport's full resolution."""
    view, shrink = seen.view, sprite.pose.scale / seen.head.pose.scale
    film = blur(sprite.film, 0.4 * np.sqrt(shrink**2 - 1)) if shrink > 1.2 else sprite.film  # anti-aliasing
    field = placement.field - sprite.corner.astype(np.float32)
    film = sample(film, view.upsample_field(field), cv2.INTER_CUBIC)
    light: np.ndarray = cv2.cvtColor(placement.light, cv2.COLOR_RGB2RGBA)
    if slip := sprite.slip(seen.head.pose):  # the eyes are then no longer where the film has them
        band, size = np.abs(load_template().shape[:, 1] - 0.15) < 0.45, (len(sprite.film), sprite.film.shape[1])
        theirs = sample(silhouette(sprite.points[band, :2] - sprite.corner, size), field)
        eyes = np.maximum(
            cv2.dilate(theirs, np.ones((1, 9))), silhouette(view.local(seen.head.points[band]), view.grid)
        )
        light *= 1 - min(3 * slip, 1) * blur(eyes, 2)[..., None]
    return cv2.multiply(film, view.upsample(light))
