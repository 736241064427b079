"""Distil the head of the low-resolution proxy from the generator.

python -m experiments.weights.fit_thumbnail --faces runs/faces.pt --out tempcons/assets/thumbnail.safetensors
"""

import argparse
from pathlib import Path

import torch
import torch.nn.functional as F
from torch import Tensor

from experiments.weights.generated_faces import LICENCE, load_base
from tempcons.base.runtime.allocator import keep_freed_memory
from tempcons.networks.family import load_lpips
from tempcons.networks.mobile_stylegan import MobileStyleGAN
from tempcons.networks.thumbnail import FEATURE_SIZE, SIZE, WIDTHS, ThumbnailHead
from tempcons.networks.training.module import lr_factor
from tempcons.networks.training.muon import Muon, parameter_groups
from tempcons.networks.weights.assets import save_asset

HELD_OUT = 16  # images
STEPS, BATCH, CROP = 10_000, 8, 16  # CROP is in px of the features
LEARNING_RATE, KERNEL_RATE, DECAY = 0.025, 0.07, 2e-4
FACE_CROP_FRACTION = 0.6  # fraction of the crops that are centred on the face
LPIPS_START = 0.8  # fraction of the steps after which LPIPS is added to the loss


@torch.no_grad()
def initialise_head(generator: MobileStyleGAN, mean: Tensor, code: Tensor, features: Tensor) -> ThumbnailHead:
    """Return a head with the modulation of the block that it replaces, whose other layers start near identity."""
    head = ThumbnailHead()
    block = generator.blocks[3]
    head.mean.copy_(mean)
    for student, teacher in ((head, block), (head.conv1, block.conv1)):
        student.modulation.load_state_dict(teacher.modulation.state_dict())
        student.modulation.requires_grad_(False)
    head.conv1.spatial.copy_(block.conv1.spatial)
    strongest = block.conv1.weight[block.conv2.weight.norm(dim=0).flatten().topk(WIDTHS[0]).indices]
    head.conv1.weight.copy_(strongest / strongest.std())
    for layer in (head.conv2, head.conv3):
        layer.spatial.mul_(0.3)[..., 1, 1] += 12
    for styled in (head.conv2, head.conv3, head.output):
        styled.modulation.weight.zero_()
    gain = 0.2 / head(features.float(), code).std()
    for parameter in head.conv1.modulation.parameters():
        parameter.mul_(gain)
    return head


def random_crop(code: Tensor, features: Tensor, image: Tensor) -> tuple[Tensor, Tensor, Tensor]:
    """Crop the same random square from features and image."""
    top, left = torch.randint(-1, FEATURE_SIZE - CROP + 2, (2,)).clamp(0, FEATURE_SIZE - CROP).tolist()
    if torch.rand(1) < FACE_CROP_FRACTION:
        top = 10 + top % 4
        left = 7 + left % 3
    feature_crop, image_crop = (
        x[..., scale * top : scale * (top + CROP), scale * left : scale * (left + CROP)]
        for x, scale in ((features, 1), (image, SIZE // FEATURE_SIZE))
    )
    return code, feature_crop.float(), image_crop


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--faces", type=Path, required=True, help="output of experiments.weights.generated_faces")
    parser.add_argument("--out", type=Path, required=True)
    args = parser.parse_args()
    keep_freed_memory()
    torch.manual_seed(0)
    generator, mean = load_base(256)
    lpips = load_lpips()
    samples = torch.load(args.faces, weights_only=True)
    head = initialise_head(generator, mean, *samples[0][:2])
    optimiser = Muon(parameter_groups((p for p in head.parameters() if p.requires_grad), LEARNING_RATE, KERNEL_RATE))
    rates = torch.optim.lr_scheduler.LambdaLR(optimiser, lambda step: lr_factor(step, STEPS, "cosine"))
    for step in range(1, STEPS + 1):
        crops = (random_crop(*samples[index]) for index in torch.randint(HELD_OUT, len(samples), (BATCH,)))
        codes, features, images = map(torch.cat, zip(*crops, strict=True))
        rendered = head(features, codes)
        loss = F.l1_loss(rendered, images)
        if step > LPIPS_START * STEPS:
            loss = loss + lpips(rendered.clamp(-1, 1), images).mean()
        optimiser.zero_grad()
        loss.backward()
        optimiser.step()
        rates.step()
        for styled in (head.conv2, head.conv3, head.output):  # weight decay, or they memorise the few codes
            styled.modulation.weight.data.mul_(1 - DECAY * lr_factor(step, STEPS, "cosine"))
        if step % 1000 == 0:
            codes, features, images = map(torch.cat, zip(*samples[:HELD_OUT], strict=True))
            rendered = head(features.float(), codes).detach().clamp(-1, 1)
            psnr = -10 * (F.mse_loss(rendered, images) / 4).log10()
            distance = lpips(rendered, images).mean()
            print(f"{step}: loss {loss:.3f}; held out {psnr:.1f} dB, LPIPS {distance:.3f}", flush=True)
            save_asset(args.out, head.state_dict(), "thumbnail", {}, LICENCE)


if __name__ == "__main__":
    main()
