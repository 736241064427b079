"""Separate a picture's edit into what belongs on the mesh, to the rest of the person, and to the background.

Images are (H, W, 3) float32 intensities, masks (H, W) bool, and lengths in eye distances.
"""

from dataclasses import dataclass
from functools import cached_property

import cv2
import numpy as np

from tempcons.compositing.image_ops import blur, channel_max, connected_to, distance_to, fill_holes, gray, grown, ramp
from tempcons.faces import mesh
from tempcons.faces.masks.person import segment_person
from tempcons.faces.raster import fill_polygon, silhouette
from tempcons.tools.keyframes.redrawing import is_redrawn

WEAK, STRONG = 4.0, 14.0  # hysteresis thresholds on the change of intensity, on top of the picture's noise
GAP = 0.1  # radius of the gaps in an edit that count as a part of it
MIN_WIDTH = 0.05  # smaller specks are noise
REACH = 2.5  # how far from the person an added thing may extend
EDGE = 0.07  # uncertainty of the segmenter's outline
LIP_HUE, LIP_BRIGHTNESS = 0.1, 0.3  # changes of their log colour from which lips count as edited
MIN_PART = 0.02  # a speck of this area, relative to the main edit, is a slip of the image model
MAX_OVERHANG = 0.04  # fraction of a mark that may lie off the skin, for the mark to go on the mesh


