"""Train the detail encoder. The same command resumes from the checkpoint in the ``--work`` folder.

    python -m experiments.weights.fit_detail --data DATA --work runs/detail --out tempcons/assets/detail.safetensors

``DATA`` holds the folders ``faces512`` and ``ffhq128``; the model card names their sources.
"""

import argparse
import time
from collections import defaultdict
from pathlib import Path

import numpy as np
import torch
from torch import Tensor

from experiments.weights.detail.losses import Losses, random_cells
from experiments.weights.detail.pictures import Photographs, as_image
from experiments.weights.detail.samples import STYLES, Samples, as_tensor
from experiments.weights.generated_faces import LICENCE
from tempcons.api import compose
from tempcons.base.arrays import resized_square
from tempcons.base.runtime.allocator import keep_freed_memory
from tempcons.editing.adaptation import add_difference
from tempcons.networks.detail_encoder import HEAD_ROWS, SIZE, DetailEncoder
from tempcons.networks.family import load_family
from tempcons.networks.training.muon import Muon, parameter_groups
from tempcons.networks.weights.assets import load_asset, save_asset
from tempcons.run.metrics.reconstruction import psnr

STEPS = 8000  # each has one photograph and one generated person
WARM_UP_STEPS = 60
DECAY_FRACTION = 0.6  # the learning rates fall linearly to zero over this last part of the steps
LEARNING_RATE, KERNEL_RATE, WEIGHT_DECAY = 1e-3, 1.2e-3, 0.1
MOTION_FRACTION = 0.25  # of the samples, which are shown twice
SAVE_EVERY = 250


def sample_losses(losses: Losses, samples: Samples, step: int) -> list[dict[str, Tensor]]:
    """Return the losses of a step's two samples, which depend only on its number."""
    random = np.random.default_rng([1, step])
    terms = []
    for sample in samples.real(random), samples.generated(random):
        cells = random_cells(random, on_face=sample.is_generated)
        with torch.autocast("cpu", torch.bfloat16):
            if random.random() < MOTION_FRACTION:
                terms.append(losses.of_motion(sample, cells, random))
            else:
                terms.append(losses.of_view(sample, cells, random)[0])
    return terms


@torch.no_grad()
def held_out_quality(losses: Losses, samples: Samples) -> str:
    """Describe the reconstructions of the held-out photographs from the family's encoder's codes."""
    values = []
    for pixels in samples.photographs.held_out:
        picture = as_image(resized_square(pixels, SIZE))
        code = samples.encode(picture)
        frame = as_tensor(picture)
        features = losses.network(losses.proxy, frame, code).features
        image = losses.proxy.generator.head(features, code[:, HEAD_ROWS]).clamp(-1, 1)
        values.append((psnr(image, frame), losses.lpips(image, frame).item()))
    return "held out {:.1f} dB, LPIPS {:.4f}".format(*np.mean(values, axis=0))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--data", type=Path, required=True)
    parser.add_argument("--work", type=Path, required=True, help="folder for the checkpoint")
    parser.add_argument("--out", type=Path, required=True)
    parser.add_argument("--steps", type=int, default=STEPS)
    args = parser.parse_args()
    keep_freed_memory()
    torch.manual_seed(0)
    family = load_family(compose().family, torch.device("cpu"), "encoder")
    proxy = family.thumbnails(family.generator)
    assert proxy is not None
    styles = {name: add_difference(proxy.generator, load_asset(name), 1.0) for name in STYLES}
    samples = Samples(Photographs.read(args.data), family, styles)
    network = DetailEncoder()
    losses = Losses(network, proxy, styles, family.perceptual)
    optimiser = Muon(parameter_groups(network.parameters(), LEARNING_RATE, KERNEL_RATE), betas=(0.9, 0.98))
    rates = [group["lr"] for group in optimiser.param_groups]

    checkpoint = args.work / "last.pt"
    done = 0
    seconds = 0.0
    if checkpoint.exists():
        weights, optimiser_state, done, seconds = torch.load(checkpoint, weights_only=True)
        network.load_state_dict(weights)
        optimiser.load_state_dict(optimiser_state)
    args.work.mkdir(parents=True, exist_ok=True)
    start = time.process_time() - seconds
    history = defaultdict(list)
    for step in range(done + 1, args.steps + 1):
        factor = min(step / WARM_UP_STEPS, 1.0, (args.steps + 1 - step) / (DECAY_FRACTION * args.steps))
        for group, rate in zip(optimiser.param_groups, rates, strict=True):
            group["lr"] = factor * rate
        optimiser.zero_grad()
        for terms in sample_losses(losses, samples, step):
            torch.stack(list(terms.values())).sum().backward()  # type: ignore[no-untyped-call]
            for name, value in terms.items():
                history[name].append(value.item())
        torch.nn.utils.clip_grad_norm_(network.parameters(), 1.0, error_if_nonfinite=True)
        with torch.autocast("cpu", torch.bfloat16):  # enough for Muon's orthogonalisation
            optimiser.step()
        for kernel in optimiser.param_groups[-1]["params"]:
            kernel.data.mul_(1 - WEIGHT_DECAY * factor * KERNEL_RATE)
        if step % SAVE_EVERY == 0 or step == args.steps:
            seconds = time.process_time() - start
            means = ", ".join(f"{name} {np.mean(values):.3f}" for name, values in sorted(history.items()))
            print(f"{step} ({seconds / 60:.0f} min): {means}; {held_out_quality(losses, samples)}", flush=True)
            history.clear()
            torch.save((network.state_dict(), optimiser.state_dict(), step, seconds), args.work / "next.pt")
            (args.work / "next.pt").replace(checkpoint)
            licence = f"{LICENCE}; trained on FFHQ, CelebA-HQ and CelebV-Text, for non-commercial research"
            save_asset(args.out, network.state_dict(), "detail", {}, licence)


if __name__ == "__main__":
    main()
