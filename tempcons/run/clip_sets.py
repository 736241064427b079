"""The sets of clips that ``clip.path`` may name. Only a sweep takes one."""

import re
import shlex
from collections.abc import Sequence
from typing import Any

from hydra.core.override_parser.types import Glob
from omegaconf import DictConfig, OmegaConf

from tempcons.base.settings.argument import setting_name
from tempcons.base.settings.hydra_internals import parse_overrides
from tempcons.base.settings.quoting import CLIP, GLOB, is_parsable, program
from tempcons.errors import ConfigError
from tempcons.run.arguments import DRY_RUN
from tempcons.video.clip import DEMO
from tempcons.video.clip_sets import clips_in_set, matching_clips


def check_single_clip(config: DictConfig, hydra: Any, arguments: Sequence[str]) -> None:
    """Raise TempconsError if a run without ``-m`` was given a set of clips. The remedy repeats its ``arguments``."""
    settings = [argument for argument in arguments if argument not in ("--dry-run", DRY_RUN)]
    remedy = f"to edit each clip, run: {program()} -m {shlex.join(settings)}"
    path = OmegaConf.select(config, CLIP, throw_on_resolution_failure=False)
    if clips_in(path):
        raise ConfigError("clip", f"{path} is a set of clips", remedy)
    has_clips_in_grid = CLIP in (hydra.sweeper.get("params") or {})
    if has_clips_in_grid and path == DEMO and CLIP not in map(setting_name, hydra.overrides.task):
        raise ConfigError("clip", "the experiment has its clips in the grid of a sweep", remedy)


def clips_in(value: Any) -> list[str] | None:
    """Like :func:`clips_in_set`, for any value of the setting: also a list, or Hydra's ``glob()``."""
    if OmegaConf.is_list(value):
        return [clip for item in value for clip in clips_in(item) or [str(item)]]
    if not value:
        return None
    if not (match := re.fullmatch(GLOB, str(value))):
        return clips_in_set(str(value))
    argument = f"{CLIP}={value}"
    parsed = parse_overrides([argument])[0].value() if is_parsable(argument) else None  # Hydra can't read accents
    return matching_clips(parsed.include, parsed.exclude) if isinstance(parsed, Glob) else matching_clips([match[1]])
