"""Read a sweep: ``tempcons sweep status|table|paper|plot|report DIR``, or create its dashboard on W&B."""

import argparse
import os
import shlex
import sys
from collections.abc import Sequence
from functools import partial
from pathlib import Path

from tempcons.base.settings import old_names
from tempcons.base.settings.cli import report_errors
from tempcons.commands import new_parser
from tempcons.run.sweep.results import command_line, count_states, describe_skipped, read_jobs, read_metrics
from tempcons.run.sweep.summary import summary_text
from tempcons.run.sweep.tables import FORMATS, jobs_table, paper_table, to_text

DESCRIPTION = """Read the folder of a sweep, or create its dashboard.

status DIR        which jobs are done, failed, skipped or missing
table DIR         settings and metrics, averaged over the seeds; --format csv has a row for each finished job
paper DIR         each method's results for each edit; with --table, next to the paper's published numbers
plot DIR          write DIR/NAME.png: the metrics over the swept settings
report DIR        write DIR/report.html: table, plots and videos of all jobs
dashboard ENTITY  create a workspace on W&B, and print its URL; needs an account and the extra 'dashboard'"""


def main(arguments: Sequence[str]) -> None:
    """Run one of the actions that ``DESCRIPTION`` lists."""
    parser = new_parser("sweep", DESCRIPTION)
    parser.add_argument("command", choices=("status", "table", "paper", "plot", "report", "dashboard"))
    parser.add_argument("target", metavar="DIR|ENTITY", help="the sweep's folder; for dashboard, a W&B user or team")
    parser.add_argument("--format", default="md", choices=FORMATS, help="output format of table and paper")
    parser.add_argument("--out", type=Path, metavar="FOLDER", help="write the plot, or a table in all formats, here")
    parser.add_argument("--table", choices=("1", "2", "3"), help="number of the paper's table")
    parser.add_argument("--project", help="the dashboard's W&B project; default: WANDB_PROJECT, or tempcons")
    parser.add_argument("--group", metavar="NAME", help="the sweep that the dashboard shows; default: all runs")
    if "dashboard" not in arguments[:1]:  # a group may have the name of an old action, such as "pareto"
        arguments = [old_names.SWEEP.get(argument, argument) for argument in arguments]
    options = parser.parse_args(arguments)
    with report_errors():
        if options.command == "dashboard":
            from tempcons.run.sweep.dashboard import save  # loads matplotlib

            print(save(options.target, options.project or os.environ.get("WANDB_PROJECT") or "tempcons", options.group))
        elif options.project or options.group:
            parser.error(f"--project and --group belong to dashboard; leave them out of {options.command}")
        else:
            read_folder(Path(options.target), options)


def read_folder(folder: Path, options: argparse.Namespace) -> None:
    """Run an action on a sweep's folder, and print how many of its jobs are done."""
    experiment = f"table{options.table}" if options.command == "paper" and options.table else None
    jobs = read_jobs(folder, experiment=experiment)
    if options.command == "status":
        print(jobs.reset_index().to_string(index=False, na_rep="-"))
    elif options.command == "report":
        # Imported here because it loads torch, which the other commands don't need.
        from tempcons.run.sweep.page import write_sweep_page

        print(f"report: {write_sweep_page(folder)}")
    elif options.command == "plot":
        from tempcons.run.sweep.plot import write_plot  # loads matplotlib

        path = (options.out or folder) / f"{folder.resolve().name}.png"
        print(f"plot: {write_plot(jobs_table(jobs, read_metrics(folder)), path)}")
    else:
        metrics = read_metrics(folder, experiment)
        command = command_line(folder)
        if experiment and experiment not in command and "experiment" in read_jobs(folder):  # that ran another table
            command = shlex.join(["tempcons", "sweep", "paper", str(folder), "--table", options.table])
        if options.command == "table":
            format_as = partial(summary_text, jobs_table(jobs, metrics))
        else:
            format_as = partial(to_text, paper_table(metrics, options.table))
        if options.out is None:
            print(format_as(options.format, command), end="")
        else:
            options.out.mkdir(parents=True, exist_ok=True)
            for kind in FORMATS:
                path = options.out / f"{folder.resolve().name}.{kind}"
                path.write_text(format_as(kind, command), encoding="utf-8")
                print(path)
    print(*describe_skipped(jobs), count_states(jobs), sep="\n", file=sys.stderr)
