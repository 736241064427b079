"""The arguments of ``tempcons steady``: its videos, and settings that are named as those of a run."""

import os
import re
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from tempcons.base.settings.argument import key_value_pairs
from tempcons.errors import ConfigError
from tempcons.tools.settings import VIDEO_SETTINGS, Table, VideoOptions, parse_groups

DEFAULT_CACHE = ".cache/tempcons"  # as in conf/config.yaml
SETTINGS: Table = {
    "strength": (float, "a number above 0, up to 1"),
    "output.cache": (str, "a folder"),
    **VIDEO_SETTINGS,
}


@dataclass(frozen=True, kw_only=True)
class SteadySettings(VideoOptions):
    """How the flicker is removed, and where the results go."""

    strength: float  # a value in (0, 1]; a lower strength stays closer to the edit
    cache: Path


def is_setting(argument: object) -> bool:
    """Whether an argument is ``NAME=VALUE``, and not a video. A file may have such a name too."""
    return isinstance(argument, str) and bool(re.match(r"[\w.+]+=", argument)) and not os.path.lexists(argument)


def parse_steady_settings(arguments: Iterable[str]) -> SteadySettings:
    """Parse ``NAME=VALUE`` arguments.

    Raises:
        ConfigError: an unknown name or a wrong value.
    """
    groups = parse_groups(
        ((name, _unquoted(text)) for name, text in key_value_pairs(arguments)), SETTINGS, "steady", {}
    )
    strength = groups[""].get("strength", 1.0)
    if not 0 < strength <= 1:
        raise ConfigError("config", f"strength = {strength:g}", "use a number above 0, up to 1")
    cache = Path(groups["output"].get("cache", DEFAULT_CACHE)).expanduser()
    return SteadySettings(strength=strength, cache=cache).with_groups(groups)


def _unquoted(text: str) -> str:
    """Remove the quotes that a path may have, as it would for Hydra."""
    is_quoted = len(text) > 1 and text[0] == text[-1] and text[0] in "'\""
    return text[1:-1].replace(f"\\{text[0]}", text[0]) if is_quoted else text
