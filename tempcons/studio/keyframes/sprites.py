"""Bake the part of a keyframe's edit that lies beyond the mesh into sprites.

Intensities are from 0 to 255. Lengths are in eye distances, unless a name ends in ``_PX``.

The constants were set by inspecting the results on the clips of ``experiments.benchmarks.keyframes``; none was fitted.
"Lower" and "Higher" say what goes wrong if one is moved.
"""

from collections.abc import Iterable
from dataclasses import replace
from functools import cache

import cv2
import numpy as np

from tempcons.base.arrays import blur, channel_max, pixel_grid
from tempcons.compositing.image_ops import distance_to, fill_holes, gray, ramp
from tempcons.compositing.viewport import Viewport, estimate_softness
from tempcons.faces import mesh
from tempcons.faces.masks.person import segment_person
from tempcons.faces.template import load_template
from tempcons.studio.filters.paint import estimate_white
from tempcons.studio.filters.portrait.placement import GRID_EYES_PX
from tempcons.studio.filters.portrait.plate import MISMATCH_RAMP, Plate
from tempcons.studio.filters.portrait.sprite import SHARP_POINTS, Scene, Sprite, upright
from tempcons.studio.keyframes.keyframe import Keyframe
from tempcons.studio.keyframes.separation import (
    CERTAIN,
    COMPARISON_BLUR_PX,
    EDGE,
    GAP,
    LIKELY_PERSON,
    OPAQUE,
    STRONG,
    UNLIKELY_PERSON,
    WEAK,
    Separation,
)
from tempcons.video.buffer import RgbBuffer

# Distances below the centre of the skull, which divide head and body.
# Lower: a beard or an earring stays with the body. Higher: a collar turns with the head.
EARS, CHIN = 1.2, 2.1
# An edit that hangs below the chin rests on the body, unless this fraction of it lies on the face.
# Lower: long hair turns like a hat. Higher: a long beard stays with the body.
MAX_ON_FACE = 0.3
# How far around an edit the flow is checked. Lower: a thin edit's coverage is noisy. Higher: unedited parts count.
CHECKED_MARGIN = 2 * GAP
# The flow of a large sprite is computed on a square of this side. Lower: it misses small motions. Higher: it is slow.
GRID_PX = 115
# The blur of the keyframe, in steps of the flow's grid.
# Lower: the flow follows aliasing. Higher: it has no detail to follow.
GRID_BLUR = 0.27
# A part of the head that slides over the body loses its detail over this range of its transparency.
# Lower: the edge of a beard is blurred. Higher: the pattern of a collar moves with the beard.
SLIDING_RAMP = 0.2, 0.7
# The blur of a mask's edge. Lower: the edge is jagged. Higher: it has a halo.
ANTIALIAS_PX = 0.7

# The window in which the picture's detail is compared with the frame's, and its least size.
# Lower: the opacity is noisy. Higher: it spreads over the edit's border.
WINDOW, MIN_WINDOW_PX = 0.05, 2
# Squared intensity of detail that is only noise. Lower: flat areas correlate by chance. Higher: faint detail is hidden.
NOISE_VARIANCE = 0.5
# Correlations of the picture's and the frame's detail over which an edit turns from opaque into a tint.
# Lower: the old hair shows through the new. Higher: a shadow carries the keyframe's detail along.
TINT_RAMP = 0.6, 0.85
# Changes of intensity over which an edit turns opaque, whatever its detail.
# Lower: deep shadows become opaque. Higher: the old pattern shows through new clothes.
OPAQUE_CHANGE_RAMP = 3 * STRONG, 5 * STRONG
# Distances from the outline over which a tint becomes possible.
# Lower: the old outline shows as a ghost. Higher: a tint on the hair freezes its strands.
OUTLINE_RAMP = GAP, 3 * GAP
# An edit is wide if it holds a disc of this radius. Lower: a chain carries skin along. Higher: a hat gets holes.
WIDE_RADIUS = 2 * GAP
# How far a wide edit's thin parts may extend from it. Lower: they are transparent. Higher: they carry skin along.
WIDE_REACH = 5 * GAP
# Holes in a wide edit are closed by growing it by WIDE_RADIUS and shrinking it by this, which leaves an opaque margin.
# Lower: unedited pixels move with the edit. Higher: its border is transparent.
WIDE_SHRINK = 1.7 * GAP
# Intensities over which a colour stops counting as a mix of the edit and the frame.
# Lower: the collar moves with a beard. Higher: strands of another colour turn transparent.
MIX_RAMP = STRONG, 3 * STRONG
# Distances from a wide edit over which colours stop counting as such a mix. Moving it acts like moving MIX_RAMP.
MIX_REACH_RAMP = 4 * GAP, 6 * GAP
# Opacity below which the matte's colour is faded out. Lower: noise of the background stays. Higher: fine hair darkens.
FAINT_OPACITY = 0.15

