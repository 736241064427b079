"""Retouches: effects that need no generator, each with a strength and a colour."""

from dataclasses import dataclass, replace
from typing import Any

from tempcons.base.settings.typed import build_dataclass
from tempcons.compositing.effect_settings.colours import parse_colour
from tempcons.compositing.effect_settings.table import BUNDLED, DYES, LAYERS_OF, WEIGHT, Effect, effect_table
from tempcons.errors import ConfigError, check_number, near_names

FILTER_FILES = BUNDLED.parents[1] / "filters"


@dataclass(frozen=True)
class Retouch:
    """One retouch, as in an edit's setting ``retouch``."""

    kind: str  # the name of an effect
    strength: float = 1.0
    colour: str | None = None  # the colour of a dye for hair, lips or eyes; None for the effect's default

    def __post_init__(self) -> None:
        if self.kind not in (known := effect_table().effects):
            raise ConfigError("config", f"no effect {self.kind!r}", near_names(self.kind, known))
        check_number("edit.retouch: strength", self.strength, 0, above=True)
        if self.effect.dye is not None:
            parse_colour(self.effect.colour, self.effect.dye)

    @property
    def effect(self) -> Effect:
        """The effect's entry in the table of effects, with this retouch's colour."""
        effect = effect_table().effects[self.kind]
        return effect if self.colour is None else replace(effect, colour=self.colour)


def retouches_named(text: str) -> tuple[Retouch, ...]:
    """Return the retouches of a filter such as "freckles", "makeup" or "eyes:green"; none for any other name.

    Raises:
        ConfigError: an unknown colour, or a combination with an invalid part.
    """
    table = effect_table()
    name, colon, colour = text.partition(":")
    if text in table.combinations:
        if not (parts := table.combinations[text].parts):
            raise ConfigError("effects", f"combinations.{text} changes no pixel", "give it parts")
        return tuple(_part_of(text, part) for part in parts)
    return (Retouch(name, colour=colour if colon else None),) if name in DYES or text in table.phrases else ()


def _part_of(combination: str, values: dict[str, Any]) -> Retouch:
    """Build one part of a combination, or raise ConfigError."""
    table = effect_table()
    where = f"combinations.{combination}"
    kind = str(values.get("kind"))
    if kind not in table.effects and kind in (path.stem for path in FILTER_FILES.glob("*.safetensors")):
        remedy = f"leave it out, and name both: tempcons apply {combination} {kind} CLIP"
        raise ConfigError("effects", f"{where}: {kind} is a ready-made filter, not an effect", remedy)
    if kind not in table.effects and kind in table.combinations:
        raise ConfigError("effects", f"{where}: {kind} is a combination, not an effect", "list its parts instead")
    retouch = build_dataclass(Retouch, values, where)
    WEIGHT._replace(is_signed=False).check(f"{where}: strength", retouch.strength)
    if retouch.colour is not None and retouch.effect.layer not in LAYERS_OF["colour"]:
        raise ConfigError("effects", f"{where}: {kind} takes no colour", f"only {', '.join(DYES)} do")
    return retouch
