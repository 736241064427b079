"""Render the README's animation: the demo clip next to four edits of it.

python -m experiments.demo_animation docs/demo.webp
"""

import argparse
from pathlib import Path

import numpy as np
from PIL import Image

import tempcons
from tempcons.commands.apply import split_settings
from tempcons.video.read import probe, read_pyav
from tempcons.weights import registry

EDITS = "eyeglasses", "older", "nada_sketch", "nada_pixar"
FRAMES = range(10, 34)  # he begins to smile
COLUMNS = slice(140, 500)  # a square around the head
TILE_PX, GAP_PX, FRAME_MS = 220, 4, 50


def read_tiles(video: Path, frames: range) -> np.ndarray:
    """Return the head in some frames of a video, as (T, TILE_PX, TILE_PX + GAP_PX, 3) uint8."""
    squares = (Image.fromarray(frame[:, COLUMNS]) for frame in read_pyav(probe(video), frames))
    tiles = np.stack([np.asarray(square.resize((TILE_PX, TILE_PX), Image.Resampling.LANCZOS)) for square in squares])
    return np.pad(tiles, [(0, 0), (0, 0), (0, GAP_PX), (0, 0)], constant_values=255)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("arguments", nargs="+", help="the file to write, and settings as for train.py")
    [out], settings = split_settings(parser.parse_args().arguments)
    settings += [f"clip.start={FRAMES.start}", f"clip.num_frames={len(FRAMES)}"]
    videos = [tempcons.edit("demo", edit, *settings).video for edit in EDITS]
    columns = [read_tiles(registry.require(["demo-clip"])["demo-clip"], FRAMES)]
    columns += [read_tiles(video, range(len(FRAMES))) for video in videos]
    first, *rest = map(Image.fromarray, np.concatenate(columns, axis=2)[:, :, :-GAP_PX])
    first.save(out, save_all=True, append_images=rest + rest[-2::-1], duration=FRAME_MS, loop=0, quality=70)


if __name__ == "__main__":
    main()
