"""The words that the parser knows: vocabulary.yaml, and the phrases and shades of the table of effects."""

from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import NamedTuple

import yaml

from tempcons.studio.effects.colours import find_colour
from tempcons.studio.effects.table import DYES, Dye, effect_table

FILE = Path(__file__).with_name("vocabulary.yaml")
TABLE = yaml.load(FILE.read_bytes(), getattr(yaml, "CSafeLoader", yaml.SafeLoader))


class VocabularyEntry(NamedTuple):
    """Something that a text can ask for. The vocabulary's file explains the fields."""

    phrase: str
    edit: str = ""
    filter: str = ""
    opposite: str = ""
    group: str = ""
    phrases: Sequence[str] = ()


def words(*kinds: str) -> frozenset[str]:
    """Return the words of these kinds."""
    return frozenset(word for kind in kinds for word in TABLE["words"][kind].split())


def _by_word(section: str) -> dict[str, str]:
    return {word: value for value, listed in TABLE[section].items() for word in listed.split()}


ENTRIES = {phrase: VocabularyEntry(phrase, **fields) for phrase, fields in TABLE["entries"].items()}
IMPOSSIBLE, ROLES, NEAREST = map(_by_word, ("impossible", "roles", "nearest"))
DEGREES = {word: float(factor) for word, factor in _by_word("degrees").items()}
SIZES = {word: float(factor) for word, factor in _by_word("sizes").items()}
STYLES = frozenset(TABLE["styles"].split())
PARTS = words("part")
THINGS = words("thing")
NOISE = words("noise")
MARKERS = words("add", "remove", "removed", "negation", "keep", "kept", "replace") | {"instead-of"}
INSTRUCTIONS = MARKERS | words("filler")  # these words are dropped from a prompt
EMPTY = INSTRUCTIONS | words("article", "subject", "conjunction")
NOUNS = PARTS | THINGS | frozenset(IMPOSSIBLE)
# The nouns that can take a colour, and the dye that gives it to them.
DYED: dict[str, Dye] = {"hair": "hair", "lips": "lipstick", "lipstick": "lipstick", "eyes": "eyes"}


def is_modifier(word: str) -> bool:
    """Whether a word sets a strength."""
    return word in DEGREES or word in ("less", "more") or word.endswith("%")


def is_colour(text: str) -> bool:
    """Whether a text is a colour of any dye."""
    return any(find_colour(text, dye) is not None for dye in DYES)


def content(tokens: Iterable[str]) -> list[str]:
    """Return the words that say what is to change."""
    return [word for word in tokens if word not in EMPTY and not is_modifier(word)]


def all_entries() -> list[VocabularyEntry]:
    """Return the entries, with the effects that a user may have added."""
    named = {entry.filter: entry for entry in ENTRIES.values()}
    effects = [
        named.get(name, VocabularyEntry(phrases[0], filter=name))._replace(phrases=[name, *phrases])
        for name, phrases in effect_table().phrases.items()
    ]
    return [*effects, *ENTRIES.values()]
