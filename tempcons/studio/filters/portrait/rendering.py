"""Composite placed sprites into a frame: over its background, with its blur and grain, behind its occluders."""

from collections.abc import Sequence
from dataclasses import replace

import cv2
import numpy as np

from tempcons.base.arrays import blur, channel_max, sample
from tempcons.compositing.image_ops import bounding_box, ramp
from tempcons.compositing.keyframe_flow import blend_films
from tempcons.compositing.viewport import Viewport, camera_blur, estimate_grain
from tempcons.faces import mesh
from tempcons.faces.raster import fill_polygon, silhouette
from tempcons.faces.template import load_template
from tempcons.studio.filters.portrait.placement import Observation, Placement, place
from tempcons.studio.filters.portrait.sprite import Sprite
from tempcons.video.buffer import FrameBuffer

MIN_GRAIN = 0.7  # noise below this intensity comes from the rounding to 8 bits, and isn't film grain
SOFTNESS_TOLERANCE = 1.3  # estimates of the blur in equally sharp frames can differ by this factor


def render_part(chosen: list[tuple[Sprite, float]], observed: Observation, frame: FrameBuffer, amount: float) -> float:
    """Render weighted sprites of the head or of the body, and return their coverage."""
    head = observed.head
    sprites, weights = zip(*chosen, strict=True)
    placements = [_place(sprite, observed) for sprite in sprites]
    observed, placements = _cropped(observed, sprites, placements)
    view = observed.view
    film = blend_films([_warp(*pair, observed) for pair in zip(sprites, placements, strict=True)], weights)
    film_softness = SOFTNESS_TOLERANCE * head.pose.scale * np.dot(weights, [sprite.softness for sprite in sprites])
    softness = np.sqrt(max(observed.softness**2 - film_softness**2, 0))
    film = camera_blur(film, softness, head.velocity * (0 if sprites[0].on_body else 0.5))
    before = frame.read(view.slices)
    opacity = cv2.extractChannel(film, 3)
    base = _without_person(before, frame, observed, list(zip(sprites, weights, placements, strict=True)))
    colour = cv2.cvtColor(film, cv2.COLOR_RGBA2RGB)
    if (grain := estimate_grain(_stripes(before))) > MIN_GRAIN:
        noise = np.random.default_rng(abs(head.frame_id)).standard_normal(view.size, np.float32)
        colour += cv2.merge([noise * opacity * (grain**2 - MIN_GRAIN**2) ** 0.5] * 3)
    edited = cv2.add(cv2.multiply(base, cv2.merge([1 - opacity] * 3), dtype=cv2.CV_32F), colour, dtype=cv2.CV_8U)
    occluded = np.sum([weight * placement.occluded for weight, placement in zip(weights, placements, strict=True)], 0)
    alpha = view.upsample(np.float32(amount) * (1 - occluded))
    for index in np.flatnonzero(~sprites[np.argmax(weights)].covered):
        outline = replace(view, step=1).local(head.points[mesh.OPENINGS[index]])
        if min((box := Viewport.around(outline, view.size, 0.1 * head.pose.scale)).size):
            opening = blur(fill_polygon(box.local(outline), box.size), 0.02 * head.pose.scale)
            alpha[box.slices] *= (1 - 2 * opening).clip(0)
    frame.write(view.slices, before, cv2.blendLinear(edited, before, alpha, 1 - alpha))
    return max(placement.coverage for placement in placements)


