"""Parse a text such as "red lipstick and no glasses" into named edits, effects, and prompts for the generator."""

import math
import re
import shlex
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field, replace
from difflib import get_close_matches

from tempcons.base.settings.edit_texts import EditRequest, check_length, is_path, split_strength
from tempcons.errors import ConfigError
from tempcons.studio.effects.retouch import Retouch, retouches_named
from tempcons.studio.sentences import vocabulary as known
from tempcons.studio.sentences.clauses import Clause, split_clauses
from tempcons.studio.sentences.mentions import Mention, find_mentions
from tempcons.studio.sentences.remainder import split_remainder
from tempcons.studio.sentences.tokens import tokenize
from tempcons.studio.sentences.vocabulary import VocabularyEntry, content

MISSPELLING_CUTOFF = 0.8  # similarity above which a single word counts as a misspelt name
WEAKER, STRONGER = 0.5, 1.5
WORN = ("glasses", "beard")  # the groups of things that can be taken off
PERCENTAGE = re.compile(r" \d+ percent$")  # the strength in a request's text


@dataclass(frozen=True)
class Request(EditRequest):
    """One edit that a sentence asks for."""

    filter: str = ""  # the ready-made filter or the effect that shows it, if there is one
    text: str = field(default="", compare=False)  # a phrase that asks for only this edit
    negated: Request | None = field(default=None, compare=False)  # for "no glasses", the request for glasses

    @property
    def retouches(self) -> tuple[Retouch, ...]:
        """The retouches that take the generator's place; none if the edit needs the generator."""
        return tuple(replace(part, strength=self.strength * part.strength) for part in retouches_named(self.filter))

    def __str__(self) -> str:
        name = self.filter if self.retouches else f"prompt {self.edit!r}" if self.is_prompt else self.edit
        return name if self.strength == 1 else f"{name} at {self.strength:.2g}"


@dataclass(frozen=True)
class Reading:
    """How a text was understood."""

    text: str
    requests: list[Request]
    ignored: Sequence[str] = ()
    corrected: dict[str, str] = field(default_factory=dict)  # the correction of each misspelt word

    @property
    def notes(self) -> list[str]:
        """What the user should know: corrected and ignored words, and raw prompts with the nearest known edits."""
        notes = [f"{word!r} is taken for {meant!r}" for word, meant in self.corrected.items()]
        if self.ignored:
            notes += [f"ignored: {', '.join(map(repr, self.ignored))}"]
        for prompt in (request for request in self.requests if request.is_prompt and not request.filter):
            finding = f"{prompt.text!r} is no known edit, so it is tried as a raw prompt, which may not work"
            notes.append(f"{finding}; the nearest known edits: {_nearest(prompt.edit)}")
        return notes

    def __str__(self) -> str:
        return f"{self.text!r} is read as: {' + '.join(map(str, self.requests))}"


def parse_text(text: str, names: Collection[str] = ()) -> Reading:
    """Read the one or more edits that a text asks for. A single word that is a misspelt name is returned as a name.

    Args:
        names: the names of all edits.

    Raises:
        ConfigError: the text is too long, is a path, asks for no change, or for one that can't be made.
    """
    check_length("an edit", text)
    if is_path(text):
        raise ConfigError("edit", f"{text!r} is the path of a file", "describe the change in words, or name an edit")
    words, strength = split_strength(text)
    name, _, value = words.partition(":")
    if name in names and value.isalpha() and not known.is_colour(value):
        raise ConfigError("config", f"{value!r} in {text!r} is not a strength", "write NAME or NAME:STRENGTH")
    reading = _read(words, names)
    for request in (request for request in reading.requests if request.is_prompt and not request.filter):
        _check_possible(request)
    if not reading.requests:
        raise ConfigError("edit", f"{text!r} asks for no change", "name what to change; everything else stays")
    scaled = [_with_strength(request, request.strength * strength) for request in reading.requests]
    return replace(reading, text=text, requests=scaled)


def retouches_for_prompt(text: str) -> tuple[Retouch, ...]:
    """Return the retouches that do all that a prompt asks for, such as "blond hair"; none for any other prompt."""
    reading = _read(text, ())
    retouches = [request.retouches for request in reading.requests]
    return sum(retouches, ()) if all(retouches) and not reading.ignored else ()


def _read(text: str, names: Collection[str]) -> Reading:
    if text in names:
        return Reading(text, [_request(_named(text), 1)])
    tokens, ignored, corrected = tokenize(text)
    clauses = [(clause, _mentions(clause, names)) for clause in split_clauses(tokens)]
    has_known = any(mentions and clause.intent != "keep" for clause, mentions in clauses)
    if " " not in text and (corrected or not has_known) and get_close_matches(text, names, cutoff=MISSPELLING_CUTOFF):
        return Reading(text, [Request(text, text=text)])
    requests = _requests(clauses, has_known, ignored)
    terms = set(re.findall(r"[\w']+", text.lower()))
    is_plain = not (ignored or corrected or terms & known.INSTRUCTIONS - {"of", "in", "on", "off"})
    is_plain &= all(request.is_prompt and request.strength == 1 for request in requests)
    # The text model does best with the user's own words: "a man with a mustache".
    if is_plain and not has_known and all(clause.intent == "add" for clause, _ in clauses):
        requests = [Request(text, is_prompt=True, text=text)]
    elif is_plain and len(requests) == 1:
        requests = [replace(requests[0], edit=text)]
    return Reading(text, requests, list(dict.fromkeys(ignored)), corrected)


