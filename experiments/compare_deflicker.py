"""Measure ``tempcons steady`` next to other ways to take the flicker out of an edit (the table in docs/steady.md).

"colour" is how far the mean colours of 12 x 8 regions are from the edit's, in levels of 255.

python -m experiments.compare_deflicker original.mp4 edited.mp4 --frames 60
"""

import argparse
import tempfile
from collections.abc import Iterator
from fractions import Fraction
from pathlib import Path

import av
import cv2
import numpy as np
import torch

from tempcons.api import compose
from tempcons.baselines.dvp import DeepVideoPrior, fit_video_prior
from tempcons.baselines.methods import DeepVideoPriorBaseline
from tempcons.cache import Cache
from tempcons.deflicker.pair import resized
from tempcons.deflicker.run import whole_frames
from tempcons.deflicker.steps import make_steady
from tempcons.family import load_lpips
from tempcons.frames import Frames
from tempcons.metrics.evaluate import reduced_size
from tempcons.metrics.ewarp import share
from tempcons.metrics.table import print_table
from tempcons.video.clip import ClipConfig, read_clip
from tempcons.video.encode import VideoSettings
from tempcons.video.write import write_video

# Name, options, and how many frames it leaves out at each end.
FILTERS = {"ffmpeg deflicker": ("deflicker", "", 0), "ffmpeg tmedian": ("tmedian", "radius=2", 2)}
COLUMNS = ("e_warp", "e_long", "sharpness", "colour")
REGIONS = (12, 8)  # across and down


def filtered(frames: np.ndarray, name: str, options: str, margin: int) -> Iterator[np.ndarray]:
    """(T, H, W, 3) uint8 frames after one of FFmpeg's filters."""
    graph = av.filter.Graph()
    height, width = frames.shape[1:3]
    layout = av.VideoFormat("yuv444p", width, height)
    source = graph.add_buffer(width=width, height=height, format=layout, time_base=Fraction(1, 25))
    graph.link_nodes(source, graph.add(name, options), graph.add("buffersink")).configure()
    for t, pixels in enumerate(np.pad(frames, [(margin, margin), (0, 0), (0, 0), (0, 0)], "edge")):
        frame = av.VideoFrame.from_ndarray(pixels, format="rgb24").reformat(format="yuv444p")
        frame.pts, frame.time_base = t, Fraction(1, 25)
        graph.push(frame)
    graph.push(None)
    for _ in frames:
        found = graph.pull()
        assert isinstance(found, av.VideoFrame)
        yield found.to_ndarray(format="rgb24")


def region_colours(frames: np.ndarray) -> np.ndarray:
    """(8, 12, 3): the mean colour of each region of a video, in levels."""
    return np.mean([cv2.resize(frame, REGIONS, interpolation=cv2.INTER_AREA).astype(float) for frame in frames], 0)


def by_video_prior(edited: np.ndarray, original: np.ndarray, folder: Path) -> np.ndarray:
    """(T, H, W, 3) uint8 frames after Deep Video Prior, with the settings of ``baselines=[dvp]``."""
    config = compose("baselines=[dvp]")
    settings = config.baselines["dvp"]
    assert isinstance(settings, DeepVideoPriorBaseline)
    module = DeepVideoPrior(load_lpips(), config.seed, settings)
    fit_video_prior(module, Frames(original), Frames(edited), config.trainer, folder, torch.device("cpu"))
    return Frames.open(folder / "frames.npy").take(slice(None))


def main() -> None:
    """Print a table of the original, the edit, and what each method makes of it."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("original")
    parser.add_argument("edited")
    parser.add_argument("--frames", type=int, default=60, help="the first ones")
    parser.add_argument("--size", type=int, help="longer side in px at most, at which all are compared")
    parser.add_argument("--dvp", action="store_true", help="Deep Video Prior too: at 320 px a quarter minute a frame")
    given = parser.parse_args()
    with tempfile.TemporaryDirectory() as scratch:
        cache = Cache(Path(scratch))
        for name in ("original", "edited"):
            clip = read_clip(ClipConfig(getattr(given, name), num_frames=given.frames), cache)
            small = (resized(frame, reduced_size(clip.frames.size, given.size)) for frame in clip.frames.stream())
            write_video(Path(scratch) / f"{name}.mkv", small, VideoSettings(clip.fps, lossless=True))
        made = make_steady(f"{scratch}/edited.mkv", f"{scratch}/original.mkv", cache)
        pair = made.pair
        original = np.stack([pair.source(position, pair.edited.size) for position in range(len(pair.edited))])
        videos = {"original": original, "edited": pair.edited.take(slice(None))}
        for name, filter_ in FILTERS.items():
            videos[name] = np.stack(list(filtered(videos["edited"], *filter_)))
        if given.dvp:
            videos["deep video prior"] = by_video_prior(videos["edited"], original, Path(scratch))
        videos["tempcons steady"] = np.stack(list(made.stream()))
        rows = {}
        for name, frames in videos.items():
            metrics = whole_frames(made)
            for _ in metrics.watch(frames):
                pass
            change = np.abs(region_colours(frames) - region_colours(videos["edited"]))
            rows[name] = {**metrics.compute(), "colour": float(change.mean())}
    sharp = rows["edited"]["sharpness"]
    rows = {name: {**row, "sharpness": share(row["sharpness"], sharp)} for name, row in rows.items()}
    print_table(Path(given.edited).name, rows, COLUMNS, baseline="original")


if __name__ == "__main__":
    main()
