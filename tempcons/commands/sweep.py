"""Read a sweep or runs: ``tempcons sweep status|table|paper|plot|report DIR``, or create its dashboard on W&B."""

import argparse
import os
import shlex
import sys
from collections.abc import Sequence
from pathlib import Path

import pandas as pd

from tempcons.base.settings.cli import report_errors
from tempcons.commands import new_parser
from tempcons.run.sweep.clips import describe_earlier_clips
from tempcons.run.sweep.folders import is_sweep
from tempcons.run.sweep.methods import summarise_methods
from tempcons.run.sweep.results import command_line, count_states, describe_skipped, metrics_of, read_jobs
from tempcons.run.sweep.sections import Section
from tempcons.run.sweep.study import Study, read_study
from tempcons.run.sweep.summary import summarise
from tempcons.run.sweep.tables import FORMATS, jobs_table, methods_table, summarise_paper, texts_of, write_tables

DESCRIPTION = """Read a sweep, or create its dashboard. DIR may also be a folder of single runs, or several runs.

status DIR        which jobs are done, failed, skipped or missing
table DIR         settings and metrics, averaged over the clips and seeds; --format csv has a row for each job
                  with --methods, the result against its baselines and controls, clip by clip
paper DIR         each method's results for each edit; with --table, next to the paper's published numbers
plot DIR          write DIR/NAME.png: the metrics over the swept settings
report DIR        write DIR/report.html: table, plots and videos of all jobs
dashboard ENTITY  create a workspace on W&B, and print its URL; needs an account and the extra 'dashboard'"""


def main(arguments: Sequence[str]) -> None:
    """Run one of the actions that ``DESCRIPTION`` lists."""
    parser = new_parser("sweep", DESCRIPTION)
    parser.add_argument("command", choices=("status", "table", "paper", "plot", "report", "dashboard"))
    parser.add_argument("targets", nargs="+", metavar="DIR|ENTITY", help="folders; for dashboard, a W&B user or team")
    parser.add_argument("--format", default="md", choices=FORMATS, help="output format of table and paper")
    parser.add_argument("--out", type=Path, metavar="FOLDER", help="write the plot, or a table in all formats, here")
    parser.add_argument("--table", choices=("1", "2", "3"), help="number of the paper's table")
    parser.add_argument("--methods", action="store_true", help="compare the methods that each job has measured")
    parser.add_argument("--wins", metavar="METHOD", help="with --methods, count its wins; default: the result")
    parser.add_argument("--each-clip", action="store_true", help="give each clip its own rows in the table")
    parser.add_argument("--all-clips", action="store_true", help="add the clips that only earlier commands had")
    parser.add_argument("--columns", type=_names, metavar="A,B", help="the table's columns, such as e_warp,lpips")
    parser.add_argument("--project", help="the dashboard's W&B project; default: WANDB_PROJECT, or tempcons")
    parser.add_argument("--group", metavar="NAME", help="the sweep that the dashboard shows; default: all runs")
    parser.add_argument("--group-by", type=_names, default=[], metavar="A,B", help="group the dashboard, as by clip")
    options = parser.parse_intermixed_args(arguments)
    if (options.methods or options.each_clip or options.columns) and options.command != "table":
        parser.error(f"--methods, --each-clip and --columns belong to table; leave them out of {options.command}")
    if options.wins and not options.methods:
        parser.error("--wins chooses among the methods; use it with table --methods")
    if options.columns and options.format == "csv":
        parser.error("a CSV file has all columns; leave --columns out")
    with report_errors():
        if options.command == "dashboard":
            from tempcons.run.sweep.dashboard import save  # loads matplotlib

            if len(options.targets) > 1:
                parser.error("dashboard takes one W&B user or team; name the sweep with --group")
            project = options.project or os.environ.get("WANDB_PROJECT") or "tempcons"
            print(save(options.targets[0], project, options.group, group_by=options.group_by))
        elif options.project or options.group or options.group_by:
            parser.error(f"--project, --group and --group-by belong to dashboard; leave them out of {options.command}")
        else:
            read_folders(options.targets, options)


def _names(text: str) -> list[str]:
    return [name.strip() for name in text.split(",")]


def read_folders(folders: list[str], options: argparse.Namespace) -> None:
    """Run an action on a sweep or on single runs, and print how many of the jobs are done."""
    experiment = f"table{options.table}" if options.command == "paper" and options.table else None
    study = read_study(folders, experiment=experiment, all_clips=options.all_clips)
    name = study.root.resolve().name
    if options.command == "status":
        print(study.jobs.reset_index().to_string(index=False, na_rep="-"))
    elif options.command == "report":
        # Imported here because it loads torch, which the other commands don't need.
        from tempcons.run.sweep.page import write_sweep_page

        print(f"report: {write_sweep_page(folders, options.all_clips)}")
    elif options.command == "plot":
        from tempcons.run.sweep.plot import write_plot  # loads matplotlib

        path = (options.out or study.root) / f"{name}.png"
        print(f"plot: {write_plot(jobs_table(study.jobs, metrics_of(study)), path)}")
    else:
        table, sections = summary_of(study, options)
        texts = texts_of(table, sections, command_of(options))
        if options.out is None:
            print(texts[options.format], end="")
            if options.format == "csv":  # which has no place for the warnings
                for warning in dict.fromkeys(warning for section in sections for warning in section.warnings):
                    print(warning, file=sys.stderr)
        else:
            for path in write_tables(texts, options.out, name):
                print(path)
    has_notes = options.command in ("table", "paper", "report")
    left_out = [] if has_notes else describe_earlier_clips(study.left_out)
    print(*left_out, *describe_skipped(study.jobs), count_states(study.jobs), sep="\n", file=sys.stderr)


def summary_of(study: Study, options: argparse.Namespace) -> tuple[pd.DataFrame, list[Section]]:
    """Return the output of ``table`` or ``paper``: the rows of its CSV file, and the texts of the other formats."""
    if options.command == "paper":
        table, section = summarise_paper(study, options.table)
        return table, [section]
    if options.methods:
        table = methods_table(study.jobs, metrics_of(study))
        return table, summarise_methods(table, study, options.each_clip, options.columns, options.wins)
    table = jobs_table(study.jobs, metrics_of(study))
    return table, summarise(table, study, options.each_clip, options.columns)


def command_of(options: argparse.Namespace) -> str:
    """Return the command that stands above a table: the one that runs its jobs, or else the one that prints it."""
    folders = options.targets
    command = command_line(folders)
    if options.command != "paper":
        return command
    ran_another_table = options.table and f"table{options.table}" not in command and "experiment" in read_jobs(folders)
    if ran_another_table or not is_sweep(folders):
        number = ["--table", options.table] if options.table else []
        return shlex.join(["tempcons", "sweep", "paper", *folders, *number])
    return command
