"""Names of runs, sweeps and jobs. A sweep's depends on its settings alone, so that a restart finds its results."""

import secrets
import warnings
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from hydra._internal.core_plugins.basic_sweeper import BasicSweeper
from hydra.core.override_parser.overrides_parser import OverridesParser
from omegaconf import DictConfig, OmegaConf

from tempcons.cache import hash_file, make_key
from tempcons.settings.cli import edits, program
from tempcons.settings.quoting import FILES

# Groups of settings that change no result.
NOT_IN_KEY = ("hydra", "logger", "output", "sweep")


def job_key(config: DictConfig) -> str:
    """16 hex digits of every setting that can change a job's result, and of what is in the files that settings name."""
    kept = OmegaConf.masked_copy(config, [str(name) for name in config if name not in NOT_IN_KEY])
    paths = [OmegaConf.select(config, name) for name in FILES]
    paths += [value for value in (config.get("baselines") or {}).values() if isinstance(value, str)]
    files = [hash_files(Path(path)) for path in paths if path]
    return make_key("job", {"settings": OmegaConf.to_container(kept, resolve=True), "files": files})


def hash_files(path: Path) -> dict[str, str]:
    """SHA-256 by name: of a file, or of the files in a folder."""
    path = path.expanduser()
    files = path.iterdir() if path.is_dir() else [path]
    return {file.name: hash_file(file) for file in files if file.is_file()}


def jobs_of(arguments: Sequence[str]) -> list[tuple[str, ...]]:
    """The jobs that Hydra makes of a multirun's arguments, each as its ``setting=value``."""
    [jobs] = BasicSweeper.split_arguments(OverridesParser.create().parse_overrides(list(arguments)), None)
    return [tuple(job) for job in jobs]


def combine(grid: Mapping[str, Any] | None, task: Sequence[str]) -> list[str]:
    """``setting=values`` of a sweeper's grid, then of the command line."""
    return [*(f"{key}={value}" for key, value in (grid or {}).items()), *task]


def sweep_folder(root: str, name: str | None, grid: Mapping[str, Any] | None, task: Sequence[str]) -> str:
    """``ROOT/sweeps/NAME``; without a name, one made of the swept settings and a hash of all."""
    if name is None:
        arguments = combine(grid, task)
        kept = sorted(a for a in arguments if not a.lstrip("+").startswith(("output.", "sweep.", "logger.")))
        parsed = OverridesParser.create().parse_overrides(arguments)
        swept = sorted({override.key_or_group for override in parsed if override.is_sweep_override()})
        name = "-".join([*swept[:3], make_key("sweep", {"arguments": kept})[:8]]).replace("/", ".")
    return f"{root}/sweeps/{name}"


# What conf/ refers to. Cached: a run has one id, and Hydra hands the folder on to jobs, whose own arguments differ.
OmegaConf.register_new_resolver("run_id", lambda: secrets.token_hex(3), use_cache=True, replace=True)
OmegaConf.register_new_resolver("sweep_folder", sweep_folder, use_cache=True, replace=True)
OmegaConf.register_new_resolver("job_key", lambda *, _root_: job_key(_root_), replace=True)
OmegaConf.register_new_resolver("program", program, replace=True)
OmegaConf.register_new_resolver("edits", edits, replace=True)
# conf/hydra/launcher holds settings for launchers of the same names.
warnings.filterwarnings("ignore", message=r"\s*'hydra/launcher/\w+' is validated against ConfigStore")
