"""The file that stores a result: its codes, the weights that differ from the original ones, its warp and metrics.

It is a safetensors file, so reading it runs no code. Format 2 has these tensors:

- ``codes.first``: the first frame's code.
- ``codes.varies``: a mask of the code's values that differ between frames.
- ``codes.varying``: those values, for every frame.
- ``weights.NAME``: each tensor that differs from the original generator's. A StyleGAN's are in half precision.
- ``weights.stored_detail``: after ``inversion=joint``, the unedited crops and the network that computes their noise
  maps (:mod:`tempcons.networks.weights.stored_detail`). Format 1 lacks it, and may have fitted maps and a warp
  among the weights (:mod:`tempcons.networks.weights.fitted_generator`).
- ``flows``: (T, 2, 64, 64) in half precision, the warp of the motion step in fractions of the width and height. A
  result without that step lacks it.
- ``rendering``: for a user's generator, up to 32 x 32 pixels of the first frame, which loading checks. Files from
  before 1.0 may lack it.

The metadata ``tempcons`` are JSON with ``format``, the edit's ``name``, ``frame_ids``, ``metrics``, the name of a
published ``generator``, a checksum, and ``unchanged``: the sum of absolute values of each unchanged tensor, by which
the original generator is recognised.
"""

import json
import math
import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import numpy as np
import torch
from safetensors.torch import save
from torch import Tensor, nn

from tempcons.base.runtime.new_files import write_atomically
from tempcons.base.runtime.run_files import RESULT_FILE
from tempcons.consistency.edited_video import Rendering
from tempcons.errors import InputError
from tempcons.networks.clip_detail import DetailedGenerator
from tempcons.networks.family import load_generator_file, load_published
from tempcons.networks.generator import FaceGenerator
from tempcons.networks.mobile_stylegan import MobileStyleGAN
from tempcons.networks.module_checks import are_equal
from tempcons.networks.module_copy import copy_of
from tempcons.networks.module_generator import unwrapped
from tempcons.networks.render import device_of, render_images
from tempcons.networks.weights.fetch import fetch_packaged
from tempcons.networks.weights.run_result import (
    FORMAT,
    HEADER_KEY,
    WEIGHTS,
    ResultFile,
    checksum,
    tensors_of,
    weight_size,
)
from tempcons.networks.weights.settings import MOBILE, SIZES
from tempcons.networks.weights.stored_detail import BUFFER, pack_detail

FLOWS = "flows"
LICENCE = "that of the generator that it was tuned from"
RENDERING, RENDERING_PX = "rendering", 32  # the entry with some pixels of the first frame, and its largest side


@dataclass(frozen=True)
class StoredResult:
    """The result of the phases for one layer of an edit."""

    name: str  # the edit's name
    codes: Tensor  # (T, ...)
    generator: nn.Module
    frame_ids: Sequence[int]
    metrics: Mapping[str, float] = field(default_factory=dict)
    flows: Tensor | None = None  # (T, 2, G, G) of the motion step, for the generator's own images

    @classmethod
    def of(cls, name: str, result: Rendering, frame_ids: np.ndarray, metrics: Mapping[str, float]) -> StoredResult:
        """Take the user's own module and images from a result of the phases. The flows are rounded as in a file."""
        flows = None if result.flows is None else result.generator.own_flows(result.flows).half().float()
        return cls(name, result.codes, unwrapped(result.generator), frame_ids.tolist(), metrics, flows)


def write_results(
    folder: Path, results: Sequence[StoredResult], original: nn.Module, published: object, device: torch.device
) -> None:
    """Write one file for each result, in place of the folder's earlier ones.

    Args:
        original: the generator before the inversion, the edit and the phases.
        published: the setting ``family.generator``. If it names published weights, they are loaded by that name.
        device: where a user's generator renders the pixels by which it is recognised.
    """
    if isinstance(original, MobileStyleGAN) and isinstance(published, str) and published != MOBILE:
        # The run started from an earlier result. Stored against the published weights, this one loads without that.
        published = MOBILE
        original = load_published(MOBILE, original.size).generator
    before = tensors_of(original)
    base = {"name": published, "size": original.size} if isinstance(published, str) and published in SIZES else None
    paths = [_path(folder, index) for index in range(len(results))]
    for path, result in zip(paths, results, strict=True):
        after = tensors_of(result.generator)
        if isinstance(result.generator, DetailedGenerator):
            after[BUFFER] = pack_detail(result.generator.detail.fixed_at(result.codes), before)
        changed = {name: value for name, value in after.items() if name not in before or not value.equal(before[name])}
        # Half precision is known to render a StyleGAN's frames within rounding. Any other network may need more.
        is_half = isinstance(result.generator, FaceGenerator)
        tensors = {WEIGHTS + name: _half(value) if is_half else value.clone() for name, value in changed.items()}
        codes = result.codes.detach().cpu()
        varies = (codes != codes[0]).any(0)
        tensors |= {"codes.first": codes[0].clone(), "codes.varies": varies, "codes.varying": codes[:, varies]}
        if result.flows is not None:
            tensors[FLOWS] = result.flows.half()
        if not isinstance(result.generator, FaceGenerator):
            tensors[RENDERING] = _sampled_pixels(result.generator, codes, device)
        header: dict[str, Any] = {
            "name": result.name,
            "frame_ids": list(map(int, result.frame_ids)),
            "metrics": dict(result.metrics),
            "generator": base,
            "unchanged": {name: float(f"{weight_size(after[name]):.6g}") for name in after if name not in changed},
            "licence": LICENCE,
        }
        tensors = {name: value.contiguous() for name, value in tensors.items()}
        header = {"format": FORMAT, **header, "sha256": checksum(tensors, header)}
        write_atomically(path, save(tensors, {HEADER_KEY: json.dumps(header)}))


