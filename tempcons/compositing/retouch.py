"""Layers of a run that need no generator: dyes, make-up, smoother skin, expressions and face shapes."""

from collections.abc import Callable, Iterator
from dataclasses import asdict, replace
from functools import cache, partial

import numpy as np

from tempcons.cache import make_key
from tempcons.cache.code_hash import hash_code
from tempcons.compositing.expressions import EXPRESSIONS, expression_surface
from tempcons.compositing.eye_colour import EyeColour
from tempcons.compositing.eyelids import ClosedEyes
from tempcons.compositing.hair_colour import HairColour
from tempcons.compositing.keyframes import rank_frames
from tempcons.compositing.layers import Layer, Painter, paint_mesh_layer
from tempcons.compositing.lipstick import Lipstick
from tempcons.compositing.makeup import MAKEUP
from tempcons.compositing.mesh_layer import MeshLayer
from tempcons.compositing.scalp import ScalpBackground
from tempcons.compositing.smooth_skin import SmoothSkin
from tempcons.compositing.tan import Tan
from tempcons.compositing.wrinkles import WrinkleRemoval
from tempcons.faces.geometry import Geometry
from tempcons.results import Clip
from tempcons.settings.colours import parse_colour
from tempcons.settings.retouch import Retouch
from tempcons.video.buffer import RgbBuffer

PLAIN_LAYERS: dict[str, Callable[[], MeshLayer]] = {
    "scalp": ScalpBackground,
    "cover_grey": partial(HairColour, parse_colour("brunette", "hair"), only_grey=True),
    "tan": Tan,
    "smooth": SmoothSkin,
    "wrinkles": WrinkleRemoval,
    "closed_eyes": ClosedEyes,
    **MAKEUP,
}


def mesh_layer_for(retouch: Retouch) -> MeshLayer:
    """Return the layer of a retouch, before it is fitted to a person."""
    layer: MeshLayer
    if retouch.kind == "hair":
        layer = HairColour(parse_colour(retouch.colour, "hair"))
    elif retouch.kind == "lipstick":
        layer = Lipstick(parse_colour(retouch.colour, "lipstick"))
    elif retouch.kind == "eyes":
        layer = EyeColour(parse_colour(retouch.colour, "eyes"))
    elif retouch.kind in EXPRESSIONS:
        layer = expression_surface(retouch.kind)
    else:
        layer = PLAIN_LAYERS[retouch.kind]()
    return layer.scaled(retouch.strength)


def make_retouch_layer(retouch: Retouch, clip: Clip, geometry: Geometry) -> Layer:
    """Build a person's layer for a retouch. It is fitted to the best frame of each scene when that is first painted."""
    layer, scenes = mesh_layer_for(retouch), geometry.aligned.scenes

    @cache
    def fitted(scene: int) -> MeshLayer:
        index = scenes[scene][rank_frames(geometry.select(scenes[scene]), 1)[0]]
        if isinstance(layer, WrinkleRemoval):
            return replace(layer, may_have_beard=geometry.wears(index, "beard"))
        frame = clip.frames.take(int(np.searchsorted(clip.frame_ids, geometry.aligned.frame_ids[index])))
        return layer.fitted_to(geometry.head(index), RgbBuffer(frame))

    def painters(first: int) -> Iterator[Painter]:
        for number, scene in enumerate(scenes):
            yield from (partial(paint_mesh_layer, fitted(number), geometry, index) for index in scene if index >= first)

    key = make_key("retouch", {"retouch": asdict(retouch), "geometry": geometry.key, "code": hash_code(__name__)})
    return Layer(painters, key, baked=fitted)
