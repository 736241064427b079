"""The bundled editors. Settings are checked before PyTorch is loaded, so each editor imports it only to work."""

# ruff: noqa: F401

from tempcons.editing.editors.codes import Direction, GANSpace, LatentTransformer, Mapper, SeFa, TextMapper
from tempcons.editing.editors.generators import (
    AdaptedGenerator,
    GlobalDirection,
    Style,
    StyleSpaceDirection,
    TextStyle,
)
