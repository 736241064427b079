"""Place a sprite in a frame of its own clip: its motion, its light, and what has come in front of it.

Intensities are from 0 to 255. Lengths are in samples of the grid, unless a comment names another unit.

The constants were set by inspecting the results on the clips of ``experiments.benchmarks.keyframes``; none was fitted.
"Lower" and "Higher" say what goes wrong if one is moved.
"""

from typing import NamedTuple

import cv2
import numpy as np

from tempcons.base.arrays import blur, pixel_grid, sample
from tempcons.compositing.image_ops import channel_max, connected_to, gray, grown, ramp
from tempcons.compositing.keyframe_flow import correspond, follow, spread, structure
from tempcons.compositing.layers.portrait.sprite import SKULL, Scene, Sprite
from tempcons.compositing.viewport import Viewport
from tempcons.faces.head import Head

# The most samples of the grid per eye distance. Lower: the flow misses small motions. Higher: it is slow.
GRID_EYES_PX = 36
# Passes of the flow: the finest level of its pyramid, and its stiffness.
# More or softer passes make plain cloth wobble. Fewer or stiffer ones let the edit slide.
PASSES = (1, 6.0), (0, 3.0)
# Factor of the stiffness for an edit that covers both eyes. Lower: glasses bend in a smile. Higher: they slide.
RIGID_FACTOR = 30
# The size of the structure that the coarse pass matches. Lower: it misses large motions. Higher: it follows shadows.
COARSE_STRUCTURE = 12
# Probabilities from which the keyframe's mask and the frame's segmenter show a person.
# Lower: the background drags the edit along. Higher: the outline of the unedited person stays.
WAS_PERSON, IS_PERSON = 0.3, 0.6
# The margin around the person that the flow sees. Lower: it loses the outline. Higher: the background drags the edit.
FLOW_MARGIN = 1.5
# The margin in which the unedited person may be removed. Lower: their outline stays. Higher: real background is lost.
PERSON_MARGIN = 4
# Normalised contrast from which the flow counts fully. Lower: plain cloth wobbles. Higher: faint folds are ignored.
FULL_EVIDENCE = 0.2
# The visible fractions of a neighbourhood over which its flow comes to count, and the neighbourhood's radius.
# Lower: the edit follows an occluder. Higher: it ignores the flow in a turn.
TRUST_RAMP, TRUST_RADIUS = (0.25, 0.6), 9
# Coverages over which an edit of the body appears. Below them, as after a cut, nothing says where the body is.
# Lower: clothes float in the next scene. Higher: they vanish in a turn.
LOST_RAMP = 0.08, 0.2
# An edit is unknown this many eye distances beyond the keyframe's border. The coverage halves if the unknown area is
# this fraction of the rest. Lower: keyframes are requested without need. Higher: a cut-off hat goes unreported.
BEYOND, MAX_CUT = 0.3, 0.4

# Intensities that are added before the frame is divided by the keyframe: for the overall colour, and for shadows.
# Lower: dark areas make the light flicker. Higher: the edit follows the light too little.
COLOUR_OFFSET, SHADOW_OFFSET = 8, 16
# The overall colour stays near the head's exposure while less than a square eye distance of this intensity is seen,
# and a shadow fades while less than this fraction of its neighbourhood is. The effects are the same.
COLOUR_PRIOR, SHADOW_PRIOR = 30, 0.15
# The blur of shadows. Lower: the old pattern shows on the edit. Higher: the shadow of a hand is lost.
SHADOW_BLUR = 8.5

# What the head's masks put in front, with more than this probability, is an occluder if the flow sees less than this
# fraction of it. A higher first or lower second value paints over hands; the reverse lets a replaced cap show.
MIN_IN_FRONT, MAX_VISIBLE = 0.1, 0.3
# Fraction of an occluded area that the coverage ignores.
# Lower: a passing hand asks for a keyframe. Higher: a wholly occluded edit counts as covered.
IGNORED_OCCLUSION = 0.9
# Factors by which shadows and highlights may scale a colour. Closer to 1, they count as occluders. Further from 1, a
# grey object in front of grey clothes is missed.
SHADOW_FACTOR, HIGHLIGHT_FACTOR = 0.5, 1.3
# An occluder starts where it differs from all nearby colours of the keyframe by the second intensity, and extends as
# far as by the first. Lower: folds count as occluders. Higher: objects are painted over.
NOVELTY_RAMP = 8.0, 20.0
# An occluder must reach this many eye distances from the skull.
# Lower: an ear that a turn reveals counts as one. Higher: a microphone near the chin is painted over.
HEAD_RADIUS = 2.2
# An occluder must reach this far into the person, and have a core and a width of these radii.
# Lower: errors of the flow count as occluders. Higher: fingers are painted over.
MIN_DEPTH, CORE_RADIUS, MIN_RADIUS = 4, 2, 1.5
# Fractions of the largest nearby difference over which a pixel at an occluder's edge comes to belong to it.
# Lower: the unedited person shows as a fringe. Higher: the edit covers the occluder's edge.
PURITY_RAMP = 0.4, 0.8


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
    either = (sample(scene.masks, field)[..., 0] > 127) | (seen.person > IS_PERSON)
    near = blur(grown(either, FLOW_MARGIN).astype(np.float32), 1)
    exposure = sprite.exposure(seen.head)
    current = structure(seen.image) * near
    for level, stiffness in PASSES:
        source = sample(scene.source, field) * exposure
        if level:  # large motions are found by whole areas, not by their detail
            new, old = (structure(image, COARSE_STRUCTURE) * near for image in (seen.image, source))
            flow, visible = correspond(new, old, level)
        else:
            flow, visible = correspond(current, structure(source) * near)
        stiffness *= RIGID_FACTOR if sprite.covered[1:].all() and not sprite.on_body else 1
        support: np.ndarray = sample(scene.masks, follow(field, flow))[..., 1] * np.float32(1 / 255)
        evidence = support * ramp(blur(np.abs(current), 1.5), (0, FULL_EVIDENCE))
        trust = ramp(blur(visible * evidence, TRUST_RADIUS) / (blur(evidence, TRUST_RADIUS) + 1e-4), TRUST_RAMP)
        field = follow(field, (1 - sprite.turn(seen.head.pose)) * spread(flow, evidence * visible * trust, stiffness))
    field = sprite.with_features(field, seen.head, seen.view)
    person, support, removed, edited = cv2.split(sample(scene.masks, field) * np.float32(1 / 255))
    source = sample(scene.source, field).astype(np.float32)
    # The head's masks also mark what the edit has replaced, such as a cap; but that is in the keyframe too.
    unmatched = grown(blur(visible, 2) < MAX_VISIBLE, -3)
    is_new = blur(connected_to(seen.in_front > MIN_IN_FRONT, unmatched).astype(np.float32), 1)
    occluded = np.maximum(_occluders(seen, source * exposure, person), seen.in_front * is_new)
    edited = edited * (1 - IGNORED_OCCLUSION * occluded)
    coverage = float(((visible * edited).sum() + 1) / (edited.sum() + 1))
    light = _light(
        seen.image,
        source,
        cv2.erode(support, np.ones((5, 5))) * visible * (1 - occluded) * (1 - sprite.turn(seen.head.pose)),
        exposure,
    )
    if sprite.on_body:
        occluded = np.maximum(occluded, 1 - float(ramp(np.array(coverage), LOST_RAMP)))
    person = blur(grown((person > WAS_PERSON) | (seen.person > IS_PERSON), PERSON_MARGIN).astype(np.float32), 1)
    return Placement(field, light, occluded, person, removed * person, coverage * _uncut(sprite, scene, field))


