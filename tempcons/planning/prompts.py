"""The part of the head that a text prompt is about.

A measurement can't replace these lists, because every prompt changes all of the generator's image by a similar amount.
"""

import re
from dataclasses import replace

from tempcons.settings.surface import SurfaceConfig, SurfaceRegion


def _words(pattern: str) -> re.Pattern[str]:
    return re.compile(rf"\b({pattern})\b", re.IGNORECASE)


HAIR = (
    r"(?<!facial )hair\w*|bald\w*|bangs|fringe|curl\w*|braid\w*|afro|\w*locks|locs|ponytail|wig"
    r"|blonde?|brunette|redhead|shaved head"
)
HEADWEAR = r"hat|cap|beanie|hood|helmet|\w*scarf"
OPENINGS = r"\w*glasses|ears?|earrings?|eyes?(?! (shadow|make|liner))|wink\w*|teeth|tongue|open mouth|surprised"
NEEDS_REPLACEMENT = _words(f"{HAIR}|{HEADWEAR}|{OPENINGS}")  # what a surface can't show
EYES_ONLY = re.compile(r"(\w+ ){0,2}(eyes?|wink|winking)( \w+)?", re.IGNORECASE)
MOUTH_ONLY = re.compile(r"(\w+ ){0,2}(mouth|teeth|tongue)( open| out)?", re.IGNORECASE)
EARS_ONLY = re.compile(r"(\w+ ){0,2}ear(ring)?s?", re.IGNORECASE)
BALD = _words(r"bald|hairless|shaved head")
# Words of a prompt about hair that say nothing about the face.
HAIR_QUALIFIERS = _words(
    r"an?|the|with|wearing|and|very|person|man|woman|head|long|short|straight|wavy|spiky|messy|thick|thin|shaved|cut"
    r"|dark|light|black|brown|red|gr[ae]y|white"
)
REGIONS: dict[SurfaceRegion, re.Pattern[str]] = {
    "moustache": _words(r"mo?ustache\w*"),
    "goatee": _words(r"goatee"),
    "beard": _words(r"beard\w*|stubble|facial hair"),
    "lips": _words(r"lips?|lipstick"),
    "eyes": _words(r"(eye)?brows?|eye ?(shadow|liner|make-?up)|mascara|lashes"),
}
SKIN_TONE = _words(r"skin(ned)?|tan|tanned|sun(burn|tan)\w*|pale|complexion")


def is_about_hair_only(text: str) -> bool:
    """Return whether a prompt names hair or headwear, and nothing that could concern the face."""
    remainder, count = _words(f"{HAIR}|{HEADWEAR}").subn("", text)
    return count > 0 and not re.search(r"\w", HAIR_QUALIFIERS.sub("", remainder))


def surface_for_prompt(text: str, config: SurfaceConfig) -> SurfaceConfig:
    """Confine a surface to the one region that a prompt names, and keep the skin tone unless it names that.

    The generator drifts towards its average face: without this, a moustache also changes a woman's jaw and skin.
    """
    named = [region for region, pattern in REGIONS.items() if pattern.search(text)]
    region = named[0] if len(named) == 1 and config.region == "face" else config.region
    return replace(config, region=region, keep_tone=config.keep_tone or not SKIN_TONE.search(text))
