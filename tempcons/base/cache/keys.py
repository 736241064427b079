"""Cache keys: digests of the contents of whatever a stage reads, such as frames, codes, networks and settings."""

import dataclasses
import hashlib
import json
import os
import sys
from collections.abc import Mapping
from functools import lru_cache
from pathlib import Path
from typing import Any

import numpy as np

# Attributes of a network that training switches on and off. They are not part of what it has learned.
MODES = ("training", "checkpointing")
PLAIN = str | int | float | None


def make_key(stage: str, depends: Mapping[str, Any]) -> str:
    """Return a key of 16 hex digits that changes when the contents of anything in ``depends`` change."""
    text = json.dumps([stage, describe(depends)], sort_keys=True)
    return hashlib.sha256(text.encode()).hexdigest()[:16]


def describe(value: Any) -> Any:
    """Convert a value to plain JSON types, with a digest in place of each array, tensor and network.

    A dataclass is described by all fields that its comparison uses, so a new field can't be forgotten. A class can
    describe itself instead, with a method ``cache_key()``. Any other object, such as a path, is described by its text.
    """
    torch = sys.modules.get("torch")  # without torch, there are no tensors either
    networks = dict[int, str]()

    def convert(value: Any) -> Any:
        if isinstance(value, PLAIN):
            return value
        if hasattr(value, "cache_key"):
            return convert(value.cache_key())
        if isinstance(value, Mapping):
            return {str(name): convert(item) for name, item in value.items()}
        if isinstance(value, list | tuple):
            return [convert(item) for item in value]
        if isinstance(value, np.ndarray):
            digest = make_key("objects", {"items": list(value)}) if value.dtype == object else hash_array(value)
            return f"{value.dtype} {value.shape} {digest}"
        if torch and isinstance(value, torch.Tensor):
            data = value.detach().cpu().contiguous().flatten().view(torch.uint8)  # NumPy has no bfloat16
            return f"{value.dtype} {tuple(value.shape)} {hash_array(data.numpy())}"
        if torch and isinstance(value, torch.nn.Module):
            if id(value) not in networks:  # the inputs of a stage often share one generator
                networks[id(value)] = _hash_network(value)
            return networks[id(value)]
        if dataclasses.is_dataclass(value):
            return {item.name: convert(getattr(value, item.name)) for item in dataclasses.fields(value) if item.compare}
        return str(value)

    return convert(value)


def _hash_network(network: Any) -> str:
    """Hash the weights of a PyTorch module, and the class and the plain attributes of each of its submodules."""
    layers = {name: [repr(type(layer)), _plain_attributes(layer)] for name, layer in network.named_modules()}
    weights = dict(network.named_parameters()) | dict(network.named_buffers())
    return make_key("network", {"layers": layers, "weights": weights})


def _plain_attributes(layer: Any) -> dict[str, Any]:
    """Return the attributes that are plain values, or that describe themselves."""
    attributes = {name: value for name, value in vars(layer).items() if name not in MODES}
    return {
        name: value for name, value in attributes.items() if isinstance(value, PLAIN) or hasattr(value, "cache_key")
    }


def hash_array(array: np.ndarray) -> str:
    """Return the SHA-256 of an array's values."""
    return hashlib.sha256(np.ascontiguousarray(array).data).hexdigest()


def hash_file(path: Path) -> str:
    """Return the SHA-256 of a file."""
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def hash_file_once(path: Path | str) -> str:
    """Like :func:`hash_file`, but the file is read again only after its size or modification time has changed."""
    status = os.stat(path)
    return _hash_version(os.path.abspath(path), status.st_mtime_ns, status.st_size)


@lru_cache(4096)
def _hash_version(path: str, changed: int, size: int) -> str:
    return hash_file(Path(path))
