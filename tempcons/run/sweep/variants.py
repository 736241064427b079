"""Statistics over the clips of a sweep, or over its seeds. A variant is one combination of the other swept settings.

Every ``table`` here is a :func:`~tempcons.run.sweep.tables.jobs_table`.
"""

from dataclasses import dataclass, replace
from functools import reduce
from operator import or_

import pandas as pd
from scipy.special import stdtrit

from tempcons.run.sweep.clips import clip_columns, common_clips
from tempcons.run.sweep.results import METRIC_COLUMNS

INPUTS = ("edit", "edit.stack", "edit.target", "edit.file", "clip", "clip.path", "codes")  # they choose the video
COMPARED = ("e_warp", "e_warp_lai2018", "lpips", "coarse_detail")
SIGNIFICANCE = 0.05
ONE_SEED = "With one seed, small differences may be noise. To measure it, add seed=0,1,2 to the grid."


@dataclass(frozen=True, eq=False)
class Variant:
    """The finished jobs that differ only in their clip and their seed."""

    settings: dict[str, str]
    jobs: list[str]  # the names of their folders
    metrics: pd.DataFrame  # one row for each clip or seed, indexed by it
    unit: str = "seed"  # what those rows are: "seed" or "clip"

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
        """Return the variant's metric minus the reference's, for each clip or seed that both have."""
        return (self.variant.metrics[metric] - self.reference.metrics[metric]).dropna()

    def is_significant(self, metric: str) -> bool:
        """Return whether a two-sided paired t-test finds a difference. That takes at least two pairs."""
        differences = self.differences(metric)
        if len(differences) < 2:
            return False
        return bool(abs(differences.mean()) > stdtrit(len(differences) - 1, 1 - SIGNIFICANCE / 2) * differences.sem())


def swept_columns(table: pd.DataFrame) -> list[str]:
    """Return the settings among the table's columns, including the seed."""
    return [name for name in table if name not in ("job", *METRIC_COLUMNS)]


def group_jobs(table: pd.DataFrame, each_clip: bool = False) -> list[Variant]:
    """Group the jobs into variants, in the order of their first jobs.

    If several clips have a result in every variant, the variants cover just these. The seeds of a clip aren't
    independent samples of clips, so they are averaged first. Otherwise, and with ``each_clip``, the clip is a setting.
    """
    names = [name for name in swept_columns(table) if name != "seed"]
    # Jobs of earlier commands in the same folder may lack a setting, such as one that was added with +.
    table = table.fillna(dict.fromkeys(names, "default")).assign(seed=table.get("seed", "default"))
    if not each_clip and (of_clips := clip_columns(table)):
        clip = of_clips[0]
        settings = [name for name in names if name not in of_clips]
        clips = common_clips(table, settings, clip)
        if len(clips) > 1:
            return _without_gaps(_variants(table[table[clip].isin(clips)], settings, clip, "clip"))
    return _variants(table, names, "seed", "seed")


def _variants(table: pd.DataFrame, names: list[str], unit_column: str, unit: str) -> list[Variant]:
    variants = []
    for values, jobs in table.groupby(names, sort=False) if names else [((), table)]:
        distinct = jobs.drop_duplicates([unit_column, "seed", *METRIC_COLUMNS])  # a repeated run counts once
        metrics = distinct.groupby(unit_column)[METRIC_COLUMNS].mean()
        variants.append(Variant(dict(zip(names, values, strict=True)), list(jobs.job), metrics, unit))
    return variants


def _without_gaps(variants: list[Variant]) -> list[Variant]:
    """Leave a clip out of a metric in all variants if one of them has measured that metric only on other clips."""
    gaps = (variant.metrics.isna() & variant.metrics.notna().any() for variant in variants)
    is_left_out = reduce(or_, gaps)
    return [replace(variant, metrics=variant.metrics.mask(is_left_out)) for variant in variants]


def has_spread(variants: list[Variant]) -> bool:
    """Return whether any variant has several clips or seeds."""
    return any(len(variant.metrics) > 1 for variant in variants)


def compare_variants(variants: list[Variant]) -> list[VariantPair]:
    """Compare each variant with the first one that has the most seeds, among those of the same edit and clip.

    If only edits are swept, they are compared with each other. With one clip and one seed, nothing is compared.
    """
    groups: dict[tuple[str | None, ...], list[Variant]] = {}
    for variant in variants:
        groups.setdefault(tuple(map(variant.settings.get, INPUTS)), []).append(variant)
    comparisons = []
    for group in filter(has_spread, groups.values() if len(groups) < len(variants) else [variants]):
        reference = max(group, key=lambda variant: len(variant.metrics))
        comparisons += [VariantPair(variant, reference) for variant in group if variant is not reference]
    return comparisons
