"""Settings of ``tempcons apply``: those of a run that mean something here, read without Hydra."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from tempcons.errors import ConfigError, check_number, near_names
from tempcons.faces.following import PersonChoice
from tempcons.results import Span
from tempcons.video.clip import ClipConfig
from tempcons.video.output import RenderConfig

MAX_STRENGTH = 3.0


def _flag(text: str) -> bool:
    if text.lower() not in ("true", "false"):
        raise ValueError
    return text.lower() == "true"


def _place(text: str) -> int | str:
    return int(text) if text.isdecimal() else text


def _box(text: str) -> list[float]:
    left, top, right, bottom = map(float, text.strip("[]").split(","))
    return [left, top, right, bottom]


FLAG, TIME, PLACE = (_flag, "true or false"), (str, "a time such as 2s or 1:05"), (_place, "a frame id or a time")
# Name -> how its value is read, and what is expected.
SETTINGS: dict[str, tuple[Callable[[str], Any], str]] = {
    "edit.strength": (float, f"a number above 0, up to {MAX_STRENGTH:g}"),
    "edit.from": TIME,
    "edit.to": TIME,
    "edit.fade": TIME,
    "align.face": (str, "auto, largest, all, or a number from 0"),
    "align.face_box": (_box, "[left,top,right,bottom]"),
    "clip.start": PLACE,
    "clip.end": PLACE,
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
SHORT = {name.removeprefix("edit."): name for name in SETTINGS if name.startswith("edit.")}


@dataclass(frozen=True)
class ApplySettings:
    """How a filter is applied; the defaults are those of ``conf/config.yaml``."""

    strength: float = 1.0
    span: Span = field(default_factory=Span)
    person: PersonChoice = field(default_factory=PersonChoice)
    clip: ClipConfig = field(default_factory=lambda: ClipConfig("any"))  # its path is each clip's
    render: RenderConfig = field(default_factory=lambda: RenderConfig(label=False, lossless=False, crf=16))
    root: Path = Path("outputs")

    def __post_init__(self) -> None:
        check_number("strength", self.strength, 0, above=True)
        if self.strength > MAX_STRENGTH:
            raise ConfigError("config", f"strength = {self.strength:g}", f"{MAX_STRENGTH:g} at most")


def parse_settings(arguments: Iterable[str]) -> ApplySettings:
    """Settings from NAME=VALUE, named as in a run; "edit." may be left out.

    Raises:
        ConfigError: an unknown name or a wrong value.
    """
    groups: dict[str, dict[str, Any]] = {name.partition(".")[0]: {} for name in SETTINGS}
    for argument in arguments:
        given, _, text = argument.partition("=")
        if (name := SHORT.get(given, given)) not in SETTINGS:
            raise ConfigError("config", f"a filter has no setting {given!r}", near_names(given, [*SETTINGS, *SHORT]))
        (read, expected), (group, key) = SETTINGS[name], name.split(".")
        try:
            if text != "null":
                groups[group][key] = read(text)
        except ValueError as error:
            raise ConfigError("config", f"{given} = {text}", f"{expected} expected") from error
    usual, edit, align = ApplySettings(), groups["edit"], groups["align"]
    return ApplySettings(
        edit.get("strength", usual.strength),
        Span.parse(edit),
        PersonChoice(align.get("face", usual.person.face), align.get("face_box")),
        replace(usual.clip, **groups["clip"]),
        replace(usual.render, **groups["render"]),
        Path(groups["output"].get("root", usual.root)).expanduser(),
    )
