"""Loads the recorded outputs of the reference implementations, which tests/oracles/README.md describes."""

import hashlib
import json
import os
import re
import zlib
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import numpy as np
import pytest
import torch
from safetensors.torch import load_file
from torch import Tensor, nn

BUNDLED = Path(__file__).parents[1] / "oracles"
FURTHER = Path(os.environ.get("TEMPCONS_ORACLES", BUNDLED / "../../../shared/oracles")).resolve()
SAMPLE_STRIDE = 11  # It divides no side of an output, so the samples fall on all rows and columns.


def cases(name: str) -> list[Any]:
    """Return a parameter for each case NAME_*.json. If there is none, return one that skips the test."""
    paths = {path.stem: path for folder in (FURTHER, BUNDLED) for path in folder.glob(f"{name}_*.safetensors")}
    if paths:
        return [pytest.param(path.with_suffix(".json"), id=stem) for stem, path in sorted(paths.items())]
    reason = f"no oracle {name}_*.json in {FURTHER} (set TEMPCONS_ORACLES)"
    return [pytest.param(None, id=name, marks=pytest.mark.skip(reason=reason))]


def manifest(name: str) -> dict[str, Any]:
    """Read a table of a network's keys."""
    return json.loads((BUNDLED / f"{name}.json").read_text(encoding="utf-8"))


def manifest_state(name: str, device: str = "cpu") -> dict[str, Tensor]:
    """Zeros of every shape and type in a manifest."""
    entries = manifest(name)["keys_in_state_dict_order"]
    return {k: torch.zeros(shape, dtype=getattr(torch, kind), device=device) for k, (shape, kind) in entries.items()}


def fill_by_rule(state: Mapping[str, Tensor], rule: Mapping[str, Any]) -> dict[str, Tensor]:
    """The state of an oracle: every tensor made from its key, shape and the rule's seed."""
    return {key: _value(key, tensor, rule) for key, tensor in state.items()}


def _value(key: str, tensor: Tensor, rule: Mapping[str, Any]) -> Tensor:
    kind, mean, std = next(entry[1:] for entry in rule["rules"] if re.fullmatch(entry[0], key))
    if kind == "keep":
        return tensor.clone()
    shape = tuple(tensor.shape)
    seed = (zlib.crc32(key.encode("utf-8")) ^ rule["seed"]) & 0xFFFFFFFF
    x = np.random.RandomState(seed).standard_normal(int(np.prod(shape))).reshape(shape)
    if kind == "abs":
        x = np.abs(x)
    elif kind == "fan_in":
        x /= np.sqrt(np.prod(shape[1:]))
    x *= std
    x += mean
    return torch.from_numpy(np.asarray(x)).float()


def filled[Network: nn.Module](network: Network, rule: Mapping[str, Any]) -> Network:
    """The network with the state of a rule, checked against the recorded hash if there is one."""
    state = fill_by_rule(network.state_dict(), rule)
    if "sha256" in rule:
        assert state_sha256(state) == rule["sha256"]
    network.load_state_dict(state, assign=True)
    return network.eval()


def state_sha256(state: Mapping[str, Tensor]) -> str:
    digest = hashlib.sha256()
    for key in sorted(state):
        digest.update(key.encode("utf-8"))
        digest.update(state[key].contiguous().numpy())
    return digest.hexdigest()


@dataclass(frozen=True)
class Case:
    """One oracle: its description and its tensors, without the in/, out/ and state/ prefixes."""

    info: dict[str, Any]
    inputs: dict[str, Tensor]
    outputs: dict[str, Tensor]
    state: dict[str, Tensor]
    path: Path

    def number_in_calls(self, name: str) -> int:
        """The value of ``name=`` in the calls on record."""
        found = re.search(rf"{name}=(\d+)", str(self.info["calls"]))
        assert found is not None, name
        return int(found[1])

    def close(self, name: str, got: Tensor) -> None:
        """Compare with a recorded output at the case's own tolerance."""
        want = self.outputs[name]
        if shape := self.info.get("sampled", {}).get(name):
            assert list(got.shape) == shape
            got = got.flatten()[::SAMPLE_STRIDE]
        rtol, atol = self.tolerance(want)
        torch.testing.assert_close(got, want, rtol=rtol, atol=atol)

    def tolerance(self, want: Tensor) -> tuple[float, float]:
        stated = self.info["tolerance"]
        text = stated if isinstance(stated, str) else stated["suggested"]
        rtol, atol = (re.search(rf"{word} ([0-9.e+-]+)", text) for word in ("rtol", "atol"))
        scale = float(want.std()) if "code std" in text else 1.0
        return float(rtol[1]) if rtol else 0.0, float(atol[1]) * scale if atol else 0.0


def load_case(path: Path) -> Case:
    tensors = load_file(path.with_suffix(".safetensors"))

    def part(prefix: str) -> dict[str, Tensor]:
        return {k.removeprefix(prefix): v for k, v in tensors.items() if k.startswith(prefix)}

    info = json.loads(path.read_text(encoding="utf-8"))
    state = part("state/")
    if shapes := info.get("state_shapes"):
        state |= fill_by_rule({key: torch.empty(shape) for key, shape in shapes.items()}, info["state_rule"])
        assert state_sha256(state) == info["state_rule"]["sha256"]
    return Case(info, part("in/"), part("out/"), state, path)


def images(uint8: Tensor) -> Tensor:
    return uint8.float() / 127.5 - 1
