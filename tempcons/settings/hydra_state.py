"""Composing with Hydra inside a program that may be a Hydra application itself."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from threading import RLock

import hydra
from hydra._internal.sources_registry import SourcesRegistry
from hydra.core.config_loader import ConfigLoader
from hydra.core.config_store import ConfigStore
from hydra.core.global_hydra import GlobalHydra
from hydra.core.plugins import Plugins
from hydra.core.singleton import Singleton
from omegaconf import DictConfig

from tempcons.settings.files import register_file_source
from tempcons.settings.folders import CONF

HYDRA_OWN_CONFIGS = ("hydra", "_dummy_empty_config_.yaml")  # the entries of Hydra's store that no program made
_lock = RLock()  # Hydra's state is global, and the app has several threads


@contextmanager
def private_hydra(folder: Path) -> Iterator[ConfigLoader]:
    """Initialise Hydra for a folder of configs, with singletons of its own. The program's are restored afterwards."""
    with _lock:
        plugins = Plugins.instance()  # discovering them fills the store and the registry, once per process
        stored, sources = ConfigStore.instance().repo, SourcesRegistry.instance().types
        previous, Singleton._instances = Singleton._instances, {Plugins: plugins}  # type: ignore[dict-item]
        try:
            ConfigStore.instance().repo.update({name: stored[name] for name in HYDRA_OWN_CONFIGS})
            SourcesRegistry.instance().types.update(sources)
            register_file_source()
            hydra.initialize_config_dir(str(folder), version_base=None)
            yield GlobalHydra.instance().config_loader()
        finally:
            Singleton._instances = previous


def compose_privately(name: str | None, overrides: Sequence[str], with_hydra: bool = False) -> DictConfig:
    """Compose a primary config of ``conf/``, or for None only the overrides; ``with_hydra`` keeps Hydra's section."""
    with private_hydra(CONF):
        return hydra.compose(name, overrides=list(overrides), return_hydra_config=with_hydra)
