"""Pointed ears, a tiara and sparkles: textured sheets that are fixed to the head in 3D.

Lengths are eye distances in head coordinates (:mod:`tempcons.faces.pose`). Textures are drawn here, as RGBA float32
with premultiplied alpha.
"""

import math
from functools import cache

import cv2
import numpy as np
from scipy.interpolate import splev, splprep

from tempcons.compositing.image_ops import blur, ramp
from tempcons.compositing.viewport import Viewport, camera_blur
from tempcons.faces.head import Head
from tempcons.faces.raster import fill_polygon, rasterise, signed_areas, silhouette

TEXELS = 240  # per eye distance
SKULL_CENTRE, SKULL_RADII = np.array([0, 0.1, 0.85]), np.array([1.0, 1.7, 1.25])  # an ellipsoid that hides props
EAR_ROOTS = 234, 454  # points of the mesh, left and right
EAR_BOX = np.array([[-0.2, -1.4], [1.5, 0.7]])  # corners of the texture, relative to the root: outwards and down
EAR_OFFSET = np.array([0, 0.06, 0.2])  # the mesh ends in front of the ear
EAR_AXIS, EAR_HEIGHT = np.array([0.62, 0, 0.55]), 0.9  # an ear points outwards and back
TIARA_BOX = np.array([[-1.25, -0.95], [1.25, 0.15]])  # along the band, and down from it
TIARA_RADIUS, TIARA_FRONT = 1.05, np.array([0, -1.3, 0.05])
SPARKLE_BOX, SPARKLE_DEPTH, SPARKLES = np.array([[-2.4, -2.4], [2.4, 2.4]]), 0.7, 70
GOLD, RUBY, PEARL = (1.0, 0.76, 0.25), (0.95, 0.15, 0.5), (0.85, 0.93, 1.0)


def paint_ears(frame: np.ndarray, head: Head, skin: np.ndarray, amount: float) -> None:
    """Paint pointed ears of the colour ``skin`` (3,), 0 to 255, onto a frame (H, W, 3) uint8, in place."""
    texture = _ear_texture() * np.append(skin, 1).astype(np.float32)
    outwards, down = np.meshgrid(EAR_BOX[:, 0], EAR_BOX[:, 1])
    for side, root in zip((-1, 1), head.pose.to_head(head.points[list(EAR_ROOTS)]), strict=True):
        sheet = root + EAR_OFFSET + outwards[..., None] * EAR_AXIS * [side, 1, 1] + down[..., None] * [0, EAR_HEIGHT, 0]
        # A real cheek is wider than the ellipsoid, so the face itself hides the ear as that turns away.
        turned_away = float(ramp(side * head.pose.view[0], (0.0, 0.2)))
        _paint_sheet(frame, head, texture, sheet, amount, turned_away)


def paint_jewellery(frame: np.ndarray, head: Head, skin: np.ndarray, amount: float) -> None:
    """Paint a tiara and sparkles onto a frame (H, W, 3) uint8, in place; a dim ``skin`` (3,) dims them."""
    along, down = np.meshgrid(np.linspace(TIARA_BOX[0, 0], TIARA_BOX[1, 0], 17), TIARA_BOX[:, 1])
    angle = along / TIARA_RADIUS
    depth = TIARA_RADIUS * (1 - np.cos(angle))
    sheet = TIARA_FRONT + np.dstack([TIARA_RADIUS * np.sin(angle), down + 0.3 * depth, depth])
    exposure = min(255.0, 160 + 0.6 * skin.max())
    light, halo = np.array([*[exposure] * 3, 1], np.float32), np.meshgrid(*SPARKLE_BOX.T, SPARKLE_DEPTH)
    _paint_sheet(frame, head, _sparkle_texture() * light, np.concatenate(halo, axis=2), amount, 1.0)
    _paint_sheet(frame, head, _tiara_texture() * light, sheet, amount)


