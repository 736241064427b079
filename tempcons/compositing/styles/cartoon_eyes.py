"""The eyes and brows of an animated character, rendered at the frame's resolution.

The generator renders an eye with 30 px, which looks soft once it is enlarged. Here each eye is a shaded ball behind two
lids. Its gaze, its colour and how far it is open are the person's own. Lengths are eye distances.
"""

from typing import NamedTuple

import numpy as np

from tempcons.compositing.eye_colour import iris_centre
from tempcons.compositing.image_ops import blur, gray, pixel_grid, ramp
from tempcons.compositing.smooth_skin import BROWS
from tempcons.compositing.viewport import Viewport, camera_blur
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.raster import fill_polygon, silhouette

OPENING_RAMP = 0.022, 0.041  # of :func:`mesh.opening`, from shut to wide open; the mesh leaves a slit between shut lids
WIDTH = 1.12  # relative to the distance between the mesh's corners of the eye
IRIS, PUPIL = 0.64, 0.52  # radii, relative to the eye's half width and to the iris
MAX_GAZE, SQUINT = 0.4, 0.1  # offsets of the iris in half widths; characters look slightly inwards
TURNED_AWAY = 0.62, 0.78  # sines of the yaw over which the far eye fades out
LASHES_PER_UNIT = 5  # single lashes along half an eye
CREASE, WATERLINE = np.array([0.86, 0.76, 0.76]), np.array([0.95, 0.68, 0.66])  # factors of the skin's colour
SCLERA_SHADE, IRIS_SATURATION = np.array([0.255, 0.315, 0.3]), 1.4  # light lost at the ball's edge; relative to the own
LASH_COLOUR = np.array([30, 18, 16], np.float32)


class EyeStyle(NamedTuple):
    """The design of a pair of eyes; lengths are relative to an eye's half width."""

    upper: float  # height of the upper lid's arc
    lower: float  # depth of the lower lid's arc
    lashes: float  # thickness of the line along the upper lid
    wing: float  # length of that line beyond the outer corner
    shadow: tuple[float, float, float]  # factors of the lid's colour
    brow: float  # thickness of a brow, relative to the mesh's


class EyeAppearance(NamedTuple):
    """What is measured of one eye before the face is reshaped. Colours are (3,) from 0 to 255."""

    gaze: float  # horizontal offset of the iris, in half widths
    iris: np.ndarray
    skin: np.ndarray
    brow: np.ndarray
    openness: float  # in [0, 1]


def measure_eyes(frame: np.ndarray, head: Head) -> list[EyeAppearance] | None:
    """Measure the left and the right eye in a frame (H, W, 3) uint8; None if they are outside it."""
    scale, eyes = head.pose.scale, []
    view = Viewport.around(
        head.points[[*BROWS[0], *BROWS[1], *mesh.LEFT_EYE, *mesh.RIGHT_EYE]], frame.shape, 0.3 * scale
    )
    if min(view.size) < 4:
        return None
    image, points = frame[view.slices].astype(np.float32), view.local(head.points)
    brightness, grid = gray(image) + 4, pixel_grid(view.size)

    def mean(values: np.ndarray, weights: np.ndarray) -> np.ndarray:
        return np.average(values, (0, 1), weights + 1e-9 * weights.max() + 1e-30).astype(np.float32)

    for eye, brow in zip((mesh.LEFT_EYE, mesh.RIGHT_EYE), BROWS, strict=True):
        inside, hairs = (fill_polygon(points[contour], view.size) for contour in (eye, brow))
        corners = points[eye[[0, 8]], :2]
        across = np.diff(corners[corners[:, 0].argsort()], axis=0)[0] / 2
        centre = iris_centre(brightness, points[eye], scale)
        gaze = float((centre - corners.mean(0)) @ across / (across @ across + 1e-6))
        ring = np.exp(-((np.linalg.norm(grid - centre, axis=2) / scale - 0.07) ** 2) / 0.03**2)
        around = blur(inside, 0.13 * scale) * (1 - ramp(blur(inside + hairs, 0.04 * scale), (0.02, 0.2)))
        iris, skin = mean(image, inside * ring / brightness**2), mean(image, around * brightness**2)
        openness = float(ramp(mesh.opening(head.points, eye), OPENING_RAMP))
        eyes.append(EyeAppearance(gaze, iris, skin, mean(image, hairs / brightness**3), openness))
    # Both eyes share what is noisy in one.
    left, right = eyes
    gaze, iris = (left.gaze + right.gaze) / 2, (left.iris + right.iris) / 2
    return [eye._replace(gaze=gaze, iris=iris, openness=(left.openness + right.openness) / 2) for eye in eyes]


