"""The generator's edits that the page offers: their titles, and the range of their strength."""

from functools import cache

from tempcons.base.settings.catalogue import Catalogue
from tempcons.base.settings.components import TARGET
from tempcons.editing.editors import AdaptedGenerator, Direction, Mapper, Style

# Title, and the lowest and highest strength at which three test faces still looked real, in the page's order.
# An edit that is missing here comes last, with strengths from 0 to 1.
KNOWN = {
    "smile": ("Smile", -0.6, 1.1),
    "surprised": ("Surprised", 0.0, 1.0),
    "angry": ("Angry", 0.0, 1.0),
    "eyeglasses": ("Glasses", 0.0, 1.25),
    "sunglasses": ("Sunglasses", 0.0, 1.0),
    "beard": ("Beard", 0.0, 1.0),
    "younger": ("Younger", 0.0, 1.0),
    "older": ("Older", 0.0, 0.85),
    "feminine": ("Feminine", 0.0, 1.0),
    "masculine": ("Masculine", 0.0, 1.25),
    "glasses_off": ("Glasses off", 0.0, 1.0),
    "beard_off": ("Beard off", 0.0, 1.0),
    "nada_pixar": ("Cartoon", 0.0, 1.0),
    "nada_sketch": ("Sketch", 0.0, 1.0),
}
EDITORS = {f"tempcons.editing.editors.{kind.__name__}": kind for kind in (Direction, Mapper, Style, AdaptedGenerator)}


def offered_edits(family: str) -> dict[str, bool]:
    """List the edits that a family has without further settings, styles last, and say of each whether it is one."""
    is_style = {}
    for values in Catalogue().listing("edit").values():
        source = values.get(family) or {}
        if source.get("weights") and source.get(TARGET) in EDITORS:
            is_style[values["name"]] = EDITORS[source[TARGET]].domain == "out"
    order = [*KNOWN, *is_style]
    return {name: is_style[name] for name in sorted(is_style, key=lambda name: (is_style[name], order.index(name)))}


@cache
def baked_edits() -> list[str]:
    """List the edits that become layers on the mesh, and so play without an inversion of the whole clip."""
    return [name for name, edit in Catalogue().listing("edit").items() if edit.get("layer") in ("surface", "accessory")]


def title_and_range(edit: str) -> tuple[str, float, float]:
    """Return an edit's title, and its lowest and highest strength."""
    return KNOWN.get(edit, (edit.removeprefix("nada_").replace("_", " ").capitalize(), 0.0, 1.0))
