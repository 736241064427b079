"""Says what a sweep found: each variant's metrics, and with several clips or seeds, how the variants differ."""

import textwrap
from collections.abc import Sequence
from dataclasses import dataclass, replace

import pandas as pd

from tempcons.errors import ConfigError, near_names
from tempcons.run.metrics.table import decimals_for
from tempcons.run.sweep.clips import clip_columns, describe_left_out
from tempcons.run.sweep.effects import describe_missing_effects
from tempcons.run.sweep.results import PERCENTAGES
from tempcons.run.sweep.tables import heading_of, measured_columns, to_markup
from tempcons.run.sweep.variants import (
    COMPARED,
    ONE_SEED,
    SIGNIFICANCE,
    Variant,
    VariantPair,
    compare_variants,
    group_jobs,
    has_spread,
)

SPREAD = "Each value is the mean ± the standard deviation over the {unit}s."
NO_MEANS = "Fewer than two clips have a result for every setting, so the clips aren't averaged."
UNEQUAL_SEEDS = "The rows don't all have the same seeds, so compare them seed by seed, and not by their means."
OF_GAINS = (
    '"before motion" is how the phases change e_warp before the motion step, and "with motion" is the same with that '
    'step on both sides. "change" compares the result with the direct edit, which lacks the step.'
)
DIFFERENCES = (
    "Each value is the mean ± the standard deviation of the difference, over the {unit}s that both rows have. "
    f"A star means that a paired t-test gives p < {SIGNIFICANCE}. The other differences may be noise."
)


@dataclass(frozen=True, eq=False)
class Section:
    """A table of texts, with a title above it and a note below it. Both may be empty."""

    title: str
    labels: pd.DataFrame  # the columns that name the rows. The index numbers the variants from 1.
    values: pd.DataFrame
    note: str

    @property
    def cells(self) -> pd.DataFrame:
        """All columns of the table."""
        return self.labels.join(self.values)


def summarise(table: pd.DataFrame, jobs: pd.DataFrame | None = None, each_clip: bool = False) -> list[Section]:
    """Summarise a :func:`~tempcons.run.sweep.tables.jobs_table`: first the results, then any comparisons.

    Args:
        jobs: also the unfinished jobs, so that the note can name a clip that has no result at all.
        each_clip: give each clip its own rows, instead of averaging over the clips.
    """
    variants = group_jobs(table, each_clip)
    unit = variants[0].unit
    numbers = {variant: number for number, variant in enumerate(variants, 1)}
    labels = pd.DataFrame([variant.settings for variant in variants], index=list(numbers.values()))
    values = pd.DataFrame(index=labels.index)
    if "seed" in table or unit == "clip":
        values[f"{unit}s"] = [str(len(variant.metrics)) for variant in variants]
    for metric in measured_columns(table):
        values[heading_of(metric)] = [format_spread(variant.metrics[metric], table[metric]) for variant in variants]
    notes = notes_on(table)
    if clip_columns(table) and not each_clip:
        notes += notes_on_clips(table, table if jobs is None else jobs, variants)
    if not has_spread(variants):
        values["job"] = [" ".join(variant.jobs) for variant in variants]
        return [Section("", labels, values, " ".join([*notes, ONE_SEED]))]

    notes.append(SPREAD.format(unit=unit))
    if len({frozenset(variant.metrics.index) for variant in variants}) > 1:
        notes.append(UNEQUAL_SEEDS)
    sections = [Section("", labels, values, " ".join(notes))]
    by_reference: dict[str, dict[int, dict[str, str]]] = {}
    for comparison in compare_variants(variants) if table.e_warp.notna().any() else []:
        rows = by_reference.setdefault(comparison.reference.label, {})
        rows[numbers[comparison.variant]] = format_comparison(comparison, table)
    for number, (reference, rows) in enumerate(by_reference.items(), 1):
        title = f"Differences from {reference}, {unit} by {unit}"
        note = DIFFERENCES.format(unit=unit) if number == len(by_reference) else ""
        sections.append(Section(title, labels.loc[list(rows)], pd.DataFrame.from_dict(rows, orient="index"), note))
    return sections


def notes_on(table: pd.DataFrame) -> list[str]:
    """Return what a reader must know about the table's settings and columns."""
    notes = describe_missing_effects(table)
    if poor := int(table.reconstruction_is_poor.sum()):
        notes.append(f"The reconstruction is poor in {poor} of {len(table)} jobs, which may show another person.")
    if table.change_before_motion.notna().any():
        notes.append(OF_GAINS)
    return notes


