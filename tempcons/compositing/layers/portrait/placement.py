"""Place a sprite in a frame of its own clip: its motion, its light, and what has come in front of it."""

from typing import NamedTuple

import cv2
import numpy as np

from tempcons.compositing.image_ops import blur, channel_max, connected_to, gray, grown, pixel_grid, ramp, sample
from tempcons.compositing.keyframe_flow import correspond, follow, spread, structure
from tempcons.compositing.layers.portrait.sprite import SKULL, Scene, Sprite
from tempcons.compositing.viewport import Viewport
from tempcons.faces.head import Head

GRID_EYES_PX = 36  # at most this many samples of the grid per eye distance; lengths below are in samples
# Passes of the flow: the finest level of its pyramid, and the stiffness. More or softer ones make plain cloth wobble.
PASSES = (1, 6.0), (0, 3.0)
TRUST_RAMP = 0.25, 0.6  # visible fraction of a neighbourhood over which its flow comes to count
LOST_RAMP = 0.08, 0.2  # below this coverage, as after a cut, nothing says where the body is, and its edit is left off
# So many eye distances beyond the keyframe's border, an edit is unknown. That much, relative to the rest, is too much.
BEYOND, MAX_CUT = 0.3, 0.4
HEAD_RADIUS = 2.2  # eye distances
NOVELTY_RAMP = 8.0, 20.0  # intensity by which an occluder differs from all colours that the keyframe has nearby


class Observation(NamedTuple):
    """A frame on the grid of a viewport."""

    head: Head
    view: Viewport
    image: np.ndarray  # (h, w, 3) float32
    person: np.ndarray  # (h, w) the segmenter's probability
    in_front: np.ndarray  # (h, w) hands and objects, by the head's masks
    softness: float  # px


class Placement(NamedTuple):
    """Maps (h, w, ...) float32 on that grid."""

    field: np.ndarray
    light: np.ndarray  # (h, w, 3) factors of the film's colour
    occluded: np.ndarray
    person: np.ndarray  # where the unedited person may be
    removed: np.ndarray  # where they give way to the background
    coverage: float  # the fraction of the edited part that the keyframe shows


def place(sprite: Sprite, scene: Scene, seen: Observation) -> Placement:
    """Refine a sprite's posed field by optical flow, as far as that passes the forward-backward check."""
    field = sprite.posed_field(seen.head, seen.view)
    # The background moves differently, and would drag the outline along.
    near = blur(grown((sample(scene.masks, field)[..., 0] > 127) | (seen.person > 0.6), 1.5).astype(np.float32), 1)
    exposure = sprite.exposure(seen.head)
    current = structure(seen.image) * near
    for level, stiffness in PASSES:
        source = sample(scene.source, field) * exposure
        if level:  # large motions are found by whole areas, not by their detail
            flow, visible = correspond(structure(seen.image, 12) * near, structure(source, 12) * near, level)
        else:
            flow, visible = correspond(current, structure(source) * near)
        stiffness *= 30 if sprite.covered[1:].all() and not sprite.on_body else 1  # what spans the eyes doesn't smile
        support: np.ndarray = sample(scene.masks, follow(field, flow))[..., 1] * np.float32(1 / 255)
        evidence = support * ramp(blur(np.abs(current), 1.5), (0, 0.2))
        trust = ramp(blur(visible * evidence, 9) / (blur(evidence, 9) + 1e-4), TRUST_RAMP)
        field = follow(field, (1 - sprite.turn(seen.head.pose)) * spread(flow, evidence * visible * trust, stiffness))
    field = sprite.with_features(field, seen.head, seen.view)
    person, support, removed, edited = cv2.split(sample(scene.masks, field) * np.float32(1 / 255))
    source = sample(scene.source, field).astype(np.float32)
    # The head's masks also mark what the edit has replaced, such as a cap; but that is in the keyframe too.
    is_new = blur(connected_to(seen.in_front > 0.1, grown(blur(visible, 2) < 0.3, -3)).astype(np.float32), 1)
    occluded = np.maximum(_occluders(seen, source * exposure, person), seen.in_front * is_new)
    edited = edited * (1 - 0.9 * occluded)
    coverage = float(((visible * edited).sum() + 1) / (edited.sum() + 1))
    light = _light(
        seen.image,
        source,
        cv2.erode(support, np.ones((5, 5))) * visible * (1 - occluded) * (1 - sprite.turn(seen.head.pose)),
        exposure,
    )
    if sprite.on_body:
        occluded = np.maximum(occluded, 1 - float(ramp(np.array(coverage), LOST_RAMP)))
    person = blur(grown((person > 0.3) | (seen.person > 0.6), 4).astype(np.float32), 1)
    return Placement(field, light, occluded, person, removed * person, coverage * _uncut(sprite, scene, field))