# Beyond the frame's border, a sprite is smoothed at the distances SMOOTHED_BEYOND, and fades out over FADED_BEYOND.
# Lower: a hat that the border has cut ends too soon. Higher: its last row is drawn out into streaks.
SMOOTHED_BEYOND, FADED_BEYOND = (0.15, 0.5), (0.6, 1.0)
# How far a cut thing continues, as a fraction of its depth. Lower: a flat crown. Higher: a tall block.
CONTINUATION = 0.3

# How far the unedited person may stick out from under a sprite.
# Lower: a removed hat reappears in a turn. Higher: unedited hair is erased.
REMOVAL_REACH = 0.5
# The outline is buried if it lies this far inside the edited person.
# Lower: old hair sticks out from under new hair. Higher: the background is replaced without need.
BURIED_DEPTH = 2 * GAP
# A zone in which the person is removed must hold a disc of ZONE_RADIUS. It extends ZONE_REACH from the centre of that
# disc, and UNCOVERED_REACH from uncovered background.
# A lower radius erases slivers of the person. A lower reach leaves a rim of the old outline.
ZONE_RADIUS, ZONE_REACH, UNCOVERED_REACH = 4 * GAP, 7 * GAP, 3 * GAP
# The blur of a zone of removal. Lower: its edge shows. Higher: the old outline shows through.
ZONE_FEATHER = 0.02
# Opacity or probability up to which a pixel counts as clean background.
# Lower: little background is known. Higher: it has traces of the person.
CLEAN_BACKGROUND = 0.1


