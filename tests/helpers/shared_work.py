"""Shortcuts for work that hundreds of tests repeat, such as composing the settings. They change no result.

Each caches the results of one function. TEMPCONS_TEST_CACHES=0 switches them all off.
"""

import copy
import hashlib
import os
import pickle
import re
from functools import cache
from pathlib import Path

import numpy as np
import pytest
from hydra._internal.config_loader_impl import ConfigLoaderImpl
from hydra.core.override_parser.overrides_parser import OverridesParser
from hydra.core.override_parser.types import Override
from omegaconf import DictConfig, grammar_parser

from tempcons.base.settings import hydra_internals
from tempcons.base.settings.folders import CONF
from tempcons.base.settings.hydra_internals import compose_privately, read_sources
from tempcons.base.settings.recipes import resolve_recipes
from tempcons.networks.lite import LiteNetwork

IS_CACHING = os.environ.get("TEMPCONS_TEST_CACHES") != "0"
OTHER_SECTIONS = "align", "clip", "inversion", "logger", "metrics", "output", "render", "stitch", "sweep", "trainer"
MAX_BYTES = 300 << 20  # of remembered outputs


@cache
def _pickled_composition(name: str, choices: tuple[str, ...]) -> bytes:
    return pickle.dumps(compose_privately(name, choices))  # unpickling is several times as fast as a deep copy


def _is_choice(item: Override) -> bool:
    return (CONF / item.key_or_group).is_dir() and not isinstance(item.value(), dict)


def compose_from_cache(name: str, overrides: list[str], with_hydra: bool = False) -> DictConfig:
    """Compose each choice of config groups once, and let Hydra apply the other overrides to a copy."""
    parsed = OverridesParser.create().parse_overrides(list(overrides))
    # A test may change the files in its own copy of conf/, or in its hydra.searchpath.
    has_own_files = hydra_internals.CONF != CONF or any(item.is_hydra_override() for item in parsed)
    if with_hydra or has_own_files or any(item.is_sweep_override() for item in parsed):
        return compose_privately(name, overrides, with_hydra)
    choices = list(filter(_is_choice, parsed))
    config = pickle.loads(_pickled_composition(name, tuple(item.input_line for item in choices)))
    ConfigLoaderImpl._apply_overrides_to_config([item for item in parsed if item not in choices], config)
    return config


@cache
def _files_of(choices: tuple[str, ...]) -> list:
    return read_sources(CONF / "config", choices, [])[0]


def sources_from_cache(primary: Path, overrides: list[str], folders: list[Path]) -> tuple[list, list]:
    """Read the files of each choice of config groups once."""
    if {hydra_internals.CONF, primary.parent, *folders} != {CONF} or primary.name != "config":
        return read_sources(primary, overrides, folders)
    parsed = OverridesParser.create().parse_overrides(list(overrides))
    values = [(item.key_or_group, item.value()) for item in parsed if not _is_choice(item) and not item.is_delete()]
    return copy.deepcopy(_files_of(tuple(item.input_line for item in parsed if _is_choice(item)))), values


def share_composition(patch: pytest.MonkeyPatch) -> None:
    """Cache the settings of ``compose_overrides``, their sources, and OmegaConf's parse tree of each ``${...}``."""
    patch.setattr("tempcons.base.settings.cli.compose_privately", compose_from_cache)
    patch.setattr("tempcons.base.settings.origin.read_sources", sources_from_cache)
    patch.setattr("omegaconf.base.parse", cache(grammar_parser.parse))


def share_recipes(patch: pytest.MonkeyPatch) -> None:
    """Resolve a recipe once for all runs that differ only in sections which it doesn't refer to, such as the clip."""
    resolved = {}

    def resolve_once(raw, names, selectors, on_mesh):
        key = repr(({name: raw[name] for name in raw if name not in OTHER_SECTIONS}, names, selectors, on_mesh))
        if re.search(rf"\$\{{[^}}]*\b(env|{'|'.join(OTHER_SECTIONS)})\b", key):
            return resolve_recipes(raw, names, selectors, on_mesh)
        if key not in resolved:
            resolved[key] = resolve_recipes(raw, names, selectors, on_mesh)
        return copy.deepcopy(resolved[key])

    patch.setattr("tempcons.run.config.resolve_recipes", resolve_once)


def share_tracking(patch: pytest.MonkeyPatch) -> None:
    """Remember what the detector, the mesh and the other small networks give for an image.

    Many tests track the same frames of the demo clip. All of the tracker's own code still runs each time.
    """
    run, outputs, total = LiteNetwork.__call__, {}, 0

    def run_once(network: LiteNetwork, image: np.ndarray) -> list[np.ndarray]:
        nonlocal total
        key = network, image.shape, image.dtype, hashlib.sha256(np.ascontiguousarray(image).data).digest()
        if (result := outputs.get(key)) is None:
            if total > MAX_BYTES:
                outputs.clear()
                total = 0
            result = outputs[key] = run(network, image)
            total += sum(output.nbytes for output in result)
        return [output.copy() for output in result]

    patch.setattr(LiteNetwork, "__call__", run_once)


def share_generator(patch: pytest.MonkeyPatch) -> None:
    """Unpack the published generator once for each size, and give each run its own copy."""
    from tempcons.networks import family  # imports PyTorch, which the stand-in application of sweeps does without

    load, loaded = family.load_mobile_generator, {}

    def load_once(path: Path, size: int):
        if (key := (path, path.stat().st_mtime_ns, size)) not in loaded:
            loaded[key] = load(path, size)
        return copy.deepcopy(loaded[key])

    patch.setattr(family, "load_mobile_generator", load_once)
