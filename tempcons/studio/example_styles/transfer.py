"""Training targets: a generated person with the proportions and the features of a style's examples.

The style's atlas is warped onto the person, and multiplied by the ratio of the person to the mean photo. That ratio
holds their skin tone, light, wrinkles, beard and glasses. Lids, gaze and lips follow the person's.

Sources: Shashua and Riklin-Raviv, "The Quotient Image", 2001; training a network on such transfers follows Futschik et
al., "Real-Time Patch-Based Stylization of Portraits Using Generative Adversarial Network", 2019.
"""

import cv2
import numpy as np

from tempcons.base.arrays import blur, masked_blur, pixel_grid
from tempcons.compositing.image_ops import disc, fill_holes, ramp
from tempcons.compositing.style_layer.frame_filter import LUMA, luma
from tempcons.editing.styles.portrait import GRID, AlignedPortrait
from tempcons.faces import mesh
from tempcons.faces.raster import fill_contours, fill_polygon, silhouette
from tempcons.faces.template import load_template
from tempcons.studio.example_styles.atlas import ORIGIN, Atlas, from_log, skin_tone, to_log
from tempcons.studio.example_styles.head_warp import HeadWarp, with_rings

EYES = mesh.LEFT_EYE, mesh.RIGHT_EYE
NATURAL_DEVIATIONS = 2.5  # a skin colour within this many standard deviations of the photos' mean counts as natural
# The eyes' brightness follows the skin's with this exponent, because the skin's is partly light and partly pigment.
EYE_EXPOSURE = 0.4
MOUTH_RAMP = 0.05, 0.6  # eye distances from the lips, over which the style's proportions set in
LIGHT_SIGMA = 14.0  # the blur in px that separates a person's lighting from their detail
PROTRUSION_PX = 45  # skin that lies this far beside the face in the atlas sticks out further than human ears
OWN_CONTRAST = 0.25  # the person's detail gives way to the style's below this contrast, in log colours


def transfer_style(person: AlignedPortrait, style: Atlas, photo: Atlas, is_blinking: bool) -> np.ndarray:
    """Return a person in a style, (CROP_PX, CROP_PX, 3) float32 in [0, 1].

    Args:
        person: a photo with the style's frame filter.
        style: the atlas of the examples.
        photo: the mean of such photos.
    """
    before = with_rings(person.points)
    after = with_rings(restyle_mesh(person, style, photo))
    outer_ring = slice(-len(mesh.OUTLINE), None)
    before[outer_ring] = after[outer_ring]
    reshape = HeadWarp(before, after)
    from_style = HeadWarp(style.points, after)
    source = reshape(to_log(person.image))
    masks = person.masks
    mean_photo = HeadWarp(photo.points, after)(photo.texture)
    eyes = fill_contours(after, EYES, GRID)
    mouth = fill_contours(after, [mesh.INNER_LIPS], GRID)
    _follow_gaze(from_style, source, after)
    texture = from_style(style.texture)
    tone = skin_tone(source, after)

    face = silhouette(after[: mesh.POINTS], GRID)
    skin = ramp(reshape(masks.face + masks.skin + masks.glasses), (0.3, 0.7))
    around_eyes = blur(cv2.dilate(eyes, disc(21)), 4.0)
    ratio = source - mean_photo - tone
    light = masked_blur(ratio, face * skin * (1 - around_eyes) * (1 - mouth), LIGHT_SIGMA)
    light *= ramp(blur(face, LIGHT_SIGMA), (0.0, 0.5))[..., None]
    detail = ratio - light
    energy = blur(luma(detail) ** 2, 3.0)
    rims = ramp(cv2.dilate(reshape(masks.glasses), disc(7)), (0.1, 0.4))
    kept = np.maximum((0.3 + 0.7 * energy / (energy + OWN_CONTRAST**2)) * (1 - around_eyes), rims)
    styled = texture + tone + skin_cast(style, photo) + light + (kept * blur(face, 3.0))[..., None] * detail
    if is_blinking:
        lids = source + masked_blur(styled - source, 1 - around_eyes, 8.0)
        styled = _blend(styled, lids, ramp(around_eyes, (0.0, 0.7)))
    else:
        style_tone = style.tones.mean(0)
        styled = _blend(styled, texture + style_tone + EYE_EXPOSURE * (tone - style_tone) @ LUMA, blur(eyes, 2.0))
    if style.occluded is not None and style.occluded.any():
        # Where the examples show only hair, the person keeps their brows and skin, in the colour of the rest.
        unknown = from_style(style.occluded).clip(0, 1)
        occluded = ramp(blur(unknown, 6.0), (0.05, 0.8))
        occluded += around_eyes * (unknown - occluded)  # the soft border must not fade the style's eyes
        styled = _blend(styled, source + skin_tone(styled - source, after), occluded)
    styled = _blend(styled, source, blur(cv2.dilate(mouth, disc(5)), 1.5))

    # Within the face, the person's hair stays in front. Beyond it, the examples' skin shows where photos have none.
    examples_skin = from_style(style.skin).clip(0, 1) * cv2.erode(from_style.covered, disc(9))
    inner = ramp(blur(face, 8.0), (0.3, 0.95)) * blur(skin, 2.0) * ramp(blur(examples_skin, 8.0), (0.3, 0.95))
    outer = from_style(_protrusions(style)).clip(0, 1)
    if outer.any():  # the person's own ears would show behind the new ones
        any_skin = blur(cv2.dilate(np.maximum(skin, face), disc(11)), 2.0).clip(0, 1)
        near_ears = ramp(blur(outer, 8.0), (0.0, 0.4)) * (1 - blur(face, 2.0))
        source = _blend(source, fill_holes(source, 1 - any_skin), near_ears)
    return from_log(_blend(source, styled, (inner + outer * examples_skin).clip(0, 1)))


