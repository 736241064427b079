"""Read a sweep: ``tempcons sweep status|table|paper|plot|report DIR``."""

import argparse
import sys
from collections.abc import Sequence
from pathlib import Path

from tempcons.base.settings import old_names
from tempcons.base.settings.cli import report_errors
from tempcons.run.sweep.results import command_line, count_states, read_jobs, read_metrics
from tempcons.run.sweep.tables import FORMATS, jobs_table, paper_table, to_text

DESCRIPTION = """Read the folder of a sweep.

status  which jobs are done, failed or missing
table   settings and metrics of the finished jobs
paper   each method's results for each edit; with --table, next to the paper's published numbers
plot    write DIR/NAME.png: the metrics over the swept settings
report  write DIR/report.html: plot, table and videos of all jobs"""


def main(arguments: Sequence[str]) -> None:
    parser = argparse.ArgumentParser(
        "tempcons sweep", description=DESCRIPTION, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("command", choices=("status", "table", "paper", "plot", "report"))
    parser.add_argument("folder", type=Path, metavar="DIR", help="the sweep's folder")
    parser.add_argument("--format", default="md", choices=FORMATS, help="output format of table and paper")
    parser.add_argument("--out", type=Path, metavar="FOLDER", help="write the plot, or a table in all formats, here")
    parser.add_argument("--table", choices=("1", "2", "3"), help="number of the paper's table")
    options = parser.parse_args([old_names.SWEEP.get(argument, argument) for argument in arguments])
    with report_errors():
        jobs = read_jobs(options.folder)
        if options.command == "status":
            print(jobs.reset_index().to_string(index=False, na_rep="-"))
        elif options.command == "report":
            # Imported here because it loads torch, which the other commands don't need.
            from tempcons.run.sweep.page import write_sweep_page

            print(f"report: {write_sweep_page(options.folder)}")
        elif options.command == "plot":
            from tempcons.run.sweep.plot import write_plot  # loads matplotlib

            path = (options.out or options.folder) / f"{options.folder.resolve().name}.png"
            print(f"plot: {write_plot(jobs_table(jobs, read_metrics(options.folder)), path)}")
        else:
            metrics = read_metrics(options.folder)
            table = jobs_table(jobs, metrics) if options.command == "table" else paper_table(metrics, options.table)
            command = command_line(options.folder)
            if options.out is None:
                print(to_text(table, options.format, command), end="")
            else:
                options.out.mkdir(parents=True, exist_ok=True)
                for kind in FORMATS:
                    path = options.out / f"{options.folder.resolve().name}.{kind}"
                    path.write_text(to_text(table, kind, command), encoding="utf-8")
                    print(path)
        print(count_states(jobs), file=sys.stderr)
