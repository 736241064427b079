"""Score any tools' edits of one video on the face, and write a page that plays them side by side.

  tempcons compare source.mp4 ours.mp4 theirs.mp4
  tempcons compare source.mp4 a/full.mp4 b/full.mp4 clip.start=2s align.face=1 --names before after

Measured are flicker, drop-outs, lip sync, shape and sharpness; identity too where its network has been downloaded,
which metrics.identity=true does. Videos may be folders of images, start at other frames, or have other sizes.
Settings: clip.start, clip.end, clip.num_frames (of the source), align.*, output.root, output.cache, trainer.
"""

import argparse
import logging
import re
from collections.abc import Sequence
from pathlib import Path

from tempcons import api
from tempcons.errors import ConfigError

SETTING = re.compile(r"((clip|align|output|trainer)\.\w+|metrics\.identity|trainer)=")


def main(arguments: Sequence[str]) -> None:
    """Run the command.

    Raises:
        TempconsError: something the user can fix.
    """
    form = argparse.RawDescriptionHelpFormatter
    parser = argparse.ArgumentParser("tempcons compare", description=__doc__, formatter_class=form)
    parser.add_argument("videos", nargs="+", metavar="VIDEO", help="the source, its edits, and settings")
    parser.add_argument("--names", nargs="+", metavar="NAME", help="of the edits; default: their files' names")
    options = parser.parse_intermixed_args(arguments)
    settings = [value for value in options.videos if SETTING.match(value)]
    paths = [value for value in options.videos if value not in settings]
    for value in options.videos:
        is_unknown = value in paths and re.match(r"[\w.]+=", value) and not Path(value).exists()
        if is_unknown or value.startswith("clip.path="):
            raise ConfigError("compare", f"{value} is no file, and no setting of this command", "see --help")
    if len(paths) < 2:
        raise ConfigError("compare", "no edited video given", "give the source, then one or more edits of it")
    source, *edits = paths
    names = options.names or names_of(edits)
    if len(names) != len(edits) or len({"source", *names}) <= len(edits):
        finding = f"the names of {len(edits)} edits are {', '.join(names)}"
        raise ConfigError("compare", finding, "give each one of its own with --names, other than 'source'")
    lenient = (
        [] if any(value.startswith("align.on_missing=") for value in settings) else ["align.on_missing=keep_original"]
    )
    config = api.compose(api.setting("clip.path", source), *lenient, *settings)
    if config.align.face == "all":
        raise ConfigError("compare", "align.face=all", "one face is scored at a time: align.face=0, 1, ...")
    from tempcons.comparison.run import run

    logging.basicConfig(level=logging.INFO, format="%(message)s")
    folder = api.new_folder(config.output.root, "compare")
    run(config, dict(zip(names, edits, strict=True)), folder)
    print(f"report: {folder / 'report.html'}")


def names_of(paths: Sequence[str]) -> list[str]:
    """The files' stems; where those are ambiguous, as many of the paths' last parts as tell them apart."""
    parts = [Path(path).absolute().parts for path in paths]
    names = [Path(path).absolute().stem for path in paths]
    for count in range(1, max(map(len, parts))):
        if len({"source", *names}) > len(names):
            break
        names = ["/".join(path[-count:]) for path in parts]
    return names
