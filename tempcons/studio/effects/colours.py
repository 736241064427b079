"""Colours of hair, lipstick and eyes, by name."""

import difflib
import re
from contextlib import suppress

import numpy as np
from PIL import ImageColor

from tempcons.errors import ConfigError
from tempcons.studio.effects.table import Dye, effect_table

# Words that may precede a shade. Each mixes in this fraction of white (if positive) or black (if negative).
MODIFIERS = {"light": 0.22, "pale": 0.4, "dark": -0.35, "deep": -0.25, "medium": 0.0, "bright": 0.0}


def find_colour(text: str | None, dye: Dye) -> np.ndarray | None:
    """Return sRGB (3,) in [0, 1] for a shade of a dye or an opaque CSS colour, whose "#" is optional.

    One of the ``MODIFIERS`` may precede it. Without a text this is the default shade. Any other text gives None.
    """
    shades = {name.replace("_", ""): colour for name, colour in effect_table().shades[dye].items()}
    name = next(iter(shades)) if text is None else re.sub(r"[ _-](?=[a-z])", "", text.lower())
    for modifier, fraction in {"": 0.0, **MODIFIERS}.items():
        base = name.removeprefix(modifier)
        with suppress(ValueError):
            values = ImageColor.getrgb(f"#{base}" if re.fullmatch("[0-9a-f]{6}", base) else shades.get(base, base))
            if len(values) == 3 and max(values) <= 255:
                return (1 - abs(fraction)) * np.array(values) / 255 + max(fraction, 0)
    return None


def parse_colour(text: str | None, dye: Dye = "lipstick") -> np.ndarray:
    """Like :func:`find_colour`, but raise ConfigError for a text that isn't a colour."""
    if (colour := find_colour(text, dye)) is None:
        names = [*effect_table().shades[dye], *ImageColor.colormap]
        close = difflib.get_close_matches(str(text).lower(), names, n=1) or ["crimson"]
        hint = f"give a name or six hex digits, such as {dye}:{close[0]} or {dye}:#a01030"
        raise ConfigError("filter", f"{text!r} is not a colour for {dye}", hint)
    return colour
