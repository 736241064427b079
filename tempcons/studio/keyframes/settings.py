"""Settings of ``tempcons frame`` and ``tempcons paint``: those of ``apply``, plus the choice of frames."""

from collections.abc import Collection, Iterable
from dataclasses import dataclass

from tempcons.base.settings.argument import key_value_pairs
from tempcons.errors import ConfigError
from tempcons.studio.filters.settings import SETTINGS, SHORT_NAMES, ApplySettings, settings_from
from tempcons.tools.settings import Table, parse_flag, parse_frame, parse_groups

FOLDER = "painted"  # the subfolder of ``output.root`` that gets the results
RESTYLED = {"auto": None, "true": True, "false": False}


def _parse_frames(text: str) -> tuple[int | str, ...]:
    if not all(items := [item.strip() for item in text.strip("[]").split(",")]):
        raise ValueError
    return tuple(map(parse_frame, items))


PAINT_SETTINGS: Table = {
    "frame": (_parse_frames, "frame ids or times, such as 12,4.5s"),
    "poses": (parse_flag, "true or false; true also writes frames with the head turned to either side"),
    "restyled": (
        lambda text: RESTYLED[text.lower()],
        "auto, true or false; true uses the whole picture",
    ),
}
EXPECTED = {name: expected for name, (_, expected) in (PAINT_SETTINGS | SETTINGS).items()}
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
    pairs = key_value_pairs(arguments)
    table = {name: entry for name, entry in (PAINT_SETTINGS | SETTINGS).items() if name in known}
    groups = parse_groups(
        pairs, table, "this command", {short: name for short, name in SHORT_NAMES.items() if name in known}
    )
    own = groups[""]
    if own.get("frame") and own.get("poses"):
        raise ConfigError("config", "frame and poses both choose frames", "give one of them")
    return PaintSettings(settings_from(groups), own.get("frame", ()), own.get("poses", False), own.get("restyled"))
