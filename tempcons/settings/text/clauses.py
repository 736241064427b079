"""Split a text into clauses, and find out whether each adds, removes or keeps something.

Text encoders ignore negation: to them "no beard" is a text about a beard. So it is resolved here first.
"""

import re
from collections.abc import Iterator
from typing import Literal, NamedTuple

from tempcons.settings.colours import find_colour
from tempcons.settings.text import vocabulary as known

Intent = Literal["add", "remove", "keep"]


class Clause(NamedTuple):
    """A part of a text."""

    text: str  # it means the same without the other clauses
    intent: Intent


def normalise(text: str) -> str:
    """Return a text in small letters, without the punctuation that has no meaning here."""
    text = re.sub(r"(?<=\w)[.!?] +(?=\w)", ", ", text.lower().replace("\u2019", "'"))
    return " ".join(re.sub(r"[_.!?:]|(?<=\bno)-", " ", text).split())


def split_clauses(text: str) -> Iterator[Clause]:
    """Yield the clauses of a text. A verb applies to all of its objects: "remove the glasses and the beard"."""
    previous: Intent = "add"
    for conjunction, clause in _pieces(normalise(text)):
        intent = _intent(clause)
        continues = conjunction.endswith("or") or (
            not conjunction.endswith("but") and known.SAME_VERB.fullmatch(clause)
        )
        is_inherited = intent == "add" and continues
        previous = previous if is_inherited else intent
        yield Clause(f"no {clause}" if is_inherited and previous == "remove" else clause, previous)


def has_negation(text: str) -> bool:
    """Whether a text prompt says that something is absent."""
    return any(clause.intent == "remove" for clause in split_clauses(text))


def _pieces(text: str) -> Iterator[tuple[str, str]]:
    """Yield each clause with the conjunction before it."""
    pieces, conjunction, clause = known.CONJUNCTION.split(text), "", ""
    for piece, following in zip(pieces[::2], [*pieces[1::2], ""], strict=True):
        clause += piece
        if following and _is_incomplete(piece):
            clause += following
        elif clause:
            yield conjunction.strip(), clause
            conjunction, clause = following, ""


def _is_incomplete(piece: str) -> bool:
    """Whether a noun is still to come, as after "black" in "black and white hair", or "stop" in "stop wearing it"."""
    rest = known.without(piece, known.NEGATION, known.REMOVAL, known.KEEP, known.FILLER, known.ADJECTIVE)
    names_dye = any(re.fullmatch(pattern, rest) for _, pattern in known.DYE_PHRASES) or known.SKIN_TONE.fullmatch(rest)
    return not rest or (find_colour(rest, "hair") is not None and not names_dye)


def _intent(clause: str) -> Intent:
    is_negated, removes, keeps = (bool(words.search(clause)) for words in (known.NEGATION, known.REMOVAL, known.KEEP))
    if keeps:
        return "remove" if is_negated or removes else "keep"
    # "Don't give him a beard" asks for nothing, while "give him no beard" does.
    if is_negated and (removes or known.ACTION.search(known.NEGATION.split(clause)[-1])):
        return "keep"
    return "remove" if is_negated or removes else "add"
