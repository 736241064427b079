"""Training samples of the head parser: portraits with pasted hands, objects, hair and glasses, in varied light.

Images are (S, S, 3) float32 in [0, 1], masks (S, S) float32 in [0, 1], with S = 128.
"""

from dataclasses import dataclass

import cv2
import numpy as np
from numpy.random import Generator

from tempcons.faces import mesh
from tempcons.faces.raster import fill_polygon, silhouette
from tempcons.faces.template import load_template
from tempcons.networks.head_parser_lite import SIZE

Y, X = np.indices((SIZE, SIZE), np.float32)
SHIFT = 4  # bits of sub-pixel precision in OpenCV's drawing
CHEEKS = [50, 280, 151]  # mesh points on plain skin
NEAR_FACE = np.ones((17, 17), np.uint8)  # farther from the face, an object can't be told from the background


@dataclass(frozen=True)
class Portraits:
    """N photographs with the labels that the teacher networks predicted."""

    images: np.ndarray  # (N, S, S, 3) uint8
    meshes: np.ndarray  # (N, 468, 3) px
    hair: np.ndarray  # (N, S, S) uint8
    has_glasses: np.ndarray  # (N,) bool


def blur(image: np.ndarray, sigma: float) -> np.ndarray:
    return cv2.GaussianBlur(image, (0, 0), sigma)


def smooth_noise(random: Generator, cells: int | np.integer) -> np.ndarray:
    return cv2.resize(random.standard_normal((cells, cells), np.float32), (SIZE, SIZE), interpolation=cv2.INTER_CUBIC)


def stroke(points: np.ndarray, width: float, closed: bool = False) -> np.ndarray:
    """Rasterise a line through points (K, 2+) as a mask, at twice the size to allow fractional widths."""
    canvas, corners = np.zeros((2 * SIZE, 2 * SIZE), np.uint8), ((2 * points[:, :2] + 0.5) * 2**SHIFT).astype(np.int32)
    cv2.polylines(canvas, [corners], closed, 255, max(1, round(2 * width) - 1), cv2.LINE_AA, SHIFT)
    return cv2.resize(canvas, (SIZE, SIZE), interpolation=cv2.INTER_AREA) / np.float32(255)


def random_warp(
    image: np.ndarray, random: Generator, degrees: float, scales: tuple[float, float], px: float
) -> np.ndarray:
    """Warp an image of up to four channels by a random similarity transform."""
    return cv2.warpAffine(
        image, random_similarity(random, degrees, scales, px), (SIZE, SIZE), borderMode=cv2.BORDER_REFLECT
    )


def random_similarity(random: Generator, degrees: float, scales: tuple[float, float], px: float) -> np.ndarray:
    matrix = cv2.getRotationMatrix2D((SIZE / 2, SIZE / 2), random.uniform(-degrees, degrees), random.uniform(*scales))
    return matrix + np.outer(random.uniform(-px, px, 2), [0, 0, 1])


def unit_vector(angle: float | np.ndarray) -> np.ndarray:
    return np.array([np.cos(angle), np.sin(angle)])


