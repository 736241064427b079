"""The options of the config groups, in ``conf/`` and in a user's folders: the edits, above all."""

import copy
import json
from dataclasses import dataclass
from functools import lru_cache
from pathlib import Path
from typing import Any

import yaml

from tempcons.base.settings.folders import CONF


@dataclass(frozen=True)
class Catalogue:
    """Reads the options of a group. As in Hydra, a bundled option hides a user's of the same name."""

    folders: tuple[Path, ...] = ()  # the user's

    def files(self, group: str) -> dict[str, Path]:
        """Return the file of each option, sorted by name."""
        paths = [path for folder in (*self.folders[::-1], CONF) for path in (folder / group).glob("*.y*ml")]
        return dict(sorted({path.stem: path for path in paths}.items()))

    def names(self, group: str) -> list[str]:
        """Return the names of the options."""
        return list(self.files(group))

    def listing(self, group: str) -> dict[str, dict[str, Any]]:
        """Return what each option's own file sets, without its defaults list. This is quick, as it needs no Hydra."""
        return {name: copy.deepcopy(_parse(path.read_bytes())) for name, path in self.files(group).items()}

    def load(self, group: str, name: str) -> dict[str, Any]:
        """Compose the settings of one option as a run does. Interpolations are not resolved.

        Raises:
            HydraException: there is no such option.
        """
        changed = tuple(path.stat().st_mtime_ns for path in self.files(group).values())
        return copy.deepcopy(_load(self, group, name, changed))

    @property
    def search_path(self) -> list[str]:
        """The override that makes Hydra search the user's folders, if there are any."""
        sources = [f"file://{folder}" for folder in self.folders]
        return [f"hydra.searchpath={json.dumps(sources, ensure_ascii=False)}"] if sources else []


@lru_cache(256)
def _parse(content: bytes) -> dict[str, Any]:
    """Parse a file's content once; each job of a sweep lists the edits several times."""
    return yaml.load(content, getattr(yaml, "CSafeLoader", yaml.SafeLoader)) or {}


@lru_cache(256)
def _load(catalogue: Catalogue, group: str, name: str, changed: tuple[int, ...]) -> dict[str, Any]:
    """Compose an option once for each state of its group's files; the page asks for an edit at every frame."""
    from omegaconf import OmegaConf

    from tempcons.base.settings.hydra_internals import compose_privately

    domain = ["+domain=auto"] if group == "edit" else []  # an edit may override it
    config = compose_privately(None, [*catalogue.search_path, *domain, f"+{group}={json.dumps(name)}"])
    values: Any = OmegaConf.to_container(config)
    return values[group] if isinstance(values.get(group), dict) else values  # a recipe's settings have no prefix
