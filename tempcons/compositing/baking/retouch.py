"""Layers of a run that need no generator: dyes, make-up, smoother skin, expressions and face shapes."""

from dataclasses import asdict, replace
from pathlib import Path

from tempcons.base.cache import hash_file, make_key
from tempcons.base.cache.code_hash import hash_code
from tempcons.compositing.clip_layers import SceneLayers
from tempcons.compositing.effect_settings.colours import parse_colour
from tempcons.compositing.effect_settings.retouch import Retouch
from tempcons.compositing.effects import mesh_layer_for
from tempcons.compositing.layer import Layer
from tempcons.compositing.layers.wrinkles import WrinkleRemoval
from tempcons.faces.geometry import Geometry


def make_retouch_layer(retouch: Retouch, geometry: Geometry) -> SceneLayers:
    """Build a person's layer for a retouch."""
    layer = mesh_layer_for(retouch)

    def of_scene(number: int) -> tuple[Layer, bool]:
        if isinstance(layer, WrinkleRemoval):
            return replace(layer, may_have_beard=geometry.wears(geometry.aligned.scenes[number][0], "beard")), False
        return layer, False

    effect = retouch.effect
    masks = [hash_file(Path(pigment.mask)) for pigment in effect.pigments if pigment.mask]
    contents = asdict(effect), retouch.strength, masks, effect.dye and parse_colour(effect.colour, effect.dye).tolist()
    key = make_key("retouch", {"retouch": contents, "geometry": geometry, "code": hash_code(__name__)})
    return SceneLayers(key, geometry.aligned, of_scene)
