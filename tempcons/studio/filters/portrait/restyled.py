"""Place a keyframe that is restyled as a whole in another frame.

The keyframe's background moves with the camera, and each person with their pose; optical flow refines both. The image
analogy (:mod:`.analogy`) renders the parts of the frame that don't match the keyframe's source. The "picture" is the
user's restyled version of that source.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from itertools import product

import cv2
import numpy as np

from tempcons.base.arrays import blur, channel_max, sample
from tempcons.compositing.image_ops import gray, grown, ramp
from tempcons.compositing.keyframe_flow import correspond, follow, spread, structure
from tempcons.compositing.viewport import Viewport
from tempcons.faces.head import Head
from tempcons.studio.filters.portrait.analogy import Analogy, View, describe
from tempcons.studio.filters.portrait.drawn_face import DrawnFace
from tempcons.studio.filters.portrait.plate import Plate
from tempcons.studio.filters.portrait.sprite import Sprite
from tempcons.video.buffer import RgbBuffer

# Lengths are in samples of the grid.
# Each pass of the flow has three values: the sigma of the structure to match, the finest pyramid level to search, and
# the stiffness with which the flow is smoothed.
PERSON_PASSES, BACKGROUND_PASSES = ((12, 1, 6.0), (3, 0, 3.0), (3, 0, 2.0)), ((3, 1, 10.0),)
# The analogy takes over as the frame differs from the keyframe's source by these multiples of the local tolerance.
MISMATCH_RAMP = 1.0, 2.5
LIGHT_CHANGE = 10.0  # a smooth difference up to this intensity is a change of light, not a mismatch
OTHER_COLOUR = 30.0  # background that differs from the keyframe's by more than this intensity isn't covered
EDGE_CONTRAST = 50.0  # the tolerance doubles at an edge of this intensity, because the flow may be slightly off
BEYOND_RAMP = 0.5, 6.0  # distance beyond the keyframe's border over which a person fades out


@dataclass(frozen=True)
class Cel:
    """A part of a restyled keyframe that moves as one.

    Its colour is ``offset + gain * brightness``, with the brightness of the frame that it is placed in. So a style
    keeps as much of each frame's own detail as the picture keeps of the keyframe's.
    """

    colour: np.ndarray  # (H, W, 4) float32: the offset, and the gain
    source: np.ndarray  # (h, w, 3) the unedited keyframe on the grid
    # Three maps (h, w, 3): this part's mask in the source, the mask of what the picture adds to the part, and the
    # tolerance for differences from the source, as an intensity.
    maps: np.ndarray


@dataclass(frozen=True)
class Figure:
    """A person in a restyled keyframe."""

    cel: Cel
    sprite: Sprite  # holds the source's mesh, and the person's opacity (H, W) in place of a film
    face: DrawnFace


@dataclass(frozen=True)
class Restyled:
    """One restyled keyframe."""

    plate: Plate
    background: Cel
    people: tuple[Figure, ...]
    analogy: Analogy


def render_restyled(key: Restyled, view: View) -> tuple[np.ndarray, np.ndarray, float]:
    """Return a frame (H, W, 3) float32 in a keyframe's style, the weight (h, w) of its picture, and the coverage."""
    grid = view.grid
    limits = np.array(view.grid.size[::-1], np.float32) - 1
    camera = cv2.transform(view.positions, key.plate.locate(RgbBuffer(view.pixels)))
    is_free = blur(1 - grown(view.person > 0.3, 2).astype(np.float32), 1)
    field, _ = _refined(key.background, view, camera, is_free, BACKGROUND_PASSES)
    mirrored = limits - np.abs(limits - np.abs(field))  # mirroring extends a texture without streaks
    colour = sample(key.background.colour, grid.upsample_field(mirrored), cv2.INTER_CUBIC)
    # The background behind the keyframe's person is a guess. A person there never counts as a match, or a white shirt
    # could be mistaken for a white wall.
    is_hidden = 1 - _on_grid(key.background.maps, mirrored, grid)[..., 0]
    unmatched = np.maximum(_mismatch(key.background, view, mirrored), is_hidden * ramp(view.person, (0.7, 0.95)))
    # A plain background mostly fails the forward-backward check, so its coverage is judged by colour instead.
    is_same = channel_max(np.abs(view.small - _on_grid(key.background.source, mirrored, grid))) < OTHER_COLOUR
    coverage = float(((is_same * is_free).sum() + 0.1 * is_free.size) / (is_free.sum() + 0.1 * is_free.size))
    for figure, head in (people := _paired(key.people, view.heads)):
        to_source, to_picture, person_coverage = _person_fields(figure, head, view, camera)
        positions = grid.upsample_field(to_picture)
        beyond = channel_max(np.maximum(-to_source, to_source - limits)) / grid.step
        opacity = sample(figure.sprite.film, positions) * grid.upsample(1 - ramp(beyond, BEYOND_RAMP))
        mismatch = _mismatch(figure.cel, view, to_source)
        mismatch = mismatch if head is None else np.maximum(mismatch, figure.face.lids(head, grid))
        # Along the outline, only the side that matches the frame may show.
        weights = opacity * grid.upsample(1.01 - mismatch), (1 - opacity) * grid.upsample(1.01 - unmatched)
        colour = cv2.blendLinear(sample(figure.cel.colour, positions, cv2.INTER_CUBIC), colour, *weights)
        opacity = grid.downsample(opacity)
        unmatched += opacity * (mismatch - unmatched)
        field = field + opacity[..., None] * (to_source - field)
        coverage = min(coverage, person_coverage)
    detail = cv2.extractChannel(colour, 3) * gray(view.pixels.astype(np.float32))
    image = cv2.add(cv2.cvtColor(colour, cv2.COLOR_RGBA2RGB), cv2.merge([detail] * 3))
    weight = np.ascontiguousarray(grid.upsample(unmatched))
    index = np.flatnonzero(weight > 0.03)
    if len(index):
        colours = key.analogy(describe(view, field, index))
        flat = image.reshape(-1, 3)
        warped = np.take(flat, index, 0)
        flat[index] = warped + weight.ravel()[index, None] * (colours - warped)
    for figure, head in people:
        if head is not None:
            figure.face.render(image, head, view.pixels)
    return image, 1 - unmatched, coverage


