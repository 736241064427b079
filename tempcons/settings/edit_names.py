"""Synonyms and negations of edits: "glasses" is ``eyeglasses``, "no beard" is ``beard_off``.

Text encoders ignore negation: to them "no beard" is a text about a beard. So negation is resolved here first.
"""

import re
from collections.abc import Collection, Iterator
from typing import NamedTuple


class Request(NamedTuple):
    """One edit that a text asks for."""

    edit: str  # the name of an edit, or a text prompt
    is_prompt: bool = False
    sign: int = 1  # the sign of the strength
    amount: float = 1.0  # its magnitude


class Synonyms(NamedTuple):
    """The edits for a phrase that matches ``pattern``. If ``affirmed`` is None, the phrase stays a text prompt."""

    pattern: str
    affirmed: Request | None
    negated: Request


BEARD, BEARD_OFF, GLASSES_OFF = Request("beard"), Request("beard_off"), Request("glasses_off")
SYNONYMS = (
    Synonyms("(eye ?|reading )?glasses|spectacles|specs|eyewear", Request("eyeglasses"), GLASSES_OFF),
    Synonyms("sun ?glasses|shades", Request("sunglasses"), GLASSES_OFF),
    Synonyms(r"\w+ (sun|eye)?glasses", None, GLASSES_OFF),
    Synonyms("(full )?beards?|bearded|facial hair", BEARD, BEARD_OFF),
    Synonyms(r"(\w+ )?(beard|mo?ustache|goatee|stubble)", None, BEARD_OFF),
    Synonyms("(clean )?shave[dn]?|beardless", BEARD_OFF, BEARD),
    Synonyms("smiles?|smiling|grin|grinning|happy|happier", Request("smile"), Request("smile", sign=-1)),
    Synonyms("angry|angrier|anger|mad", Request("angry"), Request("angry", sign=-1)),
    Synonyms("surprised?|shocked|astonished", Request("surprised"), Request("surprised", sign=-1)),
    Synonyms("old|older|aged?|age?ing|elderly", Request("older"), Request("younger")),
    Synonyms("young|younger|youthful|de ?age|rejuvenate", Request("younger"), Request("older")),
    Synonyms("feminine|female", Request("feminine"), Request("masculine")),
    Synonyms("masculine|male|manly", Request("masculine"), Request("feminine")),
    Synonyms("pixar( style)?", Request("nada_pixar"), Request("nada_pixar", sign=-1)),
    Synonyms("(pencil )?sketch", Request("nada_sketch"), Request("nada_sketch", sign=-1)),
    Synonyms("(disney )?princess", Request("nada_disney_princess"), Request("nada_disney_princess", sign=-1)),
    Synonyms("elf|elven", Request("nada_elf"), Request("nada_elf", sign=-1)),
    Synonyms("zombie", Request("nada_zombie"), Request("nada_zombie", sign=-1)),
)
REMOVAL = r"remov(?:e|ed|al|ing)|delete|erase|get rid of|lose|take (?:off|away|out)|shave off|shave(?= \w)"
NEGATION = re.compile(rf"\b(?:{REMOVAL}|no longer|no|not|without|less|stop|don'?t|neither|off$|gone$)(?![\w'-])")
CONJUNCTION = re.compile(r"\s*(?:[,;&+]|\b(and|but|or|nor)\b|(?=\b(?:without|with no)\b))\s*")
# Words that add nothing to a request.
FILLER = re.compile(
    r"\b(please|can|you|add|put|on|give|make|take|do|look|be|is|wears?|wearing|has|have|with|more|so|any"
    r"|a|an|the|some|pair|of|from|my|his|her|their|him|me|them|it)\b"
)
SUBJECT = re.compile(r"\b(person|man|woman|guy|face)('s)?\b")
# "An old person" asks for nothing but the age; "an old man" may ask for more.
NEUTRAL_SUBJECT = re.compile(r"(?<=\w) (person|face)$")
YEARS = re.compile(r"(?P<years>[1-9]\d?) years? (?P<edit>older|younger)")
YEARS_PER_STRENGTH = 30
# After "remove the glasses and", these are removed too; "a beard" and "smile" are added.
ALSO_REMOVED = re.compile(r"(the|my|his|her|their) .+|\w*glasses|beard|mo?ustache|hat")


def resolve(text: str, names: Collection[str]) -> list[Request] | None:
    """Resolve the synonyms and negations in a text to a list of edits.

    Args:
        text: such as "Glasses", "take his glasses off", "no hat", "curly hair and no beard".
        names: the names of all edits.

    Returns:
        None for the exact name of an edit, and for a text that is used as a prompt unchanged: "a man with a mustache".
    """
    if text in names:
        return None
    normalised = " ".join(re.sub(r"[_.!?:]|(?<=\bno)-", " ", text.lower().replace("\u2019", "'")).split())
    if normalised.replace(" ", "_") in names:
        return [Request(normalised.replace(" ", "_"))]
    clauses = list(_split_clauses(normalised))
    requests = [_parse_clause(*clause) for clause in clauses]
    if not any(is_negated for _, is_negated in clauses) and any(request.is_prompt for request in requests):
        return None
    # In "a man without glasses" the subject is not a request.
    return (
        list(dict.fromkeys(request for request in requests if _remove_matches(request.edit, FILLER, SUBJECT))) or None
    )


def has_negation(text: str) -> bool:
    """Whether a text prompt says that something is absent."""
    return any(is_negated for _, is_negated in _split_clauses(text.lower()))


def _split_clauses(text: str) -> Iterator[tuple[str, bool]]:
    """Yield each clause of a lower-case text with its negation words removed, and whether it was negated."""
    pieces, is_negated = CONJUNCTION.split(text), False
    for conjunction, clause in zip([None, *pieces[1::2]], pieces[::2], strict=True):
        if clause:
            continues = conjunction in ("or", "nor") or (conjunction != "but" and ALSO_REMOVED.fullmatch(clause))
            is_negated = bool(NEGATION.search(clause) or (is_negated and continues))
            yield _remove_matches(clause, NEGATION), is_negated


def _parse_clause(clause: str, is_negated: bool) -> Request:
    """Return the edit that a clause names, or else a prompt, which "a man with a beard" is."""
    phrase = _remove_matches(clause.replace("-", " "), SUBJECT if is_negated else NEUTRAL_SUBJECT, FILLER)
    if not is_negated and (age := YEARS.fullmatch(phrase)):
        return Request(age["edit"], amount=int(age["years"]) / YEARS_PER_STRENGTH)
    for pattern, affirmed, negated in SYNONYMS:
        if re.fullmatch(pattern, phrase) and (request := negated if is_negated else affirmed):
            return request
    return Request(phrase, is_prompt=True, sign=-1) if is_negated else Request(clause, is_prompt=True)


def _remove_matches(text: str, *patterns: re.Pattern[str]) -> str:
    for pattern in patterns:
        text = pattern.sub(" ", text)
    return " ".join(text.split())
