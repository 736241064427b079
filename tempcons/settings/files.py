"""A tolerant YAML reader for Hydra, with one-line errors for files that can't be parsed."""

import re
from functools import lru_cache
from itertools import takewhile
from pathlib import Path
from typing import Any

import yaml
from hydra._internal.core_plugins import file_config_source
from hydra._internal.sources_registry import SourcesRegistry
from hydra.plugins.config_source import ConfigResult
from omegaconf import DictConfig, OmegaConf
from omegaconf._utils import get_yaml_loader

from tempcons.errors import ConfigError

# Config groups whose files default to ``# @package _global_``.
GLOBAL_GROUPS = ("experiment", "local", "recipe")


class FileConfigSource(file_config_source.FileConfigSource):
    """Hydra's file source, extended to find ``# @package`` below a byte-order mark, a ``---`` or a comment.

    Hydra misses that line there and silently ignores the settings. Files in ``GLOBAL_GROUPS`` may omit it. File names
    may end in ``.yml``. As in earlier releases, experiments may also be in ``experiments/`` next to ``conf/``.
    """

    def is_config(self, config_path: str) -> bool:
        return self._file(config_path).is_file()

    def load_config(self, config_path: str) -> ConfigResult:
        path = self._file(config_path)
        settings, header = read_settings(path), package_header(path.read_text("utf-8-sig"))
        if not header and config_path.split("/")[0] in GLOBAL_GROUPS:
            header = "# @package _global_"
        return ConfigResult(self.provider, self.full_path(), settings, self._get_header_dict(header))

    def _file(self, config_path: str) -> Path:
        name = re.sub(r"\.ya?ml$", "", config_path)
        names = [name, f"../{name.replace('/', 's/')}"] if name.startswith("experiment/") else [name]
        files = [Path(self.path, f"{stem}.{suffix}") for stem in names for suffix in ("yaml", "yml")]
        return next(filter(Path.is_file, files), files[0])


def register_file_source() -> None:
    """Make Hydra read files with :class:`FileConfigSource`. Its own class of that name gives way."""
    SourcesRegistry.instance().types[FileConfigSource.scheme()] = FileConfigSource


def package_header(text: str) -> str:
    """Return the ``# @package ...`` line above the settings, or an empty string."""
    above = takewhile(lambda line: re.match(r"\s*(#|(---)?\s*$)", line), text.splitlines())
    return next((line for line in above if re.match(r"\s*#\s*@package\s", line)), "")


def read_settings(path: Path) -> DictConfig:
    """Read a YAML file of settings.

    Raises:
        ConfigError: the file can't be parsed. The message names the line.
    """
    content = path.read_bytes()
    try:
        text = content.decode("utf-8-sig").rstrip()  # so that an unclosed bracket is reported on the last line
        settings = _parse_yaml(text)
    except UnicodeDecodeError as error:
        line = content[: error.start].count(b"\n") + 1
        raise ConfigError("config", f"{path}, line {line}: not UTF-8", "save it with that encoding") from error
    except yaml.MarkedYAMLError as error:
        line = error.problem_mark.line + 1 if error.problem_mark else 1
        has_tab = "\t" in "".join(text.splitlines()[line - 1 : line])
        remedy = "indent with spaces instead of tabs" if has_tab else "settings are NAME: VALUE, indented with spaces"
        raise ConfigError("config", f"{path}, line {line}: {error.problem}", remedy) from error
    except yaml.YAMLError as error:  # characters that YAML forbids
        raise ConfigError("config", f"{path}: {str(error).splitlines()[0]}", "save it as plain text") from error
    if not isinstance(settings, dict | None):
        raise ConfigError("config", f"{path} holds no settings", "write one NAME: VALUE per line")
    return OmegaConf.create(settings or {})


@lru_cache
def _parse_yaml(text: str) -> Any:
    """Parse a text once; Hydra reads each file twice at the start, and again for every job of a sweep."""
    return yaml.load(text, Loader=get_yaml_loader())