def read_result(
    folder: Path, generator: nn.Module | str | Path | None, layer: int | str, device: torch.device
) -> StoredResult:
    """Read a result that :func:`write_results` wrote. Its generator is a frozen float32 copy on the CPU.

    Args:
        generator: the original generator, or the path of its StyleGAN2 checkpoint; None for published weights.
        layer: the position of the result, or its name.
        device: where the generator is tried.

    Raises:
        TempconsError: there is no such result, its file is damaged or of a newer format, or it needs another generator.
    """
    path = _find(folder, layer)
    file = ResultFile.read(path)
    header = file.header
    tensors = file.tensors
    codes = file.codes()
    tuned = file.tuned(_original(path, header, generator))
    if RENDERING in tensors and not are_equal(_sampled_pixels(tuned, codes, device), tensors[RENDERING]):
        finding = f"{path} was made with another generator: this one has the same weights, but renders other frames"
        remedy = "give it the same settings and noise as in the run, also in buffers that its state_dict leaves out"
        raise InputError("load", finding, remedy)
    flows = tensors[FLOWS].float() if FLOWS in tensors else None
    return StoredResult(header["name"], codes, tuned, header["frame_ids"], header["metrics"], flows)


def _sampled_pixels(generator: nn.Module, codes: Tensor, device: torch.device) -> Tensor:
    """Render a grid of pixels (3, h, w) of the first frame. Reducing the frame instead would average its noise away."""
    code = codes[:1].to(device_of(generator))  # the generator ends on the code's device, and must stay where it is
    [image] = render_images(generator, code, device).cpu()
    step = math.ceil(max(image.shape[1:]) / RENDERING_PX)
    return image[:, ::step, ::step].half()


def _find(folder: Path, layer: int | str) -> Path:
    if not folder.is_dir() or (folder / "multirun.yaml").exists():
        finding = f"{folder} is the folder of a sweep" if folder.is_dir() else f"{folder} is no folder"
        raise InputError("load", finding, "give the folder of one run or job, such as outputs/latest")
    if not (paths := _paths(folder)):
        remedy = (
            f"for a run from before 1.0, tempcons repeat {shlex.quote(str(folder))} gives one that loads. "
            "A draft, a photo and an edit that needs no generator store no result"
        )
        raise InputError("load", f"{folder} has no {RESULT_FILE}", remedy)
    if isinstance(layer, int) and 0 <= layer < len(paths):
        return paths[layer]
    names = [ResultFile.read(path, with_tensors=False).header.get("name") for path in paths]
    if layer not in names:
        known = ", ".join(f"{index} ({name})" for index, name in enumerate(names))
        raise InputError("load", f"{folder} has no layer {layer!r}", f"its layers are {known}")
    return paths[names.index(layer)]


def _original(path: Path, header: dict[str, Any], generator: nn.Module | str | Path | None) -> nn.Module:
    if isinstance(generator, str | Path):
        return load_generator_file(Path(generator).expanduser()).generator
    if generator is not None:
        return copy_of(generator)
    published = header["generator"] or {}
    name = published.get("name")
    size = published.get("size")
    if name not in SIZES:
        remedy = "pass it as generator=: the module, or the path of a StyleGAN2 checkpoint"
        raise InputError("load", f"{path} was made with a generator of your own", remedy)
    fetch_packaged([name])
    return load_published(name, size).generator


def _path(folder: Path, index: int) -> Path:
    """Return result.safetensors, result_1.safetensors, and so on."""
    return folder / (f"result_{index}.safetensors" if index else RESULT_FILE)


def _paths(folder: Path) -> list[Path]:
    paths: list[Path] = []
    while (path := _path(folder, len(paths))).is_file():
        paths.append(path)
    return paths


def _half(value: Tensor) -> Tensor:
    return value.half() if value.is_floating_point() and value.half().isfinite().all() else value.clone()
