"""Faces of the generator with their codes and features: what the thumbnail head and the encoder are fitted on.

python -m experiments.generated_faces --count 2000 --out runs/faces.pt
"""

import argparse
from pathlib import Path

import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.networks.generator import FaceGenerator
from tempcons.networks.mobile_stylegan import MobileStyleGAN
from tempcons.networks.thumbnail import FEATURES
from tempcons.weights import registry
from tempcons.weights.assets import load_asset
from tempcons.weights.load import load_mobile_generator

LICENCE = "NVIDIA Source Code License, non-commercial"
SIZE = 256  # px that are drawn
LEVELS = (4, 4, 10)  # rows of a code: pose and shape, features, colours
MIXED, TRUNCATED = 0.35, 0.4  # shares of pictures whose levels have codes of their own; that are nearer to the mean


def load_base(size: int) -> tuple[MobileStyleGAN, Tensor]:
    """The published generator, to draw ``size`` px, and its mean code (D,)."""
    [path] = registry.require(["mobilestylegan-ffhq"]).values()
    loaded = load_mobile_generator(path, size)
    assert isinstance(loaded.generator, MobileStyleGAN) and loaded.latent_avg is not None
    return loaded.generator, loaded.latent_avg


def sample_levels(generator: FaceGenerator, mean: Tensor, count: int) -> Tensor:
    """(count, 3, D) a code for each level."""
    spread = torch.where(torch.rand(count, 1, 1) < TRUNCATED, 0.7, 1.0)
    codes = mean + spread * (generator.style(torch.randn(3 * count, generator.z_dim)).unflatten(0, (count, 3)) - mean)
    same = codes[:, :1].expand(-1, 3, -1)
    mixed = torch.lerp(same, codes, torch.rand(count, 3, 1) * torch.tensor([0.0, 1.0, 1.0])[:, None])
    return torch.where(torch.rand(count, 1, 1) < MIXED, mixed, same)


def sample_code(generator: FaceGenerator, mean: Tensor, edits: Tensor) -> Tensor:
    """(1, L, D) like an inversion's: its first rows differ, and it may have some of the edits (K, L, D)."""
    shared, *own = generator.style(torch.randn(10, generator.z_dim)) - mean
    rows = torch.stack(own)[torch.arange(generator.n_latent).clamp_max(8)]
    shares = torch.rand(len(edits)) * (torch.rand(len(edits)) < 0.15)
    return (mean + 0.8 * shared + 0.7 * torch.rand(1) * rows + torch.tensordot(shares, edits, dims=1))[None]


@torch.no_grad()
def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--count", type=int, default=2000, help="1.3 MB each")
    parser.add_argument("--out", type=Path, required=True)
    args = parser.parse_args()
    torch.manual_seed(0)
    generator, mean = load_base(SIZE)
    edits, faces = torch.stack(list(load_asset("directions").tensors.values())), []
    for _ in range(args.count):
        code = sample_code(generator, mean, edits)
        features = generator.features(code, FEATURES)
        faces.append((code, features[0].half(), F.avg_pool2d(generator.finish(features, code).clamp(-1, 1), 2)))
    args.out.parent.mkdir(parents=True, exist_ok=True)
    torch.save(faces, args.out)


if __name__ == "__main__":
    main()
