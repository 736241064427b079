"""Training samples of the head parser: portraits and frames with pasted hands, objects, hair and glasses.

Images are (S, S, 3) float32 in [0, 1], masks (S, S) float32 in [0, 1], with S = 128.
"""

from dataclasses import dataclass
from functools import cached_property

import cv2
import numpy as np
from numpy.random import Generator

from experiments.weights.parser.frames import LabelledFrames
from experiments.weights.parser.labels import Portraits
from experiments.weights.parser.network import CLASSES
from experiments.weights.parser.shapes import (
    X,
    Y,
    blur,
    cloth_image,
    loose_locks,
    object_image,
    object_mask,
    place_cutout,
    random_glasses,
    random_similarity,
    random_warp,
    scene_image,
    smooth_noise,
    torso_mask,
    unit_vector,
)
from tempcons.faces import mesh
from tempcons.faces.crop import source_to_crop
from tempcons.faces.mesh_tracking import head_quad, map_mesh
from tempcons.faces.raster import fill_polygon, silhouette
from tempcons.faces.template import load_template
from tempcons.networks.head_parser_lite import SIZE

CHEEKS = [50, 280, 151]  # mesh points on plain skin
NEAR_FACE = np.ones((17, 17), np.uint8)  # farther from the face, an object can't be told from the background

WIDE_ZOOMS = 0.5, 0.68  # of the portrait in a wide crop (:mod:`tempcons.faces.masks.wide_crop`)
FACE, HAIR, OCCLUDER, GLASSES, SKIN, HEADWEAR, BACKGROUND = range(len(CLASSES))


@dataclass(frozen=True)
class Sources:
    """The labelled pictures that samples are made of."""

    portraits: Portraits
    frames: LabelledFrames

    @cached_property
    def cutouts(self) -> dict[str, list[np.ndarray]]:
        """The frames' real occluders (h, w, 4) in [0, 1], under "hand" and "object"."""
        cutouts: dict[str, list[np.ndarray]] = {"hand": [], "object": []}
        for image, masks in zip(self.frames.images, self.frames.masks > 127, strict=True):
            for kind, parts in cutouts.items():
                mask = masks[..., OCCLUDER] & (masks[..., SKIN] == (kind == "hand"))
                _, labels, boxes, _ = cv2.connectedComponentsWithStats(mask.view(np.uint8))
                for label, (left, top, width, height, area) in enumerate(boxes[1:], 1):
                    if area > 500:  # a margin ends the cut-out, unless it reaches the picture's edge
                        whole = np.dstack([image / np.float32(255), labels == label])
                        parts.append(whole[max(top - 6, 0) : top + height + 6, max(left - 6, 0) : left + width + 6])
        return cutouts


@dataclass
class Sample:
    """An image, masks (S, S, C) in the order of the parser's classes, their loss weights, and the mesh (468, 3)."""

    image: np.ndarray
    masks: np.ndarray
    weights: np.ndarray
    points: np.ndarray

    @cached_property
    def skin(self) -> np.ndarray:
        """The colour (3,) of the person's skin."""
        return np.median([self.image[y, x] for x, y in self.points[CHEEKS, :2].clip(0, SIZE - 1).astype(int)], axis=0)

    def cover(self, random: Generator, colours: np.ndarray, mask: np.ndarray, *labels: int) -> None:
        """Paste something that belongs to the classes ``labels``, with its shadow."""
        mask = blur(mask.astype(np.float32), random.choice([0.4, 0.5, 0.7, 1.2]))[..., None]
        shadow = np.roll(blur(mask, 3), tuple(random.integers(-2, 5, 2)), (0, 1))[..., None] * random.uniform(0, 0.4)
        colours = colours * (1 + random.uniform(0, 0.05) * smooth_noise(random, random.integers(30, 90)))[..., None]
        self.image[:] = self.image * ((1 - shadow) * (1 - mask)) + colours * mask
        self.masks += mask * (np.isin(range(len(CLASSES)), labels).astype(np.float32) - self.masks)
        self.weights += mask * (1 - self.weights)


