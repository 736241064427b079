"""A saved run may come from anybody, and a ``_target_`` is code: repeating one that isn't ours needs consent."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import Any

from omegaconf import DictConfig, ListConfig
from omegaconf.errors import OmegaConfBaseException

from tempcons.base.settings.argument import key_value_pairs
from tempcons.base.settings.catalogue import Catalogue
from tempcons.base.settings.cli import compose_overrides
from tempcons.base.settings.components import TARGET
from tempcons.base.settings.files import read_settings
from tempcons.base.settings.folders import folders_in
from tempcons.base.settings.hydra_internals import expand_jobs
from tempcons.base.settings.saved_run import SavedRun
from tempcons.errors import ConfigError
from tempcons.run.bundled_targets import ALLOW_FLAG, BUNDLED

CODE_KEYS = (TARGET, "()", "class")  # the latter two in Hydra's logging settings
PLUGINS = ("hydra.launcher", "hydra.sweeper")  # Hydra itself accepts only installed plugins there
NO_CODE = ("hydra.run", "hydra.sweep", "hydra.help", "hydra.hydra_help")  # and slow to resolve


def check_search_path(saved: SavedRun) -> None:
    """Raise ConfigError if composing a saved run's settings would import a package, as ``pkg://`` does."""
    overrides = [*saved.overrides, *saved.hydra.get("overrides", {}).get("hydra", [])]
    paths = [*saved.search_path, *(override for override in overrides if "searchpath" in override)]
    _refuse([path for path in paths if "pkg:" in path or "${" in path])


def check_targets(arguments: Sequence[str], changes: Sequence[str]) -> None:
    """Raise ConfigError if a repeat names code that is neither bundled nor spelt out in the user's ``changes``.

    Args:
        arguments: all overrides of the repeat. Their code is not imported.
    """
    discrete = [argument for argument in arguments if "interval(" not in argument]
    catalogue = Catalogue(folders_in([*arguments, *changes]))
    seen = set[str]()
    named = set[str]()
    for job in expand_jobs(discrete, [f"file://{folder}" for folder in catalogue.folders]):
        if not seen.issuperset(job) or not seen:  # each swept value once
            seen.update(job)
            config = compose_overrides([*job, *catalogue.search_path], with_hydra=True)
            named.update(_code_in(config))
            for group in _groups_named_in_values(config):
                named.update(name for path in catalogue.files(group).values() for name in _code_in(read_settings(path)))
    _refuse(sorted(named - BUNDLED - {value for _, value in key_value_pairs(changes)}))


def _refuse(names: Sequence[str]) -> None:
    if names:
        finding = f"the saved settings run code that isn't part of tempcons: {', '.join(names)}"
        raise ConfigError("repeat", finding, f"if you trust it, add {ALLOW_FLAG}")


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
