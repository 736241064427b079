"""Says what a sweep found: each variant's metrics, and with several seeds, how the variants differ."""

import textwrap
from dataclasses import dataclass

import pandas as pd

from tempcons.run.metrics.table import decimals_for
from tempcons.run.sweep import seeds
from tempcons.run.sweep.effects import describe_missing_effects
from tempcons.run.sweep.results import PERCENTAGES
from tempcons.run.sweep.tables import heading_of, measured_columns, to_markup, to_text

SPREAD = "Each value is the mean ± the standard deviation over the seeds."
UNEQUAL_SEEDS = "The rows don't all have the same seeds, so compare them seed by seed, and not by their means."
OF_GAINS = (
    '"before motion" is how the phases change e_warp before the motion step, and "with motion" is the same with that '
    'step on both sides. "change" compares the result with the direct edit, which lacks the step.'
)
DIFFERENCES = (
    "Each value is the mean ± the standard deviation of the difference, over the seeds that both rows have. "
    f"A star means that a paired t-test gives p < {seeds.SIGNIFICANCE}. The other differences may be noise."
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


def summarise(table: pd.DataFrame) -> list[Section]:
    """Summarise a :func:`~tempcons.run.sweep.tables.jobs_table`: first the results, then any comparisons."""
    variants = seeds.group_seeds(table)
    numbers = {variant: number for number, variant in enumerate(variants, 1)}
    labels = pd.DataFrame([variant.settings for variant in variants], index=list(numbers.values()))
    values = pd.DataFrame(index=labels.index)
    if "seed" in table:
        values["seeds"] = [str(len(variant.metrics)) for variant in variants]
    for metric in measured_columns(table):
        values[heading_of(metric)] = [format_spread(variant.metrics[metric], table[metric]) for variant in variants]
    notes = notes_on(table)
    if not seeds.has_spread(variants):
        values["job"] = [variant.jobs[0] for variant in variants]
        return [Section("", labels, values, " ".join([*notes, seeds.ONE_SEED]))]

    is_unequal = len({frozenset(variant.metrics.index) for variant in variants}) > 1
    notes += [SPREAD, UNEQUAL_SEEDS] if is_unequal else [SPREAD]
    sections = [Section("", labels, values, " ".join(notes))]
    by_reference: dict[str, dict[int, dict[str, str]]] = {}
    for comparison in seeds.compare_variants(variants) if table.e_warp.notna().any() else []:
        rows = by_reference.setdefault(comparison.reference.label, {})
        rows[numbers[comparison.variant]] = format_comparison(comparison, table)
    for number, (reference, rows) in enumerate(by_reference.items(), 1):
        title = f"Differences from {reference}, seed by seed"
        note = DIFFERENCES if number == len(by_reference) else ""
        sections.append(Section(title, labels.loc[list(rows)], pd.DataFrame.from_dict(rows, orient="index"), note))
    return sections


def notes_on(table: pd.DataFrame) -> list[str]:
    """Return what a reader must know about the table's settings and columns."""
    gains = [OF_GAINS] if table.change_before_motion.notna().any() else []
    return [*describe_missing_effects(table), *gains]


def format_comparison(comparison: seeds.VariantPair, table: pd.DataFrame) -> dict[str, str]:
    """Format the differences of the main metrics, and count the seeds in which the variant has the lower E_warp."""
    is_lower = comparison.differences("e_warp") < 0
    count = f"{is_lower.sum()} of {len(is_lower)}" if len(is_lower) else "no common seed"
    cells = {f"lower {heading_of('e_warp')}": count}
    for metric in measured_columns(table[list(seeds.COMPARED)]):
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
    mean = f"{scale * values.mean():{sign}.{decimals}f}"
    if values.count() == 1:
        return mean + unit
    spread = f"{mean} ± {scale * values.std():.{decimals}f}"
    return f"({spread}){unit}" if unit == "e-4" else spread + unit


def summary_text(table: pd.DataFrame, kind: str, command: str) -> str:
    """Format the summary as Markdown ("md") or LaTeX ("tex"). As "csv", the table keeps a row for each job."""
    if kind == "csv":
        return to_text(table, kind, command)
    parts = [part for section in summarise(table) for part in (section.title, section.cells, section.note)]
    return to_markup([part for part in parts if len(part)], kind, command)


def terminal_text(table: pd.DataFrame, width: int) -> str:
    """Format the summary for a terminal. Columns that don't fit into ``width`` characters continue below."""
    paragraphs = []
    for section in summarise(table):
        blocks: list[list[str]] = [[]]
        for name in section.values:
            if blocks[-1] and max(map(len, _align(section, [*blocks[-1], name]).splitlines())) > width:
                blocks.append([])
            blocks[-1].append(name)
        paragraphs += [section.title, *(_align(section, names) for names in blocks), textwrap.fill(section.note, width)]
    return "\n\n".join(filter(None, paragraphs))


def _align(section: Section, names: list[str]) -> str:
    """Align a section's labels and some of its values as plain columns."""
    return section.labels.join(section.values[names]).to_markdown(index=False, tablefmt="plain", disable_numparse=True)
