"""Separate a picture's edit into what belongs on the mesh, to the rest of the person, and to the background.

Images are (H, W, 3) float32 intensities from 0 to 255, and masks are (H, W) bool. Lengths are in eye distances, unless
a name ends in ``_PX``.

The constants were set by inspecting the results on the clips of ``experiments.benchmarks.keyframes``; none was fitted.
"Lower" and "Higher" say what goes wrong if one is moved.
"""

from dataclasses import dataclass
from functools import cached_property

import cv2
import numpy as np

from tempcons.base.arrays import blur, channel_max
from tempcons.compositing.image_ops import connected_to, distance_to, fill_holes, gray, grown, ramp
from tempcons.faces import mesh
from tempcons.faces.masks.person import segment_person
from tempcons.faces.raster import connected_components, fill_polygon, silhouette
from tempcons.studio.keyframes.redrawing import is_redrawn

# An edit starts where the change of intensity exceeds STRONG, and extends as far as it exceeds WEAK.
# Lower: compression artefacts count as edits. Higher: faint make-up is lost.
WEAK, STRONG = 4.0, 14.0
# Intensity of a change that counts even in a single pixel. Lower: specks of noise count. Higher: thin lines are lost.
CERTAIN = 2 * STRONG
# The blur before two images are compared. Lower: grain counts as a change. Higher: thin lines are lost.
COMPARISON_BLUR_PX = 0.8
# The picture's noise is the percentile NOISE_PERCENTILE of its difference to the frame, times NOISE_FACTOR.
# Lower: noise counts as an edit. Higher: a large or faint edit is taken for noise.
NOISE_PERCENTILE, NOISE_FACTOR = 30, 1.5
# Fraction of the local contrast that a slightly shifted edge explains.
# Lower: unedited outlines count as edits. Higher: edits along an outline are lost.
SHIFT_TOLERANCE = 0.6
# Radius of the gaps that are closed within an edit. Lower: an edit falls apart. Higher: separate edits merge.
GAP = 0.1
# Width of the smallest mark. Lower: specks of noise count. Higher: freckles and thin lines are lost.
MIN_WIDTH = 0.05
# The smallest fractions of the pixels, in a neighbourhood about MIN_WIDTH wide, that must have changed (MIN_DENSITY)
# and that must have a new colour in a redrawn picture (MIN_NOVEL_DENSITY).
# Lower: scattered noise starts an edit. Higher: sparse marks, such as stubble, are lost.
MIN_DENSITY, MIN_NOVEL_DENSITY = 0.3, 0.25
# How far a weak change may extend from a strong one. Lower: soft shadows are cut. Higher: an edit leaks into noise.
WEAK_REACH = 5 * GAP
# Width of the window in which a colour is looked for in the other image.
# Lower: an edge that an image model has moved counts as new. Higher: marks next to a similar colour are lost.
NOVELTY_WIDTH = 1.5 * GAP
# Intensity of a smooth tint on redrawn skin. Lower: the image model's skin is copied. Higher: faint blush is lost.
MIN_TINT = 2 * WEAK

# The segmenter's probability of a person, from certain background to certain person.
# Lower: background moves with the person. Higher: hair and edits at the outline are cut off.
NO_PERSON, UNLIKELY_PERSON, POSSIBLE_PERSON, LIKELY_PERSON, SURE_PERSON = 0.12, 0.2, 0.3, 0.4, 0.6
# Uncertainty of the segmenter's outline. Lower: its errors show as fringes. Higher: the outline gets soft.
EDGE = 0.07
# How far an added thing may begin from the person, and how far it may extend.
# Lower: an earring or a wide hat counts as background. Higher: edits of the background move with the person.
ATTACHED, REACH = 2 * GAP, 2.5
# If more than this fraction of the background has changed, all of it counts as replaced.
# Lower: a large hat is left out. Higher: patches of a new background stick to the person.
REPLACED_BACKGROUND = 0.6
# An object counts as removed if |frame - background| > REMOVAL_RATIO * |picture - background| over its area.
# Lower: added things count as removed ones. Higher: the brim of a removed hat stays.
REMOVAL_RATIO = 2

