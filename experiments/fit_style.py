"""Fine-tune the generator to render one of the five styles, on pairs of generated faces and their painted targets.

    python -m experiments.fit_style zombie --work runs/styles --out tempcons/assets/nada_zombie.safetensors

Faces and checkpoints are kept in the ``--work`` folder, so the same command resumes.
"""

import argparse
from functools import cache
from pathlib import Path

import numpy as np
import torch
import torch.nn.functional as F
from kornia.filters import gaussian_blur2d
from torch import Tensor, nn

from experiments.generated_faces import LICENCE, load_base
from experiments.style_faces import NoiseSets, load_faces
from experiments.style_targets import TARGETS, paint_target
from tempcons.compositing.styles.finish import CROP_PX, DETAIL_PX
from tempcons.faces import mesh
from tempcons.family import load_lpips
from tempcons.networks.mobile_stylegan import HEAD_SIZE, MobileStyleGAN
from tempcons.runtime.allocator import keep_freed_memory
from tempcons.weights.assets import read_asset, save_asset

FIRST_BLOCK = 2  # of 32 px; the blocks before it hold pose and identity, and stay as they are
RATE = 4e-3  # Adam's learning rate, relative to the mean magnitude of each tensor, which varies a hundredfold
WARM_UP = 10  # steps
CHECKPOINT_EVERY = 50  # steps
WINDOW, DETAIL_WINDOW = 160, 144  # px of the 256-px and the 512-px image that a step renders
ANYWHERE_EVERY = 5  # steps: a window lies anywhere in the image, instead of on the face
DETAIL_CENTRES = [*mesh.LEFT_EYE[::4], *mesh.RIGHT_EYE[::4], *mesh.OUTER_LIPS[::5], mesh.NOSE_TIP]
LAMBDA_L1, LAMBDA_DETAIL, EYE_WEIGHT = 2.0, 4.0, 6.0  # relative to LPIPS; extra weight of the pixels at the eyes


def trained_weights(generator: MobileStyleGAN) -> dict[str, nn.Parameter]:
    """Return the kernels and biases from ``FIRST_BLOCK`` on; how the codes modulate them stays."""
    prefixes = ("head.", "output.", *(f"blocks.{index}." for index in range(FIRST_BLOCK, len(generator.blocks))))
    return {
        name: parameter
        for name, parameter in generator.named_parameters()
        if name.startswith(prefixes) and "modulation" not in name and "noise" not in name
    }


def window_at(centre: np.ndarray, side: int, size: int) -> tuple[slice, slice]:
    """Return rows and columns of a square around a point (2,), moved into an image of ``size`` px."""
    left, top = np.clip(centre - side / 2, 0, size - side).astype(int).tolist()
    return slice(top, top + side), slice(left, left + side)


def pixel_weights(points: np.ndarray, size: int) -> Tensor:
    """Return the weights (size, size) of the L1 loss for a mesh (468, 3) in a 512-px image."""
    weights, axis = torch.ones(size, size), torch.arange(size) / size
    for eye in (mesh.LEFT_EYE, mesh.RIGHT_EYE):
        x, y = points[eye, :2].mean(0) / CROP_PX
        weights += EYE_WEIGHT * torch.outer((-(((axis - y) / 0.04) ** 2)).exp(), (-(((axis - x) / 0.07) ** 2)).exp())
    return weights


