"""Train a plain sketch style without a frame filter: the generator learns to imitate an image filter.

python -m experiments.weights.sketch_look --out sketch.safetensors --sheet sketch.png
"""

import argparse
import copy
import math
from pathlib import Path

import torch
import torch.nn.functional as F
from kornia.color import rgb_to_grayscale
from kornia.filters import bilateral_blur, gaussian_blur2d
from torch import Tensor
from torchvision.utils import save_image

from experiments.weights.generated_faces import LICENCE, load_base
from tempcons.networks.family import load_lpips
from tempcons.networks.mobile_stylegan import MobileStyleGAN
from tempcons.networks.weights.assets import save_asset

SIZE = 256  # px
LARGE = 4  # one of so many pictures is drawn by the whole network, the others by its head
INK, PAPER = (0.16, 0.15, 0.17), (1.0, 0.985, 0.95)
FIRST_LAYER = 5  # convolutions from 32 px up learn: shapes are the person's


def blur(x: Tensor, sigma: float) -> Tensor:
    """Gaussian blur of (B, C, S, S) images."""
    size = 2 * math.ceil(3 * sigma) + 1
    return gaussian_blur2d(x, (size, size), (sigma, sigma), border_type="replicate")


def smooth(x: Tensor) -> Tensor:
    """Remove texture and keep edges."""
    for _ in range(2):
        x = bilateral_blur(x, (7, 7), 0.1, (2.0, 2.0), border_type="replicate")
    return x


def paper_between_lines(gray: Tensor) -> Tensor:
    """(B, 1, S, S) 1 on paper, 0 on drawn lines.

    Source: XDoG, Winnemoeller et al., "XDoG: An eXtended difference-of-Gaussians compendium", 2012; here after
    contrast is made the same everywhere.
    """
    centred = gray - blur(gray, 10)
    even = 0.17 * centred / (blur(centred.square(), 10).sqrt() + 0.05)
    edges = 15 * blur(even, 0.8) - 14 * blur(even, 1.3)
    return 1 + torch.tanh(3 * (edges + 0.05).clamp(max=0))


def tone(gray: Tensor) -> Tensor:
    """Stretch each image's brightness to [0, 1]."""
    dark, light = gray.flatten(1).quantile(torch.tensor([0.03, 0.95]), dim=1)[..., None, None, None]
    return ((gray - dark) / (light - dark + 1e-3)).clamp(0, 1)


def sketch(images: Tensor) -> Tensor:
    """Pencil lines and light shading on paper, of images in [-1, 1]."""
    gray = smooth(rgb_to_grayscale((images + 1) / 2))
    shading = 1 - 0.4 * (1 - tone(blur(gray, 1))) ** 1.5
    ink = torch.tensor(INK).view(1, 3, 1, 1)
    paper = torch.tensor(PAPER).view(1, 3, 1, 1)
    return torch.lerp(ink, paper, paper_between_lines(gray) * shading) * 2 - 1


def sample_codes(generator: MobileStyleGAN, mean: Tensor, count: int) -> Tensor:
    """(count, L, D) codes of ordinary faces; every other one has the colours of another."""
    codes = generator.mapping(torch.randn(count, generator.z_dim), 0.8, mean)
    codes[::2, 8:] = codes.roll(1, 0)[::2, 8:]
    return codes


def draw(generator: MobileStyleGAN, codes: Tensor) -> Tensor:
    """(B, 3, SIZE, SIZE) images, whatever the generator's own size."""
    return F.avg_pool2d(generator.synthesis(codes), generator.size // SIZE)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--out", type=Path, required=True)
    parser.add_argument("--sheet", type=Path, help="image: faces as generator, filter and sketch draw them")
    parser.add_argument("--steps", type=int, default=300)
    args = parser.parse_args()
    torch.manual_seed(0)
    lpips = load_lpips()
    base, mean = load_base(SIZE)
    base.requires_grad_(False)
    adapted = copy.deepcopy(base)
    ends = [*adapted.head.parameters(), *adapted.output.parameters()]
    learnt = {id(parameter) for parameter in [*adapted.layer_parameters(FIRST_LAYER), *ends]}
    weights = {
        name: parameter.requires_grad_(True)
        for name, parameter in adapted.named_parameters()
        if id(parameter) in learnt and "modulation" not in name and "noise" not in name
    }
    optimiser = torch.optim.Adam(weights.values(), betas=(0.9, 0.99))
    for step in range(args.steps):
        optimiser.param_groups[0]["lr"] = (
            4e-3 * min(1, (step + 1) / 10) * (1 + math.cos(math.pi * step / args.steps)) / 2
        )
        codes = sample_codes(base, mean, 2)[:1]
        base.size = adapted.size = SIZE if step % LARGE else 2 * SIZE
        with torch.no_grad():
            target = sketch(draw(base, codes).clamp(-1, 1))
        drawn = draw(adapted, codes)
        loss = (drawn - target).abs().mean() + lpips(drawn.clamp(-1, 1), target).mean()
        optimiser.zero_grad()
        loss.backward()
        optimiser.step()
        if step % 25 == 0 or step + 1 == args.steps:
            print(f"step {step}, loss {loss.item():.3f}", flush=True)

    own = dict(base.named_parameters())
    changes = {name: (value - own[name]).detach() for name, value in weights.items()}
    save_asset(args.out, changes, "generator_difference", {"look": "sketch"}, LICENCE)
    if args.sheet:
        base.size = adapted.size = SIZE
        with torch.no_grad():
            codes = sample_codes(base, mean, 6)
            faces = base.synthesis(codes).clamp(-1, 1)
            rows = torch.cat([faces, sketch(faces.contiguous()), adapted.synthesis(codes).clamp(-1, 1)])
        save_image(rows, args.sheet, nrow=6, normalize=True, value_range=(-1, 1))


if __name__ == "__main__":
    main()
