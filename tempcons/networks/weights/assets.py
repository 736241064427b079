"""Weights that ship with the package or are written by runs: safetensors files with settings in the header."""

import json
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from safetensors import SafetensorError, safe_open
from safetensors.torch import save
from torch import Tensor

from tempcons.base.cache import hash_file
from tempcons.base.runtime.new_files import write_atomically
from tempcons.errors import WeightsError, near_names
from tempcons.networks.weights.arrays import ASSETS


@dataclass(frozen=True)
class Asset:
    """A file's tensors (float32), settings, and record for manifests: name, kind, sha256, licence, card."""

    tensors: dict[str, Tensor]
    config: dict[str, Any]
    record: dict[str, str]


def list_assets() -> list[str]:
    """Return the names of the weights that ship with the package."""
    return sorted(path.stem for path in ASSETS.glob("*.safetensors"))


def load_asset(name: str, kind: str | None = None) -> Asset:
    """Load weights that ship with the package, and check their ``kind`` if one is given.

    Raises:
        WeightsError: the file is missing, damaged, or of another kind.
    """
    if name not in list_assets():
        raise WeightsError("weights", f"no weights named {name!r}", near_names(name, list_assets()))
    return read_asset(ASSETS / f"{name}.safetensors", kind)


def read_asset(path: Path, kind: str | None = None) -> Asset:
    """Read a file written by :func:`save_asset`.

    Raises:
        WeightsError: the file is missing, damaged, or of another kind.
    """
    try:
        with safe_open(path, "pt") as file:
            header = file.metadata()
            tensors = {name: file.get_tensor(name) for name in file.keys()}  # noqa: SIM118
        record = {"name": path.stem, "kind": header["kind"], "sha256": hash_file(path)}
        record |= {"licence": header["licence"], "card": header["card"]}
        config = dict(json.loads(header["config"]))
    except (KeyError, TypeError, ValueError) as error:
        raise WeightsError("weights", f"{path} has a damaged header", "make it again, or reinstall") from error
    except (SafetensorError, OSError) as error:
        raise WeightsError("weights", f"can't read {path} ({error})", "make it again, or reinstall") from error
    if kind not in (None, header["kind"]):
        raise WeightsError("weights", f"{path} holds {header['kind']}, not {kind}")
    # Clone, because the last bits of a matrix product depend on the memory alignment of its operands.
    tensors = {n: value.float().clone() if value.is_floating_point() else value for n, value in tensors.items()}
    return Asset(tensors, config, record)


def save_asset(
    path: Path,
    tensors: dict[str, Tensor],
    kind: str,
    config: dict[str, Any],
    licence: str = "Apache-2.0",
    half: bool = True,
) -> None:
    """Write tensors, as float16 unless ``half`` is off, with settings and licence in the header."""
    stored = {
        name: (value.half() if half and value.is_floating_point() else value).detach().cpu().contiguous()
        for name, value in tensors.items()
    }
    header = {"kind": kind, "config": json.dumps(config), "licence": licence, "card": f"{path.stem}.md"}
    write_atomically(path, save(stored, metadata=header))  # save_file would make the file readable only by its owner


def save_state(path: Path, tensors: dict[str, Tensor], config: dict[str, Any]) -> None:
    """Write full-precision tensors of a run: codes, tuned generators."""
    save_asset(path, tensors, "run", config, licence="as the weights it was tuned from", half=False)


def load_state(path: Path) -> tuple[dict[str, Tensor], dict[str, Any]]:
    """Read the tensors and settings written by :func:`save_state`."""
    asset = read_asset(path, "run")
    return asset.tensors, asset.config
