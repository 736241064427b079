"""Render the README's animation: the demo clip next to its sketch, frame by frame and after the phases.

python -m experiments.figures.demo_animation docs/demo.webp
"""

import argparse
import json
from pathlib import Path

import numpy as np
from PIL import Image, ImageDraw

import tempcons
from tempcons.networks.weights import registry
from tempcons.studio.commands.apply import split_settings
from tempcons.video.read import probe, read_pyav

EDIT = "nada_sketch"  # as in make demo
# The caption of each video in a run's report, by the run's inversion. PTI starts from a separate code for each frame.
PANELS = {
    "pti": {"direct": "direct edit, inversion=pti"},
    "joint": {"direct": "direct edit, default inversion", "result": "tempcons, default inversion"},
}
FRAMES = range(10, 34)  # he begins to smile
COLUMNS = slice(140, 500)  # a square around the head
FACE = slice(70, 310), slice(185, 425)  # a square, so close that the flicker shows
TILE_PX, GAP_PX, CAPTION_PX, FRAME_MS = 240, 4, 24, 50


def read_tiles(
    video: Path, frames: range, caption: str, square: tuple[slice, slice] = (slice(None), COLUMNS)
) -> np.ndarray:
    """Return a square of some frames of a video, as (T, TILE_PX + CAPTION_PX, TILE_PX + GAP_PX, 3) uint8."""
    squares = (Image.fromarray(frame[square]) for frame in read_pyav(probe(video), frames))
    tiles = np.stack([np.asarray(square.resize((TILE_PX, TILE_PX), Image.Resampling.LANCZOS)) for square in squares])
    label = Image.new("RGB", (TILE_PX, CAPTION_PX), "white")
    ImageDraw.Draw(label).text((TILE_PX / 2, CAPTION_PX / 2), caption, "black", anchor="mm", font_size=16)
    tiles = np.concatenate([tiles, np.stack([np.asarray(label)] * len(tiles))], axis=1)
    return np.pad(tiles, [(0, 0), (0, 0), (0, GAP_PX), (0, 0)], constant_values=255)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("arguments", nargs="+", help="the file to write, and settings as for train.py")
    [out], settings = split_settings(parser.parse_args().arguments)
    settings = [*settings, f"clip.start={FRAMES.start}", f"clip.num_frames={len(FRAMES)}"]
    columns = [read_tiles(registry.require(["demo-clip"])["demo-clip"], FRAMES, "source", FACE)]
    for inversion, captions in PANELS.items():
        untrained = [] if "result" in captions else ["phase1.steps=0", "phase2.steps=0"]
        run = tempcons.edit("demo", EDIT, f"inversion={inversion}", *settings, *untrained)
        manifest = json.loads((run.folder / "manifest.json").read_bytes())
        [folder] = (Path(step["path"]) for step in manifest["steps"] if step["step"] == "full_frames")
        for name, caption in captions.items():
            columns.append(read_tiles(folder / f"{name}.mp4", range(len(FRAMES)), caption, FACE))
    first, *rest = map(Image.fromarray, np.concatenate(columns, axis=2)[:, :, :-GAP_PX])
    first.save(out, save_all=True, append_images=rest + rest[-2::-1], duration=FRAME_MS, loop=0, quality=70)


if __name__ == "__main__":
    main()