def bake_sprites(
    keyframe: Keyframe, other_frames: Iterable[np.ndarray]
) -> tuple[list[Sprite], list[Sprite], list[str]]:
    """Return the sprites for this clip, those for other takes, and the locations of what the latter lack.

    Args:
        other_frames: (H, W, 3) uint8, which may show the background that the edit uncovers.
    """
    parts = keyframe.separation
    if not parts.regions:
        return [], [], []
    to_head = cv2.invertAffineTransform(upright(load_template().pose_of(parts.points)))
    height = cv2.transform(pixel_grid(parts.face.shape), to_head)[..., 1]
    on_body = [_is_on_body(parts, region, height[region]) for region in parts.regions]
    was_person = parts.old_person > LIKELY_PERSON
    opacity = _opacity(parts)
    uncovered = parts.grown(was_person & (parts.matte[0] < 0.5) & parts.changed & ~parts.background, -EDGE / 2)
    plate = cache(lambda: _clean_plate(parts, other_frames if parts.grown(uncovered, -EDGE).any() else ()))
    sprites = []
    lacking = keyframe.describe(parts.grown(uncovered, -EDGE / 2), "uncovered background")
    for is_body in set(on_body):
        regions = [region for region, flag in zip(parts.regions, on_body, strict=True) if flag == is_body]
        weight = parts.feathered(regions)
        support = was_person if is_body else was_person & (height < EARS) | parts.face
        lacking += keyframe.describe((weight > 0.5) & (height > CHIN), "on the body")[: int(is_body)]
        removed = _removal(parts, weight * opacity > OPAQUE, uncovered & (weight > 0))
        masks = np.dstack([was_person, support, removed, support & parts.grown(weight > 0.5, CHECKED_MARGIN)])
        sliding = np.zeros_like(weight)
        if not is_body and weight[height > EARS].any():  # the head must not take pixels of neck and collar along
            sliding = ramp(height, (EARS, CHIN)) * ramp(distance_to(support) / parts.scale, (0, GAP))
            sliding *= _shows_through(parts)
        sprite = _cut_out(keyframe, opacity * (1 - sliding), weight, ramp(sliding, SLIDING_RAMP))
        mean_side = np.sqrt(np.prod(np.add(sprite.film.shape[:2], parts.scale)))
        step = max(1, parts.scale / GRID_EYES_PX, mean_side / GRID_PX)
        source = cv2.convertScaleAbs(blur(parts.frame, GRID_BLUR * step))
        scene = Scene(source, (255 * masks).astype(np.uint8), plate() if removed.any() else None, step)
        sprites.append(replace(sprite, on_body=is_body, scene=scene))
    worn = np.zeros_like(opacity)
    for region, is_body in zip(parts.regions, on_body, strict=True):
        if not is_body or height[region].min() < 0:
            worn = np.maximum(worn, parts.feathered([region]) * (1 - is_body * ramp(height, (EARS, CHIN))))
    # Another take has other hair under the edit, which must neither show through it nor be replaced around it.
    is_edited = blur(parts.grown(parts.grown(parts.changed, GAP), -GAP).astype(np.float32), ANTIALIAS_PX)
    skin = blur(parts.face.astype(np.float32), WINDOW * parts.scale)
    portable = [_cut_out(keyframe, 1 - skin * (1 - opacity), worn * np.maximum(skin, is_edited))] if worn.any() else []
    return sprites, portable, lacking


def _is_on_body(parts: Separation, region: np.ndarray, heights: np.ndarray) -> bool:
    """Return whether a region, whose pixels have these heights (N,), rests on the body rather than on the head."""
    # Half of the region, or one square eye distance of it, must lie below the chin.
    hangs_down = (heights > CHIN).sum() > min(len(heights) / 2, parts.scale**2)
    return bool(hangs_down and parts.face[region].mean() < MAX_ON_FACE)


def _opacity(parts: Separation) -> np.ndarray:
    """Estimate how much of the frame the edit hides, (H, W), by regressing the picture's detail on the frame's.

    What only shades or tints the person lets each frame's own detail through. The outline is always opaque.
    """
    sigma = max(WINDOW * parts.scale, MIN_WINDOW_PX)
    images = gray(parts.picture), gray(parts.frame)
    new, old = (blur(image, COMPARISON_BLUR_PX) - blur(image, sigma) for image in images)
    covariance = blur(new * old, sigma)
    new_variance = blur(new**2, sigma)
    old_variance = blur(old**2, sigma)
    correlation = covariance / np.sqrt((new_variance + NOISE_VARIANCE) * (old_variance + NOISE_VARIANCE))
    shows = ramp(blur(correlation, sigma), TINT_RAMP) * (covariance / (old_variance + 1e-3)).clip(0, 1)
    # A wide edit hides all that is under it, also where it has the same colour by chance. A thin one has no margin.
    cores = parts.grown(parts.grown(parts.grown(parts.changed, GAP / 4), -WIDE_RADIUS), WIDE_RADIUS)
    wide = np.zeros_like(parts.face)
    for region in parts.regions:
        wide |= region & parts.changed & parts.grown(cores, WIDE_REACH * (cores[region].mean() > 0.5))
    wide = parts.grown(parts.grown(wide, WIDE_RADIUS), -WIDE_SHRINK)
    thin = blur(ramp(parts.change, (WEAK, CERTAIN)), ANTIALIAS_PX)
    changed = np.maximum(blur(wide.astype(np.float32), sigma / 2), thin)
    shows *= 1 - ramp(blur(parts.change, sigma), OPAQUE_CHANGE_RAMP)
    inside = ramp(distance_to((parts.old_person < 0.5) | (parts.matte[0] < 0.5)) / parts.scale, OUTLINE_RAMP)
    return changed * (1 - shows * np.maximum(inside, blur(parts.face.astype(np.float32), sigma)))