def _paint_sheet(
    frame: np.ndarray, head: Head, texture: np.ndarray, sheet: np.ndarray, amount: float, behind: float = 0.0
) -> None:
    """Paint a texture that spans a grid of points (R, C, 3), from both sides, except where the skull hides it.

    Args:
        behind: in [0, 1], how much the face mesh hides it too.
    """
    pose, corners = head.pose, sheet.reshape(-1, 3)
    view = Viewport.around(pose.to_image(corners), frame.shape)
    if min(view.size) < 2:
        return
    index = np.arange(len(corners)).reshape(sheet.shape[:2])
    a, b, c, d = (part.ravel() for part in (index[:-1, :-1], index[:-1, 1:], index[1:, 1:], index[1:, :-1]))
    points, triangles = view.local(pose.to_image(corners)), np.concatenate([np.c_[a, b, c], np.c_[a, c, d]])
    triangles = np.where(signed_areas(points, triangles)[:, None] > 0, triangles, triangles[:, ::-1])
    width, height = (math.ceil(side * min(1.0, pose.scale / TEXELS)) for side in texture.shape[1::-1])
    texels = np.dstack(np.meshgrid(np.linspace(0, width - 1, sheet.shape[1]), np.linspace(0, height - 1, len(sheet))))
    # In the space in which the skull is a unit ball, a point is hidden if its ray to the camera passes through it.
    values = np.column_stack([texels.reshape(-1, 2), (corners - SKULL_CENTRE) / SKULL_RADII])
    maps = rasterise(points, triangles, view.size).interpolate(values, outside=-2)
    ray = -pose.view / SKULL_RADII / np.linalg.norm(pose.view / SKULL_RADII)
    nearest = maps[..., 2:] - (maps[..., 2:] @ ray).clip(max=0)[..., None] * ray
    visible = amount * ramp(np.linalg.norm(nearest, axis=2), (0.97, 1.03))
    visible *= 1 - behind * blur(silhouette(view.local(head.points), view.size), 0.015 * pose.scale)
    small = cv2.resize(texture, (width, height), interpolation=cv2.INTER_AREA)
    sprite = cv2.remap(small, np.ascontiguousarray(maps[..., :2]), None, cv2.INTER_LINEAR)  # type: ignore[call-overload]
    sprite = camera_blur(sprite * visible[..., None].astype(np.float32), 0.5, head.velocity)
    frame[view.slices] = np.rint(frame[view.slices] * (1 - sprite[..., 3:]) + sprite[..., :3]).clip(0, 255)


def _spline(box: np.ndarray, knots: list[tuple[float, float]]) -> np.ndarray:
    """Return points (60, 2) in texels of a smooth curve through knots in the coordinates of a texture's ``box``."""
    curve, _ = splprep(np.transpose(knots), s=0, k=min(3, len(knots) - 1))
    return (np.transpose(splev(np.linspace(0, 1, 60), curve)) - box[0]) * TEXELS


def _canvas(box: np.ndarray) -> np.ndarray:
    return np.zeros(np.rint((box[1] - box[0]) * TEXELS).astype(int)[::-1], np.uint8)


def _stroke(box: np.ndarray, knots: list[tuple[float, float]], width: float) -> np.ndarray:
    """Return the mask of a curve that is ``width`` eye distances wide."""
    curve = np.rint(_spline(box, knots)).astype(np.int32)
    return cv2.polylines(_canvas(box), [curve], False, 255, round(width * TEXELS), cv2.LINE_AA) / np.float32(255)


def _depth_inside(mask: np.ndarray) -> np.ndarray:
    return cv2.distanceTransform((mask > 0.5).astype(np.uint8), cv2.DIST_L2, cv2.DIST_MASK_PRECISE) / TEXELS


def _diffuse(height: np.ndarray) -> np.ndarray:
    """Return the shading in [0, 1] of a height map that is lit from the front and above."""
    slope_y, slope_x = np.gradient(blur(height, 2) * TEXELS)
    return ((0.85 + 0.5 * slope_y + 0.15 * slope_x) / np.sqrt(1 + slope_x**2 + slope_y**2)).clip(0, 1)


