"""The table of effects and shades: bundled/effects.yaml, and the user's own file on top of it.

Places and lengths are in head coordinates (:mod:`tempcons.faces.pose`), on the image's right half of the face.
"""

import os
import re
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from functools import cache
from pathlib import Path
from typing import Any, Literal, NamedTuple

import yaml

from tempcons.base.settings.typed import build_dataclass
from tempcons.errors import ConfigError, check_number
from tempcons.studio.effects.file import read_values

BUNDLED = Path(__file__).parent / "bundled" / "effects.yaml"
OWN_FILE_VARIABLE = "TEMPCONS_EFFECTS"

Dye = Literal["hair", "lipstick", "eyes"]
DYES: tuple[Dye, ...] = "hair", "lipstick", "eyes"
Point = tuple[float, float]
Rgb = tuple[float, float, float]
EffectLayer = Literal["surface", "skin_tone", Dye, "grey_hair", "ageing", "smooth", "wrinkles", "closed_eyes", "scalp"]
# The layers that read each key of an effect.
LAYERS_OF = {
    "colour": (*DYES, "grey_hair", "ageing"),
    "absorption": ("skin_tone",),
    **dict.fromkeys(("pigments", "action_units", "shifts", "furrows", "eye_opening"), ("surface",)),
}


class Unit(NamedTuple):
    """The unit of a setting. Its generous limit catches values in a wrong unit, such as pixels or percent."""

    limit: float  # the largest absolute value that is accepted
    meaning: str
    is_signed: bool = True

    def check(self, name: str, values: float | Sequence[float]) -> None:
        """Raise ConfigError, with the unit and the range, if a value is outside the range."""
        low = -self.limit if self.is_signed else 0
        listed = values if isinstance(values, Sequence) else [values]
        if not all(low <= value <= self.limit for value in listed):
            text = ", ".join(f"{value:g}" for value in listed)
            finding = f"{name} = [{text}]" if len(listed) > 1 else f"{name} = {text}"
            raise ConfigError("config", finding, f"give {self.meaning}, from {low:g} to {self.limit:g}")


PLACE = Unit(4, "eye distances from between the eyes, not pixels (the tip of the nose is at [0, 0.52])")
LENGTH = Unit(4, "eye distances, not pixels (the face is about 2 wide)", is_signed=False)
SHIFT = Unit(2, "eye distances, not pixels (0.1 is a clear change)")
BRIGHTNESS = Unit(10, "multiples of the skin's brightness, not 0 to 255 (red is [1.5, 0.2, 0.2])", is_signed=False)
FRACTION = Unit(3, "a fraction, not a percentage or 0 to 255 (1 is all)")
WEIGHT = Unit(10, "a factor, not a percentage (1 is full)")
LOG_INTENSITY = Unit(10, "log intensities, not 0 to 255 (a tan is [0.17, 0.3, 0.44])")


@dataclass(frozen=True)
class Spot:
    """A Gaussian spot and its mirror image."""

    centre: Point
    radius: Point  # distances along x and y at which the opacity has fallen to 1/e
    opacity: float = 1.0
    slope: float = 0.0  # the spot's tilt; a positive slope raises the side away from the nose

    def __post_init__(self) -> None:
        PLACE.check("centre", self.centre)
        LENGTH.check("radius", self.radius)
        WEIGHT.check("opacity", self.opacity)
        check_number("radius", min(self.radius), 0, above=True)


@dataclass(frozen=True)
class Pigment:
    """A coat on the skin. Its opacity is the sum of the spots and the mask."""

    colour: Rgb | None = None  # RGB in multiples of the skin's brightness, so that the pigment follows the light
    absorption: Rgb | None = None  # fractions of the skin's red, green and blue that the pigment absorbs
    spots: list[Spot] = field(default_factory=list)
    mask: str | None = None  # a grey image on the UV chart

    def __post_init__(self) -> None:
        if (self.colour is None) == (self.absorption is None) or not (self.spots or self.mask):
            raise ConfigError("config", "an incomplete pigment", "give either colour or absorption, and spots or mask")
        BRIGHTNESS.check("colour", self.colour or ())
        FRACTION.check("absorption", self.absorption or ())


@dataclass(frozen=True)
class ActionUnit:
    """A muscle's pull on the skin, which falls off as a Gaussian, and its mirror image."""

    centre: Point
    radius: Point  # standard deviations along x and y
    shift: Point

    def __post_init__(self) -> None:
        PLACE.check("centre", self.centre)
        LENGTH.check("radius", self.radius)
        SHIFT.check("shift", self.shift)
        check_number("radius", min(self.radius), 0, above=True)


@dataclass(frozen=True)
class PointShift:
    """A displacement of single points of the mesh."""

    points: list[int]
    shift: Point

    def __post_init__(self) -> None:
        SHIFT.check("shift", self.shift)


@dataclass(frozen=True)
class Furrow:
    """A fold in the skin, along a curve through a few points."""

    path: list[Point]
    width: float
    depth: float  # fraction of the brightness that is lost in the middle of the fold

    def __post_init__(self) -> None:
        for point in self.path:
            PLACE.check("a point of path", point)
        LENGTH.check("width", self.width)
        FRACTION.check("depth", self.depth)
        check_number("width", self.width, 0, above=True)
        check_number("the number of points of a path", len(self.path), 2)


