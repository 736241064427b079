"""Directions that change nothing but their own part of a face, descended towards collages of thumbnails.

python -m experiments.confine_directions --found runs/found.safetensors --out tempcons/assets/directions.safetensors
"""

import argparse
from collections.abc import Callable
from pathlib import Path

import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.api import compose
from tempcons.faces.region import Rectangle, rectangle
from tempcons.family import Family, load_family
from tempcons.networks.raft import gaussian_blur
from tempcons.networks.thumbnail import SIZE
from tempcons.runtime.allocator import keep_freed_memory
from tempcons.training.module import rate_factor
from tempcons.training.preconditioner import Preconditioner
from tempcons.training.typical_codes import typical_codes
from tempcons.warp import warp
from tempcons.weights.assets import read_asset, save_asset

# Thumbnails without and with a direction as it was found, to those that it should give.
Collage = Callable[[Tensor, Tensor], Tensor]

ROWS, STEPS, BATCH, RATE, MEMORY = 8, 90, 4, 0.028, 256
GLASSES, JAW = ((0.39, 0.6), (0.2, 0.8)), ((0.62, 1.0), (0.18, 0.82))
ARMS, CHEEKS = ((0.4, 0.5), (0.06, 0.94)), ((0.55, 0.86), (0.29, 0.71))
FACE, HEAD = ((0.27, 0.86), (0.28, 0.72)), ((0.05, 0.88), (0.24, 0.76))
EYES = [((0.45, 0.5), (0.33, 0.43)), ((0.45, 0.5), (0.57, 0.67))]
LIDS = [((0.43, 0.51), (0.31, 0.45)), ((0.43, 0.51), (0.55, 0.69))]
LIPS = (0.71, 0.77), (0.41, 0.59)
LIGHT = 7.0  # px of blur
LIDS_DOWN = (0, 56, 61, 62, 63.5, SIZE), (0, 0, -3.8, -3, 0, 0)  # rows in px, and how far above they are taken from
# Row, and px from the middle, of the brows' inner and outer ends and of the mouth's corners; how far down, and inwards.
FROWN = (55, 7, 3.5, 1.5), (51, 23, -1.0, 0.0), (94, 13, 2.5, 0.0)
BROWS, NOSE_AND_MOUTH = ((0.37, 0.47), (0.28, 0.72)), ((0.5, 0.86), (0.3, 0.7))


def inside(*parts: Rectangle, blur: float = 1.0) -> Tensor:
    """(1, 1, SIZE, SIZE) in [0, 1]."""
    mask = torch.zeros(1, 1, SIZE, SIZE)
    for part in parts:
        mask[(..., *rectangle(part, SIZE))] = 1
    return gaussian_blur(mask, blur)


def within(mask: Tensor) -> Collage:
    """The edit where a mask is 1."""
    return lambda before, after: torch.lerp(before, after, mask)


def in_the_same_light(collage: Collage) -> Collage:
    """Without what the edit does to whole parts of the face: photographs of anger are darker than others."""
    return lambda before, after: collage(before, (after - gaussian_blur(after - before, LIGHT)).clamp(-1, 1))


def lids_down(before: Tensor, after: Tensor) -> Tensor:
    """The upper lids, stretched to the lower ones."""
    down = torch.tensor(np.interp(range(SIZE), *LIDS_DOWN)).float()[:, None] * inside(*LIDS)
    return warp(before, F.pad(down, (0, 0, 0, 0, 1, 0)).expand(len(before), -1, -1, -1), "border")[0]


