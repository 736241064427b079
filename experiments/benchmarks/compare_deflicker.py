"""Compare ``tempcons steady`` with other deflickering methods (the table in docs/results.md).

"colour" is the distance of the mean colours of 12 x 8 regions from the edit's, as an intensity (0 to 255).

python -m experiments.benchmarks.compare_deflicker original.mp4 edited.mp4 --frames 60
"""

import argparse
import tempfile
from collections.abc import Iterator
from fractions import Fraction
from pathlib import Path

import av
import cv2
import numpy as np
import pandas as pd
import torch

from tempcons.api import compose
from tempcons.base.cache import Cache
from tempcons.base.frames import Frames, reduced_size
from tempcons.consistency.metrics.ewarp import safe_ratio
from tempcons.networks.family import load_lpips
from tempcons.run.baselines.dvp import DeepVideoPrior, fit_video_prior
from tempcons.run.baselines.methods import DeepVideoPriorBaseline
from tempcons.run.metrics.table import print_table
from tempcons.tools.deflicker.pair import resized
from tempcons.tools.deflicker.run import full_frame_metrics
from tempcons.tools.deflicker.steps import remove_flicker
from tempcons.video.clip import ClipConfig, read_clip
from tempcons.video.encode import VideoSettings
from tempcons.video.write import write_video

# FFmpeg's filter name, its options, and the number of frames that it drops at each end.
FILTERS = {"ffmpeg deflicker": ("deflicker", "", 0), "ffmpeg tmedian": ("tmedian", "radius=2", 2)}
COLUMNS = ("e_warp", "e_long", "sharpness", "colour")
REGIONS = (12, 8)  # columns, rows


def apply_ffmpeg_filter(frames: np.ndarray, name: str, options: str, margin: int) -> Iterator[np.ndarray]:
    """Apply one of FFmpeg's filters to (T, H, W, 3) uint8 frames."""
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
        output = graph.pull()
        assert isinstance(output, av.VideoFrame)
        yield output.to_ndarray(format="rgb24")


def region_colours(frames: np.ndarray) -> np.ndarray:
    """Return the mean colour (8, 12, 3) of each region of a video, from 0 to 255."""
    return np.mean([cv2.resize(frame, REGIONS, interpolation=cv2.INTER_AREA).astype(float) for frame in frames], 0)


def apply_video_prior(edited: np.ndarray, original: np.ndarray, folder: Path) -> np.ndarray:
    """Apply Deep Video Prior to (T, H, W, 3) uint8 frames, with the settings of ``baselines=[dvp]``."""
    config = compose("baselines=[dvp]")
    settings = config.baselines["dvp"]
    assert isinstance(settings, DeepVideoPriorBaseline)
    module = DeepVideoPrior(load_lpips(), config.seed, settings)
    fit_video_prior(module, Frames(original), Frames(edited), config.trainer, folder, torch.device("cpu"))
    return Frames.open(folder / "frames.npy").take(slice(None))


def main() -> None:
    """Print a table of metrics for the original, the edit, and each method's result."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("original")
    parser.add_argument("edited")
    parser.add_argument("--frames", type=int, default=60, help="number of frames, from the start")
    parser.add_argument("--size", type=int, help="downscale to this longer side, in pixels")
    parser.add_argument("--dvp", action="store_true", help="also run Deep Video Prior (15 s per frame at 320 px)")
    parser.add_argument("--csv", type=Path, metavar="FILE", help="also save the table")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as scratch:
        cache = Cache(Path(scratch))
        for name in ("original", "edited"):
            clip = read_clip(ClipConfig(getattr(args, name), num_frames=args.frames), cache)
            small = (resized(frame, reduced_size(clip.frames.size, args.size)) for frame in clip.frames.stream())
            write_video(Path(scratch) / f"{name}.mkv", small, VideoSettings(clip.fps, lossless=True))
        result = remove_flicker(f"{scratch}/edited.mkv", f"{scratch}/original.mkv", cache)
        pair = result.pair
        original = np.stack([pair.source(position, pair.edited.size) for position in range(len(pair.edited))])
        videos = {"original": original, "edited": pair.edited.take(slice(None))}
        for name, filter_ in FILTERS.items():
            videos[name] = np.stack(list(apply_ffmpeg_filter(videos["edited"], *filter_)))
        if args.dvp:
            videos["deep video prior"] = apply_video_prior(videos["edited"], original, Path(scratch))
        videos["tempcons steady"] = np.stack(list(result.stream()))
        rows = {}
        for name, frames in videos.items():
            metrics = full_frame_metrics(result)
            for _ in metrics.watch(frames):
                pass
            change = np.abs(region_colours(frames) - region_colours(videos["edited"]))
            rows[name] = {**metrics.compute(), "colour": float(change.mean())}
    edit_sharpness = rows["edited"]["sharpness"]
    rows = {name: {**row, "sharpness": safe_ratio(row["sharpness"], edit_sharpness)} for name, row in rows.items()}
    print_table(Path(args.edited).name, rows, COLUMNS, baseline="original")
    if args.csv:
        pd.DataFrame.from_dict(rows, orient="index").to_csv(args.csv)


if __name__ == "__main__":
    main()
