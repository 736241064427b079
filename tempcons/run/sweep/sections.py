"""A table of texts with its notes, and how it is written for a terminal, in Markdown and in LaTeX."""

import re
import textwrap
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum

import pandas as pd

from tempcons.run.metrics.table import aligned_blocks

MARKUPS = ("md", "tex")
LATEX_COMMANDS = {"\\": "backslash", "~": "asciitilde", "^": "asciicircum", "<": "less", ">": "greater", "|": "bar"}
LATEX_ESCAPES = {ord(sign): rf"\text{name}{{}}" for sign, name in LATEX_COMMANDS.items()}
LATEX_ESCAPES |= {ord(sign): f"\\{sign}" for sign in "&%$#_{}"}
BOLD = "An arrow points to the better values. The best one is bold, among the rows that can be compared."


class Aim(Enum):
    """Which values of a metric are better. Each has its arrow in Markdown and in LaTeX."""

    LOW = "↓", r"$\downarrow$"
    HIGH = "↑", r"$\uparrow$"
    ONE = "→1", r"$\rightarrow 1$"

    def cost(self, values: pd.Series) -> pd.Series:
        """Convert values so that the lower one is better."""
        if self is Aim.ONE:
            return (values - 1).abs()
        return values if self is Aim.LOW else -values


@dataclass(frozen=True, eq=False)
class Section:
    """A table of texts, with a title above it and sentences below it. These may be empty."""

    title: str
    labels: pd.DataFrame  # the columns that name the rows. The index numbers the variants from 1.
    values: pd.DataFrame
    warnings: tuple[str, ...] = ()  # what limits the figures
    explanations: tuple[str, ...] = ()  # what the columns mean
    aims: Mapping[str, Aim] = field(default_factory=dict)  # by heading
    best: Mapping[str, list[int]] = field(default_factory=dict)  # by heading, the positions of the bold rows

    @property
    def note(self) -> str:
        """All sentences below the table."""
        return " ".join([*self.warnings, *self.explanations])

    @property
    def cells(self) -> pd.DataFrame:
        """All columns of the table."""
        return self.labels.join(self.values)


def summary_text(sections: Sequence[Section], kind: str, command: str) -> str:
    """Format a summary as Markdown ("md") or LaTeX booktabs ("tex"), below its command."""
    if kind == "tex":
        return _comment(command) + "".join(part for section in sections for part in _latex_parts(section))
    fence = "`" * (1 + max(map(len, re.findall("`+", command)), default=0))
    paragraphs = [part for section in sections for part in _markdown_parts(section) if part]
    return "\n\n".join([fence + command + fence, *paragraphs]) + "\n"


def terminal_text(sections: Sequence[Section], width: int) -> str:
    """Format a summary for a terminal. Columns that don't fit into ``width`` characters continue below."""
    paragraphs = []
    for section in sections:
        lines = [list(section.cells), *section.cells.to_numpy().tolist()]
        note = textwrap.fill(section.note, width, break_long_words=False, break_on_hyphens=False)  # it may name files
        paragraphs += [section.title, *aligned_blocks(lines, len(section.labels.columns), width), note]
    return "\n\n".join(filter(None, paragraphs))


def _markdown_parts(section: Section) -> Iterator[str]:
    cells = _marked_cells(section, _escape_markdown, "**{}**", {aim: aim.value[0] for aim in Aim})
    yield _escape_markdown(section.title)
    yield cells.to_markdown(index=False, disable_numparse=True)
    yield _escape_markdown(" ".join(section.warnings))
    yield _escape_markdown(_legend(section))


def _latex_parts(section: Section) -> Iterator[str]:
    """Yield a table with its warnings. The other sentences become comments, from which to write a caption."""
    cells = _marked_cells(section, _escape_latex, r"\textbf{{{}}}", {aim: aim.value[1] for aim in Aim})
    yield _comment(section.title)
    yield cells.to_latex(index=False)
    if section.warnings:
        yield rf"\par{{\footnotesize {_escape_latex(' '.join(section.warnings))}\par}}" + "\n"
    yield _comment(_legend(section))


def _marked_cells(section: Section, escape: Callable[[str], str], bold: str, arrows: Mapping[Aim, str]) -> pd.DataFrame:
    """Escape a table's texts. Then add the arrows to its headings, and the format ``bold`` to its best values."""
    columns = {}
    for heading, column in section.cells.to_dict("list").items():
        texts = list(map(escape, column))
        for row in section.best.get(str(heading), ()):
            texts[row] = bold.format(texts[row])
        aim = section.aims.get(str(heading))
        columns[escape(str(heading)) + (f" {arrows[aim]}" if aim else "")] = texts
    return pd.DataFrame(columns)


def _legend(section: Section) -> str:
    has_bold = any(section.best.get(heading) for heading in section.values)
    return " ".join([*section.explanations, *([BOLD] if has_bold else [])])


def _comment(text: str) -> str:
    return text and f"% {' '.join(text.splitlines())}\n"


def _escape_latex(text: str) -> str:
    """Escape the special characters, and those that TeX would join, or read as an argument of the last row's end."""
    escaped = " ".join(text.splitlines()).translate(LATEX_ESCAPES)
    return re.sub(r"^[\[*]|-(?=-)", r"{\g<0>}", escaped)


def _escape_markdown(text: str) -> str:
    """Escape the characters that would end a cell, or start code, a tag, emphasis or the target of a link."""
    return re.sub(r"[\\|`]|[<*](?=\S)|(?<=\])\(", r"\\\g<0>", " ".join(text.splitlines()))
