"""Compares the methods that each job has measured, such as its result, its baselines and its controls, clip by clip.

The motion step raises E_warp, so a method is compared only with those that agree with it in having that step.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

import pandas as pd

from tempcons.consistency.stage_names import SOURCE, STAGES, WARP
from tempcons.errors import ConfigError, InputError, near_names
from tempcons.run.sweep.clips import clip_columns
from tempcons.run.sweep.results import MOTION_STEP
from tempcons.run.sweep.rivals import ERRORS, Rivals, relative_errors
from tempcons.run.sweep.sections import Section
from tempcons.run.sweep.study import Study
from tempcons.run.sweep.summary import warnings_on_clips, warnings_on_jobs, with_columns
from tempcons.run.sweep.titles import titles_of
from tempcons.run.sweep.variants import group_jobs, swept_columns

METRICS = (*ERRORS, "lpips", "sharpness", "coarse_detail", "followed", "lip_motion", "blinks")


@dataclass(frozen=True, eq=False)
class MethodComparison(Rivals):
    """The methods of one combination of settings that all have the motion step, or all lack it."""

    settings: dict[str, str]
    has_motion_step: bool
    incomplete: list[str]  # the methods that are left out, because only some of the jobs have them

    @property
    def ours(self) -> str | None:
        """The name of the last stage after the direct edit; None if no phase ran."""
        return next((name for name in reversed(STAGES[1:]) if name in self.methods), None)

    @property
    def title(self) -> str:
        """The heading of its table."""
        title = "With the motion step" if self.has_motion_step else "Without the motion step"
        settings = " ".join(f"{name}={value}" for name, value in self.settings.items())
        return f"{title}, for {settings}" if settings else title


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
        rows = relative_errors(rows[rows.method.isin(complete)], direct)
        variants = {variant.settings["method"]: variant for variant in group_jobs(rows)}
        methods = {direct: variants[direct]} | variants
        incomplete = [name for name in counts.index if name not in complete]
        metrics = [name for name in METRICS if rows[name].notna().any()]
        comparisons.append(MethodComparison(methods, rows, metrics, settings, bool(has_motion_step), incomplete))
    return comparisons


def summarise_methods(
    table: pd.DataFrame,
    study: Study,
    each_clip: bool = False,
    columns: Sequence[str] | None = None,
    wins: str | None = None,
) -> list[Section]:
    """Like :func:`~tempcons.run.sweep.summary.summarise`, for a :func:`~tempcons.run.sweep.tables.methods_table`.

    Args:
        wins: the key or the name of the method whose wins are counted; by default, each table's result.

    Raises:
        TempconsError: there are no methods to compare, or the table lacks one of the ``columns`` or that method.
    """
    if not (comparisons := compare_methods(table, each_clip)):
        remedy = "run a phase, or add metrics.controls=true, compare=paper or baselines=[dvp]"
        raise InputError("sweep", "the jobs have measured only the direct edit", remedy)
    titles = titles_of(method for comparison in comparisons for method in comparison.methods)
    chosen = None if wins is None else _method_named(wins, titles)
    sections = []
    for comparison in comparisons:
        warnings = _warnings(comparison, study, each_clip)
        sections += comparison.sections(comparison.title, titles, chosen or comparison.ours, warnings)
    return with_columns(sections, columns)


def _method_named(name: str, titles: Mapping[str, str]) -> str:
    keys = {title: method for method, title in titles.items()} | {method: method for method in titles}
    if name not in keys:
        raise ConfigError("sweep", f"--wins {name} is none of the compared methods", near_names(name, keys))
    return keys[name]


def _warnings(comparison: MethodComparison, study: Study, each_clip: bool) -> list[str]:
    """Return which methods and clips a comparison lacks, and in how many jobs the reconstruction is poor."""
    warnings = []
    if comparison.incomplete:
        warnings.append(f"Left out, because only some jobs have them: {', '.join(comparison.incomplete)}.")
    if clip_columns(comparison.rows) and not each_clip:
        variants = list(comparison.methods.values())
        warnings += warnings_on_clips(comparison.rows, study.jobs, variants, comparison.metrics)
    return warnings + warnings_on_jobs(comparison.rows.drop_duplicates("job"), study)
