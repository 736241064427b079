"""Bake the part of a keyframe's edit that lies beyond the mesh into sprites. Lengths are in eye distances."""

from collections.abc import Iterable
from dataclasses import replace
from functools import cache

import cv2
import numpy as np

from tempcons.compositing.image_ops import blur, channel_max, distance_to, fill_holes, gray, pixel_grid, ramp
from tempcons.compositing.layers.paint import estimate_white
from tempcons.compositing.layers.portrait.placement import GRID_EYES_PX
from tempcons.compositing.layers.portrait.plate import MISMATCH_RAMP, Plate
from tempcons.compositing.layers.portrait.sprite import SHARP_POINTS, Scene, Sprite, upright
from tempcons.compositing.viewport import Viewport, estimate_softness
from tempcons.faces import mesh
from tempcons.faces.masks.person import segment_person
from tempcons.faces.template import load_template
from tempcons.tools.keyframes.keyframe import Keyframe
from tempcons.tools.keyframes.separation import EDGE, GAP, STRONG, WEAK, Separation
from tempcons.video.buffer import RgbBuffer

# Heights below the centre of the skull.
EARS, CHIN, SHOULDERS = 1.2, 2.1, 2.9
REMOVAL_REACH = 0.5  # how far the unedited person may stick out from under a sprite
GRID_PX = 115  # the flow of a large sprite is computed on about this many samples squared
SMOOTHED_BEYOND, FADED_BEYOND = (0.15, 0.5), (0.6, 1.0)  # distances from the frame's border
WINDOW = 0.05  # in which the picture's detail is compared with the frame's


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
    was_person, opacity = parts.old_person > 0.4, _opacity(parts)
    uncovered = parts.grown(was_person & (parts.matte[0] < 0.5) & parts.changed & ~parts.background, -EDGE / 2)
    plate = cache(lambda: _clean_plate(parts, other_frames if parts.grown(uncovered, -EDGE).any() else ()))
    sprites, lacking = [], keyframe.describe(parts.grown(uncovered, -EDGE / 2), "uncovered background")
    for is_body in set(on_body):
        weight = parts.feathered(
            [region for region, flag in zip(parts.regions, on_body, strict=True) if flag == is_body]
        )
        support = was_person if is_body else was_person & (height < EARS) | parts.face
        lacking += keyframe.describe((weight > 0.5) & (height > CHIN), "on the body")[: int(is_body)]
        removed = _removal(parts, weight * opacity > 0.9, uncovered & (weight > 0))
        masks = np.dstack([was_person, support, removed, support & parts.grown(weight > 0.5, 2 * GAP)])
        sliding = np.zeros_like(weight)
        if not is_body and weight[height > EARS].any():  # the head must not take pixels of neck and collar along
            sliding = ramp(height, (EARS, CHIN)) * ramp(distance_to(support) / parts.scale, (0, GAP))
            sliding *= _shows_through(parts)
        sprite = _cut_out(keyframe, opacity * (1 - sliding), weight, ramp(sliding, (0.2, 0.7)))
        step = max(
            1, parts.scale / GRID_EYES_PX, np.sqrt(np.prod(np.add(sprite.film.shape[:2], parts.scale))) / GRID_PX
        )
        source = cv2.convertScaleAbs(blur(parts.frame, 0.27 * step))
        scene = Scene(source, (255 * masks).astype(np.uint8), plate() if removed.any() else None, step)
        sprites.append(replace(sprite, on_body=is_body, scene=scene))
    worn = np.zeros_like(opacity)
    for region, is_body in zip(parts.regions, on_body, strict=True):
        if not is_body or height[region].min() < 0:
            worn = np.maximum(worn, parts.feathered([region]) * (1 - is_body * ramp(height, (EARS, CHIN))))
    # Another take has other hair under the edit, which must neither show through it nor be replaced around it.
    is_edited = blur(parts.grown(parts.grown(parts.changed, GAP), -GAP).astype(np.float32), 0.7)
    skin = blur(parts.face.astype(np.float32), WINDOW * parts.scale)
    portable = [_cut_out(keyframe, 1 - skin * (1 - opacity), worn * np.maximum(skin, is_edited))] if worn.any() else []
    return sprites, portable, lacking


