"""Retouches: changes on the face's mesh or its hair that need no generator, and the prompts that ask for one."""

import re
from dataclasses import dataclass
from typing import Literal

from tempcons.errors import check_number
from tempcons.settings.colours import Dye, find_colour, parse_colour

DYES: tuple[Dye, ...] = "hair", "lipstick"
SUBJECT = r"(?:(?:an? |the )?(?:person|man|woman|girl|boy|guy|face) (?:with|wearing) )?"
VERB = r"(?:(?:give (?:him|her|me|them)|add|put on|with|dyed?) )?"
# The group "colour" may be empty for the default shade.
DYE_PROMPTS: tuple[tuple[Dye, str], ...] = (
    ("hair", rf"{SUBJECT}{VERB}(?P<colour>.+?) hair"),
    ("hair", r"(?:make|dye|colou?r|turn) (?:his|her|my|their|the) hair (?P<colour>.+)"),
    ("hair", r"(?:an? )?(?P<colour>blonde?|brunette|ginger|red(?=head))(?:head)?(?: (?:person|man|woman))?"),
    ("lipstick", rf"{SUBJECT}{VERB}(?:(?P<colour>.+?) )?lipstick"),
    ("lipstick", rf"{SUBJECT}{VERB}(?P<colour>.+?) lips"),
)


@dataclass(frozen=True)
class Retouch:
    """One retouch, as in an edit's setting ``retouch``."""

    kind: Literal["hair", "lipstick", "smooth", "angry", "surprised", "scalp"]
    strength: float = 1.0
    colour: str | None = None  # of hair and lipstick; None for the default shade

    def __post_init__(self) -> None:
        check_number("edit.retouch: strength", self.strength, 0, above=True)
        for dye in DYES:
            if self.kind == dye:
                parse_colour(self.colour, dye)


def retouch_for_prompt(text: str) -> Retouch | None:
    """Return the retouch for a prompt that asks only for a colour of hair or lips, such as "blond hair"."""
    plain = " ".join(text.lower().strip(" .!").split())
    for dye, pattern in DYE_PROMPTS:
        if (match := re.fullmatch(pattern, plain)) and find_colour(match["colour"], dye) is not None:
            return Retouch(dye, colour=match["colour"])
    return None
