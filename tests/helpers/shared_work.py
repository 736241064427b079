"""Shortcuts for work that hundreds of tests repeat, such as composing the settings. They change no result.

Those for Hydra use its private parts. A test that starts the real command in a new process runs without them.
"""

import copy
import hashlib
import pickle
import re
from contextlib import suppress
from functools import cache
from pathlib import Path

import numpy as np
import pytest
from hydra._internal import defaults_list
from hydra._internal.config_loader_impl import ConfigLoaderImpl
from hydra._internal.config_repository import ConfigRepository
from hydra._internal.hydra import Hydra
from hydra.core.config_store import ConfigStore
from omegaconf import DictConfig, grammar_parser

from tempcons.base.settings.folders import CONF
from tempcons.base.settings.recipes import resolve_recipes
from tempcons.networks.lite import LiteNetwork

MERGE = "_compose_config_from_defaults_list"
OTHER_SECTIONS = "align", "clip", "inversion", "logger", "metrics", "output", "render", "stitch", "sweep", "trainer"
MAX_BYTES = 300 << 20  # of remembered outputs


def share_composition(patch: pytest.MonkeyPatch) -> None:
    """Read and merge the files of ``conf/`` once, and parse each ``${...}`` once.

    Hydra still chooses the options and applies the overrides each time. Nothing is shared if a test adds a folder.
    """
    parse, load, merge = cache(grammar_parser.parse), ConfigRepository.load_config, getattr(ConfigLoaderImpl, MERGE)
    files, merged = {}, {}

    def bundled_sources(repo) -> tuple | None:
        sources = tuple((type(source), source.path) for source in repo.get_sources())
        return sources if {path for _, path in sources} == {"hydra.conf", str(CONF), ""} else None

    def load_once(repo, config_path):
        if (sources := bundled_sources(repo)) is None:
            return load(repo, config_path)
        if (sources, config_path) not in files:
            files[sources, config_path] = load(repo, config_path)
        return files[sources, config_path]

    def merge_once(loader, defaults, repo):
        copies = copy.copy(repo)  # merging changes the files' configs in place
        copies.load_config = lambda config_path: copy.deepcopy(repo.load_config(config_path))
        if (sources := bundled_sources(repo)) is None:  # the primary file may have been read before a folder was added
            return merge(loader, defaults, copies)
        if (key := (sources, *((entry.config_path, entry.package, entry.primary) for entry in defaults))) not in merged:
            merged[key] = merge(loader, defaults, copies)
        return copy.deepcopy(merged[key])

    def map_if_needed(overrides, defaults, self_added):
        """Hydra builds this map for each file, and reads it only for a default such as ``${edit}``."""
        return create_map(overrides, defaults, self_added) if any(d.is_interpolation() for d in defaults) else None

    def copy_quickly(config: DictConfig, memo: dict) -> DictConfig:
        """Pickling copies a whole configuration several times as fast. It would also copy the parent of a section."""
        if config._get_parent() is None:
            with suppress(pickle.PicklingError):  # the schemas of Hydra's plugins are imported twice
                return pickle.loads(pickle.dumps(config))
        return deep_copy(config, memo)

    def mode_if_needed(hydra, config_name, overrides):
        """Hydra composes all settings a second time to read ``hydra.mode``, which no bundled file sets."""
        is_bundled = bundled_sources(hydra.config_loader.repository) and config_name == "config"
        return None if is_bundled and "hydra" not in " ".join(overrides) else get_mode(hydra, config_name, overrides)

    get_mode = Hydra.get_mode
    patch.setattr(Hydra, "get_mode", mode_if_needed)
    create_map, deep_copy = defaults_list._create_interpolation_map, DictConfig.__deepcopy__
    patch.setattr(DictConfig, "__deepcopy__", copy_quickly)
    patch.setattr(defaults_list, "_create_interpolation_map", map_if_needed)
    patch.setattr(ConfigStore, "__deepcopy__", lambda store, memo: store, raising=False)  # it copies what it loads
    for module in ("base", "_utils"):
        patch.setattr(f"omegaconf.{module}.parse", parse)
    patch.setattr(ConfigRepository, "load_config", load_once)
    patch.setattr(ConfigLoaderImpl, MERGE, merge_once)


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
