"""Translate the settings of earlier releases, on the command line and in users' files. Changes are named on stderr."""

import re
import sys
import warnings
from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import Any

from tempcons.base.settings import old_names as old
from tempcons.base.settings.argument import Argument, is_within
from tempcons.base.settings.catalogue import Catalogue
from tempcons.base.settings.components import TARGET
from tempcons.errors import ConfigError, near_names

# A whole value, and not a word of a text prompt or of a path.
ONE_CHOICE = r"(?:(?<![\w ./\\-])|(?<=, ))\w+(?![\w ./\\-])"
DROPPED = Argument.parse("")
OUR_TARGETS = {*old.EDITORS.values(), *old.INVERSIONS.values(), *old.FLOWS.values()}
FLOW_SETTINGS = ("flow", "measuring_flow", "second_flow")


def is_gone(name: str) -> bool:
    """Whether a setting no longer has an effect."""
    return is_within(name, *old.GONE)


def renew(arguments: Iterable[str]) -> list[str]:
    """Translate ``setting=value`` arguments to the current names.

    A key that no file has any more gets ``++``, so that it reaches :func:`migrate`, which sees what was composed.
    """
    typed = [Argument.parse(text) for text in arguments]
    renamed = list(map(_renamed, typed))
    current = []
    for before, after in zip(typed, renamed, strict=True):
        if after != before:
            _tell(f"{before} is ignored now" if after == DROPPED else f"{before} is {after} now")
        if _is_former_key(after):
            after = after._replace(prefix="++")
        if after != DROPPED:
            current.append(str(after))
    return current


def _renamed(argument: Argument) -> Argument:
    if str(argument) in old.ARGUMENTS:
        argument = Argument.parse(old.ARGUMENTS[str(argument)])
    prefix, name, equals, value = argument
    for key, new in old.SETTINGS.items():
        if is_within(name, key):
            name = new + name.removeprefix(key)
            if "+" in prefix:  # the setting may exist now
                prefix = "++"
    if prefix == "~" and (is_gone(name) or _is_table_entry(name)):
        return DROPPED
    choices = old.CHOICES.get(name.removesuffix(".stack"), {})
    value = re.sub(ONE_CHOICE, lambda word: choices.get(word[0], word[0]), value)
    return Argument(prefix, name, equals, value)


def _is_former_key(argument: Argument) -> bool:
    if not argument.equals or argument.prefix == "~":
        return False
    name = argument.name
    return name in old.KEYS or name in old.FORMER_KEYS or is_gone(name) or _is_table_entry(name)


def _is_table_entry(name: str) -> bool:
    return name.removeprefix("compare.").rpartition(".")[0] in old.TABLES


def migrate(values: dict[str, Any]) -> dict[str, Any]:
    """Translate composed settings. The tables of a recipe are left to :func:`without_tables`.

    Raises:
        ConfigError: an unknown ``kind``.
    """
    values = with_current_targets(values)
    was_joint = _is_joint_named_pti(values["inversion"])
    values = without_gone(values) | {"edit": migrate_edit(values["edit"])}
    family = values["family"]
    if "recipes" not in family and family.get("name") == "ffhq":  # what the name alone used to select
        bundled = Catalogue().listing("family")["ffhq"]
        family |= {name: family.get(name, bundled[name]) for name in ("needs_gpu", "recipes")}
    for name in FLOW_SETTINGS:
        flow = family.get(name)
        if isinstance(flow, dict) and ("kind" in flow or TARGET not in flow):
            family[name] = _with_target({"kind": "dis"} | flow, old.FLOWS, f"family.{name}")
            if not flow.get("kind", "").startswith("raft"):
                family[name] |= {"weights": None, "updates": None}
    if was_joint:
        _tell("the inversion that fits noise maps is inversion=joint now")
    return values | {"inversion": "joint" if was_joint else _migrate_inversion(values["inversion"])}


def _is_joint_named_pti(inversion: dict[str, Any]) -> bool:
    """Whether a file comes from a release in which the joint inversion had the name pti."""
    if TARGET in inversion or inversion.get("name") != "pti":
        return False
    return bool((inversion.get("pivotal") or {}).get("noise_sizes"))


def with_current_targets(values: Any) -> Any:
    """Return a copy of nested settings in which the bundled components have their current paths."""
    if isinstance(values, list):
        return list(map(with_current_targets, values))
    if not isinstance(values, dict):
        return values
    current = old.TARGETS.get(str(values.get(TARGET)))
    if current:
        warnings.warn(f"{values[TARGET]} is {current} now", DeprecationWarning, stacklevel=1)
    return {name: current or value if name == TARGET else with_current_targets(value) for name, value in values.items()}