def _uncut(sprite: Sprite, scene: Scene, field: np.ndarray) -> float:
    """Return a factor in (0, 1] that falls as a frame shows where the keyframe's border cuts the edit off."""
    clamped = field.clip(0, np.array(scene.source.shape[1::-1], np.float32) - 1)
    opacity = sample(sprite.film, clamped - sprite.corner.astype(np.float32))[..., 3]
    is_beyond = channel_max(np.abs(field - clamped)) > BEYOND * sprite.pose.scale
    return float(1 / (1 + opacity[is_beyond].sum() / (MAX_CUT * opacity[~is_beyond].sum() + 1)))


def _light(image: np.ndarray, source: np.ndarray, weights: np.ndarray, exposure: np.ndarray) -> np.ndarray:
    """Return the smooth ratio (h, w, 3) of the frame to the keyframe's source: one colour, and local shadows."""
    offset, prior = COLOUR_OFFSET * weights.sum(), COLOUR_PRIOR * GRID_EYES_PX**2
    new, old = (np.tensordot(weights, one, 2) + offset + prior for one in (image / exposure, source))
    overall = exposure * new / old
    shading = np.log((gray(image) + SHADOW_OFFSET) / (gray(source * overall) + SHADOW_OFFSET))
    shading = blur(shading * weights, SHADOW_BLUR) / (blur(weights, SHADOW_BLUR) + SHADOW_PRIOR)
    return np.exp(shading)[..., None] * overall


def _occluders(seen: Observation, source: np.ndarray, person: np.ndarray) -> np.ndarray:
    """Find what has come in front of the person: areas whose colour the keyframe's source has nowhere nearby.

    An occluder comes from outside. What lies wholly on the head is a side that a turn has revealed.
    """
    opponent = np.array([[1 / 3, 1 / 3, 1 / 3], [1, -1, 0], [0.5, 0.5, -1]])
    new, old, nearby = cv2.transform(seen.image, opponent), cv2.transform(source, opponent), np.ones((9, 9), np.uint8)
    low, high = cv2.erode(old, nearby), cv2.dilate(old, nearby)
    # Opponent colours may be negative, so either factor may give the bound.
    high = cv2.max(HIGHLIGHT_FACTOR * high, SHADOW_FACTOR * high)
    low = cv2.min(HIGHLIGHT_FACTOR * low, SHADOW_FACTOR * low)
    novelty = channel_max(cv2.max(new - high, low - new))
    skull = seen.view.local(seen.head.pose.to_image(SKULL * [1, 0, 1]))[:2].astype(np.float32)
    off_head = (
        cv2.magnitude(*cv2.split(pixel_grid(person.shape) - skull))
        > HEAD_RADIUS * seen.head.pose.scale / seen.view.step
    )
    is_inside, core = grown(person > 0.5, -MIN_DEPTH), grown(novelty > NOVELTY_RAMP[1], -CORE_RADIUS)
    found = grown(grown(novelty > NOVELTY_RAMP[0], -MIN_RADIUS), MIN_RADIUS) & ((seen.person > 0.5) | is_inside)
    found = connected_to(connected_to(found, core & off_head & (seen.person > 0.5)), core & is_inside)
    if not found.any():
        return np.zeros_like(person)
    # Its edge is a mix with the unedited person, which would show as a fringe.
    difference = channel_max(cv2.absdiff(new, old))
    purity = ramp(difference / (cv2.dilate(difference, nearby) + 1), PURITY_RAMP)
    return blur(np.maximum(grown(grown(found, 3), -6), grown(found, 2) * purity), 0.6)
