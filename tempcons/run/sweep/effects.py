"""Finds the swept settings that changed nothing, by comparing the results of jobs that differ only in that setting.

Every ``table`` here is a :func:`~tempcons.run.sweep.tables.jobs_table`.
"""

from itertools import combinations

import numpy as np
import pandas as pd

from tempcons.run.sweep.results import METRIC_COLUMNS, PERCENTAGES
from tempcons.run.sweep.variants import swept_columns

# Training amplifies rounding errors, so settings that differ only in these don't give equal metrics.
# Smaller relative differences than this count as none.
TOLERANCE = 0.02
# The percentages follow from other columns, and codes_at_alpha describes a setting and not the video.
COMPARED = [name for name in METRIC_COLUMNS if name not in (*PERCENTAGES, "codes_at_alpha")]
ALPHA_UNUSED = "no code moved as far as alpha allows. To see its effect, try a value below code_distance."


def describe_missing_effects(table: pd.DataFrame) -> list[str]:
    """Return a sentence for each swept setting, or each group of its values, that gave the same metrics throughout."""
    names = swept_columns(table)
    table = table.fillna(dict.fromkeys(names, "default"))
    notes = []
    for name in names:
        differences = largest_differences(table, name, [other for other in names if other != name])
        for values in equal_values(differences, 0 if name == "seed" else TOLERANCE):
            is_exact = not any(differences[pair] for pair in combinations(values, 2))
            subject = name if len(values) == table[name].nunique() else f"Among {','.join(values)}, {name}"
            change = "none of these metrics" if is_exact else f"no metric by more than {TOLERANCE:.0%}"
            notes.append(f"{subject} changed {change}.")
        notes += _explain_alpha(table) if name == "alpha" else []
    return notes


def _explain_alpha(table: pd.DataFrame) -> list[str]:
    """Say why several values of ``alpha`` act alike. In the default recipe, it is only a bound."""
    at_bound = table.groupby("alpha", sort=False).codes_at_alpha.max()
    unreached = at_bound.index[at_bound == 0]
    return [f"With alpha={','.join(unreached)}, {ALPHA_UNUSED}"] if len(unreached) > 1 else []


def largest_differences(table: pd.DataFrame, name: str, others: list[str]) -> dict[tuple[str, str], float]:
    """Return the largest relative difference of a metric for each pair of values, where ``others`` are equal."""
    differences: dict[tuple[str, str], float] = {}
    order = list(table[name].unique())
    for _, jobs in table.groupby(others, sort=False) if others else [((), table)]:
        metrics = jobs.groupby(name)[COMPARED].mean().dropna(how="all")
        for first, second in combinations(sorted(metrics.index, key=order.index), 2):
            difference = _relative_difference(metrics.loc[first], metrics.loc[second])
            differences[first, second] = max(difference, differences.get((first, second), 0.0))
    return differences


def equal_values(differences: dict[tuple[str, str], float], tolerance: float) -> list[list[str]]:
    """Return the groups of two or more values, each two of which differ by at most the tolerance."""
    groups: list[list[str]] = []
    for value in dict.fromkeys(value for pair in differences for value in pair):
        for group in groups:
            if all(differences.get((other, value), np.inf) <= tolerance for other in group):
                group.append(value)
                break
        else:
            groups.append([value])
    return [group for group in groups if len(group) > 1]


def _relative_difference(first: pd.Series, second: pd.Series) -> float:
    if not first.isna().equals(second.isna()):  # only one of the jobs has measured something
        return np.inf
    scale = np.maximum(first.abs(), second.abs())
    return float(((first - second).abs() / scale).fillna(0).max())
