"""Says what a sweep found: each variant's metrics, and with several clips or seeds, how the variants differ."""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import replace

import pandas as pd

from tempcons.errors import ConfigError, near_names
from tempcons.run.sweep.clips import clip_columns, describe_differences, describe_earlier_clips, describe_left_out
from tempcons.run.sweep.columns import Notation, heading_of, measured_columns, with_best
from tempcons.run.sweep.effects import describe_missing_effects
from tempcons.run.sweep.records import HARDWARE
from tempcons.run.sweep.sections import Section
from tempcons.run.sweep.study import VERSION, Study, grouped
from tempcons.run.sweep.variants import (
    COMPARED,
    FRAMES,
    INPUTS,
    ONE_SEED,
    SIGNIFICANCE,
    Variant,
    VariantPair,
    compare_variants,
    group_jobs,
    has_spread,
)

LOWER = "lower e_warp"  # the heading of the column that counts the pairs in which a row is better
SPREAD = "Each value is the mean ± the standard deviation over the {unit}s."
NO_MEANS = "Fewer than two clips have a result for every setting, so the clips aren't averaged."
UNEQUAL_SEEDS = "The rows don't all have the same seeds, so compare them seed by seed, and not by their means."
OTHER_FRAMES = "Rows that differ in {names} were measured on other frames, so they can't be compared."
OTHER_HARDWARE = "Rows that differ in {names} ran on other hardware, so they can't be compared."
OTHER_VERSIONS = f"Rows that differ in {VERSION} were made by other code, or equal settings gave another result."
# What the columns of a table with a motion step mean, by their headings.
OF_GAINS = {
    "before motion": '"before motion" is how the phases change e_warp before the motion step.',
    "with motion": '"with motion" is how the phases change e_warp with the motion step on both sides.',
    "change": '"change" compares the result with the direct edit, which lacks the motion step.',
}
DIFFERENCES = (
    "Each value is the mean ± the standard deviation of the difference, over the {unit}s that both rows have. "
    f"A star means that a paired t-test gives p < {SIGNIFICANCE}. The other differences may be noise."
)


def summarise(
    table: pd.DataFrame, study: Study | None = None, each_clip: bool = False, columns: Sequence[str] | None = None
) -> list[Section]:
    """Summarise a :func:`~tempcons.run.sweep.tables.jobs_table`: first the results, then any comparisons.

    Args:
        study: what the table was made of, so that a warning can name the clips that it lacks.
        each_clip: give each clip its own rows, instead of averaging over the clips.
        columns: keep only these columns of the values, by their headings or names.

    Raises:
        ConfigError: the table lacks one of the ``columns``.
    """
    variants = group_jobs(table, each_clip)
    unit = variants[0].unit
    labels = pd.DataFrame([variant.settings for variant in variants], index=range(1, len(variants) + 1))
    results = Section("", labels, format_results(variants, table).set_axis(labels.index))
    positions = range(len(variants))
    groups = grouped(positions, [*FRAMES, *HARDWARE, *INPUTS], lambda position: variants[position].settings)
    means = pd.concat([variant.metrics for variant in variants], keys=positions).groupby(level=0).mean()
    results = with_best(results, means[measured_columns(table)], groups)
    results, *comparisons = with_columns([results, *compared_sections(variants, labels, table)], columns)
    comparisons = [section for section in comparisons if not section.values.empty]

    shown = [metric for metric in measured_columns(table) if heading_of(metric) in results.values]
    explanations = [text for heading, text in OF_GAINS.items() if heading in results.values]
    explanations = explanations if table.change_before_motion.notna().any() else []
    if has_spread(variants) and shown:
        explanations += ["The seeds of each clip are averaged first."] if unit == "clip" and "seed" in table else []
        explanations.append(SPREAD.format(unit=unit))
    if any(len(section.values.columns.drop(LOWER, errors="ignore")) for section in comparisons):
        comparisons[-1] = replace(comparisons[-1], explanations=(DIFFERENCES.format(unit=unit),))

    on_clips = []
    if clip_columns(table) and not each_clip:
        on_clips = warnings_on_clips(table, table if study is None else study.jobs, variants, shown)
    warnings = warnings_on_table(table, variants, study, on_clips)
    first, *others = comparisons if results.values.empty else [results, *comparisons]
    return [replace(first, warnings=tuple(warnings), explanations=(*explanations, *first.explanations)), *others]


def format_results(variants: list[Variant], table: pd.DataFrame) -> pd.DataFrame:
    """Format the metrics of each variant, with the number of its clips or seeds, or else with its jobs."""
    values = {}
    if "seed" in table or variants[0].unit == "clip":
        values[f"{variants[0].unit}s"] = [str(len(variant.metrics)) for variant in variants]
    for metric in measured_columns(table):
        notation = Notation.of(table[metric])
        values[heading_of(metric)] = [notation.format(variant.metrics[metric]) for variant in variants]
    if not has_spread(variants):
        values["job"] = [" ".join(variant.jobs) for variant in variants]
    return pd.DataFrame(values)


