"""Settings of ``tempcons apply``: the subset of a run's settings that applies to filters, parsed without Hydra."""

from collections.abc import Iterable
from dataclasses import dataclass, field

from tempcons.base.settings.argument import key_value_pairs
from tempcons.errors import ConfigError, check_number
from tempcons.faces.tracking.selection import PersonChoice
from tempcons.studio.effects.retouch import MAX_STRENGTH
from tempcons.tools.settings import VIDEO_SETTINGS, Groups, Table, VideoOptions, parse_groups
from tempcons.video.span import Span


def _parse_box(text: str) -> list[float]:
    left, top, right, bottom = map(float, text.strip("[]").split(","))
    return [left, top, right, bottom]


TIME = (str, "a time such as 2s or 1:05")
SETTINGS: Table = {
    "edit.strength": (float, f"a number above 0, up to {MAX_STRENGTH:g}"),
    "edit.from": TIME,
    "edit.to": TIME,
    "edit.fade": TIME,
    "align.face": (str, "auto, largest, all, or a number from 0"),
    "align.face_box": (_parse_box, "[left,top,right,bottom]"),
    **VIDEO_SETTINGS,
}
SHORT_NAMES = {name.removeprefix("edit."): name for name in SETTINGS if name.startswith("edit.")}


@dataclass(frozen=True, kw_only=True)
class ApplySettings(VideoOptions):
    """How a filter is applied; the defaults are those of ``conf/config.yaml``."""

    strength: float = 1.0
    span: Span = field(default_factory=Span)
    person: PersonChoice = field(default_factory=PersonChoice)

    def __post_init__(self) -> None:
        check_number("strength", self.strength, 0, above=True)
        if self.strength > MAX_STRENGTH:
            raise ConfigError("config", f"strength = {self.strength:g}", f"use {MAX_STRENGTH:g} at most")


def parse_settings(arguments: Iterable[str]) -> ApplySettings:
    """Parse NAME=VALUE arguments, which are named as in a run; the prefix "edit." is optional.

    Raises:
        ConfigError: an unknown name or a wrong value.
    """
    return settings_from(parse_groups(key_value_pairs(arguments), SETTINGS, "a filter", SHORT_NAMES))


def settings_from(groups: Groups) -> ApplySettings:
    """Build the settings from parsed values."""
    edit = groups["edit"]
    person = PersonChoice(groups["align"].get("face", PersonChoice.face), groups["align"].get("face_box"))
    return ApplySettings(strength=edit.get("strength", 1.0), span=Span.parse(edit), person=person).with_groups(groups)
