"""The tables that compare several methods clip by clip: their means, and the wins of one of them.

``tempcons sweep table --methods`` and ``tempcons compare`` both print these.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

import pandas as pd

from tempcons.consistency.stage_names import FROZEN
from tempcons.run.sweep.columns import AIMS, Notation, heading_of, with_best
from tempcons.run.sweep.sections import Section
from tempcons.run.sweep.summary import SPREAD
from tempcons.run.sweep.variants import SIGNIFICANCE, Variant, differs_from_zero, has_spread

# Clips differ tenfold in these errors, so each is divided by that of the first method before any mean is taken.
ERRORS = ("e_warp", "e_warp_2", "e_warp_lai2018", "e_long")
CHANGES = "The warping errors are changes from the first row, the {first}. It is never bold, nor is a frozen face."
WINS = (
    "A lower error or LPIPS is better. Detail and motion are better if they are closer to 1. "
    f"A star means that a paired t-test gives p < {SIGNIFICANCE}, for or against that method."
)


@dataclass(frozen=True, eq=False)
class Rivals:
    """Methods that were measured on the same clips, or with the same seeds."""

    # By name. The first one is what the others start from, and their ``ERRORS`` are relative changes from it.
    methods: dict[str, Variant]
    rows: pd.DataFrame  # a row for each method of each job, with the same ``ERRORS``
    metrics: list[str]  # the columns to show

    def wins(self, method: str, other: str, metric: str) -> pd.Series:
        """Return whether a method is better than another, for each clip or seed in which both have the metric."""
        return self._lead(method, other, metric) > 0

    def _lead(self, method: str, other: str, metric: str) -> pd.Series:
        ours, theirs = (AIMS[metric].cost(self.methods[name].metrics[metric]) for name in (method, other))
        return (theirs - ours).dropna()

    def sections(
        self, title: str, titles: Mapping[str, str], winner: str | None, warnings: Sequence[str]
    ) -> list[Section]:
        """Return the means, and with several clips or seeds also the wins of one method over each other one.

        Args:
            titles: the name that each method has in the tables.
        """
        sections = [self._means(title, titles, warnings)]
        if winner in self.methods and has_spread(list(self.methods.values())):
            sections.append(self._wins(winner, titles))
        return sections

    def _means(self, title: str, titles: Mapping[str, str], warnings: Sequence[str]) -> Section:
        variants = list(self.methods.values())
        unit = variants[0].unit
        values = {f"{unit}s": [str(len(variant.metrics)) for variant in variants]}
        for metric in self.metrics:
            notation = Notation() if metric in ERRORS else Notation.of(self.rows[metric])
            values[heading_of(metric)] = [notation.format(variant.metrics[metric]) for variant in variants]
        names = [titles[method] for method in self.methods]
        explanations = [CHANGES.format(first=names[0]), *([SPREAD.format(unit=unit)] if has_spread(variants) else [])]
        section = Section(title, pd.DataFrame({"method": names}), pd.DataFrame(values), (*warnings,), (*explanations,))
        means = pd.DataFrame([variant.metrics[self.metrics].mean() for variant in variants])
        # The first row is the yardstick, and a frozen face would win the errors by giving up the video.
        competing = [row for row, method in enumerate(self.methods) if row and method != FROZEN]
        return with_best(section, means, [competing])

    def _wins(self, winner: str, titles: Mapping[str, str]) -> Section:
        def cell(other: str, metric: str) -> str:
            star = " *" if differs_from_zero(self._lead(winner, other, metric)) else ""
            return format_wins(self.wins(winner, other, metric)) + star

        others = [method for method in self.methods if method != winner]
        metrics = [metric for metric in self.metrics if metric in AIMS]
        values = pd.DataFrame({heading_of(metric): [cell(other, metric) for other in others] for metric in metrics})
        title = f"On how many {self.methods[winner].unit}s {titles[winner]} is better than each other method"
        labels = pd.DataFrame({"method": [titles[other] for other in others]})
        return Section(title, labels, values, explanations=(WINS,))


def relative_errors(rows: pd.DataFrame, first: str) -> pd.DataFrame:
    """Replace each of the ``ERRORS`` by its relative change from the method ``first`` of the same job."""
    start = rows[rows.method == first].set_index("job")
    errors = (name for name in ERRORS if name in rows)
    return rows.assign(**{name: rows[name] / rows.job.map(start[name].mask(start[name] == 0)) - 1 for name in errors})


def format_wins(wins: pd.Series) -> str:
    """Format the result of :meth:`Rivals.wins`, as in "17 of 20"."""
    return f"{wins.sum()} of {len(wins)}" if len(wins) else "-"