def paint_eyes(
    frame: np.ndarray, head: Head, points: np.ndarray, eyes: list[EyeAppearance], style: EyeStyle, visible: np.ndarray
) -> None:
    """Paint brows and eyes onto a reshaped frame (H, W, 3) uint8, in place.

    Args:
        points: (468, 3) the reshaped mesh.
        visible: (H, W) uint8, the opacity: 0 where hair, glasses or an object are in front of the face.
    """
    for side, contour, brow, eye in zip((-1, 1), (mesh.LEFT_EYE, mesh.RIGHT_EYE), BROWS, eyes, strict=True):
        view = Viewport.around(points[[*contour, *brow]], frame.shape, 0.4 * head.pose.scale)
        if min(view.size) < 4:
            continue
        before, local = frame[view.slices].astype(np.float32), view.local(points)
        image = _draw_brow(before, local[brow, :2], eye, style, head.pose.scale)
        image = _draw_eye(image, local[contour, :2], head, eye, style, side)
        opacity = visible[view.slices] / np.float32(255) * blur(silhouette(local, view.size), 0.02 * head.pose.scale)
        opacity *= 1 - ramp(side * head.pose.view[0], TURNED_AWAY)
        change = camera_blur(opacity[..., None] * (image - before), 0, head.velocity)
        frame[view.slices] = np.rint(before + change).clip(0, 255)


def _mix(image: np.ndarray, colour: np.ndarray | float, mask: np.ndarray) -> np.ndarray:
    return (image + mask[..., None] * (colour - image)).astype(np.float32)


def _draw_brow(image: np.ndarray, contour: np.ndarray, eye: EyeAppearance, style: EyeStyle, scale: float) -> np.ndarray:
    """Draw a solid, tapered brow along the middle of its contour (10, 2), which starts at the outer end."""
    upper, lower = contour[:5], contour[:4:-1]
    along = np.linspace(0, 1, 40)
    middle, across = (
        np.vander(along, 4) @ np.polyfit(np.linspace(0, 1, 5), values, 3)
        for values in ((upper + lower) / 2, (lower - upper) / 2)
    )
    thickness = style.brow * (0.25 + 0.9 * along**0.6) * np.sqrt(1 - (2 * along - 1) ** 16)
    offsets = thickness[:, None] * across.mean(0)
    outline = fill_polygon(np.vstack([middle - offsets, (middle + offsets)[::-1]]), image.shape[:2])
    relief = blur(outline, 0.025 * scale)
    light = 0.8 + 1.2 * (relief - np.roll(relief, max(round(0.02 * scale), 1), axis=0)) + 0.25 * relief
    colour = np.minimum(eye.brow, 0.5 * eye.skin) * np.array([0.9, 0.8, 0.75])
    return _mix(image, light[..., None] * colour, 0.95 * blur(outline, 0.004 * scale + 0.3))


def _draw_eye(
    image: np.ndarray, contour: np.ndarray, head: Head, eye: EyeAppearance, style: EyeStyle, side: int
) -> np.ndarray:
    """Draw socket, lids and ball around an eye's contour (16, 2); ``side`` is -1 for the image's left."""
    down = head.pose.rotation[:2, 1] / np.linalg.norm(head.pose.rotation[:2, 1])
    right, centre = np.array([down[1], -down[0]]), contour.mean(0)
    half_width = max(WIDTH * np.ptp(contour @ right) / 2, 1.0)
    radius = max(half_width, 0.3 * head.pose.scale)  # a turned eye is narrower, but its ball isn't
    grid = pixel_grid(image.shape) - centre
    x, y = (grid @ right / half_width).astype(np.float32), (grid @ down / radius).astype(np.float32)
    pixel, outwards = 1 / radius, side * x
    arc, corners = (1 - x**2).clip(0), 0.16 - 0.1 * outwards.clip(-1, 1)  # the outer corner is higher
    top, bottom = corners - style.upper * arc**0.6, corners + style.lower * arc**0.7
    lid_edge = bottom + eye.openness * (top - bottom)

    image = _draw_lid(image, x, y, eye.skin, style)
    waterline = _within(0.06 * arc**0.3 - np.abs(y - bottom), pixel)
    image = _mix(image, eye.skin * WATERLINE, waterline * (arc > 0))
    iris_x = (x - MAX_GAZE * np.tanh(eye.gaze / MAX_GAZE) + side * SQUINT) * np.sqrt(half_width / radius)
    ball = _render_ball(x, y, iris_x, y - lid_edge, eye, pixel)
    image = _mix(image, ball, _within(y - lid_edge, pixel) * _within(bottom - y, pixel) * (arc > 0))
    return _mix(image, LASH_COLOUR, _lash_mask(outwards, lid_edge - y, style, pixel))


