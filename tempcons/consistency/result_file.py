"""The file that stores a result: its codes, the weights that differ from the original ones, its warp and metrics.

It is a safetensors file, so reading it runs no code. docs/own_model.md describes the format.
"""

import hashlib
import json
import math
import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import torch
from safetensors import SafetensorError, safe_open
from safetensors.torch import save
from torch import Tensor, nn

from tempcons.base.runtime.new_files import write_atomically
from tempcons.errors import InputError
from tempcons.networks.family import load_published
from tempcons.networks.generator import FaceGenerator
from tempcons.networks.module_checks import are_equal
from tempcons.networks.module_copy import COMPILED_MODULE, copy_of
from tempcons.networks.render import device_of, render_images
from tempcons.networks.weights.fetch import fetch_packaged
from tempcons.networks.weights.load import load_generator
from tempcons.networks.weights.settings import SIZES

FORMAT = 1
FIRST_FILE = "result.safetensors"
HEADER_KEY = "tempcons"
WEIGHTS = "weights."
FLOWS = "flows"
LICENCE = "that of the generator that it was tuned from"
# The size of an unchanged weight may differ by this fraction, because loading rounds differently on another machine.
SIZE_TOLERANCE = 1e-3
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


def write_results(
    folder: Path, results: Sequence[StoredResult], original: nn.Module, published: object, device: torch.device
) -> None:
    """Write one file for each result, in place of the folder's earlier ones.

    Args:
        original: the generator before the inversion, the edit and the phases.
        published: the setting ``family.generator``. If it names published weights, they are loaded by that name.
        device: where a user's generator renders the pixels by which it is recognised.
    """
    before = _tensors(original)
    base = {"name": published, "size": original.size} if isinstance(published, str) and published in SIZES else None
    paths = [_path(folder, index) for index in range(len(results))]
    for path, result in zip(paths, results, strict=True):
        after = _tensors(result.generator)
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
            "late_fields": getattr(result.generator, "late_fields", 0),
            "unchanged": {name: float(f"{_size(after[name]):.6g}") for name in after if name not in changed},
            "licence": LICENCE,
        }
        tensors = {name: value.contiguous() for name, value in tensors.items()}
        header = {"format": FORMAT, **header, "sha256": _digest(tensors, header)}
        write_atomically(path, save(tensors, {HEADER_KEY: json.dumps(header)}))
    for path in _paths(folder)[len(paths) :]:
        path.unlink()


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
    header, tensors = _read(path, with_tensors=True)
    codes = tensors["codes.first"].expand(len(tensors["codes.varying"]), *tensors["codes.first"].shape).clone()
    codes[:, tensors["codes.varies"]] = tensors["codes.varying"]
    changed = {name.removeprefix(WEIGHTS): value for name, value in tensors.items() if name.startswith(WEIGHTS)}
    changed = _with_plain_names(changed)
    unchanged = _with_plain_names(header["unchanged"])
    tuned = _original(path, header, generator)
    if isinstance(tuned, FaceGenerator):  # the tensors that were fitted to the clip have other shapes
        for name in dict(tuned.noises.named_buffers()):
            noise = changed.get(f"noises.{name}", getattr(tuned.noises, name))
            setattr(tuned.noises, name, noise.float().clone())
        if "motion" in changed:
            tuned.motion = changed["motion"].float().clone()
        tuned.late_fields = header["late_fields"] or tuned.late_fields
    if problem := _mismatch(_tensors(tuned), changed, unchanged):
        finding = f"{path} was made with another generator: {problem}"
        raise InputError("load", finding, "pass the one that the run started from, with its weights, as generator=")
    tuned.load_state_dict(changed, strict=False)
    tuned.requires_grad_(False).eval()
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


def _with_plain_names(weights: dict[str, Any]) -> dict[str, Any]:
    """Remove what ``torch.compile`` adds to the names of weights, which files of earlier releases have."""
    return {name.replace(f"{COMPILED_MODULE}.", ""): value for name, value in weights.items()}


