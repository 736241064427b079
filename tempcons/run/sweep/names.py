"""Folder names of runs, sweeps and jobs. A sweep's depends only on its settings, so a restart finds its results."""

import secrets
import warnings
from collections.abc import Mapping, Sequence
from functools import cache
from pathlib import Path
from typing import Any

import yaml
from omegaconf import DictConfig, OmegaConf

from tempcons.base.cache import make_key
from tempcons.base.settings.argument import is_within, setting_name
from tempcons.base.settings.catalogue import Catalogue
from tempcons.base.settings.hydra_internals import parse_overrides
from tempcons.base.settings.nested import flattened
from tempcons.base.settings.quoting import CLIP, program
from tempcons.base.settings.saved_run import find_saved_config, load_saved_run, read_when_written
from tempcons.base.settings.swept import sweep_arguments, swept_settings
from tempcons.errors import TempconsError
from tempcons.networks.training.settings import precision_in_effect
from tempcons.run.record import NOT_IN_KEY, affects_result, input_contents
from tempcons.run.sweep.gpu import expects_gpu


def job_key(config: DictConfig) -> str:
    """Hash all that affects a job's result to 16 hex digits. A clip counts by its content, and not by its name.

    It covers the kind of machine, so that a job on a CPU doesn't replace the results of one on a GPU.
    """
    relevant = OmegaConf.masked_copy(config, [str(name) for name in config if name not in NOT_IN_KEY])
    settings: Any = OmegaConf.to_container(relevant, resolve=True)
    unresolved: Any = OmegaConf.to_container(relevant)
    contents = input_contents(settings)
    # A run resolves its defaults itself, so a typed value can act differently although Hydra resolves both alike.
    defaults = [name for name, value in flattened(unresolved).items() if "${" in str(value) and name != CLIP]
    overrides = OmegaConf.select(config, "hydra.overrides.task", default=OmegaConf.create([]))
    typed: Any = OmegaConf.to_container(overrides)
    of_flow = [name for name in map(setting_name, typed) if is_within(name, "family.flow")]
    values = flattened(settings, keep_empty=True) | {name: contents[name] for name in contents.keys() & {CLIP}}
    on_gpu = expects_gpu(config.trainer.accelerator)
    machine = "gpu" if on_gpu else precision_in_effect(config.trainer.precision, uses_gpu=False)
    origins = sorted([*defaults, *of_flow])
    return make_key("job", {"settings": values, "contents": contents, "origins": origins, "machine": machine})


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
        for path in folder.parent.glob("*/config/overrides.yaml"):
            other = yaml.safe_load(read_when_written(path)) or overrides  # empty if the job was killed at its start
            swept += [setting_name(override) for override in overrides if override not in other]
    relevant = [override for override in overrides if affects_result(setting_name(override))]
    named = [override for override in relevant if setting_name(override) in swept] or relevant
    return ",".join(override.lstrip("+") for override in named) or None


def sweep_folder(root: str, name: str | None, grid: Mapping[str, Any] | None, task: Sequence[str]) -> str:
    """Return ``ROOT/sweeps/NAME``. The default name lists the swept settings and a hash of the arguments."""
    if name is None:
        arguments = sweep_arguments(grid, task)
        relevant = sorted(a for a in arguments if not a.lstrip("+").startswith(("output.", "sweep.", "logger.")))
        parsed = parse_overrides(arguments)
        swept = sorted({override.key_or_group for override in parsed if override.is_sweep_override()})
        name = "-".join([*swept[:3], make_key("sweep", {"arguments": relevant})[:8]]).replace("/", ".")
    return f"{root}/sweeps/{name}"


@cache
def edits() -> str:
    """List the name and description of every edit, one per line, for ``--help``."""
    return "\n".join(f"{name:31}{edit.get('description', '')}" for name, edit in Catalogue().listing("edit").items())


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
