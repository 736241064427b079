"""Render the README's second animation: draw a hat on one frame of the demo clip, and propagate it.

python -m experiments.figures.demo_hat docs/hat.webp
"""

import argparse
from itertools import islice
from pathlib import Path
from tempfile import TemporaryDirectory

import cv2
import numpy as np
from PIL import Image

import tempcons
from experiments.figures.demo_animation import COLUMNS, FRAME_MS, GAP_PX, TILE_PX, read_tiles
from tempcons.compositing.image_ops import blur
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.masks.person import segment_person
from tempcons.faces.raster import rasterise
from tempcons.filters.settings import ApplySettings
from tempcons.painting.footage import Footage
from tempcons.weights import registry

FRAMES = range(0, 48, 2)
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
    x, z = radius * np.sin(angle), 1.1 * radius * np.cos(angle)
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


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("out", help="the file to write")
    out, clip = parser.parse_args().out, registry.require(["demo-clip"])["demo-clip"]
    footage = Footage.open(clip, ApplySettings())
    [[head]] = islice(footage.heads(), 1)
    with TemporaryDirectory() as folder:
        Image.fromarray(draw_hat(footage.clip.frames.take(0), head)).save(keyframe := Path(folder, "hat.png"))
        result = tempcons.paint(clip, keyframe, f"output.root={folder}", f"clip.num_frames={FRAMES.stop}").result
        still = read_tiles(result, range(1), "one edited frame").repeat(len(FRAMES), 0)
        square = Image.fromarray(np.asarray(Image.open(keyframe))[:, COLUMNS])
        still[:, :TILE_PX, :TILE_PX] = square.resize((TILE_PX, TILE_PX), Image.Resampling.LANCZOS)
        columns = [read_tiles(clip, FRAMES, "source"), still, read_tiles(result, FRAMES, "tempcons paint")]
    first, *rest = map(Image.fromarray, np.concatenate(columns, axis=2)[:, :, :-GAP_PX])
    first.save(out, save_all=True, append_images=rest + rest[-2::-1], duration=2 * FRAME_MS, loop=0, quality=70)


if __name__ == "__main__":
    main()
