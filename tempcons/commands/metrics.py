"""Measure any videos or folders of frames, including those of other tools.

tempcons metrics result.mp4 --reference direct.mp4 --input aligned.mp4
tempcons metrics results/clip1 results/clip2 --reference direct/clip1 direct/clip2 --out measured
"""

import argparse
from collections.abc import Sequence
from pathlib import Path

from tempcons.base.runtime.exit_codes import exit_on_error
from tempcons.video.clip import ClipConfig, find_source


def main(argv: Sequence[str] | None = None) -> None:
    """Run the command."""
    formatter = argparse.RawDescriptionHelpFormatter
    parser = argparse.ArgumentParser("tempcons metrics", description=__doc__, formatter_class=formatter)
    add, flows = parser.add_argument, ["dis", "farneback"]
    add("videos", nargs="+", metavar="VIDEO", help="video files or folders of images, one for each clip")
    add("--reference", nargs="+", default=[], help="the direct edit of each video, or one for all")
    add("--input", nargs="+", default=[], help="the aligned input of each video, or one for all")
    add("--flow", nargs="+", choices=flows, default=flows, help="flow networks, the main one first")
    add("--anchor", type=int, help="position of the anchor frame (default: the middle one)")
    add("--size", type=int, help="maximum side in px for flow and warping errors (default: full size)")
    add("--out", type=Path, help="folder for metrics.json and per_frame.csv")
    arguments = parser.parse_args(argv)
    with exit_on_error():
        for path in (*arguments.videos, *arguments.reference, *arguments.input):
            find_source(ClipConfig(path))
        from tempcons.run.metrics.files import run  # loads PyTorch

        run(arguments)
