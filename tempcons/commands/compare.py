"""Score several edits of one video or of a data set, measured on the face, and write pages that play them side by side.

  tempcons compare source.mp4 ours.mp4 theirs.mp4
  tempcons compare source.mp4 a/full.mp4 b/full.mp4 --names before after clip.start=2s align.face=1
  tempcons compare sources/ ours/ theirs/

It measures flicker, drop-outs, lip sync, shape and sharpness. Identity is measured too once its network has been
downloaded, which metrics.identity=true does. Videos may be folders of images, and may differ in start frame and size.
The folder of a run stands for its delivered video.
A data set is a folder of clips, and a folder for each method, in which each edit has the name of its clip. It gives the
means over the clips and paired tests, as Markdown, LaTeX and CSV.
Settings: clip.start, clip.end, clip.num_frames (of the source), align.*, output.root, output.cache, trainer.
"""

import re
import shlex
import shutil
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from tempcons import api
from tempcons.commands import log_to_terminal, new_parser
from tempcons.errors import ConfigError, InputError, near_names
from tempcons.tools.comparison.inputs import SOURCE, Sample, find_samples, names_of, videos_of
from tempcons.video.clip import DEMO, ClipConfig, find_source
from tempcons.video.source_checks import check_limits

if TYPE_CHECKING:
    from tempcons.run.config import Config

SETTING = re.compile(r"((clip|align|output|trainer)\.\w+|metrics\.identity|trainer)=")


def main(arguments: Sequence[str]) -> None:
    """Run the command.

    Raises:
        TempconsError: invalid input or settings.
    """
    parser = new_parser("compare", __doc__)
    parser.add_argument("videos", nargs="+", metavar="VIDEO", help="the source, its edits, and settings")
    parser.add_argument("--names", nargs="+", metavar="NAME", help="names of the edits (default: the file names)")
    parser.add_argument("--wins", metavar="NAME", help="in a data set, count this method's wins (default: the first)")
    settings = list(filter(SETTING.match, arguments))  # --names would take them for names
    options = parser.parse_intermixed_args([value for value in arguments if value not in settings])
    unknown = [path for path in options.videos if re.match(r"[\w.]+=", path) and not Path(path).exists()]
    for value in unknown + [value for value in settings if value.startswith("clip.path=")]:
        raise ConfigError("compare", f"{value} is neither a file nor a setting of this command", "see --help")
    source, *edits = options.videos
    if not edits:
        raise ConfigError("compare", "no edited video given", "give the source, then one or more edits of it")
    names = options.names or names_of(edits)
    if len(names) != len(edits) or len({SOURCE, *names}) <= len(edits):
        finding = f"the names of {len(edits)} edits are {', '.join(names)}"
        raise ConfigError("compare", finding, "give each a unique name with --names, other than 'source'")
    if options.wins not in (None, *names):
        raise ConfigError("compare", f"--wins {options.wins} is none of the edits", near_names(options.wins, names))
    if samples := find_samples(source, dict(zip(names, edits, strict=True))):
        compare_data_set(samples, settings, options.wins or names[0], shlex.join(["tempcons", "compare", *arguments]))
    elif options.wins:
        raise ConfigError("compare", "--wins counts clips, but the source is one clip", "give a folder of clips")
    else:
        compare_clip(source, dict(zip(names, videos_of(edits, "compare"), strict=True)), settings)


def compare_clip(source: str, edits: dict[str, str], settings: Sequence[str]) -> None:
    """Score the edits of one clip, given by their names, and print the path of the report."""
    paths = [source, *edits.values()]
    for path in paths:
        check_limits(path)
    config = compose(source, settings)
    for path in (path for path in paths if path != DEMO):
        find_source(ClipConfig(path))
    from tempcons.tools.comparison.run import run  # loads PyTorch

    log_to_terminal()
    folder = api.new_folder(config.output.root, "compare")
    run(config, edits, folder)
    print(f"report: {folder / 'report.html'}")


def compare_data_set(samples: Sequence[Sample], settings: Sequence[str], winner: str, command: str) -> None:
    """Score all clips, and print and write the table of the methods; InputError afterwards if a clip has failed."""
    for sample in samples:
        for path in (sample.source, *sample.edits.values()):
            check_limits(path)
    config = compose(samples[0].source, settings)
    from tempcons.run.sweep.sections import terminal_text
    from tempcons.run.sweep.tables import texts_of, write_tables
    from tempcons.tools.comparison.data_set import score_clips, summarise_clips  # loads PyTorch

    log_to_terminal()
    folder = api.new_folder(config.output.root, "compare")
    table, failed = score_clips(config, samples, folder)
    sections = summarise_clips(table, failed, winner)
    print(f"\n{terminal_text(sections, shutil.get_terminal_size().columns)}\n")
    print(*write_tables(texts_of(table, sections, command), folder, "table"), sep="\n")
    print(f"the clips' reports: {folder / 'clips'}")
    if failed:
        finding = f"the table lacks {len(failed)} of {len(samples)} clips: {', '.join(failed)}"
        raise InputError("compare", finding, "correct their errors above, and repeat the command")


def compose(source: str, settings: Sequence[str]) -> Config:
    """Return the settings for a source; ConfigError if they choose several faces."""
    has_policy = any(value.startswith("align.on_missing=") for value in settings)
    defaults = [] if has_policy else ["align.on_missing=keep_original"]
    config = api.compose(api.setting("clip.path", source), *defaults, *settings)
    if config.align.face == "all":
        raise ConfigError("compare", "align.face=all", "one face is scored at a time: align.face=0, 1, ...")
    return config
