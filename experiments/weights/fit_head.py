"""Distil the generator's 256 px head, which renders the full network's downscaled images from intermediate features.

python -m experiments.weights.fit_head --portraits DATA/ffhq128 --out tempcons/assets/head.safetensors

It keeps 600 images and their features in memory, which takes 5 GB.
"""

import argparse
import math
from collections.abc import Sequence
from pathlib import Path

import torch
import torch.nn.functional as F
from torch import Tensor

from experiments.weights.classifier import read_faces
from experiments.weights.generated_faces import LEVELS, LICENCE, load_base, sample_levels
from tempcons.networks.family import load_own_encoder
from tempcons.networks.mobile_stylegan import HEAD_SIZE, SLOW_LR_MUL, MobileStyleGAN, OutputHead
from tempcons.networks.training.muon import Muon, parameter_groups
from tempcons.networks.weights.assets import load_asset, save_asset

SAMPLED_FRACTION, EDITED_FRACTION = 0.4, 0.6  # faces that are sampled rather than encoded; faces that are edited
HELD_OUT, BATCH, CROP, BORDER = 24, 8, 48, 4  # the first two in images, the others in px of the features
RATE, KERNEL_RATE, STYLE_RATE = 1e-2, 2e-2, 3e-3

Samples = Sequence[Tensor]  # features, images, codes


@torch.no_grad()
def sample_codes(generator: MobileStyleGAN, mean: Tensor, portraits: Path, count: int) -> Tensor:
    """Return codes (count, L, D) of sampled faces and of encoded photographs, most of them edited."""
    encoder, _ = load_own_encoder()
    assert encoder is not None
    images, _ = read_faces(portraits)
    encoded = encoder(images[torch.randperm(len(images))[:count]].float() / 127.5 - 1)
    sampled = sample_levels(generator, mean, count).repeat_interleave(torch.tensor(LEVELS), dim=1)
    codes = torch.where(torch.rand(count, 1, 1) < SAMPLED_FRACTION, sampled, encoded)
    directions = torch.stack(list(load_asset("directions", "directions").tensors.values()))
    strengths = torch.empty(count, 1, 1).uniform_(0.4, 1.2) * (torch.rand(count, 1, 1) < EDITED_FRACTION)
    return codes + strengths * directions[torch.randint(len(directions), (count,))]


@torch.no_grad()
def render_samples(generator: MobileStyleGAN, codes: Tensor) -> Samples:
    """Return features (N, C, S / 2, S / 2) and images (N, 3, S, S) in half precision, and the codes."""
    features = []
    images = []
    last = generator.blocks[int(math.log2(HEAD_SIZE)) - 4]
    with last.register_forward_hook(lambda block, inputs, output: features.append(output.half())):
        for code in codes.split(1):
            images.append(F.avg_pool2d(generator.synthesis(code), generator.size // HEAD_SIZE).half())
    return torch.cat(features), torch.cat(images), codes


@torch.no_grad()
def initialise_head(head: OutputHead, features: Tensor) -> None:
    """Normalise the input channels, start the depthwise kernels near identity, and the output near zero."""
    strength = features[::8].float().square().mean((0, 2, 3)).sqrt()
    head.conv1.modulation.bias.copy_(1 / strength)
    head.output.weight.mul_(0.05)
    for convolution in (head.conv1, head.conv2):
        convolution.spatial.normal_()[:, 0, 1, 1] += 1 / SLOW_LR_MUL
    for layer in (head.conv1, head.conv2, head.output):
        layer.modulation.weight.zero_()


def random_crops(samples: Samples) -> Samples:
    """Return a batch of random crops."""
    features, images, codes = samples
    chosen = torch.randint(len(codes), (BATCH,))
    corners = torch.randint(HEAD_SIZE // 2 - CROP + 1, (BATCH, 2)).tolist()
    selection = list(zip(chosen.tolist(), corners, strict=True))
    x = torch.stack([features[index, :, y : y + CROP, x : x + CROP] for index, (y, x) in selection])
    target = torch.stack(
        [images[index, :, 2 * y : 2 * (y + CROP), 2 * x : 2 * (x + CROP)] for index, (y, x) in selection]
    )
    return x.float().contiguous(memory_format=torch.channels_last), target.float(), codes[chosen]


@torch.no_grad()
def mean_psnr(head: OutputHead, samples: Samples) -> float:
    """Return the mean PSNR in dB of full images."""
    batches = zip(*(part.split(1) for part in samples), strict=True)
    errors = [(head(x.float(), w) - y.float()).square().mean() for x, y, w in batches]
    return (-10 * torch.log10(torch.stack(errors) / 4)).mean().item()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--portraits", type=Path, required=True, help="folder of portraits in FFHQ's crop")
    parser.add_argument("--out", type=Path, required=True)
    parser.add_argument("--count", type=int, default=600, help="number of images; default 600")
    parser.add_argument("--steps", type=int, default=5000)
    args = parser.parse_args()
    torch.manual_seed(0)
    generator, mean = load_base(2 * HEAD_SIZE)
    samples = render_samples(generator, sample_codes(generator, mean, args.portraits, args.count))
    training = tuple(part[HELD_OUT:] for part in samples)
    held_out = tuple(part[:HELD_OUT] for part in samples)

    head = OutputHead(samples[0].shape[1], generator.style_dim)
    initialise_head(head, samples[0])
    styles = [parameter for name, parameter in head.named_parameters() if ".modulation." in name]
    others = [parameter for name, parameter in head.named_parameters() if ".modulation." not in name]
    groups = [*parameter_groups(others, RATE, KERNEL_RATE), {"params": styles, "lr": STYLE_RATE}]
    optimiser = Muon(groups, lr=RATE, betas=(0.9, 0.99))
    schedule = torch.optim.lr_scheduler.CosineAnnealingLR(optimiser, args.steps)
    for step in range(args.steps):
        x, target, w = random_crops(training)
        difference = (head(x, w) - target)[..., BORDER:-BORDER, BORDER:-BORDER]
        loss = difference.square().mean() + 0.02 * difference.abs().mean()
        optimiser.zero_grad()
        loss.backward()
        optimiser.step()
        schedule.step()
        if step % 250 == 0 or step + 1 == args.steps:
            print(f"step {step}, {mean_psnr(head, held_out):.1f} dB", flush=True)
    save_asset(args.out, head.state_dict(), "head", {}, LICENCE)


if __name__ == "__main__":
    main()
