"""What users do to a frame in an image editor, and what an image model does to it besides."""

import io
from pathlib import Path

import cv2
import numpy as np
import pytest
from PIL import Image
from tiny import ROOT

from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.raster import fill_polygon, rasterise
from tempcons.faces.template import load_template

FOREHEAD, LEFT_CHEEK, RIGHT_CHEEK, CHIN = 151, 50, 280, 199  # points of the mesh
BLUE = (30, 90, 230)


def shared_clip(name: str) -> Path:
    """A clip of a real person; the test is skipped where there is none."""
    path = ROOT.parent / "shared" / "data" / name
    if not path.is_file():
        pytest.skip(f"no {path}")
    return path


def dot(image: np.ndarray, head: Head, point: int, colour=BLUE, radius: float = 0.12) -> np.ndarray:
    """With an opaque disc at a point of the mesh; ``radius`` is in eye distances."""
    centre = np.rint(16 * head.points[point, :2]).astype(int).tolist()
    return cv2.circle(image.copy(), centre, round(16 * radius * head.pose.scale), colour, -1, cv2.LINE_AA, 4)


def colour_at(image: np.ndarray, head: Head, point: int) -> np.ndarray:
    """(3,) the mean of 3 x 3 pixels at a point of the mesh."""
    return cv2.getRectSubPix(image.astype(np.float32), (3, 3), head.points[point, :2].tolist()).mean((0, 1))


def make_up(image: np.ndarray, head: Head) -> np.ndarray:
    """With translucent lipstick and blush."""
    outer = fill_polygon(head.points[mesh.OUTER_LIPS], image.shape[:2])
    inner = fill_polygon(head.points[mesh.INNER_LIPS], image.shape[:2])
    distances = np.linalg.norm(np.indices(image.shape[:2]).T - head.points[RIGHT_CHEEK, 1::-1], axis=2).T
    blush = np.exp(-((distances / (0.22 * head.pose.scale)) ** 2))
    tint = (outer - inner).clip(0)[..., None] * [0, 0.6, 0.4] + blush[..., None] * [0, 0.18, 0.08]
    return np.rint(image * (1 - tint)).astype(np.uint8)


def scar(image: np.ndarray, head: Head) -> np.ndarray:
    """With a thin, reddish line on a cheek."""
    ends = np.rint(head.points[[117, 205], :2]).astype(int).tolist()
    return cv2.line(
        image.copy(), *ends, (colour_at(image, head, LEFT_CHEEK) * [0.8, 0.55, 0.55]).tolist(), 2, cv2.LINE_AA
    )


def tattoo(image: np.ndarray, head: Head) -> np.ndarray:
    """With letters on the forehead."""
    start = np.rint(head.points[108, :2]).astype(int).tolist()
    return cv2.putText(image.copy(), "INK", start, cv2.FONT_HERSHEY_SIMPLEX, 0.5, (20, 25, 40), 2, cv2.LINE_AA)


def through_image_model(image: np.ndarray, factor: float) -> np.ndarray:
    """Shifted by a few pixels, scaled by a factor, recoloured and compressed."""
    shift = np.array([[1.004, 0, 3.3], [0, 1.004, -2.6]])
    moved = cv2.warpAffine(image, shift, image.shape[1::-1], flags=cv2.INTER_CUBIC, borderMode=cv2.BORDER_REFLECT)
    scaled = Image.fromarray(moved).resize((round(factor * image.shape[1]), round(1.02 * factor * image.shape[0])))
    tinted = (255 * (np.asarray(scaled) / 255) ** 0.94 * [1.03, 1, 0.95] + 2).clip(0, 255).astype(np.uint8)
    file = io.BytesIO()
    Image.fromarray(tinted).save(file, "JPEG", quality=85)
    return np.asarray(Image.open(file))


def with_face_of(image: np.ndarray, head: Head, other: np.ndarray, other_head: Head) -> np.ndarray:
    """With another face, warped point by point onto this one, matched in colour and feathered."""
    template = load_template()
    scale = head.pose.scale
    raster = rasterise(head.points, template.triangles[template.is_face], image.shape[:2])
    face = cv2.remap(other, *cv2.split(raster.interpolate(other_head.points[:, :2])), cv2.INTER_CUBIC)
    inner = cv2.erode((raster.index >= 0).astype(np.float32), np.ones((int(scale / 4),) * 2))
    alpha = cv2.GaussianBlur(inner, (0, 0), 0.04 * scale)[..., None]
    gain = image[inner > 0].mean(0) / face[inner > 0].mean(0)
    return (image * (1 - alpha) + alpha * gain * face).clip(0, 255).astype(np.uint8)


def surgical_mask(frame, head, colour):
    """Draw pleated cloth over nose, mouth and chin, lit from one side; return the frame, and the cloth's bool mask."""
    outline = head.points[[195, 346, 454, 361, 397, 379, 152, 150, 172, 132, 234, 117], :2]
    cloth = cv2.fillPoly(np.zeros(frame.shape[:2], np.uint8), [np.rint(outline).astype(np.int32)], 1) > 0
    y, x = (np.indices(cloth.shape) - head.points[1, 1::-1, None, None]) / head.pose.scale
    shading = 0.85 + 0.15 * x + 0.06 * np.sin(20 * y)
    return np.where(cloth[..., None], (shading[..., None] * colour).clip(0, 255).astype(np.uint8), frame), cloth
