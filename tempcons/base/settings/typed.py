"""Build dataclasses from the plain values of a YAML file, with one clear error for a wrong name, type or range."""

import dataclasses
import math
from functools import partial
from pathlib import Path
from types import NoneType
from typing import Annotated, Any, Literal, NamedTuple, Union, get_args, get_origin, get_type_hints

from tempcons.errors import ConfigError, check_number, near_names


class Range(NamedTuple):
    """The numbers that a setting may have, as in ``Annotated[int, Range(2)]``."""

    low: float
    high: float = math.inf
    above: bool = False  # ``low`` itself is excluded


Count = Annotated[int, Range(0)]
PositiveCount = Annotated[int, Range(1)]
NonNegative = Annotated[float, Range(0)]
Positive = Annotated[float, Range(0, above=True)]
Fraction = Annotated[float, Range(0, 1)]


def settings_of(kind: Any) -> dict[str, dataclasses.Field]:
    """Return the fields of a dataclass that are settings. Those with ``compare=False`` hold state instead."""
    return {f.name: f for f in dataclasses.fields(kind) if f.init and f.compare}


def build_dataclass(kind: type, values: dict[str, Any], where: str) -> Any:
    """Build a nested dataclass from plain values; see :func:`typed_arguments`."""
    return kind(**typed_arguments(kind, values, where))


def typed_arguments(kind: type, values: dict[str, Any], where: str) -> dict[str, Any]:
    """Convert plain values to the types of a dataclass's fields. ``where`` is its dotted path, for error messages.

    Raises:
        ConfigError: a setting is unknown, missing or of the wrong type.
    """
    if not isinstance(values, dict):
        raise ConfigError("config", f"{where} = {values!r}", "give a mapping of settings")
    prefix = where and f"{where}."
    hints = get_type_hints(kind, include_extras=True)
    settings = settings_of(kind)
    for name in values:
        if name not in settings:
            raise ConfigError("config", f"no setting {prefix}{name}", near_names(str(name), settings))
    for f in settings.values():
        if f.name not in values and f.default is f.default_factory is dataclasses.MISSING:
            raise ConfigError("config", f"{prefix}{f.name} is not set", "set it on the command line")
    return {name: convert_value(hints[name], value, f"{prefix}{name}") for name, value in values.items()}


def convert_value(hint: Any, value: Any, where: str) -> Any:
    """Convert a value to the type ``hint`` of a field, or raise ConfigError. A dataclass may have ``from_setting``."""
    if hint is Any:
        return value
    origin = get_origin(hint)
    arguments = get_args(hint)
    if origin is Annotated:
        kind, limits = arguments
        number = convert_value(kind, value, where)
        check_number(where, number, limits.low, limits.above)
        if number > limits.high:
            raise ConfigError("config", f"{where} = {value}", f"use {limits.high} at most")
        return number
    if dataclasses.is_dataclass(hint):
        build = getattr(hint, "from_setting", partial(build_dataclass, hint))  # type: ignore[arg-type]
        return value if isinstance(value, hint) else build(value, where)  # type: ignore[arg-type]
    if origin is Union:
        last = [kind for kind in arguments if kind is not NoneType][-1]
        return convert_value(next((kind for kind in arguments if type(value) is kind), last), value, where)
    if origin is dict and isinstance(value, dict):
        return {name: convert_value(arguments[1], part, f"{where}.{name}") for name, part in value.items()}
    if origin is list and isinstance(value, list):
        return [convert_value(arguments[0], part, f"{where}[{index}]") for index, part in enumerate(value)]
    if origin is tuple and ... not in arguments:
        if not isinstance(value, list) or len(value) != len(arguments):
            raise ConfigError("config", f"{where} = {value!r}", f"give a list of {len(arguments)} values")
        return tuple(convert_value(kind, part, where) for kind, part in zip(arguments, value, strict=True))
    if origin is tuple and isinstance(value, list):
        return tuple(convert_value(arguments[0], part, where) for part in value)
    if origin is Literal:
        if value not in arguments:
            raise ConfigError("config", f"{where} = {value!r}", f"known: {', '.join(map(str, arguments))}")
        return value
    # str too, since a folder may be called 2024
    if (hint in (float, str) and type(value) is int) or (hint is Path and isinstance(value, str)):
        return hint(value)
    if hint is float and isinstance(value, float):
        check_number(where, value)
    kind = origin or hint
    if isinstance(kind, type) and (not isinstance(value, kind) or (isinstance(value, bool) and kind is not bool)):
        raise ConfigError("config", f"{where} = {value!r}", f"give a value of type {kind.__name__}")
    return value
