"""A saved run may come from anybody, and a ``_target_`` is code: repeating one that isn't ours needs consent."""

from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

from omegaconf import DictConfig, ListConfig, OmegaConf
from omegaconf.errors import OmegaConfBaseException

from tempcons.errors import ConfigError
from tempcons.settings.catalogue import Catalogue
from tempcons.settings.cli import compose_overrides
from tempcons.settings.components import TARGET
from tempcons.settings.files import read_settings
from tempcons.settings.folders import folder_of
from tempcons.settings.migration import OUR_TARGETS, renew
from tempcons.settings.saved_run import SavedRun
from tempcons.sweep.names import expand_jobs
from tempcons.training.logger_settings import WANDB_LOGGER

ALLOW_FLAG = "--allow-code"
CODE_KEYS = (TARGET, "()", "class")  # the latter two in Hydra's logging settings
BUNDLED = {
    *OUR_TARGETS,
    WANDB_LOGGER,
    "pytorch_lightning.loggers.CSVLogger",
    "pytorch_lightning.loggers.TensorBoardLogger",
    "tempcons.sweep.callback.SweepCallback",
    "optuna.samplers.NSGAIISampler",
    "logging.FileHandler",
    "logging.StreamHandler",
}
PLUGINS = ("hydra.launcher", "hydra.sweeper")  # Hydra itself accepts only installed plugins there
NO_CODE = ("hydra.run", "hydra.sweep", "hydra.help", "hydra.hydra_help")  # and slow to resolve


def check_saved_code(saved: SavedRun, folder: Path) -> None:
    """Raise ConfigError if a saved run or sweep names code that isn't bundled. None of it is imported."""
    packages = [source for source in saved.search_path if source.startswith("pkg:")]  # Hydra would import them
    if names := packages or sorted(set(_named_code(saved)) - BUNDLED):
        finding = f"the settings in {folder} run code that isn't part of tempcons: {', '.join(names)}"
        raise ConfigError("repeat", finding, f"if you trust it, add {ALLOW_FLAG}")


def _named_code(saved: SavedRun) -> Iterator[str]:
    """Yield the code that the saved values name, and that today's files name with the saved overrides."""
    yield from _code_in(OmegaConf.create(saved.values))
    overrides = [*renew(saved.overrides), *saved.hydra.get("overrides", {}).get("hydra", [])]
    if packages := [override for override in overrides if "hydra.searchpath" in override and "pkg:" in override]:
        yield from packages
        return
    catalogue = Catalogue(tuple(filter(None, map(folder_of, saved.search_path))))
    choices = saved.runtime.get("choices", {}).items()
    for group, option in ((group, option) for group, option in choices if option in catalogue.names(group)):
        yield from _code_in(read_settings(catalogue.files(group)[option]), group.replace("/", "."))
    discrete = [override for override in overrides if "interval(" not in override]
    seen: set[str] = set()
    for job in expand_jobs(discrete, saved.search_path):
        if not seen.issuperset(job) or not seen:  # each swept value once
            seen.update(job)
            config = compose_overrides([*catalogue.search_path, *job], with_hydra=True)
            yield from _code_in(config)
            for group in _groups_named_in_values(config):
                yield from _code_in(OmegaConf.create(catalogue.listing(group)))


def _groups_named_in_values(config: DictConfig) -> list[str]:
    """Return the groups of which a value, such as a stack, may load any option."""
    has_stack = "stack" in config.edit or config.get("people")
    has_own_pivot = config.inversion.get("pivot", "encoder") not in Catalogue().names("inversion")
    return [*(["edit"] if has_stack else []), *(["inversion"] if has_own_pivot else [])]


def _code_in(node: Any, where: str = "") -> Iterator[str]:
    keys = node.keys() if isinstance(node, DictConfig) else range(len(node)) if isinstance(node, ListConfig) else ()
    for key in keys:
        name = f"{where}.{key!s}".lstrip(".")
        if key in CODE_KEYS and where not in PLUGINS:
            yield str(node._get_node(key))  # unresolved, so an interpolation counts as foreign
        elif name not in NO_CODE:
            with suppress(OmegaConfBaseException):  # a missing value
                yield from _code_in(node[key], name)
