"""The photographs that the detail encoder is trained on, and what cameras and light do to them.

Images are (S, S, 3) float32 RGB in [0, 1].
"""

import tarfile
from dataclasses import dataclass
from pathlib import Path

import cv2
import numpy as np
from numpy.random import Generator

from tempcons.base.arrays import blur, resized_square
from tempcons.faces.crop import centre_and_axis, corners, crop_face
from tempcons.faces.detection import detect
from tempcons.video.buffer import RgbBuffer

SHARP_PX = 512
UNALIGNED = "clip_"  # the prefix of video frames, in which the face has to be found
HELD_OUT_EVERY = 12  # of the aligned sharp photographs, which each show another person


@dataclass(frozen=True)
class Photographs:
    """Aligned faces (S, S, 3) uint8."""

    sharp: list[np.ndarray]
    small: list[np.ndarray]  # 128 px; they bring the variety of people, and of textures
    held_out: list[np.ndarray]

    @classmethod
    def read(cls, data: Path) -> Photographs:
        """Read the JPEG files in ``faces512`` and in ``ffhq128/ffhq128.tar``."""
        aligned = []
        frames = []
        for path in sorted((data / "faces512").glob("*.jpg")):
            pixels = _decoded(path.read_bytes())
            if path.name.startswith(UNALIGNED):
                frames += _aligned_faces(pixels)
            else:
                aligned.append(pixels)
        with tarfile.open(data / "ffhq128/ffhq128.tar") as archive:
            files = (archive.extractfile(member) for member in archive if member.name.endswith(".jpg"))
            small = [_decoded(file.read()) for file in files if file]
        trained = [pixels for number, pixels in enumerate(aligned) if number % HELD_OUT_EVERY]
        return cls(2 * trained + frames, small, aligned[::HELD_OUT_EVERY])

    def face(self, random: Generator, side: int) -> np.ndarray:
        """Return a random face, which may be mirrored."""
        pictures = self.sharp if random.random() < 0.72 else self.small
        pixels = pictures[random.integers(len(pictures))][:, :: random.choice([-1, 1])]
        return as_image(resized_square(np.ascontiguousarray(pixels), side))

    def texture(self, random: Generator, side: int) -> np.ndarray:
        """Return something that is no aligned face: a turned face or a mosaic of small ones, often in other colours."""
        if random.random() < 0.5:
            image = self.face(random, side)
        else:
            tiles = [[self.small[index] for index in row] for row in random.integers(len(self.small), size=(2, 2))]
            image = as_image(resized_square(np.vstack([np.hstack(row) for row in tiles]), side))
        matrix = cv2.getRotationMatrix2D(random.uniform(0, side, 2).tolist(), random.uniform(0, 360), 1.0)
        image = cv2.warpAffine(image, matrix, (side, side), flags=cv2.INTER_CUBIC, borderMode=cv2.BORDER_REFLECT)
        if random.random() < 0.6:
            image = saturated(np.ascontiguousarray(image[..., random.permutation(3)]), random.uniform(0.5, 2.5))
        return image.clip(0, 1)


def _decoded(data: bytes) -> np.ndarray:
    pixels = cv2.imdecode(np.frombuffer(data, np.uint8), cv2.IMREAD_COLOR_RGB)
    assert pixels is not None
    return pixels


def _aligned_faces(frame: np.ndarray) -> list[np.ndarray]:
    faces = detect(RgbBuffer(frame))[:1]
    return [crop_face(frame, corners(*centre_and_axis(face.points)), SHARP_PX) for face in faces]


def as_image(pixels: np.ndarray) -> np.ndarray:
    """Convert uint8 pixels to an image."""
    return pixels * np.float32(1 / 255)


def smooth_noise(random: Generator, cells: int, side: int) -> np.ndarray:
    """Return a smooth random field (S, S) with a standard deviation of about 1."""
    return cv2.resize(random.standard_normal((cells, cells), np.float32), (side, side), interpolation=cv2.INTER_CUBIC)


def saturated(image: np.ndarray, factor: float) -> np.ndarray:
    """Scale the saturation."""
    return cv2.transform(image, factor * np.eye(3) + (1 - factor) / 3)


def relit(image: np.ndarray, random: Generator) -> np.ndarray:
    """Change the exposure, the contrast and the colour of the light, which may also come from one side."""
    colour_cast = random.choice([0.04, 0.1, 0.45], p=[0.5, 0.3, 0.2])
    stops = random.normal(0, colour_cast, 3)
    gains = np.exp(random.normal(-0.05, 0.25) + stops - stops.max()).astype(np.float32)
    shading = np.exp(random.uniform(0, 0.18) * smooth_noise(random, 3, len(image)))
    image = cv2.pow(image.clip(0, 1), random.uniform(0.7, 1.6)) * gains * shading[..., None]
    return saturated(image, random.uniform(0.6, 1.3)).clip(0, 1)


def displaced(image: np.ndarray, random: Generator, amount: float) -> np.ndarray:
    """Move and bend an image (S, S, C) by about the fraction ``amount`` of its side."""
    side = len(image)
    rows, columns = np.indices((side, side), np.float32)

    def shift() -> np.ndarray:
        across, down, constant = random.normal(0, amount, 3).tolist()
        bend = 0.4 * amount * side * smooth_noise(random, 7, side)
        return across * (columns - side / 2) + down * (rows - side / 2) + constant * side + bend

    x = columns + shift()
    y = rows + shift()
    parts = np.split(image, image.shape[2] // 3, axis=2)  # OpenCV's cubic interpolation takes at most four channels
    moved = [cv2.remap(part, x, y, cv2.INTER_CUBIC, borderMode=cv2.BORDER_REFLECT) for part in parts]
    return np.concatenate(moved, axis=2).clip(0, 1)


def blurred(image: np.ndarray, random: Generator) -> np.ndarray:
    """Blur an image as motion or a wrong focus does."""
    unit = len(image) / 256
    if random.random() < 0.5:
        return blur(image, random.uniform(0.5, 2) * unit)
    radius = round(random.uniform(2, 8) * unit)
    kernel = np.zeros((2 * radius + 1, 2 * radius + 1), np.float32)
    end = random.integers(0, 2 * radius + 1, 2)
    cv2.line(kernel, end.tolist(), (2 * radius - end).tolist(), 1.0)
    return cv2.filter2D(image, -1, kernel / kernel.sum())


def recorded(image: np.ndarray, random: Generator, grain: float) -> np.ndarray:
    """Add what the encoder should ignore: grain of this standard deviation, and sometimes compression."""
    if not grain:
        return image
    noise = random.standard_normal((*image.shape[:2], random.choice([1, 3])), np.float32)
    if random.random() < 0.5:
        noise = 2 * blur(noise, 0.7).reshape(noise.shape)
    image = (image + grain * noise).clip(0, 1)
    if random.random() < 0.3:
        quality = [cv2.IMWRITE_JPEG_QUALITY, int(random.integers(60, 95))]
        _, data = cv2.imencode(".jpg", np.rint(255 * image[..., ::-1]).astype(np.uint8), quality)
        image = as_image(_decoded(data.tobytes()))
    return image
