"""The arguments of ``tempcons steady``: its videos, and settings that are named as those of ``apply``."""

import os
import re
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from tempcons.base.settings.argument import key_value_pairs
from tempcons.errors import ConfigError, near_names
from tempcons.tools.filters.settings import SETTINGS, parse_settings
from tempcons.video.clip import ClipConfig
from tempcons.video.output import RenderConfig

DEFAULT_CACHE = ".cache/tempcons"  # as in conf/config.yaml
NAMES = ["strength", "output.cache", *(name for name in SETTINGS if name.startswith(("clip.", "render.", "output.")))]


@dataclass(frozen=True)
class SteadySettings:
    """How the flicker is removed, and where the results go."""

    strength: float  # a value in (0, 1]; a lower strength stays closer to the edit
    clip: ClipConfig  # selects frames of the edit; its path is not used
    render: RenderConfig
    root: Path
    cache: Path


def is_setting(argument: object) -> bool:
    """Whether an argument is ``NAME=VALUE``, and not a video. A file may have such a name too."""
    return isinstance(argument, str) and bool(re.match(r"[\w.+]+=", argument)) and not os.path.lexists(argument)


def parse_steady_settings(arguments: Iterable[str]) -> SteadySettings:
    """Parse ``NAME=VALUE`` arguments.

    Raises:
        ConfigError: an unknown name or a wrong value.
    """
    values = {}
    for name, text in key_value_pairs(arguments):
        if name not in NAMES:
            raise ConfigError("config", f"steady has no setting {name!r}", near_names(name, NAMES))
        # Paths may be quoted, as they are for Hydra.
        is_quoted = len(text) > 1 and text[0] == text[-1] and text[0] in "'\""
        values[name] = text[1:-1].replace(f"\\{text[0]}", text[0]) if is_quoted else text
    cache = Path(values.pop("output.cache", DEFAULT_CACHE)).expanduser()
    text = values.pop("strength", "1")
    try:
        strength = float(text)
    except ValueError:
        strength = 0.0
    if not 0 < strength <= 1:
        raise ConfigError("config", f"strength = {text}", "use a number above 0, up to 1")
    shared = parse_settings(f"{name}={text}" for name, text in values.items())
    return SteadySettings(strength, shared.clip, shared.render, shared.root, cache)
