"""The settings that choose a clip's frames and write its video, for commands that start without Hydra."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any, Self

from tempcons.errors import ConfigError, near_names
from tempcons.video.clip import ClipConfig
from tempcons.video.output import RenderConfig

Table = dict[str, tuple[Callable[[str], Any], str]]  # for each setting, its parser and what that expects
Groups = dict[str, dict[str, Any]]


def parse_flag(text: str) -> bool:
    if text.lower() not in ("true", "false"):
        raise ValueError
    return text.lower() == "true"


def parse_frame(text: str) -> int | str:
    """Return a frame id as a number, and a time as its text."""
    return int(text) if text.isdecimal() else text


FLAG = (parse_flag, "true or false")
VIDEO_SETTINGS: Table = {
    "clip.start": (parse_frame, "a frame id or a time"),
    "clip.end": (parse_frame, "a frame id or a time"),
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


@dataclass(frozen=True, kw_only=True)
class VideoOptions:
    """The values of ``VIDEO_SETTINGS``. The defaults are those of ``conf/config.yaml``."""

    clip: ClipConfig = field(default_factory=lambda: ClipConfig("any"))  # the path is replaced for each clip
    render: RenderConfig = field(default_factory=lambda: RenderConfig(label=False, lossless=False, crf=16))
    root: Path = Path("outputs")

    def with_groups(self, groups: Groups) -> Self:
        """Return the options with the values that :func:`parse_groups` has read."""
        root = Path(groups["output"].get("root", self.root)).expanduser()
        clip = replace(self.clip, **groups["clip"])
        return replace(self, clip=clip, render=replace(self.render, **groups["render"]), root=root)


def parse_groups(pairs: Iterable[tuple[str, str]], table: Table, owner: str, short: Mapping[str, str]) -> Groups:
    """Parse names and values, and sort them by what precedes the dot, or else under "". ``short`` has further names.

    Raises:
        ConfigError: an unknown name or a wrong value.
    """
    groups: Groups = defaultdict(dict)
    for typed, text in pairs:
        if (name := short.get(typed, typed)) not in table:
            raise ConfigError("config", f"{owner} has no setting {typed!r}", near_names(typed, [*table, *short]))
        parse, expected = table[name]
        group, _, key = name.rpartition(".")
        try:
            if text != "null":
                groups[group][key] = parse(text)
        except (ValueError, KeyError) as error:
            raise ConfigError("config", f"{typed} = {text}", f"give {expected}") from error
    return groups