def augment_lighting(image: np.ndarray, random: Generator) -> np.ndarray:
    """Apply random shadows, colour casts, exposure, desaturation, motion blur, defocus and noise."""
    shadow = smooth_noise(random, 3) * float(random.choice([1, 1, 6]))
    image = image * np.exp(random.uniform(0, 0.5) * np.tanh(shadow))[..., None]
    image = image * np.exp(random.normal(0, random.choice([0.03, 0.05, 0.1, 0.3]), 3)).astype(np.float32)
    image = image.clip(0, 1) ** np.float32(np.exp(random.normal(0.1, 0.25))) * np.float32(random.uniform(0.55, 1.3))
    grey = (image @ np.full(3, 1 / 3, np.float32))[..., None]
    image = grey + (image - grey) * np.float32(0 if random.random() < 0.12 else random.uniform(0.6, 1.3))
    if random.random() < 0.15:
        kernel = np.zeros((13, 13), np.float32)
        blur_vector = random.uniform(1, 6) * unit_vector(random.normal(0, 0.7))
        cv2.line(kernel, tuple(np.rint(6 - blur_vector).astype(int)), tuple(np.rint(6 + blur_vector).astype(int)), 1)
        image = cv2.filter2D(image, -1, kernel / kernel.sum())
    if random.random() < 0.12:
        image = blur(image, random.uniform(0.4, 1.6))
    return (image + np.float32(random.uniform(0, 0.015)) * random.standard_normal((SIZE, SIZE, 1), np.float32)).clip(
        0, 1
    )


