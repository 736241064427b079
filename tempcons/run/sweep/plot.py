"""Plots a sweep's metrics against its settings and each other, and its training curves."""

import io
from collections.abc import Mapping
from math import ceil
from pathlib import Path
from typing import Any

import pandas as pd
from matplotlib.axes import Axes
from matplotlib.figure import Figure
from matplotlib.lines import Line2D
from matplotlib.ticker import PercentFormatter

from tempcons.errors import InputError
from tempcons.run.sweep.columns import measured_columns
from tempcons.run.sweep.folders import write_in_sweep
from tempcons.run.sweep.results import CHANGES
from tempcons.run.sweep.variants import (
    COMPARED,
    ONE_SEED,
    Variant,
    compare_variants,
    group_jobs,
    has_spread,
    swept_columns,
)

ERRORS = {"e_warp": "E_warp", "e_warp_lai2018": "E_lai"}
PANELS = {
    "change": "E_warp relative to the direct edit",
    "change_lai2018": "E_lai relative to the direct edit",
    "lpips": "LPIPS to the direct edit",
    "drift": "drift of the generator (LPIPS)",
    "sharpness": "sharpness (direct edit: 1)",
    "coarse_detail": "coarse detail (direct edit: 1)",
    "motion": "motion (direct edit: 1)",
    "followed": "followed (source: 1)",
}
# Logged key -> title, for the sweep's report and the W&B dashboard.
CURVES = {
    "val/e_warp": "E_warp in validation",
    "val/e_warp_lai2018": "E_lai in validation",
    "val/lpips": "LPIPS in validation",
    "val/sharpness": "sharpness in validation",
    "train/loss": "loss",
}
# Jobs of releases without validation have these curves instead, which aren't on the scale of the table.
ESTIMATES = {"estimate/e_warp": "E_warp, estimated on two pairs", "estimate/lpips": "LPIPS, a low estimate"}
STAGES = {"direct": "direct edit", "phase1": "phase 1", "phase2": "phase 2", "moved": "motion"}
ERROR_BARS = "The bars show the mean ± the standard deviation over the {unit}s."
MAX_LEGEND = 12  # a plot with more lines than this has no legend
COLUMNS = 4  # small panels in a row
MARKERS = "os^DvPX*"  # These tell the first setting's values apart. Further values are written beside their points.
DODGE = 0.15  # The points of one value are spread over this width, so that their bars don't hide each other.


def plot_settings(table: pd.DataFrame) -> Figure:
    """Plot each metric against the first swept setting, with one line per combination of the other settings.

    The panels on the left show the warping errors against LPIPS along the same lines. Clips or seeds become error bars,
    and lines without these are dotted.

    Args:
        table: the result of :func:`~tempcons.run.sweep.tables.jobs_table`.

    Raises:
        InputError: no setting differs between the jobs.
    """
    if not swept_columns(table):
        raise InputError("sweep", "no setting differs between the jobs", "sweep one, such as lambda_r=50,100,200")
    variants = group_jobs(table)
    has_bars = has_spread(variants)
    unit = variants[0].unit
    first, *others = list(variants[0].settings) or [unit]
    ticks = {variant: escape_math(variant.settings.get(first, f"all {unit}s")) for variant in variants}
    values = list(dict.fromkeys(ticks.values()))
    markers = dict(zip(values, MARKERS, strict=False))
    lines: dict[str, list[Variant]] = {}
    for variant in sorted(variants, key=lambda variant: values.index(ticks[variant])):
        lines.setdefault(" ".join(f"{name}={variant.settings[name]}" for name in others), []).append(variant)

    figure, panels, trade_offs = _settings_axes(table, first, values)
    for index, (label, line) in enumerate(lines.items()):
        colour = f"C{index}"
        shift = has_bars * DODGE * ((index + 0.5) / len(lines) - 0.5)
        style: dict[str, Any] = {"fmt": "o-" if has_bars else "o:", "color": colour, "label": escape_math(label)}
        mean = pd.DataFrame([variant.metrics.mean() for variant in line])
        std = pd.DataFrame([variant.metrics.std() for variant in line]).fillna(0)
        positions = [values.index(ticks[variant]) + shift for variant in line]
        for metric, axes in panels.items():
            axes.errorbar(positions, mean[metric], std[metric], elinewidth=1, **style)
            for position, variant in zip(positions, line, strict=True):
                axes.scatter([position] * len(variant.metrics), variant.metrics[metric], s=8, color=colour, alpha=0.5)
        for metric, axes in trade_offs.items():
            axes.errorbar(mean.lpips, mean[metric], std[metric], std.lpips, elinewidth=1, markersize=0, **style)
            for variant, x, y in zip(line, mean.lpips, mean[metric], strict=True):
                axes.plot(x, y, marker=markers.get(ticks[variant], "."), markersize=7, color=colour)
                if ticks[variant] not in markers:
                    axes.annotate(ticks[variant], (x, y), (5, 5), textcoords="offset points", color=colour)
    for axes in trade_offs.values():
        handles = [Line2D([], [], marker=marker, linestyle="", color="gray") for marker in markers.values()]
        axes.legend(handles, list(markers), fontsize="small")
    if 1 < len(lines) <= MAX_LEGEND:
        figure.legend(handles=figure.axes[0].containers, loc="outside lower center", ncols=COLUMNS)
    caption = f"{ERROR_BARS.format(unit=unit)} Each small dot is one {unit}."
    figure.suptitle(caption if has_bars else ONE_SEED, fontsize="medium")
    return figure


