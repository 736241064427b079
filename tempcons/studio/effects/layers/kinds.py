"""The layer that renders each entry of the table of effects."""

from collections.abc import Callable, Iterable

from tempcons.compositing.effect_settings.colours import parse_colour
from tempcons.compositing.effect_settings.retouch import Retouch
from tempcons.compositing.effect_settings.table import Effect, EffectLayer
from tempcons.compositing.layer import Layer
from tempcons.compositing.layers.ageing import Ageing
from tempcons.compositing.layers.effect_surface import changes_face, effect_surface
from tempcons.compositing.layers.eye_colour import EyeColour
from tempcons.compositing.layers.eyelids import ClosedEyes
from tempcons.compositing.layers.hair_colour import HairColour
from tempcons.compositing.layers.lipstick import Lipstick
from tempcons.compositing.layers.scalp import ScalpBackground
from tempcons.compositing.layers.smooth_skin import SmoothSkin
from tempcons.compositing.layers.surface import Surface
from tempcons.compositing.layers.tan import Tan
from tempcons.compositing.layers.wrinkles import WrinkleRemoval
from tempcons.errors import ConfigError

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


def is_openly_licensed(retouches: Iterable[Retouch]) -> bool:
    """Return whether retouches work without the trained parser, whose licence is restricted."""
    return all(retouch.effect.layer in ("lipstick", "smooth") for retouch in retouches)


def mesh_layer_for(retouch: Retouch) -> Layer:
    """Return the layer of a retouch, before it is fitted to a person. Raises ConfigError for an invalid effect."""
    layer = LAYERS[retouch.effect.layer](retouch.effect)
    if isinstance(layer, Surface) and not changes_face(layer):
        remedy = (
            "the face spans x from 0 to 1.1 and y from -1 to 1.8; check places, opacities, and that a mask has white"
        )
        raise ConfigError("effects", f"{retouch.kind} changes no pixel of a face", remedy)
    return layer.scaled(retouch.strength)
