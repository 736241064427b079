"""Everything that needs private parts of Hydra. Each use says why the public interface is not enough.

Check this module when Hydra is upgraded. Importing it changes nothing in Hydra.
"""

import argparse
import re
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from threading import RLock
from typing import Any, NamedTuple

import hydra
from hydra._internal.config_loader_impl import ConfigLoaderImpl
from hydra._internal.core_plugins import file_config_source
from hydra._internal.core_plugins.basic_sweeper import BasicSweeper
from hydra._internal.sources_registry import SourcesRegistry
from hydra._internal.utils import get_args_parser
from hydra.core.config_search_path import SearchPathQuery
from hydra.core.config_store import ConfigStore
from hydra.core.default_element import GroupDefault
from hydra.core.global_hydra import GlobalHydra
from hydra.core.override_parser.overrides_parser import OverridesParser
from hydra.core.override_parser.types import Override
from hydra.core.plugins import Plugins
from hydra.core.singleton import Singleton
from hydra.plugins.config_source import ConfigResult
from hydra.types import RunMode
from omegaconf import DictConfig, OmegaConf

from tempcons.base.runtime.shared_context import shared_context
from tempcons.base.settings.files import package_header, read_settings
from tempcons.base.settings.folders import CONF

# Config groups whose files default to ``# @package _global_``.
GLOBAL_GROUPS = ("experiment", "local", "recipe")
HYDRA_OWN_CONFIGS = ("hydra", "_dummy_empty_config_.yaml")  # the entries of Hydra's store that no program made
_lock = RLock()  # Hydra's state is global, and the app has several threads


class ConfigFile(NamedTuple):
    """One of the files that Hydra composes a configuration from."""

    name: str  # such as "budget/auto"
    package: str  # the dotted name below which its values go
    values: Any  # unresolved
    options: dict[str, Any]  # the option that it selects for each group


class FileConfigSource(file_config_source.FileConfigSource):
    """Hydra's file source, extended to find ``# @package`` below a byte-order mark, a ``---`` or a comment.

    Hydra misses that line there and silently ignores the settings. Files in ``GLOBAL_GROUPS`` may omit it. File names
    may end in ``.yml``.

    The base class is private. Hydra's public one is abstract, and we would have to copy how folders are listed.
    """

    def is_config(self, config_path: str) -> bool:
        return self._file(config_path).is_file()

    def load_config(self, config_path: str) -> ConfigResult:
        path = self._file(config_path)
        settings = read_settings(path)
        header = package_header(path.read_text("utf-8-sig"))
        if not header and config_path.split("/")[0] in GLOBAL_GROUPS:
            header = "# @package _global_"
        return ConfigResult(self.provider, self.full_path(), settings, self._get_header_dict(header))

    def _file(self, config_path: str) -> Path:
        name = re.sub(r"\.ya?ml$", "", config_path)
        files = [Path(self.path, f"{name}.{suffix}") for suffix in ("yaml", "yml")]
        return next(filter(Path.is_file, files), files[0])


def register_file_source() -> None:
    """Make Hydra read files with :class:`FileConfigSource`.

    This writes to the private registry, because a plugin can only add a scheme, and ``file://`` exists already.
    """
    SourcesRegistry.instance().types[FileConfigSource.scheme()] = FileConfigSource


@contextmanager
def private_hydra(folder: Path, others: Sequence[Path] = ()) -> Iterator[ConfigLoaderImpl]:
    """Initialise Hydra for a folder of configs, without disturbing a caller that is a Hydra application itself.

    This swaps the private table of singletons. ``Singleton.get_state`` would copy them instead, so the caller's
    references to its own config store would be stale afterwards.

    It yields the private loader. Only that one can be given ``others`` to search, and reads a single file.
    """
    with _lock:
        plugins = Plugins.instance()  # discovering them fills the store and the registry, once per process
        stored = ConfigStore.instance().repo
        sources = SourcesRegistry.instance().types
        previous = Singleton._instances
        Singleton._instances = {Plugins: plugins}  # type: ignore[dict-item]
        try:
            ConfigStore.instance().repo.update({name: stored[name] for name in HYDRA_OWN_CONFIGS})
            SourcesRegistry.instance().types.update(sources)
            register_file_source()
            hydra.initialize_config_dir(str(folder), version_base=None)
            search_path = GlobalHydra.instance().config_loader().get_search_path()
            for other in others:  # Hydra expects its schemas last
                search_path.prepend("command-line", f"file://{other}", SearchPathQuery("schema"))
            yield ConfigLoaderImpl(search_path)
        finally:
            Singleton._instances = previous


