"""Which file or override set which value. A composed configuration no longer tells that."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property, reduce
from pathlib import Path
from typing import Any

from omegaconf import OmegaConf

from tempcons.base.settings.catalogue import Catalogue
from tempcons.base.settings.components import TARGET, components_in
from tempcons.base.settings.folders import CONF, folder_of, folders_in
from tempcons.base.settings.hydra_internals import ConfigFile, parse_overrides, read_sources

Values = dict[str, Any]
COMMAND_LINE = ""  # takes the place of a file's name


@dataclass(frozen=True)
class Origin:
    """What Hydra composed a configuration from."""

    overrides: tuple[str, ...] = ()
    folders: tuple[Path, ...] = ()  # the user's config folders
    primary: Path | None = None  # the primary config; with None, all values count as the user's own

    @classmethod
    def of_overrides(cls, overrides: Sequence[str]) -> Origin:
        """Describe conf/config.yaml with these overrides, among which there may be a ``--config-dir``."""
        settings = (override for override in overrides if not override.lstrip("+").startswith(("-", "hydra")))
        return cls(tuple(settings), folders_in(overrides), CONF / "config")

    @classmethod
    def of_job(cls, hydra: Any) -> Origin:
        """Describe a job, given the section ``hydra`` of its configuration."""
        sources = [source for source in hydra.runtime.config_sources if source.provider not in ("hydra", "schema")]
        folders = list(filter(None, (folder_of(f"{source.schema}://{source.path}") for source in sources)))
        own = tuple(folder for folder in folders if folder != CONF.resolve())
        overrides: Any = OmegaConf.to_container(hydra.overrides.task)  # unresolved
        return cls(tuple(overrides), own, folders[0] / hydra.job.config_name)

    @cached_property
    def typed_values(self) -> Values:
        """The value of each setting and the option of each group that the command line names; None if it is removed."""
        overrides = parse_overrides(self.overrides)
        return {override.key_or_group: None if override.is_delete() else override.value() for override in overrides}

    @cached_property
    def typed_settings(self) -> Values:
        """Like :attr:`typed_values`, with a dotted name for each entry of a dictionary, and without removals."""
        overrides = (override for override in parse_overrides(self.overrides) if not override.is_delete())
        return dict(leaf for override in overrides for leaf in _leaves(override.key_or_group, override.value()))

    @cached_property
    def sources(self) -> list[tuple[str, Values]]:
        """Each file, as in "budget/auto", with the unresolved values that it sets. The command line comes last."""
        if self.primary is None:
            return []
        files, overrides = self._read
        typed: Values = reduce(merged, (_nested(name, value) for name, value in overrides), {})
        return [*((file.name, _nested(file.package, file.values)) for file in files), (COMMAND_LINE, typed)]

    @property
    def files(self) -> dict[str, tuple[Values, Values]]:
        """The unresolved values that each file sets and the options that it selects, by its name and its package."""
        files, _ = self._read
        return {f"{file.name}@{file.package}": (_nested(file.package, file.values), file.options) for file in files}

    @cached_property
    def _read(self) -> tuple[list[ConfigFile], list[tuple[str, Any]]]:
        return read_sources(self.primary, self.overrides, [*self.folders, CONF]) if self.primary else ([], [])

    def set_after(self, file: str) -> Values | None:
        """Return the values that later files and the command line set; None if the file isn't among the sources."""
        if file not in (files := [name for name, _ in self.sources]):
            return None
        return reduce(merged, (values for _, values in self.sources[files.index(file) + 1 :]))

    def in_place_of_auto(self, group: str, option: str) -> Values | None:
        """Return a group's unresolved settings as if ``option`` had been chosen; None unless ``auto`` was chosen."""
        later = self.set_after(f"{group}/auto")
        return None if later is None else merged(Catalogue().load(group, option), section_of(later, group))

    def replaced_targets(self) -> Iterator[tuple[str, str, set[str]]]:
        """Yield each setting whose ``_target_`` was replaced, with the old target and the keys not set since then."""
        for where in sorted({component.where for _, values in self.sources for component in components_in(values)}):
            target = None
            owners = dict[str, str | None]()  # the target for which each key was last set
            for section in (section_of(values, where) for _, values in self.sources):
                target = section.get(TARGET, target)
                owners |= dict.fromkeys(section, target)
            for old in filter(None, set(owners.values()) - {target}):
                yield where, old, {name for name, owner in owners.items() if owner == old}


def merged(base: Values, changes: Values) -> Values:
    """Merge nested values. A change wins, unless both values are dictionaries."""
    return base | {
        name: merged(base[name], value) if isinstance(value, dict) and isinstance(base.get(name), dict) else value
        for name, value in changes.items()
    }


def section_of(values: Any, where: str) -> Values:
    """Return the dictionary at a dotted name within nested values, or an empty one if there is none."""
    for name in where.split("."):
        values = values.get(name) if isinstance(values, dict) else None
    return values if isinstance(values, dict) else {}


def _nested(where: str, value: Any) -> Values:
    return reduce(lambda inner, name: {name: inner}, filter(None, where.split(".")[::-1]), value)


def _leaves(name: str, value: Any) -> list[tuple[str, Any]]:
    if not isinstance(value, dict) or not value or TARGET in value:
        return [(name, value)]
    return [leaf for key, inner in value.items() for leaf in _leaves(f"{name}.{key}", inner)]