def _uncut(sprite: Sprite, scene: Scene, field: np.ndarray) -> float:
    """Return a factor in (0, 1] that falls as a frame shows where the keyframe's border cuts the edit off."""
    clamped = field.clip(0, np.array(scene.source.shape[1::-1], np.float32) - 1)
    opacity = sample(sprite.film, clamped - sprite.corner.astype(np.float32))[..., 3]
    is_beyond = channel_max(np.abs(field - clamped)) > BEYOND * sprite.pose.scale
    return float(1 / (1 + opacity[is_beyond].sum() / (MAX_CUT * opacity[~is_beyond].sum() + 1)))


def _light(image: np.ndarray, source: np.ndarray, weights: np.ndarray, exposure: np.ndarray) -> np.ndarray:
    """Return the smooth ratio (h, w, 3) of the frame to the keyframe's source: one colour, and local shadows."""
    new, old = (
        np.tensordot(weights, one, 2) + 8 * weights.sum() + 30 * GRID_EYES_PX**2 for one in (image / exposure, source)
    )
    overall = exposure * new / old
    shading = np.log((gray(image) + 16) / (gray(source * overall) + 16))
    return np.exp(blur(shading * weights, 8.5) / (blur(weights, 8.5) + 0.15))[..., None] * overall


def _occluders(seen: Observation, source: np.ndarray, person: np.ndarray) -> np.ndarray:
    """Find what has come in front of the person: areas whose colour the keyframe's source has nowhere nearby.

    An occluder comes from outside. What lies wholly on the head is a side that a turn has revealed.
    """
    opponent = np.array([[1 / 3, 1 / 3, 1 / 3], [1, -1, 0], [0.5, 0.5, -1]])
    new, old, nearby = cv2.transform(seen.image, opponent), cv2.transform(source, opponent), np.ones((9, 9), np.uint8)
    low, high = cv2.erode(old, nearby), cv2.dilate(old, nearby)
    # Shadows and highlights scale a colour.
    novelty = channel_max(cv2.max(new - cv2.max(1.3 * high, 0.5 * high), cv2.min(1.3 * low, 0.5 * low) - new))
    skull = seen.view.local(seen.head.pose.to_image(SKULL * [1, 0, 1]))[:2].astype(np.float32)
    off_head = (
        cv2.magnitude(*cv2.split(pixel_grid(person.shape) - skull))
        > HEAD_RADIUS * seen.head.pose.scale / seen.view.step
    )
    is_inside, core = grown(person > 0.5, -4), grown(novelty > NOVELTY_RAMP[1], -2)
    found = grown(grown(novelty > NOVELTY_RAMP[0], -1.5), 1.5) & ((seen.person > 0.5) | is_inside)
    found = connected_to(connected_to(found, core & off_head & (seen.person > 0.5)), core & is_inside)
    if not found.any():
        return np.zeros_like(person)
    # Its edge is a mix with the unedited person, which would show as a fringe.
    difference = channel_max(cv2.absdiff(new, old))
    purity = ramp(difference / (cv2.dilate(difference, nearby) + 1), (0.4, 0.8))
    return blur(np.maximum(grown(grown(found, 3), -6), grown(found, 2) * purity), 0.6)
