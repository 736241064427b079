"""Statistics over the clips of a sweep, or over its seeds. A variant is one combination of the other swept settings.

Every ``table`` here is a :func:`~tempcons.run.sweep.tables.jobs_table`.
"""

from dataclasses import dataclass, replace
from functools import cached_property, reduce
from operator import or_

import pandas as pd
from scipy.special import stdtrit

from tempcons.run.sweep.clips import clip_columns, common_clips
from tempcons.run.sweep.records import HARDWARE
from tempcons.run.sweep.results import METRIC_COLUMNS
from tempcons.run.sweep.study import grouped

INPUTS = ("edit", "edit.stack", "edit.target", "edit.file", "clip", "clip.path", "codes")  # they choose the video
# These choose the frames or the face. Figures of other frames say nothing about the other settings.
FRAMES = ("clip.start", "clip.end", "clip.num_frames", "clip.stride", "align.face", "align.face_box")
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
    by_seed: pd.DataFrame | None = None  # if they are clips: one row for each clip and seed, indexed by both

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
        """Return the variant's metric minus the reference's, for each clip or seed that both have.

        A clip's difference is the mean over the seeds that both have for it.
        """
        return self._differences[metric].dropna()

    @cached_property
    def _differences(self) -> pd.DataFrame:
        of_means = self.variant.metrics - self.reference.metrics
        if self.variant.by_seed is None or self.reference.by_seed is None:
            return of_means
        of_seeds = self.variant.by_seed - self.reference.by_seed
        return of_seeds.groupby(level=0).mean().where(of_means.notna())

    def is_significant(self, metric: str) -> bool:
        """Return whether a two-sided paired t-test finds a difference. That takes at least two pairs."""
        return differs_from_zero(self.differences(metric))


def differs_from_zero(differences: pd.Series) -> bool:
    """Return whether a two-sided t-test finds that the mean isn't zero. That takes at least two values."""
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
            return without_gaps(_variants(table[table[clip].isin(clips)], settings, clip, "clip"))
    return _variants(table, names, "seed", "seed")


def _variants(table: pd.DataFrame, names: list[str], unit_column: str, unit: str) -> list[Variant]:
    # The means of all variants are taken at once, since each call of pandas is slow.
    table = table.assign(variant=table.groupby(names, sort=False).ngroup() if names else 0)
    distinct = table.drop_duplicates(["variant", unit_column, "seed", *METRIC_COLUMNS])  # a repeated run counts once
    metrics = distinct.groupby(["variant", unit_column])[METRIC_COLUMNS].mean()
    by_seed = distinct.groupby(["variant", unit_column, "seed"])[METRIC_COLUMNS].mean() if unit == "clip" else None
    variants = []
    for number, jobs in enumerate(grouped(table[["job", *names]].to_dict("records"), names, dict)):
        settings = {name: jobs[0][name] for name in names}
        of_seeds = None if by_seed is None else by_seed.loc[[number]].droplevel(0)
        of_units = metrics.loc[[number]].droplevel(0)
        variants.append(Variant(settings, [job["job"] for job in jobs], of_units, unit, of_seeds))
    return variants


def without_gaps(variants: list[Variant]) -> list[Variant]:
    """Leave a clip out of a metric in all variants if one of them has measured that metric only on other clips."""
    gaps = (variant.metrics.isna() & variant.metrics.notna().any() for variant in variants)
    is_left_out = reduce(or_, gaps)
    return [replace(variant, metrics=variant.metrics.mask(is_left_out)) for variant in variants]


def has_spread(variants: list[Variant]) -> bool:
    """Return whether any variant has several clips or seeds."""
    return any(len(variant.metrics) > 1 for variant in variants)


def compare_variants(variants: list[Variant]) -> list[VariantPair]:
    """Compare each variant with the first one that has several clips or seeds, among those of the same edit and clip.

    If only edits are swept, they are compared with each other. Variants on other frames or hardware never are.
    """
    comparisons = []
    for on_same_frames in grouped(variants, [*FRAMES, *HARDWARE], lambda variant: variant.settings):
        groups = grouped(on_same_frames, INPUTS, lambda variant: variant.settings)
        for group in filter(has_spread, groups if len(groups) < len(on_same_frames) else [on_same_frames]):
            reference = next(variant for variant in group if has_spread([variant]))
            comparisons += [VariantPair(variant, reference) for variant in group if variant is not reference]
    return comparisons