def _stripes(image: np.ndarray) -> np.ndarray:
    """Return evenly spread stripes of 32 rows of a large image, which suffice for its statistics."""
    return image[np.arange(len(image)) // 32 % max(1, len(image) // 128) == 0]


def _cropped(
    observed: Observation, sprites: Sequence[Sprite], placements: list[Placement]
) -> tuple[Observation, list[Placement]]:
    """Crop all maps to what the placed sprites change, with a margin for blur and for the plate's surroundings."""
    changed = np.zeros(observed.view.grid, bool)
    for sprite, placement in zip(sprites, placements, strict=True):
        film = sample(sprite.film, placement.field - sprite.corner.astype(np.float32))
        changed |= (channel_max(np.abs(film)) + placement.removed) > 0.01
    box = Viewport.around(bounding_box(changed), changed.shape, margin=4)
    view = observed.view
    size = np.minimum(np.multiply(box.size, view.step), view.size - view.step * np.array([box.top, box.left])).tolist()
    cropped = Viewport(view.left + view.step * box.left, view.top + view.step * box.top, tuple(size), view.step)
    observed = observed._replace(view=cropped)

    def crop(maps: tuple) -> list:
        return [value[box.slices] if isinstance(value, np.ndarray) else value for value in maps]

    return Observation(*crop(observed)), [Placement(*crop(placement)) for placement in placements]


def _without_person(
    pixels: np.ndarray, frame: FrameBuffer, observed: Observation, placed: list[tuple[Sprite, float, Placement]]
) -> np.ndarray:
    """Put the background in place of the person where weighted sprites redraw the outline; (H, W, 3) uint8."""
    background = pixels
    total = 0.0
    removed = np.zeros_like(observed.person)
    for sprite, weight, placement in placed:
        if sprite.scene and sprite.scene.plate and placement.removed.any():
            plate = sprite.scene.plate.behind(
                frame, observed.view, observed.image, 1 - ramp(placement.person, (0, 0.5))
            )
            total = total + weight
            removed = removed + weight * placement.removed
            background = cv2.addWeighted(plate, weight / total, background, 1 - weight / total, 0)
    if not removed.any():
        return pixels
    removed = observed.view.upsample(
        removed * (1 - silhouette(observed.view.local(observed.head.points), observed.view.grid))
    )
    return cv2.blendLinear(background, pixels, removed, 1 - removed)


def _place(sprite: Sprite, observed: Observation) -> Placement:
    """Place a sprite by optical flow or, if it comes from a filter file and has no scene, by the head pose alone."""
    if sprite.scene:
        return place(sprite, sprite.scene, observed)
    head = observed.head
    view = observed.view
    nothing = np.zeros_like(observed.person)
    light = np.full_like(observed.image, sprite.exposure(head))
    field = sprite.with_features(sprite.posed_field(head, view), head, view)
    return Placement(field, light, observed.in_front, person=nothing, removed=nothing, coverage=1.0)


def _warp(sprite: Sprite, placement: Placement, observed: Observation) -> np.ndarray:
    """Return a sprite's film (H, W, 4) in the frame's light, at the viewport's full resolution."""
    view = observed.view
    shrink = sprite.pose.scale / observed.head.pose.scale
    film = blur(sprite.film, 0.4 * np.sqrt(shrink**2 - 1)) if shrink > 1.2 else sprite.film  # anti-aliasing
    field = placement.field - sprite.corner.astype(np.float32)
    film = sample(film, view.upsample_field(field), cv2.INTER_CUBIC)
    light: np.ndarray = cv2.cvtColor(placement.light, cv2.COLOR_RGB2RGBA)
    # If the sprite doesn't turn with the face, its eyes are in the wrong place. Fade it out around the eyes.
    if slip := sprite.slip(observed.head.pose):
        band = np.abs(load_template().shape[:, 1] - 0.15) < 0.45
        size = (len(sprite.film), sprite.film.shape[1])
        film_eyes = sample(silhouette(sprite.points[band, :2] - sprite.corner, size), field)
        frame_eyes = silhouette(view.local(observed.head.points[band]), view.grid)
        eyes = np.maximum(cv2.dilate(film_eyes, np.ones((1, 9))), frame_eyes)
        light *= 1 - min(3 * slip, 1) * blur(eyes, 2)[..., None]
    return cv2.multiply(film, view.upsample(light))
