"""Colours of hair, lipstick and eyes, by name."""

import difflib
import re
from typing import Literal

import numpy as np
from PIL import ImageColor

from tempcons.errors import ConfigError

Dye = Literal["hair", "lipstick", "eyes"]

# These replace CSS colours of the same name: red hair isn't #ff0000. The first is the default.
SHADES: dict[Dye, dict[str, str]] = {
    "hair": {
        "blond": "#e0b884",
        "blonde": "#e0b884",
        "platinum": "#e8dcc8",
        "red": "#9c3c1c",
        "ginger": "#c06428",
        "auburn": "#6c2c1c",
        "brown": "#58381f",
        "brunette": "#402818",
        "black": "#181412",
        "dark": "#241a14",
        "grey": "#b4b2b0",
        "gray": "#b4b2b0",
        "silver": "#c4c6cc",
        "white": "#e4e2e0",
        "blue": "#2c58b8",
        "green": "#2c8c50",
        "pink": "#e478a8",
        "purple": "#6c349c",
    },
    "lipstick": {"red": "#b02038", "nude": "#ba7870", "rose": "#c85a70", "berry": "#8c2444", "wine": "#701c2c"},
    "eyes": {
        "blue": "#4c749c",
        "green": "#54784c",
        "grey": "#687078",
        "gray": "#687078",
        "hazel": "#74602c",
        "amber": "#9c641c",
        "brown": "#48280f",
    },
}


def find_colour(text: str | None, dye: Dye) -> np.ndarray | None:
    """Return sRGB (3,) in [0, 1] for one of the ``SHADES`` or an opaque CSS colour, whose "#" is optional.

    Without a text this is the default shade. Any other text gives None.
    """
    name = next(iter(SHADES[dye])) if text is None else re.sub(r"[ _-](?=[a-z])", "", text.lower())
    try:
        values = ImageColor.getrgb(f"#{name}" if re.fullmatch("[0-9a-f]{6}", name) else SHADES[dye].get(name, name))
    except ValueError:
        return None
    return np.array(values) / 255 if len(values) == 3 and max(values) <= 255 else None


def parse_colour(text: str | None, dye: Dye = "lipstick") -> np.ndarray:
    """Like :func:`find_colour`, but raise ConfigError for a text that is no colour."""
    if (colour := find_colour(text, dye)) is None:
        close = difflib.get_close_matches(str(text).lower(), [*SHADES[dye], *ImageColor.colormap], n=1) or ["crimson"]
        hint = f"give a name or six hex digits, such as {dye}:{close[0]} or {dye}:#a01030"
        raise ConfigError("filter", f"{text!r} is not a colour for {dye}", hint)
    return colour
