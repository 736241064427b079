"""Filter files: safetensors, which hold only numbers and text.

The header entry ``tempcons-filter`` holds JSON with these keys:

- ``version``: 1.
- ``name``: the name of the edit.
- ``licences``: the licence of each network that made the filter.
- ``commercial_use``: whether all of these allow commercial use. ``tempcons apply`` then doesn't use the head parser.
- ``layers``: the kind of each layer, starting with the bottom layer. The arrays of layer i are named ``i.NAME``.

These are the arrays of the four main kinds of layer. :mod:`.stored_layers` lists the other kinds.

``surface``
    - ``darken``: the factor by which the source is darkened, as a 512 px PNG in the template's UV layout.
    - ``brighten``, ``peak``: the added light. ``brighten`` is a PNG like ``darken``, and stores sqrt(light / ``peak``).
    - ``offsets``, ``expressions``, ``weights``, ``gains``: the displacement of the mesh.
``portrait``
    - ``count``, ``strength``: the number of sprites, and their opacity. The arrays of sprite j are named ``j.NAME``.
    - ``film``, ``points``: a sprite's premultiplied RGBA image, and the keyframe's mesh in that image.
    - ``covered``: whether the sprite hides the mouth and each eye.
    - ``light``, ``softness``: the light and the blur of the keyframe.
``restyled``
    - ``weights.j``: the weights of the analogy network.
    - ``gain``: how much of the frame's brightness the layer keeps.
    - ``side``, ``strength``: the largest image side that it works at, and its opacity.
``glasses``
    - ``lens``: eight parameters of the rim's shape.
    - ``colour``, ``transmission``: the colour of the rim, and how much light the lenses let through.
    - ``fit`` (optional): the head and the light that the pair was made for.
"""

import json
import logging
import re
import shlex
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

import numpy as np
from safetensors import SafetensorError, safe_open
from safetensors.numpy import save

from tempcons.base.runtime.run_files import final_folder
from tempcons.compositing.layer import Layer
from tempcons.errors import InputError
from tempcons.networks.weights.arrays import holds_style
from tempcons.studio.filters.filter import Filter
from tempcons.studio.filters.stored_layers import decode_layer, encode_layer
from tempcons.video.images import IMAGE_SUFFIXES, VIDEO_SUFFIXES, is_photo
from tempcons.video.write import atomic_file

SUFFIX = ".safetensors"
FORMAT, VERSION = "tempcons-filter", 1
MAX_BYTES = 16_000_000  # maximum size of a filter file
MAX_LAYERS = 8
MAX_TEXT = 400  # maximum number of characters in the name and in each licence
log = logging.getLogger(__name__)


def save_filter(path: str | Path, filter_: Filter) -> Path:
    """Write a filter, and return its path.

    Raises:
        InputError: it can't be written; nothing is left under the final name.

    Example:
        >>> import tempcons
        >>> path = tempcons.save_filter("subtle.safetensors", tempcons.find_filter("lipstick").scaled(0.5))
        >>> len(tempcons.find_filter(path).layers)
        1
    """
    path = Path(path).expanduser()
    encoded = [encode_layer(layer) for layer in filter_.layers]
    arrays = {
        f"{index}.{name}": np.ascontiguousarray(array)
        for index, (_, layer_arrays) in enumerate(encoded)
        for name, array in layer_arrays.items()
    }
    description = {
        "format": FORMAT,
        "version": VERSION,
        "name": filter_.name[:MAX_TEXT],
        "licences": dict(filter_.licences),
        "commercial_use": filter_.commercial_use,
        "layers": [kind for kind, _ in encoded],
    }
    # Use a single metadata entry, because safetensors writes several in a random order.
    data = save(arrays, {FORMAT: json.dumps(description)})
    with atomic_file(path) as partial:
        partial.write_bytes(data)
    return path