# An eye or the mouth may be covered if this fraction of it, and of the skin around it, has changed.
# Lower: make-up freezes the eyes or lips. Higher: they show through dark glasses or a veil.
COVERED_FRACTION = 0.65
# The mouth or an eye counts as covered if it keeps less than this fraction of its contrast.
# Lower: it shows through. Higher: it freezes.
COVERED_LIP_CONTRAST, COVERED_EYE_CONTRAST = 0.4, 0.7
# Fraction of a mark that may lie off the skin, for the mark to go on the mesh.
# Lower: make-up at the outline becomes a rigid sprite. Higher: a beard is cut off at the jaw.
MAX_OVERHANG = 0.04
# In a redrawn picture, a changed part is an artefact of the image model if it is smaller than both the fraction
# MIN_PART of the largest part and a square with the side MIN_PART_SIDE.
# Lower: artefacts stay. Higher: an earring is lost.
MIN_PART, MIN_PART_SIDE = 0.02, 2 * GAP

# Changes of the lips' log colour from which they count as edited.
# Lower: lips that are only redrawn replace the person's own. Higher: pale lipstick is lost.
LIP_HUE, LIP_BRIGHTNESS = 0.1, 0.3
# The blur of the lips' mask, and the values over which the blurred mask becomes opaque.
# Lower: the person's lips get a hard edge or a ring of their skin. Higher: the picture's lips show as a ghost.
LIP_FEATHER, LIP_RAMP = 0.04, (0.1, 0.8)
# The blur of the edit's shadow on the lips. Lower: the redrawn lips' detail counts as shadow. Higher: the shadow fades.
LIP_SHADOW_BLUR = 0.06

# An added thing that the segmenter doesn't know must be larger than a square with this side.
# Lower: the segmenter's errors grow into the person. Higher: a small brim is cut at the old outline.
UNKNOWN_THING_SIDE = 2 * EDGE
# A pixel belongs to such a thing if its colour is this many times closer to the thing's than to the background's.
# Lower: the thing takes background with it. Higher: it gets holes.
UNKNOWN_THING_RATIO = 2
# The border of an added thing that may be transparent. Lower: it keeps a fringe of background. Higher: it thins out.
SOFT_BORDER_PX = 1.5
# Ranges of the segmenter's probability over which the matte turns opaque. PRIOR_RAMP applies where person and
# background have the same colour, and HIGHLIGHT_RAMP where a pixel is no mix of their colours.
# Lower: a halo of background. Higher: holes in hair that has the background's colour, or in a highlight.
PRIOR_RAMP, HIGHLIGHT_RAMP = (0.1, 0.6), (0.1, 0.5)
# Opacity from which a pixel counts as opaque. Lower: a hard edge. Higher: the old outline shows through.
OPAQUE = 0.9
# The blur of the matte. Lower: a jagged edge. Higher: a halo.
MATTE_BLUR_PX = 0.6


