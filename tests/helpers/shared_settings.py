"""Caches inside Hydra and OmegaConf, so that they serve every way of composing settings. They change no result.

A test may change its own config files: what depends on files is cached only where all of them are bundled.
"""

import re
from dataclasses import replace
from functools import cache
from typing import Any

import omegaconf.omegaconf
import pytest
from hydra._internal import config_loader_impl, defaults_list
from hydra._internal.config_loader_impl import ConfigLoaderImpl
from hydra._internal.config_repository import ConfigRepository
from hydra._internal.sources_registry import SourcesRegistry
from hydra.core.config_store import ConfigStore
from hydra.core.override_parser import overrides_parser
from hydra.core.override_parser.overrides_parser import OverridesParser
from hydra.core.plugins import Plugins
from omegaconf import grammar_parser
from remembered import remembered

from tempcons.base.settings.folders import CONF
from tempcons.base.settings.recipes import resolve_recipes

BUNDLED = {str(CONF), "hydra.conf", ""}  # the paths of our files, of Hydra's, and of its store
OTHER_SECTIONS = (
    *("align", "clip", "inversion", "logger", "metrics", "output", "render", "stitch", "sweep", "trainer"),
    *("draft", "dry_run", "phase", "seed"),
)


def share_composition(patch: pytest.MonkeyPatch) -> None:
    """Compose each choice of config groups once. Hydra applies the other overrides to a copy."""
    _share_overrides(patch)
    _share_nodes(patch)
    _share_files(patch)
    _share_defaults_lists(patch)


def _share_overrides(patch: pytest.MonkeyPatch) -> None:
    """Parse each override once, unless it calls a function, which may be random."""

    def key_of(parser, text, rule):
        return None if "(" in text else (text, rule)

    patch.setattr(OverridesParser, "parse_rule", remembered(OverridesParser.parse_rule, key_of))
    patch.setattr(overrides_parser, "create_functions", cache(overrides_parser.create_functions))


def _is_plain(value) -> bool:
    if type(value) is dict:
        return all(map(_is_plain, value.values()))
    if type(value) is list:
        return all(map(_is_plain, value))
    return type(value) in (str, int, float, bool, type(None))


def _share_nodes(patch: pytest.MonkeyPatch) -> None:
    """Parse each ``${...}`` once, and convert each dictionary of plain values to OmegaConf's nodes once."""
    parse = cache(grammar_parser.parse)
    patch.setattr("omegaconf.base.parse", parse)
    patch.setattr("omegaconf._utils.parse", parse)
    wrap = omegaconf.omegaconf._node_wrap
    wrap_once = remembered(wrap, lambda *arguments: repr(arguments))

    def wrap_from_cache(parent, is_optional, value, key, ref_type=Any):
        if not (type(value) is dict and ref_type is Any and _is_plain(value)):
            return wrap(parent, is_optional, value, key, ref_type)
        node = wrap_once(None, is_optional, value, key)
        node._set_parent(parent)
        return node

    patch.setattr(omegaconf.omegaconf, "_node_wrap", wrap_from_cache)


def _if_bundled(repo, *arguments, **options):
    """Return a key for a call that reads a repository of configs; None if that has a test's own folder."""
    sources = tuple((type(source), source.provider, source.path) for source in repo.get_sources())
    if any(path not in BUNDLED for *_, path in sources):
        return None
    return sources, tuple(ConfigStore.instance().repo), repr((arguments, options))


def _share_files(patch: pytest.MonkeyPatch) -> None:
    """Read each file once, and merge each list of files once."""

    def merged_files(loader, defaults, repo):
        return _if_bundled(repo, [(default.config_path, default.package) for default in defaults])

    def hydras_own_file(source, config_path):
        return config_path if source.path == "hydra.conf" else None

    Plugins.instance()  # this imports the classes of the sources anew, and registers them
    sources = SourcesRegistry.instance().types
    for owner, name, key_of in (
        (sources["pkg"], "load_config", hydras_own_file),
        (ConfigRepository, "load_config", _if_bundled),
        (ConfigRepository, "config_exists", _if_bundled),
        (ConfigRepository, "group_exists", _if_bundled),
        (ConfigLoaderImpl, "_compose_config_from_defaults_list", merged_files),
    ):
        patch.setattr(owner, name, remembered(getattr(owner, name), key_of))
    # Hydra copies its whole store of schemas for each composition, and copies a schema again when it loads it.
    patch.setattr(sources["structured"], "__deepcopy__", lambda source, memo: source, raising=False)


def _share_defaults_lists(patch: pytest.MonkeyPatch) -> None:
    """List the files of each choice of config groups once."""

    def key_of(repo, config_name, choices, **options):
        return _if_bundled(repo, config_name, [choice.input_line for choice in choices], **options)

    create_once = remembered(defaults_list.create_defaults_list, key_of)

    def create_from_cache(repo, config_name, overrides_list, **options):
        values = defaults_list.Overrides(repo, overrides_list).config_overrides
        choices = [override for override in overrides_list if override not in values]
        return replace(create_once(repo, config_name, choices, **options), config_overrides=values)

    patch.setattr(config_loader_impl, "create_defaults_list", create_from_cache)
    # Each entry of a defaults list gets a table of the choices so far.
    create_table = remembered(
        defaults_list._create_interpolation_map, lambda overrides, *others: repr((overrides.known_choices, others))
    )
    patch.setattr(defaults_list, "_create_interpolation_map", create_table)


def _inputs_of_recipes(raw, names, on_mesh) -> str | None:
    key = repr(({name: raw[name] for name in raw if name not in OTHER_SECTIONS}, names, on_mesh))
    return None if re.search(rf"\$\{{[^}}]*\b(env|{'|'.join(OTHER_SECTIONS)})\b", key) else key


def share_recipes(patch: pytest.MonkeyPatch) -> None:
    """Resolve a recipe once for all runs that differ only in sections which it doesn't refer to, such as the clip."""
    resolve_once = remembered(resolve_recipes, _inputs_of_recipes)
    for module in ("run.config", "consistency.setup.method_settings"):
        patch.setattr(f"tempcons.{module}.resolve_recipes", resolve_once)
