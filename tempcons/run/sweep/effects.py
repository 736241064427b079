"""Finds the swept settings that changed nothing, by comparing the results of jobs that differ only in that setting.

Every ``table`` here is a :func:`~tempcons.run.sweep.tables.jobs_table`.
"""

from collections.abc import Iterable, Iterator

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
        for values, is_exact in equal_values(differences, 0 if name == "seed" else TOLERANCE):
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


def largest_differences(table: pd.DataFrame, name: str, others: list[str]) -> Iterator[tuple[str, np.ndarray]]:
    """Yield each value of a setting, with the largest relative difference of a metric from each earlier value.

    Only jobs that agree in the ``others`` are compared. The difference of two values without such jobs is NaN.
    """
    numbers, values = pd.factorize(table[name])
    contexts = table.groupby(others, sort=False).ngroup().to_numpy() if others else np.zeros_like(numbers)
    means = table[COMPARED].groupby([contexts, numbers]).mean().dropna(how="all").dropna(how="all", axis=1)
    metrics = means.to_numpy()
    contexts, numbers = (means.index.get_level_values(level).to_numpy() for level in (0, 1))
    starts = np.searchsorted(contexts, contexts)  # the rows from there up to a row are the earlier values beside it
    for number, value in enumerate(values):
        largest = np.full(number, np.nan)
        for row in np.flatnonzero(numbers == number):
            earlier = slice(starts[row], row)
            np.fmax.at(largest, numbers[earlier], _relative_differences(metrics[earlier], metrics[row]))
        yield value, largest


def equal_values(differences: Iterable[tuple[str, np.ndarray]], tolerance: float) -> list[tuple[list[str], bool]]:
    """Return the groups of two or more values, each two of which differ by at most the tolerance.

    Each group comes with whether its values don't differ at all.
    """
    groups: dict[int, list[str]] = {}
    inexact = set()
    group_of = np.zeros(0, dtype=int)  # of each earlier value
    for value, largest in differences:
        too_far = np.bincount(group_of, ~(largest <= tolerance), minlength=len(groups) + 1)
        group = int(too_far.argmin())  # the first one that has no such value; the last one is new, and still empty
        if largest[group_of == group].any():
            inexact.add(group)
        groups.setdefault(group, []).append(value)
        group_of = np.append(group_of, group)
    return [(values, group not in inexact) for group, values in groups.items() if len(values) > 1]


def _relative_differences(others: np.ndarray, own: np.ndarray) -> np.ndarray:
    """Return the (N,) largest relative differences between the (N, M) metrics of some jobs and the (M,) of one."""
    with np.errstate(invalid="ignore"):  # both are zero
        relative = np.abs(others - own) / np.maximum(np.abs(others), np.abs(own))
    relative[np.isnan(others) != np.isnan(own)] = np.inf  # only one of the jobs has measured that
    return np.fmax.reduce(relative, axis=1, initial=0)
