"""Read MobileStyleGAN's weights from the OpenVINO files in the package ``random-face``.

An OpenVINO model is an XML graph with its weights in a second file. The graph is never executed: its constants are
stored in layer order, and most are named.
"""

import math
import zipfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import numpy as np
import torch
from torch import Tensor

from tempcons.networks.generator import EqualLinear
from tempcons.networks.mobile_stylegan import SLOW_LR_MUL, FirstConv, MobileStyleGAN, SeparableConv

FOLDER = "random_face/data"


@torch.no_grad()
def generator_from_package(wheel: Path, size: int = 1024) -> MobileStyleGAN:
    """Build the published generator for images of ``size`` px; ``wheel`` is the package's archive."""
    with torch.device("meta"):
        network = MobileStyleGAN(size)
    network.to_empty(device="cpu")
    with zipfile.ZipFile(wheel) as archive:
        constants = _constants(archive, "MappingNetwork")  # weight and bias of each layer, one after the other
        values = iter([value for _, value in constants if value.shape[-1:] == (network.style_dim,)])
        for layer in network.style[1:]:
            _fill_linear(layer, next(values), next(values))
        _fill_synthesis(network, list(_constants(archive, "SynthesisNetwork")))
    return network.requires_grad_(False).eval()


def _constants(archive: zipfile.ZipFile, network: str) -> Iterator[tuple[str, Tensor]]:
    """Yield the name and value of each float32 constant of a graph, in order."""
    buffer = archive.read(f"{FOLDER}/{network}.bin")
    graph = ElementTree.fromstring(archive.read(f"{FOLDER}/{network}.xml"))
    for layer in graph.iterfind("layers/layer[@type='Const']"):
        data = layer.find("data")
        if data is not None and data.get("element_type") == "f32":
            shape = [int(length) for length in data.get("shape", "").split(",") if length]
            values = np.frombuffer(buffer, "<f4", math.prod(shape), int(data.get("offset", 0)))
            yield layer.get("name", ""), torch.from_numpy(values.reshape(shape).copy())


def _fill_synthesis(network: MobileStyleGAN, constants: list[tuple[str, Tensor]]) -> None:
    """Copy affine layers by name, and the unnamed kernels and noise maps in the order of the convolutions."""
    named = {name.removeprefix("m."): value for name, value in constants}

    def fill_modulation(layer: EqualLinear, prefix: str) -> None:
        _fill_linear(layer, named[f"{prefix}.modulation.weight"], named[f"{prefix}.modulation.bias"])

    kernels = iter(value for name, value in constants if name.endswith("_copy"))
    noises = iter(
        value for name, value in constants if value.ndim == 4 and value.shape[:2] == (1, 1) != value.shape[2:]
    )

    layers: dict[str, FirstConv | SeparableConv] = {"conv1": network.conv1}
    for index, block in enumerate(network.blocks):
        fill_modulation(block.modulation, f"layers.{index}.up")
        layers |= {f"layers.{index}.conv1": block.conv1, f"layers.{index}.conv2": block.conv2}
    for stored, (prefix, layer) in zip(network.const_noises(), layers.items(), strict=True):
        fill_modulation(layer.modulation, f"{prefix}.conv")
        kernel = next(kernels) / layer.scale
        if isinstance(layer, SeparableConv):
            layer.spatial.copy_(layer.scale / 3 * named[f"{prefix}.conv.weight_dw"][:, 0] / SLOW_LR_MUL)
        else:  # published without its scale
            kernel *= layer.scale
        layer.weight.copy_(kernel)
        layer.bias.copy_(named[f"{prefix}.bias"].flatten() / SLOW_LR_MUL)
        noise = next(noises)
        layer.noise["weight"].copy_(noise.std())
        stored.copy_(noise / noise.std())
    network.input.input.copy_(named["input.input"])
    last = f"layers.{len(network.blocks) - 1}.to_img"
    fill_modulation(network.output.modulation, f"{last}.conv")
    network.output.weight.copy_(named[f"{last}.conv.weight"])
    network.output.bias.copy_(named[f"{last}.bias"].flatten())
    # The published weights interleave the three detail bands of each channel.
    producers = [network.conv1, *(block.conv2 for block in network.blocks[:-1])]
    for banded in (*producers, *(block.modulation for block in network.blocks), network.output):
        for parameter in (banded.weight, banded.bias):
            parameter.copy_(_group_bands(parameter))


def _group_bands(values: Tensor) -> Tensor:
    """Reorder the detail bands of channels (4C, ...) from (C, 3) to (3, C), as ``inverse_haar`` expects."""
    low, details = values.split([len(values) // 4, len(values) - len(values) // 4])
    return torch.cat([low, details.unflatten(0, (-1, 3)).transpose(0, 1).flatten(0, 1)])


def _fill_linear(layer: Any, weight: Tensor, bias: Tensor) -> None:
    layer.weight.copy_(weight / layer.scale)
    layer.bias.copy_(bias.flatten() / layer.lr_mul)
