"""The thumbnail head, distilled from the generator.

python -m experiments.fit_thumbnail --faces runs/faces.pt --out tempcons/assets/thumbnail.safetensors
"""

import argparse
from pathlib import Path

import torch
import torch.nn.functional as F
from torch import Tensor

from experiments.generated_faces import LICENCE, load_base
from tempcons.family import load_lpips
from tempcons.networks.mobile_stylegan import MobileStyleGAN
from tempcons.networks.thumbnail import FEATURES, SIZE, WIDTHS, ThumbnailHead
from tempcons.runtime.allocator import keep_freed_memory
from tempcons.training.module import rate_factor
from tempcons.training.muon import Muon, with_kernels
from tempcons.weights.assets import save_asset

HELD_OUT = 16  # pictures
STEPS, BATCH, CROP = 10_000, 8, 16  # px of the features
LEARNING_RATE, KERNEL_RATE, DECAY = 0.025, 0.07, 2e-4
ON_THE_FACE = 0.6  # share of the crops
WITH_LPIPS = 0.8  # share of the steps after which it counts too


@torch.no_grad()
def start_head(generator: MobileStyleGAN, mean: Tensor, code: Tensor, features: Tensor) -> ThumbnailHead:
    """A head with the styles of the block that it replaces, whose other layers pass features on."""
    head, block = ThumbnailHead(), generator.blocks[3]
    head.mean.copy_(mean)
    for own, given in ((head, block), (head.conv1, block.conv1)):
        own.modulation.load_state_dict(given.modulation.state_dict())
        own.modulation.requires_grad_(False)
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


def cropped(code: Tensor, features: Tensor, image: Tensor) -> tuple[Tensor, Tensor, Tensor]:
    """A random square of a picture."""
    top, left = torch.randint(-1, FEATURES - CROP + 2, (2,)).clamp(0, FEATURES - CROP).tolist()
    if torch.rand(1) < ON_THE_FACE:
        top, left = 10 + top % 4, 7 + left % 3
    few, many = (
        x[..., scale * top : scale * (top + CROP), scale * left : scale * (left + CROP)]
        for x, scale in ((features, 1), (image, SIZE // FEATURES))
    )
    return code, few.float(), many


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--faces", type=Path, required=True, help="of experiments.generated_faces")
    parser.add_argument("--out", type=Path, required=True)
    args = parser.parse_args()
    keep_freed_memory()
    torch.manual_seed(0)
    (generator, mean), lpips = load_base(256), load_lpips()
    pictures = torch.load(args.faces, weights_only=True)
    head = start_head(generator, mean, *pictures[0][:2])
    optimiser = Muon(with_kernels((p for p in head.parameters() if p.requires_grad), LEARNING_RATE, KERNEL_RATE))
    rates = torch.optim.lr_scheduler.LambdaLR(optimiser, lambda step: rate_factor(step, STEPS, "cosine"))
    for step in range(1, STEPS + 1):
        some = (cropped(*pictures[at]) for at in torch.randint(HELD_OUT, len(pictures), (BATCH,)))
        codes, features, images = map(torch.cat, zip(*some, strict=True))
        drawn = head(features, codes)
        loss = F.l1_loss(drawn, images)
        if step > WITH_LPIPS * STEPS:
            loss = loss + lpips(drawn.clamp(-1, 1), images).mean()
        optimiser.zero_grad()
        loss.backward()
        optimiser.step()
        rates.step()
        for styled in (head.conv2, head.conv3, head.output):  # or they learn the few codes by heart
            styled.modulation.weight.data.mul_(1 - DECAY * rate_factor(step, STEPS, "cosine"))
        if step % 1000 == 0:
            codes, features, images = map(torch.cat, zip(*pictures[:HELD_OUT], strict=True))
            drawn = head(features.float(), codes).detach().clamp(-1, 1)
            psnr, distance = -10 * (F.mse_loss(drawn, images) / 4).log10(), lpips(drawn, images).mean()
            print(f"{step}: loss {loss:.3f}; held out {psnr:.1f} dB, LPIPS {distance:.3f}", flush=True)
            save_asset(args.out, head.state_dict(), "thumbnail", {}, LICENCE)


if __name__ == "__main__":
    main()