def compared_sections(variants: list[Variant], labels: pd.DataFrame, table: pd.DataFrame) -> list[Section]:
    """Return a section for each baseline, with the differences of the variants that are compared with it."""
    by_reference: dict[str, dict[int, dict[str, str]]] = {}
    numbers = dict(zip(variants, labels.index, strict=True))
    notations = {metric: Notation.of(table[metric]) for metric in measured_columns(table[list(COMPARED)])}
    for comparison in compare_variants(variants) if table.e_warp.notna().any() else []:
        rows = by_reference.setdefault(comparison.reference.label, {})
        rows[numbers[comparison.variant]] = format_comparison(comparison, notations)
    unit = variants[0].unit
    sections = []
    for reference, rows in by_reference.items():
        values = pd.DataFrame.from_dict(rows, orient="index")
        sections.append(Section(f"Differences from {reference}, {unit} by {unit}", labels.loc[list(rows)], values))
    return sections


def warnings_on_table(
    table: pd.DataFrame, variants: list[Variant], study: Study | None, on_clips: Sequence[str]
) -> list[str]:
    """Return what a reader must know before comparing the rows of a table of settings.

    Args:
        on_clips: the warnings that say which clips the rows cover.
    """
    warnings = describe_missing_effects(table)
    for names, text in (FRAMES, OTHER_FRAMES), (HARDWARE, OTHER_HARDWARE):
        if differing := [name for name in names if len({variant.settings.get(name) for variant in variants}) > 1]:
            warnings.append(text.format(names=" or ".join(differing)))
    if VERSION in table:
        warnings.append(OTHER_VERSIONS)
    if has_spread(variants) and len({frozenset(variant.metrics.index) for variant in variants}) > 1:
        warnings.append(UNEQUAL_SEEDS)
    warnings += [*on_clips, *warnings_on_jobs(table, study)]
    return warnings if has_spread(variants) else [*warnings, ONE_SEED]


def warnings_on_jobs(table: pd.DataFrame, study: Study | None) -> list[str]:
    """Return what limits any table of these jobs: poor reconstructions, and the pairs and clips that it leaves out."""
    poor = int(table.reconstruction_is_poor.sum())
    text = f"The reconstruction is poor in {poor} of {len(table)} jobs, which may show another person."
    of_study = [*study.warnings_on_pairs, *describe_earlier_clips(study.left_out)] if study else []
    return [text, *of_study] if poor else of_study


def warnings_on_clips(table: pd.DataFrame, jobs: pd.DataFrame, variants: list[Variant], shown: list[str]) -> list[str]:
    """Say which clips and seeds the rows cover, and which settings differ between their clips."""
    clip, *of_one_clip = clip_columns(table)
    planned = jobs[clip].dropna()
    if variants[0].unit != "clip":
        return [NO_MEANS, *describe_left_out(planned, set(table[clip]))]
    clips = variants[0].metrics.index
    covered = table[table[clip].isin(clips)]
    warnings = describe_left_out(planned, clips)
    if lacking := _lacking_a_clip(variants, table, clip):
        warnings.append(f"These rows lack a clip that others have: {'; '.join(lacking)}.")
    warnings += describe_differences(covered, clip, of_one_clip)
    warnings += describe_gaps(variants, shown)
    if "seed" in table and len(covered) < len(variants) * len(clips) * covered.seed.nunique():
        warnings.append("Some of the clips' means lack a seed, so compare the rows by their differences.")
    return warnings


def describe_gaps(variants: list[Variant], metrics: Sequence[str]) -> list[str]:
    """Return a sentence for each of these metrics whose means lack some of the variants' clips."""
    total = len(variants[0].metrics)
    counts = {metric: max(variant.metrics[metric].count() for variant in variants) for metric in metrics}
    return [
        f"{heading_of(metric)} could be measured on only {count} of the {total} clips."
        for metric, count in counts.items()
        if count < total
    ]


def _lacking_a_clip(variants: list[Variant], table: pd.DataFrame, clip: str) -> list[str]:
    """Return the labels of the variants that have no result on a clip on which another has one."""
    rows = table[[*variants[0].settings, clip]].fillna("default").drop_duplicates()
    counts = Counter(row[:-1] for row in rows.itertuples(index=False, name=None))
    total = rows[clip].nunique()
    return [variant.label for variant in variants if counts[tuple(variant.settings.values())] < total]


def with_columns(sections: list[Section], names: Sequence[str] | None) -> list[Section]:
    """Keep only these columns of the values, by their headings or names; ConfigError for one that the table lacks."""
    if names is None:
        return sections
    headings = list(dict.fromkeys(map(heading_of, names)))
    known = [heading for section in sections for heading in section.values]
    for heading in headings:
        if heading not in known:
            raise ConfigError("sweep", f"the table has no column {heading!r}", near_names(heading, known))
    return [replace(section, values=section.values.filter(headings)) for section in sections]


def format_comparison(comparison: VariantPair, notations: Mapping[str, Notation]) -> dict[str, str]:
    """Format the differences of the main metrics, and count the pairs in which the variant has the lower E_warp."""
    is_lower = comparison.differences("e_warp") < 0
    count = f"{is_lower.sum()} of {len(is_lower)}" if len(is_lower) else f"no common {comparison.variant.unit}"
    cells = {LOWER: count}
    for metric, notation in notations.items():
        star = " *" if comparison.is_significant(metric) else ""
        cells[heading_of(metric)] = notation.format(comparison.differences(metric), sign="+") + star
    return cells
