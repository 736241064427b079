"""Edit the first frame of any clip, to time ``tempcons paint``: writes hat.png, clothes.png and restyled.png.

python -m experiments.benchmarks.drawn_keyframes CLIP OUT
python -m experiments.benchmarks.bench --apply OUT/clothes.png clip.path=CLIP
"""

import argparse
from pathlib import Path

import cv2
import numpy as np
from PIL import Image

from tempcons.base.arrays import blur, pixel_grid
from tempcons.base.settings.cli import report_errors
from tempcons.compositing.image_ops import gray, ramp
from tempcons.errors import InputError
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.masks.person import segment_person
from tempcons.faces.raster import rasterise
from tempcons.studio.filters.settings import ApplySettings
from tempcons.studio.keyframes.footage import Footage

CLOTH = 235, 190, 50
NECKLINE = 1.7  # its radius around the mouth, in eye distances
# The hat's section from the brim to the top, as radius and height in eye distances.
SECTION = (
    (2.1, 0.1),
    (1.8, 0),
    (1.42, 0.02),
    (1.38, 0.1),
    (1.35, 0.36),
    (1.25, 0.8),
    (1.05, 1.05),
    (0.6, 1.2),
    (0, 1.25),
)
CENTRE, FELT, RIBBON = (0, -0.85, 1.05), (170, 45, 40), (35, 28, 30)


def draw_hat(frame: np.ndarray, head: Head, felt: tuple[int, int, int] = FELT) -> np.ndarray:
    """Return a frame (H, W, 3) uint8 with a felt hat: a shaded surface of revolution in the head's pose."""
    radius, height = cv2.blur(cv2.resize(np.array(SECTION), (2, 48)), (1, 5), borderType=cv2.BORDER_REPLICATE).T[
        ..., None
    ]
    angle = np.linspace(0, 2 * np.pi, 97)
    x = radius * np.sin(angle)
    z = 1.1 * radius * np.cos(angle)
    surface = head.pose.to_image(np.dstack([x, 0.04 * (radius - 1.4).clip(0) * (z**2 - x**2) - height, z]) + CENTRE)
    normals = np.cross(*np.gradient(surface, axis=(0, 1)))
    normals *= -np.sign(normals[..., 2:]) / (np.linalg.norm(normals, axis=2, keepdims=True) + 1e-9)
    colours = np.where(((radius < 1.45) & (height > 0.05) & (height < 0.36))[..., None], RIBBON, felt)
    colours = colours * (0.35 + 0.7 * (normals @ [-0.4, -0.55, -0.73]).clip(0))[..., None]
    corners = np.arange(x.size).reshape(x.shape)[:-1, :-1].reshape(-1, 1)
    triangles = np.concatenate([corners + offsets for offsets in np.array([[0, 1, 97], [1, 98, 97]])])
    size = 2 * len(frame), 2 * frame.shape[1]  # anti-aliasing
    raster = rasterise(2 * surface.reshape(-1, 3), np.concatenate([triangles, triangles[:, ::-1]]), size)
    is_behind = raster.interpolate(surface[..., 2].reshape(-1, 1))[..., 0] > head.pose.to_image(np.array(CENTRE))[2]
    person = segment_person(frame, head.points[mesh.NOSE_BRIDGE, :2], head.pose.scale, True)
    hat = raster.interpolate(np.dstack([colours, np.ones_like(x)]).reshape(-1, 4))
    hat[is_behind & (cv2.resize(person, size[::-1]) > 0.5)] = 0
    hat[..., :3] *= np.random.default_rng(0).normal(1, 0.08, (*size, 1))
    hat = blur(cv2.resize(hat, frame.shape[1::-1], interpolation=cv2.INTER_AREA), 0.5)
    shadow = 1 - 0.8 * blur(hat[..., 3], 0.13 * head.pose.scale) * person
    return np.rint(frame * (shadow * (1 - hat[..., 3]))[..., None] + hat[..., :3]).clip(0, 255).astype(np.uint8)


def draw_shirt(frame: np.ndarray, head: Head) -> np.ndarray:
    """Return a frame (H, W, 3) uint8 in which an opaque checked shirt covers the whole body."""
    scale = head.pose.scale
    person = segment_person(frame, head.points[mesh.NOSE_BRIDGE, :2], scale, True)
    x, y = cv2.split((pixel_grid(frame.shape) - head.points[mesh.INNER_LIPS, :2].mean(0)) / scale)
    alpha = (ramp(person, (0.3, 0.5)) * ramp(np.minimum(np.hypot(x, y) - NECKLINE, y), (0, 0.03)))[..., None]
    shading = 0.6 + blur(gray(frame), 0.2 * scale) / 640 + 0.05 * (np.sin(12 * x) + np.sin(12 * y))
    return np.rint(frame + alpha * (shading[..., None] * CLOTH - frame)).clip(0, 255).astype(np.uint8)


def draw_cartoon(frame: np.ndarray) -> np.ndarray:
    """Return a frame (H, W, 3) uint8 with flat, warm colours and dark outlines."""
    flat = cv2.bilateralFilter(frame, 0, 40, 0.006 * max(frame.shape)).astype(np.float32)
    grey = gray(flat)
    lines = ramp(blur(grey, 3.0) - blur(grey, 1.2), (0.5, 3.0))[..., None]
    colours = 1.8 * (flat - grey[..., None]) + (40 + 0.9 * grey)[..., None] * [1.05, 0.95, 0.8]
    return np.rint(colours * (1 - 0.85 * lines)).clip(0, 255).astype(np.uint8)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("clip", type=Path)
    parser.add_argument("out", type=Path)
    options = parser.parse_args()
    footage = Footage.open(options.clip, ApplySettings())
    if not (heads := next(footage.heads())):
        raise InputError("keyframes", f"the first frame of {options.clip} has no face", "choose another clip")
    options.out.mkdir(parents=True, exist_ok=True)
    frame = footage.clip.frames.take(0)
    Image.fromarray(draw_hat(frame, heads[0])).save(options.out / "hat.png")
    Image.fromarray(draw_shirt(frame, heads[0])).save(options.out / "clothes.png")
    Image.fromarray(draw_cartoon(frame)).save(options.out / "restyled.png")


if __name__ == "__main__":
    with report_errors():
        main()
