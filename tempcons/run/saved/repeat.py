"""The command line that repeats a saved run or sweep, with changes.

A saved ``config.yaml`` can't be Hydra's primary config: it has no groups to choose from, and lacks later settings. So
the saved overrides are applied to today's files, and each value that then differs from the saved one is overridden too.
"""

import json
import os
import re
import shlex
import sys
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import Any

from hydra.core.override_parser.types import Quote, QuotedString
from omegaconf import OmegaConf

from tempcons.base.settings.argument import Argument, setting_name
from tempcons.base.settings.cli import SWEEP_FLAGS, compose_overrides
from tempcons.base.settings.folders import CONF
from tempcons.base.settings.hydra_internals import expand_jobs
from tempcons.base.settings.nested import flattened, format_value
from tempcons.base.settings.per_person import SHARED
from tempcons.base.settings.quoting import FILES, WEIGHTS, override_values, quoted
from tempcons.base.settings.saved_run import SavedRun, find_saved_config, load_saved_run
from tempcons.base.settings.swept import swept_settings
from tempcons.errors import ConfigError
from tempcons.networks.weights.registry import is_path
from tempcons.run.arguments import expand_arguments
from tempcons.run.bundled_targets import ALLOW_FLAG
from tempcons.run.record import NOT_IN_KEY
from tempcons.run.saved.earlier_releases import translated
from tempcons.run.saved.foreign_code import check_search_path, check_targets

CACHE = "output.cache"
FOLDER_FLAG = re.compile(r"(?P<flag>--config-path|-cp|--config-dir|-cd)(=(?P<folder>.*))?")
STEPS = re.compile(r"((?:compare\.)?phase[12])\.steps\b")
# They suit any edit, so they stay when another one is chosen.
KEPT_FOR_ANY_EDIT = tuple(f"edit.{name}" for name in SHARED)


def resolve_config_folders(arguments: Sequence[str]) -> list[str]:
    """Make ``--config-path`` and ``--config-dir`` repeat a run if they name its saved settings.

    Any other relative folder is taken from the working directory; Hydra would look inside the package.

    Raises:
        ConfigError: ``--config-dir`` has a ``config.yaml``, which Hydra would ignore.
    """
    resolved = list(arguments)
    for index, argument in enumerate(arguments):
        if not (match := FOLDER_FLAG.fullmatch(argument)):
            continue
        stop = index + (1 if match["folder"] else 2)
        if stop > len(arguments):
            break  # Hydra reports the missing value
        folder = Path(match["folder"] or arguments[index + 1]).expanduser().resolve()
        if find_saved_config(folder):
            return repeat_arguments(folder, [*arguments[:index], *arguments[stop:]])
        is_named = any(other.startswith(("--config-name", "-cn")) for other in arguments)
        is_ignored = match["flag"] in ("--config-dir", "-cd") and folder != CONF.resolve() and not is_named
        if is_ignored and (folder / "config.yaml").exists():
            remedy = "move it to experiment/NAME.yaml in that folder, and add experiment=NAME"
            raise ConfigError(
                "config", f"--config-dir adds options to groups, but ignores {folder}/config.yaml", remedy
            )
        if folder.is_dir():
            resolved[stop - 1] = f"{match['flag']}={folder}" if match["folder"] else str(folder)
    return resolved


def repeat_arguments(folder: Path, changes: Sequence[str]) -> list[str]:
    """Return the arguments of a run with the settings in ``folder`` and these changes, and print them on stderr.

    Raises:
        TempconsError: the folder has no settings, they name code that isn't allowed, or a change is invalid.
    """
    saved = translated(load_saved_run(folder))
    if not (is_trusted := ALLOW_FLAG in changes):
        check_search_path(saved)
    changes = [change for change in changes if change != ALLOW_FLAG]
    changes = ["-m", *changes] if saved.is_sweep and not set(changes) & set(SWEEP_FLAGS) else list(changes)
    typed = [argument for argument in expand_arguments(changes) if re.match(r"~|[^-].*=", argument)]
    if (
        not any(setting_name(change.lstrip("-")) in ("edit", "edit.stack") for change in changes)
        and "target" in saved.values["edit"]
    ):
        typed = [argument for argument in typed if argument != "edit=words"]  # another text for the same edit
    changed = [setting_name(argument) for argument in typed]

    overrides = [_with_moved_files(override, saved) for override in saved.overrides]
    before = _first_job(overrides, saved)
    if choices := _changed_choices(saved, overrides, before["hydra"]["runtime"]["choices"]):
        overrides = [*choices, *overrides]
        before = _first_job(overrides, saved)
    kept = _without(overrides, [*changed, "sweep.name"])
    after = before if [*kept, *typed] == overrides else _first_job([*kept, *typed], saved)
    # A group such as recipe sets values under other names than its own.
    changed += [name for name, _ in _differences(before, after)]
    skipped = [*changed, *swept_settings(overrides), *NOT_IN_KEY, "edit.description"]
    restored = [override for _, override in _differences(saved.values, before)]
    restored = _without([*restored, *_moved_files(saved)], skipped)
    restored += _as_upper_limits(restored, changed)
    if not {"output", CACHE} & set(changed):
        restored += _saved_cache(saved, after["output"]["cache"])
    kept = [override for override in kept if setting_name(override) not in map(setting_name, restored)]
    # Without a name, a changed sweep gets a folder of its own.
    unnamed = ["sweep.name=null"] if after["sweep"]["name"] and "sweep.name" not in map(setting_name, typed) else []
    launcher = saved.hydra["overrides"]["hydra"] if saved.is_sweep else []
    launcher = _without(launcher, [*changed, "hydra.mode", "hydra.sweep", "hydra.searchpath"])
    arguments = [*_search_path(saved), *launcher, *kept, *restored, *unnamed]
    if not is_trusted:
        check_targets([*arguments, *typed], changes)
    print(f"from {folder}: {shlex.join(arguments) or 'the default settings'}", file=sys.stderr)
    return [*arguments, *changes]


