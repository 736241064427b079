"""Encode and decode the layers of a filter file. Everything that is read is validated, as files are untrusted."""

import struct
from collections.abc import Callable, Mapping
from functools import partial
from typing import Any, NamedTuple

import cv2
import numpy as np

from tempcons.compositing.accessory import Glasses
from tempcons.compositing.displacement import Displacement
from tempcons.compositing.eye_colour import EyeColour
from tempcons.compositing.eyelids import ClosedEyes
from tempcons.compositing.glasses_model import LensShape
from tempcons.compositing.hair_colour import HairColour
from tempcons.compositing.lipstick import Lipstick
from tempcons.compositing.mesh_layer import MeshLayer
from tempcons.compositing.paint import Paint
from tempcons.compositing.smooth_skin import SmoothSkin
from tempcons.compositing.surface import CHART, Surface
from tempcons.compositing.tan import Tan
from tempcons.compositing.wrinkles import WrinkleRemoval
from tempcons.faces import mesh

Arrays = Mapping[str, np.ndarray]

MAX_BRIGHTEN = 64.0  # upper limit of ``Surface.brighten``
MAX_KEYFRAMES = 64
STRENGTH_RANGE = 1e-6, 100.0
PNG_HEADER = b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR" + struct.pack(">IIBB", CHART, CHART, 8, 2)  # 8-bit RGB, CHART px square
LENS_RANGE = LensShape(0.05, -0.3, 0.1, 0.1, 1.5, 1.5, -0.3, 0.005), LensShape(0.4, 0.4, 0.7, 0.6, 8, 8, 0.3, 0.2)


def validate_array(arrays: Arrays, name: str, shape: tuple[int, ...], low: Any, high: Any) -> np.ndarray:
    """Return an array as float64; raise ValueError unless it has this shape and lies within these bounds."""
    values = arrays[name].astype(np.float64)
    if values.shape != shape or not ((low <= values) & (values <= high)).all():
        raise ValueError(f"{name} has a wrong shape, or values out of range")
    return values


def encode_texture(texture: np.ndarray) -> np.ndarray:
    """Encode a texture (CHART, CHART, 3) in [0, 1] as PNG bytes, (N,) uint8."""
    pixels = np.rint(255 * texture.clip(0, 1)).astype(np.uint8)
    return cv2.imencode(".png", cv2.cvtColor(pixels, cv2.COLOR_RGB2BGR), (cv2.IMWRITE_PNG_COMPRESSION, 9))[1]


def decode_texture(png: np.ndarray) -> np.ndarray:
    """Decode the result of :func:`encode_texture` to float32; raise ValueError for any other data."""
    is_texture = png.dtype == np.uint8 and png.ndim == 1 and png.tobytes().startswith(PNG_HEADER)
    if not is_texture or (pixels := cv2.imdecode(png, cv2.IMREAD_COLOR_RGB)) is None:
        raise ValueError(f"a texture is not a PNG of {CHART} px")
    return pixels / np.float32(255)


def _encode_surface(surface: Surface) -> Arrays:
    # The square root spends most of the 8 bits on small changes, where banding would show.
    peak = np.float32(surface.brighten.max().clip(1, MAX_BRIGHTEN))
    textures = {"darken": encode_texture(-surface.darken), "brighten": encode_texture(np.sqrt(surface.brighten / peak))}
    displacement = {name: array.astype(np.float32) for name, array in surface.displacement._asdict().items()}
    return textures | displacement | {"peak": np.array([peak])}


def _decode_surface(arrays: Arrays) -> Surface:
    if not 1 <= (count := len(arrays["weights"])) <= MAX_KEYFRAMES:
        raise ValueError(f"{count} keyframes")
    displacement = Displacement(
        validate_array(arrays, "offsets", (count, mesh.POINTS, 3), -3, 3),
        validate_array(arrays, "expressions", (count, 2), 0, 100),
        validate_array(arrays, "weights", (count,), 1e-30, 1e3),
        validate_array(arrays, "gains", (len(mesh.OPENINGS),), -10, 10),
    )
    peak = validate_array(arrays, "peak", (1,), 1, MAX_BRIGHTEN).item()
    return Surface(-decode_texture(arrays["darken"]), peak * decode_texture(arrays["brighten"]) ** 2, displacement)


def _encode_paint(paint: Paint) -> Arrays:
    return {**_encode_surface(paint), "skin": paint.skin, "white": np.array([paint.white])}


