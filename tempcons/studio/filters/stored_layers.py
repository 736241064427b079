"""The kinds of layers that a filter file can hold."""

from tempcons.compositing.layer import Arrays, Layer
from tempcons.compositing.layers import accessory, surface
from tempcons.studio.effects.layers import eye_colour, eyelids, facial_hair, hair_colour, lipstick, smooth_skin, tan
from tempcons.studio.effects.layers.ageing import Ageing
from tempcons.studio.effects.layers.wrinkles import WrinkleRemoval
from tempcons.studio.filters import paint
from tempcons.studio.filters.portrait.layer import Portrait
from tempcons.studio.filters.portrait.restyled_frames import RestyledFrames

# The classes of layers, by their names in filter files.
KINDS: dict[str, type[Layer]] = {
    "surface": surface.Surface,
    "relief": surface.Relief,
    "facial_hair": facial_hair.FacialHair,
    "ageing": Ageing,
    "paint": paint.Paint,
    "portrait": Portrait,
    "restyled": RestyledFrames,
    "glasses": accessory.Glasses,
    "lipstick": lipstick.Lipstick,
    "eye_colour": eye_colour.EyeColour,
    "hair_colour": hair_colour.HairColour,
    "smooth_skin": smooth_skin.SmoothSkin,
    "wrinkle_removal": WrinkleRemoval,
    "tan": tan.Tan,
    "closed_eyes": eyelids.ClosedEyes,
}


def encode_layer(layer: Layer) -> tuple[str, Arrays]:
    """Return the layer's name in ``KINDS``, and its arrays."""
    return {cls: kind for kind, cls in KINDS.items()}[type(layer)], layer.to_arrays()


def decode_layer(kind: str, arrays: Arrays) -> Layer:
    """Invert :func:`encode_layer`. Raises ValueError for an unknown kind, and as :meth:`Layer.from_arrays` does."""
    if kind not in KINDS:
        raise ValueError(f"a layer of the unknown kind {kind!r}")
    return KINDS[kind].from_arrays(arrays)
