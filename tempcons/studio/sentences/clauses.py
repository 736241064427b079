"""Split a text's words into clauses, and find out whether each adds, removes or keeps something.

Text encoders ignore negation: to them "no beard" is a text about a beard. So it is resolved here first.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Literal

from tempcons.studio.sentences import vocabulary as known
from tempcons.studio.sentences.tokens import tokenize
from tempcons.studio.sentences.vocabulary import NOUNS, content, words

# "replace" marks what gives way to something else, and "describe" how the person looks now.
Intent = Literal["add", "remove", "keep", "replace", "describe"]
ADD = words("add")
REMOVE = words("remove", "removed")
NEGATION = words("negation")
KEEP = words("keep", "kept")
CONJUNCTIONS = words("conjunction")
POSSESSIVES = words("possessive")
HAIRSTYLES = words("hairstyle")
OPENERS = ADD | NEGATION | words("remove", "keep") | {"want", "need", "take", "replace", "swap", "instead-of"}
CLOSERS = words("removed", "kept")
REPLACE = words("replace")
STATEMENT = re.compile(r"\b((he|she|i|hair|eyes) (\w+ly )?(is|are|am|has|have|looks?|wears)|he's|she's|i'm)\b")


@dataclass
class Clause:
    """A part of a text."""

    words: list[str]
    conjunction: str = ""  # the word that joins this clause to the previous one
    intent: Intent = "add"


def split_clauses(tokens: Sequence[str]) -> list[Clause]:
    """Return the clauses of a text. A verb applies to all of its objects: "remove the glasses and the beard"."""
    clauses: list[Clause] = []
    for clause in _pieces(tokens):
        previous = clauses[-1] if clauses else None
        terms = set(clause.words)
        clause.intent = _intent(clause, previous)
        if "shave" in terms and not content(clause.words):
            clause.words.append("beard")
        if previous and set(content(clause.words)) <= known.SIZES.keys() and not _is_adjectives(clause, least=2):
            # This clause modifies the previous one: "a beard, just a little", "he wears glasses, take them off".
            previous.words += [word for word in clause.words if known.is_modifier(word) or word in known.SIZES]
            if clause.intent == "remove" or (terms & ADD and terms & {"one", "some"}):
                previous.intent = clause.intent
            continue
        if previous and terms & OPENERS - NEGATION and previous.intent == "add" and _is_statement(previous):
            previous.intent = "describe"
        clauses.append(clause)
    _complete(clauses)
    return clauses


def has_negation(text: str) -> bool:
    """Whether a text prompt says that something is absent."""
    return any(clause.intent == "remove" for clause in split_clauses(tokenize(text)[0]))


def _pieces(tokens: Sequence[str]) -> Iterator[Clause]:
    """Cut at conjunctions, and where a verb or a negation begins a new request without one."""
    clause = Clause([])
    for word in tokens:
        terms = set(clause.words)
        is_full = bool(content(clause.words))
        links = ("to", "into", "with", "for", "by") if terms & REPLACE - {"change", "turn", "from"} else ("to", "into")
        is_link = is_full and word in links and bool(terms & REPLACE)
        is_closed = is_full and (clause.words[-1] in CLOSERS or clause.words[-1].endswith("%"))
        is_conjunction = word in CONJUNCTIONS and (is_full or word not in ("with", "wearing") or not terms & OPENERS)
        if is_link or is_conjunction or is_closed or (is_full and word in OPENERS):
            clause.intent = "replace" if is_link else "add"
            yield from [clause] if clause.words else []
            clause = Clause([], word if is_link or is_conjunction else "")
        if not is_conjunction:
            clause.words.append(word)
    yield from [clause] if clause.words else []


def _intent(clause: Clause, previous: Clause | None) -> Intent:
    terms = set(clause.words)
    first = clause.words[0]
    negations = [index for index, word in enumerate(clause.words) if word in NEGATION]
    if terms & KEEP and not (terms & {"leave", "leaving"} and "a" in terms):  # "shave, but leave a goatee"
        return "remove" if negations or terms & REMOVE else "keep"
    # "Don't give him a beard" asks for nothing, while "give him no beard" does.
    if negations and (terms & REMOVE or ADD & set(clause.words[negations[-1] :])):
        return "keep"
    if clause.intent == "replace" or "instead-of" in terms or (previous and first == "not" and content(terms)):
        return "replace"
    if negations or terms & REMOVE:
        return "remove"
    if previous and previous.intent in ("remove", "keep") and not terms & OPENERS:
        is_object = first in known.THINGS | known.PARTS and len(content(terms)) == 1
        is_object |= first in POSSESSIVES and (content(clause.words) or [""])[-1] in NOUNS | words("feature")
        is_listed = clause.conjunction == "and" or (clause.conjunction == "," and previous.words[0] != "no")
        if clause.conjunction in ("or", "nor") or (is_listed and is_object):
            return previous.intent
    return "add"


def _is_statement(clause: Clause) -> bool:
    return bool(STATEMENT.search(" ".join(clause.words))) and not {"can", "could", "if", "less"} & set(clause.words)


def _is_adjectives(clause: Clause, least: int = 1) -> bool:
    terms = [word for word in content(clause.words) if word not in known.NOISE]
    is_adjective = [word in HAIRSTYLES or word in known.SIZES or known.is_colour(word) for word in terms]
    return len(terms) >= least and (is_adjective[-1] or known.is_colour(" ".join(terms))) and not NOUNS & set(terms)


def _complete(clauses: Sequence[Clause]) -> None:
    """Complete clauses from their neighbours: "long, blond hair", "change the hair to red", "green hair and eyes"."""
    for index, clause in enumerate(clauses):
        before = clauses[:index][::-1]
        after = clauses[index + 1 :]
        terms = content(clause.words)
        if len(terms) == 1 and terms[0] in known.DYED.keys() - known.THINGS and clause.intent == "add":
            joined = [other for other in after[:1] if other.conjunction == "and"]
            joined = joined or (list(before[:1]) if clause.conjunction == "and" else [])
            clause.words += [word for other in joined for word in other.words if known.is_colour(word)]
        if not _is_adjectives(clause) or "tan" in clause.words:
            continue
        looks_back = clause.conjunction in ("to", "into") or not {"it", "them"}.isdisjoint(clause.words)
        looks_back |= bool(before) and ((content(before[0].words) or [""])[0] in known.PARTS)
        if not looks_back and {"blond", "brunette", "ginger", *HAIRSTYLES} & set(clause.words):
            clause.words.append("hair")
            continue
        neighbours = [*before[:2], *after[:1]] if looks_back else [*after[:1], *before[:1]]
        clause.words += [word for other in neighbours for word in other.words[::-1] if word in NOUNS][:1]