@cache
def _ear_texture() -> np.ndarray:
    """Draw an ear from a height map of helix, antihelix and concha; its colours are factors of the skin's."""
    upper = _spline(EAR_BOX, [(-0.15, -0.2), (0.1, -0.52), (0.5, -0.78), (0.95, -1.0), (1.35, -1.3)])
    lower = _spline(EAR_BOX, [(1.35, -1.3), (1.05, -0.65), (0.72, -0.08), (0.4, 0.34), (0.1, 0.62), (-0.18, 0.58)])
    alpha = fill_polygon(np.concatenate([upper, lower]), _canvas(EAR_BOX).shape)
    depth = _depth_inside(alpha)
    hollow = ramp(depth, (0.07, 0.15)) * blur(_stroke(EAR_BOX, [(0.2, 0.0), (0.5, -0.4), (1.2, -1.1)], 0.62), 12)
    ridge = blur(_stroke(EAR_BOX, [(0.15, 0.26), (0.42, -0.05), (0.52, -0.42), (0.9, -0.8)], 0.1), 9)
    concha = blur(_stroke(EAR_BOX, [(0.13, 0.08), (0.2, -0.08), (0.24, -0.24)], 0.2), 11)
    cavity = hollow * (1 - 0.9 * ridge) + 1.1 * concha
    height = np.sqrt(0.07**2 - (0.07 - depth.clip(max=0.07)) ** 2 + 1e-8) - 0.055 * cavity
    # Light that passes through skin is red, so cavities lose less of that channel.
    colour = (0.5 + 0.68 * _diffuse(height))[..., None] * np.exp(-cavity[..., None] * np.array([0.3, 0.46, 0.48]))
    alpha = alpha * ramp(
        np.linspace(EAR_BOX[0, 0], EAR_BOX[1, 0], alpha.shape[1]), (-0.18, -0.05)
    )  # blends into the cheek
    return (np.dstack([colour * [1.03, 0.97, 0.96], np.ones_like(alpha)]) * alpha[..., None]).astype(np.float32)


@cache
def _tiara_texture() -> np.ndarray:
    """Draw a golden band with seven arches, each of which holds a jewel and ends in a pearl."""
    gold = _stroke(TIARA_BOX, [(-1.15, 0.03), (1.15, 0.03)], 0.11)
    rubies, pearls = _canvas(TIARA_BOX), _canvas(TIARA_BOX)

    def jewel(canvas: np.ndarray, x: float, y: float, width: float, height: float) -> None:
        centre = (np.array([x, y]) - TIARA_BOX[0]) * TEXELS
        cv2.ellipse(canvas, (centre.tolist(), (width * TEXELS, height * TEXELS), 0), 255, -1, cv2.LINE_AA)

    for x in np.linspace(-0.96, 0.96, 7):
        height = 0.24 + 0.54 * np.exp(-abs(x) / 0.5)
        for side in (-1, 1):
            arch = [(x + side * 0.1, 0), (x + side * 0.17, -0.35 * height), (x + side * 0.05, -0.75 * height)]
            gold = np.maximum(gold, _stroke(TIARA_BOX, [*arch, (x, -height)], 0.045))
        jewel(rubies, x, -0.36 * height, 0.08 + 0.17 * height, 0.42 * height)
        jewel(pearls, x, -height - 0.03, 0.11, 0.11)
    for x in np.linspace(-1.08, 1.08, 19):
        jewel(pearls, x, 0.03, 0.065, 0.065)
    texture = np.zeros((*gold.shape, 4), np.float32)
    for mask, colour in ((gold, GOLD), (rubies / np.float32(255), RUBY), (pearls / np.float32(255), PEARL)):
        light = _diffuse(0.22 * np.sqrt(_depth_inside(mask)))[..., None]
        shaded = ((0.3 + 0.75 * light) * colour + 0.7 * light**30).clip(0, 1)
        texture += mask[..., None] * (np.dstack([shaded, np.ones_like(mask)]) - texture)
    return texture


@cache
def _sparkle_texture() -> np.ndarray:
    """Draw four-pointed stars in a ring around the head."""
    random, side = np.random.default_rng(0), 720
    axis, alpha = (
        np.linspace(SPARKLE_BOX[0, 0], SPARKLE_BOX[1, 0], side, dtype=np.float32),
        np.zeros((side, side), np.float32),
    )
    for number in range(SPARKLES):
        angle, radius = 2.4 * number, random.uniform(1.45, 2.1)  # the golden angle spreads them evenly
        size = 0.025 + 0.14 * random.random() ** 3
        x, y = np.abs(axis - radius * np.cos(angle)) / size, np.abs(axis[:, None] - radius * np.sin(angle)) / size
        alpha += (1.5 - np.sqrt(x) - np.sqrt(y)).clip(0) ** 2 * 2.5 + 0.3 * np.exp(-(x**2)) * np.exp(-(y**2))
    alpha = alpha.clip(0, 1)
    return np.dstack([alpha, alpha * (0.82 + 0.18 * alpha), alpha * (0.55 + 0.4 * alpha), alpha])
