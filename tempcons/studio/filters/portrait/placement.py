"""Place a sprite in a frame of its own clip: its motion, its light, and what has come in front of it.

Intensities are from 0 to 255. Lengths are in samples of the grid, unless a comment names another unit.

The constants were set by inspecting the results on the clips of ``experiments.benchmarks.keyframes``; none was fitted.
"Lower" and "Higher" say what goes wrong if one is moved.
"""

from typing import NamedTuple

import cv2
import numpy as np

from tempcons.base.arrays import blur, channel_max, pixel_grid, sample
from tempcons.compositing.image_ops import connected_to, gray, grown, ramp
from tempcons.compositing.keyframe_flow import correspond, follow, spread, structure
from tempcons.compositing.viewport import Viewport
from tempcons.faces.head import Head
from tempcons.faces.masks.skin_model import OPPONENT
from tempcons.studio.filters.portrait.sprite import SKULL, Scene, Sprite

# The most samples of the grid per eye distance. Lower: the flow misses small motions. Higher: it is slow.
GRID_EYES_PX = 36
# Each pass of the flow is a pair: the finest pyramid level to search, and the stiffness with which it is smoothed.
# More or softer passes make plain cloth wobble. Fewer or stiffer ones let the edit slide.
PASSES = (1, 6.0), (0, 3.0)
# Factor of the stiffness for an edit that covers both eyes. Lower: glasses bend in a smile. Higher: they slide.
RIGID_FACTOR = 30
# The size of the structure that the coarse pass matches. Lower: it misses large motions. Higher: it follows shadows.
COARSE_STRUCTURE = 12
# A pixel shows the person above the probability WAS_PERSON in the keyframe, and above IS_PERSON in the frame.
# Lower: the background drags the edit along. Higher: the outline of the unedited person stays.
WAS_PERSON, IS_PERSON = 0.3, 0.6
# The margin around the person that the flow sees. Lower: it loses the outline. Higher: the background drags the edit.
FLOW_MARGIN = 1.5
# The margin in which the unedited person may be removed. Lower: their outline stays. Higher: real background is lost.
PERSON_MARGIN = 4
# Normalised contrast from which the flow counts fully. Lower: plain cloth wobbles. Higher: faint folds are ignored.
FULL_EVIDENCE = 0.2
# The flow is trusted as the visible fraction of its neighbourhood rises over TRUST_RAMP. TRUST_RADIUS is the sigma of
# that neighbourhood.
# Lower: the edit follows an occluder. Higher: it ignores the flow in a turn.
TRUST_RAMP, TRUST_RADIUS = (0.25, 0.6), 9
# An edit of the body fades in between these coverages. Below them, as after a cut, the body's position is unknown.
# Lower: clothes float in the next scene. Higher: they vanish in a turn.
LOST_RAMP = 0.08, 0.2
# A frame may show parts of the edit that the keyframe's border cut off. Parts more than BEYOND eye distances outside
# the border count as unknown. The coverage halves when their area is MAX_CUT times that of the known parts.
# Lower: keyframes are requested without need. Higher: a cut-off hat goes unreported.
BEYOND, MAX_CUT = 0.3, 0.4

# Intensities that are added before the frame is divided by the keyframe: for the overall colour, and for shadows.
# Lower: dark areas make the light flicker. Higher: the edit follows the light too little.
COLOUR_OFFSET, SHADOW_OFFSET = 8, 16
# Priors for the light where few pixels match. The overall colour is pulled towards the light on the face, as strongly
# as by one square eye distance of the intensity COLOUR_PRIOR. A shadow fades where less than the fraction SHADOW_PRIOR
# of its neighbourhood matches. Lower: the light flickers. Higher: the edit follows the light too little.
COLOUR_PRIOR, SHADOW_PRIOR = 30, 0.15
# The blur of shadows. Lower: the old pattern shows on the edit. Higher: the shadow of a hand is lost.
SHADOW_BLUR = 8.5