def _is_on_body(parts: Separation, region: np.ndarray, heights: np.ndarray) -> bool:
    """Return whether a region, whose pixels have these heights (N,), rests on the body rather than on the head."""
    hangs_down = (heights > CHIN).sum() > min(len(heights) / 2, parts.scale**2) or (heights > SHOULDERS).mean() > 0.1
    return bool(hangs_down and parts.face[region].mean() < 0.3)


def _opacity(parts: Separation) -> np.ndarray:
    """Estimate how much of the frame the edit hides, (H, W), by regressing the picture's detail on the frame's.

    What only shades or tints the person lets each frame's own detail through. The outline is always opaque.
    """
    sigma = max(WINDOW * parts.scale, 2)
    new, old = (blur(gray(image), 0.8) - blur(gray(image), sigma) for image in (parts.picture, parts.frame))
    covariance, new_variance, old_variance = (blur(product, sigma) for product in (new * old, new**2, old**2))
    correlation = covariance / np.sqrt((new_variance + 0.5) * (old_variance + 0.5))
    shows = ramp(blur(correlation, sigma), (0.6, 0.85)) * (covariance / (old_variance + 1e-3)).clip(0, 1)
    # A wide edit hides all that is under it, also where it has the same colour by chance. A thin one has no margin.
    cores = parts.grown(parts.grown(parts.grown(parts.changed, GAP / 4), -2 * GAP), 2 * GAP)
    wide = np.zeros_like(parts.face)
    for region in parts.regions:
        wide |= region & parts.changed & parts.grown(cores, 5 * GAP * (cores[region].mean() > 0.5))
    wide = parts.grown(parts.grown(wide, 2 * GAP), -1.7 * GAP)
    thin = blur(ramp(parts.change, (WEAK, 2 * STRONG)), 0.7)
    changed = np.maximum(blur(wide.astype(np.float32), sigma / 2), thin)
    shows *= 1 - ramp(blur(parts.change, sigma), (3 * STRONG, 5 * STRONG))
    inside = ramp(distance_to((parts.old_person < 0.5) | (parts.matte[0] < 0.5)) / parts.scale, (GAP, 3 * GAP))
    return changed * (1 - shows * np.maximum(inside, blur(parts.face.astype(np.float32), sigma)))


def _shows_through(parts: Separation) -> np.ndarray:
    """Return the frame's weight (H, W) along the edge of a wide edit, where the picture is a mix of the two."""
    solid = parts.grown(parts.grown(parts.change > STRONG, GAP), -2 * GAP)
    contrast = fill_holes(parts.picture, solid.astype(np.float32)) - parts.frame
    change, distance = parts.picture - parts.frame, distance_to(solid) / parts.scale
    prior = 1 - ramp(distance, (0, 2 * GAP))  # decides where the edit has the frame's colour
    mixed = ((gray(change * contrast) + STRONG**2 * prior) / (gray(contrast**2) + STRONG**2)).clip(0, 1)
    is_mix = 1 - ramp(channel_max(np.abs(change - mixed[..., None] * contrast)), (STRONG, 3 * STRONG))
    return (1 - mixed) * is_mix * ramp(distance, (0, GAP / 2)) * (1 - ramp(distance, (4 * GAP, 6 * GAP)))


