"""Confine edit directions to their own region of the face, by optimising them towards composited proxy images.

python -m experiments.weights.confine_directions --found runs/found.safetensors \\
    --out tempcons/assets/directions.safetensors
"""

import argparse
from collections.abc import Callable
from pathlib import Path

import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.api import compose
from tempcons.base.runtime.allocator import keep_freed_memory
from tempcons.base.warp import warp
from tempcons.faces.region import Rectangle, rectangle
from tempcons.networks.family import Family, load_family
from tempcons.networks.raft import gaussian_blur
from tempcons.networks.thumbnail import SIZE
from tempcons.networks.training.module import lr_factor
from tempcons.networks.training.preconditioner import Preconditioner
from tempcons.networks.training.typical_codes import typical_codes
from tempcons.networks.weights.assets import read_asset, save_asset

# Maps proxy images without and with the initial direction to the images that the confined direction should give.
Target = Callable[[Tensor, Tensor], Tensor]

ROWS, STEPS, BATCH, LEARNING_RATE, GRADIENT_HISTORY = 8, 90, 4, 0.028, 256
GLASSES, JAW = ((0.39, 0.6), (0.2, 0.8)), ((0.62, 1.0), (0.18, 0.82))
ARMS, CHEEKS = ((0.4, 0.5), (0.06, 0.94)), ((0.55, 0.86), (0.29, 0.71))
FACE, HEAD = ((0.27, 0.86), (0.28, 0.72)), ((0.05, 0.88), (0.24, 0.76))
EYES = [((0.45, 0.5), (0.33, 0.43)), ((0.45, 0.5), (0.57, 0.67))]
LIDS = [((0.43, 0.51), (0.31, 0.45)), ((0.43, 0.51), (0.55, 0.69))]
LIPS = (0.71, 0.77), (0.41, 0.59)
LIGHTING_BLUR = 7.0  # px
LIDS_DOWN = (0, 56, 61, 62, 63.5, SIZE), (0, 0, -3.8, -3, 0, 0)  # rows in px, and their vertical flow
# For the inner and outer ends of the brows and the corners of the mouth: row, distance from the centre line, and
# displacement downwards and inwards, all in px.
FROWN = (55, 7, 3.5, 1.5), (51, 23, -1.0, 0.0), (94, 13, 2.5, 0.0)
BROWS, NOSE_AND_MOUTH = ((0.37, 0.47), (0.28, 0.72)), ((0.5, 0.86), (0.3, 0.7))


def region_mask(*regions: Rectangle, blur: float = 1.0) -> Tensor:
    """Return a blurred mask (1, 1, SIZE, SIZE) in [0, 1] of the regions."""
    mask = torch.zeros(1, 1, SIZE, SIZE)
    for region in regions:
        mask[(..., *rectangle(region, SIZE))] = 1
    return gaussian_blur(mask, blur)


def masked_edit(mask: Tensor) -> Target:
    """Return a target that shows the edit only where the mask is 1."""
    return lambda before, after: torch.lerp(before, after, mask)


def keep_lighting(target: Target) -> Target:
    """Remove the edit's low frequencies from a target, because photographs of anger are darker than others."""
    return lambda before, after: target(before, (after - gaussian_blur(after - before, LIGHTING_BLUR)).clamp(-1, 1))


def close_lids(before: Tensor, after: Tensor) -> Tensor:
    """Stretch the upper eyelids down to the lower ones."""
    down = torch.tensor(np.interp(range(SIZE), *LIDS_DOWN)).float()[:, None] * region_mask(*LIDS)
    return warp(before, F.pad(down, (0, 0, 0, 0, 1, 0)).expand(len(before), -1, -1, -1), "border")[0]


def frown(before: Tensor, after: Tensor) -> Tensor:
    """Take the edit's nose and mouth, and warp the original brows down; the initial direction makes brows pale."""
    rows = torch.arange(SIZE)[:, None] + 0.5
    left = SIZE / 2 - rows.T
    flow = torch.zeros(2, SIZE, SIZE)
    for row, lateral, down, inwards in FROWN:
        falloff = torch.exp(-(((rows - row) / 5) ** 2) - ((left.abs() - lateral) / 8) ** 2)
        flow -= torch.stack([inwards * falloff * (left / 4).clamp(-1, 1), down * falloff])
    target = keep_lighting(masked_edit(region_mask(NOSE_AND_MOUTH, blur=2)))(before, after)
    return warp(target, flow.expand(len(before), -1, -1, -1), "border")[0]


