"""The words that the parser knows. The phrases of effects, and the shades, are in the table of effects."""

import re
from typing import NamedTuple

from tempcons.settings.effects import Dye
from tempcons.settings.surface import SurfaceRegion


def words(pattern: str) -> re.Pattern[str]:
    """Compile a pattern that matches whole words."""
    return re.compile(rf"\b(?:{pattern})\b", re.IGNORECASE)


class Synonyms(NamedTuple):
    """What a phrase that matches ``pattern`` asks for."""

    pattern: str
    edit: str  # empty: a run takes the phrase as a prompt
    opposite: str = ""  # the edit for its negation; empty: the same one, reversed
    filter: str = ""  # the ready-made filter that shows it

    @property
    def is_worn(self) -> bool:
        """Whether it is a thing that can be taken off, as opposed to a quality of the face."""
        return self.opposite.endswith("_off")


SYNONYMS = (
    Synonyms("(eye ?|reading )?glasses|spectacles|specs|eyewear", "eyeglasses", "glasses_off", "glasses"),
    Synonyms("sun ?glasses|shades", "sunglasses", "glasses_off", "sunglasses"),
    *(Synonyms(f"{rim} (eye)?glasses", "", "glasses_off", f"{rim}_glasses") for rim in ("round", "square", "narrow")),
    Synonyms("(full )?beards?|bearded|facial hair", "beard", "beard_off", "beard"),
    Synonyms("goatee", "", "beard_off", "goatee"),
    Synonyms("mo?ustache", "", "beard_off", "moustache"),
    Synonyms("stubble|unshaven|(5|five) o'? ?clock shadow", "", "beard_off", "stubble"),
    Synonyms("(clean )?shave[dn]?|beardless", "beard_off", "beard"),
    Synonyms("smiles?|smiling|grin|grinning|happy|happier", "smile", filter="smile"),
    Synonyms("angry|angrier|anger|mad", "angry"),
    Synonyms("surprised?|shocked|astonished", "surprised"),
    Synonyms("old|older|aged?|age?ing|elderly", "older", "younger", "older"),
    Synonyms("young|younger|youthful|de ?age|rejuvenate", "younger", "older"),
    Synonyms("feminine|female", "feminine", "masculine"),
    Synonyms("masculine|male|manly", "masculine", "feminine"),
    Synonyms("(pixar|cartoon)( style)?", "nada_pixar"),
    Synonyms("(pencil )?sketch", "nada_sketch"),
    Synonyms("(disney )?princess", "nada_disney_princess"),
    Synonyms("elf|elven", "nada_elf"),
    Synonyms("zombie", "nada_zombie"),
)
# They apply if nothing else does: any glasses or beard can be taken off.
GENERAL_SYNONYMS = (
    Synonyms(r".+ (sun|eye)?glasses", "", "glasses_off"),
    Synonyms(r".+ (beard|mo?ustache|goatee|stubble)", "", "beard_off"),
)
# The group "colour" may be missing, for the default shade.
DYE_PHRASES: tuple[tuple[Dye, str], ...] = (
    ("hair", r"(dyed? )?(?P<colour>.+) hair(ed)?"),
    ("hair", r"((dye|colou?r|turn) )?hair (?P<colour>.+)"),
    ("hair", r"(?P<colour>(\w+ )?blonde?|brunette|ginger|red(?=head))(head)?"),
    ("lipstick", r"((?P<colour>.+) )?lipstick"),
    ("lipstick", r"(?P<colour>.+) lips"),
    ("eyes", r"(?P<colour>.+) eye[sd]"),
)
# What no layer can show, as the last word of a phrase, and why.
IMPOSSIBLE = {
    r"(mohawk|mohican|ponytail|pigtails|horns|antlers)( hair\w*)?": "no edit reaches that far beyond the head",
    r"tattoos?|face paint": "the generator renders no drawings on the skin, but tempcons paint does",
    r"background|clothes|shirt|suit|dress|jacket|tie": "only the head is edited",
}