def _within(distance: np.ndarray, pixel: float) -> np.ndarray:
    """Return the anti-aliased mask of a signed distance, given the size of a pixel in its unit."""
    return ramp(distance, (-pixel, pixel))


def _draw_lid(image: np.ndarray, x: np.ndarray, y: np.ndarray, skin: np.ndarray, style: EyeStyle) -> np.ndarray:
    """Cover the eye with a dome of skin under a crease. Here and below, ``x`` and ``y`` are in its half widths."""
    middle, height = 0.1 - (style.upper - style.lower) / 2, 0.2 + (style.upper + style.lower) / 2
    socket = np.hypot(x / 1.12, (y - middle) / height)
    crease = np.exp(-(((socket - 1) / 0.16) ** 2)) * (y < 0.1) * (1 - x**2).clip(0) ** 0.3
    sheen = np.exp(-((x + 0.2) ** 2 + (y + 0.3) ** 2) / 0.2)
    lid = skin * (0.72 + 0.3 * np.sqrt((1 - socket**2).clip(0)) + 0.12 * sheen)[..., None]
    lid = _mix(lid, lid * style.shadow, 1 - ramp(y, (0.05, 0.45)))
    return _mix(_mix(image, image * CREASE, crease), lid, 1 - ramp(socket, (0.9, 1.08)))


def _render_ball(
    x: np.ndarray, y: np.ndarray, iris_x: np.ndarray, below_lid: np.ndarray, eye: EyeAppearance, pixel: float
) -> np.ndarray:
    """Render sclera, iris, pupil, the lid's shadow and two glints; ``iris_x`` is 0 in the pupil."""
    white = min(250.0, 1.25 * float(eye.skin.max()) + 45)
    ball = white * (1 - (x**2 + 0.8 * y**2).clip(0, 1)[..., None] * SCLERA_SHADE)
    u, v = iris_x / IRIS, (y - 0.02) / IRIS
    distance, angle = np.hypot(u, v), np.arctan2(v, u)
    tint = (1 + IRIS_SATURATION * ((eye.iris + 4) / (eye.iris.mean() + 4) - 1)).clip(0.3, 1.9)
    fibres = 1 + 0.1 * np.sin(23 * angle) * np.sin(9 * angle + 1)
    # The cornea focuses the light on the iris' lower half; its rim is dark.
    glow = (0.75 + 0.85 * (v * distance).clip(-0.4, 1)) * fibres * (1 - 0.8 * ramp(distance, (0.72, 1.0)))
    iris = tint * (0.2 * white + 0.55 * eye.iris.mean()) * glow[..., None]
    ball = _mix(_mix(ball, iris, _within(IRIS * (1 - distance), pixel)), 8.0, _within(PUPIL - distance, 0.05))
    ball *= (1 - 0.6 * np.exp(-below_lid.clip(0) / 0.17))[..., None]
    ball = _mix(ball, max(white, 220.0), _within(IRIS * (0.19 - np.hypot(u + 0.33, v + 0.3)), pixel))
    return _mix(ball, white, 0.35 * _within(0.13 - np.hypot(u - 0.4, v - 0.42), 0.06))


def _lash_mask(outwards: np.ndarray, above_lid: np.ndarray, style: EyeStyle, pixel: float) -> np.ndarray:
    """Return the mask of the line along the upper lid, its wing, and single lashes that curve outwards."""
    thickness = style.lashes * (0.75 + 0.45 * outwards.clip(-1, 1))
    wing = ((outwards - 0.8) / (0.2 + style.wing)).clip(0, 1)
    height = above_lid - 0.5 * thickness - 1.1 * style.wing * wing**1.5
    line = _within(0.6 * thickness * (1 - wing**2) - np.abs(height), pixel) * ramp(outwards, (-1.05, -0.85))
    root = outwards - 0.8 * height.clip(0) ** 0.7
    length = (1 - 2 * np.abs(root * LASHES_PER_UNIT % 1 - 0.5)) ** 2 * style.wing * ramp(root, (-0.4, 0.5))
    return np.maximum(line, _within(length - height - pixel, pixel) * (height > 0)) * (wing < 1)
