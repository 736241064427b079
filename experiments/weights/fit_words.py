"""Fit a linear model from codes to SigLIP's image features, by ridge regression on generated images.

    python -m experiments.weights.fit_words --siglip open_clip_model.safetensors --pictures 4000 --bank runs/words \\
        --out tempcons/assets/words.safetensors

An image takes 0.7 s on one core. The results are kept in the ``--bank`` folder, so the same command resumes.
"""

import argparse
from pathlib import Path
from typing import Any

import timm
import torch
import torch.nn.functional as F
from safetensors import safe_open
from safetensors.torch import load_file, save_file
from torch import Tensor, nn

from experiments.weights.generated_faces import LICENCE, SIZE, load_base
from tempcons.networks.generator import FaceGenerator
from tempcons.networks.weights.assets import save_asset

LEVELS = (2, 2, 2, 2, 4, 6)  # number of rows in each level of the codes
# how readily edits change each level: less for pose, and for colours, including skin and background
EASE = (0.6, 1.0, 1.0, 1.0, 0.7, 0.5)
SHARD_SIZE, BATCH = 16, 8  # images per file of the bank; images per batch
TRUNCATION = 0.8  # truncation of the sampled codes
BASIS_SIZE, AXES = 64, 64  # principal components of the codes, and of the features
ROUNDS = 30  # iterations that estimate the ridge penalties
HELD_OUT = 5  # every fifth image is held out


def load_image_tower(path: Path, size: int = 224) -> nn.Module:
    """Load SigLIP's image tower for ``size`` px from open-clip's file."""
    with safe_open(path, "pt") as file:
        names = [name for name in file.keys() if name.startswith("visual.trunk.")]  # noqa: SIM118
        state = {name.removeprefix("visual.trunk."): file.get_tensor(name) for name in names}
    network: Any = timm.create_model("vit_base_patch16_siglip_224", num_classes=0)
    network.load_state_dict(state)
    network.set_input_size((size, size))
    return network.eval()


def sample_levels(generator: FaceGenerator, mean: Tensor, count: int) -> Tensor:
    """Sample a code per level (count, LEVELS, D); half of the levels are mixed with another face's code."""
    codes = generator.style(torch.randn(count * (len(LEVELS) + 1), generator.z_dim)).unflatten(0, (count, -1))
    codes = mean + TRUNCATION * (codes - mean)
    weight = torch.rand(count, 1, 1) * (torch.rand(count, len(LEVELS), 1) < 0.5)
    return torch.lerp(codes[:, :1].expand(-1, len(LEVELS), -1), codes[:, 1:], weight)


def write_shard(path: Path, generator: FaceGenerator, mean: Tensor, network: nn.Module) -> None:
    """Render a shard of images, and write their codes and SigLIP features."""
    codes = []
    features = []
    for _ in range(SHARD_SIZE // BATCH):
        levels = sample_levels(generator, mean, BATCH)
        images = generator.synthesis(levels.repeat_interleave(torch.tensor(LEVELS), dim=1)).clamp(-1, 1)
        images = F.interpolate(images, (224, 224), mode="bicubic", antialias=True)
        codes.append(levels)
        features.append(F.normalize(network(images), dim=1))
    save_file({"codes": torch.cat(codes), "features": torch.cat(features)}, path.with_suffix(".tmp"))
    path.with_suffix(".tmp").replace(path)


def code_basis(generator: FaceGenerator, mean: Tensor) -> Tensor:
    """Return the principal directions (BASIS_SIZE, D) of W, each scaled to one standard deviation."""
    codes = generator.style(torch.randn(20000, generator.z_dim)) - mean
    variances, directions = torch.linalg.eigh(torch.cov(codes.T))
    return (directions * variances.clamp_min(0).sqrt()).T[-BASIS_SIZE:]


def shared_ridge(x: Tensor, y: Tensor) -> Tensor:
    """Regress y (N, F) on x (N, K), with a ridge penalty for each input that is estimated from all outputs.

    Source: Wipf and Rao, "An Empirical Bayesian Strategy for Solving the Simultaneous Sparse Approximation Problem",
    IEEE Transactions on Signal Processing, 2007; differs: the noise is each output's variance.
    """
    noise = y.std(0)
    prior_variance = torch.full((x.shape[1],), 1 / x.shape[1])
    for _ in range(ROUNDS):
        covariance = torch.linalg.inv(x.T @ x + torch.diag(1 / prior_variance))
        solution = covariance @ x.T @ (y / noise)
        prior_variance = solution.square().mean(1) + covariance.diagonal()
    return solution * noise


@torch.no_grad()
def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--siglip", type=Path, required=True, help="open-clip's file of ViT-B-16-SigLIP")
    parser.add_argument("--pictures", type=int, default=4000)
    parser.add_argument("--bank", type=Path, required=True, help="folder for codes and features of the images")
    parser.add_argument("--out", type=Path, required=True)
    args = parser.parse_args()
    generator, mean = load_base(SIZE)
    args.bank.mkdir(parents=True, exist_ok=True)
    shards = [args.bank / f"{number:05}.safetensors" for number in range(args.pictures // SHARD_SIZE)]
    if missing := [path for path in shards if not path.exists()]:
        network = load_image_tower(args.siglip)
        for path in missing:
            torch.manual_seed(int(path.stem))
            write_shard(path, generator, mean, network)
    bank = [load_file(path) for path in shards]
    codes = torch.cat([shard["codes"] for shard in bank])
    features = torch.cat([shard["features"] for shard in bank])

    torch.manual_seed(0)
    basis = code_basis(generator, mean)
    coordinates = ((codes - mean) @ (basis / basis.square().sum(1, keepdim=True)).T).flatten(1)
    coordinates = coordinates - coordinates.mean(0)
    targets = features - features.mean(0)
    axes = torch.linalg.eigh(targets.T @ targets).eigenvectors[:, -AXES:]
    targets = targets @ axes
    test = torch.arange(len(coordinates)) % HELD_OUT == 0
    residual = targets[test] - coordinates[test] @ shared_ridge(coordinates[~test], targets[~test])
    print(f"{len(coordinates)} images, held-out R2 {1 - residual.square().sum() / targets[test].square().sum():.2f}")
    slope = shared_ridge(coordinates, targets).view(len(LEVELS), BASIS_SIZE, AXES)
    tensors = {"mean": mean, "basis": basis, "axes": axes, "slope": slope, "spread": targets.std(0)}
    save_asset(args.out, tensors, "words", {"levels": LEVELS, "ease": EASE}, LICENCE)


if __name__ == "__main__":
    main()
