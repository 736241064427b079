"""Which of several heads a pixel belongs to.

The parsers find hair and skin, but don't say whose. So each pixel goes to the head with the shortest geodesic distance,
in which an image edge counts as a long way. Where no edge separates two heads, they meet halfway. This needs no
network, so it serves both parsers. Lengths are in eye distances.

Source: Criminisi et al., "GeoS: Geodesic image segmentation", 2008.
"""

from collections.abc import Sequence
from itertools import permutations
from typing import NamedTuple

import cv2
import numpy as np

from tempcons.base.arrays import pixel_grid
from tempcons.faces.crop import side_px, source_to_crop, transform
from tempcons.faces.head import MASK_PX
from tempcons.faces.masks.skin_model import SQUARE
from tempcons.faces.masks.wide_crop import HALF_SIDE, from_wide_crop, read_crop, wide_quad
from tempcons.faces.mesh_detection import log_colours
from tempcons.faces.mesh_tracking import Measurement, head_quad
from tempcons.faces.pose import Pose
from tempcons.faces.raster import silhouette
from tempcons.faces.skull import SKULL_CENTRE, SKULL_RADII, skull_points
from tempcons.faces.template import load_template
from tempcons.video.buffer import FrameBuffer

GRID = MASK_PX // 2  # side in px at which distances are measured, which is that of :func:`log_colours`
HAIR_RADIUS = 2.5  # how far hair may stand from the skull's centre
# The margin that a head keeps from another one of its size.
# Lower: it takes its neighbour's thick hair. Higher: it loses its own thin hair.
HAIR_THICKNESS = 0.15
SKULL = skull_points(9, 13)
# The corners of a box inside the neck, in head coordinates.
NECK = np.array([[x, y, z] for x in (-0.4, 0.4) for y in (1, 2.2) for z in (0.7, 1.3)])
# The cost of a path per unit of length, where a change of the log colour by 1 costs 1.
# Lower: a head takes all of its neighbour's hair through one gap in the edge. Higher: long hair is cut halfway.
LENGTH_COST = 0.3
# No pixel costs more than this per unit of its straight distance from the skull's centre, so a head outside the crop
# takes part too. Lower: edges are ignored. Higher: such a head loses its hair.
MAX_COST = 1.0
# A step between pixels that changes the log colour by less is free.
# Lower: strands and noise count as edges. Higher: the edge between two heads of dark hair is missed.
MIN_EDGE = 0.02
# Two heads share the pixels whose costs differ by less. Lower: their border flickers. Higher: their edits mix.
SHARED_COST = 0.04
SWEEPS = 2  # a path may change between rows and columns twice in each


class _Rival(NamedTuple):
    """One of the heads that compete for the pixels."""

    points: np.ndarray  # (468, 3)
    confidence: float
    pose: Pose

    @classmethod
    def of(cls, face: Measurement) -> _Rival:
        return cls(face.points, face.confidence, load_template().pose_of(face.points))


class Neighbours(NamedTuple):
    """The other heads around a head. Masks are (MASK_PX, MASK_PX) float32 in [0, 1], on its wide crop."""

    quad: np.ndarray  # (4, 2) the corners of that crop
    foreign: np.ndarray  # how far each pixel belongs to them; the background is divided among the heads too
    cores: np.ndarray  # their faces, skulls and necks

    def as_occluders(self, masks: np.ndarray, outline: np.ndarray, quad: np.ndarray) -> np.ndarray:
        """Turn these heads into occluders in a parser's masks (MASK_PX, MASK_PX, 4) of the head crop at a quad.

        Args:
            outline: (MASK_PX, MASK_PX) the parser's silhouette. It has their hair, but may lack their faces.
        """
        foreign = from_wide_crop(self.foreign, self.quad, quad)
        heads = np.maximum(outline, from_wide_crop(self.cores, self.quad, quad))
        own = masks * cv2.merge([1 - foreign] * 4)
        own[..., 2] = np.maximum(masks[..., 2], foreign * heads)
        return own


