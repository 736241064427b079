"""Training samples of the head parser: portraits with pasted hands, objects, hair and glasses, in varied light.

Images are (S, S, 3) float32 in [0, 1], masks (S, S) float32 in [0, 1], with S = 128.
"""

import cv2
import numpy as np
from numpy.random import Generator

from experiments.parser_labels import Portraits
from tempcons.faces import mesh
from tempcons.faces.raster import fill_polygon, silhouette
from tempcons.faces.template import load_template
from tempcons.networks.head_parser import CLASSES
from tempcons.networks.head_parser_lite import SIZE

Y, X = np.indices((SIZE, SIZE), np.float32)
SHIFT = 4  # bits of sub-pixel precision in OpenCV's drawing
CHEEKS = [50, 280, 151]  # mesh points on plain skin
NEAR_FACE = np.ones((17, 17), np.uint8)  # farther from the face, an object can't be told from the background

WIDE_ZOOMS = 0.55, 0.7  # of the portrait in a wide crop (:mod:`tempcons.faces.masks.wide_crop`)
FACE, HAIR, OCCLUDER, GLASSES, SKIN, HEADWEAR, BACKGROUND = range(len(CLASSES))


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


def object_mask(kind: str, random: Generator, position: np.ndarray, points: np.ndarray) -> np.ndarray:
    """Return the mask of a random object: a "blob", a "slab" such as a phone, a "stick", a "hat" or a "scarf"."""
    angle = random.uniform(0, np.pi)
    axes = np.stack([unit_vector(angle), unit_vector(angle + np.pi / 2)]) * random.uniform(6, 28, (2, 1))
    if kind == "slab":
        return fill_polygon(position + np.array([[1, 1], [1, -1], [-1, -1], [-1, 1]]) @ axes, X.shape)
    if kind == "stick":
        return stroke(np.stack([position, position + 70 * unit_vector(angle)]), random.uniform(2, 10))
    centre = points[:, :2].mean(0) + random.normal(0, 3, 2)
    around = points[mesh.OUTLINE, :2] - centre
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
        side, other = int(random.integers(24, 44)), portraits.images[random.integers(len(portraits.images))]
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
        random.standard_normal(random.integers(3, 16, 2), np.float32), X.shape, interpolation=cv2.INTER_CUBIC
    )
    image = colour * np.exp(random.uniform(0.03, 0.3) * random_warp(folds, random, 60, (1, 1), 0))[..., None]
    for _ in range(random.choice([0, 0, 1, 2])):
        pattern = (4 * (smooth_noise(random, random.integers(20, 110)) - random.uniform(0.3, 1.6))).clip(0, 1)
        image += pattern[..., None] * (random.random(3) ** 0.5 - image)
    return image


def torso_mask(random: Generator, chin: np.ndarray, zoom: float) -> np.ndarray:
    """Return the mask of a shirt with a neckline, below a chin (2,) of a portrait that is scaled by ``zoom``."""
    across, below = np.abs((X - chin[0]) / zoom - random.normal(0, 6)), (Y - chin[1]) / zoom
    slope, width = random.uniform(0.1, 0.4), random.uniform(34, 52)
    shoulders = below - random.uniform(-10, 8) - slope * across - (across / width) ** 5
    neckline = below - random.uniform(10, 45) * (1 - (across / random.uniform(18, 34)) ** random.uniform(1, 3))
    return np.minimum(shoulders, neckline).clip(0, 1)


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
    shadow = smooth_noise(random, 3) * float(random.choice([1, 1, 6]))
    image = image * np.exp(random.uniform(0, 0.5) * np.tanh(shadow))[..., None]
    image = image * np.exp(random.normal(0, random.choice([0.05, 0.1, 0.35]), 3)).astype(np.float32)
    image = image.clip(0, 1) ** np.float32(np.exp(random.normal(0.1, 0.25))) * np.float32(random.uniform(0.4, 1.3))
    grey = (image @ np.full(3, 1 / 3, np.float32))[..., None]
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


def recolour(image: np.ndarray, masks: np.ndarray, portraits: Portraits, random: Generator) -> np.ndarray:
    """Darken the skin, darken or dye the hair, and replace the background: the data set has few such portraits."""
    if random.random() < 0.3:
        skin = blur(masks[..., FACE] + masks[..., SKIN], 1.5)[..., None]
        image = image * (1 - skin * random.uniform(0.3, 0.72) * np.array([0.95, 1.02, 1.05]))
    if random.random() < 0.35:
        factors = random.uniform(0.1, 0.5) if random.random() < 0.8 else np.exp(random.normal(0, 0.25, 3))
        hair = blur(image, random.uniform(0.3, 2.5)) * factors  # a codec leaves no strands in black hair
        image = image + blur(masks[..., HAIR], 1)[..., None] * (hair - image)
    if random.random() < 0.3:
        scene = object_image(random, portraits, np.median(image[masks[..., FACE] > 0.5], axis=0))
        image = image + blur(masks[..., BACKGROUND], 0.8)[..., None] * (scene - image)
    return image.astype(np.float32)


def random_view(random: Generator, zoom: float) -> np.ndarray:
    """Return the matrix (2, 3) of a head crop, or with a ``zoom`` below 1 of a wide crop."""
    matrix = random_similarity(random, 14, (0.85 * zoom, 1.15 * zoom), 7)
    matrix[1, 2] -= 36 * (1 - zoom)
    matrix[0] = (matrix[0] - [0, 0, SIZE / 2]) * random.choice([-1, 1]) * random.uniform(0.85, 1.1) + [0, 0, SIZE / 2]
    return matrix