def _requests(clauses: Sequence[tuple[Clause, list[Mention]]], has_known: bool, ignored: list[str]) -> list[Request]:
    """Return what the clauses ask for, and append the words that play no part to ``ignored``."""
    added = {mention.entry.group for clause, mentions in clauses for mention in mentions if clause.intent == "add"}
    requests: dict[str, Request] = {}
    for clause, mentions in clauses:
        if clause.intent == "describe":
            ignored.append(" ".join(clause.words))
        if clause.intent in ("keep", "describe"):
            continue
        prompt, rest = split_remainder(clause, mentions, has_known)
        ignored += rest
        for index, mention in enumerate(sorted(mentions + prompt, key=lambda mention: min(mention.places))):
            entry = mention.entry
            gives_way = clause.intent == "replace" or (clause.intent == "remove" and entry.group in known.DYED)
            if gives_way and entry.group in added - {""}:
                continue
            # In "no glasses red hair", the negation ends with its object.
            is_removed = clause.intent != "add" and (index == 0 or entry.phrase in known.THINGS)
            request = _resolve(mention, is_removed)
            if is_removed:
                request = replace(request, negated=_request(entry, 1))
            key = entry.group if entry.group in (*known.DYED, "style") and not is_removed else request.edit
            earlier = requests.get(key, request)
            is_same = earlier.edit == request.edit
            if not is_same:
                ignored += [earlier.text]  # hair has only one colour, and a run one style
            requests[key] = earlier if is_same and request.strength == 1 else request
    return list(requests.values())


def _named(name: str) -> VocabularyEntry:
    return next((entry for entry in known.ENTRIES.values() if entry.edit == name), VocabularyEntry(name, name))


def _mentions(clause: Clause, names: Collection[str]) -> list[Mention]:
    if clause.intent == "add" and (name := "_".join(clause.words)) in names:
        return [Mention(_named(name), list(range(len(clause.words))))]
    return find_mentions(clause.words)


def _resolve(mention: Mention, is_removed: bool) -> Request:
    """Work out the direction and the strength."""
    entry = mention.entry
    terms = mention.modifiers
    factors = (float(word[:-1]) / 100 if word.endswith("%") else known.DEGREES.get(word, 1) for word in set(terms))
    degree = math.prod(factors)
    size = next((known.SIZES[word] for word in terms if word in known.SIZES), 1.0)
    is_quality = bool(entry.edit) and entry.group not in WORN  # "more feminine" and "less old" are plain comparatives
    if is_removed or ("less" in terms and size == 1):
        amount = degree * (1 if is_removed or is_quality else WEAKER)
        return _request(known.ENTRIES[entry.opposite], amount) if entry.opposite else _request(entry, -amount)
    if "less" in terms:  # "a less bushy beard" is still a beard
        return _request(entry, WEAKER if size > 1 else 1.0)
    if size != 1 and not any(word.endswith("%") for word in terms):
        return _request(entry, size)
    return _request(entry, 1 + (STRONGER - 1) * degree if "more" in terms and not is_quality else degree)


def _request(entry: VocabularyEntry, strength: float) -> Request:
    request = Request(entry.edit or entry.phrase, is_prompt=not entry.edit, filter=entry.filter, text=entry.phrase)
    return _with_strength(request, strength)


def _with_strength(request: Request, strength: float) -> Request:
    """Set the strength, and put it into the request's text. The page needs that text without punctuation."""
    if strength == request.strength:
        return request
    phrase = PERCENTAGE.sub("", request.text).removeprefix("no ")
    text = f"no {phrase}" if strength < 0 else phrase
    if abs(strength) != 1:
        text += f" {100 * abs(strength):.0f} percent"
    return replace(request, strength=strength, filter=request.filter if strength >= 0 else "", text=text)


def _check_possible(prompt: Request) -> None:
    terms = content(tokenize(prompt.edit)[0])
    target = shlex.quote(f"edit.target={prompt.edit}")
    if known.STYLES & set(terms) or ("style" in terms and not known.words("part", "feature", "hairstyle") & set(terms)):
        remedy = (
            "restyle one keyframe in any image editor, and drop it on the page, "
            "or give it to tempcons paint (docs/paint.md); "
            f"or train it with edit=nada_text {target}; ready styles: cartoon, sketch, princess, elf, zombie"
        )
        raise ConfigError("edit", f"{prompt.text!r} is a style, which a prompt can't make", remedy)
    for word in terms:
        if word in known.IMPOSSIBLE:
            reason, *remedies = known.IMPOSSIBLE[word].split("; ")
            remedies.append(f"a run with {target} tries it anyway")
            raise ConfigError("edit", f"{prompt.text!r} can't be made: {reason}", "; ".join(remedies))


def _nearest(prompt: str) -> str:
    """List three known edits: those for the same part of the head, or else those of the most similar spelling."""
    terms = content(tokenize(prompt)[0])
    phrases = [entry.phrase for entry in known.ENTRIES.values() if entry.filter or entry.edit]
    related = (known.NEAREST[word] for word in reversed(terms) if word in known.NEAREST)
    return next(related, ", ".join(get_close_matches(" ".join(terms), phrases, cutoff=0)))
