"""Rewrites a sweep's grid into what Hydra's sweepers read: lists and sets of clips become values with commas."""

import json
import os
import re
import sys
from typing import Any

from omegaconf import DictConfig, OmegaConf, flag_override
from omegaconf.errors import OmegaConfBaseException

from tempcons.base.settings.argument import Argument, is_within, key_value_pairs, setting_name
from tempcons.base.settings.nested import flattened, format_value
from tempcons.base.settings.quoting import CLIP, override_values, quote_argument, quoted_if_needed
from tempcons.base.settings.swept import sweep_arguments, swept_settings
from tempcons.errors import ConfigError
from tempcons.run.clip_sets import clips_in
from tempcons.run.record import clip_content
from tempcons.run.sweep.search import is_search

# A run takes only one option of each of these groups.
SINGLE_GROUPS = ("clip", "edit", "inversion", "family", "domain", "budget", "stitch", "compare", "flow")
LISTED_CLIPS = 20


def experiment_grid(config: DictConfig) -> list[str]:
    """Return the grid of an experiment's file as ``setting=values``, given a configuration with Hydra's section.

    A list in YAML is swept if the setting itself takes no list.
    """
    unresolved: Any = OmegaConf.to_container(config)
    settings = flattened(unresolved)
    arguments = []
    for key, value in (config.hydra.sweeper.get("params") or {}).items():
        name = setting_name(key)
        takes_one_value = name in SINGLE_GROUPS or isinstance(settings.get(name), str | int | float)
        if OmegaConf.is_list(value) and takes_one_value:
            value = ",".join(format_value(item, _format_item) for item in value)
        arguments.append(quote_argument(f"{key}={value}", is_sweep=True) if name == CLIP else f"{key}={value}")
    return arguments


def _format_item(value: Any) -> str:
    return quoted_if_needed(value) if isinstance(value, str) else json.dumps(value)


def expand_lists(config: DictConfig) -> None:
    """Replace the grid of an experiment's file by its :func:`experiment_grid`, in place."""
    grid = experiment_grid(config)
    if grid != sweep_arguments(config.hydra.sweeper.get("params"), []):
        with flag_override(config.hydra, "readonly", False):
            config.hydra.sweeper.params = dict(key_value_pairs(grid))


def expand_clips(config: DictConfig) -> None:
    """Replace each set in ``clip.path`` by its clips, in place. So the sweep's saved command names the clips that ran.

    Raises:
        TempconsError: a set has no clips or refers to a swept setting, or the sweep is a search.
    """
    task: Any = OmegaConf.to_container(config.hydra.overrides.task)
    arguments = sweep_arguments(config.hydra.sweeper.get("params"), task)
    given = [argument for argument in arguments if setting_name(argument) == CLIP]
    try:
        values = override_values(given[-1]) if given else [config.clip.path]
        values = list(OmegaConf.create(values, parent=config))
    except OmegaConfBaseException:  # the path is missing, or depends on a swept setting
        return
    sets = [clips_in(value) for value in values]
    if not any(sets):
        return
    unresolved: Any = OmegaConf.to_container(config.clip)
    for name in re.findall(r"\$\{([\w.]+)", given[-1] if given else str(unresolved["path"])):
        if is_within(name, *swept_settings(arguments)):  # all jobs would get the clips of its default value
            raise ConfigError("sweep", f"the set of clips depends on {name}, which is swept", "run one sweep per set")
    if is_search(config.hydra):
        remedy = "search on one clip, and then compare the best settings on all clips in a grid"
        raise ConfigError("sweep", "a search would choose the easiest clip of a set", remedy)
    clips: dict[str, str] = {}  # by content, so that none counts twice
    for value, members in zip(values, sets, strict=True):
        for clip in members or [str(value)]:
            first = clips.setdefault(clip_content(clip) or clip, clip)
            if os.path.realpath(first) != os.path.realpath(clip):
                print(f"clips: {clip} is a copy of {first}, so it is left out", file=sys.stderr)
    key = Argument.parse(given[-1]).key if given else CLIP
    expanded = f"{key}={','.join(map(quoted_if_needed, clips.values()))}"
    with flag_override(config.hydra, "readonly", False):
        # The first setting changes most slowly, so a sweep that is stopped has all results of its first clips.
        config.hydra.overrides.task = [expanded, *(argument for argument in task if argument not in given)]
    names = list(clips.values())
    if len(names) > LISTED_CLIPS:
        names[LISTED_CLIPS:] = [f"and {len(names) - LISTED_CLIPS} more"]
    print(f"clips: {len(clips)}", *names, sep="\n  ", flush=True)