def optimise_direction(
    initial: Tensor, target: Target, weight: Tensor, family: Family, peak_lr: float = LEARNING_RATE
) -> Tensor:
    """Optimise a direction (L, D) from ``initial`` so that its proxy images match the target; ``weight`` scales L1."""
    generator = family.stylegan("this script")
    proxy = family.thumbnails(family.generator)
    random = torch.manual_seed(0)
    assert proxy is not None
    typical = typical_codes(generator)
    preconditioner = Preconditioner(typical, ROWS, GRADIENT_HISTORY)
    offset = torch.zeros(ROWS, generator.style_dim, requires_grad=True)

    def direction(coordinates: Tensor) -> Tensor:
        return initial + F.pad(coordinates @ typical.axes.T / 2, (0, 0, 0, len(initial) - ROWS))

    for step in range(STEPS):
        codes = generator.sample_codes(BATCH, random, 0.7, family.mean_code[0])
        expected = target(*(proxy.synthesis(codes + change).clamp(-1, 1) for change in (0, initial)))
        rendered = proxy.synthesis(codes + direction(preconditioner(offset.expand(BATCH, -1, -1)))).clamp(-1, 1)
        loss = family.perceptual(rendered, expected).mean() + ((rendered - expected).abs() * weight).mean()
        rate = peak_lr * BATCH * offset.numel() * lr_factor(step, STEPS, "cosine", rise=10)
        offset.data -= rate * torch.autograd.grad(loss, offset)[0]
    return direction(offset.detach())


def confine_directions(initial: dict[str, Tensor], family: Family) -> dict[str, Tensor]:
    """Return the confined directions (L, D) by name."""
    glasses = region_mask(GLASSES, ARMS, blur=1.5)
    face = region_mask(FACE, blur=2)
    lids = region_mask(*LIDS)
    not_eyes = 1 - region_mask(*EYES)
    not_lips = 1 - region_mask(LIPS)
    regions = {
        "eyeglasses": glasses * not_eyes,
        "sunglasses": glasses,
        "beard": region_mask(JAW, blur=3) * not_lips,
        "smile": region_mask(CHEEKS, blur=2),
        "angry": face * not_eyes,
        "surprised": face,
        "younger": face * not_eyes,
        "older": region_mask(HEAD, blur=2) * not_eyes,
    }
    targets = {name: masked_edit(region) for name, region in regions.items()}
    targets["angry"] = keep_lighting(targets["angry"])
    new = {name: optimise_direction(initial[name], target, 1.5 + 12 * lids, family) for name, target in targets.items()}
    new["older"] = (initial["older"] + new["older"]) / 2  # fully confined, it loses its wrinkles
    # A smile drops the jaw, so a speaking mouth would gape. Subtracting surprise lifts it.
    lifted = optimise_direction(new["smile"] - 0.4 * new["surprised"], targets["smile"], 1.5 + 12 * lids, family)
    new["smile"] = (new["smile"] + lifted) / 2
    new["angry"] = optimise_direction(
        0.7 * new["angry"] - 0.35 * new["smile"], frown, 1.5 + 20 * region_mask(BROWS), family
    )
    return new | {"closed_eyes": optimise_direction(0 * initial["smile"], close_lids, 0.5 + 60 * lids, family, 0.02)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--found", type=Path, required=True, help="output of experiments.weights.find_directions")
    parser.add_argument("--out", type=Path, required=True)
    args = parser.parse_args()
    keep_freed_memory()
    initial = read_asset(args.found)
    family = load_family(compose().family, torch.device("cpu"))
    save_asset(
        args.out,
        initial.tensors | confine_directions(initial.tensors, family),
        "directions",
        {},
        initial.record["licence"],
    )


if __name__ == "__main__":
    main()
