"""Directions in W+ and in style space, read from files or computed from the generator's weights.

A direction in W+ is (L, D), like a latent code. A direction in style space is (S,), over the outputs of the affine
layers that map codes to styles.
"""

import copy
from collections.abc import Sequence
from pathlib import Path

import torch
from torch import Tensor

from tempcons.errors import WeightsError, near_names
from tempcons.networks.generator import require_stylegan
from tempcons.networks.image_generator import ImageGenerator
from tempcons.networks.weights.assets import load_asset
from tempcons.networks.weights.load import load_state_dict


def to_w_plus(direction: Tensor, generator: ImageGenerator, rows: Sequence[int] | None = None) -> Tensor:
    """Expand a direction to (L, D). Those of InterFaceGAN and STIT are (D,), (1, D), (L, D) or (1, L, D).

    If ``rows`` is given, all other rows are set to zero.

    Raises:
        WeightsError: any other shape (rows are never padded or dropped), or a row that doesn't exist.
    """
    count = generator.n_latent
    width = generator.style_dim
    shapes = [(width,), (1, width), (count, width), (1, count, width)]
    if tuple(direction.shape) not in shapes:
        known = ", ".join(map(str, shapes))
        raise WeightsError("edit", f"a direction of shape {tuple(direction.shape)}", f"known: {known}")
    chosen = validate_rows(generator, rows)
    result = torch.zeros(count, width)
    result[chosen] = direction.float().reshape(-1, width).expand(count, width)[chosen]
    return result


def validate_rows(generator: ImageGenerator, rows: Sequence[int] | None) -> list[int]:
    """Return ``rows`` as a list of W+ rows, or all rows for None.

    Raises:
        WeightsError: the list is empty, or a row doesn't exist.
    """
    chosen = list(range(generator.n_latent) if rows is None else rows)
    if not chosen or min(chosen) < 0 or max(chosen) >= generator.n_latent:
        raise WeightsError("edit", f"edit.rows = {rows}", f"use rows from 0 to {generator.n_latent - 1}")
    return chosen


def bundled_direction(name: str) -> tuple[Tensor, list[dict[str, str]]]:
    """Return a direction (L, D) that ships with the package, and the record of its file; WeightsError if it doesn't."""
    asset = load_asset("directions", "directions")
    if name not in asset.tensors:
        raise WeightsError("edit", f"no direction {name!r}", near_names(name, asset.tensors))
    return asset.tensors[name], [asset.record]


def ganspace_direction(path: Path, component: int) -> Tensor:
    """Read a principal direction (1, D) of W, scaled to one standard deviation of the codes along it.

    Args:
        path: file with "comp" (N, D) or (N, 1, D) and "std" (N,).
        component: index of the component, from 0.

    Raises:
        WeightsError: the file has other contents, or no such component.

    Source: Härkönen et al., "GANSpace: Discovering Interpretable GAN Controls", NeurIPS 2020.
    """
    state = load_state_dict(path)
    if not {"comp", "std"} <= state.keys() or state["std"].numel() != len(state["comp"]):
        raise WeightsError("edit", f"{path} has no matching 'comp' and 'std'", f"it has {sorted(state)[:6]}")
    if component >= len(state["comp"]):
        raise WeightsError("edit", f"edit.component = {component}", f"use a number from 0 to {len(state['comp']) - 1}")
    return state["comp"][component].reshape(1, -1).float() * state["std"].flatten()[component].float()


@torch.no_grad()
def sefa_direction(generator: ImageGenerator, component: int, rows: Sequence[int] | None = None) -> Tensor:
    """Compute a unit direction (1, D) of W that changes the styles most, from the affine layers' weights alone.

    It is an eigenvector of the sum of A^T A over ``rows``, where A is the weight of the affine layer that a row feeds,
    with each output channel normalised. The sign makes its largest entry positive.

    Args:
        generator: the generator whose affine layers are analysed.
        component: 0 is the strongest.
        rows: rows of W+ to analyse; None for all.

    Raises:
        WeightsError: no such component or row.

    Source: Shen and Zhou, "Closed-Form Factorization of Latent Semantics in GANs", CVPR 2021.
    """
    if component >= generator.style_dim:
        raise WeightsError("edit", f"edit.component = {component}", f"use a number from 0 to {generator.style_dim - 1}")
    styles = require_stylegan(generator, "SeFa").row_styles()
    layers = [styles[row] for row in validate_rows(generator, rows) if row < len(styles)]
    weights = torch.cat([torch.nn.functional.normalize(layer.weight.double().cpu()) for layer in layers])
    vector = torch.linalg.eigh(weights.T @ weights).eigenvectors[:, -1 - component]
    return (vector * vector[vector.abs().argmax()].sign()).float()[None]


@torch.no_grad()
def shift_styles(generator: ImageGenerator, direction: Tensor, strength: float) -> ImageGenerator:
    """Return a copy of the generator whose styles are shifted by ``strength * direction``, via the affine biases.

    The direction is (S,) over the convolutions (6048 at 1024 px), or over these and the RGB outputs (9088).

    Raises:
        WeightsError: a direction of another length.

    Source: Wu et al., "StyleSpace Analysis", CVPR 2021.
    """
    edited = copy.deepcopy(require_stylegan(generator, "a direction in style space"))
    spaces = [[layer.bias for layer in edited.style_space(with_rgb)] for with_rgb in (False, True)]
    biases_by_length = {sum(map(len, biases)): biases for biases in spaces}
    if direction.ndim != 1 or len(direction) not in biases_by_length:
        finding = f"a style direction of shape {tuple(direction.shape)}"
        raise WeightsError("edit", finding, f"its length must be {' or '.join(map(str, biases_by_length))}")
    biases = biases_by_length[len(direction)]
    for bias, change in zip(biases, direction.split([len(bias) for bias in biases]), strict=True):
        bias.add_(strength * change.to(bias))
    return edited


@torch.no_grad()
def style_std(generator: ImageGenerator, count: int = 2048, seed: int = 0) -> Tensor:
    """Estimate the standard deviation (S,) of the convolutions' style channels from ``count`` sampled codes."""
    random = torch.Generator().manual_seed(seed)
    codes = generator.sample_codes(count, random)[:, 0]
    layers = require_stylegan(generator, "a direction in style space").style_space(with_rgb=False)
    return torch.cat([layer(codes).std(dim=0) for layer in layers]).cpu()


def global_direction(relevance: Tensor, text: Tensor, threshold: float, std: Tensor) -> Tensor:
    """Compute the style direction (S,) of the change between two text prompts.

    Args:
        relevance: (S, C) change of the CLIP embedding that each style channel causes.
        text: (C,) difference of two text embeddings.
        threshold: less relevant channels are left unchanged (beta; STIT uses 0.2).
        std: (S,) standard deviation of each channel, the unit of the result.

    Raises:
        WeightsError: a threshold that leaves no channel.

    Source: Patashnik et al., "StyleCLIP", ICCV 2021, Section 6.
    """
    change = relevance @ (text / text.norm())
    change = torch.where(change.abs() < threshold, 0, change)
    if not change.any():
        raise WeightsError("edit", f"no style channel reaches edit.threshold = {threshold}", "lower it")
    return change / change.abs().max() * std
