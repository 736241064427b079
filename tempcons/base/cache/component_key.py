"""What a component adds to the cache key of a stage: its arguments, the files that they name, and its source code."""

import dataclasses
import os
from pathlib import Path
from typing import Any

from tempcons.base.cache.code_hash import hash_target
from tempcons.base.cache.keys import hash_file_once
from tempcons.base.settings.components import ORIGIN, TARGET, Component, is_component
from tempcons.base.settings.typed import settings_of


def component_key(value: Any) -> Any:
    """Convert a :class:`Component`, an instance that one has built, or a dataclass to plain values."""
    value = getattr(value, ORIGIN, value)
    if isinstance(value, Component):
        value = value.values
    elif dataclasses.is_dataclass(value):
        target = f"{type(value).__module__}.{type(value).__qualname__}"
        value = {TARGET: target} | {name: getattr(value, name) for name in settings_of(value)}
    if isinstance(value, dict):
        source = {"_source_": hash_target(value[TARGET])} if is_component(value) else {}
        return {str(name): component_key(item) for name, item in value.items()} | source
    if isinstance(value, list | tuple):
        return [component_key(item) for item in value]
    if hashes := hash_named_files(value):
        return [str(value), *hashes]
    return value


def hash_named_files(value: Any) -> list[str]:
    """Return the SHA-256 of each file that a setting names, at any depth of its dicts and lists."""
    if isinstance(value, dict | list | tuple):
        items = [value[name] for name in sorted(value, key=str)] if isinstance(value, dict) else value
        return [digest for item in items for digest in hash_named_files(item)]
    # Unlike the methods of Path, these functions take any text.
    if isinstance(value, str | Path) and os.path.isfile(os.path.expanduser(value)):
        path = os.path.expanduser(value)
        return [hash_file_once(path)] if os.access(path, os.R_OK) else []  # its reader reports that
    return []