def _shows_through(parts: Separation) -> np.ndarray:
    """Return the frame's weight (H, W) along the edge of a wide edit, where the picture is a mix of the two."""
    solid = parts.grown(parts.grown(parts.change > STRONG, GAP), -2 * GAP)
    contrast = fill_holes(parts.picture, solid.astype(np.float32)) - parts.frame
    change = parts.picture - parts.frame
    distance = distance_to(solid) / parts.scale
    prior = 1 - ramp(distance, (0, 2 * GAP))  # decides where the edit has the frame's colour
    mixed = ((gray(change * contrast) + STRONG**2 * prior) / (gray(contrast**2) + STRONG**2)).clip(0, 1)
    is_mix = 1 - ramp(channel_max(np.abs(change - mixed[..., None] * contrast)), MIX_RAMP)
    return (1 - mixed) * is_mix * ramp(distance, (0, GAP / 2)) * (1 - ramp(distance, MIX_REACH_RAMP))


def _cut_out(keyframe: Keyframe, opacity: np.ndarray, weight: np.ndarray, soft: np.ndarray | None = None) -> Sprite:
    """Make a sprite from maps (H, W) in [0, 1]. Where it is ``soft``, it keeps the edit's shadow but no detail."""
    parts = keyframe.separation
    box = Viewport.around(np.argwhere(weight > 0)[:, ::-1], weight.shape, 3)
    alpha, behind = (image[box.slices] for image in parts.matte)
    picture = parts.picture[box.slices]
    frame = parts.frame[box.slices]
    opacity = opacity[box.slices][..., None]
    alpha = alpha[..., None]
    person = alpha * picture + (1 - alpha) * (picture - behind) * ramp(alpha, (0, FAINT_OPACITY))
    film = np.dstack([opacity * person + (1 - opacity) * alpha * (picture - frame), opacity * alpha])
    lips = parts.own_lips[box.slices]
    film = film * (1 - lips[..., :1]) + lips[..., 1:] * [0, 0, 0, 1]
    film = (film * weight[box.slices][..., None]).astype(np.float32)
    if soft is not None:
        soft = cv2.merge([soft[box.slices]] * 4)
        sigma = WINDOW * parts.scale
        film += soft * (blur(film * soft, sigma) / (blur(soft, sigma) + 1e-3) - film)
    film, corner = _rounded_off(film, parts.scale)
    light = keyframe.head.light
    softness = estimate_softness(keyframe.frame, keyframe.head.points[SHARP_POINTS]) / keyframe.head.pose.scale
    corner += [box.left, box.top]
    return Sprite(film, corner, parts.points, parts.covered, light, estimate_white(keyframe.frame), softness)


