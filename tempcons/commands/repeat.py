"""``tempcons repeat``: run again with the settings in the folder of a run or a sweep."""

import argparse
from collections.abc import Sequence
from pathlib import Path

from tempcons.base.settings.cli import report_errors
from tempcons.commands import new_parser, train
from tempcons.run.bundled_targets import ALLOW_FLAG
from tempcons.run.saved.repeat import repeat_arguments

DESCRIPTION = """Repeat a run, a job of a sweep or a whole sweep with its saved settings, and any changes.

tempcons repeat outputs/latest edit=beard      the same run with another edit
tempcons repeat outputs/latest -m seed=0,1,2   a sweep with that run's settings
tempcons repeat outputs/sweeps/first seed=1    a whole sweep with another seed"""


def main(arguments: Sequence[str]) -> None:
    parser = new_parser("repeat", DESCRIPTION)
    parser.add_argument("folder", type=Path, metavar="FOLDER", help="the folder of a run or a sweep")
    parser.add_argument("changes", nargs=argparse.REMAINDER, metavar="SETTING", help="settings or flags to change")
    parser.add_argument("--allow-code", action="store_true", help="run saved _target_ classes that aren't bundled")
    options = parser.parse_args(arguments)
    changes = [*options.changes, *([ALLOW_FLAG] if options.allow_code else [])]
    with report_errors():
        train.main(repeat_arguments(options.folder.expanduser(), changes))
