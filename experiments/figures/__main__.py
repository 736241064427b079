"""Measure the manual's tables at the checked-out commit, and write them into its pages.

    python -m experiments.figures CLIPS                      all tables of the manual; takes hours
    python -m experiments.figures CLIPS edits styles         only these; one that the manual lacks is printed
    python -m experiments.figures CLIPS --missing            only the rows that no commit has measured
    python -m experiments.figures                            measure nothing; write the pages from raw/ and conf/

experiments/README.md lists the files that CLIPS must hold. Each job's rows go into experiments/figures/raw as soon as
it ends, so the same command resumes, also on another machine. Speed is measured last, and needs an idle machine.
"""

import argparse
from pathlib import Path

from experiments.figures.manual import PAGES, SHOWN, TABLES, format_blocks, format_table
from experiments.figures.measure import Measurement
from experiments.figures.pages import fill_pages
from experiments.figures.raw import RAW, describe_machine, measured_commit
from experiments.folders import ROOT
from experiments.table import Options
from tempcons.base.settings.cli import report_errors
from tempcons.errors import ConfigError, near_names

REPEATS = {"small": 1, "full": 3}


def main() -> None:
    """Measure what is missing, and update the pages."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("clips", type=Path, nargs="?", metavar="CLIPS")
    parser.add_argument("tables", nargs="*", metavar="TABLE", help=", ".join(TABLES))
    parser.add_argument("--missing", action="store_true", help="keep the rows of earlier commits")
    parser.add_argument("--scale", choices=REPEATS, default="small", help="full: three seeds, and three timed runs")
    parser.add_argument("--out", type=Path, default=Path("outputs/figures"), help="default outputs/figures")
    parser.add_argument("--against", metavar="COMMIT", help="also time this commit's runs; see the logs in runs/")
    arguments = parser.parse_intermixed_args()
    for name in arguments.tables:
        if name not in TABLES:
            raise ConfigError("figures", f"no table {name!r}", near_names(name, TABLES))
    if arguments.clips:
        commit = measured_commit(ROOT)
        out = arguments.out.absolute()
        options = Options(arguments.clips, out / "cache", REPEATS[arguments.scale], arguments.against)
        measurement = Measurement(options, RAW, out / commit, commit, describe_machine(), arguments.missing)
        measurement.measure(TABLES[name] for name in arguments.tables or SHOWN)
    fill_pages(PAGES, format_blocks(RAW))
    for name in (name for name in arguments.tables if name not in SHOWN):
        print(format_table(RAW, name), end="\n\n")
    print("The tables are written. Check that the text next to them still holds.")


if __name__ == "__main__":
    with report_errors():
        main()
