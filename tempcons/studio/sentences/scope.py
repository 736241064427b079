"""The part of the head that a text prompt is about, and may change.

- Facial hair, lips or brows: that region of the face's surface.
- Only a hairstyle or a hat: the head above the brows and around the face. ``bald`` also fills the uncovered background.
- Only the eyes: a band around them, which keeps the skin's tone.
- Only the mouth or the teeth: the face below the nose.
- Only the ears or earrings: the head around the face.
- Hair, ears, teeth or eyes, together with something else: the whole head.
- Anything else: the face's surface.

A measurement can't replace the words, because every prompt changes all of the generator's image by a similar amount.
"""

import re
from dataclasses import dataclass, replace

from tempcons.compositing.settings import SurfaceConfig, SurfaceRegion
from tempcons.studio.sentences.vocabulary import EMPTY


def _words(pattern: str) -> re.Pattern[str]:
    return re.compile(rf"\b(?:{pattern})\b", re.IGNORECASE)


# The parts of the head that a prompt may name.
HAIR = _words(
    r"(?<!facial )hair\w*|bald\w*|bangs|fringe|curl\w*|braid\w*|afro|\w*locks|locs|ponytail|wig"
    r"|blonde?|brunette|redhead|shaved head|hat|cap|beanie|hood|helmet|\w*scarf"
)
HAIR_QUALIFIER = _words(
    r"very|head|thin|thick|big|shaved|cut|dark|light|black|brown|red|gr[ae]y|white"
    r"|long|short|straight|wavy|curly|spiky|messy"
)
BALD = _words(r"bald|hairless|shaved head")
VIVID_HAIR = _words(r"(blue|green|purple|violet|pink|turquoise|rainbow)[ -](\w+ )?hair\w*")
OPENINGS = _words(r"\w*glasses|ears?|earrings?|eyes?(?! (shadow|make|liner))|wink\w*|teeth|tongue|open mouth|surprised")
SINGLE_PARTS = {
    "ears": _words(r"(\w+ ){0,2}ear(ring)?s?"),
    "mouth": _words(r"(\w+ ){0,2}(mouth|teeth|tongue)( open| out)?"),
    "eyes": _words(r"(\w+ ){0,2}(eyes?|wink|winking)( \w+)?"),
}
REGIONS: dict[SurfaceRegion, re.Pattern[str]] = {
    "moustache": _words(r"mo?ustache\w*"),
    "goatee": _words(r"goatee"),
    "beard": _words(r"beard\w*|stubble|unshaven|facial hair|o?clock shadow"),
    "lips": _words(r"lips?|lipstick"),
    "eyes": _words(r"(eye)?brows?|eye ?(shadow|liner|make-?up)|mascara|lashes"),
}
SKIN_TONE = _words(r"skin(ned)?|tan|tanned|sun(burn|tan)\w*|pale|complexion")


@dataclass(frozen=True)
class Scope:
    """What a prompt may change."""

    needs_replacement: bool  # a surface layer can't show the change
    only_part: str | None  # "hair" (or headwear), "eyes", "mouth" or "ears", if the prompt names nothing else
    region: SurfaceRegion
    changes_skin_tone: bool
    removes_hair: bool
    has_vivid_hair: bool  # the hair colour is so rare in photographs that the generator would tint the clothes

    def confine(self, config: SurfaceConfig) -> SurfaceConfig:
        """Confine a surface to the region, and keep the skin tone unless the prompt names it.

        The generator drifts towards its average face: without this, a moustache also changes a woman's jaw and skin.
        """
        region = self.region if config.region == "face" else config.region
        return replace(config, region=region, keep_tone=config.keep_tone or not self.changes_skin_tone)


def scope_of(prompt: str) -> Scope:
    """Return the scope of a prompt for the generator."""
    rest = re.findall(r"\w[\w']*", HAIR_QUALIFIER.sub(" ", HAIR.sub(" ", prompt.lower())))
    names_hair = bool(HAIR.search(prompt))
    is_hair_only = names_hair and EMPTY.issuperset(rest)
    part = next((part for part, pattern in SINGLE_PARTS.items() if pattern.fullmatch(prompt)), None)
    regions = [region for region, pattern in REGIONS.items() if pattern.search(prompt)]
    return Scope(
        needs_replacement=names_hair or bool(OPENINGS.search(prompt)),
        only_part="hair" if is_hair_only else part,
        region=regions[0] if len(regions) == 1 else "face",
        changes_skin_tone=bool(SKIN_TONE.search(prompt)),
        removes_hair=is_hair_only and bool(BALD.search(prompt)),
        has_vivid_hair=bool(VIVID_HAIR.search(prompt)),
    )