def restyle_mesh(person: AlignedPortrait, style: Atlas, photo: Atlas) -> np.ndarray:
    """Return a person's mesh (468, 3) with the style's proportions. The mouth stays, and with it the speech."""
    offsets = style.shape - photo.shape
    shape = load_template().shape
    distance = np.linalg.norm(shape[:, None, :2] - shape[mesh.INNER_LIPS, :2], axis=2).min(1, keepdims=True)
    offsets *= ramp(distance, MOUTH_RAMP)
    return load_template().pose_of(person.points).to_image(person.shape + offsets)


def skin_cast(style: Atlas, photo: Atlas) -> np.ndarray:
    """Return the part (3,) of the examples' skin colour that no real skin has, such as blue, at equal brightness."""
    examples = style.tones - (style.tones @ LUMA)[:, None]
    photos = photo.tones - (photo.tones @ LUMA)[:, None]
    difference = examples.mean(0) - photos.mean(0)
    distance = np.sqrt(difference @ np.linalg.solve(np.cov(photos.T, bias=True) + 1e-5 * np.eye(3), difference))
    return (difference * (1 - NATURAL_DEVIATIONS / max(distance, NATURAL_DEVIATIONS))).astype(np.float32)


def _protrusions(style: Atlas) -> np.ndarray:
    """Return a mask of the atlas around whatever sticks out further from the face than a person's ears."""
    half_width = np.ptp(style.points[: mesh.POINTS, 0]) / 2
    beside = (style.skin > 0.5) & (abs(np.arange(GRID[1]) - ORIGIN[0]) > half_width + PROTRUSION_PX)
    beside[round(style.points.item(mesh.CHIN, 1)) :] = False  # shoulders
    solid = cv2.morphologyEx(beside.astype(np.uint8), cv2.MORPH_OPEN, disc(11))
    distance = cv2.distanceTransform(1 - solid, cv2.DIST_L2, 5).clip(0, GRID[1])
    return 1 - ramp(distance, (1.4 * PROTRUSION_PX, 2 * PROTRUSION_PX))


def _follow_gaze(warp: HeadWarp, source: np.ndarray, points: np.ndarray) -> None:
    """Shift the middle of each eye in a warp as far as the person's irises, the darkest parts, are off centre."""
    x = pixel_grid(GRID)[..., 0]
    brightness = luma(source)
    shifts = []
    for eye in EYES:
        inside = cv2.erode(fill_polygon(points[eye], GRID), disc(3)) > 0.5
        if inside.any():
            is_dark = brightness <= np.median(brightness[inside])
            shifts.append(x[inside & is_dark].mean() - x[inside].mean())
    if shifts:
        warp.positions[..., 0] -= np.mean(shifts) * ramp(blur(fill_contours(points, EYES, GRID), 4.0), (0.1, 0.7))


def _blend(below: np.ndarray, above: np.ndarray, opacity: np.ndarray) -> np.ndarray:
    return below + opacity[..., None] * (above - below)