def migrate_edit(values: dict[str, Any]) -> dict[str, Any]:
    """Translate the settings of an edit: the ``kind`` of each family's definition becomes a ``_target_``."""

    def definition(name: str, value: Any) -> Any:
        has_kind = name in ("mobile", "ffhq") and isinstance(value, dict) and "kind" in value
        return _with_target(value, old.EDITORS, f"edit.{name}") if has_kind else value

    return {name: definition(name, value) for name, value in without_gone(values, "edit.").items()}


def without_gone(settings: dict[str, Any], group: str = "") -> dict[str, Any]:
    """Drop removed settings and rename ``KEYS``. The arguments of a user's class are left alone."""
    if not _is_ours(settings):
        return settings
    kept = {}
    for name, value in settings.items():
        if f"{group}{name}" in old.GONE:
            _tell(f"{group}{name} is ignored now")
        else:
            name = old.KEYS.get(f"{group}{name}", name)
            is_nested = isinstance(value, dict) and f"{group}{name}" != "edit"
            kept[name] = without_gone(value, f"{group}{name}.") if is_nested else value
    return kept


def _is_ours(values: dict[str, Any]) -> bool:
    return TARGET not in values or str(values[TARGET]) in OUR_TARGETS


def _with_target(values: dict[str, Any], targets: dict[str, str], where: str) -> dict[str, Any]:
    kind = values["kind"]
    if str(kind) not in targets:
        hint = f"{near_names(str(kind), targets)}; {where}.{TARGET} names a class of your own"
        raise ConfigError("config", f"{where}.kind = {kind!r}", hint)
    return {name: value for name, value in values.items() if name != "kind"} | {TARGET: targets[kind]}


def _migrate_inversion(values: dict[str, Any]) -> dict[str, Any] | str:
    """Return the settings of the method that ``name`` and the present sections stood for, or an option's name."""
    names = {old.INVERSIONS[name]: name for name in ("joint", "pti")}
    name = values.get("name", names.get(values.get(TARGET, ""))) if _is_ours(values) else None
    if name is None:
        return values
    if name == "pti" and "pivotal" not in values:
        if values.get("pivot", "encoder") != "encoder":
            raise ConfigError("config", "PTI has no settings inversion.pivotal", "start from inversion=pti")
        return "pti"  # only the method was named, so its option gives the settings
    method = values.get("pivot", "encoder") if name in names.values() else name
    if method == "optimization" and "projection" in values:
        method = {TARGET: old.INVERSIONS[method], "projection": values["projection"]}
    if joint := {key: values[key] for key in ("codes", "detail") if values.get(key) is not None}:
        method = {TARGET: old.INVERSIONS["joint"], "pivot": method, **joint}
    if values.get("pivotal"):
        method = {TARGET: old.INVERSIONS["pti"], "pivot": method, "pivotal": values["pivotal"]}
    known = ("name", TARGET, "pivot", "projection", "codes", "detail", "pivotal", "network")
    for key in values:
        if key not in known:
            raise ConfigError("config", f"no setting inversion.{key}", near_names(str(key), known[2:]))
    return method


def without_tables(recipe: dict[str, Any], selectors: Sequence[str], nested: Collection[str]) -> dict[str, Any]:
    """Replace each table in the unresolved values of a recipe by its entry for the first selector that it has.

    A table without one was merged into a bundled recipe's, whose value it gets.

    Args:
        selectors: the names of the edit and the family, "mesh" if that applies, and the domain.
        nested: the settings that are mappings themselves.
    """

    def resolve(values: dict[str, Any], path: tuple[str, ...]) -> Iterator[tuple[str, Any]]:
        for name, value in values.items():
            if isinstance(value, dict) and name in nested:
                yield name, dict(resolve(value, (*path, name)))
            elif not _is_table(".".join((*path, name)), value):
                yield name, value
            elif entries := [value[selector] for selector in selectors if selector in value]:
                yield name, entries[0]
            else:
                bundled = _nearest_recipe(recipe)
                yield name, (bundled.get(path[0], {}) if path else bundled).get(name)

    return dict(resolve(recipe, ()))


def _is_table(name: str, value: Any) -> bool:
    return isinstance(value, dict) and (name in old.TABLES or bool(value.keys() & {"in", "out"}))


def _nearest_recipe(recipe: dict[str, Any]) -> dict[str, Any]:
    """Return the bundled recipe with the most equal values; a user's file may have renamed the one that it extends."""
    bundled = Catalogue().listing("recipe").values()
    return max(bundled, key=lambda other: sum(recipe.get(name) == value for name, value in other.items()))


def _tell(message: str) -> None:
    print(message, file=sys.stderr)
