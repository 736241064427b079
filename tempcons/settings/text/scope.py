"""The part of the head that a text prompt is about.

A measurement can't replace the words, because every prompt changes all of the generator's image by a similar amount.
"""

import re
from dataclasses import dataclass, replace

from tempcons.settings.surface import SurfaceConfig, SurfaceRegion
from tempcons.settings.text import vocabulary as known


@dataclass(frozen=True)
class Scope:
    """What a prompt may change."""

    needs_replacement: bool  # a surface can't show it
    only_part: str | None  # "hair" (or headwear), "eyes", "mouth" or "ears", if it names nothing else
    region: SurfaceRegion
    changes_skin_tone: bool
    removes_hair: bool
    has_vivid_hair: bool  # too rare in photographs: the generator would colour the clothes instead

    def confine(self, config: SurfaceConfig) -> SurfaceConfig:
        """Confine a surface to the region, and keep the skin tone unless the prompt names it.

        The generator drifts towards its average face: without this, a moustache also changes a woman's jaw and skin.
        """
        region = self.region if config.region == "face" else config.region
        return replace(config, region=region, keep_tone=config.keep_tone or not self.changes_skin_tone)


def scope_of(prompt: str) -> Scope:
    """Return the scope of a prompt for the generator."""
    rest = known.without(prompt, known.HAIR, known.HAIR_QUALIFIER, known.ADJECTIVE, known.FILLER, known.SUBJECT)
    names_hair = bool(known.HAIR.search(prompt))
    is_hair_only = names_hair and not re.search(r"\w", rest)
    part = next((part for part, pattern in known.SINGLE_PARTS.items() if pattern.fullmatch(prompt)), None)
    regions = [region for region, pattern in known.REGIONS.items() if pattern.search(prompt)]
    return Scope(
        needs_replacement=names_hair or bool(known.OPENINGS.search(prompt)),
        only_part="hair" if is_hair_only else part,
        region=regions[0] if len(regions) == 1 else "face",
        changes_skin_tone=bool(known.SKIN_TONE.search(prompt)),
        removes_hair=is_hair_only and bool(known.BALD.search(prompt)),
        has_vivid_hair=bool(known.VIVID_HAIR.search(prompt)),
    )
