"""Score several edits of one video, measured on the face, and write a page that plays them side by side.

  tempcons compare source.mp4 ours.mp4 theirs.mp4
  tempcons compare source.mp4 a/full.mp4 b/full.mp4 clip.start=2s align.face=1 --names before after

It measures flicker, drop-outs, lip sync, shape and sharpness. Identity is measured too once its network has been
downloaded, which metrics.identity=true does. Videos may be folders of images, and may differ in start frame and size.
The folder of a run stands for its delivered video.
Settings: clip.start, clip.end, clip.num_frames (of the source), align.*, output.root, output.cache, trainer.
"""

import re
import shlex
from collections.abc import Sequence
from pathlib import Path

from tempcons import api
from tempcons.base.runtime.run_files import is_run_folder
from tempcons.commands import log_to_terminal, new_parser
from tempcons.errors import ConfigError, InputError
from tempcons.video.clip import DEMO, ClipConfig, find_source
from tempcons.video.source_checks import check_limits

SETTING = re.compile(r"((clip|align|output|trainer)\.\w+|metrics\.identity|trainer)=")


def main(arguments: Sequence[str]) -> None:
    """Run the command.

    Raises:
        TempconsError: invalid input or settings.
    """
    parser = new_parser("compare", __doc__)
    parser.add_argument("videos", nargs="+", metavar="VIDEO", help="the source, its edits, and settings")
    parser.add_argument("--names", nargs="+", metavar="NAME", help="names of the edits (default: the file names)")
    options = parser.parse_intermixed_args(arguments)
    settings = [value for value in options.videos if SETTING.match(value)]
    paths = [value for value in options.videos if value not in settings]
    for value in options.videos:
        is_unknown = value in paths and re.match(r"[\w.]+=", value) and not Path(value).exists()
        if is_unknown or value.startswith("clip.path="):
            raise ConfigError("compare", f"{value} is neither a file nor a setting of this command", "see --help")
    if len(paths) < 2:
        raise ConfigError("compare", "no edited video given", "give the source, then one or more edits of it")
    source, *edits = paths
    names = options.names or names_of(edits)
    if len(names) != len(edits) or len({"source", *names}) <= len(edits):
        finding = f"the names of {len(edits)} edits are {', '.join(names)}"
        raise ConfigError("compare", finding, "give each a unique name with --names, other than 'source'")
    edits = [video_of_run(path, edits) if is_run_folder(Path(path)) else path for path in edits]
    paths = [source, *edits]
    for path in paths:
        check_limits(path)
    defaults = (
        [] if any(value.startswith("align.on_missing=") for value in settings) else ["align.on_missing=keep_original"]
    )
    config = api.compose(api.setting("clip.path", source), *defaults, *settings)
    if config.align.face == "all":
        raise ConfigError("compare", "align.face=all", "one face is scored at a time: align.face=0, 1, ...")
    for path in (path for path in paths if path != DEMO):
        find_source(ClipConfig(path))
    from tempcons.tools.comparison.run import run

    log_to_terminal()
    folder = api.new_folder(config.output.root, "compare")
    run(config, dict(zip(names, edits, strict=True)), folder)
    print(f"report: {folder / 'report.html'}")


def video_of_run(folder: str, edits: Sequence[str]) -> str:
    """Return the delivered video in a run's folder; InputError if the run has written none."""
    if videos := sorted(Path(folder).glob("full.*")):
        return str(videos[0])
    runs = [path for path in edits if is_run_folder(Path(path))]
    remedy = (
        f"tempcons repeat {shlex.quote(folder)} phase=full writes it. "
        f"To compare the face crops instead, run: tempcons sweep table {shlex.join(runs)}"
    )
    raise InputError("compare", f"the run {folder} has no full.mp4", remedy)


def names_of(paths: Sequence[str]) -> list[str]:
    """Name files by their stems or, if those collide, by the shortest path suffixes that are unique."""
    parts = [Path(path).absolute().parts for path in paths]
    names = [Path(path).absolute().stem for path in paths]
    for count in range(1, max(map(len, parts))):
        if len({"source", *names}) > len(names):
            break
        names = ["/".join(path[-count:]) for path in parts]
    return names
