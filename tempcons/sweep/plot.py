"""A sweep's metrics over its settings, as one image."""

from pathlib import Path

import pandas as pd
from matplotlib.figure import Figure
from matplotlib.ticker import PercentFormatter

from tempcons.errors import InputError
from tempcons.sweep.results import VALUES

PANELS = {
    "change": "E_warp against the direct edit",
    "distance": "LPIPS to the direct edit",
    "sharpness": "sharpness (direct edit: 1)",
    "motion": "motion (direct edit: 1)",
}


def plot_settings(table: pd.DataFrame) -> Figure:
    """One panel for each metric over the first swept setting, with a line for each combination of the others.

    Args:
        table: of :func:`~tempcons.sweep.tables.jobs_table`.

    Raises:
        InputError: no setting differs between the jobs.
    """
    settings = [name for name in table if name not in ("job", *VALUES)]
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
            axes.plot(jobs[first].map(values.index), jobs[metric], marker="o", label=_literal(label))
        axes.set_xticks(range(len(values)), map(_literal, values))
        axes.set(xlabel=first, title=title)
        axes.grid(alpha=0.3)
    figure.axes[0].yaxis.set_major_formatter(PercentFormatter(1, decimals=0))
    if others:
        figure.axes[0].legend()
    return figure


def write_plot(table: pd.DataFrame, path: Path) -> Path:
    """Write :func:`plot_settings` to an image file; raises as it does."""
    figure = plot_settings(table)
    path.parent.mkdir(parents=True, exist_ok=True)
    figure.savefig(path, dpi=90)
    return path


def _literal(text: str) -> str:
    """Matplotlib reads what stands between dollar signs as a formula."""
    return text.replace("$", r"\$")
