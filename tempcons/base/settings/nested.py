"""Converts nested settings to dotted names, and their values to the text of Hydra's overrides."""

from collections.abc import Callable, Mapping
from typing import Any


def flattened(settings: Mapping[Any, Any], prefix: str = "", keep_empty: bool = False) -> dict[str, Any]:
    """Return the values of nested settings by their dotted names. With ``keep_empty``, an empty group is a value."""
    values: dict[str, Any] = {}
    for name, value in settings.items():
        is_group = isinstance(value, Mapping) and (value or not keep_empty)
        values |= flattened(value, f"{prefix}{name}.", keep_empty) if is_group else {f"{prefix}{name}": value}
    return values


def format_value(value: Any, format_scalar: Callable[[Any], str]) -> str:
    """Write a value in the grammar of overrides. ``format_scalar`` writes all but lists and dictionaries."""
    if isinstance(value, dict):
        return "{" + ",".join(f"{key}:{format_value(item, format_scalar)}" for key, item in value.items()) + "}"
    if isinstance(value, list | tuple):
        return f"[{','.join(format_value(item, format_scalar) for item in value)}]"
    return format_scalar(value)
