"""Reads the codes and the tuned weights in a run's ``result.safetensors``.

:mod:`tempcons.consistency.result_file` describes the format.
"""

import hashlib
import json
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import torch
from safetensors import SafetensorError, safe_open
from torch import Tensor, nn

from tempcons.errors import InputError
from tempcons.networks.clip_detail import DetailedGenerator
from tempcons.networks.generator import FaceGenerator
from tempcons.networks.module_copy import COMPILED_MODULE
from tempcons.networks.weights.fitted_generator import adapt_to_format_1
from tempcons.networks.weights.stored_detail import BUFFER, with_stored_detail

FORMAT = 2
HEADER_KEY = "tempcons"
WEIGHTS = "weights."
# The size of an unchanged weight may differ by this fraction, because loading rounds differently on another machine.
SIZE_TOLERANCE = 1e-3


@dataclass(frozen=True)
class ResultFile:
    """The contents of a result's file."""

    path: Path
    header: dict[str, Any]
    tensors: dict[str, Tensor]

    @classmethod
    def read(cls, path: Path, with_tensors: bool = True) -> ResultFile:
        """Read a file, or only its header; InputError if it is damaged or of a newer format."""
        try:
            with safe_open(path, "pt") as file:
                header = dict(json.loads(file.metadata()[HEADER_KEY]))
                if (version := header.pop("format")) > FORMAT:
                    finding = f"{path} has format {version}, and this version reads format {FORMAT}"
                    raise InputError("load", finding, "upgrade tempcons")
                tensors = {name: file.get_tensor(name) for name in (file.keys() if with_tensors else [])}
            if with_tensors and header.pop("sha256") != checksum(tensors, header):
                raise ValueError("the checksum differs")
        except (SafetensorError, OSError, KeyError, TypeError, ValueError) as error:
            raise InputError("load", f"{path} is damaged ({error})", "copy it again, or repeat the run") from error
        return cls(path, header, tensors)

    def codes(self) -> Tensor:
        """Return the codes (T, ...) after the edit and phase 1."""
        first = self.tensors["codes.first"]
        varying = self.tensors["codes.varying"]
        codes = first.expand(len(varying), *first.shape).clone()
        codes[:, self.tensors["codes.varies"]] = varying
        return codes

    def changed_weights(self) -> dict[str, Tensor]:
        """Return the tensors that differ from the original generator's, by their names in its state dict."""
        names = [name for name in self.tensors if name.startswith(WEIGHTS)]
        return _with_plain_names({name.removeprefix(WEIGHTS): self.tensors[name] for name in names})

    def is_rendered_by(self, generator: nn.Module) -> bool:
        """Return whether a generator has all the weights that the result has changed, to the stored precision."""
        state = _with_plain_names(tensors_of(generator))
        changed = self.changed_weights()
        if changed.pop(BUFFER, None) is not None and not isinstance(generator, DetailedGenerator):
            return False
        return all(name in state and state[name].to(value.dtype).equal(value) for name, value in changed.items())

    def tuned[Generator: nn.Module](self, original: Generator) -> Generator:
        """Return the frozen generator of the result. It takes over the original's weights, and changes them.

        Raises:
            InputError: the result was made with another generator.
        """
        changed = self.changed_weights()
        original = with_stored_detail(original, changed)
        if isinstance(original, FaceGenerator):
            original.adopt_buffers(changed)
            if late_fields := self.header.get("late_fields"):
                changed["late_fields"] = torch.tensor(late_fields)
            adapt_to_format_1(original, changed)
        if problem := _mismatch(tensors_of(original), changed, _with_plain_names(self.header["unchanged"])):
            finding = f"{self.path} was made with another generator: {problem}"
            raise InputError("load", finding, "pass the one that the run started from, with its weights, as generator=")
        original.load_state_dict(changed, strict=False)
        return original.requires_grad_(False).eval()


def holds_result(path: Path) -> bool:
    """Return whether a file has the entries of a run's result."""
    try:
        with safe_open(path, "pt") as file:
            return "codes.varies" in set(file.keys())
    except SafetensorError, OSError:
        return False


def _with_plain_names(weights: dict[str, Any]) -> dict[str, Any]:
    """Remove what ``torch.compile`` adds to the names of weights, which files of earlier releases have."""
    return {name.replace(f"{COMPILED_MODULE}.", ""): value for name, value in weights.items()}


def _mismatch(state: dict[str, Tensor], changed: dict[str, Tensor], unchanged: dict[str, float]) -> str:
    """Describe the first difference between a generator's weights and those that a file expects; "" for none."""
    for name in sorted({*state, *changed, *unchanged}):
        if name not in state or (name not in changed and name not in unchanged):
            return f"only one of them has {name}"
        if name in changed and changed[name].shape != state[name].shape:
            return f"{name} has another shape"
        if name in unchanged and abs(weight_size(state[name]) - unchanged[name]) > SIZE_TOLERANCE * unchanged[name]:
            return f"{name} has other values"
    return ""


def tensors_of(module: nn.Module) -> dict[str, Tensor]:
    """Return the tensors of a module's state dict, on the CPU."""
    return {name: value.detach().cpu() for name, value in module.state_dict().items() if isinstance(value, Tensor)}


def weight_size(value: Tensor) -> float:
    """Return the sum of the finite magnitudes, by which a weight is recognised without storing it."""
    return (value if value.is_complex() else value.double()).abs().nan_to_num(0, 0).sum().item()


def checksum(tensors: Mapping[str, Tensor], header: Mapping[str, Any]) -> str:
    """Return the SHA-256 of a result's tensors and header."""
    digest = hashlib.sha256(json.dumps(header, sort_keys=True).encode())
    for name, value in sorted(tensors.items()):
        digest.update(f"{name} {value.dtype} {list(value.shape)}".encode())
        digest.update(value.flatten().view(torch.uint8).numpy().tobytes())
    return digest.hexdigest()
