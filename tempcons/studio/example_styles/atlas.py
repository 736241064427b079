"""What a style's examples have in common: their mean shape, and their skin and features in a frontal view.

Comparing it with the atlas of generated photos separates the style from what any face has.

Source: the shape-free appearance of Cootes, Edwards and Taylor, "Active Appearance Models", 1998.
"""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass

import cv2
import numpy as np

from tempcons.base.arrays import blur, masked_blur, resized_square
from tempcons.compositing.image_ops import disc, fill_holes, grown, ramp
from tempcons.compositing.style_layer.frame_filter import CROP_PX, luma
from tempcons.editing.styles.portrait import GRID, AlignedPortrait
from tempcons.faces import mesh
from tempcons.faces.raster import fill_polygon, silhouette
from tempcons.faces.template import load_template
from tempcons.studio.example_styles.example_hair import FEATURE_PX, hair_on_face
from tempcons.studio.example_styles.head_warp import HeadWarp, with_rings

# The scale of the frontal view, and the position of the head's origin in it, in px.
EYE_DISTANCE_PX = 118.0
ORIGIN = np.array([(CROP_PX - 1) / 2, 240.0, 0.0])
# Detail finer than this blur in px comes from the most typical example, because averaging blurs it.
DETAIL_SIGMA = 7.0
SEGMENTATION_PX = 256
# The segmentation has leaked if it takes more than this fraction of the face's surroundings above the chin. Line
# drawings reach 0.7, and other portraits 0.15.
MAX_LEAK = 0.5
SAME_LIGHT = 0.05  # examples share their light if the standard deviation of their log skin tones is below about this
BLACK_LEVEL = 0.03  # added to colours before taking the logarithm, to keep black finite
CAST_SIGMA = 24.0  # changes of hue that survive this blur in px are taken for coloured light


@dataclass(frozen=True)
class Atlas:
    """A face in the frontal view. Colours are logarithms, see :func:`to_log`."""

    shape: np.ndarray  # (468, 3) in head coordinates
    texture: np.ndarray  # (CROP_PX, CROP_PX, 3) relative to the skin tone
    skin: np.ndarray  # (CROP_PX, CROP_PX) in [0, 1]: the face, forehead and ears
    tones: np.ndarray  # (N, 3) skin tone of each portrait
    # (CROP_PX, CROP_PX) in [0, 1]: where the texture is unknown, as hair covers both sides of the face
    occluded: np.ndarray | None = None

    @property
    def points(self) -> np.ndarray:
        """The mesh with its rings, in pixels of the texture."""
        return _frontal(self.shape)


def to_log(image: np.ndarray) -> np.ndarray:
    """Convert colours in [0, 1] to logarithms, in which light and skin tone are offsets."""
    return np.log(image.clip(0) + BLACK_LEVEL)


def from_log(values: np.ndarray) -> np.ndarray:
    """Invert :func:`to_log`."""
    return (np.exp(values) - BLACK_LEVEL).clip(0, 1)


def skin_tone(values: np.ndarray, points: np.ndarray) -> np.ndarray:
    """Return the median (3,) of an image (H, W, 3) over cheeks and nose."""
    across, height, _ = load_template().shape.T
    cheeks = silhouette(points[: mesh.POINTS][(abs(across) < 0.85) & (abs(height - 0.45) < 0.3)], GRID)
    return np.median(values[cheeks >= cheeks.max()][::7], axis=0)


def mean_atlas(
    portraits: Iterable[AlignedPortrait], left_out: Callable[[AlignedPortrait], np.ndarray] | None = None
) -> Atlas:
    """Average portraits and their mirror images. They are read twice.

    Args:
        left_out: returns a bool mask (CROP_PX, CROP_PX) of what doesn't count in a portrait.
    """
    shape = np.mean([portrait.shape for portrait in portraits], axis=0)
    shape = (shape + shape[load_template().mirror] * [-1, 1, 1]) / 2
    total = np.zeros((*GRID, 3), np.float32)
    weight = np.zeros(GRID, np.float32)
    tones = []
    for portrait, warp, texture, tone in _frontal_views(portraits, shape):
        masks = portrait.masks
        visible = (masks.face + masks.skin) * (1 if left_out is None else ~left_out(portrait))
        skin = warp.covered * warp(visible).clip(0.01, 1)
        total += skin[..., None] * texture
        weight += skin
        tones.append(tone)
    total = total + total[:, ::-1]
    weight = weight + weight[:, ::-1]
    return Atlas(shape, total / (weight[..., None] + 1e-6), weight / (2 * len(tones)), np.array(tones))


