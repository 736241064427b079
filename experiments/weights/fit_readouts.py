"""Fit the linear probes of the codes that determine the appearance of glasses or a beard.

python -m experiments.weights.fit_readouts --of glasses --out tempcons/assets/glasses.safetensors
"""

import argparse
from collections.abc import Callable
from pathlib import Path

import torch
import torch.nn.functional as F
from torch import Tensor

from experiments.weights.classifier import ridge
from experiments.weights.generated_faces import LICENCE, load_base
from tempcons.base.runtime.allocator import keep_freed_memory
from tempcons.networks.family import load_own_encoder
from tempcons.networks.weights.assets import load_asset, save_asset

# The edit that adds the attribute; its rows and columns at 256 px; the number of probes besides that for presence.
ATTRIBUTES = {
    "glasses": ("eyeglasses", (slice(88, 164), slice(56, 200)), 5),
    "beard": ("beard", (slice(140, 248), slice(60, 196)), 2),  # more probes would also freeze the mouth
}
FACES, ROWS = 300, 8  # generated faces; rows of the codes that are probed
WHITENING = 0.35  # power of W's covariance that defines the metric
TARGET_STRENGTH = 0.1  # the probes are held at their values for the mean face plus this much of the edit


def gradients(features: Callable[[Tensor], Tensor], codes: Tensor, projections: Tensor, metric: Tensor) -> Tensor:
    """Return unit gradients (N, L D) of each code's (N, L, D) features along its projection (N, K)."""
    result = torch.zeros_like(codes)
    for index, projection in enumerate(projections):
        code = codes[[index]].requires_grad_()
        result[index, :ROWS] = torch.autograd.grad(features(code)[0] @ projection, code)[0][0, :ROWS]
    return F.normalize((result @ metric).flatten(1))


def fit_probes(presence: Tensor, present: Tensor, absent: Tensor, num_appearance: int) -> tuple[Tensor, Tensor]:
    """Return probes (K, L D) that matter only with the attribute, and directions that each set one of them.

    Args:
        presence: (L D,) gradient of the attribute's classifier.
        present, absent: (N, L D) gradients of faces with and without the attribute.
        num_appearance: number of probes for the attribute's appearance, K - 1.
    """

    def residual(vectors: Tensor) -> Tensor:
        """Remove the components that change a face without the attribute."""
        return vectors - ridge(absent.T, vectors.T, 1.0).T @ absent

    axes = torch.linalg.eigh(present @ residual(present).T).eigenvectors[:, -num_appearance:]
    probes = F.normalize(torch.cat([presence[None], axes.T @ present]))
    return probes, torch.linalg.solve(residual(probes) @ probes.T, residual(probes))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--of", choices=ATTRIBUTES, required=True)
    parser.add_argument("--out", type=Path, required=True)
    args = parser.parse_args()
    keep_freed_memory()
    encoder, _ = load_own_encoder()
    generator, mean = load_base(256)
    name, window, num_appearance = ATTRIBUTES[args.of]
    weight = load_asset("attributes").tensors[args.of][:-1]

    def features(codes: Tensor) -> Tensor:
        return encoder.features(F.avg_pool2d(generator.render_window(codes, *window), 2))

    random = torch.manual_seed(0)
    edit = load_asset("directions").tensors[name]
    variances, axes = torch.linalg.eigh(torch.cov(generator.requires_grad_(False).sample_codes(5000, random)[:, 0].T))
    metric = (axes * variances.clamp_min(1e-6) ** WHITENING) @ axes.T
    codes = generator.sample_codes(FACES, random, 0.7, mean)
    extra = 0.5 * torch.rand(FACES, 1, 1)
    projections = torch.randn(FACES, len(weight))
    presence = gradients(features, codes + (0.4 + extra) * edit, weight.expand(FACES // 2, -1), metric)
    present = gradients(features, codes + (0.9 + extra) * edit, projections, metric)
    absent = gradients(features, codes - 0.2 * edit, projections, metric)
    probes, directions = (
        flat.unflatten(1, edit.shape) for flat in fit_probes(presence.mean(0), present, absent, num_appearance)
    )
    tensors = {"readouts": (probes @ metric.inverse()).flatten(1), "directions": (directions @ metric).flatten(1)}
    tensors["usual"] = tensors["readouts"] @ (mean + TARGET_STRENGTH * edit).flatten()
    save_asset(args.out, tensors, args.of, {}, f"CC BY-NC-SA 4.0; {LICENCE}", half=False)


if __name__ == "__main__":
    main()