@dataclass(frozen=True)
class Effect:
    """An entry of the table of effects: a kind of layer, and its parameters."""

    layer: EffectLayer = "surface"
    # Text prompts that select this effect. An effect without any is only used as a part of other edits.
    phrases: list[str] = field(default_factory=list)
    colour: str | None = None  # the colour of a dye; None for the default shade
    absorption: Rgb = 0.0, 0.0, 0.0  # log intensities of red, green and blue that a skin tone subtracts
    # The remaining fields apply only to the layer "surface".
    pigments: list[Pigment] = field(default_factory=list)  # from bottom to top
    action_units: list[ActionUnit] = field(default_factory=list)
    shifts: list[PointShift] = field(default_factory=list)
    furrows: list[Furrow] = field(default_factory=list)
    eye_opening: float = 0.0  # relative change of the gap between the lids

    def __post_init__(self) -> None:
        LOG_INTENSITY.check("absorption", self.absorption)
        FRACTION.check("eye_opening", self.eye_opening)

    @classmethod
    def from_setting(cls, values: Any, where: str) -> Effect:
        """Build an entry of a file. Raises ConfigError, also if its layer ignores a key, or has nothing to render."""
        try:
            effect = build_dataclass(cls, values, where)
        except ConfigError as error:
            finding = error.what if where in error.what else f"{where}: {error.what}"
            raise ConfigError("config", finding, error.hint) from error
        set_keys = [key for key in LAYERS_OF if getattr(effect, key) != getattr(cls(), key)]
        if ignored := [key for key in set_keys if effect.layer not in LAYERS_OF[key]]:
            key = ignored[0]
            needed = " or ".join(f"layer: {layer}" for layer in LAYERS_OF[key])
            if "layer" in values:
                raise ConfigError("config", f"{where}: layer: {effect.layer} ignores {key}", f"it needs {needed}")
            remedy = f"add {needed}, or move {key} into one of pigments"
            raise ConfigError("config", f"{where} has {key}, but lacks the key layer", remedy)
        if not set_keys and effect.layer in ("surface", "skin_tone"):
            keys = " or ".join(key for key, layers in LAYERS_OF.items() if effect.layer in layers)
            raise ConfigError("config", f"{where} changes no pixel", f"give it {keys}")
        return effect

    @property
    def dye(self) -> Dye | None:
        """The dye in whose shades the effect's colour is looked up; None for an effect without a colour."""
        return next((dye for dye in DYES if self.layer.removeprefix("grey_") == dye), None)


@dataclass(frozen=True)
class Combination:
    """Several effects under one name."""

    parts: list[dict[str, Any]]  # the fields of :class:`~tempcons.studio.effects.retouch.Retouch`
    phrases: list[str] = field(default_factory=list)


@dataclass(frozen=True)
class EffectTable:
    """The contents of a file of effects, by name."""

    shades: dict[str, dict[str, str]] = field(default_factory=dict)  # for each dye, the hex colours by name
    effects: dict[str, Effect] = field(default_factory=dict)
    combinations: dict[str, Combination] = field(default_factory=dict)

    def __post_init__(self) -> None:
        for dye in self.shades:
            if dye not in DYES:
                raise ConfigError("config", f"no dye {dye!r}", f"known: {', '.join(DYES)}")
        shades = [item for colours in self.shades.values() for item in colours.items()]
        for name, colour in shades:
            if not re.fullmatch("#[0-9a-fA-F]{6}", colour):
                raise ConfigError("config", f"the shade {name} is {colour!r}", 'write it like "#a01030"')
        for name in (*self.effects, *self.combinations, *dict(shades)):
            if not re.fullmatch("[a-z][a-z0-9_]*", str(name)):
                remedy = "use lower-case letters, digits and underscores"
                raise ConfigError("config", f"{name!r} is not a valid name", remedy)

    @property
    def phrases(self) -> dict[str, list[str]]:
        """The phrases of each effect and combination that users can ask for."""
        entries: dict[str, Effect | Combination] = {**self.effects, **self.combinations}
        return {name: entry.phrases for name, entry in entries.items() if entry.phrases}


def effect_table() -> EffectTable:
    """Return the bundled table with the user's entries.

    Raises:
        ConfigError: the user's file is missing or invalid.
    """
    return _merged_table(os.environ.get(OWN_FILE_VARIABLE))


@cache
def _merged_table(user_file: str | None) -> EffectTable:
    table = _read(BUNDLED)
    user_table = _read(Path(user_file).expanduser()) if user_file else EffectTable()

    def merge(bundled: dict[str, Any], added: dict[str, Any]) -> dict[str, Any]:
        defaults = {name: bundled[name].phrases if name in bundled else [name] for name in added}
        return bundled | {name: replace(item, phrases=item.phrases or defaults[name]) for name, item in added.items()}

    effects = merge(table.effects, user_table.effects)
    shades = {dye: colours | user_table.shades.get(dye, {}) for dye, colours in table.shades.items()}
    return EffectTable(shades, effects, merge(table.combinations, user_table.combinations))


def _read(path: Path) -> EffectTable:
    try:
        table = build_dataclass(EffectTable, read_values(path), "")
    except (OSError, yaml.YAMLError) as error:
        finding = f"can't read {path} ({' '.join(str(error).split())})"
        raise ConfigError("effects", finding, f"correct it, or unset {OWN_FILE_VARIABLE}") from error
    except ConfigError as error:
        remedy = error.hint.replace("on the command line", "there")
        raise ConfigError("effects", f"{path}: {error.what}", remedy) from error
    for effect in table.effects.values():
        effect.pigments[:] = [
            replace(coat, mask=coat.mask and str(path.parent / coat.mask)) for coat in effect.pigments
        ]
    return table