# A region is an occluder if the parser's probability exceeds MIN_IN_FRONT and its visibility in the keyframe is below
# MAX_VISIBLE. Stricter values paint over hands. Looser values let a cap show that the edit has replaced.
MIN_IN_FRONT, MAX_VISIBLE = 0.1, 0.3
# Fraction of an occluded area that the coverage ignores.
# Lower: a passing hand asks for a keyframe. Higher: a wholly occluded edit counts as covered.
IGNORED_OCCLUSION = 0.9
# Factors by which shadows and highlights may scale a colour. Closer to 1, they count as occluders. Further from 1, a
# grey object in front of grey clothes is missed.
SHADOW_FACTOR, HIGHLIGHT_FACTOR = 0.5, 1.3
# Thresholds on a pixel's difference in intensity from all nearby colours of the keyframe. An occluder's core must
# exceed the higher one, and the rest of it the lower one.
# Lower: folds count as occluders. Higher: objects are painted over.
NOVELTY_RAMP = 8.0, 20.0
# An occluder must reach this many eye distances from the skull.
# Lower: an ear that a turn reveals counts as one. Higher: a microphone near the chin is painted over.
HEAD_RADIUS = 2.2
# An occluder must reach MIN_DEPTH into the person, with a core of at least CORE_RADIUS. Parts with a radius below
# MIN_RADIUS are dropped.
# Lower: errors of the flow count as occluders. Higher: fingers are painted over.
MIN_DEPTH, CORE_RADIUS, MIN_RADIUS = 4, 2, 1.5
# A pixel at an occluder's edge goes from visible to occluded as its difference from the keyframe rises over these
# fractions of the largest difference nearby.
# Lower: the unedited person shows as a fringe. Higher: the edit covers the occluder's edge.
PURITY_RAMP = 0.4, 0.8


class Observation(NamedTuple):
    """A frame on the grid of a viewport."""

    head: Head
    view: Viewport
    image: np.ndarray  # (h, w, 3) float32
    person: np.ndarray  # (h, w) probability that a sample shows the person
    in_front: np.ndarray  # (h, w) the parser's mask of hands and objects
    softness: float  # sigma of the frame's blur in px


class Placement(NamedTuple):
    """Where and how a sprite appears in a frame, as float32 maps (h, w, ...) on the grid of an :class:`Observation`."""

    field: np.ndarray  # (h, w, 2) each sample's position in the keyframe
    light: np.ndarray  # (h, w, 3) factors of the film's colour
    occluded: np.ndarray
    person: np.ndarray  # where the unedited person may be
    removed: np.ndarray  # where the background replaces the unedited person
    coverage: float  # the fraction of the edited part that the keyframe shows


def place(sprite: Sprite, scene: Scene, observed: Observation) -> Placement:
    """Refine a sprite's posed field by optical flow, as far as that passes the forward-backward check."""
    field = sprite.posed_field(observed.head, observed.view)
    # The background moves differently, and would drag the outline along.
    either = (sample(scene.masks, field)[..., 0] > 127) | (observed.person > IS_PERSON)
    near = blur(grown(either, FLOW_MARGIN).astype(np.float32), 1)
    exposure = sprite.exposure(observed.head)
    turn = sprite.turn(observed.head.pose)
    current = structure(observed.image) * near
    for level, stiffness in PASSES:
        source = sample(scene.source, field) * exposure
        if level:  # large motions are found by whole areas, not by their detail
            new = structure(observed.image, COARSE_STRUCTURE) * near
            old = structure(source, COARSE_STRUCTURE) * near
            flow, visible = correspond(new, old, level)
        else:
            flow, visible = correspond(current, structure(source) * near)
        stiffness *= RIGID_FACTOR if sprite.covered[1:].all() and not sprite.on_body else 1
        support: np.ndarray = sample(scene.masks, follow(field, flow))[..., 1] * np.float32(1 / 255)
        evidence = support * ramp(blur(np.abs(current), 1.5), (0, FULL_EVIDENCE))
        trust = ramp(blur(visible * evidence, TRUST_RADIUS) / (blur(evidence, TRUST_RADIUS) + 1e-4), TRUST_RAMP)
        field = follow(field, (1 - turn) * spread(flow, evidence * visible * trust, stiffness))
    field = sprite.with_features(field, observed.head, observed.view)
    person, support, removed, edited = cv2.split(sample(scene.masks, field) * np.float32(1 / 255))
    source = sample(scene.source, field).astype(np.float32)
    # The parser also marks objects that the edit has replaced, such as a cap. Only those that don't match the
    # keyframe's source are occluders.
    unmatched = grown(blur(visible, 2) < MAX_VISIBLE, -3)
    is_new = blur(connected_to(observed.in_front > MIN_IN_FRONT, unmatched).astype(np.float32), 1)
    occluded = np.maximum(_occluders(observed, source * exposure, person), observed.in_front * is_new)
    edited = edited * (1 - IGNORED_OCCLUSION * occluded)
    coverage = float(((visible * edited).sum() + 1) / (edited.sum() + 1))
    reliable = cv2.erode(support, np.ones((5, 5))) * visible * (1 - occluded) * (1 - turn)
    light = _light(observed.image, source, reliable, exposure)
    if sprite.on_body:
        occluded = np.maximum(occluded, 1 - float(ramp(np.array(coverage), LOST_RAMP)))
    person = blur(grown((person > WAS_PERSON) | (observed.person > IS_PERSON), PERSON_MARGIN).astype(np.float32), 1)
    return Placement(field, light, occluded, person, removed * person, coverage * _uncut(sprite, scene, field))