def make_sample(portraits: Portraits, index: int, random: Generator) -> tuple[np.ndarray, np.ndarray, np.ndarray]:
    """Return an image, masks (S, S, C) in the order of the parser's classes, and their loss weights (S, S, C)."""
    image, points = portraits.images[index] / np.float32(255), portraits.meshes[index]
    masks, weights = np.zeros((*X.shape, len(CLASSES)), np.float32), np.ones((*X.shape, len(CLASSES)), np.float32)
    for array, stored in ((masks, portraits.masks), (weights, portraits.weights)):
        array[..., [HAIR, SKIN, HEADWEAR, BACKGROUND]] = stored[index] / np.float32(255)
    hair, outline = masks[..., HAIR].copy(), silhouette(points, X.shape)
    masks[..., FACE] = outline * (1 - hair)
    if random.random() < 0.5:  # otherwise smooth skin would be mistaken for a pasted object
        image = cv2.bilateralFilter(image, 5, random.uniform(0.05, 0.3), 3)
    image = recolour(image, masks, portraits, random)
    skin = np.median([image[y, x] for x, y in points[CHEEKS, :2].clip(0, SIZE - 1).astype(int)], axis=0)
    near_face = cv2.dilate(outline, NEAR_FACE)

    def cover(colours: np.ndarray, mask: np.ndarray, *labels: int) -> None:
        mask = blur(mask, random.choice([0.4, 0.5, 0.7, 1.5]))[..., None]
        shadow = np.roll(blur(mask, 3), random.integers(-2, 5, 2), (0, 1))[..., None] * random.uniform(0, 0.4)
        colours = colours * (1 + random.uniform(0, 0.05) * smooth_noise(random, random.integers(30, 90)))[..., None]
        image[:] = image * (1 - shadow) * (1 - mask) + colours * mask
        masks[:] += mask * (np.isin(range(len(CLASSES)), labels) - masks)
        weights[:] += mask * (1 - weights)
        if OCCLUDER in labels and SKIN not in labels:
            weights[..., HEADWEAR:] *= 1 - mask * (1 - near_face[..., None])

    if not portraits.has_glasses[index] and random.random() < 0.35:
        frame = random_glasses(random, points) * (1 - hair * random.integers(2))
        colour = random.choice([0.03, 0.08, 0.15, 0.3, 0.7]) * np.exp(random.normal(0, 0.3, 3))
        image += frame[..., None] * (colour * np.exp(0.5 * smooth_noise(random, 24))[..., None] - image)
        masks[..., GLASSES] = (2 * frame).clip(0, 1)
    if random.random() < 0.2:
        other = random.integers(len(portraits.images))
        source = np.dstack([portraits.images[other], portraits.masks[other, ..., 0]])
        strands = random_warp(source, random, 25, (0.9, 2.2), 40) / np.float32(255)
        cover(strands[..., :3] * random.choice([0.2, 0.5, 1, 1]), strands[..., 3] ** 2, HAIR)
    for _ in range(random.choice([0, 0, 0, 0, 1, 1, 1, 2])):
        position = points[random.choice(mesh.OUTLINE[5:-5] if random.random() < 0.5 else mesh.POINTS), :2]
        if random.random() < 0.45:
            cover(*random_hand(random, position, skin), OCCLUDER, SKIN)
        else:
            kind = random.choice(["blob", "blob", "slab", "stick", "hat", "scarf"])
            mask = object_mask(kind, random, position, points)
            if kind in ("hat", "scarf"):  # in black, these simple shapes would look like hair
                cover(cloth_image(random, 0.3), mask, OCCLUDER, HEADWEAR)
            else:
                cover(object_image(random, portraits, skin), mask, OCCLUDER)
    weights[..., OCCLUDER], weights[..., GLASSES] = near_face, not portraits.has_glasses[index]
    is_wide = random.random() < 0.5
    zoom = random.uniform(*WIDE_ZOOMS) if is_wide else 1.0
    matrix = random_view(random, zoom)
    border = cv2.BORDER_REPLICATE if is_wide else cv2.BORDER_REFLECT
    image, masks, weights = (
        cv2.warpAffine(array, matrix, X.shape, borderMode=border)
        for array in (blur(image, 0.5) if is_wide else image, masks, weights)
    )
    if is_wide:  # the portraits end at the neck, so the rest is made up; repeated edge pixels continue long hair
        length = random.uniform(128, 230)
        column = np.array([[0, 0, 1], [SIZE, 0, 1], [SIZE, length, 1], [0, length, 1]]) @ matrix.T
        inside = (2 * blur(fill_polygon(column, X.shape), 2) + 0.3 * smooth_noise(random, 14) - 0.6).clip(0, 1)
        outside = np.maximum(1 - inside, masks[..., BACKGROUND] * (random.random() < 0.6))
        cover(scene_image(random, portraits, skin), outside, BACKGROUND)
        in_front = (masks[..., HAIR] + masks[..., FACE] + masks[..., OCCLUDER] - masks[..., HEADWEAR]).clip(0, 1)
        torso = torso_mask(random, matrix @ [*points[mesh.CHIN, :2], 1], zoom)
        cover(cloth_image(random, 0.08), torso * (1 - in_front))
        weights[..., OCCLUDER] = cv2.dilate(masks[..., FACE], NEAR_FACE[:9, :9])
        weights[..., GLASSES] = 0  # too thin at this scale
    return augment_lighting(image, random), masks, weights
