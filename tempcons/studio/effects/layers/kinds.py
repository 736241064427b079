"""The layer that renders each entry of the table of effects."""

from collections.abc import Callable

from tempcons.compositing.layer import Layer
from tempcons.compositing.layers.surface import Surface
from tempcons.errors import ConfigError
from tempcons.studio.effects.colours import parse_colour
from tempcons.studio.effects.layers.ageing import Ageing
from tempcons.studio.effects.layers.effect_surface import changes_face, effect_surface
from tempcons.studio.effects.layers.eye_colour import EyeColour
from tempcons.studio.effects.layers.eyelids import ClosedEyes
from tempcons.studio.effects.layers.hair_colour import HairColour
from tempcons.studio.effects.layers.lipstick import Lipstick
from tempcons.studio.effects.layers.scalp import ScalpBackground
from tempcons.studio.effects.layers.smooth_skin import SmoothSkin
from tempcons.studio.effects.layers.tan import Tan
from tempcons.studio.effects.layers.wrinkles import WrinkleRemoval
from tempcons.studio.effects.table import Effect, EffectLayer

LAYERS: dict[EffectLayer, Callable[[Effect], Layer]] = {
    "surface": effect_surface,
    "skin_tone": lambda effect: Tan(absorption=effect.absorption),
    "hair": lambda effect: HairColour(parse_colour(effect.colour, "hair")),
    "grey_hair": lambda effect: HairColour(parse_colour(effect.colour, "hair"), only_grey=True),
    "ageing": lambda effect: Ageing(parse_colour(effect.colour, "hair")),
    "lipstick": lambda effect: Lipstick(parse_colour(effect.colour, "lipstick")),
    "eyes": lambda effect: EyeColour(parse_colour(effect.colour, "eyes")),
    "smooth": lambda _: SmoothSkin(),
    "wrinkles": lambda _: WrinkleRemoval(),
    "closed_eyes": lambda _: ClosedEyes(),
    "scalp": lambda _: ScalpBackground(),
}


def layer_of(name: str, effect: Effect) -> Layer:
    """Return an effect's layer, before it is fitted to a person. Raises ConfigError for an invalid effect."""
    layer = LAYERS[effect.layer](effect)
    if isinstance(layer, Surface) and not changes_face(layer):
        remedy = "the face spans x from 0 to 1.1 and y from -1 to 1.8; check places, opacities and a mask's white"
        raise ConfigError("effects", f"{name} changes no pixel of a face", remedy)
    return layer
