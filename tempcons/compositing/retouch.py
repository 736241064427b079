"""Layers of a run that need no generator: hair colour, lipstick, smoother skin and expressions."""

import logging
from collections.abc import Iterator
from dataclasses import asdict
from functools import cache, partial

import numpy as np

from tempcons.cache import make_key
from tempcons.cache.code_hash import hash_code
from tempcons.compositing.expressions import expression_surface
from tempcons.compositing.hair_colour import HairColour
from tempcons.compositing.keyframes import rank_frames
from tempcons.compositing.layers import Layer, Painter, paint_mesh_layer
from tempcons.compositing.lipstick import Lipstick
from tempcons.compositing.mesh_layer import MeshLayer
from tempcons.compositing.scalp import ScalpBackground
from tempcons.compositing.smooth_skin import SmoothSkin
from tempcons.faces.geometry import Geometry
from tempcons.results import Clip
from tempcons.settings.colours import parse_colour
from tempcons.settings.retouch import Retouch
from tempcons.video.buffer import RgbBuffer

log = logging.getLogger(__name__)


def mesh_layer_for(retouch: Retouch) -> MeshLayer:
    """Return the layer of a retouch, before it is fitted to a person."""
    layer: MeshLayer
    if retouch.kind == "hair":
        layer = HairColour(parse_colour(retouch.colour, "hair"))
    elif retouch.kind == "lipstick":
        layer = Lipstick(parse_colour(retouch.colour, "lipstick"))
    elif retouch.kind == "scalp":
        layer = ScalpBackground()
    else:
        layer = SmoothSkin() if retouch.kind == "smooth" else expression_surface(retouch.kind)
    return layer.scaled(retouch.strength)


def make_retouch_layer(retouch: Retouch, clip: Clip, geometry: Geometry) -> Layer:
    """Build a person's layer for a retouch. It is fitted to the best frame of each scene when that is first painted."""
    layer, scenes = mesh_layer_for(retouch), geometry.aligned.scenes

    @cache
    def fitted(scene: int) -> MeshLayer:
        index = scenes[scene][rank_frames(geometry.select(scenes[scene]), 1)[0]]
        if retouch.kind == "hair" and geometry.wears(index, "hat"):  # the head parser can take a brim for hair
            log.warning("edit: this person wears a hat or a headscarf, so the colour of the hair doesn't change")
            return layer
        frame = clip.frames.take(int(np.searchsorted(clip.frame_ids, geometry.aligned.frame_ids[index])))
        return layer.fitted_to(geometry.head(index), RgbBuffer(frame))

    def painters(first: int) -> Iterator[Painter]:
        for number, scene in enumerate(scenes):
            yield from (partial(paint_mesh_layer, fitted(number), geometry, index) for index in scene if index >= first)

    key = make_key("retouch", {"retouch": asdict(retouch), "geometry": geometry.key, "code": hash_code(__name__)})
    return Layer(painters, key, baked=fitted)