def _decode_paint(arrays: Arrays) -> Paint:
    surface, skin = _decode_surface(arrays), validate_array(arrays, "skin", (3,), 0.5, 257)
    return Paint(
        surface.darken,
        surface.brighten,
        surface.displacement,
        skin,
        validate_array(arrays, "white", (1,), 1, 256).item(),
    )


def _encode_glasses(glasses: Glasses) -> Arrays:
    return {"lens": np.array(glasses.model.lens), "colour": glasses.colour, "transmission": glasses.transmission}


def _decode_glasses(arrays: Arrays) -> Glasses:
    lens = LensShape(*validate_array(arrays, "lens", (len(LensShape()),), *LENS_RANGE).tolist())
    return Glasses.of(
        lens, validate_array(arrays, "colour", (3,), -1, 10), validate_array(arrays, "transmission", (3,), 0, 1)
    )


def _encode_dye(dye: Lipstick | HairColour | EyeColour) -> Arrays:
    return {"colour": dye.colour, "coats": np.array([dye.coats])}


def _decode_dye(arrays: Arrays) -> tuple[np.ndarray, float]:
    return validate_array(arrays, "colour", (3,), 0, 1), validate_array(arrays, "coats", (1,), *STRENGTH_RANGE).item()


def _encode_hair_colour(dye: HairColour) -> Arrays:
    return {**_encode_dye(dye), "only_grey": np.array([float(dye.only_grey)])}


def _decode_hair_colour(arrays: Arrays) -> HairColour:
    only_grey = "only_grey" in arrays and validate_array(arrays, "only_grey", (1,), 0, 1).item() == 1
    return HairColour(*_decode_dye(arrays), only_grey)


def _encode_strength(layer: SmoothSkin | WrinkleRemoval | Tan | ClosedEyes) -> Arrays:
    return {"strength": np.array([layer.strength])}


def _decode_strength(cls: Callable[[float], MeshLayer], arrays: Arrays) -> MeshLayer:
    return cls(validate_array(arrays, "strength", (1,), *STRENGTH_RANGE).item())


def _encode_tan(tan: Tan) -> Arrays:
    return {**_encode_strength(tan), "absorption": np.array(tan.absorption)}


def _decode_tan(arrays: Arrays) -> MeshLayer:
    if "absorption" not in arrays:  # a file of an earlier release
        return _decode_strength(Tan, arrays)
    red, green, blue = validate_array(arrays, "absorption", (3,), -10, 10).tolist()
    return _decode_strength(partial(Tan, absorption=(red, green, blue)), arrays)


class Codec(NamedTuple):
    """How one class of layer is stored."""

    cls: type
    encode: Callable[[Any], Arrays]
    decode: Callable[[Arrays], MeshLayer]


KINDS = {
    "paint": Codec(Paint, _encode_paint, _decode_paint),  # must precede its base class Surface
    "surface": Codec(Surface, _encode_surface, _decode_surface),
    "glasses": Codec(Glasses, _encode_glasses, _decode_glasses),
    "lipstick": Codec(Lipstick, _encode_dye, lambda arrays: Lipstick(*_decode_dye(arrays))),
    "eye_colour": Codec(EyeColour, _encode_dye, lambda arrays: EyeColour(*_decode_dye(arrays))),
    "hair_colour": Codec(HairColour, _encode_hair_colour, _decode_hair_colour),
    "smooth_skin": Codec(SmoothSkin, _encode_strength, partial(_decode_strength, SmoothSkin)),
    "wrinkle_removal": Codec(WrinkleRemoval, _encode_strength, partial(_decode_strength, WrinkleRemoval)),
    "tan": Codec(Tan, _encode_tan, _decode_tan),
    "closed_eyes": Codec(ClosedEyes, _encode_strength, partial(_decode_strength, ClosedEyes)),
}


def encode_layer(layer: MeshLayer) -> tuple[str, Arrays]:
    """Return the layer's name in ``KINDS``, and its arrays."""
    kind = next(kind for kind, codec in KINDS.items() if isinstance(layer, codec.cls))
    return kind, KINDS[kind].encode(layer)


def decode_layer(kind: str, arrays: Arrays) -> MeshLayer:
    """Rebuild a layer from the result of :func:`encode_layer`.

    Raises:
        ValueError, KeyError: an unknown kind, or arrays that are wrong or missing.
    """
    if kind not in KINDS:
        raise ValueError(f"a layer of the unknown kind {kind!r}")
    return KINDS[kind].decode(arrays)
