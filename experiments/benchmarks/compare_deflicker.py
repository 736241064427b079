"""Compare ``tempcons steady`` with other ways to remove flicker (the table in docs/steady.md).

python -m experiments.benchmarks.compare_deflicker original.mp4 edited.mp4 --published STIT=stit.mp4

``steady_scores`` explains the columns. "transcodes" is the processor time of the whole command, divided by that of
FFmpeg transcoding the edit with the same encoder.
"""

import argparse
import sys
import tempfile
from collections.abc import Iterator
from fractions import Fraction
from pathlib import Path

import av
import numpy as np
import pandas as pd
import torch

from experiments.benchmarks import bench
from experiments.benchmarks.steady_scores import SteadyScorer
from experiments.folders import ROOT
from experiments.table import markdown
from tempcons.api import compose, setting
from tempcons.base.arrays import resized
from tempcons.base.frames import Frames, reduced_size
from tempcons.base.settings.cli import report_errors
from tempcons.networks.family import load_lpips
from tempcons.run.baselines.dvp import DeepVideoPrior, fit_video_prior
from tempcons.run.baselines.methods import DeepVideoPriorBaseline
from tempcons.tools.deflicker.settings import parse_steady_settings
from tempcons.tools.deflicker.steps import remove_flicker
from tempcons.video.clip import ClipConfig, open_clip
from tempcons.video.encode import VideoSettings
from tempcons.video.write import write_video

# FFmpeg's filter name, its options, and the number of frames that it drops at each end.
FILTERS = {"ffmpeg deflicker": ("deflicker", "", 0), "ffmpeg tmedian": ("tmedian", "radius=2", 2)}
OURS = "tempcons steady"


def apply_ffmpeg_filter(frames: np.ndarray, name: str, options: str, margin: int) -> Iterator[np.ndarray]:
    """Apply one of FFmpeg's filters to (T, H, W, 3) uint8 frames."""
    graph = av.filter.Graph()
    height, width = frames.shape[1:3]
    layout = av.VideoFormat("yuv444p", width, height)
    source = graph.add_buffer(width=width, height=height, format=layout, time_base=Fraction(1, 25))
    graph.link_nodes(source, graph.add(name, options), graph.add("buffersink")).configure()
    for t, pixels in enumerate(np.pad(frames, [(margin, margin), (0, 0), (0, 0), (0, 0)], "edge")):
        frame = av.VideoFrame.from_ndarray(pixels, format="rgb24").reformat(format="yuv444p")
        frame.pts = t
        frame.time_base = Fraction(1, 25)
        graph.push(frame)
    graph.push(None)
    for _ in frames:
        output = graph.pull()
        assert isinstance(output, av.VideoFrame)
        yield output.to_ndarray(format="rgb24")


def apply_video_prior(edited: np.ndarray, original: np.ndarray, folder: Path) -> np.ndarray:
    """Apply Deep Video Prior to (T, H, W, 3) uint8 frames, with the settings of ``baselines=[dvp]``."""
    config = compose("baselines=[dvp]")
    settings = config.baselines["dvp"]
    assert isinstance(settings, DeepVideoPriorBaseline)
    module = DeepVideoPrior(load_lpips(), config.seed, settings)
    fit_video_prior(module, Frames(original), Frames(edited), config.trainer, folder, torch.device("cpu"))
    return Frames.open(folder / "frames.npy").take(slice(None))


def read_frames(path: str | Path, count: int | None = None) -> np.ndarray:
    """Return the first frames (T, H, W, 3) of a video."""
    return np.stack(list(open_clip(ClipConfig(str(path), num_frames=count)).frames.stream()))


def shortened(path: str, count: int | None, side: int | None, copy: Path) -> str:
    """Return a lossless copy of a video's first frames at a reduced size, or the video itself if neither is asked."""
    if count is None and side is None:
        return path
    clip = open_clip(ClipConfig(path, num_frames=count))
    frames = (resized(frame, reduced_size(clip.frames.size, side)) for frame in clip.frames.stream())
    return str(write_video(copy, frames, VideoSettings(clip.fps, lossless=True)))


def compare(args: argparse.Namespace, scratch: Path) -> dict[str, dict[str, float]]:
    """Return the scores of the edit and of each method's result."""
    original = shortened(args.original, args.frames, args.size, scratch / "original.mkv")
    edited = shortened(args.edited, args.frames, args.size, scratch / "edited.mkv")
    folders = setting("output.root", scratch), setting("output.cache", scratch / "cache")
    bench.compile_package(ROOT)
    transcodes = [bench.timed_transcode(edited, scratch)[bench.PROCESSOR] for _ in range(3)]
    seconds = bench.timed_process([sys.executable, str(ROOT / "train.py"), "steady", original, edited, *folders])
    result = remove_flicker(edited, original, parse_steady_settings(folders))  # from the cache, for its paired frames
    assert result.original is not None
    size = result.edit.frames.size
    edit = np.stack(list(result.edit.frames.stream()))
    source = np.stack(list(result.original.frames(size)))
    scorer = SteadyScorer(source, edit)
    rows = {"edit": scorer.score(edit)}
    for name, filter_ in FILTERS.items():
        rows[name] = scorer.score(np.stack(list(apply_ffmpeg_filter(edit, *filter_))))
    if args.dvp:
        rows["deep video prior"] = scorer.score(apply_video_prior(edit, source, scratch))
    [video] = (scratch / "latest").glob("steady.*")
    rows[OURS] = scorer.score(read_frames(video)) | {"transcodes": seconds[bench.PROCESSOR] / np.median(transcodes)}
    for name, _, path in (entry.partition("=") for entry in args.published):
        rows[name] = scorer.flicker(read_frames(path, len(edit)))  # their edit is another one
    return rows


def main() -> None:
    """Print a table of scores for the edit and for each method's result."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("original")
    parser.add_argument("edited")
    parser.add_argument("--frames", type=int, help="number of frames, from the start; the default is all")
    parser.add_argument("--size", type=int, help="downscale to this longer side, in pixels")
    parser.add_argument("--dvp", action="store_true", help="also run Deep Video Prior (15 s per frame at 320 px)")
    parser.add_argument("--published", nargs="*", default=[], metavar="NAME=VIDEO", help="other methods' results")
    parser.add_argument("--csv", type=Path, metavar="FILE", help="also save the table")
    args = parser.parse_args()
    with report_errors(), tempfile.TemporaryDirectory() as scratch:
        rows = compare(args, Path(scratch))
    print(markdown(Path(args.edited).name, rows))
    if args.csv:
        pd.DataFrame.from_dict(rows, orient="index").to_csv(args.csv)


if __name__ == "__main__":
    main()
