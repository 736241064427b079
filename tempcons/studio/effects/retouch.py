"""Retouches: effects that need no generator, each with a strength and a colour."""

from dataclasses import asdict, dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

from tempcons.base.cache import hash_file, make_key
from tempcons.base.cache.code_hash import hash_code
from tempcons.base.settings.typed import build_dataclass
from tempcons.errors import ConfigError, check_number, near_names
from tempcons.studio.effects.colours import parse_colour
from tempcons.studio.effects.table import BUNDLED, DYES, LAYERS_OF, WEIGHT, Effect, effect_table

if TYPE_CHECKING:  # settings are checked before the layers are imported, which is slow
    from tempcons.compositing.clip_layers import SceneLayers
    from tempcons.compositing.layer import Layer
    from tempcons.faces.geometry import Geometry

MAX_STRENGTH = 3.0  # of a retouch or a filter; a stronger expression would fold the mesh
FILTER_FILES = BUNDLED.parents[2] / "filters" / "ready_made"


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

    @property
    def commercial_use(self) -> bool:
        """Whether it works without the head parser, whose licence is restricted."""
        return self.effect.layer in ("lipstick", "smooth")

    def layer(self) -> Layer:
        """Return the layer, before it is fitted to a person. Raises ConfigError for an invalid effect."""
        from tempcons.studio.effects.layers.kinds import layer_of

        return layer_of(self.kind, self.effect).scaled(self.strength)

    def for_person(self, geometry: Geometry) -> SceneLayers:
        """Build the layer of a person in a run."""
        from tempcons.compositing.clip_layers import SceneLayers
        from tempcons.studio.effects.layers.wrinkles import WrinkleRemoval

        layer = self.layer()

        def of_scene(number: int) -> tuple[Layer, bool]:
            if not isinstance(layer, WrinkleRemoval):
                return layer, False
            return replace(layer, may_have_beard=geometry.wears(geometry.aligned.scenes[number][0], "beard")), False

        effect = self.effect
        masks = [hash_file(Path(pigment.mask)) for pigment in effect.pigments if pigment.mask]
        colour = effect.dye and parse_colour(effect.colour, effect.dye).tolist()
        depends = {"retouch": (asdict(effect), self.strength, masks, colour), "geometry": geometry}
        return SceneLayers(make_key("retouch", depends | {"code": hash_code(__name__)}), geometry.aligned, of_scene)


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
