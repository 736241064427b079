"""Render the manual's animation of ``tempcons steady``: paint each frame of the demo clip by itself, and steady it.

python -m experiments.figures.demo_steady docs/steady.webp
"""

import argparse
from pathlib import Path
from tempfile import TemporaryDirectory

import cv2
import numpy as np
from PIL import Image

import tempcons
from experiments.figures.demo_animation import FRAME_MS, FRAMES, GAP_PX, read_tiles
from experiments.figures.demo_hat import draw_ink_wash
from tempcons.base.arrays import blur
from tempcons.compositing.image_ops import gray
from tempcons.networks.weights import registry
from tempcons.video.encode import VideoSettings
from tempcons.video.read import probe, read_pyav
from tempcons.video.write import write_video

# The width of each brush in pixels, and by how much the canvas must still differ from the frame for it to paint there.
BRUSHES = {7: 0, 4: 25, 2: 35, 1: 45}
STROKE_LENGTH, SHADE_NOISE = 1.5, 7.0  # in widths to either side; in intensities from 0 to 255


def paint(frame: np.ndarray, random: np.random.Generator) -> np.ndarray:
    """Return a frame (H, W, 3) uint8 as brush strokes along its edges, from coarse to fine (Hertzmann 1998)."""
    canvas = frame.copy()
    for width, tolerance in BRUSHES.items():
        target = blur(frame.astype(np.float32), width / 2)
        down, right = np.gradient(blur(gray(target), width))
        places = np.argwhere(np.linalg.norm(canvas - target, axis=2) >= tolerance)
        for y, x in random.permutation(places)[: len(places) // width**2]:
            angle = np.arctan2(right[y, x], -down[y, x])
            reach = STROKE_LENGTH * width * np.array([np.cos(angle), np.sin(angle)])
            start = np.rint(np.subtract((x, y), reach)).astype(int).tolist()
            end = np.rint(np.add((x, y), reach)).astype(int).tolist()
            cv2.line(canvas, start, end, (target[y, x] + random.normal(0, SHADE_NOISE)).tolist(), width, cv2.LINE_AA)
    return canvas


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("out", help="the file to write")
    out = parser.parse_args().out
    clip = registry.require(["demo-clip"])["demo-clip"]
    video = probe(clip)
    random = np.random.default_rng(0)
    with TemporaryDirectory() as folder:
        frames = (paint(draw_ink_wash(frame), random) for frame in read_pyav(video, range(FRAMES.stop)))
        edit = write_video(Path(folder, "painted.mp4"), frames, VideoSettings(float(video.fps)))
        result = tempcons.steady(clip, edit, f"output.root={folder}", f"output.cache={folder}/cache").video
        assert result is not None
        videos = {"source": clip, "painted frame by frame": edit, "tempcons steady": result}
        columns = [read_tiles(path, FRAMES, caption) for caption, path in videos.items()]
    first, *rest = map(Image.fromarray, np.concatenate(columns, axis=2)[:, :, :-GAP_PX])
    first.save(out, save_all=True, append_images=rest + rest[-2::-1], duration=FRAME_MS, loop=0, quality=70)


if __name__ == "__main__":
    main()
