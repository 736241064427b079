"""Separate the people of a restyled picture from its background. Masks are (H, W), and lengths in eye distances."""

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np

from tempcons.base.arrays import blur, channel_max
from tempcons.compositing.image_ops import connected_to, distance_to, fill_holes, grown, ramp
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.masks.person import segment_person
from tempcons.faces.raster import connected_components, silhouette
from tempcons.studio.keyframes.separation import EDGE, STRONG

# If the masks of picture and frame have a lower intersection over union, the segmenter has failed on the style.
SAME_OUTLINE = 0.7
DOUBTFUL = 0.1  # where the frame's probability of a person exceeds this, the picture's mask is trusted
# An added object, such as a hat, is where the analogy's error exceeds THING_ERROR times its usual error in the
# background. It may extend THING_REACH from the person.
THING_ERROR, THING_REACH = 6.0, 0.8


class Matte(NamedTuple):
    """The people of a restyled picture."""

    opacity: np.ndarray  # the people's opacity, in [0, 1]
    added: np.ndarray  # the part of the opacity where the frame has nobody
    is_free: np.ndarray  # bool: what is surely background in both frame and picture


def segment_both(frame: np.ndarray, picture: np.ndarray, heads: Sequence[Head]) -> tuple[np.ndarray, np.ndarray]:
    """Return the probabilities of the people with these heads in a frame and in its picture, both (H, W, 3)."""
    old, new = masks = np.zeros((2, *frame.shape[:2]), np.float32)
    for head in heads:
        face = silhouette(head.points, old.shape)
        eyes = head.points[mesh.NOSE_BRIDGE, :2]
        scale = head.pose.scale
        for total, image in zip(masks, (frame, picture), strict=True):
            mask = np.maximum(segment_person(image.astype(np.uint8), eyes, scale, thorough=True), face)
            np.maximum(total, mask * grown(connected_to(mask > 0.3, face > 0.5), EDGE * scale), out=total)
    return old, old if np.minimum(old, new).sum() < SAME_OUTLINE * np.maximum(old, new).sum() else new


def matte_people(
    picture: np.ndarray, old: np.ndarray, new: np.ndarray, error: np.ndarray, redrawn: np.ndarray, scale: float
) -> Matte:
    """Matte the people of a picture (H, W, 3) float32, which have ``scale`` px per eye distance.

    Args:
        old, new: from :func:`segment_both`.
        error: the picture's difference from the analogy (see :mod:`.restyled_keyframe`), in intensities.
        redrawn: a weight in [0, 1] of where the picture has an outline of its own, with stray hair.
    """
    # A style misleads the segmenter. What it finds only in the picture counts if the analogy doesn't explain it.
    count, labels = connected_components(((new > 0.5) & ~grown(old > 0.5, EDGE * scale)).view(np.uint8))
    votes = np.sign(np.maximum(error / STRONG, old / DOUBTFUL) - 1)
    is_confirmed = (labels == 0) | (np.bincount(labels.ravel(), votes.ravel(), count) > 0)[labels]
    is_person = (old > 0.5) | (new > 0.5) & is_confirmed
    # Add objects that the segmenter misses, such as a hat's brim: the analogy fails there, unlike in the background.
    usual = np.percentile(error if is_person.all() else error[~is_person], 80)
    is_thing = grown(grown(error > STRONG + THING_ERROR * usual, -2), 3)
    is_person |= connected_to(is_thing, is_person) & grown(is_person, THING_REACH * scale)

    margin = distance_to(is_person) / (2 * EDGE * scale)
    behind = fill_holes(picture, (margin > 1).astype(np.float32))
    unlike = ramp(blur(channel_max(np.abs(picture - behind)), 1), (STRONG / 2, 2 * STRONG))
    drawn = redrawn * np.maximum(1 - ramp(margin, (0, 0.3)), unlike * (1 - ramp(margin, (0.6, 1))))
    opacity = np.maximum(1 - ramp(distance_to(old > 0.5) / (EDGE * scale), (0.2, 1)), drawn)
    return Matte(opacity, drawn * (1 - old), margin > 1)
