"""Plots a sweep's metrics against its settings."""

from pathlib import Path

import pandas as pd
from matplotlib.figure import Figure
from matplotlib.ticker import PercentFormatter

from tempcons.errors import InputError
from tempcons.sweep.results import METRIC_COLUMNS

PANELS = {
    "change": "E_warp relative to the direct edit",
    "distance": "LPIPS to the direct edit",
    "sharpness": "sharpness (direct edit: 1)",
    "motion": "motion (direct edit: 1)",
}


def plot_settings(table: pd.DataFrame) -> Figure:
    """Plot each metric against the first swept setting, with one line per combination of the other settings.

    Args:
        table: the result of :func:`~tempcons.sweep.tables.jobs_table`.

    Raises:
        InputError: no setting differs between the jobs.
    """
    settings = [name for name in table if name not in ("job", *METRIC_COLUMNS)]
    if not settings:
        raise InputError("sweep", "no setting differs between the jobs", "sweep one, such as lambda_r=50,100,200")
    first, *others = settings
    # Jobs of earlier commands in the same folder may have left a setting at its default.
    table = table.fillna(dict.fromkeys(settings, "default"))
    values = list(table[first].unique())
    lines = table.groupby(others, sort=False) if others else [((), table)]
    figure = Figure(figsize=(11, 2.8), layout="constrained")
    for axes, (metric, title) in zip(figure.subplots(1, len(PANELS)), PANELS.items(), strict=True):
        for key, jobs in lines:
            label = " ".join(f"{name}={value}" for name, value in zip(others, key, strict=True))
            axes.plot(jobs[first].map(values.index), jobs[metric], marker="o", label=_escape_math(label))
        axes.set_xticks(range(len(values)), map(_escape_math, values))
        axes.set(xlabel=first, title=title)
        axes.grid(alpha=0.3)
    figure.axes[0].yaxis.set_major_formatter(PercentFormatter(1))
    if others:
        figure.axes[0].legend()
    return figure


def write_plot(table: pd.DataFrame, path: Path) -> Path:
    """Save :func:`plot_settings` as an image file. Raises the same errors."""
    figure = plot_settings(table)
    path.parent.mkdir(parents=True, exist_ok=True)
    figure.savefig(path, dpi=90)
    return path


def _escape_math(text: str) -> str:
    """Escape dollar signs, which matplotlib treats as delimiters of a formula."""
    return text.replace("$", r"\$")
