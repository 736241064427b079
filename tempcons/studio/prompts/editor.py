"""The editor of ``edit=words``. It can be imported without PyTorch."""

import unicodedata
from dataclasses import dataclass
from typing import TYPE_CHECKING

from tempcons.editing.editor_settings import TextEditor
from tempcons.editing.editors.codes import CodeEditor
from tempcons.errors import ConfigError
from tempcons.studio.prompts import TEXT_MODEL_WEIGHTS

if TYPE_CHECKING:
    from tempcons.editing.editors.codes import Change
    from tempcons.networks.family import Family

MAX_LISTED = 8  # an error lists at most this many unknown characters


class UnreadableTextError(ConfigError):
    """A prompt that the tokenizer can't encode."""


@dataclass(frozen=True, kw_only=True)
class Prompt(TextEditor, CodeEditor):
    """The change between two prompts, in closed form (:mod:`tempcons.studio.prompts.text_model`)."""

    def __post_init__(self) -> None:
        super().__post_init__()
        check_characters(self.source)
        check_characters(self.target)

    def downloads(self) -> list[str]:
        return list(TEXT_MODEL_WEIGHTS)

    def change(self, family: Family, is_reversed: bool) -> Change:
        from tempcons.studio.prompts.text_model import load_change

        return load_change(self.source, self.target, is_reversed)


def check_characters(text: str) -> None:
    """Raise ConfigError unless a text has words, all in Latin letters: SigLIP's tokenizer was trained on English."""
    unknown = [character for character in dict.fromkeys(text) if not _is_known(character)]
    if unknown:
        raise unknown_to_tokenizer(text, " ".join(filter(str.isprintable, unknown[:MAX_LISTED])) or ascii(unknown[0]))
    if not any(character.isalnum() for character in text):
        raise unknown_to_tokenizer(text, "any word")


def unknown_to_tokenizer(text: str, part: str) -> UnreadableTextError:
    """Build the error for a ``part`` of a text that the tokenizer can't encode."""
    finding = f"the text model's tokenizer doesn't know {part} in {text[:60]!r}"
    return UnreadableTextError("edit", finding, "write the text in English words, without emoji")


def _is_known(character: str) -> bool:
    """Accept Latin letters and accents, and whitespace and punctuation, which the tokenizer drops."""
    is_dropped = character.isspace() or unicodedata.category(character).startswith("P")
    return character.isascii() or is_dropped or unicodedata.name(character, "").startswith(("LATIN", "COMBINING"))
