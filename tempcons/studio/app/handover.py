"""How filters get from the server to the worker that applies them: as filter files, in a folder for each person.

That format leaves out what a painting has for its own clip alone, such as clothes and background. So keyframes
go into a second safetensors file, with one array for each value of their fields. Reading either runs no code.
"""

from collections.abc import Iterator, Sequence
from dataclasses import is_dataclass, replace
from pathlib import Path
from types import NoneType
from typing import Any, Union, get_args, get_origin, get_type_hints

import numpy as np
from safetensors.numpy import load_file, save_file

from tempcons.base.settings.typed import settings_of
from tempcons.compositing.layer import Arrays
from tempcons.studio.filters.file import SUFFIX, load_filter, save_filter
from tempcons.studio.filters.filter import Filter
from tempcons.studio.filters.people import PersonFilter, split_place, with_place
from tempcons.studio.filters.portrait.layer import Portrait
from tempcons.studio.filters.portrait.restyled_frames import RestyledFrames

PEOPLE = "people"
FILTER_FILE, PORTRAITS_FILE = f"filter{SUFFIX}", f"portraits{SUFFIX}"


def save_handover(folder: Path, filters: Sequence[PersonFilter]) -> None:
    """Write each person's filter, with all of its sprites, into a new folder.

    Raises:
        InputError: it can't be written.
    """
    for number, chosen in enumerate(filters):
        _save(folder / PEOPLE / with_place(f"{number:03d}", chosen.place), chosen.filter)


def load_handover(folder: Path) -> list[PersonFilter]:
    """Invert :func:`save_handover`."""
    return [PersonFilter(_load(path), split_place(path.name)[1]) for path in sorted((folder / PEOPLE).iterdir())]


def _save(folder: Path, filter_: Filter) -> None:
    folder.mkdir(parents=True)
    layers = list(filter_.layers)
    arrays = dict[str, np.ndarray]()
    for index, layer in enumerate(layers):
        if isinstance(layer, Portrait | RestyledFrames):
            arrays.update(_flatten(layer, str(index)))
            # An empty portrait holds the layer's place in the stack.
            layers[index] = Portrait(()) if isinstance(layer, Portrait) else layer
    save_filter(folder / FILTER_FILE, replace(filter_, layers=tuple(layers)))
    save_file(arrays, folder / PORTRAITS_FILE)


def _load(folder: Path) -> Filter:
    filter_ = load_filter(folder / FILTER_FILE)
    arrays = load_file(folder / PORTRAITS_FILE)
    layers = (
        _restore(type(layer), arrays, str(index)) if str(index) in arrays else layer
        for index, layer in enumerate(filter_.layers)
    )
    return replace(filter_, layers=tuple(layers))


def _flatten(value: Any, name: str) -> Iterator[tuple[str, np.ndarray]]:
    """Yield the arrays and numbers in nested dataclasses and tuples by their dotted names. None yields nothing."""
    if is_dataclass(value):
        parts = {field: getattr(value, field) for field in settings_of(value)}
    elif isinstance(value, tuple | list):
        parts = {str(index): part for index, part in enumerate(value)}
    else:
        yield from [] if value is None else [(name, np.array(value, order="C"))]
        return
    yield name, np.array(len(parts))
    for key, part in parts.items():
        yield from _flatten(part, f"{name}.{key}")


def _restore(kind: Any, arrays: Arrays, name: str) -> Any:
    """Invert :func:`_flatten` for a value of an annotated type. Raises TypeError for a type that isn't supported."""
    origin = get_origin(kind)
    arguments = get_args(kind)
    if name not in arrays:
        return None
    if origin is Union:
        [kind] = (option for option in arguments if option is not NoneType)
        return _restore(kind, arrays, name)
    if isinstance(kind, type) and is_dataclass(kind):
        hints = get_type_hints(kind)
        return kind(**{field: _restore(hints[field], arrays, f"{name}.{field}") for field in settings_of(kind)})
    if origin in (tuple, list):
        kinds = arguments[:1] * int(arrays[name]) if origin is list or ... in arguments else arguments
        return origin(_restore(part, arrays, f"{name}.{index}") for index, part in enumerate(kinds))
    if kind in (bool, int, float, np.ndarray):
        return arrays[name] if kind is np.ndarray else kind(arrays[name])
    raise TypeError(f"{name} is a {kind}, which can't be handed over")
