"""The settings in the folder of a run or a sweep, as Hydra saves them."""

import os
import time
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml
from omegaconf import DictConfig, OmegaConf

from tempcons.base.runtime.run_files import SETTINGS
from tempcons.base.settings.files import parse_settings
from tempcons.errors import InputError

SWEEP_FILE = "multirun.yaml"
WRITING_SECONDS = 10.0  # a file that has been empty for longer was left by a command that was killed


@dataclass(frozen=True)
class SavedRun:
    """The settings of a run or a sweep. Interpolations are not resolved."""

    values: dict[str, Any]
    overrides: list[str]  # the command line's settings; a sweep's grid comes first
    hydra: dict[str, Any]  # Hydra's own section; a run from Python has at most its working directory
    is_sweep: bool

    @property
    def runtime(self) -> dict[str, Any]:
        """The working directory, the chosen option of each group, and the folders that Hydra searched."""
        return self.hydra.get("runtime", {})

    @property
    def search_path(self) -> list[str]:
        """The folders of the user's own config files, from ``--config-dir`` or ``hydra.searchpath``."""
        sources = self.runtime.get("config_sources", [])
        providers = ("command-line", "hydra.searchpath")
        return [f"{item['schema']}://{item['path']}" for item in sources if item["provider"].startswith(providers)]


def settings_files(config: DictConfig, overrides: Sequence[str], hydra: Any = None) -> dict[str, str]:
    """Return the texts of the files in a run's ``config/``, by name. ``hydra`` is None unless Hydra started the run."""
    section = {"runtime": {"cwd": os.getcwd()}} if hydra is None else OmegaConf.to_container(hydra)
    texts = OmegaConf.to_yaml(config), OmegaConf.to_yaml({"hydra": section}), OmegaConf.to_yaml(list(overrides))
    return dict(zip(SETTINGS, texts, strict=True))


def save_run(folder: Path, config: DictConfig, overrides: Sequence[str], hydra: Any = None) -> None:
    """Write the :func:`settings_files` of a run into its private folder."""
    (folder / "config").mkdir(parents=True, exist_ok=True)
    for name, text in settings_files(config, overrides, hydra).items():
        (folder / name).write_text(text, encoding="utf-8")


def find_saved_config(folder: Path) -> Path | None:
    """Return the folder with a run's saved settings, given that folder or the run's; None if there is none."""
    return next((path for path in (folder / "config", folder) if (path / "overrides.yaml").is_file()), None)


def load_saved_run(folder: Path) -> SavedRun:
    """Read the settings of a run, of a sweep's job, or of a sweep's latest command.

    Raises:
        TempconsError: the folder has none, or they are damaged.
    """
    remedy = "give the folder of a run or a sweep, such as outputs/latest"
    try:
        if (folder / SWEEP_FILE).is_file():
            values = _read(folder / SWEEP_FILE)
            hydra = values.pop("hydra")
            grid = [f"{name}={value}" for name, value in (hydra["sweeper"].get("params") or {}).items()]
            return SavedRun(values, [*grid, *hydra["overrides"]["task"]], hydra, is_sweep=True)
        if (config := find_saved_config(folder)) is None:
            raise InputError("config", f"{folder} has neither config/overrides.yaml nor {SWEEP_FILE}", remedy)
        overrides = list(map(str, yaml.safe_load(read_when_written(config / "overrides.yaml"))))
        hydra = _read(config / "hydra.yaml")["hydra"] if (config / "hydra.yaml").exists() else {}
        return SavedRun(_read(config / "config.yaml"), overrides, hydra, is_sweep=False)
    except (OSError, KeyError, TypeError, yaml.YAMLError) as error:
        raise InputError("config", f"the settings in {folder} are incomplete or damaged", remedy) from error


def read_when_written(path: Path) -> bytes:
    """Read a file that Hydra saves, and wait if another command is just saving it again.

    Each command on a sweep's folder does so. Hydra empties the file before it writes the settings, and takes no lock.
    """
    while not (content := path.read_bytes()) and abs(time.time() - path.stat().st_mtime) < WRITING_SECONDS:
        time.sleep(0.05)
    return content


def read_saved_settings(path: Path) -> DictConfig:
    """Read a file of settings that Hydra saves; ConfigError if it can't be parsed."""
    return parse_settings(read_when_written(path), path)


def _read(path: Path) -> Any:
    return OmegaConf.to_container(read_saved_settings(path))