def notes_on_clips(table: pd.DataFrame, jobs: pd.DataFrame, variants: list[Variant]) -> list[str]:
    """Say which clips and seeds the rows cover."""
    clip = clip_columns(table)[0]
    planned = jobs[clip].dropna()
    if variants[0].unit != "clip":
        return [NO_MEANS, *describe_left_out(planned, set(table[clip]))]
    clips = variants[0].metrics.index
    notes = describe_left_out(planned, clips)
    for metric in measured_columns(table):
        count = max(variant.metrics[metric].count() for variant in variants)
        if count < len(clips):
            notes.append(f"{heading_of(metric)} could be measured on only {count} of the {len(clips)} clips.")
    if "seed" in table:
        notes.append("The seeds of each clip are averaged first.")
        covered = table[table[clip].isin(clips)]
        if len(covered) < len(variants) * len(clips) * covered.seed.nunique():
            notes.append("Some of those means lack a seed.")
    return notes


def with_columns(sections: list[Section], names: Sequence[str]) -> list[Section]:
    """Keep only these columns of the values, by their headings or names; ConfigError for one that the table lacks."""
    headings = list(dict.fromkeys(map(heading_of, names)))
    known = [heading for section in sections for heading in section.values]
    for heading in headings:
        if heading not in known:
            raise ConfigError("sweep", f"the table has no column {heading!r}", near_names(heading, known))
    narrowed = [replace(section, values=section.values.filter(headings)) for section in sections]
    return [section for section in narrowed if not section.values.empty]


def format_comparison(comparison: VariantPair, table: pd.DataFrame) -> dict[str, str]:
    """Format the differences of the main metrics, and count the pairs in which the variant has the lower E_warp."""
    is_lower = comparison.differences("e_warp") < 0
    count = f"{is_lower.sum()} of {len(is_lower)}" if len(is_lower) else f"no common {comparison.variant.unit}"
    cells = {f"lower {heading_of('e_warp')}": count}
    for metric in measured_columns(table[list(COMPARED)]):
        star = " *" if comparison.is_significant(metric) else ""
        cells[heading_of(metric)] = format_spread(comparison.differences(metric), table[metric], sign="+") + star
    return cells


def format_spread(values: pd.Series, column: pd.Series, sign: str = "") -> str:
    """Format the mean of ``values``, and the sample standard deviation if there are several.

    Args:
        column: the metric's values in all jobs. They decide the unit and the decimals.
        sign: "+" also writes the sign of a positive mean.
    """
    if not values.count():
        return "-"
    if column.name in PERCENTAGES:
        scale = 100.0
        unit = "%"
        decimals = int(values.count() > 1)
        sign = "+"
    else:
        scale, unit = (1e4, "e-4") if str(column.name).startswith("e_") else (1.0, "")
        decimals = max(decimals_for(scale * column.dropna()), 2 if unit else 3)
        if column.name == "reconstruction_psnr":
            decimals = 1
    mean = f"{scale * values.mean():{sign}.{decimals}f}"
    if values.count() == 1:
        return mean + unit
    spread = f"{mean} ± {scale * values.std():.{decimals}f}"
    return f"({spread}){unit}" if unit == "e-4" else spread + unit


def summary_text(sections: list[Section], kind: str, command: str) -> str:
    """Format a summary as Markdown ("md") or LaTeX ("tex"), below its command."""
    parts = [part for section in sections for part in (section.title, section.cells, section.note)]
    return to_markup([part for part in parts if len(part)], kind, command)


def terminal_text(sections: list[Section], width: int) -> str:
    """Format the summary for a terminal. Columns that don't fit into ``width`` characters continue below."""
    paragraphs = []
    for section in sections:
        blocks: list[list[str]] = [[]]
        for name in section.values:
            if blocks[-1] and max(map(len, _align(section, [*blocks[-1], name]).splitlines())) > width:
                blocks.append([])
            blocks[-1].append(name)
        note = textwrap.fill(section.note, width, break_long_words=False, break_on_hyphens=False)  # it may name files
        paragraphs += [section.title, *(_align(section, names) for names in blocks), note]
    return "\n\n".join(filter(None, paragraphs))


def _align(section: Section, names: list[str]) -> str:
    """Align a section's labels and some of its values as plain columns."""
    return section.labels.join(section.values[names]).to_markdown(index=False, tablefmt="plain", disable_numparse=True)
