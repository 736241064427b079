"""The bundled editors. Settings are checked before PyTorch is loaded, so each editor imports it only to work.

It may import the other folders of editing.
"""

from tempcons.editing.editors.codes import Direction, GANSpace, LatentTransformer, Mapper, Prompt, SeFa, TextMapper
from tempcons.editing.editors.generators import (
    AdaptedGenerator,
    ExampleStyle,
    GlobalDirection,
    Style,
    StyleSpaceDirection,
    TextStyle,
)

__all__ = [
    "AdaptedGenerator",
    "Direction",
    "ExampleStyle",
    "GANSpace",
    "GlobalDirection",
    "LatentTransformer",
    "Mapper",
    "Prompt",
    "SeFa",
    "Style",
    "StyleSpaceDirection",
    "TextMapper",
    "TextStyle",
]
