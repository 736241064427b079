"""What SigLIP sees in a face, as a linear function of its codes: ridge regression on pictures of the generator.

    python -m experiments.fit_words --siglip open_clip_model.safetensors --pictures 4000 --bank runs/words \\
        --out tempcons/assets/words.safetensors

A picture takes 0.7 s of a core. They are kept in the bank's folder: the same command resumes there.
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

from experiments.generated_faces import LICENCE, SIZE, load_base
from tempcons.networks.generator import FaceGenerator
from tempcons.weights.assets import save_asset

LEVELS = (2, 2, 2, 2, 4, 6)  # rows of the codes that are taken together
EASE = (0.6, 1.0, 1.0, 1.0, 0.7, 0.5)  # with which edits move them: pose less, and colours, also those of skin and wall
PART, BATCH = 16, 8  # pictures in a file of the bank, and at once
TRUNCATED = 0.8  # distance of codes from their mean
STEPS, AXES = 64, 64  # of the codes' basis; of the features by which faces differ
ROUNDS = 30  # by which the weights of a ridge regression settle
HELD_OUT = 5  # every fifth picture is for testing


def load_image_half(path: Path, size: int = 224) -> nn.Module:
    """SigLIP's network for images of ``size`` px, from open-clip's file."""
    with safe_open(path, "pt") as file:
        names = [name for name in file.keys() if name.startswith("visual.trunk.")]  # noqa: SIM118
        state = {name.removeprefix("visual.trunk."): file.get_tensor(name) for name in names}
    network: Any = timm.create_model("vit_base_patch16_siglip_224", num_classes=0)
    network.load_state_dict(state)
    network.set_input_size((size, size))
    return network.eval()


def sample_levels(generator: FaceGenerator, mean: Tensor, count: int) -> Tensor:
    """(count, LEVELS, D) a code for each level; in half of the levels it goes some way to another person's."""
    codes = generator.style(torch.randn(count * (len(LEVELS) + 1), generator.z_dim)).unflatten(0, (count, -1))
    codes = mean + TRUNCATED * (codes - mean)
    share = torch.rand(count, 1, 1) * (torch.rand(count, len(LEVELS), 1) < 0.5)
    return torch.lerp(codes[:, :1].expand(-1, len(LEVELS), -1), codes[:, 1:], share)


def draw_part(path: Path, generator: FaceGenerator, mean: Tensor, network: nn.Module) -> None:
    """Write codes of some pictures, and SigLIP's features of them."""
    codes, features = [], []
    for _ in range(PART // BATCH):
        levels = sample_levels(generator, mean, BATCH)
        images = generator.synthesis(levels.repeat_interleave(torch.tensor(LEVELS), dim=1)).clamp(-1, 1)
        images = F.interpolate(images, (224, 224), mode="bicubic", antialias=True)
        codes.append(levels)
        features.append(F.normalize(network(images), dim=1))
    save_file({"codes": torch.cat(codes), "features": torch.cat(features)}, path.with_suffix(".tmp"))
    path.with_suffix(".tmp").replace(path)


def code_basis(generator: FaceGenerator, mean: Tensor) -> Tensor:
    """(STEPS, D) principal directions of W, each as long as one standard deviation."""
    codes = generator.style(torch.randn(20000, generator.z_dim)) - mean
    variances, directions = torch.linalg.eigh(torch.cov(codes.T))
    return (directions * variances.clamp_min(0).sqrt()).T[-STEPS:]


def shared_ridge(x: Tensor, y: Tensor) -> Tensor:
    """Ridge regression of y (N, F) by x (N, K), whose pull on each input follows from its use for all outputs.

    Source: Wipf and Rao, "An Empirical Bayesian Strategy for Solving the Simultaneous Sparse Approximation Problem",
    IEEE Transactions on Signal Processing, 2007; differs: the noise is each output's variance.
    """
    noise, used = y.std(0), torch.full((x.shape[1],), 1 / x.shape[1])
    for _ in range(ROUNDS):
        uncertain = torch.linalg.inv(x.T @ x + torch.diag(1 / used))
        found = uncertain @ x.T @ (y / noise)
        used = found.square().mean(1) + uncertain.diagonal()
    return found * noise


@torch.no_grad()
def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--siglip", type=Path, required=True, help="open-clip's file of ViT-B-16-SigLIP")
    parser.add_argument("--pictures", type=int, default=4000)
    parser.add_argument("--bank", type=Path, required=True, help="folder for codes and features of the pictures")
    parser.add_argument("--out", type=Path, required=True)
    args = parser.parse_args()
    generator, mean = load_base(SIZE)
    args.bank.mkdir(parents=True, exist_ok=True)
    parts = [args.bank / f"{number:05}.safetensors" for number in range(args.pictures // PART)]
    if missing := [path for path in parts if not path.exists()]:
        network = load_image_half(args.siglip)
        for path in missing:
            torch.manual_seed(int(path.stem))
            draw_part(path, generator, mean, network)
    bank = [load_file(path) for path in parts]
    codes, features = (torch.cat([part[name] for part in bank]) for name in ("codes", "features"))

    torch.manual_seed(0)
    basis = code_basis(generator, mean)
    steps = ((codes - mean) @ (basis / basis.square().sum(1, keepdim=True)).T).flatten(1)
    steps, seen = steps - steps.mean(0), features - features.mean(0)
    axes = torch.linalg.eigh(seen.T @ seen).eigenvectors[:, -AXES:]
    seen = seen @ axes
    test = torch.arange(len(steps)) % HELD_OUT == 0
    left = seen[test] - steps[test] @ shared_ridge(steps[~test], seen[~test])
    print(f"{len(steps)} pictures, held-out R2 {1 - left.square().sum() / seen[test].square().sum():.2f}")
    slope = shared_ridge(steps, seen).view(len(LEVELS), STEPS, AXES)
    found = {"mean": mean, "basis": basis, "axes": axes, "slope": slope, "spread": seen.std(0)}
    save_asset(args.out, found, "words", {"levels": LEVELS, "ease": EASE}, LICENCE)


if __name__ == "__main__":
    main()