def compose_privately(name: str | None, overrides: Sequence[str], with_hydra: bool = False) -> DictConfig:
    """Compose a primary config of ``conf/``, or for None only the overrides; ``with_hydra`` keeps Hydra's section."""
    with private_hydra(CONF):
        return hydra.compose(name, overrides=list(overrides), return_hydra_config=with_hydra)


def compose_for_flags(flags: argparse.Namespace) -> DictConfig:
    """Compose the configuration of a command line as ``hydra.main`` would, with Hydra's section."""
    with private_hydra(Path(flags.config_path or CONF), [flags.config_dir] if flags.config_dir else []) as loader:
        return loader.load_configuration(flags.config_name or "config", flags.overrides, RunMode.RUN)


def read_sources(
    primary: Path, overrides: Sequence[str], folders: Sequence[Path]
) -> tuple[list[ConfigFile], list[tuple[str, Any]]]:
    """Return what Hydra merges, in order: the files, and the overrides' settings."""
    with private_hydra(primary.parent, folders) as loader:
        plan = loader.compute_defaults_list(primary.name, list(overrides), RunMode.RUN)
        files = []
        for default in plan.defaults:
            if not (name := str(default.config_path)).startswith("hydra/"):
                loaded: Any = loader.repository.load_config(name)
                entries = [entry for entry in loaded.defaults_list if isinstance(entry, GroupDefault)]
                options = {
                    str(entry.group).lstrip("/"): entry.value for entry in entries if entry.override or default.primary
                }
                files.append(ConfigFile(name, default.package or "", OmegaConf.to_container(loaded.config), options))
    return files, [(item.key_or_group, item.value()) for item in plan.config_overrides if not item.is_delete()]


def parse_overrides(arguments: Sequence[str]) -> list[Override]:
    """Parse overrides in Hydra's grammar; HydraException for a malformed one. Hydra documents no function for it."""
    return OverridesParser.create().parse_overrides(list(arguments))


def expand_jobs(arguments: Sequence[str], search_path: Sequence[str] = ()) -> list[tuple[str, ...]]:
    """Expand a multirun's arguments into jobs. Each job is a tuple of ``setting=value``.

    This calls the private sweeper, because Hydra has no public way to list a sweep's jobs without launching them. The
    private loader is the only one that can be given another search path.

    Args:
        search_path: where ``glob()`` finds options of a group, besides conf/.
    """
    with private_hydra(CONF) as loader:
        for path in search_path:
            loader.get_search_path().append("command-line", path)
        parser = OverridesParser.create(ConfigLoaderImpl(loader.get_search_path()))
        [jobs] = BasicSweeper.split_arguments(parser.parse_overrides(list(arguments)), None)
    return [tuple(job) for job in jobs]


def parse_flags(arguments: Sequence[str]) -> argparse.Namespace:
    """Read a command line as ``hydra.main`` will.

    This uses the private parser, because ``hydra.main`` acts on the flags without showing them to the program.
    """
    with lazy_help_allowed():
        return get_args_parser().parse_args(arguments)


def split_flags(arguments: Sequence[str]) -> tuple[list[str], list[str]]:
    """Return the flags and the overrides of a command line, in which they may alternate.

    A flag that Hydra knows becomes one word with its long name, as in ``--package=edit``. Others stay as they are.
    """
    with lazy_help_allowed():
        parser = get_args_parser()
        parsed, unknown = parser.parse_known_intermixed_args(arguments)
    given = {name.replace("_", "-"): value for name, value in vars(parsed).items() if value and name != "overrides"}
    flags = [f"--{name}" if value is True else f"--{name}={value}" for name, value in given.items()]
    flags += [argument for argument in unknown if argument.startswith("-")]
    return flags, [*parsed.overrides, *(argument for argument in unknown if not argument.startswith("-"))]


@shared_context
def lazy_help_allowed() -> Iterator[None]:
    """Switch off the check of help texts in argparse, which rejects that of ``--shell-completion``."""
    argparse.ArgumentParser._check_help = lambda parser, action: None  # type: ignore[attr-defined]
    yield
    del argparse.ArgumentParser._check_help  # type: ignore[attr-defined]  # restores the inherited method
