"""The settings of saved runs as texts, and the columns that tell single runs apart."""

import json
import os
import re
from collections.abc import Iterable
from pathlib import Path
from typing import Any

import pandas as pd

from tempcons.base.settings.argument import Argument, is_within
from tempcons.base.settings.quoting import CLIP, FILES, override_values
from tempcons.base.settings.saved_run import SavedRun, load_saved_run
from tempcons.errors import InputError, TempconsError
from tempcons.run.nested_settings import flattened, format_value
from tempcons.run.sweep.job import METRICS
from tempcons.run.sweep.names import NOT_IN_KEY
from tempcons.video.clip import DEMO

# These groups of a manifest repeat what other settings say.
DERIVED = ("used", "plan", "domain", "budget")
VERSION = "version"  # the column that numbers the different results of equal settings


def affects_result(name: str) -> bool:
    """Return whether a setting or a group can change a run's result."""
    return re.split("[./]", name)[0] not in NOT_IN_KEY


def typed_values(overrides: Iterable[str]) -> dict[str, str]:
    """Return the values of a job's overrides by name. The clip's path has no quotes, so that it has one spelling."""
    values = {argument.name: argument.value for argument in map(Argument.parse, overrides)}
    if values.get(CLIP, "").startswith(("'", '"')):
        values[CLIP] = override_values(f"{CLIP}={values[CLIP]}")[0].replace(r"\${", "${")
    return values


def used_settings(run: Path) -> dict[str, Any]:
    """Return the settings in a job's manifest. Unlike its saved config, they include what the run has chosen."""
    manifest = run / "manifest.json"
    try:
        return json.loads(manifest.read_bytes()).get("settings", {}) if manifest.exists() else {}
    except ValueError as error:
        raise InputError("sweep", f"{manifest} is damaged", "copy it again, or repeat that run") from error


def used_values(run: Path) -> dict[str, str]:
    """Return the value of each setting and the option of each group in a finished job, by name."""
    return _as_texts(flattened(used_settings(run)) | load_saved_run(run).runtime.get("choices", {}))


def _as_texts(values: dict[str, Any]) -> dict[str, str]:
    return {name: format_value(value, _as_typed) for name, value in values.items()}


def _as_typed(value: Any) -> str:
    return value if isinstance(value, str) else json.dumps(value).removesuffix(".0")


def differing_settings(is_done: pd.Series) -> pd.DataFrame:
    """Return the settings in which finished runs differ, given whether each is finished. Both are indexed by folder.

    These are the settings that a command has named. If runs agree in those, a config file or the code may have changed
    between them. They are then told apart by their other settings, or else by a ``VERSION``.
    """
    saved = {run: _load_if_saved(run) for run in is_done.index}
    start = next(filter(None, (settings.runtime.get("cwd") for settings in saved.values())), Path.cwd())
    values = pd.DataFrame([_values_of(run, saved[run], Path(start)) for run in saved], index=is_done.index)
    done = values[is_done].fillna("")
    differing = [name for name in filter(affects_result, done) if done[name].nunique() > 1]
    typed = [name for run in done.index for name in typed_values(saved[run].overrides)]
    names = [name for name in dict.fromkeys([CLIP, *typed, "edit", "inversion", "recipe"]) if name in differing]

    def among_equals(column: pd.Series) -> Any:
        return column.groupby([done[name] for name in names] or (lambda _: 0))

    others = [name for name in differing if not is_within(name, *DERIVED)]
    # An empty value is a setting that one of the runs didn't record.
    names += [name for name in others if among_equals(done[name].replace("", None)).nunique().max() > 1]
    results = pd.Series({run: (run / METRICS).read_bytes() for run in done.index})
    versions = among_equals(results).transform(lambda equals: equals.factorize()[0] + 1)
    return values[names].assign(**{VERSION: versions.astype(str)}) if any(versions > 1) else values[names]


def _load_if_saved(run: Path) -> SavedRun:
    """Read a run's saved command. A result that was saved from Python has none, and a killed run only a part."""
    try:
        return load_saved_run(run)
    except TempconsError:
        return SavedRun({}, [], {}, is_sweep=False)


def _values_of(run: Path, saved: SavedRun, start: Path) -> dict[str, str]:
    """Return all settings and groups of a run. The paths of files inside ``start`` are relative to it."""
    used = _as_texts(flattened(used_settings(run)))
    # Without Hydra's record of the chosen options, the manifest still names those of most groups.
    values = {name.removesuffix(".name"): value for name, value in used.items() if re.fullmatch(r"\w+\.name", name)}
    if "used.inversion" in used:
        values["inversion"] = used["used.inversion"]
    values |= _as_texts(saved.runtime.get("choices", {}))
    values |= typed_values(saved.overrides)
    values |= used
    if used.get("codes", "null") != "null":  # such a run ignores the options that Hydra has chosen for these
        values |= dict.fromkeys(("edit", "inversion"), "null")
    directory = Path(saved.runtime.get("cwd", start))
    for name in values.keys() & FILES:
        path = Path(os.path.abspath(directory / os.path.expanduser(values[name])))
        is_file = values[name] != DEMO if name == CLIP else os.path.exists(path)
        if is_file:
            values[name] = str(path.relative_to(start) if path.is_relative_to(start) else path)
    return values
