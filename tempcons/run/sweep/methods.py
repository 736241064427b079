"""Compares the methods that each job has measured, such as its result, its baselines and its controls, clip by clip.

The motion step raises E_warp, so a method is compared only with those that agree with it in having that step.
"""

from collections.abc import Sequence
from dataclasses import dataclass

import pandas as pd

from tempcons.consistency.stage_names import SOURCE, STAGES, WARP
from tempcons.errors import InputError
from tempcons.run.sweep.clips import clip_columns
from tempcons.run.sweep.columns import Notation, heading_of
from tempcons.run.sweep.results import MOTION_STEP
from tempcons.run.sweep.sections import Section
from tempcons.run.sweep.study import Study
from tempcons.run.sweep.summary import (
    SPREAD,
    warnings_on_clips,
    warnings_on_jobs,
    with_columns,
)
from tempcons.run.sweep.variants import Variant, group_jobs, has_spread, swept_columns

# Clips differ tenfold in these errors, so each is divided by that of its direct edit before any mean is taken.
ERRORS = ("e_warp", "e_warp_2", "e_warp_lai2018", "e_long")
BEST_AT_ONE = ("sharpness", "coarse_detail", "followed", "blinks")
METRICS = (*ERRORS, "lpips", *BEST_AT_ONE)
CHANGES = "The warping errors are changes from the first row, which is the direct edit."
WINS = "A lower error or LPIPS is better. In the other columns, the value that is closer to 1 is better."


@dataclass(frozen=True, eq=False)
class MethodComparison:
    """The methods of one combination of settings that all have the motion step, or all lack it."""

    settings: dict[str, str]
    has_motion_step: bool
    # By name, with the direct edit first. Their ``ERRORS`` are relative changes from it.
    methods: dict[str, Variant]
    rows: pd.DataFrame  # the rows of the :func:`methods_table` that they were made of
    incomplete: list[str]  # the methods that are left out, because only some of the jobs have them

    @property
    def ours(self) -> str | None:
        """The name of the last stage after the direct edit; None if no phase ran."""
        return next((name for name in reversed(STAGES[1:]) if name in self.methods), None)

    @property
    def metrics(self) -> list[str]:
        """Those ``METRICS`` that were measured."""
        return [name for name in METRICS if self.rows[name].notna().any()]

    def wins(self, method: str, other: str, metric: str) -> pd.Series:
        """Return whether a method is better than another, for each clip or seed in which both have the metric."""
        values = pd.DataFrame({name: self.methods[name].metrics[metric] for name in (method, other)}).dropna()
        costs = (values - 1).abs() if metric in BEST_AT_ONE else values
        return costs[method] < costs[other]


def compare_methods(table: pd.DataFrame, each_clip: bool = False) -> list[MethodComparison]:
    """Return the comparisons in a :func:`~tempcons.run.sweep.tables.methods_table`, first those with the motion step.

    Args:
        each_clip: compare the methods on each clip separately.
    """
    averaged = ["seed", "method", MOTION_STEP, *([] if each_clip else clip_columns(table))]
    names = [name for name in swept_columns(table) if name not in averaged]
    table = table[table.method != SOURCE].fillna(dict.fromkeys(names, "default"))
    table = table.sort_values(MOTION_STEP, ascending=False, kind="stable")
    comparisons = []
    for (has_motion_step, *values), rows in table.groupby([MOTION_STEP, *names], sort=False):
        settings = dict(zip(names, values, strict=True))
        direct = WARP if has_motion_step else "direct"
        counts = rows.method.value_counts(sort=False)
        complete = list(counts.index[counts == rows.job.nunique()])
        if direct not in complete or len(complete) < 2:
            continue
        rows = _relative_to(direct, rows[rows.method.isin(complete)])
        variants = {variant.settings["method"]: variant for variant in group_jobs(rows)}
        methods = {direct: variants[direct]} | variants
        incomplete = [name for name in counts.index if name not in complete]
        comparisons.append(MethodComparison(settings, bool(has_motion_step), methods, rows, incomplete))
    return comparisons


def _relative_to(direct: str, rows: pd.DataFrame) -> pd.DataFrame:
    """Replace each of the ``ERRORS`` by its relative change from the method ``direct`` of the same job."""
    start = rows[rows.method == direct].set_index("job")
    return rows.assign(**{name: rows[name] / rows.job.map(start[name]) - 1 for name in ERRORS})


def summarise_methods(
    table: pd.DataFrame, study: Study, each_clip: bool = False, columns: Sequence[str] | None = None
) -> list[Section]:
    """Like :func:`~tempcons.run.sweep.summary.summarise`, for a :func:`~tempcons.run.sweep.tables.methods_table`.

    Raises:
        TempconsError: there are no methods to compare, or the table lacks one of the ``columns``.
    """
    sections = []
    for comparison in compare_methods(table, each_clip):
        sections.append(_means(comparison, _warnings(comparison, study, each_clip)))
        if comparison.ours and has_spread(list(comparison.methods.values())):
            sections.append(_wins(comparison, comparison.ours))
    if not sections:
        remedy = "run a phase, or add metrics.controls=true, compare=paper or baselines=[dvp]"
        raise InputError("sweep", "the jobs have measured only the direct edit", remedy)
    return with_columns(sections, columns)


def _means(comparison: MethodComparison, warnings: list[str]) -> Section:
    variants = list(comparison.methods.values())
    unit = variants[0].unit
    values = {f"{unit}s": [str(len(variant.metrics)) for variant in variants]}
    for metric in comparison.metrics:
        notation = Notation() if metric in ERRORS else Notation.of(comparison.rows[metric])
        values[heading_of(metric)] = [notation.format(variant.metrics[metric]) for variant in variants]
    title = "With the motion step" if comparison.has_motion_step else "Without the motion step"
    if comparison.settings:
        title += ", for " + " ".join(f"{name}={value}" for name, value in comparison.settings.items())
    explanations = (CHANGES, SPREAD.format(unit=unit)) if has_spread(variants) else (CHANGES,)
    labels = pd.DataFrame({"method": list(comparison.methods)})
    return Section(title, labels, pd.DataFrame(values), tuple(warnings), explanations)


def _wins(comparison: MethodComparison, ours: str) -> Section:
    others = [name for name in comparison.methods if name != ours]
    values = {
        heading_of(metric): [format_wins(comparison.wins(ours, other, metric)) for other in others]
        for metric in comparison.metrics
    }
    title = f"On how many {comparison.methods[ours].unit}s {ours} is better than each other method"
    return Section(title, pd.DataFrame({"method": others}), pd.DataFrame(values), explanations=(WINS,))


def format_wins(wins: pd.Series) -> str:
    """Format the result of :meth:`MethodComparison.wins`, as in "17 of 20"."""
    return f"{wins.sum()} of {len(wins)}" if len(wins) else "-"


def _warnings(comparison: MethodComparison, study: Study, each_clip: bool) -> list[str]:
    """Return which methods and clips a comparison lacks, and in how many jobs the reconstruction is poor."""
    warnings = []
    if comparison.incomplete:
        warnings.append(f"Left out, because only some jobs have them: {', '.join(comparison.incomplete)}.")
    if clip_columns(comparison.rows) and not each_clip:
        variants = list(comparison.methods.values())
        warnings += warnings_on_clips(comparison.rows, study.jobs, variants, comparison.metrics)
    return warnings + warnings_on_jobs(comparison.rows.drop_duplicates("job"), study)
