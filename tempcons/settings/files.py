"""Reads YAML files as any editor saves them, and explains in one line those that can't be read."""

import re
from itertools import takewhile
from pathlib import Path

import yaml
from hydra._internal.core_plugins import file_config_source
from hydra._internal.sources_registry import SourcesRegistry
from hydra.plugins.config_source import ConfigResult
from omegaconf import DictConfig, OmegaConf
from omegaconf._utils import get_yaml_loader

from tempcons.errors import ConfigError

# Groups whose files hold settings of the whole program.
WHOLE = ("experiment", "local", "recipe")


class FileConfigSource(file_config_source.FileConfigSource):
    """Hydra's reader, for files with a byte-order mark, a ``---`` or a comment above ``# @package`` too.

    Hydra overlooks that line there, and ignores the settings in silence. Files of ``WHOLE`` do without it. Names may
    end with ``.yml``. Experiments may lie in ``experiments/`` next to ``conf/`` too, as those of earlier releases do.
    """

    def is_config(self, config_path: str) -> bool:
        return self._file(config_path).is_file()

    def load_config(self, config_path: str) -> ConfigResult:
        path = self._file(config_path)
        settings, header = read_settings(path), header_of(path.read_text("utf-8-sig"))
        if not header and config_path.split("/")[0] in WHOLE:
            header = "# @package _global_"
        return ConfigResult(self.provider, self.full_path(), settings, self._get_header_dict(header))

    def _file(self, config_path: str) -> Path:
        name = re.sub(r"\.ya?ml$", "", config_path)
        names = [name, f"../{name.replace('/', 's/')}"] if name.startswith("experiment/") else [name]
        files = [Path(self.path, f"{each}.{ending}") for each in names for ending in ("yaml", "yml")]
        return next(filter(Path.is_file, files), files[0])


# The first class of this name stays when Hydra registers its own.
SourcesRegistry.instance().register(FileConfigSource)


def header_of(text: str) -> str:
    """The line ``# @package ...`` above the settings, or nothing."""
    above = takewhile(lambda line: re.match(r"\s*(#|(---)?\s*$)", line), text.splitlines())
    return next((line for line in above if re.match(r"\s*#\s*@package\s", line)), "")


def read_settings(path: Path) -> DictConfig:
    """The settings in a file.

    Raises:
        ConfigError: they can't be read; it names the line.
    """
    content = path.read_bytes()
    try:
        text = content.decode("utf-8-sig").rstrip()  # what is open at the end is on its last line
        found = yaml.load(text, Loader=get_yaml_loader())
    except UnicodeDecodeError as error:
        line = content[: error.start].count(b"\n") + 1
        raise ConfigError("config", f"{path}, line {line}: not UTF-8", "save it with that encoding") from error
    except yaml.MarkedYAMLError as error:
        line = error.problem_mark.line + 1 if error.problem_mark else 1
        has_tab = "\t" in "".join(text.splitlines()[line - 1 : line])
        remedy = "indent with blanks instead of tabs" if has_tab else "settings are NAME: VALUE, indented with blanks"
        raise ConfigError("config", f"{path}, line {line}: {error.problem}", remedy) from error
    except yaml.YAMLError as error:  # characters that YAML forbids
        raise ConfigError("config", f"{path}: {str(error).splitlines()[0]}", "save it as plain text") from error
    if not isinstance(found, dict | None):
        raise ConfigError("config", f"{path} holds no settings", "they are NAME: VALUE, one a line")
    return OmegaConf.create(found or {})