def random_hand(random: Generator, position: np.ndarray, skin: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """Return the image and mask of an arm, a palm and bent fingers, each shaded as a cylinder."""
    angle, size = random.normal(-np.pi / 2, 1.0), random.uniform(0.75, 1.4)
    along, across = size * unit_vector(angle), size * unit_vector(angle + np.pi / 2)
    palm, spread, curl = position - 22 * along, random.uniform(0, 0.25), random.normal(0, 0.4)
    parts = [(np.stack([palm - 90 * along, palm]), 21.0), (np.stack([palm - 6 * along, palm + 4 * along]), 28.0)]
    for finger in (-2.3, *random.permutation([-1.5, -0.5, 0.5, 1.5])):
        joints, heading = (
            [palm + 7 * finger * across + (12 if abs(finger) < 2 else -4) * along],
            angle + spread * finger,
        )
        for _ in range(random.choice([1, 3, 3, 3])):
            joints.append(joints[-1] + size * random.uniform(8, 13) * unit_vector(heading))
            heading += curl * random.uniform(0.3, 1)
        parts.append((np.stack(joints), random.uniform(6.5, 8.5)))
    light, mask, relief = np.zeros_like(X), np.zeros_like(X), random.uniform(0.1, 0.7)
    for bones, width in parts:
        part = stroke(bones, width * size)
        body = blur(part, 2)
        shade = 1 - relief * (1 - body) + relief * (body - np.roll(body, 1, 0))
        weight = part * (1 - mask * (np.hypot(X - bones[0, 0], Y - bones[0, 1]) < width * size))  # no seam at its root
        light, mask = light + weight * (shade - light), np.maximum(mask, part)
    shading = light / np.maximum(mask, 1e-3) * np.exp(0.1 * smooth_noise(random, 6) + 0.03 * smooth_noise(random, 40))
    return shading[..., None] * skin * np.exp(random.normal(0, 0.15) + random.normal(0, 0.04, 3)), mask


def object_mask(random: Generator, position: np.ndarray, points: np.ndarray) -> np.ndarray:
    """Return the mask of a random object: a blob, a slab such as a phone, a stick, a hat's brim or a scarf."""
    kind, angle = random.choice(["blob", "blob", "slab", "stick", "hat", "scarf"]), random.uniform(0, np.pi)
    axes = np.stack([unit_vector(angle), unit_vector(angle + np.pi / 2)]) * random.uniform(6, 28, (2, 1))
    if kind == "slab":
        return fill_polygon(position + np.array([[1, 1], [1, -1], [-1, -1], [-1, 1]]) @ axes, X.shape)
    if kind == "stick":
        return stroke(np.stack([position, position + 70 * unit_vector(angle)]), random.uniform(2, 10))
    if kind == "hat":
        brim = random.uniform(points[mesh.FOREHEAD, 1], points[mesh.NOSE_BRIDGE, 1] - 5)
        return (brim + random.uniform(-0.002, 0.01) * (X - random.uniform(44, 84)) ** 2 - Y).clip(0, 1)
    if kind == "scarf":
        centre = points[:, :2].mean(0) + random.normal(0, 3, 2)
        return 1 - silhouette(centre + (points[:, :2] - centre) * random.uniform([0.78, 0.85], [0.95, 1.1]), X.shape)
    angles = np.linspace(0, 2 * np.pi, 24, endpoint=False)
    radii = 1 + random.uniform(0, 0.3) * np.sin(random.integers(2, 6) * angles + angle)
    return fill_polygon(position + (unit_vector(angles) * radii).T @ axes, X.shape)


def object_image(random: Generator, portraits: Portraits, skin: np.ndarray) -> np.ndarray:
    """Return a random texture: a plain colour, skin colour, or an enlarged corner of another photograph."""
    kind = random.random()
    if kind < 0.5:
        side, other = int(random.integers(24, 44)), portraits.images[random.integers(len(portraits.images))]
        corner = other[:: random.choice([-1, 1]), :: random.choice([-1, 1])][:side, :side] / np.float32(255)
        tiled = np.pad(corner, [(0, side), (0, side), (0, 0)], "reflect")
        return cv2.resize(tiled, (SIZE, SIZE)) * np.exp(random.normal(0, 0.25, 3))
    colour = skin * np.exp(random.normal(0, 0.12)) if kind < 0.65 else random.random(3) ** 2 * random.uniform(0.1, 1.2)
    return colour * np.exp(random.uniform(0, 0.25) * smooth_noise(random, random.integers(3, 24)))[..., None]


def random_glasses(random: Generator, points: np.ndarray) -> np.ndarray:
    """Return a mask of random rims, bridge and arms, in the pose of a mesh (468, 3)."""
    pose, angles = load_template().pose_of(points), np.linspace(0, 2 * np.pi, 32, endpoint=False)
    width, height, power = random.uniform(0.36, 0.47), random.uniform(0.22, 0.42), random.uniform(0.45, 1)
    lens = (np.sign(unit_vector(angles)) * np.abs(unit_vector(angles)) ** power).T * [width, height]
    centre = np.array([width + random.uniform(0.09, 0.15), random.uniform(0, 0.2), random.uniform(-0.5, -0.3)])
    hinge = centre + np.array([width + 0.05, -height * random.uniform(0.2, 0.8), 0.1])
    ear = np.array([random.uniform(1.12, 1.3), random.uniform(-0.15, 0.15), random.uniform(1.0, 1.5)])
    thickness, mask, face = random.uniform(0.025, 0.11) * pose.scale, np.zeros_like(X), silhouette(points, X.shape)
    for side in ([1, 1, 1], [-1, 1, 1]):
        rim = pose.to_image((centre + np.pad(lens, [(0, 0), (0, 1)])) * side)
        bridge = pose.to_image(
            np.array([[0, hinge[1], centre[2]], [centre[0] - width, hinge[1] + 0.04, centre[2]]]) * side
        )
        arm = stroke(
            pose.to_image(np.stack([hinge - [0.1, 0, 0], hinge, ear]) * side), thickness * random.uniform(1, 1.5)
        )
        is_far = side[0] * pose.view[0] > 0.1
        mask = np.max([mask, stroke(rim, thickness, True), stroke(bridge, thickness), arm * (1 - face * is_far)], 0)
    return mask


def augment_lighting(image: np.ndarray, random: Generator) -> np.ndarray:
    """Apply random shadows, colour casts, exposure, desaturation, motion blur, defocus and noise."""
    shadow = smooth_noise(random, 3)
    image = image * np.exp(random.uniform(0, 0.5) * np.tanh(shadow * random.choice([1, 1, 6])))[..., None]
    image = image * np.exp(random.normal(0, random.choice([0.05, 0.1, 0.35]), 3)).astype(np.float32)
    image = image.clip(0, 1) ** np.float32(np.exp(random.normal(0.1, 0.25))) * np.float32(random.uniform(0.3, 1.3))
    grey = image.mean(2, keepdims=True)
    image = grey + (image - grey) * np.float32(0 if random.random() < 0.12 else random.uniform(0.6, 1.3))
    if random.random() < 0.3:
        kernel, blur_vector = np.zeros((13, 13), np.float32), random.uniform(1, 6) * unit_vector(random.normal(0, 0.7))
        cv2.line(kernel, tuple(np.rint(6 - blur_vector).astype(int)), tuple(np.rint(6 + blur_vector).astype(int)), 1)
        image = cv2.filter2D(image, -1, kernel / kernel.sum())
    if random.random() < 0.3:
        image = blur(image, random.uniform(0.4, 1.6))
    return (image + np.float32(random.uniform(0, 0.015)) * random.standard_normal((SIZE, SIZE, 1), np.float32)).clip(
        0, 1
    )


def make_sample(portraits: Portraits, index: int, random: Generator) -> tuple[np.ndarray, np.ndarray, np.ndarray]:
    """Return an image, masks (S, S, 4) in the order of the parser's classes, and their loss weights (S, S, 4)."""
    image, points = portraits.images[index] / np.float32(255), portraits.meshes[index]
    hair, outline = portraits.hair[index] / np.float32(255), silhouette(points, X.shape)
    if random.random() < 0.5:  # otherwise smooth skin would be mistaken for a pasted object
        image = cv2.bilateralFilter(image, 5, random.uniform(0.05, 0.3), 3)
    if random.random() < 0.25:  # the data set has few dark faces
        image = image * (1 - (blur(outline, 2) * (1 - hair))[..., None] * random.uniform(0.3, 0.7)).astype(np.float32)
    skin = np.median([image[y, x] for x, y in points[CHEEKS, :2].clip(0, SIZE - 1).astype(int)], axis=0)
    masks = np.dstack([outline * (1 - hair), hair, np.zeros_like(hair), np.zeros_like(hair)])

    def cover(colours: np.ndarray, mask: np.ndarray, label: int) -> None:
        mask = blur(mask, random.choice([0.4, 0.5, 0.7, 1.5]))[..., None]
        shadow = np.roll(blur(mask, 3), random.integers(-2, 5, 2), (0, 1))[..., None] * random.uniform(0, 0.4)
        colours = colours * (1 + random.uniform(0, 0.05) * smooth_noise(random, random.integers(30, 90)))[..., None]
        image[:] = image * (1 - shadow) * (1 - mask) + colours * mask
        masks[:] = masks * (1 - mask) + np.eye(4, dtype=np.float32)[label] * mask

    if not portraits.has_glasses[index] and random.random() < 0.35:
        frame = random_glasses(random, points) * (1 - hair * random.integers(2))
        colour = random.choice([0.03, 0.08, 0.15, 0.3, 0.7]) * np.exp(random.normal(0, 0.3, 3))
        image += frame[..., None] * (colour * np.exp(0.5 * smooth_noise(random, 24))[..., None] - image)
        masks[..., 3] = (2 * frame).clip(0, 1)
    if random.random() < 0.15:
        other = random.integers(len(portraits.images))
        strands = random_warp(
            np.dstack([portraits.images[other], portraits.hair[other]]), random, 25, (0.9, 1.2), 22
        ) / np.float32(255)
        cover(strands[..., :3], strands[..., 3] ** 2, 1)
    for _ in range(random.choice([0, 0, 0, 1, 1, 1, 1, 2])):
        position = points[random.choice(mesh.OUTLINE[5:-5] if random.random() < 0.5 else mesh.POINTS), :2]
        if random.random() < 0.45:
            cover(*random_hand(random, position, skin), 2)
        else:
            cover(object_image(random, portraits, skin), object_mask(random, position, points), 2)
    weights = np.dstack(
        [
            np.ones_like(masks[..., :2]),
            cv2.dilate(outline, NEAR_FACE),
            np.full_like(hair, not portraits.has_glasses[index]),
        ]
    )
    matrix = random_similarity(random, 14, (0.85, 1.15), 7)
    matrix[0] = (matrix[0] - [0, 0, SIZE / 2]) * random.choice([-1, 1]) * random.uniform(0.85, 1.1) + [0, 0, SIZE / 2]
    image, masks, weights = (
        cv2.warpAffine(array, matrix, X.shape, borderMode=cv2.BORDER_REFLECT) for array in (image, masks, weights)
    )
    return augment_lighting(image, random), masks, weights