def find_neighbours(frame: FrameBuffer, face: Measurement, others: Sequence[Measurement]) -> Neighbours | None:
    """Divide a face's wide crop between it and all other faces in the frame; None if none of them reaches into it."""
    if not others:
        return None
    own = _Rival.of(face)
    quad = wide_quad(head_quad(face.points), own.pose.scale)
    near = [other for other in map(_Rival.of, others) if _reaches(other.pose, quad)]
    if not near:
        return None
    to_grid = source_to_crop(quad, GRID)
    heads = own, *near
    limits = np.stack([MAX_COST * _distance_from_skull(head.pose, to_grid) for head in heads])
    cores = np.stack([_core(head, to_grid) for head in heads])
    costs = np.where(_seeds(heads, cores, to_grid), 0, limits)
    colours = log_colours(read_crop(frame, quad)[0])
    own_cost, foreign_cost = _geodesic(np.stack([costs[0], costs[1:].min(0)]), colours)
    excess = cv2.resize(own_cost - foreign_cost, (MASK_PX, MASK_PX))
    foreign = (0.5 + excess / (2 * SHARED_COST)).clip(0, 1)
    with_ears = cv2.dilate(cores[1:].max(0).astype(np.float32), SQUARE)
    return Neighbours(quad, foreign, cv2.resize(with_ears, (MASK_PX, MASK_PX)))


def _reaches(pose: Pose, quad: np.ndarray) -> bool:
    """Return whether the hair of a head may lie in an upright crop (4, 2)."""
    offset = np.abs(pose.to_image(SKULL_CENTRE)[:2] - quad.mean(0))
    return bool(offset.max() < side_px(quad) / 2 + HAIR_RADIUS * pose.scale)


def _seeds(heads: Sequence[_Rival], cores: np.ndarray, to_grid: np.ndarray) -> np.ndarray:
    """Return masks (K, GRID, GRID) bool of what certainly belongs to each of K heads, given their cores.

    Where equal heads overlap, only the image can tell which is in front. But a head is more likely behind if it is
    smaller, or if its mesh is doubtful. The other one may then reach into it.
    """
    distances = [(_distance_to(core) - _distance_to(~core)) / to_grid[0, 0] for core in cores]  # in px of the frame
    seeds = cores.copy()
    for (index, head), (other_index, other) in permutations(enumerate(heads), 2):
        doubt = 2 * SKULL_RADII[0] * (1 - other.confidence)  # without any confidence, the skull's whole width
        margin = (HAIR_THICKNESS - doubt) * other.pose.scale + other.pose.scale - head.pose.scale
        seeds[index] &= distances[other_index] > margin
    return seeds


def _distance_to(mask: np.ndarray) -> np.ndarray:
    return cv2.distanceTransform((~mask).view(np.uint8), cv2.DIST_L2, 3)


def _core(head: _Rival, to_grid: np.ndarray) -> np.ndarray:
    """Return the mask (GRID, GRID) bool of the face, skull and neck."""
    parts = head.points, head.pose.to_image(SKULL), head.pose.to_image(NECK)
    return np.max([silhouette(transform(to_grid, part[:, :2]), (GRID, GRID)) for part in parts], 0) > 0.5


def _distance_from_skull(pose: Pose, to_grid: np.ndarray) -> np.ndarray:
    """Return the distance (GRID, GRID) float32 of each pixel from the centre of a skull."""
    centre = transform(to_grid, pose.to_image(SKULL_CENTRE[None])[:, :2])
    offsets = (pixel_grid((GRID, GRID)) - centre) / (to_grid[0, 0] * pose.scale)
    return cv2.magnitude(*cv2.split(offsets.astype(np.float32)))


def _geodesic(costs: np.ndarray, colours: np.ndarray) -> np.ndarray:
    """Lower each of the costs (K, S, S) to that of the cheapest path through an image of log colours (S, S, 3)."""
    paths = {axis: _path_costs(colours, axis) for axis in (-1, -2)}
    for _ in range(SWEEPS):
        for axis, path in paths.items():
            forwards = np.minimum.accumulate(costs - path, axis) + path
            backwards = np.flip(np.minimum.accumulate(np.flip(costs + path, axis), axis), axis) - path
            costs = np.minimum(forwards, backwards)
    return costs


def _path_costs(colours: np.ndarray, axis: int) -> np.ndarray:
    """Return the cost (S, S) of the straight path to each pixel from the border, along an axis of the result."""
    change = colours - np.roll(colours, 1, axis - 1)
    edges = np.sqrt(cv2.transform(change * change, np.full((1, 3), 1 / 3)))
    return np.cumsum((edges - MIN_EDGE).clip(0) + LENGTH_COST * 2 * HALF_SIDE / GRID, axis)
