"""Reads a clip's codes in the forms in which other tools save them. No file runs code."""

import re
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import torch
from torch import Tensor

from tempcons.base.runtime.run_files import RESULT_FILE
from tempcons.consistency.setup.checks import checked_codes
from tempcons.errors import InputError, WeightsError
from tempcons.networks.weights.layouts import is_array
from tempcons.networks.weights.load import explain_read_errors, read_file
from tempcons.networks.weights.pickles import as_tensor
from tempcons.networks.weights.run_result import ResultFile, holds_result
from tempcons.video.images import natural_key

SUFFIXES = ".safetensors", ".latent", ".npy", ".npz", ".pt", ".pth"  # the files that are read in a folder
# The names by which the codes are recognised among a file's other arrays.
NAMES = "codes", "latent", "latents", "latent_tensor", "w", "ws", "w_plus"
# A tensor from expand(), or a list that repeats one, can be far larger than its file. This many values take 1 GB.
MAX_EXPANDED_VALUES = 1 << 28
REMEDY = "save one array (T, ...) of finite numbers as .safetensors, .npy or .pt"


def read_codes(path: Path) -> Tensor:
    """Read codes (T, ...) as float32.

    Args:
        path: a file with one array, or with a list or a dictionary that has an entry for each frame; or a folder with a
            file for each frame. Frames are sorted by the numbers in their names. A run's result works too.

    Raises:
        InputError: it has no such codes.
    """
    if file := find_result(path):
        return checked_codes(ResultFile.read(file).codes())
    files = _files_in(path) if path.is_dir() else [path]
    parts: list[Tensor] = []
    try:
        for file in files:
            with explain_read_errors(file):
                parts += _arrays(read_file(file))
    except WeightsError as error:
        raise InputError("codes", error.what, error.hint if "pickled" in error.what else REMEDY) from error
    shapes = sorted({tuple(part.shape) for part in parts})
    if len(shapes) > 1:
        raise InputError("codes", f"{path} has codes of the shapes {shapes[0]} and {shapes[1]}", REMEDY)
    if (count := len(parts) * parts[0].numel()) > max(MAX_EXPANDED_VALUES, sum(file.stat().st_size for file in files)):
        raise InputError("codes", f"{path} would expand to {count:,} numbers", "save the codes after .contiguous()")
    # A frame's code is usually saved as a batch of one.
    codes = torch.cat(parts) if len(parts) == 1 or len(parts[0]) == 1 else torch.stack(parts)
    if not codes.isfinite().all():
        raise InputError("codes", f"{path} has numbers that are not finite", "check how they were made")
    return checked_codes(codes)


def find_result(path: Path) -> Path | None:
    """Return the file of a run's result, given that file or the run's folder; None for any other codes."""
    file = path / RESULT_FILE if path.is_dir() else path
    return file if holds_result(file) else None


def in_shape(codes: Tensor, shape: Sequence[int]) -> Tensor | None:
    """Return codes as (T, *shape), or None if they don't fit.

    Axes of length 1 may be added or removed. A code of W, (D,), is repeated for each row of W+, (L, D).
    """
    given = [length for length in codes.shape[1:] if length != 1]
    wanted = [length for length in shape if length != 1]
    if given == wanted:
        return codes.reshape(-1, *shape)
    if len(shape) == 2 and given == [shape[1]]:
        return codes.reshape(-1, 1, shape[1]).repeat(1, shape[0], 1)
    return None


def _files_in(folder: Path) -> list[Path]:
    """Return the files of codes in a folder. Some tools give each frame a folder of its own, so those count too."""
    for pattern in "[!.]*", "[!.]*/[!.]*":
        if files := [path for path in folder.glob(pattern) if path.suffix in SUFFIXES]:
            return sorted(files, key=lambda path: natural_key(path.as_posix()))
    raise InputError("codes", f"the folder {folder} has no file of codes", f"these are read: {', '.join(SUFFIXES)}")


def _arrays(contents: Any) -> list[Tensor]:
    """Return the one array in a file's contents, or those of its frames in their order."""
    contents = _without_extras(contents)
    if isinstance(contents, dict) and all(re.search(r"\d", str(name)) for name in contents):
        contents = [contents[name] for name in sorted(contents, key=lambda name: natural_key(str(name)))]
    entries = contents if isinstance(contents, list | tuple) and contents else [contents]
    return [_array(_without_extras(entry)) for entry in entries]


def _without_extras(contents: Any) -> Any:
    """Take the codes out of a dictionary that also has notes, empty markers or images. Anything else is kept."""
    if not isinstance(contents, dict):
        return contents
    entries = {name: value for name, value in contents.items() if _may_be_codes(value)}
    entries = {name: value for name, value in entries.items() if name in NAMES} or entries
    return next(iter(entries.values())) if len(entries) == 1 else entries


def _may_be_codes(value: Any) -> bool:
    """Return whether a value is an array of several numbers, or a container with an array or a dictionary in it."""
    if isinstance(value, dict | list | tuple):
        items = value.values() if isinstance(value, dict) else value
        return any(is_array(item) or isinstance(item, dict) for item in items)
    return is_array(value) and _tensor(value).numel() > 1


def _array(value: Any) -> Tensor:
    if isinstance(value, dict) and value:
        names = ", ".join(map(str, list(value)[:6]))
        raise WeightsError("codes", f"it isn't clear which of {len(value)} entries ({names}) has the codes")
    if not is_array(value) or not _tensor(value).ndim:
        raise WeightsError("codes", "no array of codes")
    return _tensor(value)


def _tensor(value: Any) -> Tensor:
    """Like :func:`as_tensor`, but accept an expanded tensor, whose size :func:`read_codes` limits."""
    return value.detach() if isinstance(value, Tensor) else as_tensor(value)