CONJUNCTION = re.compile(r"(\s*[,;&+]\s*(?:(?:and|but) )?| (?:and|but|or|nor) |(?<!not) (?=(?:with|without|wearing) ))")
REMOVAL = words(
    r"(remov(e|ed|al|ing)|delete|erase|get rid of|lose|(tak|shav)(e|ing) (off|away|out)"
    r"|shav(e|ing)(?= \w)|off$|gone$)(?!['-])"
)
NEGATION = words(r"(no longer|no more|no|not|never|without|stop|don'?t|neither)(?!['-])")
KEEP = words(r"keep|keeping|leave|preserve")
ACTION = words(r"add|adding|put|give|make(?![ -]up)|dye|change|changing|touch|shave|shaving")  # negated, they keep
LESS, MORE = words("less|fewer"), words("more")
# Factors on the strength. Sizes count only before a known phrase: "a big nose" is a prompt.
WEAKER, STRONGER = 0.5, 1.5
DEGREES = {
    words(r"slightly|somewhat|(a )?(little )?bit|a little(?! (boy|girl))"): WEAKER,
    words("very|much|a lot|lots"): STRONGER,
}
SIZES = {
    words("slight|subtle|faint|light|thin|sparse|small"): WEAKER,
    words("big|bigger|broad|bushy|thick|thicker|dense|heavy|strong|deep"): STRONGER,
}
YEARS = re.compile(r"(?P<years>[1-9]\d?) years? (?P<phrase>older|younger)")
YEARS_PER_STRENGTH = 30
# Words that add nothing to a request.
FILLER = words(
    r"please|can|you|i|want|add|put|on|give|make(?![ -]up)|take|do|look|be|is|wears?|wearing|has|have|with|so|too|any"
    r"|a|an|the|some|pair|of|from|my|his|her|their|him|me|them|it"
)
SUBJECT = words(r"(person|man|woman|guy|girl|boy|face(?! \w))('s)?")
# After "remove the glasses and", these are removed too; "a beard" and "smile" are added.
SAME_VERB = re.compile(r"(the|my|his|her|their) .+|\w*glasses|beard|mo?ustache|hat")
# Like a colour, these belong to the next noun: "long, blond hair".
ADJECTIVE = words("long|short|straight|wavy|curly|spiky|messy|thick|big|dark|light")

# The parts of the head that a prompt may name.
HAIR = words(
    r"(?<!facial )hair\w*|bald\w*|bangs|fringe|curl\w*|braid\w*|afro|\w*locks|locs|ponytail|wig"
    r"|blonde?|brunette|redhead|shaved head|hat|cap|beanie|hood|helmet|\w*scarf"
)
HAIR_QUALIFIER = words(r"and|very|head|thin|shaved|cut|black|brown|red|gr[ae]y|white")
BALD = words(r"bald|hairless|shaved head")
VIVID_HAIR = words(r"(blue|green|purple|violet|pink|turquoise|rainbow)[ -](\w+ )?hair\w*")
OPENINGS = words(r"\w*glasses|ears?|earrings?|eyes?(?! (shadow|make|liner))|wink\w*|teeth|tongue|open mouth|surprised")
SINGLE_PARTS = {
    "ears": words(r"(\w+ ){0,2}ear(ring)?s?"),
    "mouth": words(r"(\w+ ){0,2}(mouth|teeth|tongue)( open| out)?"),
    "eyes": words(r"(\w+ ){0,2}(eyes?|wink|winking)( \w+)?"),
}
REGIONS: dict[SurfaceRegion, re.Pattern[str]] = {
    "moustache": words(r"mo?ustache\w*"),
    "goatee": words(r"goatee"),
    "beard": words(r"beard\w*|stubble|unshaven|facial hair|o?clock shadow"),
    "lips": words(r"lips?|lipstick"),
    "eyes": words(r"(eye)?brows?|eye ?(shadow|liner|make-?up)|mascara|lashes"),
}
SKIN_TONE = words(r"skin(ned)?|tan|tanned|sun(burn|tan)\w*|pale|complexion")


def without(text: str, *patterns: re.Pattern[str]) -> str:
    """Remove the matches of each pattern from a text."""
    for pattern in patterns:
        text = " ".join(pattern.sub(" ", text).split())
    return text