def recolour(image: np.ndarray, masks: np.ndarray, portraits: Portraits, random: Generator) -> np.ndarray:
    """Darken the skin, darken or dye the hair, and replace the background: the data set has few such portraits."""
    if random.random() < 0.3:
        skin = blur(masks[..., FACE] + masks[..., SKIN], 1.5)[..., None]
        image = image * (1 - skin * random.uniform(0.3, 0.72) * np.array([0.95, 1.02, 1.05]))
    if random.random() < 0.3:  # a neck in the shadow of the chin is no hair
        shadow = blur(masks[..., SKIN] * (Y > SIZE / 2), 1) * (0.7 + 0.3 * np.tanh(smooth_noise(random, 8)))
        image = image * (1 - shadow[..., None] * random.uniform(0.3, 0.8) * np.array([0.92, 1.02, 1.08]))
    if random.random() < 0.35:
        factors = random.uniform(0.1, 0.5) if random.random() < 0.8 else np.exp(random.normal(0, 0.25, 3))
        hair = blur(image, random.uniform(0.3, 2.5)) * factors  # a codec leaves no strands in black hair
        image = image + blur(masks[..., HAIR], 1)[..., None] * (hair - image)
    if random.random() < 0.3:
        scene = object_image(random, portraits, image[SIZE // 2, SIZE // 2])
        image = image + blur(masks[..., BACKGROUND], 0.8)[..., None] * (scene - image)
    return image.astype(np.float32)


def random_view(random: Generator, zoom: float) -> np.ndarray:
    """Return the matrix (2, 3) of a head crop, or with a ``zoom`` below 1 of a wide crop."""
    matrix = random_similarity(random, 14, (0.85 * zoom, 1.15 * zoom), 7)
    matrix[1, 2] -= 36 * (1 - zoom)
    matrix[0] = (matrix[0] - [0, 0, SIZE / 2]) * random.choice([-1, 1]) * random.uniform(0.85, 1.1) + [0, 0, SIZE / 2]
    return matrix


def add_locks(sample: Sample, random: Generator) -> None:
    """Add loose locks in the colour of the person's hair, behind face and neck."""
    hair = sample.masks[..., HAIR]
    unit = load_template().pose_of(sample.points).scale
    if (hair > 0.8).sum() > unit**2:
        colours = np.median(sample.image[hair > 0.8], axis=0) * np.exp(0.25 * smooth_noise(random, 70))[..., None]
        behind = (1 - sample.masks[..., :BACKGROUND].sum(2)).clip(0)
        sample.cover(random, colours, loose_locks(random, hair, sample.points[:, :2].mean(0), unit) * behind, HAIR)


def add_occluders(sample: Sample, sources: Sources, random: Generator) -> None:
    """Paste up to two hands or objects onto the face or its outline."""
    points = sample.points
    skin = sample.skin
    unit = load_template().pose_of(sample.points).scale
    for _ in range(random.choice([0, 0, 0, 1, 1, 1, 1, 2])):
        candidates = mesh.OUTLINE[5:-5] if random.random() < 0.6 else mesh.POINTS
        position = points[random.choice(candidates), :2]
        kind = random.choice(8 * ["hand"] + 7 * ["object"] + ["blob", "blob", "slab", "stick", "mask", "hat", "scarf"])
        if kind in sources.cutouts:
            if kind == "object" and random.random() < 0.6:  # a microphone stands before neck and hair
                position = points[mesh.CHIN, :2] + unit * random.uniform([-1.4, -0.5], [1.4, 0.4])
            cutout = sources.cutouts[kind][random.integers(len(sources.cutouts[kind]))]
            image, mask = place_cutout(
                random, cutout, position, unit * random.uniform(0.9, 2.5 if kind == "hand" else 1.8)
            )
            is_opaque = cutout[..., 3] > 0.5
            mean = cutout[is_opaque, :3].mean(0) + 1e-3
            colour = skin if kind == "hand" else mean if random.random() < 0.45 else random.uniform(0.03, 0.15)
            colour = colour * np.exp(random.normal(0, 0.15) + random.normal(0, 0.03, 3))
            image = (image / mean) ** random.uniform(0.5, 1.1) * colour
            sample.cover(random, image, mask, *((OCCLUDER, SKIN) if kind == "hand" else (OCCLUDER,)))
            continue
        mask = object_mask(kind, random, position, points)
        if kind in ("hat", "scarf"):  # in black, these simple shapes would look like hair
            sample.cover(random, cloth_image(random, 0.3), mask, OCCLUDER, HEADWEAR)
        else:
            texture = cloth_image(random, 0.08) if kind == "mask" else object_image(random, sources.portraits, skin)
            sample.cover(random, texture, mask, OCCLUDER)
        far = mask * (1 - cv2.dilate(silhouette(points, X.shape), NEAR_FACE))
        sample.weights[..., [OCCLUDER, BACKGROUND]] *= 1 - far[..., None]


def frame_view(frames: LabelledFrames, index: int, view: np.ndarray, outside: float = 0.3) -> Sample:
    """Crop a labelled frame; ``view`` (2, 3) maps its head crop to the sample; ``outside`` weighs what it lacks."""
    matrix = view @ np.vstack([source_to_crop(head_quad(frames.meshes[index]), SIZE), [0, 0, 1]])
    smooth = blur(frames.images[index], 0.35 / float(np.linalg.norm(matrix[1, :2])))
    image = cv2.warpAffine(smooth, matrix, X.shape, borderMode=cv2.BORDER_REPLICATE) / np.float32(255)
    masks = cv2.warpAffine(frames.masks[index], matrix, X.shape, borderMode=cv2.BORDER_REPLICATE) / np.float32(255)
    weights = np.dstack(
        len(CLASSES) * [cv2.warpAffine(np.ones(smooth.shape[:2], np.float32), matrix, X.shape).clip(outside)]
    )
    points = _viewed(matrix, frames.meshes[index])
    # What has no label is clothing, or else hair or skin that the teacher missed; it also misses thin fringes.
    near_hair = cv2.dilate(blur(masks[..., HAIR], 1), NEAR_FACE)
    unlabelled = (1 - masks.sum(2)).clip(0) * np.maximum(points[mesh.NOSE_TIP, 1] > Y, 0.8 * near_hair)
    weights[..., [HAIR, SKIN, HEADWEAR]] *= 1 - unlabelled[..., None]
    weights[..., [FACE, HAIR]] *= 1 - 0.8 * (masks[..., FACE] * (points[mesh.NOSE_BRIDGE, 1] > Y))[..., None]
    weights[..., GLASSES] = 0
    return Sample(image, masks, weights, points)


def frame_sample(sources: Sources, index: int, random: Generator) -> Sample:
    """Return a head crop or a wide crop of a real frame, recoloured and occluded."""
    sample = frame_view(
        sources.frames, index, random_view(random, random.uniform(*WIDE_ZOOMS) if random.random() < 0.55 else 1.0)
    )
    sample.image = recolour(sample.image, sample.masks, sources.portraits, random)
    if random.random() < 0.25:
        add_locks(sample, random)
    if not sample.masks[..., OCCLUDER].any():
        add_occluders(sample, sources, random)
    return sample


def portrait_sample(sources: Sources, index: int, random: Generator) -> Sample:
    """Return a head crop of a portrait, or a wide crop with a rendered shirt, recoloured and occluded."""
    portraits = sources.portraits
    image: np.ndarray = portraits.images[index] / np.float32(255)
    points = portraits.meshes[index]
    masks: np.ndarray = np.zeros((*X.shape, len(CLASSES)), np.float32)
    weights: np.ndarray = np.ones((*X.shape, len(CLASSES)), np.float32)
    array: np.ndarray
    for array, stored in ((masks, portraits.masks), (weights, portraits.weights)):
        array[..., [HAIR, SKIN, HEADWEAR, BACKGROUND]] = stored[index] / np.float32(255)
    hair = masks[..., HAIR].copy()
    outline = silhouette(points, X.shape)
    masks[..., FACE] = outline * (1 - hair)
    if random.random() < 0.5:  # otherwise smooth skin would be mistaken for a pasted object
        image = cv2.bilateralFilter(image, 5, random.uniform(0.05, 0.3), 3)
    image = recolour(image, masks, portraits, random)
    weights[..., OCCLUDER] = np.maximum(cv2.dilate(outline, NEAR_FACE), 0.3)
    sample = Sample(image, masks, weights, points)
    if not portraits.has_glasses[index] and random.random() < 0.35:
        frame = random_glasses(random, points) * (1 - hair * random.integers(2))
        colour = random.choice([0.03, 0.08, 0.15, 0.3, 0.7]) * np.exp(random.normal(0, 0.3, 3))
        image += frame[..., None] * (colour * np.exp(0.5 * smooth_noise(random, 24))[..., None] - image)
        masks[..., GLASSES] = (2 * frame).clip(0, 1)
    if random.random() < 0.12:
        other = random.integers(len(portraits.images))
        source = np.dstack([portraits.images[other], portraits.masks[other, ..., 0]])
        strands = random_warp(source, random, 25, (0.9, 2.2), 40) / np.float32(255)
        sample.cover(random, strands[..., :3] * random.choice([0.2, 0.5, 1, 1]), strands[..., 3] ** 2, HAIR)
    weights[..., GLASSES] = not portraits.has_glasses[index]
    is_wide = random.random() < 0.45
    zoom = random.uniform(*WIDE_ZOOMS) if is_wide else 1.0
    matrix = random_view(random, zoom)
    border = cv2.BORDER_REPLICATE if is_wide else cv2.BORDER_REFLECT
    image, masks, weights = (
        cv2.warpAffine(array, matrix, X.shape, borderMode=border)
        for array in (blur(image, 0.5) if is_wide else image, masks, weights)
    )
    sample = Sample(image, masks, weights, _viewed(matrix, points))
    if is_wide:  # the portraits end at the neck, so the rest is made up; repeated edge pixels continue long hair
        length = random.uniform(128, 230)
        column = np.array([[0, 0, 1], [SIZE, 0, 1], [SIZE, length, 1], [0, length, 1]]) @ matrix.T
        inside = (2 * blur(fill_polygon(column, X.shape), 2) + 0.3 * smooth_noise(random, 14) - 0.6).clip(0, 1)
        outside = np.maximum(1 - inside, masks[..., BACKGROUND] * (random.random() < 0.6))
        sample.cover(random, scene_image(random, portraits, sample.skin), outside, BACKGROUND)
        in_front = (masks[..., HAIR] + masks[..., FACE]).clip(0, 1)
        torso = torso_mask(random, matrix @ [*points[mesh.CHIN, :2], 1], zoom)
        sample.cover(random, cloth_image(random, 0.15) * random.choice([0.3, 1]), torso * (1 - in_front))
        weights[..., GLASSES] = 0  # too thin at this scale
    if random.random() < 0.3:
        add_locks(sample, random)
    add_occluders(sample, sources, random)
    if is_wide:  # a wide crop repeats the frame's last row, and such streaks are no sign of hair
        edge = int(min(sample.points[mesh.CHIN, 1] + random.uniform(8, 45), SIZE - 1))
        for array in (image, masks, weights):
            array[edge:] = array[edge]
    return sample


def _viewed(matrix: np.ndarray, points: np.ndarray) -> np.ndarray:
    """Map a mesh (468, 3) by a matrix (2, 3); if that mirrors it, left and right points change places."""
    return map_mesh(matrix, points[load_template().mirror] if np.linalg.det(matrix[:, :2]) < 0 else points)
