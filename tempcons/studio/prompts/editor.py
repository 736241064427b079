"""Validation of a text prompt's length and characters, before any parser or network reads it."""

import unicodedata

from tempcons.errors import ConfigError

MAX_LENGTH = 1000  # the most characters that a text may have; text encoders read about 50 words
MAX_LIST_LENGTH = 20_000  # the most characters in a setting with several texts: a sweep, a stack, or people
MAX_LISTED = 8  # an error lists at most this many unknown characters


def check_length(setting: str, text: str, limit: int = MAX_LENGTH) -> None:
    """Raise ConfigError if a text has more than ``limit`` characters."""
    if len(text) > limit:
        finding = f"the text of {setting} has {len(text):,} characters, the limit is {limit:,}"
        raise ConfigError("config", finding, "describe the change in a few words, such as red lipstick")


def check_characters(text: str) -> None:
    """Raise ConfigError unless a text has words, all in Latin letters: SigLIP's tokenizer was trained on English."""
    unknown = [character for character in dict.fromkeys(text) if not _is_known(character)]
    if unknown:
        raise unknown_to_tokenizer(text, " ".join(filter(str.isprintable, unknown[:MAX_LISTED])) or ascii(unknown[0]))
    if not any(character.isalnum() for character in text):
        raise unknown_to_tokenizer(text, "any word")


def unknown_to_tokenizer(text: str, part: str) -> ConfigError:
    """Build the error for a ``part`` of a text that the tokenizer can't encode."""
    finding = f"the text model's tokenizer doesn't know {part} in {text[:60]!r}"
    return ConfigError("edit", finding, "write the text in English words, without emoji")


def _is_known(character: str) -> bool:
    """Accept Latin letters and accents, and whitespace and punctuation, which the tokenizer drops."""
    is_dropped = character.isspace() or unicodedata.category(character).startswith("P")
    return character.isascii() or is_dropped or unicodedata.name(character, "").startswith(("LATIN", "COMBINING"))