@dataclass(frozen=True)
class Separation:
    """A registered picture, its frame, and one person in them."""

    picture: np.ndarray
    frame: np.ndarray
    points: np.ndarray  # (468, 3) the mesh
    scale: float  # the distance between the eyes, in px
    skin: np.ndarray  # the skin that the mesh's texture covers, plus the eyes and the mouth
    others: tuple[np.ndarray, ...] = ()  # the meshes of other people

    def grown(self, mask: np.ndarray, radius: float) -> np.ndarray:
        """Dilate a mask by a radius in eye distances, or erode it by a negative one."""
        return grown(mask, radius * self.scale)

    @cached_property
    def face(self) -> np.ndarray:
        """The mesh's silhouette."""
        return silhouette(self.points, self.skin.shape) > 0.5

    @cached_property
    def change(self) -> np.ndarray:
        """The change of intensity (H, W) beyond what noise, blur and a shift by a pixel explain."""
        new, old = self._blurred()
        square = np.ones((3, 3), np.uint8)
        contrast = cv2.min(*(cv2.morphologyEx(image, cv2.MORPH_GRADIENT, square) for image in (new, old)))
        difference = cv2.absdiff(new, old)
        largest = channel_max(difference)
        noise = min(float(np.percentile(part, NOISE_PERCENTILE)) for part in (largest[self.face], largest))
        return channel_max(difference - SHIFT_TOLERANCE * contrast) - NOISE_FACTOR * noise

    @cached_property
    def changed(self) -> np.ndarray:
        """Where the picture is edited."""
        strong = self._density(self.change > STRONG) > MIN_DENSITY
        if self.is_redrawn:
            strong = connected_to(strong, self._density(self.novelty > STRONG) > MIN_NOVEL_DENSITY)
        else:
            strong |= self.change > CERTAIN
        return connected_to(self.change > WEAK, strong) & self.grown(strong, WEAK_REACH)

    @cached_property
    def is_redrawn(self) -> bool:
        """Whether the picture differs from the frame everywhere, as an image model's output does."""
        return is_redrawn(self.picture, self.frame, self.points)

    @cached_property
    def novelty(self) -> np.ndarray:
        """How far (H, W) one image's colour lies outside the other's nearby colours. A shifted edge doesn't count."""
        images = self._blurred()
        nearby = np.ones((int(NOVELTY_WIDTH * self.scale) | 1,) * 2)
        excess = (cv2.max(a - cv2.dilate(b, nearby), cv2.erode(b, nearby) - a) for a, b in (images, images[::-1]))
        return channel_max(cv2.max(*excess))

    @cached_property
    def on_mesh(self) -> np.ndarray:
        """A soft mask (H, W) of the pixels for the mesh's texture. It excludes ``regions`` and merely redrawn skin."""
        weight = 1 - self.feathered(self.regions)
        if self.is_redrawn:
            wash = channel_max(np.abs(blur((self.picture - self.frame) * weight[..., None], GAP * self.scale)))
            marks = self.changed | (self.novelty > STRONG) | connected_to(wash > WEAK, wash > MIN_TINT)
            weight *= self.feathered([self.grown(marks & (weight > 0.5), GAP)])
        return weight

    @cached_property
    def people(self) -> list[np.ndarray]:
        """The probabilities (H, W) of this person in the frame and in the picture."""
        eyes = self.points[mesh.NOSE_BRIDGE, :2]
        images = (image.astype(np.uint8) for image in (self.frame, self.picture))
        inner_face = self.grown(self.face, -GAP)
        masks = (np.maximum(segment_person(image, eyes, self.scale, thorough=True), inner_face) for image in images)
        return [mask * self.grown(connected_to(mask > POSSIBLE_PERSON, self.face), EDGE) for mask in masks]

    @cached_property
    def background(self) -> np.ndarray:
        """The edits of the background: those that don't touch the person, reach far away, or fill most of it."""
        if not (self.changed & ~self.skin).any():
            return np.zeros_like(self.skin)
        distance = distance_to(np.maximum(*self.people) > LIKELY_PERSON) / self.scale
        outside = self._closed(self.changed) & (distance > 0)
        if outside.sum() > REPLACED_BACKGROUND * (distance > 0).sum():
            return distance > 0
        attached = connected_to(self._closed(self.changed), self.grown(self.people[0] > 0.5, ATTACHED))
        return self._closed(self.changed) & ~attached | connected_to(outside, distance > REACH)

    @cached_property
    def old_person(self) -> np.ndarray:
        """The person's probability (H, W) in the frame, plus removed objects that the segmenter misses."""
        outside = self.people[1] < LIKELY_PERSON
        surroundings = _filled(self.frame, outside & ~self.grown(self.changed | (self.people[0] > LIKELY_PERSON), EDGE))
        things = outside & (self.people[0] < 0.5) & self.changed & ~self.background
        count, labels = connected_components(things.view(np.uint8))
        old, new = (
            np.bincount(labels[things], gray(cv2.absdiff(image, surroundings))[things] + STRONG, count)
            for image in (self.frame, self.picture)
        )
        return np.maximum(self.people[0], (old > REMOVAL_RATIO * new)[labels])

    @cached_property
    def covered(self) -> np.ndarray:
        """For each of ``mesh.OPENINGS``, whether the edit lies in front of it, as dark glasses or a veil do."""
        flags = []
        for contour in mesh.OUTER_LIPS, *mesh.OPENINGS[1:]:
            inside = fill_polygon(self.points[contour], self.skin.shape) > 0.5
            areas = inside, self.grown(inside, GAP) & ~inside
            is_covered = inside.any() and all((self.change[area] > STRONG).mean() > COVERED_FRACTION for area in areas)
            if is_covered:  # a feature that is only redrawn keeps its contrast
                new = gray(self.picture[inside]).std()
                old = gray(self.frame[inside]).std()
                is_covered = new < (COVERED_LIP_CONTRAST if contour is mesh.OUTER_LIPS else COVERED_EYE_CONTRAST) * old
            flags.append(is_covered)
        return np.array(flags, bool)

    @cached_property
    def regions(self) -> list[np.ndarray]:
        """The connected edits of the person that the mesh can't hold."""
        changed = self.changed & ~self.grown(self.background, EDGE)
        off_skin = ~self.skin
        for index in np.flatnonzero(self.covered):
            off_skin |= fill_polygon(self.points[(mesh.OUTER_LIPS, *mesh.OPENINGS[1:])[index]], off_skin.shape) > 0
        count, labels = connected_components(self.grown(self._closed(changed), MIN_WIDTH).view(np.uint8))
        strong = changed & (self.change > STRONG)
        areas = np.bincount(labels[strong], minlength=count)
        overhangs = np.bincount(labels[strong & off_skin], minlength=count)
        least = np.maximum(MAX_OVERHANG * areas, (MIN_WIDTH * self.scale) ** 2)
        is_stray = self.is_redrawn & (areas < min(MIN_PART * areas.max(), (MIN_PART_SIDE * self.scale) ** 2))
        regions = [labels == label for label in np.flatnonzero((overhangs > least) & ~is_stray)]
        # The segmenter merges people who touch, so each region goes to the face that is nearest on average.
        to_face = distance_to(self.face)
        others = [distance_to(silhouette(points, self.skin.shape) > 0.5) for points in self.others]
        return [region for region in regions if all(to_face[region].mean() <= other[region].mean() for other in others)]

    def feathered(self, regions: list[np.ndarray]) -> np.ndarray:
        """Return the union of some regions, with a soft edge: (H, W) in [0, 1]."""
        union = np.any([np.zeros_like(self.skin), *regions], axis=0)
        return 1 - ramp(distance_to(union) / self.scale, (0, GAP))

    @cached_property
    def own_lips(self) -> np.ndarray:
        """The weight of lips that are only redrawn, and the edit's shadow on them, as (H, W, 2).

        Each frame keeps its own lips, which move with the speech, and takes only the shadow from the picture.
        """
        size = self.skin.shape
        # The lower lip is compared, because a moustache may hang over the upper one.
        lower_lip = [*mesh.OUTER_LIPS[10:], *mesh.INNER_LIPS[:9:-1]]
        lower = fill_polygon(self.points[lower_lip], size)
        new = np.tensordot(lower, self.picture, 2) / (lower.sum() + 1) + STRONG
        old = np.tensordot(lower, self.frame, 2) / (lower.sum() + 1) + STRONG
        ratio = np.log(new / old)
        is_same = np.ptp(ratio) < LIP_HUE and abs(ratio.mean()) < LIP_BRIGHTNESS
        if not (self.is_redrawn and is_same) or self.covered[0]:
            return np.zeros((*size, 2), np.float32)
        weight = ramp(blur(fill_polygon(self.points[mesh.OUTER_LIPS], size), LIP_FEATHER * self.scale), LIP_RAMP)
        new = blur(gray(self.picture), LIP_SHADOW_BLUR * self.scale) + 1
        old = blur(gray(self.frame), LIP_SHADOW_BLUR * self.scale) + 1
        return np.dstack([weight, weight * (1 - new / old).clip(0)])

    @cached_property
    def matte(self) -> tuple[np.ndarray, np.ndarray]:
        """The opacity (H, W) of the edited person, and the background behind their edge.

        The segmenter gives the rough outline. Where the frame shows background, the difference to the picture refines
        that outline, and finds added objects that the segmenter misses. In the remaining band, a pixel is a mix of the
        nearest colours on either side.
        """
        old = self.old_person
        new = self.people[1]
        picture = self.picture
        was_empty = ~self.grown(old > POSSIBLE_PERSON, EDGE)
        empty = was_empty & (~self._closed(self.changed) | self.background) & ~self.grown(new > 0.5, EDGE / 2)
        unlike_empty = channel_max(np.abs(picture - _filled(picture, empty)))
        added = was_empty & ~empty & (self.change > CERTAIN) & (unlike_empty > STRONG)
        if (added & (new < UNLIKELY_PERSON)).sum() > (UNKNOWN_THING_SIDE * self.scale) ** 2:
            # The thing continues over the old outline.
            unlike_added = channel_max(np.abs(picture - _filled(picture, added)))
            added |= connected_to(added | (self.changed & (UNKNOWN_THING_RATIO * unlike_added < unlike_empty)), added)
        uncovered = ~was_empty & self.grown((new < NO_PERSON) & ~added, -EDGE)
        empty |= connected_to(uncovered, self.grown(empty, EDGE) | (unlike_empty < STRONG))
        solid = (grown(added, -SOFT_BORDER_PX) | self.grown(new > SURE_PERSON, -EDGE / 2)) & ~empty
        solid |= ~connected_to(~solid, empty)
        is_known = was_empty & ~empty & ~self.grown(self.background, 2 * EDGE)
        behind = _filled(np.where(is_known[..., None], self.frame, picture), empty | is_known)
        contrast = _filled(picture, solid) - behind
        doubt = STRONG**2
        mixed = (gray((picture - behind) * contrast) + doubt * ramp(new, PRIOR_RAMP)) / (gray(contrast**2) + doubt)
        # A colour that is no such mix, like a highlight, is the person's.
        unexplained = channel_max(np.abs(picture - behind - mixed.clip(0, 1)[..., None] * contrast))
        mixed = np.maximum(mixed, ramp(unexplained, (WEAK, CERTAIN)) * ramp(new, HIGHLIGHT_RAMP))
        alpha = np.where(solid, 1, np.where(empty, 0, ramp(mixed, (0, OPAQUE))))
        return blur(alpha.astype(np.float32), MATTE_BLUR_PX), behind

    def _blurred(self) -> tuple[np.ndarray, np.ndarray]:
        return blur(self.picture, COMPARISON_BLUR_PX), blur(self.frame, COMPARISON_BLUR_PX)

    def _density(self, mask: np.ndarray) -> np.ndarray:
        return blur(mask.astype(np.float32), MIN_WIDTH * self.scale / 2)

    def _closed(self, mask: np.ndarray) -> np.ndarray:
        return mask | self.grown(self.grown(mask, GAP), -GAP)


def _filled(image: np.ndarray, known: np.ndarray) -> np.ndarray:
    return fill_holes(image, known.astype(np.float32))
