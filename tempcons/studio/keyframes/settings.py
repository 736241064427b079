"""Settings of ``tempcons frame`` and ``tempcons paint``: those of ``apply``, plus the choice of frames."""

from collections.abc import Collection, Iterable
from dataclasses import dataclass

from tempcons.base.settings.argument import key_value_pairs
from tempcons.errors import ConfigError, near_names
from tempcons.tools.filters.settings import SETTINGS, SHORT_NAMES, ApplySettings, parse_frame, parse_settings

FOLDER = "painted"  # the subfolder of ``output.root`` that gets the results
PAINT_SETTINGS = {
    "frame": "frame ids or times, such as 12,4.5s",
    "poses": "true also writes frames with the head turned to either side",
    "restyled": "true uses the whole picture, false only the edits of the person; auto chooses",
}
RESTYLED = {"auto": None, "true": True, "false": False}
EXPECTED = PAINT_SETTINGS | {name: expected for name, (_, expected) in SETTINGS.items()}
FRAME_SETTINGS = [name for name in EXPECTED if not name.startswith(("edit.", "render.", "restyled"))]
PAINT_COMMAND_SETTINGS = [name for name in EXPECTED if name != "poses"]


@dataclass(frozen=True)
class PaintSettings:
    """The settings of either command."""

    apply: ApplySettings
    frames: tuple[int | str, ...] = ()  # the chosen frames, as ids or times
    poses: bool = False
    restyled: bool | None = None  # None detects from the pictures whether they are restyled


def parse_paint_settings(arguments: Iterable[str], known: Collection[str]) -> PaintSettings:
    """Parse NAME=VALUE arguments, whose names must be in ``known``.

    Raises:
        ConfigError: an unknown name or a wrong value.
    """
    values = {}
    apply_arguments = []
    for name, text in key_value_pairs(arguments):
        if SHORT_NAMES.get(name, name) not in known:
            raise ConfigError("config", f"this command has no setting {name!r}", near_names(name, known))
        if name in PAINT_SETTINGS:
            values[name] = text
        else:
            apply_arguments.append(f"{name}={text}")
    items = [item.strip() for item in values["frame"].strip("[]").split(",")] if "frame" in values else []
    if not all(items):
        raise ConfigError("config", f"frame = {values['frame']}", f"give {PAINT_SETTINGS['frame']}")
    if (poses := values.get("poses", "false").lower()) not in ("true", "false"):
        raise ConfigError("config", f"poses = {values['poses']}", "use true or false")
    if (restyled := values.get("restyled", "auto").lower()) not in RESTYLED:
        raise ConfigError("config", f"restyled = {values['restyled']}", "use auto, true or false")
    if items and poses == "true":
        raise ConfigError("config", "frame and poses both choose frames", "give one of them")
    frames = tuple(map(parse_frame, items))
    return PaintSettings(parse_settings(apply_arguments), frames, poses == "true", RESTYLED[restyled])
