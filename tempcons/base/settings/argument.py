"""Splits ``NAME=VALUE`` where Hydra's parser can't. This module can be imported without Hydra.

That is a command line whose sentences and paths aren't quoted yet, the settings of a tool that doesn't use Hydra, and
text that must stay as it was typed. A run's stages get Hydra's parsed overrides from :class:`.origin.Origin` instead.
"""

from collections.abc import Iterable
from typing import NamedTuple


class Argument(NamedTuple):
    """The parts of an argument such as ``+trainer.max_time=10``. ``str`` joins them again."""

    prefix: str  # Hydra's "+", "++" or "~"; often empty
    name: str
    equals: str  # "=", or empty if there is no value
    value: str

    @classmethod
    def parse(cls, text: str) -> Argument:
        """Split any text; this never fails."""
        key, equals, value = text.partition("=")
        name = key.lstrip("+~")
        return cls(key.removesuffix(name), name, equals, value)

    @property
    def key(self) -> str:
        """The name with its prefix."""
        return self.prefix + self.name

    def __str__(self) -> str:
        return "".join(self)


def setting_name(text: str) -> str:
    """Return the setting or group that an argument changes."""
    return Argument.parse(text).name


def key_value_pairs(texts: Iterable[str]) -> list[tuple[str, str]]:
    """Return the key and the value of each argument, in order."""
    return [(argument.key, argument.value) for argument in map(Argument.parse, texts)]


def is_within(name: str, *groups: str) -> bool:
    """Whether a setting is one of these groups, or lies inside one."""
    return any(name == group or name.startswith(f"{group}.") for group in groups)
