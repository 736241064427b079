"""A table of texts with its notes, and how it is written for a terminal, in Markdown and in LaTeX."""

import re
import textwrap
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

import pandas as pd

from tempcons.run.metrics.table import aligned_blocks

MARKUPS = ("md", "tex")
LATEX_COMMANDS = {"\\": "backslash", "~": "asciitilde", "^": "asciicircum", "<": "less", ">": "greater", "|": "bar"}
LATEX_ESCAPES = {ord(sign): rf"\text{name}{{}}" for sign, name in LATEX_COMMANDS.items()}
LATEX_ESCAPES |= {ord(sign): f"\\{sign}" for sign in "&%$#_{}"}


@dataclass(frozen=True, eq=False)
class Section:
    """A table of texts, with a title above it and sentences below it. These may be empty."""

    title: str
    labels: pd.DataFrame  # the columns that name the rows. The index numbers the variants from 1.
    values: pd.DataFrame
    warnings: tuple[str, ...] = ()  # what limits the figures
    explanations: tuple[str, ...] = ()  # what the columns mean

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
    yield _escape_markdown(section.title)
    yield section.cells.map(_escape_markdown).to_markdown(index=False, disable_numparse=True)
    yield _escape_markdown(" ".join(section.warnings))
    yield _escape_markdown(" ".join(section.explanations))


def _latex_parts(section: Section) -> Iterator[str]:
    """Yield a table with its warnings. The other sentences become comments, from which to write a caption."""
    yield _comment(section.title)
    yield section.cells.map(_escape_latex).rename(columns=_escape_latex).to_latex(index=False)
    if section.warnings:
        yield rf"\par{{\footnotesize {_escape_latex(' '.join(section.warnings))}\par}}" + "\n"
    yield _comment(" ".join(section.explanations))


def _comment(text: str) -> str:
    return text and f"% {' '.join(text.splitlines())}\n"


def _escape_latex(text: str) -> str:
    """Escape the special characters, and those that TeX would join, or read as an argument of the last row's end."""
    escaped = " ".join(text.splitlines()).translate(LATEX_ESCAPES)
    return re.sub(r"^[\[*]|-(?=-)", r"{\g<0>}", escaped)


def _escape_markdown(text: str) -> str:
    """Escape the characters that would end a cell, or start code, a tag, emphasis or the target of a link."""
    return re.sub(r"[\\|`]|[<*](?=\S)|(?<=\])\(", r"\\\g<0>", " ".join(text.splitlines()))