def _rounded_off(film: np.ndarray, scale: float) -> tuple[np.ndarray, np.ndarray]:
    """Continue a film that the frame's border cuts off; return it, and the position (2,) of its new first pixel.

    The longer the cut, the farther the thing is taken to go on. Downwards it only fades, as a body goes on.
    """
    margin = round(scale)
    padded: np.ndarray = cv2.copyMakeBorder(film, margin, margin, margin, margin, cv2.BORDER_REPLICATE)
    inside = np.zeros(padded.shape[:2], bool)
    inside[margin:-margin, margin:-margin] = True
    beyond = distance_to(inside) / scale
    for distance in SMOOTHED_BEYOND:  # without smoothing, the last row would be drawn out into streaks
        padded += ramp(beyond, (distance / 4, distance))[..., None] * (blur(padded, distance * scale / 2) - padded)
    padded *= 1 - ramp(beyond, FADED_BEYOND)[..., None]
    inside[-margin:, margin:-margin] = True
    reach = CONTINUATION * blur(distance_to(padded[..., 3] < 0.5), 2 * GAP * scale)
    padded *= ramp(reach - distance_to(inside), (-2, 0))[..., None]
    inside[-margin:] = False  # the film keeps its extent, which includes what the edit takes away
    box = Viewport.around(np.argwhere(padded.any(2) | inside)[:, ::-1], padded.shape, 3)
    return padded[box.slices].copy(), np.array([box.left, box.top], np.float64) - margin


def _removal(parts: Separation, replaced: np.ndarray, uncovered: np.ndarray) -> np.ndarray:
    """Return where (H, W) the person of any frame gives way to the background: along the outline that is redrawn."""
    was_person = parts.old_person > LIKELY_PERSON
    is_person = parts.matte[0] > 0.5
    kept = was_person & is_person & ~replaced
    kept &= parts.grown(parts.grown(kept, -EDGE), 2 * EDGE)  # a sliver along the outline is the segmenter's error
    outline = was_person & ~parts.grown(was_person, -EDGE)
    # Where the outline lies deep under the edit, the edit hides it in other frames too.
    buried = outline & parts.grown(is_person, -BURIED_DEPTH)
    to_replaced = distance_to(replaced & outline & ~buried | uncovered)
    to_kept = distance_to(kept | buried)
    zone = (to_replaced < to_kept) & (to_replaced < REMOVAL_REACH * parts.scale)
    zone &= parts.grown(parts.grown(zone, -ZONE_RADIUS), ZONE_REACH) | parts.grown(uncovered, UNCOVERED_REACH)
    return blur((zone & ~parts.grown(is_person, -GAP)).astype(np.float32), ZONE_FEATHER * parts.scale)


def _clean_plate(parts: Separation, other_frames: Iterable[np.ndarray]) -> Plate:
    """Take the background from the frame, then from the picture, then from other frames; fill in the rest."""
    in_frame = ~parts.grown(parts.old_person > UNLIKELY_PERSON, EDGE)
    in_picture = ~parts.grown(parts.matte[0] > CLEAN_BACKGROUND, EDGE / 2)
    in_picture &= ~parts.grown(parts.background, 2 * REMOVAL_REACH)
    plate = Plate.of(parts.frame.astype(np.uint8), in_frame)
    prefers_picture = in_picture * (1 - ramp(distance_to(~in_frame) / parts.scale, (0, 2 * GAP)))
    pixels = parts.frame + prefers_picture[..., None] * (parts.picture - parts.frame)
    known = in_frame | in_picture
    for other in other_frames:
        other = cv2.resize(other, known.shape[::-1], interpolation=cv2.INTER_AREA)
        person = segment_person(other, parts.points[mesh.NOSE_BRIDGE, :2], parts.scale)
        matrix = plate.locate(RgbBuffer(other))
        other = cv2.cvtColor(other, cv2.COLOR_RGB2RGBA)
        other[..., 3] *= ~parts.grown(person > CLEAN_BACKGROUND, 2 * EDGE)
        other = cv2.warpAffine(other, matrix, known.shape[::-1])
        shows = other[..., 3] == 255
        revealed = shows & ~known
        border = shows & known & parts.grown(revealed, 2 * GAP)
        if border.any() and np.abs(other[border][:, :3] - pixels[border]).max(1).mean() < MISMATCH_RAMP[0]:
            pixels[revealed] = other[revealed][:, :3]
            known = known | shows
    return replace(plate, pixels=cv2.convertScaleAbs(fill_holes(pixels, known.astype(np.float32))))