def _as_upper_limits(restored: Sequence[str], changed: Sequence[str]) -> list[str]:
    """Return overrides that keep restored steps an upper limit. They were defaults, and would now count as typed."""
    matches = (STEPS.match(setting_name(override)) for override in restored)
    names = dict.fromkeys(f"{match[1]}.repeat_pairs" for match in matches if match)
    return [f"++{name}=false" for name in names if name not in changed]


def _search_path(saved: SavedRun) -> list[str]:
    return [f"hydra.searchpath={format_value(saved.search_path, _format_scalar)}"] if saved.search_path else []


def _first_job(overrides: Sequence[str], saved: SavedRun) -> Any:
    """Compose overrides with today's files, including Hydra's section. Swept settings take their first value."""
    discrete = [override for override in overrides if "interval(" not in override]
    job = next(iter(expand_jobs(discrete, saved.search_path)), ())
    return OmegaConf.to_container(compose_overrides([*_search_path(saved), *job], True))


def _changed_choices(saved: SavedRun, overrides: Sequence[str], today: dict[str, Any]) -> list[str]:
    """Return ``GROUP=OPTION`` for the groups whose default was another than ``today`` when the run was made."""
    choices = {group: option for group, option in saved.runtime.get("choices", {}).items() if group in today}
    different = [f"{group}={option}" for group, option in choices.items() if option and option != today[group]]
    return _without(different, ["hydra", *map(setting_name, overrides)])


def _differences(wanted: dict[str, Any], actual: dict[str, Any], prefix: str = "") -> Iterator[tuple[str, str]]:
    """Yield the name of each setting that differs in ``actual``, and the override that gives it the wanted value."""
    for key, value in wanted.items():
        name = f"{prefix}{key}"
        if name == "hydra":
            continue
        if isinstance(value, dict) and isinstance(actual.get(key), dict):
            yield from _differences(value, actual[key], f"{name}.")
        elif key not in actual or value != actual[key]:
            yield name, f"{'' if key in actual else '++'}{name}={format_value(value, _format_scalar)}"


def _moved_files(saved: SavedRun) -> Iterator[str]:
    """Yield absolute paths for the files that were given relative to another working directory."""
    values = flattened(saved.values)
    for name in FILES + WEIGHTS:
        if path := _moved_path(name, values.get(name), saved):
            yield f"++{name}={quoted(path)}"


def _with_moved_files(override: str, saved: SavedRun) -> str:
    """Like :func:`_moved_files`, for an override that sweeps files."""
    argument = Argument.parse(override)
    if argument.name not in FILES + WEIGHTS or not swept_settings([override]):
        return override
    values = override_values(override)
    paths = [_moved_path(argument.name, value, saved) or value for value in values]
    return override if paths == values else f"{argument.key}={','.join(map(_format_scalar, paths))}"


def _moved_path(setting: str, path: Any, saved: SavedRun) -> str | None:
    """Return the absolute path of what the run found relative to another working directory, or else None."""
    directory = Path(saved.runtime.get("cwd", Path.cwd()))
    if not path or directory == Path.cwd() or os.path.isabs(str(path)):
        return None
    if setting in WEIGHTS and not is_path(str(path)):
        return None
    return str(directory / str(path)) if os.path.exists(directory / str(path)) else None


def _saved_cache(saved: SavedRun, today: str) -> list[str]:
    """Return the override that uses the run's cache, unless it is that of ``today``. Say so if it is gone."""
    cache = str(flattened(saved.values).get(CACHE, today))
    if "${" in cache:  # it follows other settings, or the environment
        return []
    path = Path(saved.runtime.get("cwd", Path.cwd()), cache)
    if path == Path(str(today)).absolute():
        return []
    if os.access(path, os.W_OK):
        return [f"{CACHE}={quoted(str(path))}"]
    print(f"the run's cache {path} is gone or read-only, so {today} is used; {CACHE} names another", file=sys.stderr)
    return []


def _without(overrides: Iterable[str], names: Sequence[str]) -> list[str]:
    """Drop the overrides of these settings and groups."""

    def is_named(name: str) -> bool:
        is_inside = name.startswith(tuple(group + separator for group in names for separator in "./"))
        return name in names or (is_inside and name not in KEPT_FOR_ANY_EDIT)

    return [override for override in overrides if not is_named(setting_name(override))]


def _format_scalar(value: Any) -> str:
    """Write a single value so that it keeps its type: a text is always quoted."""
    return QuotedString(value, Quote.double).with_quotes() if isinstance(value, str) else json.dumps(value)