def _uncut(sprite: Sprite, scene: Scene, field: np.ndarray) -> float:
    """Return a factor in (0, 1] that is lower the more a frame shows of the edit beyond the keyframe's border."""
    clamped = field.clip(0, np.array(scene.source.shape[1::-1], np.float32) - 1)
    opacity = sample(sprite.film, clamped - sprite.corner.astype(np.float32))[..., 3]
    is_beyond = channel_max(np.abs(field - clamped)) > BEYOND * sprite.pose.scale
    return float(1 / (1 + opacity[is_beyond].sum() / (MAX_CUT * opacity[~is_beyond].sum() + 1)))


def _light(image: np.ndarray, source: np.ndarray, weights: np.ndarray, exposure: np.ndarray) -> np.ndarray:
    """Return the smooth ratio (h, w, 3) of the frame to the keyframe's source: one colour, and local shadows."""
    offset = COLOUR_OFFSET * weights.sum()
    prior = COLOUR_PRIOR * GRID_EYES_PX**2
    new = np.tensordot(weights, image / exposure, 2) + offset + prior
    old = np.tensordot(weights, source, 2) + offset + prior
    overall = exposure * new / old
    shading = np.log((gray(image) + SHADOW_OFFSET) / (gray(source * overall) + SHADOW_OFFSET))
    shading = blur(shading * weights, SHADOW_BLUR) / (blur(weights, SHADOW_BLUR) + SHADOW_PRIOR)
    return np.exp(shading)[..., None] * overall


def _occluders(observed: Observation, source: np.ndarray, person: np.ndarray) -> np.ndarray:
    """Find what has come in front of the person: areas whose colour the keyframe's source has nowhere nearby.

    An occluder comes from outside. A new area that lies wholly on the head is a part that a turn has revealed.
    """
    new = cv2.transform(observed.image, OPPONENT)
    old = cv2.transform(source, OPPONENT)
    nearby = np.ones((9, 9), np.uint8)
    low = cv2.erode(old, nearby)
    high = cv2.dilate(old, nearby)
    # Opponent colours may be negative, so either factor may give the bound.
    high = cv2.max(HIGHLIGHT_FACTOR * high, SHADOW_FACTOR * high)
    low = cv2.min(HIGHLIGHT_FACTOR * low, SHADOW_FACTOR * low)
    novelty = channel_max(cv2.max(new - high, low - new))
    skull = observed.view.local(observed.head.pose.to_image(SKULL * [1, 0, 1]))[:2].astype(np.float32)
    distance = cv2.magnitude(*cv2.split(pixel_grid(person.shape) - skull))
    off_head = distance > HEAD_RADIUS * observed.head.pose.scale / observed.view.step
    is_inside = grown(person > 0.5, -MIN_DEPTH)
    core = grown(novelty > NOVELTY_RAMP[1], -CORE_RADIUS)
    is_novel = grown(grown(novelty > NOVELTY_RAMP[0], -MIN_RADIUS), MIN_RADIUS) & ((observed.person > 0.5) | is_inside)
    is_novel = connected_to(connected_to(is_novel, core & off_head & (observed.person > 0.5)), core & is_inside)
    if not is_novel.any():
        return np.zeros_like(person)
    # An occluder's edge pixels are mixed with the unedited person, and would show as a fringe.
    difference = channel_max(cv2.absdiff(new, old))
    purity = ramp(difference / (cv2.dilate(difference, nearby) + 1), PURITY_RAMP)
    return blur(np.maximum(grown(grown(is_novel, 3), -6), grown(is_novel, 2) * purity), 0.6)
