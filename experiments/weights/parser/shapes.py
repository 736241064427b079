"""What is pasted into the head parser's training samples: real hands and objects, and rendered shapes and textures.

Images are (S, S, 3) float32 in [0, 1], masks (S, S) float32 in [0, 1], with S = 128.
"""

import cv2
import numpy as np
from numpy.random import Generator

from experiments.weights.parser.labels import Portraits
from tempcons.faces import mesh
from tempcons.faces.raster import fill_polygon, silhouette
from tempcons.faces.template import load_template
from tempcons.networks.head_parser_lite import SIZE

Y, X = np.indices((SIZE, SIZE), np.float32)
SHIFT = 4  # bits of sub-pixel precision in OpenCV's drawing


def blur(image: np.ndarray, sigma: float) -> np.ndarray:
    return cv2.GaussianBlur(image, (0, 0), sigma)


def smooth_noise(random: Generator, cells: int | np.integer) -> np.ndarray:
    return cv2.resize(random.standard_normal((cells, cells), np.float32), (SIZE, SIZE), interpolation=cv2.INTER_CUBIC)


def stroke(points: np.ndarray, width: float, closed: bool = False) -> np.ndarray:
    """Rasterise a line through points (K, 2+) as a mask, at twice the size to allow fractional widths."""
    canvas = np.zeros((2 * SIZE, 2 * SIZE), np.uint8)
    corners = ((2 * points[:, :2] + 0.5) * 2**SHIFT).astype(np.int32)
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


def place_cutout(
    random: Generator, cutout: np.ndarray, position: np.ndarray, px: float
) -> tuple[np.ndarray, np.ndarray]:
    """Return the image and mask of a cut-out (h, w, 4), turned at random, with an area of about ``px`` squared."""
    zoom = px / np.sqrt(cutout[..., 3].sum()) * np.exp(random.normal(0, 0.12, 2))
    cutout = cv2.resize(
        cutout[:, :: random.choice([-1, 1])], None, fx=zoom[0], fy=zoom[1], interpolation=cv2.INTER_AREA
    )
    anchor = random.uniform([0.2, 0.1], [0.8, 0.5]) * cutout.shape[1::-1]
    matrix = cv2.getRotationMatrix2D(anchor.tolist(), random.normal(0, 45), 1) + np.outer(position - anchor, [0, 0, 1])
    # Where its picture's edge cut it off, the repeated pixels continue it as an arm or a handle.
    placed = cv2.warpAffine(cutout, matrix, X.shape, borderMode=cv2.BORDER_REPLICATE)
    return placed[..., :3], placed[..., 3]


def loose_locks(random: Generator, hair: np.ndarray, centre: np.ndarray, unit: float) -> np.ndarray:
    """Return a mask of locks that leave the hair away from the face's centre (2,), and then hang down."""
    roots = np.argwhere(hair > 0.5)[:, ::-1]
    mask = np.zeros_like(X)
    width = random.uniform(0.07, 0.18) * unit
    behind_jaw = centre + unit * random.uniform([0.5, 0.3], [1.0, 0.9], (3, 2)) * [[1, 1], [-1, 1], [1, 1]]
    for root in (*random.choice(roots, random.integers(3, 12)), *behind_jaw):
        outwards = (root - centre) / (np.linalg.norm(root - centre) + 1) * random.random()
        steps = np.linspace(0.6 * outwards, [0, 1], 4)[[0, 1, 2, 3, 3, 3, 3]] + random.normal(0, 0.25, (7, 2))
        mask = np.maximum(mask, stroke(root + random.uniform(0.1, 0.4) * unit * (steps.cumsum(0) - steps[0]), width))
    return mask


def object_mask(kind: str, random: Generator, position: np.ndarray, points: np.ndarray) -> np.ndarray:
    """Return the mask of a random object: a "blob", a "slab" such as a phone, a "stick", "mask", "hat" or "scarf"."""
    angle = random.uniform(0, np.pi)
    axes = np.stack([unit_vector(angle), unit_vector(angle + np.pi / 2)]) * random.uniform(6, 28, (2, 1))
    if kind == "slab":
        return fill_polygon(position + np.array([[1, 1], [1, -1], [-1, -1], [-1, 1]]) @ axes, X.shape)
    if kind == "stick":
        return stroke(np.stack([position, position + 70 * unit_vector(angle)]), random.uniform(2, 10))
    centre = points[:, :2].mean(0) + random.normal(0, 3, 2)
    around = points[mesh.OUTLINE, :2] - centre
    if kind == "mask":
        covered = points[load_template().shape[:, 1] > random.uniform(0.25, 0.8), :2]
        return silhouette(
            centre + (np.vstack([covered, points[random.choice([197, 5, 2]), :2]]) - centre) * random.uniform(1, 1.12),
            X.shape,
        )
    if kind == "hat":
        brim = random.uniform(points[mesh.FOREHEAD, 1], points[mesh.NOSE_BRIDGE, 1] - 5)
        crown = silhouette(centre + around * random.uniform([1.2, 1.4], [2.2, 1.9]), X.shape)
        return crown * (brim + random.uniform(-0.002, 0.01) * (X - random.uniform(44, 84)) ** 2 - Y).clip(0, 1)
    if kind == "scarf":
        hood = centre + around * random.uniform([1.25, 1.35], [1.7, 1.7])
        drape = np.concatenate([hood, centre + np.array([[-1, 3], [1, 3]]) * random.uniform(30, 70)])
        opening = silhouette(centre + around * random.uniform([0.78, 0.85], [1.0, 1.2]), X.shape)
        return silhouette(drape, X.shape) * (1 - opening)
    angles = np.linspace(0, 2 * np.pi, 24, endpoint=False)
    radii = 1 + random.uniform(0, 0.3) * np.sin(random.integers(2, 6) * angles + angle)
    return fill_polygon(position + (unit_vector(angles) * radii).T @ axes, X.shape)