def frowning(before: Tensor, after: Tensor) -> Tensor:
    """The edit's nose and mouth, with the face's own brows drawn down: those of anger as it was found are pale."""
    rows = torch.arange(SIZE)[:, None] + 0.5
    left, flow = SIZE / 2 - rows.T, torch.zeros(2, SIZE, SIZE)
    for row, aside, down, inwards in FROWN:
        near = torch.exp(-(((rows - row) / 5) ** 2) - ((left.abs() - aside) / 8) ** 2)
        flow -= torch.stack([inwards * near * (left / 4).clamp(-1, 1), down * near])
    collage = in_the_same_light(within(inside(NOSE_AND_MOUTH, blur=2)))(before, after)
    return warp(collage, flow.expand(len(before), -1, -1, -1), "border")[0]


def descend(found: Tensor, collage: Collage, weight: Tensor, family: Family, peak: float = RATE) -> Tensor:
    """A direction (L, D) near one that was found, whose thumbnails are the collage's, most of all by a weight."""
    generator, thumbnails, random = family.generator, family.thumbnails(family.generator), torch.manual_seed(0)
    assert thumbnails is not None
    typical = typical_codes(generator)
    preconditioner = Preconditioner(typical, ROWS, MEMORY)
    moved = torch.zeros(ROWS, generator.style_dim, requires_grad=True)

    def direction(coordinates: Tensor) -> Tensor:
        return found + F.pad(coordinates @ typical.axes.T / 2, (0, 0, 0, len(found) - ROWS))

    for step in range(STEPS):
        codes = generator.sample_codes(BATCH, random, 0.7, family.mean_code[0])
        wanted = collage(*(thumbnails.synthesis(codes + change).clamp(-1, 1) for change in (0, found)))
        drawn = thumbnails.synthesis(codes + direction(preconditioner(moved.expand(BATCH, -1, -1)))).clamp(-1, 1)
        loss = family.perceptual(drawn, wanted).mean() + ((drawn - wanted).abs() * weight).mean()
        rate = peak * BATCH * moved.numel() * rate_factor(step, STEPS, "cosine", rise=10)
        moved.data -= rate * torch.autograd.grad(loss, moved)[0]
    return direction(moved.detach())


def confined(found: dict[str, Tensor], family: Family) -> dict[str, Tensor]:
    """New directions (L, D) by name."""
    glasses, face = inside(GLASSES, ARMS, blur=1.5), inside(FACE, blur=2)
    lids, not_eyes, not_lips = inside(*LIDS), 1 - inside(*EYES), 1 - inside(LIPS)
    parts = {
        "eyeglasses": glasses * not_eyes,
        "sunglasses": glasses,
        "beard": inside(JAW, blur=3) * not_lips,
        "smile": inside(CHEEKS, blur=2),
        "angry": face * not_eyes,
        "surprised": face,
        "younger": face * not_eyes,
        "older": inside(HEAD, blur=2) * not_eyes,
    }
    collages = {name: within(part) for name, part in parts.items()}
    collages["angry"] = in_the_same_light(collages["angry"])
    new = {name: descend(found[name], collage, 1.5 + 12 * lids, family) for name, collage in collages.items()}
    new["older"] = (found["older"] + new["older"]) / 2  # fully confined, it loses its wrinkles
    # A smile drops the jaw, and one that speaks would gape. The opposite of surprise lifts it.
    lifted = descend(new["smile"] - 0.4 * new["surprised"], collages["smile"], 1.5 + 12 * lids, family)
    new["smile"] = (new["smile"] + lifted) / 2
    new["angry"] = descend(0.7 * new["angry"] - 0.35 * new["smile"], frowning, 1.5 + 20 * inside(BROWS), family)
    return new | {"closed_eyes": descend(0 * found["smile"], lids_down, 0.5 + 60 * lids, family, 0.02)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--found", type=Path, required=True, help="of experiments.find_directions")
    parser.add_argument("--out", type=Path, required=True)
    args = parser.parse_args()
    keep_freed_memory()
    found, family = read_asset(args.found), load_family(compose().family, torch.device("cpu"))
    save_asset(args.out, found.tensors | confined(found.tensors, family), "directions", {}, found.record["licence"])


if __name__ == "__main__":
    main()
