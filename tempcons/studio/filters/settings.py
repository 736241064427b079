"""Settings of ``tempcons apply``: the subset of a run's settings that applies to filters, parsed without Hydra."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from tempcons.base.settings.argument import key_value_pairs
from tempcons.errors import ConfigError, check_number, near_names
from tempcons.faces.tracking.selection import PersonChoice
from tempcons.video.clip import ClipConfig
from tempcons.video.output import RenderConfig
from tempcons.video.span import Span

MAX_STRENGTH = 3.0


def _parse_flag(text: str) -> bool:
    if text.lower() not in ("true", "false"):
        raise ValueError
    return text.lower() == "true"


def parse_frame(text: str) -> int | str:
    """Return a frame id as a number, and a time as its text."""
    return int(text) if text.isdecimal() else text


def _parse_box(text: str) -> list[float]:
    left, top, right, bottom = map(float, text.strip("[]").split(","))
    return [left, top, right, bottom]


FLAG = (_parse_flag, "true or false")
TIME = (str, "a time such as 2s or 1:05")
FRAME = (parse_frame, "a frame id or a time")
# For each setting: its parser, and a description of the expected value.
SETTINGS: dict[str, tuple[Callable[[str], Any], str]] = {
    "edit.strength": (float, f"a number above 0, up to {MAX_STRENGTH:g}"),
    "edit.from": TIME,
    "edit.to": TIME,
    "edit.fade": TIME,
    "align.face": (str, "auto, largest, all, or a number from 0"),
    "align.face_box": (_parse_box, "[left,top,right,bottom]"),
    "clip.start": FRAME,
    "clip.end": FRAME,
    "clip.num_frames": (int, "a whole number"),
    "clip.fps": (float, "a number; a folder of images is then one clip"),
    "render.label": FLAG,
    "render.layer": FLAG,
    "render.lossless": FLAG,
    "render.crf": (int, "0 (best) to 51"),
    "render.keep_depth": FLAG,
    "render.keep_location": FLAG,
    "output.root": (str, "a folder"),
}
SHORT_NAMES = {name.removeprefix("edit."): name for name in SETTINGS if name.startswith("edit.")}


@dataclass(frozen=True)
class ApplySettings:
    """How a filter is applied; the defaults are those of ``conf/config.yaml``."""

    strength: float = 1.0
    span: Span = field(default_factory=Span)
    person: PersonChoice = field(default_factory=PersonChoice)
    clip: ClipConfig = field(default_factory=lambda: ClipConfig("any"))  # the path is replaced for each clip
    render: RenderConfig = field(default_factory=lambda: RenderConfig(label=False, lossless=False, crf=16))
    root: Path = Path("outputs")

    def __post_init__(self) -> None:
        check_number("strength", self.strength, 0, above=True)
        if self.strength > MAX_STRENGTH:
            raise ConfigError("config", f"strength = {self.strength:g}", f"use {MAX_STRENGTH:g} at most")


def parse_settings(arguments: Iterable[str]) -> ApplySettings:
    """Parse NAME=VALUE arguments, which are named as in a run; the prefix "edit." is optional.

    Raises:
        ConfigError: an unknown name or a wrong value.
    """
    groups: dict[str, dict[str, Any]] = {name.partition(".")[0]: {} for name in SETTINGS}
    for raw_name, text in key_value_pairs(arguments):
        if (name := SHORT_NAMES.get(raw_name, raw_name)) not in SETTINGS:
            finding = f"a filter has no setting {raw_name!r}"
            raise ConfigError("config", finding, near_names(raw_name, [*SETTINGS, *SHORT_NAMES]))
        parse, expected = SETTINGS[name]
        group, key = name.split(".")
        try:
            if text != "null":
                groups[group][key] = parse(text)
        except ValueError as error:
            raise ConfigError("config", f"{raw_name} = {text}", f"give {expected}") from error
    defaults = ApplySettings()
    edit = groups["edit"]
    align = groups["align"]
    return ApplySettings(
        edit.get("strength", defaults.strength),
        Span.parse(edit),
        PersonChoice(align.get("face", defaults.person.face), align.get("face_box")),
        replace(defaults.clip, **groups["clip"]),
        replace(defaults.render, **groups["render"]),
        Path(groups["output"].get("root", defaults.root)).expanduser(),
    )