def sharp_atlas(examples: Iterable[AlignedPortrait]) -> Atlas:
    """Return the mean of the examples, with the detail and the outline of the most typical one, without their hair."""
    mean = mean_atlas(examples, hair_on_face)
    views = _frontal_views(examples, mean.shape)
    typical, warp, texture, _ = max(views, key=lambda view: _typicality(view[0], view[2], mean))
    skin = warp.covered * warp(segment_skin(typical)).clip(0, 1)
    face = silhouette(mean.points[: mesh.POINTS], GRID)
    hair = face * warp(blur(hair_on_face(typical).astype(np.float32), 2.0)).clip(0, 1)
    texture = _mirrored_into(texture, (hair - hair[:, ::-1]).clip(0), skin * face * (1 - hair))
    occluded = ramp(np.minimum(hair, hair[:, ::-1]), (0.0, 0.5))
    skin += hair * (np.maximum(skin, hair)[:, ::-1] - skin)
    known = skin * (1 - occluded)
    texture += masked_blur(mean.texture - texture, known * face, DETAIL_SIGMA) * blur(face, DETAIL_SIGMA)[..., None]
    # Coloured light averages out over different examples, but not over one picture or the frames of one clip.
    same_light = float(np.exp(-np.square(mean.tones.std(0).mean() / SAME_LIGHT)))
    # Leave out the lips: taking their red hue off the skin around them would turn it cyan.
    lips = grown(fill_polygon(mean.points[mesh.OUTER_LIPS], GRID) > 0.5, FEATURE_PX)
    texture -= same_light * masked_blur(texture - luma(texture)[..., None], known * face * ~lips, CAST_SIGMA)
    # Next to the face, the side that is turned to the camera stands for both.
    is_far = (np.arange(CROP_PX) > ORIGIN[0]) == (load_template().pose_of(typical.points).view[0] > 0)
    far = blur((1 - face) * is_far, 3.0)
    texture = cv2.blendLinear(texture[:, ::-1], texture, far, 1 - far)
    skin = cv2.blendLinear(skin[:, ::-1], skin, far, 1 - far)
    teeth = cv2.dilate(fill_polygon(mean.points[mesh.INNER_LIPS], GRID), disc(7))
    texture = fill_holes(texture, cv2.erode(skin * (1 - occluded), disc(3)) * (1 - teeth))
    return Atlas(mean.shape, texture, skin, mean.tones, occluded)


def segment_skin(portrait: AlignedPortrait) -> np.ndarray:
    """Return a mask (CROP_PX, CROP_PX) of the face and the skin that is connected to it.

    The parser knows only human proportions, so it merely starts a segmentation by colour.

    Source: Rother, Kolmogorov and Blake, "GrabCut", 2004.
    """
    size = SEGMENTATION_PX
    masks = portrait.masks
    points = portrait.points * size / CROP_PX
    features = silhouette(points[load_template().shape[:, 1] > -0.5], (size, size))
    likely = resized_square(masks.face + masks.skin, size)[..., 0] > 0.3
    labels = np.where(likely, cv2.GC_PR_FGD, cv2.GC_PR_BGD).astype(np.uint8)
    head = silhouette(with_rings(points), (size, size)) >= 0.5
    labels[~head] = cv2.GC_BGD
    labels[0] = cv2.GC_BGD
    labels[size // 2, size // 2] = cv2.GC_FGD  # neither class may be empty
    cv2.setRNGSeed(0)
    models = np.zeros((1, 65)), np.zeros((1, 65))
    cv2.grabCut(resized_square(portrait.pixels, size), labels, (0, 0, 0, 0), *models, 3, cv2.GC_INIT_WITH_MASK)
    surroundings = head & ~likely
    surroundings[max(round(points.item(mesh.CHIN, 1)), 0) :] = False
    if np.count_nonzero(labels[surroundings] % 2) > MAX_LEAK * surroundings.sum():
        # In a line drawing, skin, hair and background are all paper, and the hair would be taken for ears.
        labels = (likely & head).astype(np.uint8)
    skin = cv2.morphologyEx(labels % 2 | (cv2.erode(features, disc(7)) > 0.5), cv2.MORPH_CLOSE, disc(5))
    outline = max(cv2.findContours(skin, cv2.RETR_EXTERNAL, cv2.CHAIN_APPROX_NONE)[0], key=cv2.contourArea)
    return blur(fill_polygon((outline[:, 0] + 0.5) * CROP_PX / size - 0.5, GRID), 1.2)


def _mirrored_into(texture: np.ndarray, hole: np.ndarray, known: np.ndarray) -> np.ndarray:
    """Fill a hole (H, W) of a frontal texture (H, W, 3) from the other side, in the light of what is ``known``."""
    mirrored = texture[:, ::-1]
    both = known * known[:, ::-1]
    light = blur(fill_holes(texture - mirrored, both), 2 * DETAIL_SIGMA)
    return texture + ramp(hole, (0.0, 0.7))[..., None] * (mirrored + light - texture)


def _frontal(shape: np.ndarray) -> np.ndarray:
    return with_rings(EYE_DISTANCE_PX * shape + ORIGIN)


def _frontal_views(
    portraits: Iterable[AlignedPortrait], shape: np.ndarray
) -> Iterator[tuple[AlignedPortrait, HeadWarp, np.ndarray, np.ndarray]]:
    """Yield each portrait, its warp to the frontal view, its texture there, and its skin tone."""
    for portrait in portraits:
        warp = HeadWarp(with_rings(portrait.points), _frontal(shape))
        values = to_log(portrait.image)
        tone = skin_tone(values, portrait.points)
        yield portrait, warp, warp(values - tone), tone


def _typicality(portrait: AlignedPortrait, texture: np.ndarray, mean: Atlas) -> float:
    """Return how close an example's features are to the mean's, with a bonus for a sharp and frontal one."""
    face = mean.skin >= min(0.7, mean.skin.max())
    example = luma(texture)
    average = luma(mean.texture)
    bands = [(blur(image, 1.5) - blur(image, 2 * DETAIL_SIGMA))[face] for image in (example, average)]
    sharpness = (example - blur(example, 1.0))[face].std() / (bands[0].std() + 1e-6)
    distance = (bands[0] - bands[1]).std() / (bands[1].std() + 1e-6)
    return float(2 * sharpness - distance - 0.5 * abs(load_template().pose_of(portrait.points).view[0]))
