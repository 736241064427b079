"""Plots a sweep's metrics against its settings and each other, and its training curves."""

from collections.abc import Mapping
from pathlib import Path

import pandas as pd
from matplotlib.figure import Figure
from matplotlib.ticker import PercentFormatter

from tempcons.errors import InputError
from tempcons.run.sweep.results import METRIC_COLUMNS

PANELS = {
    "change": "E_warp relative to the direct edit",
    "lpips": "LPIPS to the direct edit",
    "drift": "drift of the generator (LPIPS)",
    "sharpness": "sharpness (direct edit: 1)",
    "motion": "motion (direct edit: 1)",
    "followed": "followed (source: 1)",
}
OPTIONAL = ("drift", "followed")  # panels that are left out if no job has the metric
# Logged key -> title, for the sweep's report and the W&B dashboard.
CURVES = {
    "estimate/e_warp": "E_warp, estimated on two pairs",
    "estimate/lpips": "LPIPS, a low estimate at reduced size",
    "train/loss": "loss",
}
STAGES = {"direct": "direct edit", "phase1": "phase 1", "phase2": "phase 2"}
MAX_LEGEND = 12  # entries


def swept_columns(table: pd.DataFrame) -> list[str]:
    """Return the settings among the columns of a :func:`~tempcons.run.sweep.tables.jobs_table`."""
    return [name for name in table if name not in ("job", *METRIC_COLUMNS)]


def plot_settings(table: pd.DataFrame) -> Figure:
    """Plot each metric against the first swept setting, with one line per combination of the other settings.

    The large panel shows E_warp against LPIPS along the same lines.

    Args:
        table: the result of :func:`~tempcons.run.sweep.tables.jobs_table`.

    Raises:
        InputError: no setting differs between the jobs.
    """
    settings = swept_columns(table)
    if not settings:
        raise InputError("sweep", "no setting differs between the jobs", "sweep one, such as lambda_r=50,100,200")
    first, *others = settings
    # Jobs of earlier commands in the same folder may have left a setting at its default.
    table = table.fillna(dict.fromkeys(settings, "default"))
    values = list(table[first].unique())
    lines = table.groupby(others, sort=False) if others else [((), table)]
    panels = {
        metric: title for metric, title in PANELS.items() if table[metric].notna().any() or metric not in OPTIONAL
    }
    figure = Figure(figsize=(13, 5), layout="constrained")
    grid = figure.add_gridspec(2, 4, width_ratios=(2, 1, 1, 1))
    small = {metric: figure.add_subplot(grid[index // 3, 1 + index % 3]) for index, metric in enumerate(panels)}
    trade_off = figure.add_subplot(grid[:, 0], xlabel=PANELS["lpips"], ylabel=PANELS["change"])
    for key, jobs in lines:
        label = _escape_math(" ".join(f"{name}={value}" for name, value in zip(others, key, strict=True)))
        for metric, axes in small.items():
            axes.plot(jobs[first].map(values.index), jobs[metric], marker="o", label=label)
        (line,) = trade_off.plot(jobs.lpips, jobs.change, marker="o", label=label)
        for value, point in zip(jobs[first], zip(jobs.lpips, jobs.change, strict=True), strict=True):
            trade_off.annotate(_escape_math(value), point, (5, 5), textcoords="offset points", color=line.get_color())
    for metric, axes in small.items():
        axes.set_xticks(range(len(values)), map(_escape_math, values))
        axes.set_xlabel(first)
        axes.set_title(panels[metric], fontsize="medium")
    trade_off.set_title(f"E_warp against LPIPS, labelled with {first}")
    trade_off.margins(0.1)
    for axes in figure.axes:
        axes.grid(alpha=0.3)
    for axes in (small["change"], trade_off):
        axes.yaxis.set_major_formatter(PercentFormatter(1))
    if others:
        trade_off.legend()
    return figure


def plot_training(curves: Mapping[str, pd.DataFrame], metrics: pd.DataFrame, jobs: Mapping[str, str]) -> Figure:
    """Plot each job's measured E_warp before and after the phases, and its curves along the steps of both.

    Args:
        curves, metrics: from :mod:`tempcons.run.sweep.results`.
        jobs: the swept settings of each job, by its folder's name.
    """
    figure = Figure(figsize=(13, 4.5), layout="constrained")
    stages, *panels = figure.subplots(1, 1 + len(CURVES) * bool(curves), squeeze=False)[0]
    for job, rows in metrics[metrics.method.isin(STAGES)].groupby("job", sort=False):
        settings = jobs[str(job)]
        positions = rows.method.map(list(STAGES).index)
        (line,) = stages.plot(positions, rows.e_warp, marker="o", label=_escape_math(settings or str(job)))
        for axes, (key, title) in zip(panels, CURVES.items(), strict=False):
            axes.set(xlabel="step, through both phases", title=title)
            if key in curves.get(settings, ()):
                for _, phase in curves[settings].dropna(subset=key).groupby("train/phase"):
                    axes.plot(phase.step, phase[key], marker=".", linewidth=1, color=line.get_color())
            axes.set_yscale("symlog" if key == "train/loss" else "linear")
    stages.set_xticks(range(len(STAGES)), STAGES.values())
    stages.set_title("E_warp, measured")
    if len(stages.lines) <= MAX_LEGEND:
        figure.legend(loc="outside lower center", ncols=4)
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
