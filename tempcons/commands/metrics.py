"""Measure any videos or folders of frames, including those of other tools.

tempcons metrics result.mp4 --reference direct.mp4 --input aligned.mp4
tempcons metrics results/clip1 results/clip2 --reference direct/clip1 direct/clip2 --out measured
"""

from argparse import ArgumentTypeError
from collections.abc import Sequence
from pathlib import Path

from tempcons.base.runtime.exit_codes import exit_on_error
from tempcons.commands import new_parser
from tempcons.networks.weights.registry import is_path
from tempcons.video.clip import ClipConfig, find_source
from tempcons.video.images import separate_videos

FLOWS = ["dis", "farneback", "raft", "raft-small", "raft-large"]
FLOW_CHOICES = f"{', '.join(FLOWS)}, or the path of a RAFT checkpoint"


def main(argv: Sequence[str] | None = None) -> None:
    """Run the command."""
    parser = new_parser("metrics", __doc__)
    add = parser.add_argument
    add("videos", nargs="+", metavar="VIDEO", help="video files, folders of videos, or folders of one clip's frames")
    add("--reference", nargs="+", default=[], help="the direct edit of each video, or one for all")
    add("--input", nargs="+", default=[], help="the source of each video, or one for all; adds e_warp_lai2018")
    add("--flow", nargs="+", type=_flow, default=FLOWS[:2], help=f"{FLOW_CHOICES}; the main flow comes first")
    add("--anchor", type=int, help="position of the anchor frame (default: the middle one)")
    add("--cuts", nargs="*", type=int, help="the frames that begin a new scene, or none (default: detect them)")
    add("--size", type=int, help="maximum side in px for flow and warping errors (default: full size)")
    add("--out", type=Path, help="folder for metrics.json and per_frame.csv")
    arguments = parser.parse_args(argv)
    with exit_on_error():
        for option in ("videos", "reference", "input"):
            setattr(arguments, option, [clip for path in getattr(arguments, option) for clip in _clips_in(path)])
        from tempcons.run.metrics.files import run  # loads PyTorch

        run(arguments)


def _flow(text: str) -> str:
    if text not in FLOWS and not is_path(text):
        raise ArgumentTypeError(f"no flow {text!r}; give {FLOW_CHOICES}")
    return text


def _clips_in(path: str) -> list[str]:
    """Return the videos of a folder that holds several clips, or else the path; InputError if it can't be read."""
    source = find_source(ClipConfig(path))
    videos = separate_videos(source) if source.is_dir() else []
    return list(map(str, videos)) or [path]
