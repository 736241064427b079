"""Notices that a loaded module has changed in memory, by a reload or by the patches of ``%autoreload``."""

import operator
import sys
from collections.abc import Iterable, Iterator, Mapping
from functools import cached_property
from types import FunctionType, ModuleType
from typing import Any

# Python adds these to modules and classes while they are used.
BOOKKEEPING = ("__warningregistry__", "__slotnames__", "__annotations__")
WRAPPERS = FunctionType | staticmethod | classmethod | property | cached_property
WRAPPED = ("__code__", "__defaults__", "__kwdefaults__", "__wrapped__", "fget", "func")

# By module, its number of revisions and its objects. Keeping these alive stops new ones from taking their addresses.
_seen: dict[str, tuple[int, list[object]]] = {}


def count_revisions(name: str) -> int:
    """Return how many calls have found other objects in a module, its classes or its functions than the call before."""
    if name not in sys.modules:
        return 0
    objects = list(_with_parts(_members(vars(sys.modules[name])), name, set()))
    count, before = _seen.get(name, (0, objects))
    if len(before) != len(objects) or not all(map(operator.is_, before, objects)):
        count += 1
    _seen[name] = count, objects
    return count


def _members(namespace: Mapping[str, Any]) -> list[object]:
    """Return the values in a module or a class. A package gains a module with each import, so these are left out."""
    return [value for name, value in namespace.items() if name not in BOOKKEEPING and type(value) is not ModuleType]


def _with_parts(values: Iterable[object], module: str, visited: set[int]) -> Iterator[object]:
    for value in values:
        yield value
        if id(value) in visited:
            continue
        visited.add(id(value))
        if isinstance(value, type) and value.__module__ == module:
            yield from _with_parts(_members(vars(value)), module, visited)
        elif isinstance(value, WRAPPERS):
            yield from _with_parts([getattr(value, name, None) for name in WRAPPED], module, visited)