def _cut_out(keyframe: Keyframe, opacity: np.ndarray, weight: np.ndarray, soft: np.ndarray | None = None) -> Sprite:
    """Make a sprite from maps (H, W) in [0, 1]. Where it is ``soft``, it keeps the edit's shadow but no detail."""
    parts, box = keyframe.separation, Viewport.around(np.argwhere(weight > 0)[:, ::-1], weight.shape, 3)
    alpha, behind = (image[box.slices] for image in parts.matte)
    picture = parts.picture[box.slices]
    frame = parts.frame[box.slices]
    opacity = opacity[box.slices][..., None]
    alpha = alpha[..., None]
    person = alpha * picture + (1 - alpha) * (picture - behind) * ramp(alpha, (0, 0.15))
    film = np.dstack([opacity * person + (1 - opacity) * alpha * (picture - frame), opacity * alpha])
    lips = parts.own_lips[box.slices]
    film = film * (1 - lips[..., :1]) + lips[..., 1:] * [0, 0, 0, 1]
    film = (film * weight[box.slices][..., None]).astype(np.float32)
    if soft is not None:
        soft, sigma = cv2.merge([soft[box.slices]] * 4), WINDOW * parts.scale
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
    for distance in SMOOTHED_BEYOND:  # or the last row would be drawn out into streaks
        padded += ramp(beyond, (distance / 4, distance))[..., None] * (blur(padded, distance * scale / 2) - padded)
    padded *= 1 - ramp(beyond, FADED_BEYOND)[..., None]
    inside[-margin:, margin:-margin] = True
    reach = 0.3 * blur(distance_to(padded[..., 3] < 0.5), 2 * GAP * scale)
    padded *= ramp(reach - distance_to(inside), (-2, 0))[..., None]
    inside[-margin:] = False  # the film keeps its extent, which includes what the edit takes away
    box = Viewport.around(np.argwhere(padded.any(2) | inside)[:, ::-1], padded.shape, 3)
    return padded[box.slices].copy(), np.array([box.left, box.top], np.float64) - margin


def _removal(parts: Separation, replaced: np.ndarray, uncovered: np.ndarray) -> np.ndarray:
    """Return where (H, W) the person of any frame gives way to the background: along the outline that is redrawn."""
    was_person, is_person = parts.old_person > 0.4, parts.matte[0] > 0.5
    kept = was_person & is_person & ~replaced
    kept &= parts.grown(parts.grown(kept, -EDGE), 2 * EDGE)  # a sliver along the outline is the segmenter's error
    outline = was_person & ~parts.grown(was_person, -EDGE)
    buried = outline & parts.grown(is_person, -2 * GAP)  # under something larger, which hides it in other frames too
    to_replaced, to_kept = distance_to(replaced & outline & ~buried | uncovered), distance_to(kept | buried)
    zone = (to_replaced < to_kept) & (to_replaced < REMOVAL_REACH * parts.scale)
    zone = parts.grown(parts.grown(zone, -4 * GAP), 7 * GAP) & zone | parts.grown(uncovered, 3 * GAP) & zone
    return blur((zone & ~parts.grown(is_person, -GAP)).astype(np.float32), 0.02 * parts.scale)


def _clean_plate(parts: Separation, other_frames: Iterable[np.ndarray]) -> Plate:
    """Take the background from the frame, then from the picture, then from other frames; fill in the rest."""
    in_frame = ~parts.grown(parts.old_person > 0.2, EDGE)
    in_picture = ~parts.grown(parts.matte[0] > 0.1, EDGE / 2) & ~parts.grown(parts.background, 2 * REMOVAL_REACH)
    plate = Plate.of(parts.frame.astype(np.uint8), in_frame)
    prefers_picture = in_picture * (1 - ramp(distance_to(~in_frame) / parts.scale, (0, 2 * GAP)))
    pixels, known = parts.frame + prefers_picture[..., None] * (parts.picture - parts.frame), in_frame | in_picture
    for other in other_frames:
        other = cv2.resize(other, known.shape[::-1], interpolation=cv2.INTER_AREA)
        person = segment_person(other, parts.points[mesh.NOSE_BRIDGE, :2], parts.scale)
        other, matrix = cv2.cvtColor(other, cv2.COLOR_RGB2RGBA), plate.locate(RgbBuffer(other))
        other[..., 3] *= ~parts.grown(person > 0.1, 2 * EDGE)
        other = cv2.warpAffine(other, matrix, known.shape[::-1])
        shows = other[..., 3] == 255
        revealed = shows & ~known
        border = shows & known & parts.grown(revealed, 2 * GAP)
        if border.any() and np.abs(other[border][:, :3] - pixels[border]).max(1).mean() < MISMATCH_RAMP[0]:
            pixels[revealed], known = other[revealed][:, :3], known | shows
    return replace(plate, pixels=cv2.convertScaleAbs(fill_holes(pixels, known.astype(np.float32))))
