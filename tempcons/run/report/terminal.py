"""The last screen of a run."""

from tempcons.consistency.metrics.common_pairs import describe_left_out
from tempcons.run.metrics.columns import columns_of
from tempcons.run.metrics.identity import IDENTITY
from tempcons.run.metrics.table import print_cells, print_table
from tempcons.run.report.report import Run
from tempcons.run.report.summary import ROWS, describe_gain, summary_table


def print_metrics(run: Run) -> None:
    """Print a run's summary, or its whole table if the user asked for more rows or columns."""
    rows = run.summaries
    has_extras = rows.keys() - ROWS or rows["direct"].keys() & IDENTITY
    if has_extras or rows[list(run.videos)[-1]].get("lpips") is None:
        print_table(run.title, rows, columns_of(rows), baseline="direct")
        for note in describe_left_out(rows):
            print(f"{note}.")
    else:
        title = f"{run.title}: flicker (warping errors in 1e-4, lower is better) and its cost"
        print_cells(title, summary_table(rows, run.inversion))
    if gain := describe_gain(rows, run.face):
        print(*gain, sep="\n")
    if run.reconstruction:
        print(run.reconstruction.describe())
    if run.are_references:
        print("The table compares a few reference frames. phase=both measures neighbouring frames.")
