"""Which directions of the codes decide what glasses look like, or a beard.

python -m experiments.fit_readouts --of glasses --out tempcons/assets/glasses.safetensors
"""

import argparse
from collections.abc import Callable
from pathlib import Path

import torch
import torch.nn.functional as F
from torch import Tensor

from experiments.generated_faces import LICENCE, load_base
from experiments.judge import ridge
from tempcons.family import load_own_encoder
from tempcons.runtime.allocator import keep_freed_memory
from tempcons.weights.assets import load_asset, save_asset

# The edit that adds it; rows and columns of 256 px; directions next to the one that brings it.
THINGS = {
    "glasses": ("eyeglasses", (slice(88, 164), slice(56, 200)), 5),
    "beard": ("beard", (slice(140, 248), slice(60, 196)), 2),  # more would hold the mouth still too
}
FACES, ROWS = 300, 8  # generated ones; of the codes
WHITENED = 0.35  # power of W's covariance that lengths are measured by
USUAL = 0.1  # of the edit: how near to the thing a face without it is held


def gradients(features: Callable[[Tensor], Tensor], codes: Tensor, probes: Tensor, metric: Tensor) -> Tensor:
    """(N, L D) of length 1: for each code (N, L, D), the gradient of its features along a probe (N, K)."""
    found = torch.zeros_like(codes)
    for at, probe in enumerate(probes):
        code = codes[[at]].requires_grad_()
        found[at, :ROWS] = torch.autograd.grad(features(code)[0] @ probe, code)[0][0, :ROWS]
    return F.normalize((found @ metric).flatten(1))


def deciding(presence: Tensor, worn: Tensor, bare: Tensor, looks: int) -> tuple[Tensor, Tensor]:
    """Readouts (K, L D) that matter with a thing and little without, and directions that set each of them alone.

    Args:
        presence: (L D,) gradient of whether it is there.
        worn, bare: (N, L D) gradients of faces with it and without.
        looks: K - 1.
    """

    def unseen(vectors: Tensor) -> Tensor:
        """What is left of them without all that changes a bare face."""
        return vectors - ridge(bare.T, vectors.T, 1.0).T @ bare

    axes = torch.linalg.eigh(worn @ unseen(worn).T).eigenvectors[:, -looks:]
    readouts = F.normalize(torch.cat([presence[None], axes.T @ worn]))
    return readouts, torch.linalg.solve(unseen(readouts) @ readouts.T, unseen(readouts))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--of", choices=THINGS, required=True)
    parser.add_argument("--out", type=Path, required=True)
    args = parser.parse_args()
    keep_freed_memory()
    (encoder, _), (generator, mean) = load_own_encoder(), load_base(256)
    (name, window, looks), weight = THINGS[args.of], load_asset("attributes").tensors[args.of][:-1]

    def features(codes: Tensor) -> Tensor:
        return encoder.features(F.avg_pool2d(generator.draw_window(codes, *window), 2))

    random, edit = torch.manual_seed(0), load_asset("directions").tensors[name]
    variances, axes = torch.linalg.eigh(torch.cov(generator.requires_grad_(False).sample_codes(5000, random)[:, 0].T))
    metric = (axes * variances.clamp_min(1e-6) ** WHITENED) @ axes.T
    codes, more = generator.sample_codes(FACES, random, 0.7, mean), 0.5 * torch.rand(FACES, 1, 1)
    probes = torch.randn(FACES, len(weight))
    presence = gradients(features, codes + (0.4 + more) * edit, weight.expand(FACES // 2, -1), metric)
    worn, bare = (gradients(features, codes + share * edit, probes, metric) for share in (0.9 + more, -0.2))
    readouts, directions = (found.unflatten(1, edit.shape) for found in deciding(presence.mean(0), worn, bare, looks))
    tensors = {"readouts": (readouts @ metric.inverse()).flatten(1), "directions": (directions @ metric).flatten(1)}
    tensors["usual"] = tensors["readouts"] @ (mean + USUAL * edit).flatten()
    save_asset(args.out, tensors, args.of, {}, f"CC BY-NC-SA 4.0; {LICENCE}", half=False)


if __name__ == "__main__":
    main()
