"""``tempcons steady``: remove the flicker from any tool's edit."""

import logging
from collections.abc import Sequence

from tempcons import api
from tempcons.base.runtime.allocator import keep_freed_memory
from tempcons.commands import log_to_terminal, new_parser
from tempcons.video.source_checks import check_limits, refuse_arrays

DESCRIPTION = """Remove the flicker from a video that any tool has edited frame by frame.

tempcons steady original.mp4 edited.mp4    follow the motion of the original
tempcons steady edited.mp4                 without an original, follow the motion of the edit

Either video may be a folder of images. The result has the edit's size, timestamps and audio;
if the edit is a folder, it has the timestamps and audio of the original.

Settings follow as NAME=VALUE:
  strength=0.5                               stay closer to the edit; the default is 1
  clip.start, clip.end, clip.num_frames      take a part of the edit; clip.fps is a folder's frame rate
  render.crf, render.lossless, render.label  how the video is written; all of render.* are those of apply
  output.root, output.cache                  the folders for results and for finished stages"""


def main(arguments: Sequence[str]) -> None:
    """``tempcons steady``: see :func:`tempcons.api.steady`."""
    parser = new_parser("steady", DESCRIPTION)
    parser.add_argument("videos", nargs="+", metavar="VIDEO", help="the original and the edit, or only the edit")
    args = parser.parse_args(arguments)
    for path in args.videos:
        refuse_arrays(path)
        check_limits(path)
    log_to_terminal()
    logging.getLogger("tempcons.base.cache").setLevel(logging.WARNING)  # it names the stages by their folders
    keep_freed_memory()
    result = api.steady(*args.videos)
    print(f"video: {result.video}\nreport: {result.report}")
