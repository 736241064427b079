"""The texts that ask for an edit: a name or the path of a file, each with a strength, or else a sentence."""

import re
from collections.abc import Collection
from contextlib import suppress
from dataclasses import dataclass

from tempcons.base.settings import extension
from tempcons.errors import ConfigError

MAX_LENGTH = 1000  # the most characters that a text may have; text encoders read about 50 words
MAX_LIST_LENGTH = 20_000  # the most characters in a setting with several texts: a sweep, a stack, or people
# A path begins as only paths do, or ends with the suffix of a file. A strength may follow it.
PATH = re.compile(
    r"(\.{0,2}[/\\]|~/|[A-Za-z]:[/\\]).*|.*\w\.(npy|npz|pth?|ckpt|pkl|safetensors|png|jpe?g)(:[^:]*)?", re.IGNORECASE
)
STRENGTH = re.compile(r"(.+):([-+]?(?:\d+\.?\d*|\.\d+))")


@dataclass(frozen=True)
class EditRequest:
    """One edit that a text asks for."""

    edit: str  # the name of an edit, or the target of ``edit=words``
    is_prompt: bool = False
    strength: float = 1.0


def requests_in(text: str, names: Collection[str]) -> list[EditRequest]:
    """Return the edits that a text asks for, given the names of all edits. Raises ConfigError for a bad sentence."""
    name, strength = split_strength(text)
    if name in names or (reader := extension.load()) is None:
        return [EditRequest(name, strength=strength)]
    return reader.read_text(text, names).requests


def split_strength(text: str) -> tuple[str, float]:
    """Split ``TEXT:STRENGTH``. With several colons, each number belongs to its own clause, and the text stays whole."""
    words, _, strength = text.partition(":")
    with suppress(ValueError):
        return words, float(strength or 1)
    return text, 1.0


def check_length(setting: str, text: str, limit: int = MAX_LENGTH) -> None:
    """Raise ConfigError if a text has more than ``limit`` characters."""
    if len(text) > limit:
        finding = f"the text of {setting} has {len(text):,} characters, the limit is {limit:,}"
        raise ConfigError("config", finding, "describe the change in a few words, such as red lipstick")


def is_path(text: str) -> bool:
    """Return whether a text has the form of ``PATH`` or ``PATH:STRENGTH``, whether or not the file exists."""
    return PATH.fullmatch(text) is not None


def split_path(text: str) -> tuple[str, float]:
    """Return the path and the strength in ``PATH`` or ``PATH:STRENGTH``."""
    match = STRENGTH.fullmatch(text)
    return (match[1], float(match[2])) if match else (text, 1.0)
