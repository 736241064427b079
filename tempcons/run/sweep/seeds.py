"""Statistics over the seeds of a sweep. A variant is one combination of the swept settings, apart from the seed.

Every ``table`` here is a :func:`~tempcons.run.sweep.tables.jobs_table`.
"""

from dataclasses import dataclass

import pandas as pd
from scipy.special import stdtrit

from tempcons.run.sweep.results import METRIC_COLUMNS

INPUTS = ("edit", "edit.stack", "edit.target", "edit.file", "clip", "clip.path", "codes")  # they choose the video
COMPARED = ("e_warp", "e_warp_lai2018", "lpips", "coarse_detail")
SIGNIFICANCE = 0.05
ONE_SEED = "With one seed, small differences may be noise. To measure it, add seed=0,1,2 to the grid."


@dataclass(frozen=True, eq=False)
class Variant:
    """The finished jobs that differ only in their seed."""

    settings: dict[str, str]
    jobs: list[str]  # the names of their folders
    metrics: pd.DataFrame  # one row for each seed, indexed by it

    @property
    def label(self) -> str:
        """The settings as text, such as "lambda_r=50 alpha=0.04"."""
        return " ".join(f"{name}={value}" for name, value in self.settings.items())


@dataclass(frozen=True, eq=False)
class VariantPair:
    """A variant and the one that it is compared with."""

    variant: Variant
    reference: Variant

    def differences(self, metric: str) -> pd.Series:
        """Return the variant's metric minus the reference's, for each seed that both have."""
        return (self.variant.metrics[metric] - self.reference.metrics[metric]).dropna()

    def is_significant(self, metric: str) -> bool:
        """Return whether a two-sided paired t-test finds a difference. That takes at least two seeds."""
        differences = self.differences(metric)
        if len(differences) < 2:
            return False
        return bool(abs(differences.mean()) > stdtrit(len(differences) - 1, 1 - SIGNIFICANCE / 2) * differences.sem())


def swept_columns(table: pd.DataFrame) -> list[str]:
    """Return the settings among the table's columns, including the seed."""
    return [name for name in table if name not in ("job", *METRIC_COLUMNS)]


def group_seeds(table: pd.DataFrame) -> list[Variant]:
    """Group the jobs into variants, in the order of their first jobs."""
    names = [name for name in swept_columns(table) if name != "seed"]
    # Jobs of earlier commands in the same folder may lack a setting, such as one that was added with +.
    table = table.fillna(dict.fromkeys(names, "default")).assign(seed=table.get("seed", "default"))
    return [
        Variant(dict(zip(names, values, strict=True)), list(jobs.job), jobs.groupby("seed")[METRIC_COLUMNS].mean())
        for values, jobs in (table.groupby(names, sort=False) if names else [((), table)])
    ]


def has_spread(variants: list[Variant]) -> bool:
    """Return whether any variant has several seeds."""
    return any(len(variant.metrics) > 1 for variant in variants)


def compare_variants(variants: list[Variant]) -> list[VariantPair]:
    """Compare each variant with the first one that has the most seeds, among those of the same edit and clip.

    If only edits or clips are swept, they are compared with each other. With one seed, nothing is compared.
    """
    groups: dict[tuple[str | None, ...], list[Variant]] = {}
    for variant in variants:
        groups.setdefault(tuple(map(variant.settings.get, INPUTS)), []).append(variant)
    comparisons = []
    for group in filter(has_spread, groups.values() if len(groups) < len(variants) else [variants]):
        reference = max(group, key=lambda variant: len(variant.metrics))
        comparisons += [VariantPair(variant, reference) for variant in group if variant is not reference]
    return comparisons
