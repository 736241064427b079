"""Folder names of runs, sweeps and jobs. A sweep's depends only on its settings, so a restart finds its results."""

import os
import re
import secrets
import warnings
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import yaml
from omegaconf import DictConfig, OmegaConf

from tempcons.base.cache import hash_file, hash_named_files, make_key
from tempcons.base.settings.argument import setting_name
from tempcons.base.settings.components import components_in
from tempcons.base.settings.help import edits, program
from tempcons.base.settings.hydra_internals import parse_overrides
from tempcons.base.settings.quoting import FILES
from tempcons.base.settings.saved_run import find_saved_config, load_saved_run, read_when_written
from tempcons.editing.sentences.paths import is_path, split_path
from tempcons.errors import TempconsError
from tempcons.run.nested_settings import flattened

# Groups of settings that don't affect results.
NOT_IN_KEY = ("hydra", "logger", "output", "sweep")
# Groups whose components may write to the files that they name. A job's key must stay the same while the job runs.
WRITERS = ("callbacks", "trainer")
# The settings that name a folder of images, whose stages hash each image.
FOLDERS = re.compile(r"clip\.path|edit\.(.+\.)?examples|baselines\.[^.]+(\.path)?")


def job_key(config: DictConfig) -> str:
    """Hash all settings that affect a job's result, and the contents of the files they name, to 16 hex digits."""
    relevant = OmegaConf.masked_copy(config, [str(name) for name in config if name not in NOT_IN_KEY])
    settings: Any = OmegaConf.to_container(relevant, resolve=True)
    readers = {name: value for name, value in settings.items() if name not in WRITERS}
    texts = {name: value for name, value in flattened(settings).items() if isinstance(value, str)}
    # Other settings aren't searched, because a word such as "out" or "error" may also be the name of a log file.
    inputs: dict[str, Any] = {component.where: component.values for component in components_in(readers)}
    inputs |= {
        name: value for name, value in texts.items() if name in FILES or name.startswith(("edit.", "baselines."))
    }
    listed = [str(item) for name in ("edit.stack", "people") for item in _as_list(flattened(settings).get(name))]
    if files := [split_path(part)[0] for item in listed for part in (item, *re.split("[+@]", item)) if is_path(part)]:
        inputs["stack"] = files
    folders = {
        name: _hash_folder(Path(value))
        for name, value in texts.items()
        if FOLDERS.fullmatch(name) and os.path.isdir(os.path.expanduser(value))
    }
    return make_key("job", {"settings": settings, "files": hash_named_files(inputs), "folders": folders})


def _as_list(value: Any) -> list[Any]:
    return value if isinstance(value, list) else [value]


def _hash_folder(folder: Path) -> dict[str, str]:
    """Return the SHA-256 of each file in a folder, by file name."""
    return {file.name: hash_file(file) for file in folder.expanduser().iterdir() if file.is_file()}


def swept_settings(arguments: Sequence[str]) -> list[str]:
    """Return the names of the settings that have several values. A later argument replaces an earlier one."""
    overrides = parse_overrides(arguments)
    is_swept = {setting_name(str(override.input_line)): override.is_sweep_override() for override in overrides}
    return [name for name in is_swept if is_swept[name]]


def run_name(folder: Path) -> str | None:
    """Name a job after its swept settings, as in "lambda_r=50,alpha=0.04"; None if it has no saved overrides.

    These include the settings in which it differs from the jobs of earlier commands. Where they are unknown, as in a
    search, all overrides that affect the result are listed.
    """
    if find_saved_config(folder) is None:
        return None
    overrides = load_saved_run(folder).overrides
    try:
        swept = swept_settings(load_saved_run(folder.parent).overrides)
    except TempconsError:  # only a grid saves its command
        swept = []
    else:
        for other in started_jobs(folder.parent):
            swept += [setting_name(override) for override in overrides if override not in other]
    relevant = [override for override in overrides if not setting_name(override).startswith(NOT_IN_KEY)]
    named = [override for override in relevant if setting_name(override) in swept] or relevant
    return ",".join(override.lstrip("+") for override in named) or None


def started_jobs(sweep: Path) -> dict[tuple[str, ...], Path]:
    """Return the folders of a sweep's jobs by their overrides, in the order in which they were last started."""
    jobs = {}
    for path in sorted(sweep.glob("*/config/overrides.yaml"), key=lambda path: path.stat().st_mtime):
        if content := read_when_written(path):  # it is empty if the job was killed while Hydra wrote it
            jobs[tuple(yaml.safe_load(content))] = path.parent.parent
    return jobs


def sweep_arguments(grid: Mapping[str, Any] | None, task: Sequence[str]) -> list[str]:
    """Return the ``setting=values`` arguments of a sweeper's grid, followed by those of the command line."""
    return [*(f"{key}={value}" for key, value in (grid or {}).items()), *task]


def sweep_folder(root: str, name: str | None, grid: Mapping[str, Any] | None, task: Sequence[str]) -> str:
    """Return ``ROOT/sweeps/NAME``. The default name lists the swept settings and a hash of the arguments."""
    if name is None:
        arguments = sweep_arguments(grid, task)
        relevant = sorted(a for a in arguments if not a.lstrip("+").startswith(("output.", "sweep.", "logger.")))
        parsed = parse_overrides(arguments)
        swept = sorted({override.key_or_group for override in parsed if override.is_sweep_override()})
        name = "-".join([*swept[:3], make_key("sweep", {"arguments": relevant})[:8]]).replace("/", ".")
    return f"{root}/sweeps/{name}"


# Resolvers used in conf/. The first two are cached: a run must keep one id, and all jobs must resolve to the same sweep
# folder although their arguments differ.
OmegaConf.register_new_resolver("run_id", lambda: secrets.token_hex(3), use_cache=True, replace=True)
OmegaConf.register_new_resolver("sweep_folder", sweep_folder, use_cache=True, replace=True)
OmegaConf.register_new_resolver("job_key", lambda *, _root_: job_key(_root_), replace=True)
OmegaConf.register_new_resolver("run_label", lambda codes, edit: "codes" if codes else edit, replace=True)
OmegaConf.register_new_resolver("program", program, replace=True)
OmegaConf.register_new_resolver("edits", edits, replace=True)
# Hydra warns because the files in conf/hydra/launcher have the same names as the launchers that they configure.
warnings.filterwarnings("ignore", message=r"\s*'hydra/launcher/\w+' is validated against ConfigStore")