def _settings_axes(
    table: pd.DataFrame, setting: str, values: list[str]
) -> tuple[Figure, dict[str, Axes], dict[str, Axes]]:
    """Lay out :func:`plot_settings`. Return the figure, and by metric its axes over the setting and over LPIPS."""
    metrics = [metric for metric in PANELS if metric == "change" or table[metric].notna().any()]
    changes = [metric for metric in metrics if metric in CHANGES]
    columns = ceil(len(metrics) / 2)
    figure = Figure(figsize=(14, 6), layout="constrained")
    grid = figure.add_gridspec(2, 1 + columns, width_ratios=(1.8, *[1] * columns))
    panels = {metric: figure.add_subplot(grid[index % 2, 1 + index // 2]) for index, metric in enumerate(metrics)}
    for metric, axes in panels.items():
        axes.set_xticks(range(len(values)), values, rotation=30 if len("".join(values)) > 20 else 0)
        axes.set_xlabel(escape_math(setting))
        axes.set_title(PANELS[metric], fontsize="medium")
    trade_offs = {}
    for row, metric in enumerate(changes):
        axes = trade_offs[metric] = figure.add_subplot(grid[row, 0] if len(changes) > 1 else grid[:, 0])
        axes.set(xlabel=PANELS["lpips"], ylabel=PANELS[metric])
        axes.set_title(f"{ERRORS[CHANGES[metric]]} against LPIPS, by {escape_math(setting)}", fontsize="medium")
        axes.locator_params("x", nbins=5)
        for percent_axes in (axes, panels[metric]):
            percent_axes.yaxis.set_major_formatter(PercentFormatter(1))
    for axes in figure.axes:
        axes.margins(0.12)
        axes.grid(alpha=0.3)
    return figure, panels, trade_offs


def plot_differences(table: pd.DataFrame) -> Figure:
    """Plot each variant's differences from its reference: a dot for each clip or seed, and their mean and deviation."""
    comparisons = compare_variants(group_jobs(table))
    metrics = measured_columns(table[list(COMPARED)])
    figure = Figure(figsize=(14, min(1.4 + 0.35 * len(comparisons), 30)), layout="constrained")
    panels = figure.subplots(1, len(metrics), sharey=True, squeeze=False)[0]
    for axes, metric in zip(panels, metrics, strict=True):
        axes.axvline(0, color="gray", linewidth=1)
        for row, comparison in enumerate(comparisons):
            differences = comparison.differences(metric)
            colour = "C0" if comparison.is_significant(metric) else "gray"
            axes.errorbar(differences.mean(), row, xerr=differences.std(), fmt="|", markersize=12, color=colour)
            axes.scatter(differences, [row] * len(differences), s=16, color=colour, alpha=0.6)
        axes.set(title=(ERRORS | PANELS)[metric], xlabel="difference", ylim=(len(comparisons) - 0.5, -0.5))
        axes.locator_params("x", nbins=4)
        if metric in ERRORS:
            axes.ticklabel_format(axis="x", scilimits=(-4, -4))
    panels[0].set_yticks(range(len(comparisons)), [escape_math(item.variant.label) for item in comparisons])
    return figure


def plot_training(curves: Mapping[str, pd.DataFrame], metrics: pd.DataFrame, jobs: Mapping[str, str]) -> Figure:
    """Plot the measured warping errors before and after the phases, and the curves along the steps of both.

    Args:
        curves, metrics: from :mod:`tempcons.run.sweep.results`.
        jobs: each job's label, by its folder's name. The jobs of one label and clip share a line, which is their mean,
            and a band of one standard deviation. Clips have their own lines, because their steps differ.
    """
    titles = {metric: f"{name}, measured" for metric, name in ERRORS.items()} | ESTIMATES | CURVES
    points = _training_points(curves, metrics)
    keys = [key for key in titles if key == "e_warp" or (key in points and points[key].notna().any())]
    rows = ceil(len(keys) / COLUMNS)
    figure = Figure(figsize=(14, 1 + 3.2 * rows), layout="constrained")
    labels = list(dict.fromkeys(points.job.map(jobs)))
    points["clip"] = points.job.map(metrics.groupby("job")["clip"].first())
    for number, key in enumerate(keys, 1):
        axes = figure.add_subplot(rows, ceil(len(keys) / rows), number, title=titles[key])
        logged = points.dropna(subset=key)
        for (label, *_), phase in logged.groupby([logged.job.map(jobs), "clip", "train/phase"], sort=False):
            # Several points of one job at the same step are kept apart.
            values = phase.groupby(["step", phase.groupby(["job", "step"]).cumcount()])[key]
            mean = values.mean()
            std = values.std()
            colour = f"C{labels.index(label)}"
            steps = mean.index.get_level_values("step")
            axes.plot(steps, mean, marker=".", linewidth=1, color=colour, label=escape_math(label))
            axes.fill_between(steps, mean - std, mean + std, color=colour, alpha=0.15, linewidth=0)
        if key in ERRORS:
            axes.set_xticks(range(len(STAGES)), STAGES.values())
        else:
            axes.set(xlabel="step, through both phases", yscale="symlog" if key == "train/loss" else "linear")
        if key.rpartition("/")[2] in ERRORS:
            axes.ticklabel_format(axis="y", scilimits=(-4, -4))
    lines = {line.get_color(): line for line in figure.axes[0].lines}
    if 1 < len(lines) <= MAX_LEGEND:
        figure.legend(handles=list(lines.values()), loc="outside lower center", ncols=COLUMNS)
    return figure


def _training_points(curves: Mapping[str, pd.DataFrame], metrics: pd.DataFrame) -> pd.DataFrame:
    """Join all jobs' curves in one table. The measured errors form a phase 0, whose steps are the ``STAGES``."""
    stages = metrics[metrics.method.isin(STAGES)]
    parts = [stages[["job", *ERRORS]].assign(**{"step": stages.method.map(list(STAGES).index), "train/phase": 0})]
    for job, curve in curves.items():
        keys = CURVES if "val/e_warp" in curve else ESTIMATES | CURVES
        parts.append(curve.filter(["step", "train/phase", *keys]).assign(job=job))
    return pd.concat(parts, ignore_index=True)


def write_plot(table: pd.DataFrame, path: Path) -> Path:
    """Save :func:`plot_settings` as a PNG. Raises the same errors, and ConfigError if a file is in the way."""
    file = io.BytesIO()
    plot_settings(table).savefig(file, format="png", dpi=90)
    return write_in_sweep(path.parent, path.name, file.getvalue())


def escape_math(text: str) -> str:
    """Escape dollar signs, which matplotlib treats as delimiters of a formula."""
    return text.replace("$", r"\$")
