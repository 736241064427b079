"""Retouches: effects that need no generator, each with a strength and a colour."""

from dataclasses import dataclass, replace

from tempcons.errors import ConfigError, check_number, near_names
from tempcons.settings.colours import parse_colour
from tempcons.settings.effects import DYES, Effect, effect_table
from tempcons.settings.typed import build_dataclass


@dataclass(frozen=True)
class Retouch:
    """One retouch, as in an edit's setting ``retouch``."""

    kind: str  # the name of an effect
    strength: float = 1.0
    colour: str | None = None  # of hair, lipstick and eyes; None for the effect's own

    def __post_init__(self) -> None:
        if self.kind not in (known := effect_table().effects):
            raise ConfigError("config", f"no effect {self.kind!r}", near_names(self.kind, known))
        check_number("edit.retouch: strength", self.strength, 0, above=True)
        if self.effect.dye is not None:
            parse_colour(self.effect.colour, self.effect.dye)

    @property
    def effect(self) -> Effect:
        """The entry of the table, in this colour."""
        effect = effect_table().effects[self.kind]
        return effect if self.colour is None else replace(effect, colour=self.colour)


def retouches_named(text: str) -> tuple[Retouch, ...]:
    """Return the retouches of a filter such as "freckles", "makeup" or "eyes:green"; none for any other name.

    Raises:
        ConfigError: an unknown colour, or a combination with an invalid part.
    """
    table, (name, colon, colour) = effect_table(), text.partition(":")
    if text in table.combinations:
        return tuple(build_dataclass(Retouch, part, f"combinations.{text}") for part in table.combinations[text].parts)
    return (Retouch(name, colour=colour if colon else None),) if name in DYES or text in table.phrases else ()