def _find(folder: Path, layer: int | str) -> Path:
    if not folder.is_dir() or (folder / "multirun.yaml").exists():
        finding = f"{folder} is the folder of a sweep" if folder.is_dir() else f"{folder} is no folder"
        raise InputError("load", finding, "give the folder of one run or job, such as outputs/latest")
    if not (paths := _paths(folder)):
        remedy = (
            f"for a run from before 1.0, tempcons repeat {shlex.quote(str(folder))} gives one that loads. "
            "A draft, a photo and an edit that needs no generator store no result"
        )
        raise InputError("load", f"{folder} has no {FIRST_FILE}", remedy)
    if isinstance(layer, int) and 0 <= layer < len(paths):
        return paths[layer]
    names = [_read(path, with_tensors=False)[0].get("name") for path in paths]
    if layer not in names:
        known = ", ".join(f"{index} ({name})" for index, name in enumerate(names))
        raise InputError("load", f"{folder} has no layer {layer!r}", f"its layers are {known}")
    return paths[names.index(layer)]


def _read(path: Path, with_tensors: bool) -> tuple[dict[str, Any], dict[str, Tensor]]:
    try:
        with safe_open(path, "pt") as file:
            header = dict(json.loads(file.metadata()[HEADER_KEY]))
            if (version := header.pop("format")) > FORMAT:
                finding = f"{path} has format {version}, and this version reads format {FORMAT}"
                raise InputError("load", finding, "upgrade tempcons")
            tensors = {name: file.get_tensor(name) for name in (file.keys() if with_tensors else [])}
        if with_tensors and header.pop("sha256") != _digest(tensors, header):
            raise ValueError("the checksum differs")
    except (SafetensorError, OSError, KeyError, TypeError, ValueError) as error:
        raise InputError("load", f"{path} is damaged ({error})", "copy it again, or repeat the run") from error
    return header, tensors


def _original(path: Path, header: dict[str, Any], generator: nn.Module | str | Path | None) -> nn.Module:
    if isinstance(generator, str | Path):
        return load_generator(Path(generator).expanduser()).generator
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


def _mismatch(state: dict[str, Tensor], changed: dict[str, Tensor], unchanged: dict[str, float]) -> str:
    """Describe the first difference between a generator's weights and those that a file expects; "" for none."""
    for name in sorted({*state, *changed, *unchanged}):
        if name not in state or (name not in changed and name not in unchanged):
            return f"only one of them has {name}"
        if name in changed and changed[name].shape != state[name].shape:
            return f"{name} has another shape"
        if name in unchanged and abs(_size(state[name]) - unchanged[name]) > SIZE_TOLERANCE * unchanged[name]:
            return f"{name} has other values"
    return ""


def _path(folder: Path, index: int) -> Path:
    """Return result.safetensors, result_1.safetensors, and so on."""
    return folder / (f"result_{index}.safetensors" if index else FIRST_FILE)


def _paths(folder: Path) -> list[Path]:
    paths: list[Path] = []
    while (path := _path(folder, len(paths))).is_file():
        paths.append(path)
    return paths


def _tensors(module: nn.Module) -> dict[str, Tensor]:
    return {name: value.detach().cpu() for name, value in module.state_dict().items() if isinstance(value, Tensor)}


def _half(value: Tensor) -> Tensor:
    return value.half() if value.is_floating_point() and value.half().isfinite().all() else value.clone()


def _size(value: Tensor) -> float:
    """Return the sum of the finite magnitudes, by which a weight is recognised without storing it."""
    return (value if value.is_complex() else value.double()).abs().nan_to_num(0, 0).sum().item()


def _digest(tensors: Mapping[str, Tensor], header: Mapping[str, Any]) -> str:
    digest = hashlib.sha256(json.dumps(header, sort_keys=True).encode())
    for name, value in sorted(tensors.items()):
        digest.update(f"{name} {value.dtype} {list(value.shape)}".encode())
        digest.update(value.flatten().view(torch.uint8).numpy().tobytes())
    return digest.hexdigest()
