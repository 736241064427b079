"""Settings of ``tempcons frame`` and ``tempcons paint``: those of ``apply``, and which frames are meant."""

from collections.abc import Collection, Iterable
from dataclasses import dataclass

from tempcons.errors import ConfigError, near_names
from tempcons.filters.settings import SETTINGS, SHORT, ApplySettings, parse_settings

FOLDER = "painted"  # in ``output.root``
OWN = {"frame": "frame ids or times, such as 12,4.5s", "poses": "true: also the head turned to either side"}
EXPECTED = OWN | {name: expected for name, (_, expected) in SETTINGS.items()}
OF_FRAME = [name for name in EXPECTED if not name.startswith(("edit.", "render."))]
OF_PAINT = [name for name in EXPECTED if name != "poses"]


@dataclass(frozen=True)
class PaintSettings:
    """What either command is told."""

    apply: ApplySettings
    frames: tuple[int | str, ...] = ()  # ids or times
    poses: bool = False


def parse_paint_settings(arguments: Iterable[str], known: Collection[str]) -> PaintSettings:
    """Settings from NAME=VALUE, whose names are among the ``known``.

    Raises:
        ConfigError: an unknown name or a wrong value.
    """
    own, others = {}, []
    for argument in arguments:
        name, _, text = argument.partition("=")
        if SHORT.get(name, name) not in known:
            raise ConfigError("config", f"this command has no setting {name!r}", near_names(name, known))
        if name in OWN:
            own[name] = text
        else:
            others.append(argument)
    places = [place.strip() for place in own["frame"].strip("[]").split(",")] if "frame" in own else []
    if not all(places):
        raise ConfigError("config", f"frame = {own['frame']}", f"{OWN['frame']} expected")
    if (poses := own.get("poses", "false").lower()) not in ("true", "false"):
        raise ConfigError("config", f"poses = {own['poses']}", "true or false expected")
    if places and poses == "true":
        raise ConfigError("config", "frame and poses both choose frames", "give one of them")
    frames = tuple(int(place) if place.isdecimal() else place for place in places)
    return PaintSettings(parse_settings(others), frames, poses == "true")