def object_image(random: Generator, portraits: Portraits, skin: np.ndarray) -> np.ndarray:
    """Return a random texture: a plain colour, skin colour, or an enlarged corner of another photograph."""
    kind = random.random()
    if kind < 0.5:
        side = int(random.integers(24, 44))
        other = portraits.images[random.integers(len(portraits.images))]
        corner = other[:: random.choice([-1, 1]), :: random.choice([-1, 1])][:side, :side] / np.float32(255)
        tiled = np.pad(corner, [(0, side), (0, side), (0, 0)], "reflect")
        return cv2.resize(tiled, (SIZE, SIZE)) * np.exp(random.normal(0, 0.25, 3))
    colour = skin * np.exp(random.normal(0, 0.12)) if kind < 0.65 else random.random(3) ** 2 * random.uniform(0.1, 1.2)
    return colour * np.exp(random.uniform(0, 0.25) * smooth_noise(random, random.integers(3, 24)))[..., None]


def scene_image(random: Generator, portraits: Portraits, skin: np.ndarray) -> np.ndarray:
    """Return a background of up to four rectangles with different textures."""
    image = object_image(random, portraits, skin)
    for _ in range(random.integers(4)):
        (top, bottom), (left, right) = np.sort(random.integers(-40, SIZE + 40, (2, 2)).clip(0))
        image[top:bottom, left:right] = object_image(random, portraits, skin)[top:bottom, left:right]
    return image


def cloth_image(random: Generator, darkest: float) -> np.ndarray:
    """Return fabric with folds, which may have a print; ``darkest`` is the lowest brightness of its colour."""
    colour = random.random(3) ** random.choice([0, 0.3, 1, 2])
    colour = np.sort(colour)[::-1] if random.random() < 0.3 else colour  # beige and brown, like skin and hair
    colour *= random.uniform(darkest, 0.95) / colour.max()
    folds = cv2.resize(
        random.standard_normal(tuple(random.integers(3, 16, 2)), np.float32), X.shape, interpolation=cv2.INTER_CUBIC
    )
    image = colour * np.exp(random.uniform(0.03, 0.3) * random_warp(folds, random, 60, (1, 1), 0))[..., None]
    for _ in range(random.choice([0, 0, 1, 2])):
        pattern = (4 * (smooth_noise(random, random.integers(20, 110)) - random.uniform(0.3, 1.6))).clip(0, 1)
        image += pattern[..., None] * (random.random(3) ** 0.5 - image)
    return image


def torso_mask(random: Generator, chin: np.ndarray, zoom: float) -> np.ndarray:
    """Return the mask of a shirt with a neckline, below a chin (2,) of a portrait that is scaled by ``zoom``."""
    across = np.abs((X - chin[0]) / zoom - random.normal(0, 6))
    below = (Y - chin[1]) / zoom
    slope = random.uniform(0.1, 0.4)
    width = random.uniform(34, 52)
    shoulders = below - random.uniform(-10, 8) - slope * across - (across / width) ** 5
    neckline = below - random.uniform(10, 45) * (1 - (across / random.uniform(18, 34)) ** random.uniform(1, 3))
    return np.minimum(shoulders, neckline).clip(0, 1)


def random_glasses(random: Generator, points: np.ndarray) -> np.ndarray:
    """Return a mask of random rims, bridge and arms, in the pose of a mesh (468, 3)."""
    pose = load_template().pose_of(points)
    angles = np.linspace(0, 2 * np.pi, 32, endpoint=False)
    width = random.uniform(0.36, 0.47)
    height = random.uniform(0.22, 0.42)
    power = random.uniform(0.45, 1)
    lens = (np.sign(unit_vector(angles)) * np.abs(unit_vector(angles)) ** power).T * [width, height]
    centre = np.array([width + random.uniform(0.09, 0.15), random.uniform(0, 0.2), random.uniform(-0.5, -0.3)])
    hinge = centre + np.array([width + 0.05, -height * random.uniform(0.2, 0.8), 0.1])
    ear = np.array([random.uniform(1.12, 1.3), random.uniform(-0.15, 0.15), random.uniform(1.0, 1.5)])
    thickness = random.uniform(0.025, 0.11) * pose.scale
    mask = np.zeros_like(X)
    face = silhouette(points, X.shape)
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
