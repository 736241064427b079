"""Write a figure for a paper: a PNG with a row for each video, which shows some frames and an x-t slice.

  tempcons figure RUN/input.mp4 RUN/direct.mp4 RUN/moved.mp4 --inset 80,104,40,32
  tempcons figure source.mp4 ours.mp4 theirs.mp4 --names input ours theirs --frames 0,12,24 --crop 400,80,384,384

The videos need the same size, and one of another length is matched with the first. They may be folders of images, and
the folder of a run stands for its delivered video. Nothing is scaled, except by repeating pixels. All positions are in
pixels of the whole frames.
"""

import argparse
import io
from collections.abc import Sequence
from pathlib import Path

from PIL import Image

from tempcons.base.runtime.new_files import write_atomically
from tempcons.commands import log_to_terminal, new_parser
from tempcons.errors import ConfigError
from tempcons.run.sweep.titles import titles_of
from tempcons.tools.comparison.figure import Box, Layout, common_frames, draw_figure
from tempcons.tools.comparison.inputs import names_of, videos_of
from tempcons.video.clip import ClipConfig, open_clip
from tempcons.video.source_checks import check_limits

BOX = "X,Y,WIDTH,HEIGHT"


def main(arguments: Sequence[str]) -> None:
    """Run the command.

    Raises:
        TempconsError: invalid input or options, or the file exists.
    """
    parser = new_parser("figure", __doc__)
    add = parser.add_argument
    add("videos", nargs="+", metavar="VIDEO", help="a video for each row")
    add("--names", nargs="+", metavar="NAME", help="the rows' labels (default: from the file names)")
    add("--frames", type=_numbers, metavar="A,B", help="the frames to show, from 0 (default: four across the clip)")
    add("--crop", type=_box, metavar=BOX, help="show only this part of the frames")
    add("--row", type=int, metavar="Y", help="the row of the x-t slice (default: the mouth's in an aligned face)")
    add("--inset", type=_box, metavar=BOX, help="enlarge this part into a corner of each frame")
    add("--out", type=Path, default=Path("figure.png"), metavar="FILE", help="default: figure.png")
    add("--overwrite", action="store_true", help="replace that file if it exists")
    options = parser.parse_intermixed_args(arguments)
    out = options.out.expanduser()
    if out.suffix.lower() != ".png":
        raise ConfigError("figure", f"{out} is no PNG file", "end its name with .png, which loses nothing")
    if out.exists() and not options.overwrite:
        raise ConfigError("figure", f"{out} exists", "choose another --out, or add --overwrite")
    names = options.names or list(titles_of(names_of(options.videos)).values())
    if not len(names) == len(set(names)) == len(options.videos):
        finding = f"the names of {len(options.videos)} videos are {', '.join(names)}"
        raise ConfigError("figure", finding, "give each a unique name with --names")
    log_to_terminal()
    clips = {}
    for name, path in zip(names, videos_of(options.videos, "figure"), strict=True):
        check_limits(path)
        clips[name] = open_clip(ClipConfig(path))
    videos, ids = common_frames(clips)
    layout = Layout.of(videos[names[0]].size, ids, options.frames, options.crop, options.row, options.inset)
    file = io.BytesIO()
    Image.fromarray(draw_figure(videos, layout)).save(file, format="PNG")
    out.parent.mkdir(parents=True, exist_ok=True)
    write_atomically(out, file.getvalue())
    print(f"figure: {out}")


def _numbers(text: str) -> list[int]:
    try:
        return [int(number) for number in text.split(",")]
    except ValueError as error:
        raise argparse.ArgumentTypeError(f"{text} isn't whole numbers with commas between them") from error


def _box(text: str) -> Box:
    if len(numbers := _numbers(text)) != len(Box._fields):
        raise argparse.ArgumentTypeError(f"{text} isn't {BOX}")
    return Box(*numbers)
