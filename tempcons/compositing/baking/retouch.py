"""Layers of a run that need no generator: dyes, make-up, smoother skin, expressions and face shapes."""

from collections.abc import Iterator
from dataclasses import asdict, replace
from functools import cache, partial
from pathlib import Path

import numpy as np

from tempcons.cache import hash_file, make_key
from tempcons.cache.code_hash import hash_code
from tempcons.compositing.baking.build import Painter, RunLayer, paint_mesh_layer
from tempcons.compositing.baking.keyframes import rank_frames
from tempcons.compositing.effects import mesh_layer_for
from tempcons.compositing.layer import Layer
from tempcons.compositing.layers.wrinkles import WrinkleRemoval
from tempcons.faces.geometry import Geometry
from tempcons.results import Clip
from tempcons.settings.colours import parse_colour
from tempcons.settings.retouch import Retouch
from tempcons.video.buffer import RgbBuffer


def make_retouch_layer(retouch: Retouch, clip: Clip, geometry: Geometry) -> RunLayer:
    """Build a person's layer for a retouch. It is fitted to the best frame of each scene when that is first painted."""
    layer, scenes = mesh_layer_for(retouch), geometry.aligned.scenes

    @cache
    def fitted(scene: int) -> Layer:
        index = scenes[scene][rank_frames(geometry.select(scenes[scene]), 1)[0]]
        if isinstance(layer, WrinkleRemoval):
            return replace(layer, may_have_beard=geometry.wears(index, "beard"))
        frame = clip.frames.take(int(np.searchsorted(clip.frame_ids, geometry.aligned.frame_ids[index])))
        return layer.fitted_to(geometry.head(index), RgbBuffer(frame))

    def painters(first: int) -> Iterator[Painter]:
        for number, scene in enumerate(scenes):
            yield from (partial(paint_mesh_layer, fitted(number), geometry, index) for index in scene if index >= first)

    effect = retouch.effect
    masks = [hash_file(Path(pigment.mask)) for pigment in effect.pigments if pigment.mask]
    contents = asdict(effect), retouch.strength, masks, effect.dye and parse_colour(effect.colour, effect.dye).tolist()
    key = make_key("retouch", {"retouch": contents, "geometry": geometry.key, "code": hash_code(__name__)})
    return RunLayer(painters, key, baked=fitted)
