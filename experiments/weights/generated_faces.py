"""Generate faces with their codes and features, as training data for the proxy generator and the encoder.

python -m experiments.weights.generated_faces --count 2000 --out runs/faces.pt
"""

import argparse
from pathlib import Path

import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.networks.generator import FaceGenerator
from tempcons.networks.mobile_stylegan import MobileStyleGAN
from tempcons.networks.thumbnail import FEATURE_SIZE
from tempcons.networks.weights import registry
from tempcons.networks.weights.assets import load_asset
from tempcons.networks.weights.load import load_mobile_generator

LICENCE = "NVIDIA Source Code License, non-commercial"
SIZE = 256  # px of the rendered images
LEVELS = (4, 4, 10)  # rows in each level of a code: pose and shape, facial features, colours
MIXED_FRACTION, TRUNCATED_FRACTION = 0.35, 0.4  # fractions of the codes with style mixing, and with truncation


def load_base(size: int) -> tuple[MobileStyleGAN, Tensor]:
    """Load the published generator for ``size`` px, and its mean code (D,)."""
    [path] = registry.require(["mobilestylegan-ffhq"]).values()
    loaded = load_mobile_generator(path, size)
    assert isinstance(loaded.generator, MobileStyleGAN)
    assert loaded.latent_avg is not None
    return loaded.generator, loaded.latent_avg


def sample_levels(generator: FaceGenerator, mean: Tensor, count: int) -> Tensor:
    """Sample a code for each level, (count, 3, D)."""
    truncation = torch.where(torch.rand(count, 1, 1) < TRUNCATED_FRACTION, 0.7, 1.0)
    codes = mean + truncation * (
        generator.style(torch.randn(3 * count, generator.z_dim)).unflatten(0, (count, 3)) - mean
    )
    same = codes[:, :1].expand(-1, 3, -1)
    mixed = torch.lerp(same, codes, torch.rand(count, 3, 1) * torch.tensor([0.0, 1.0, 1.0])[:, None])
    return torch.where(torch.rand(count, 1, 1) < MIXED_FRACTION, mixed, same)


def sample_code(generator: FaceGenerator, mean: Tensor, edits: Tensor) -> Tensor:
    """Sample a code (1, L, D) like an inverted one: its first rows differ, and some edits (K, L, D) may be added."""
    shared, *per_row = generator.style(torch.randn(10, generator.z_dim)) - mean
    rows = torch.stack(per_row)[torch.arange(generator.n_latent).clamp_max(8)]
    strengths = torch.rand(len(edits)) * (torch.rand(len(edits)) < 0.15)
    return (mean + 0.8 * shared + 0.7 * torch.rand(1) * rows + torch.tensordot(strengths, edits, dims=1))[None]


@torch.no_grad()
def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--count", type=int, default=2000, help="1.3 MB each")
    parser.add_argument("--out", type=Path, required=True)
    args = parser.parse_args()
    torch.manual_seed(0)
    generator, mean = load_base(SIZE)
    edits = torch.stack(list(load_asset("directions").tensors.values()))
    faces = []
    for _ in range(args.count):
        code = sample_code(generator, mean, edits)
        features = generator.features(code, FEATURE_SIZE)
        faces.append((code, features[0].half(), F.avg_pool2d(generator.synthesis_from(features, code).clamp(-1, 1), 2)))
    args.out.parent.mkdir(parents=True, exist_ok=True)
    torch.save(faces, args.out)


if __name__ == "__main__":
    main()
