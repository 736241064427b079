"""Retouches: changes on the face's mesh or its hair that need no generator, and the prompts that ask for them."""

import re
from dataclasses import dataclass
from typing import Literal

from tempcons.errors import check_number
from tempcons.settings.colours import Dye, find_colour, parse_colour

# In the order in which they are painted. Those up to "lipstick" lie under the generator's surfaces. What moves the face
# comes last, so that the colours move along.
RetouchKind = Literal[
    "scalp", "hair", "cover_grey", "wrinkles", "smooth", "tan", "eyes", "lipstick",
    "freckles", "blush", "eye_makeup", "brows", "closed_eyes", "lift", "chubby", "slim", "angry", "surprised", "sad",
]  # fmt: skip
DYES: tuple[Dye, ...] = "hair", "lipstick", "eyes"
PERSON = r"(?:person|man|woman|girl|boy|guy|face)"
SUBJECT = rf"(?:(?:an? |the )?{PERSON} (?:with|wearing) )?"
VERB = r"(?:(?:give (?:him|her|me|them)|add|put on|with|dyed?) )?"
# The group "colour" may be empty for the default shade.
DYE_PROMPTS: tuple[tuple[Dye, str], ...] = (
    ("hair", rf"{SUBJECT}{VERB}(?P<colour>.+?) hair"),
    ("hair", r"(?:make|dye|colou?r|turn) (?:his|her|my|their|the) hair (?P<colour>.+)"),
    ("hair", r"(?:an? )?(?P<colour>blonde?|brunette|ginger|red(?=head))(?:head)?(?: (?:person|man|woman))?"),
    ("lipstick", rf"{SUBJECT}{VERB}(?:(?P<colour>.+?) )?lipstick"),
    ("lipstick", rf"{SUBJECT}{VERB}(?P<colour>.+?) lips"),
    ("eyes", rf"{SUBJECT}{VERB}(?P<colour>.+?) eyes"),
)


@dataclass(frozen=True)
class Retouch:
    """One retouch, as in an edit's setting ``retouch``."""

    kind: RetouchKind
    strength: float = 1.0
    colour: str | None = None  # of hair, lipstick and eyes; None for the default shade

    def __post_init__(self) -> None:
        check_number("edit.retouch: strength", self.strength, 0, above=True)
        for dye in DYES:
            if self.kind == dye:
                parse_colour(self.colour, dye)


def _feature(pattern: str) -> str:
    """Return the pattern of "freckles", "add freckles" and "a man with freckles"."""
    return rf"{SUBJECT}{VERB}(?:an? )?(?:{pattern})"


def _quality(pattern: str) -> str:
    """Return the pattern of "sad", "make him look sad" and "a sad person"."""
    return rf"(?:make (?:him|her|me|them) )?(?:look )?(?:an? )?(?:{pattern})(?: {PERSON})?"


MAKEUP = r"make[ -]?up"
# What the generator hardly shows on a real person, or only along with other changes.
RETOUCH_PROMPTS: dict[str, tuple[Retouch, ...]] = {
    _feature(rf"(?:heavy|bold|full) {MAKEUP}"): (Retouch("eye_makeup", 1.3), Retouch("blush"), Retouch("lipstick")),
    _feature(MAKEUP): (Retouch("eye_makeup", 0.7), Retouch("blush", 0.6), Retouch("lipstick", 0.6, "rose")),
    _feature(rf"eye ?(?:shadow|liner|{MAKEUP})|smoke?y eyes"): (Retouch("eye_makeup"),),
    _feature(r"blush|rouge|(?:rosy|red|pink) cheeks"): (Retouch("blush"),),
    f"{_feature('freckles')}|{_quality('freckled')}": (Retouch("freckles"),),
    _feature(r"(?:thick|bushy|bold)(?:er)? (?:eye ?)?brows"): (Retouch("brows"),),
    f"{_feature('(?:closed|shut) eyes|eyes (?:closed|shut)')}|close (?:his|her|my|their|the) eyes": (
        Retouch("closed_eyes"),
    ),
    f"{_feature('(?:sun ?)?tan|tanned skin')}|{_quality('(?:sun ?)?tanned')}": (Retouch("tan"),),
    _feature(r"smooth(?:er)? skin"): (Retouch("smooth"),),
    _quality(r"sad|sadder|unhappy"): (Retouch("sad"),),
    f"{_quality('chubby|chubbier|fat|fatter|plump')}|{_feature('chubby cheeks')}": (Retouch("chubby"),),
    _quality(r"slim|slimmer|thin|thinner|skinny"): (Retouch("slim"),),
}


def retouches_for_prompt(text: str) -> tuple[Retouch, ...]:
    """Return the retouches that do all that a prompt asks for, such as "blond hair"; none for any other prompt."""
    plain = " ".join(text.lower().strip(" .!").split())
    for dye, pattern in DYE_PROMPTS:
        if (match := re.fullmatch(pattern, plain)) and find_colour(match["colour"], dye) is not None:
            return (Retouch(dye, colour=match["colour"]),)
    return next((retouches for pattern, retouches in RETOUCH_PROMPTS.items() if re.fullmatch(pattern, plain)), ())