def load_filter(path: Path) -> Filter:
    """Read a filter.

    Raises:
        InputError: the file is missing, too large, damaged, not a filter, or of a newer format.
    """
    if not path.is_file():
        raise InputError("filter", f"no such file: {path}", f"the working directory is {Path.cwd()}")
    if is_photo(path) or path.suffix.lower() in IMAGE_SUFFIXES:
        remedy = "for a painted frame, run tempcons paint; tempcons apply --help lists the ready-made filters"
        raise InputError("filter", f"{path} is a picture, not a filter", remedy)
    if path.suffix.lower() in VIDEO_SUFFIXES:
        remedy = "name the filter first, as in: tempcons apply beard talk.mp4"
        raise InputError("filter", f"{path} is a video, not a filter", remedy)
    if holds_style(path):
        remedy = f"it needs a run: tempcons clip.path=CLIP edit=examples {shlex.quote(f'edit.file={path}')}"
        raise InputError("filter", f"{path} is a style, not a filter", remedy)
    if (size := path.stat().st_size) > MAX_BYTES:
        finding = f"{path} has {size / 1e6:.0f} MB; a filter has at most {MAX_BYTES / 1e6:.0f} MB"
        raise InputError("filter", finding, f"give the filter{SUFFIX} of a run")
    try:
        with safe_open(path, "np") as file:
            description = _read_description(path, file.metadata() or {})
            arrays = {name: file.get_tensor(name) for name in file.keys()}  # noqa: SIM118
        return _decode_filter(description, arrays)
    except PermissionError as error:
        raise InputError("filter", f"{path} may not be read", "check its permissions") from error
    except (SafetensorError, OSError, ValueError, TypeError, KeyError, RecursionError) as error:
        reason = _printable(f"no {error}" if isinstance(error, KeyError) else str(error))[:120]
        raise InputError("filter", f"{path} is damaged, or not a filter ({reason})", "copy or make it again") from error


def _read_description(path: Path, header: Mapping[str, str]) -> dict[str, Any]:
    if FORMAT not in header:
        raise InputError("filter", f"{path} holds tensors, but no filter", f"give the filter{SUFFIX} of a run")
    description = json.loads(header[FORMAT])
    version = description["version"]
    if not isinstance(version, int) or version < 1:
        raise ValueError("its version is not a positive integer")
    if version > VERSION:
        finding = f"{path} has format {version}, and this tempcons reads up to {VERSION}"
        raise InputError("filter", finding, "update tempcons")
    return description


def _decode_filter(description: Mapping[str, Any], arrays: Mapping[str, np.ndarray]) -> Filter:
    kinds = description["layers"]
    licences = dict(description["licences"])
    if not 1 <= len(kinds) <= MAX_LAYERS:
        raise ValueError(f"{len(kinds)} layers")
    layers = []
    for index, kind in enumerate(kinds):
        layer_arrays = {name.split(".", 1)[1]: array for name, array in arrays.items() if name.startswith(f"{index}.")}
        layers.append(decode_layer(kind, layer_arrays))
    licences = {_printable(source): _printable(licence) for source, licence in licences.items()}
    return Filter(_printable(description["name"]), tuple(layers), licences, description["commercial_use"] is True)


def _printable(text: str) -> str:
    """Replace control characters in a file's text, which a terminal could interpret, and truncate it."""
    return re.sub(r"[\x00-\x1f\x7f-\x9f\ud800-\udfff]", " ", text)[:MAX_TEXT]


def save_run_filter(
    folder: Path, name: str, baked: tuple[Layer, ...] | None, weights: Iterable[Mapping[str, Any]]
) -> dict[str, Path]:
    """Write a run's layers as a filter, with the licences of its ``weights``, and return ``{"filter": path}``.

    If they can't be a filter, log why and return nothing. ``baked`` is None if the edit needs the generator's pixels.
    """
    if baked is None:
        log.info("filter: %s can't be saved as a filter, as it needs the generator's pixels for each video", name)
        return {}
    if len(baked) > MAX_LAYERS:
        log.info("filter: %s can't be saved as a filter, as it has more than %d layers", name, MAX_LAYERS)
        return {}
    licences = {record["name"]: record["licence"] for record in weights}
    path = save_filter(folder / f"filter{SUFFIX}", Filter(name, baked, licences, commercial_use=False))
    log.info("filter: %s; tempcons apply puts it on other videos", final_folder(folder) / path.name)
    return {"filter": path}
