"""What a code can't describe: hands, objects, captions, paint, strands of hair and busy backgrounds.

Images are (S, S, 3) float32 RGB in [0, 1], and masks (S, S) float32 in [0, 1]. Places are fractions of the side.
"""

import string

import cv2
import numpy as np
from numpy.random import Generator
from PIL import Image, ImageDraw, ImageFont

from experiments.weights.detail.pictures import Photographs, as_image, smooth_noise
from tempcons.base.arrays import blur

Layer = tuple[np.ndarray, np.ndarray]  # colours that broadcast to an image, and their mask


def occluded(image: np.ndarray, random: Generator, photographs: Photographs, count: int) -> Layer:
    """Return an image with so many occluders, and the mask of what is still visible."""
    side = len(image)
    visible = np.ones((side, side), np.float32)
    for kind in random.choice(["hand", "object", "background", "caption", "paint", "strands"], count):
        match kind:
            case "hand":
                layers = hand(random, image)
            case "object":
                layers = [(photographs.texture(random, side), blob(random, side))]
            case "background":
                layers = [(photographs.texture(random, side), around_head(random, side))]
            case "caption":
                layers = caption(random, side)
            case "paint":
                layers = paint(random, side)
            case _:
                layers = strands(random, side)
        for colours, mask in layers:
            image = image + mask[..., None] * (colours - image)
            visible *= 1 - mask
    return image.clip(0, 1), visible


def stroke(points: np.ndarray, width: float, side: int) -> np.ndarray:
    """Return the mask of a line with round ends through points (K, 2)."""
    canvas = np.zeros((side, side), np.uint8)
    corners = (16 * side * points).astype(np.int32)
    cv2.polylines(canvas, [corners], False, 255, max(1, round(width * side)), cv2.LINE_AA, shift=4)
    return as_image(canvas)


def direction(angle: float) -> np.ndarray:
    """Return the unit vector (2,) at an angle in radians."""
    return np.array([np.cos(angle), np.sin(angle)])


def hand(random: Generator, face: np.ndarray) -> list[Layer]:
    """Return an arm and bent fingers in the colour of a face's skin, each shaded like a cylinder."""
    side = len(face)
    skin = face[side // 2 : 5 * side // 8, 3 * side // 8 : 5 * side // 8].mean((0, 1))
    skin = skin * np.exp(random.normal(0, 0.2) + random.normal(0, 0.05, 3)).astype(np.float32)
    palm = random.uniform([0.15, 0.55], [0.85, 1.0])
    angle = random.normal(-np.pi / 2, 0.7)
    width = random.uniform(0.05, 0.1)
    limbs = [(np.stack([palm, palm - 0.6 * direction(angle)]), 3.5 * width)]
    for finger in range(random.integers(1, 6)):
        root = palm + (finger - 2) * 0.8 * width * direction(angle + np.pi / 2)
        bends = angle + 0.1 * (finger - 2) + random.normal(0, 0.25, 3).cumsum()
        bones = [random.uniform(1, 2) * width * direction(bend) for bend in bends]
        limbs.append((np.cumsum([root, *bones], axis=0), width))
    texture = 0.06 * smooth_noise(random, 10, side) + 0.02 * smooth_noise(random, 90, side)
    layers = []
    for points, thickness in limbs:
        mask = stroke(points, thickness, side)
        shading = 0.25 + 0.85 * cv2.blur(mask, (round(0.6 * width * side),) * 2) + texture
        layers.append((skin * shading[..., None], mask))
    return layers


def blob(random: Generator, side: int) -> np.ndarray:
    """Return the mask of a few round shapes, with a sharp or a soft edge."""
    return (random.uniform(8, 60) * (smooth_noise(random, 5, side) - 0.8)).clip(0, 1)


def around_head(random: Generator, side: int) -> np.ndarray:
    """Return the mask of what lies outside a rough oval."""
    rows, columns = np.indices((side, side), np.float32) / side
    radius = np.hypot((columns - 0.5) / random.uniform(0.27, 0.42), (rows - 0.55) / random.uniform(0.42, 0.6))
    return (60 * (radius - 1 + 0.06 * smooth_noise(random, 6, side))).clip(0, 1)


def caption(random: Generator, side: int) -> list[Layer]:
    """Return two lines of random letters, which may have an outline."""
    letters = list(string.ascii_letters + string.digits + 10 * " ")
    text = "\n".join("".join(random.choice(letters, 24)) for _ in range(2))
    height = random.uniform(0.04, 0.14) * side
    font = ImageFont.load_default(height)
    x, y = (side * random.uniform([-0.2, 0.2], [0.3, 0.85])).tolist()
    weight = random.uniform(0, 0.04) * height
    colour = bright_colour(random) if random.random() < 0.4 else np.ones(3, np.float32)
    layers = []
    for colours, width in (np.zeros(3, np.float32), weight + random.choice([0, 0.08]) * height), (colour, weight):
        canvas = Image.new("L", (side, side))
        ImageDraw.Draw(canvas).text((x, y), text, 255, font, stroke_width=width)
        layers.append((colours, as_image(np.asarray(canvas))))
    return layers


def paint(random: Generator, side: int) -> list[Layer]:
    """Return a few strokes in plain colours."""
    layers = []
    for _ in range(random.integers(1, 6)):
        points = random.uniform(0.15, 0.85, 2) + random.normal(0, 0.07, (2, 2))
        layers.append((bright_colour(random), stroke(points, random.uniform(0.01, 0.14), side)))
    return layers


def strands(random: Generator, side: int) -> list[Layer]:
    """Return thin curved lines that hang from the top of the head."""
    mask = np.zeros((side, side), np.float32)
    root = random.uniform([0.2, 0.05], [0.8, 0.3])
    for _ in range(random.integers(3, 20)):
        angles = random.normal(np.pi / 2, 0.3) + random.normal(0, 0.1, 12).cumsum()
        steps = [random.uniform(0.02, 0.06) * direction(angle) for angle in angles]
        points = np.cumsum([root + random.normal(0, 0.04, 2), *steps], axis=0)
        mask = np.maximum(mask, random.uniform(0.4, 1) * stroke(points, random.uniform(0.002, 0.008), side))
    colour = random.random() ** 2 * np.array([1, 0.8, 0.6], np.float32)
    return [(colour, blur(mask, 0.4 * side / 256))]


def bright_colour(random: Generator) -> np.ndarray:
    """Return a colour (3,) that tends to be saturated."""
    return random.beta(0.5, 0.5, 3).astype(np.float32)
