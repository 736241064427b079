"""Parse a text such as "red lipstick and no glasses" into named edits, effects, and prompts for the generator."""

import math
import re
import shlex
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field, replace
from difflib import get_close_matches

from tempcons.errors import ConfigError
from tempcons.settings.colours import find_colour
from tempcons.settings.effects import effect_table
from tempcons.settings.prompts import check_length
from tempcons.settings.retouch import Retouch, retouches_named
from tempcons.settings.text import vocabulary as known
from tempcons.settings.text.clauses import Clause, normalise, split_clauses
from tempcons.settings.text.vocabulary import STRONGER, WEAKER, Synonyms, without

MISSPELLING_CUTOFF = 0.8  # similarity above which a single word counts as a misspelt name


@dataclass(frozen=True)
class Request:
    """One edit that a text asks for."""

    edit: str  # the name of an edit, or the target of ``edit=words``
    is_prompt: bool = False
    strength: float = 1.0
    filter: str = ""  # the ready-made filter or the effect that shows it, if there is one
    text: str = field(default="", compare=False)  # words that ask for this alone

    @property
    def retouches(self) -> tuple[Retouch, ...]:
        """The retouches that take the generator's place; none if a run needs it."""
        return tuple(replace(part, strength=self.strength * part.strength) for part in retouches_named(self.filter))

    def __str__(self) -> str:
        name = self.filter if self.retouches else f"prompt {self.edit!r}" if self.is_prompt else self.edit
        return name if self.strength == 1 else f"{name} at {self.strength:.2g}"


def parse_text(text: str, names: Collection[str] = ()) -> list[Request]:
    """Return the one or more edits that a text asks for. A misspelt name is returned as a name.

    Args:
        names: the names of all edits.

    Raises:
        ConfigError: the text is too long, asks for no change, or for one that can't be made.
    """
    check_length("an edit", text)
    requests = _read(text, names)
    if not requests:
        raise ConfigError("edit", f"{text!r} asks for no change", "name what to change; everything else stays")
    for request in (request for request in requests if request.is_prompt and not request.filter):
        for pattern, reason in known.IMPOSSIBLE.items():
            if any(re.search(rf"\b({pattern})$", clause.text) for clause in split_clauses(request.edit)):
                remedy = f"a run with {shlex.quote(f'edit.target={request.edit}')} tries it anyway"
                raise ConfigError("edit", f"{request.text!r} can't be made: {reason}", remedy)
    return requests


def describe(text: str, requests: Sequence[Request]) -> str:
    """Say how a text was understood."""
    return f"{text!r} is read as: {' + '.join(map(str, requests))}"


def retouches_for_prompt(text: str) -> tuple[Retouch, ...]:
    """Return the retouches that do all that a prompt asks for, such as "blond hair"; none for any other prompt."""
    retouches = [request.retouches for request in _read(text, ())]
    return sum(retouches, ()) if all(retouches) else ()


def _read(text: str, names: Collection[str]) -> list[Request]:
    if text in names:
        return [
            Request(text, filter=next((entry.filter for entry in known.SYNONYMS if entry.edit == text), ""), text=text)
        ]
    clauses = list(split_clauses(text))
    requests = [request for clause in clauses for request in _read_clause(clause, names)]
    is_plain = all(request.is_prompt and request.strength == 1 for request in requests)
    if is_plain and all(clause.intent != "keep" for clause in clauses):
        # The text model does best with the user's own words: "a man with a mustache".
        if not any(request.filter for request in requests):
            is_name = " " not in text and get_close_matches(text, names, cutoff=MISSPELLING_CUTOFF)
            return [Request(text, not is_name, text=text)]
        if len(requests) == 1:
            return [replace(requests[0], edit=text)]
    return list(dict.fromkeys(requests))