def _paired(people: Sequence[Figure], heads: Sequence[Head]) -> list[tuple[Figure, Head | None]]:
    """Match the keyframe's people to a frame's heads, the closest pairs first. An unmatched person gets None."""
    pairs: dict[int, Head] = {}
    candidates = list(product(range(len(people)), heads))
    candidates.sort(key=lambda pair: np.abs(people[pair[0]].sprite.points - pair[1].points).sum())
    for person, head in candidates:
        if not any(head is taken for taken in pairs.values()):
            pairs.setdefault(person, head)
    return [(figure, pairs.get(person)) for person, figure in enumerate(people)]


def _person_fields(
    figure: Figure, head: Head | None, view: View, camera: np.ndarray
) -> tuple[np.ndarray, np.ndarray, float]:
    """Return a person's fields (h, w, 2) to the keyframe's source and to its picture, and the coverage."""
    sprite = figure.sprite
    grid = view.grid
    field = camera if head is None else sprite.posed_field(head, grid)
    is_near = (_on_grid(figure.cel.maps, field, grid)[..., 0] > 0.5) | (view.person > 0.5)
    near = blur(grown(is_near, 1.5).astype(np.float32), 1)
    field, coverage = _refined(figure.cel, view, field, near, PERSON_PASSES)
    if head is None:
        return field, field, coverage
    # The picture may have larger eyes or different lips, so it is opened and closed along its own mesh.
    movements = figure.face.movements(head)
    to_source = sprite.with_features(field, head, grid, movements)
    to_picture = replace(sprite, points=figure.face.drawn).with_features(field, head, grid, movements)
    return to_source, to_picture, coverage


def _refined(
    cel: Cel, view: View, field: np.ndarray, near: np.ndarray, passes: Sequence[tuple[int, int, float]]
) -> tuple[np.ndarray, float]:
    """Refine a field (h, w, 2) by the optical flow within a mask (h, w); return it, and the visible fraction."""
    for sigma, level, stiffness in passes:
        current = structure(view.small, sigma) * near
        source = _on_grid(cel.source, field, view.grid)
        flow, visible = correspond(current, structure(source, sigma) * near, level)
        support = _on_grid(cel.maps, follow(field, flow), view.grid)[..., 0]
        evidence = support * ramp(blur(np.abs(current), 1.5), (0.05, 0.35))
        field = follow(field, spread(flow, evidence * visible, stiffness))
    return field, float(((visible * support).sum() + 1) / (support.sum() + 1))


def _mismatch(cel: Cel, view: View, field: np.ndarray) -> np.ndarray:
    """Return a soft mask (h, w) of where a frame differs from a cel's source."""
    source = _on_grid(cel.source, field, view.grid)
    _, added, tolerance = cv2.split(_on_grid(cel.maps, field, view.grid))
    error = blur(view.small - source, 0.8)
    square = np.ones((3, 3), np.uint8)
    error -= blur(error, 12).clip(-LIGHT_CHANGE, LIGHT_CHANGE)
    contrast = cv2.min(*(cv2.morphologyEx(image, cv2.MORPH_GRADIENT, square) for image in (view.small, source)))
    excess = cv2.dilate(channel_max(np.abs(error)) / (tolerance * (1 + gray(contrast) / EDGE_CONTRAST)), square)
    # What the picture adds to a person, such as more hair, hides any background.
    return blur(ramp(excess, MISMATCH_RAMP), 1.0) * np.maximum(1 - added, ramp(view.person, (0.5, 0.9)))


def _on_grid(image: np.ndarray, field: np.ndarray, grid: Viewport) -> np.ndarray:
    return sample(image, (field + 0.5) / grid.step - 0.5)