def high_pass(images: Tensor) -> Tensor:
    """Return the detail of images (B, 3, H, W) that compositing takes from the 512-px rendering."""
    return images - gaussian_blur2d(images, 11, (DETAIL_PX, DETAIL_PX))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("style", choices=TARGETS)
    parser.add_argument("--work", type=Path, required=True, help="folder for faces and checkpoints")
    parser.add_argument("--out", type=Path, required=True)
    parser.add_argument("--start", type=Path, help="weights of another style to start from")
    parser.add_argument("--faces", type=int, default=160)
    parser.add_argument("--steps", type=int, default=320)
    args = parser.parse_args()
    keep_freed_memory()
    generator, mean = load_base(HEAD_SIZE)
    noise, lpips = NoiseSets(generator.requires_grad_(False), mean), load_lpips()
    faces = load_faces(args.work / "faces", args.faces, generator, mean, noise)
    weights = trained_weights(generator)
    base = {name: parameter.detach().clone() for name, parameter in weights.items()}
    groups = [{"params": [weight], "peak_lr": RATE * weight.abs().mean().item()} for weight in weights.values()]
    optimiser = torch.optim.Adam(groups, betas=(0.9, 0.99), fused=True)
    checkpoint, first = args.work / f"{args.style}_{args.steps}.pt", 0
    changes = read_asset(args.start).tensors if args.start else {}
    if checkpoint.exists():
        state = torch.load(checkpoint, weights_only=True)
        first, changes = state["step"], state["changes"]
        optimiser.load_state_dict(state["optimiser"])
    for name, parameter in weights.items():
        parameter.add_(changes.get(name, 0)).requires_grad_(True)

    @cache
    def target_of(number: int) -> Tensor:
        painted = paint_target(args.style, faces[number]["photo"], faces[number]["points"])
        return torch.from_numpy(painted).permute(2, 0, 1)[None]

    def render_pair(number: int, centre: np.ndarray, side: int, size: int) -> tuple[Tensor, Tensor, Tensor]:
        """Return a window of a face at ``size`` px, the same of its target, and the weights of its pixels."""
        noise.select(number)
        rows, columns = window_at(centre * size / CROP_PX, side, size)
        image = generator.render_window(torch.from_numpy(faces[number]["code"]), rows, columns, size)
        target = F.avg_pool2d(target_of(number) / 127.5 - 1, CROP_PX // size)[..., rows, columns]
        return image, target, pixel_weights(faces[number]["points"], size)[rows, columns]

    losses = []
    for step in range(first, args.steps):
        for group in optimiser.param_groups:
            group["lr"] = group["peak_lr"] * min(1, (step + 1) / WARM_UP) * (1 - step / args.steps)
        random, number = np.random.default_rng(step), step % len(faces)
        centre = faces[number]["points"][:, :2].mean(0) + random.normal(0, 30, 2)
        if step % ANYWHERE_EVERY == (step // len(faces)) % ANYWHERE_EVERY:
            centre = random.uniform(0, CROP_PX, 2)
        image, target, weight = render_pair(number, centre, WINDOW, HEAD_SIZE)
        loss = LAMBDA_L1 * (weight * (image - target).abs()).mean()
        loss = loss + lpips.distance_of_features(lpips.features(image), lpips.features(target)).mean()

        number = int(random.integers(min(step + 1, len(faces))))
        centre = faces[number]["points"][random.choice(DETAIL_CENTRES), :2] + random.normal(0, 20, 2)
        image, target, weight = render_pair(number, centre, DETAIL_WINDOW, CROP_PX)
        error = image - target
        loss = loss + (weight * (LAMBDA_DETAIL * high_pass(error).abs() + 0.2 * error.abs())).mean()
        optimiser.zero_grad()
        loss.backward()
        optimiser.step()

        losses.append(loss.item())
        if (step + 1) % CHECKPOINT_EVERY == 0 or step + 1 == args.steps:
            changes = {name: parameter.detach() - base[name] for name, parameter in weights.items()}
            partial = checkpoint.with_suffix(".tmp")
            torch.save({"step": step + 1, "changes": changes, "optimiser": optimiser.state_dict()}, partial)
            partial.replace(checkpoint)
            print(f"step {step + 1}, loss {np.mean(losses[-CHECKPOINT_EVERY:]):.3f}", flush=True)
    save_asset(args.out, changes, "generator_difference", {"style": args.style, "steps": args.steps}, LICENCE)


if __name__ == "__main__":
    main()