def _read_clause(clause: Clause, names: Collection[str]) -> list[Request]:
    text = clause.text
    if (name := text.replace(" ", "_")) in names:
        return _read(name, names)
    content = without(text, known.REMOVAL, known.NEGATION, known.KEEP)
    degree = math.prod(factor for words, factor in known.DEGREES.items() if words.search(content))
    is_less, is_more = bool(known.LESS.search(content)), bool(known.MORE.search(content))
    content = without(content, *known.DEGREES, known.LESS, known.MORE)
    phrase = without(normalise(content.replace("-", " ")), known.SUBJECT, known.FILLER)
    if clause.intent == "keep" or not phrase:  # in "a man without glasses", the subject is no request
        return []
    entry, phrase, size = _look_up_with_size(phrase)
    if entry is None and clause.intent == "add" and not is_less and all(map(_look_up, phrase.split())):
        # A row of adjectives: "a smiling old man".
        return [request for word in phrase.split() for request in _read_clause(Clause(word, "add"), names)]
    entry = entry or next((other for other in known.GENERAL_SYNONYMS if re.fullmatch(other.pattern, phrase)), None)
    entry = entry or Synonyms(phrase, "")
    is_quality = bool(entry.edit) and not entry.is_worn  # "more feminine" and "less old" are plain comparatives
    if clause.intent == "remove":
        return [_reversed(entry, phrase, 1.0, text)]
    if is_less and size == 1:
        return [_reversed(entry, phrase, degree * (1 if is_quality else WEAKER), text)]
    if is_less:  # "a less bushy beard" is still a beard
        strength = WEAKER if size > 1 else 1.0
    elif size != 1:
        strength = size
    else:
        strength = 1 + (STRONGER - 1) * degree if is_more and not is_quality else degree
    prompt = phrase if entry.filter else re.sub("^(with|wearing) ", "", content)
    return [Request(entry.edit or prompt, not entry.edit, strength, entry.filter, text)]


def _reversed(entry: Synonyms, phrase: str, amount: float, text: str) -> Request:
    if entry.opposite:
        return replace(_read(entry.opposite, [entry.opposite])[0], strength=amount, text=text)
    return Request(entry.edit or phrase, not entry.edit, -amount, text=text)


def _look_up_with_size(phrase: str) -> tuple[Synonyms | None, str, float]:
    """Look up "a bushy beard" or "15 years older": return the entry, the phrase without its size, and the factor."""
    if age := known.YEARS.fullmatch(phrase):
        return _look_up(age["phrase"]), age["phrase"], int(age["years"]) / known.YEARS_PER_STRENGTH
    if entry := _look_up(phrase):
        return entry, phrase, 1.0
    adjective, _, rest = phrase.partition(" ")
    # Big glasses and thick black hair have another shape, which a strength can't give them.
    if (entry := _look_up(rest)) and entry.opposite != "glasses_off" and ":" not in entry.filter:
        for words, factor in known.SIZES.items():
            if words.fullmatch(adjective):
                return entry, rest, factor
    return None, phrase, 1.0


def _look_up(phrase: str) -> Synonyms | None:
    """Look up a phrase without filler words among the edits, the effects and the dyes."""
    for entry in known.SYNONYMS:
        if re.fullmatch(entry.pattern, phrase):
            return entry
    letters = _letters(phrase)
    for name, phrases in effect_table().phrases.items():
        if letters in map(_letters, (name, *phrases)):
            return Synonyms(phrase, "", filter=name)
    for dye, pattern in known.DYE_PHRASES:
        if (match := re.fullmatch(pattern, phrase)) and find_colour(match["colour"], dye) is not None:
            return Synonyms(phrase, "", filter=f"{dye}:{match['colour']}" if match["colour"] else dye)
    colour, _, noun = phrase.rpartition(" ")
    if find_colour(colour, "hair") is not None and (hair := _look_up(noun)) and hair.opposite == "beard_off":
        return Synonyms(phrase, "", hair.opposite, f"{hair.filter}:{colour}")
    return None


def _letters(phrase: str) -> str:
    """Make "make-up", "make up" and "some makeup" equal."""
    return re.sub("[ -]", "", without(normalise(phrase), known.SUBJECT, known.FILLER))
