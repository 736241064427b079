"""Out-of-domain edits of a generator's weights: adding a style's differences, and blending with another generator."""

import copy

from tempcons.editing.editor import Edit
from tempcons.editing.styles.file import StyleFile, decode_style, drawing_colours
from tempcons.errors import WeightsError
from tempcons.networks.generator import FaceGenerator, require_stylegan
from tempcons.networks.image_generator import ImageGenerator
from tempcons.networks.weights.assets import Asset


def style_edit(style: StyleFile, strength: float) -> Edit:
    """Return the edit that adds a style to the clip's generator."""
    return Edit(
        lambda codes, generator: (codes, add_difference(generator, style, strength)), [style.record], style.frame_filter
    )


def add_difference[Generator: ImageGenerator](
    generator: Generator, asset: Asset | StyleFile, strength: float
) -> Generator:
    """Return a copy of the clip's generator, plus the weight differences between an adapted generator and the base.

    This keeps what the clip's generator has learned about the person. Source: Wu et al., "StyleAlign", ICLR 2022.

    The copy for a drawing can render only paper and graphite. Its weights alone would let strong colours through, which
    the frames' noise maps hold. A strength below 1 keeps a part of the colour.
    """
    edited = copy.deepcopy(generator)
    state = edited.state_dict()
    style = asset if isinstance(asset, StyleFile) else decode_style(asset)
    changes = style.differences
    if unknown := sorted(name for name in changes if name not in state or state[name].shape != changes[name].shape):
        finding = f"{asset.record['name']} changes unknown layers: {', '.join(unknown[:3])}"
        raise WeightsError("edit", finding, "learn it for this generator")
    for name, value in changes.items():
        state[name].add_(strength * value)
    if style.on_paper and strength > 0:
        drawing = require_stylegan(edited, "a style")
        drawing.colour_map = drawing_colours(strength).to(drawing.input.input)
    return edited


def blend_generators(base: ImageGenerator, adapted: FaceGenerator, strength: float) -> FaceGenerator:
    """Interpolate or extrapolate the weights from ``base`` (strength 0) to ``adapted`` (strength 1).

    Raises:
        WeightsError: their layers differ in width, so only strength 1 is possible.
    """
    if strength == 1:
        return adapted
    if require_stylegan(base, "an adapted generator").channels != adapted.channels:
        raise WeightsError("edit", "the adapted generator's layers differ from the base's", "set edit.strength=1")
    blended = copy.deepcopy(adapted)
    state = base.state_dict()
    for name, value in blended.state_dict().items():
        value.lerp_(state[name].to(value), 1 - strength)
    return blended