@dataclass(frozen=True)
class Separation:
    """A registered picture, its frame, and one person in them."""

    picture: np.ndarray
    frame: np.ndarray
    points: np.ndarray  # (468, 3) the mesh
    scale: float  # px per eye distance
    skin: np.ndarray  # where the mesh shows paint, and the eyes and mouth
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
        new, old, square = blur(self.picture, 0.8), blur(self.frame, 0.8), np.ones((3, 3), np.uint8)
        contrast = cv2.min(*(cv2.morphologyEx(image, cv2.MORPH_GRADIENT, square) for image in (new, old)))
        difference = cv2.absdiff(new, old)
        noise = min(float(np.percentile(channel_max(difference)[where], 30)) for where in (self.face, ...))
        return channel_max(difference - 0.6 * contrast) - 1.5 * noise

    @cached_property
    def changed(self) -> np.ndarray:
        """Where the picture is edited."""
        strong = blur((self.change > STRONG).astype(np.float32), MIN_WIDTH * self.scale / 2) > 0.3
        if self.is_redrawn:
            strong = connected_to(
                strong, blur((self.novelty > STRONG).astype(np.float32), MIN_WIDTH * self.scale / 2) > 0.25
            )
        else:
            strong |= self.change > 2 * STRONG
        return connected_to(self.change > WEAK, strong) & self.grown(strong, 5 * GAP)

    @cached_property
    def is_redrawn(self) -> bool:
        """Whether the picture differs from the frame everywhere, as an image model's output does."""
        return is_redrawn(self.picture, self.frame, self.points)

    @cached_property
    def novelty(self) -> np.ndarray:
        """How far (H, W) either image has a colour that the other lacks nearby: a moved edge has none."""
        images = (blur(self.picture, 0.8), blur(self.frame, 0.8))
        nearby = np.ones((int(1.5 * GAP * self.scale) | 1,) * 2)
        excess = (cv2.max(a - cv2.dilate(b, nearby), cv2.erode(b, nearby) - a) for a, b in (images, images[::-1]))
        return channel_max(cv2.max(*excess))

    @cached_property
    def on_mesh(self) -> np.ndarray:
        """The weight (H, W) of what may go on the mesh: neither ``regions``, nor skin that is merely redrawn."""
        weight = 1 - self.feathered(self.regions)
        if self.is_redrawn:
            wash = channel_max(np.abs(blur((self.picture - self.frame) * weight[..., None], GAP * self.scale)))
            marks = self.changed | (self.novelty > STRONG) | connected_to(wash > WEAK, wash > 2 * WEAK)
            weight *= self.feathered([self.grown(marks & (weight > 0.5), GAP)])
        return weight

    @cached_property
    def people(self) -> list[np.ndarray]:
        """The probabilities (H, W) of this person in the frame and in the picture."""
        eyes = self.points[mesh.NOSE_BRIDGE, :2]
        images = (image.astype(np.uint8) for image in (self.frame, self.picture))
        masks = (
            np.maximum(segment_person(image, eyes, self.scale, True), self.grown(self.face, -GAP)) for image in images
        )
        return [mask * self.grown(connected_to(mask > 0.3, self.face), EDGE) for mask in masks]

    @cached_property
    def background(self) -> np.ndarray:
        """The edits of the background: those that don't touch the person, reach far away, or fill most of it."""
        if not (self.changed & ~self.skin).any():
            return np.zeros_like(self.skin)
        distance = distance_to(np.maximum(*self.people) > 0.4) / self.scale
        outside = self._closed(self.changed) & (distance > 0)
        if outside.sum() > 0.6 * (distance > 0).sum():
            return distance > 0
        attached = connected_to(self._closed(self.changed), self.grown(self.people[0] > 0.5, 2 * GAP))
        return self._closed(self.changed) & ~attached | connected_to(outside, distance > REACH)

    @cached_property
    def old_person(self) -> np.ndarray:
        """The first of ``people``, with the things that the picture takes away and the segmenter doesn't know."""
        outside = self.people[1] < 0.4
        surroundings = _filled(self.frame, outside & ~self.grown(self.changed | (self.people[0] > 0.4), EDGE))
        things = outside & (self.people[0] < 0.5) & self.changed & ~self.background
        count, labels = cv2.connectedComponents(things.view(np.uint8))
        old, new = (
            np.bincount(labels[things], gray(cv2.absdiff(image, surroundings))[things] + STRONG, count)
            for image in (self.frame, self.picture)
        )
        return np.maximum(self.people[0], (old > 2 * new)[labels])

    @cached_property
    def covered(self) -> np.ndarray:
        """For each of ``mesh.OPENINGS``, whether the edit lies in front of it, as dark glasses or a veil do."""
        flags = []
        for contour in mesh.OUTER_LIPS, *mesh.OPENINGS[1:]:
            inside = fill_polygon(self.points[contour], self.skin.shape) > 0.5
            areas = inside, self.grown(inside, GAP) & ~inside
            is_covered = inside.any() and all((self.change[area] > STRONG).mean() > 0.65 for area in areas)
            if is_covered:  # a feature that is only redrawn keeps its contrast
                new, old = (gray(image[inside]).std() for image in (self.picture, self.frame))
                is_covered = new < (0.4 if contour is mesh.OUTER_LIPS else 0.7) * old or (
                    contour is not mesh.OUTER_LIPS and np.median(self.change[inside]) > 3 * STRONG
                )
            flags.append(is_covered)
        return np.array(flags, bool)

    @cached_property
    def regions(self) -> list[np.ndarray]:
        """The connected edits of the person that the mesh can't hold."""
        changed, off_skin = self.changed & ~self.grown(self.background, EDGE), ~self.skin
        for index in np.flatnonzero(self.covered):
            off_skin |= fill_polygon(self.points[(mesh.OUTER_LIPS, *mesh.OPENINGS[1:])[index]], off_skin.shape) > 0
        count, labels = cv2.connectedComponents(self.grown(self._closed(changed), MIN_WIDTH).view(np.uint8))
        strong = changed & (self.change > STRONG)
        areas, overhangs = (np.bincount(labels[mask], minlength=count) for mask in (strong, strong & off_skin))
        least = np.maximum(MAX_OVERHANG * areas, (MIN_WIDTH * self.scale) ** 2)
        is_stray = self.is_redrawn & (areas < min(MIN_PART * areas.max(), (2 * GAP * self.scale) ** 2))
        regions = [labels == label for label in np.flatnonzero((overhangs > least) & ~is_stray)]
        # People who touch are one to the segmenter. An edit belongs to the one whose face is nearest to most of it.
        own = distance_to(self.face)
        others = [distance_to(silhouette(points, self.skin.shape) > 0.5) for points in self.others]
        return [region for region in regions if all(own[region].mean() <= other[region].mean() for other in others)]

    def feathered(self, regions: list[np.ndarray]) -> np.ndarray:
        """Return the union of some regions, with a soft edge: (H, W) in [0, 1]."""
        union = np.any([np.zeros_like(self.skin), *regions], axis=0)
        return 1 - ramp(distance_to(union) / self.scale, (0, GAP))

    @cached_property
    def own_lips(self) -> np.ndarray:
        """The weight of lips that are only redrawn, and the edit's shadow on them, as (H, W, 2).

        Each frame's own lips speak better than the picture's, so the shadow is all that they take from it.
        """
        size = self.skin.shape
        lower = fill_polygon(
            self.points[[*mesh.OUTER_LIPS[10:], *mesh.INNER_LIPS[:9:-1]]], size
        )  # nothing hangs over it
        new, old = (np.tensordot(lower, image, 2) / (lower.sum() + 1) + STRONG for image in (self.picture, self.frame))
        is_same = np.ptp(ratio := np.log(new / old)) < LIP_HUE and abs(ratio.mean()) < LIP_BRIGHTNESS
        if not (self.is_redrawn and is_same) or self.covered[0]:
            return np.zeros((*size, 2), np.float32)
        weight = ramp(blur(fill_polygon(self.points[mesh.OUTER_LIPS], size), 0.04 * self.scale), (0.1, 0.8))
        new, old = (blur(gray(image), 0.06 * self.scale) + 1 for image in (self.picture, self.frame))
        return np.dstack([weight, weight * (1 - new / old).clip(0)])

    @cached_property
    def matte(self) -> tuple[np.ndarray, np.ndarray]:
        """The opacity (H, W) of the edited person, and the background behind their edge.

        The segmenter gives the rough outline. Where the frame shows background, the change tells more, also of things
        that the segmenter doesn't know. In the remaining band, a pixel is a mix of the nearest colours on either side.
        """
        old, new, picture = self.old_person, self.people[1], self.picture
        was_empty = ~self.grown(old > 0.3, EDGE)
        empty = was_empty & (~self._closed(self.changed) | self.background) & ~self.grown(new > 0.5, EDGE / 2)
        unlike_empty = channel_max(np.abs(picture - _filled(picture, empty)))
        added = was_empty & ~empty & (self.change > 2 * STRONG) & (unlike_empty > STRONG)
        if (added & (new < 0.2)).sum() > (
            2 * EDGE * self.scale
        ) ** 2:  # an unknown thing continues over the old outline
            unlike_added = channel_max(np.abs(picture - _filled(picture, added)))
            added |= connected_to(added | (self.changed & (2 * unlike_added < unlike_empty)), added)
        uncovered = ~was_empty & self.grown((new < 0.12) & ~added, -EDGE)
        empty |= connected_to(uncovered, self.grown(empty, EDGE) | (unlike_empty < STRONG))
        solid = (grown(added, -1.5) | self.grown(new > 0.6, -EDGE / 2)) & ~empty
        solid |= ~connected_to(~solid, empty)
        is_known = was_empty & ~empty & ~self.grown(self.background, 2 * EDGE)
        behind = _filled(np.where(is_known[..., None], self.frame, picture), empty | is_known)
        contrast, doubt = _filled(picture, solid) - behind, STRONG**2
        mixed = (gray((picture - behind) * contrast) + doubt * ramp(new, (0.1, 0.6))) / (gray(contrast**2) + doubt)
        # A colour that is no such mix, like a highlight, is the person's.
        unexplained = channel_max(np.abs(picture - behind - mixed.clip(0, 1)[..., None] * contrast))
        mixed = np.maximum(mixed, ramp(unexplained, (WEAK, 2 * STRONG)) * ramp(new, (0.1, 0.5)))
        alpha = np.where(solid, 1, np.where(empty, 0, ramp(mixed, (0, 0.9))))
        return blur(alpha.astype(np.float32), 0.6), behind

    def _closed(self, mask: np.ndarray) -> np.ndarray:
        return mask | self.grown(self.grown(mask, GAP), -GAP)


def _filled(image: np.ndarray, known: np.ndarray) -> np.ndarray:
    return fill_holes(image, known.astype(np.float32))
