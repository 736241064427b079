"""Render the animation of docs/paint.md: draw a hat on one frame of the demo clip, restyle it, and propagate either.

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
from experiments.benchmarks.drawn_keyframes import draw_hat
from experiments.figures.demo_animation import COLUMNS, FRAME_MS, GAP_PX, TILE_PX, read_tiles
from tempcons.base.arrays import blur
from tempcons.compositing.image_ops import gray, ramp
from tempcons.networks.weights import registry
from tempcons.studio.filters.settings import ApplySettings
from tempcons.studio.keyframes.footage import Footage

FRAMES = range(0, 48, 2)
# The wash's colour at some intensities of the frame, from the ink to the paper.
WASH = {0: (18, 24, 64), 70: (44, 72, 140), 115: (110, 160, 205), 150: (205, 226, 236), 200: (252, 247, 232)}


def draw_ink_wash(frame: np.ndarray) -> np.ndarray:
    """Return a frame (H, W, 3) uint8 as a wash of blue ink with outlines."""
    grey = gray(cv2.bilateralFilter(frame, 0, 20, 2.5).astype(np.float32))
    lines = ramp(blur(grey, 1.6) - blur(grey, 0.7), (0.8, 4.0))[..., None]
    wash = np.dstack([np.interp(grey, list(WASH), channel) for channel in zip(*WASH.values(), strict=True)])
    return np.rint(wash + 0.8 * lines * (np.array(WASH[0]) - wash)).astype(np.uint8)


def painted_tiles(clip: Path, keyframe: np.ndarray, caption: str) -> list[np.ndarray]:
    """Return the tiles of a keyframe (H, W, 3) uint8, and of the clip that follows it."""
    with TemporaryDirectory() as folder:
        picture = Path(folder, "keyframe.png")
        Image.fromarray(keyframe).save(picture)
        result = tempcons.paint(clip, picture, f"output.root={folder}", f"clip.num_frames={FRAMES.stop}").result
        still = read_tiles(result, range(1), caption).repeat(len(FRAMES), 0)
        square = Image.fromarray(keyframe[:, COLUMNS])
        still[:, :TILE_PX, :TILE_PX] = square.resize((TILE_PX, TILE_PX), Image.Resampling.LANCZOS)
        return [still, read_tiles(result, FRAMES, "tempcons paint")]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("out", help="the file to write")
    out = parser.parse_args().out
    clip = registry.require(["demo-clip"])["demo-clip"]
    footage = Footage.open(clip, ApplySettings())
    [[head]] = islice(footage.heads(), 1)
    frame = footage.clip.frames.take(0)
    columns = [read_tiles(clip, FRAMES, "source"), *painted_tiles(clip, draw_hat(frame, head), "one edited frame")]
    columns += painted_tiles(clip, draw_ink_wash(frame), "one restyled frame")
    first, *rest = map(Image.fromarray, np.concatenate(columns, axis=2)[:, :, :-GAP_PX])
    first.save(out, save_all=True, append_images=rest + rest[-2::-1], duration=2 * FRAME_MS, loop=0, quality=70)


if __name__ == "__main__":
    main()
