"""A tolerant YAML reader for Hydra, with one-line errors for files that can't be parsed."""

import re
from functools import lru_cache
from itertools import takewhile
from pathlib import Path
from typing import Any

import yaml
from omegaconf import DictConfig, OmegaConf
from omegaconf._utils import get_yaml_loader

from tempcons.errors import ConfigError


def package_header(text: str) -> str:
    """Return the ``# @package ...`` line above the settings, or an empty string."""
    above = takewhile(lambda line: re.match(r"\s*(#|(---)?\s*$)", line), text.splitlines())
    return next((line for line in above if re.match(r"\s*#\s*@package\s", line)), "")


def read_settings(path: Path) -> DictConfig:
    """Read a YAML file of settings; see :func:`parse_settings`."""
    return parse_settings(path.read_bytes(), path)


def parse_settings(content: bytes, path: Path) -> DictConfig:
    """Parse the content of a YAML file of settings.

    Raises:
        ConfigError: the file can't be parsed. The message names the line.
    """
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
