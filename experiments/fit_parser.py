"""Train the head parser on portraits that teacher networks label (:mod:`.parser_labels`).

python -m experiments.fit_parser --portraits DATA/ffhq128 --hair hair_segmentation.tflite --work runs/parser \\
    --out tempcons/assets/parser.safetensors

Labels and checkpoints are kept in the work folder, so the same command resumes.
"""

import argparse
from pathlib import Path

import cv2
import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor
from torch.utils.data import DataLoader, Dataset

from experiments.fit_encoder import load_trunk
from experiments.parser_labels import Portraits, label_portraits
from experiments.parser_samples import make_sample
from tempcons.networks.head_parser import CLASSES, HeadParser
from tempcons.runtime.allocator import keep_freed_memory
from tempcons.weights.assets import read_asset, save_asset

BATCH = 12  # samples
FROZEN_LAYERS = 6  # number of frozen layers at the start of the trunk
DECODER_RATE = 6e-3
# relative to each tensor's standard deviation, because folded batch norms scale them differently
TRUNK_RATE = 3e-3
CLASS_WEIGHTS = 1.0, 2.0, 2.0, 3.0, 0.7, 1.0, 0.5
HELD_OUT, SAVE_EVERY = 200, 250
WITH_HEADWEAR = 1  # samples of each batch that are sure to show real headwear


def make_batch(portraits: Portraits, indices: np.ndarray, random: np.random.Generator) -> list[Tensor]:
    """Return images (B, 3, S, S) in [-1, 1], and masks and loss weights (B, C, S, S)."""
    samples = zip(*(make_sample(portraits, index, random) for index in indices), strict=True)
    images, masks, weights = (torch.from_numpy(np.stack(part)).float().permute(0, 3, 1, 2) for part in samples)
    return [2 * images - 1, masks.contiguous(), weights.contiguous()]


class Batches(Dataset):
    """The training batch of each step. Drawing it takes about as long as the step, so a worker does that."""

    def __init__(self, portraits: Portraits) -> None:
        self.portraits = portraits
        self.with_headwear = HELD_OUT + np.flatnonzero(portraits.masks[HELD_OUT:, ..., 2].any((1, 2)))

    def __getitem__(self, step: int) -> list[Tensor]:
        random = np.random.default_rng(step)
        indices = random.integers(HELD_OUT, len(self.portraits.images), BATCH)
        indices[:WITH_HEADWEAR] = random.choice(self.with_headwear, WITH_HEADWEAR)
        return make_batch(self.portraits, indices, random)


def initial_parser(start: Path | None) -> HeadParser:
    """Return a parser with ImageNet's trunk, or with the weights of an earlier one, which may lack the last classes."""
    parser = HeadParser()
    load_trunk(parser.trunk)
    for name, value in (read_asset(start).tensors if start else {}).items():
        parser.state_dict()[name][tuple(map(slice, value.shape))] = value
    return parser


def train(parser: HeadParser, portraits: Portraits, steps: int, checkpoint: Path) -> HeadParser:
    parser = parser.to(memory_format=torch.channels_last)  # type: ignore[call-overload]
    parser.trunk[:FROZEN_LAYERS].requires_grad_(False)
    for name, value in parser.named_parameters():
        if ".spatial." in name:  # the gradient of depthwise kernels would take half of a step's time
            value.requires_grad_(False)
    decoder = [value for name, value in parser.named_parameters() if not name.startswith("trunk")]
    trunk = [value for value in parser.trunk.parameters() if value.requires_grad]
    rates = [DECODER_RATE, *(TRUNK_RATE * float(value.detach().std()) for value in trunk)]
    optimiser = torch.optim.Adam([{"params": values} for values in (decoder, *trunk)], betas=(0.9, 0.99), fused=True)
    first = 0
    if checkpoint.exists():
        first, network, moments = torch.load(checkpoint, weights_only=True)
        parser.load_state_dict(network)
        optimiser.load_state_dict(moments)
    class_weights = torch.tensor(CLASS_WEIGHTS)[:, None, None]
    batches = DataLoader(Batches(portraits), batch_size=None, sampler=range(first, steps), num_workers=1)
    for step, (images, masks, weights) in enumerate(batches, first):
        for group, rate in zip(optimiser.param_groups, rates, strict=True):
            group["lr"] = rate * min((step + 1) / 30, 1, 2 * (1 - step / steps))
        loss = F.binary_cross_entropy_with_logits(parser(images), masks, weights * class_weights)
        optimiser.zero_grad()
        loss.backward()
        torch.nn.utils.clip_grad_norm_(parser.parameters(), 1.0)
        optimiser.step()
        if (step + 1) % SAVE_EVERY == 0:
            torch.save((step + 1, parser.state_dict(), optimiser.state_dict()), checkpoint.with_suffix(".tmp"))
            checkpoint.with_suffix(".tmp").replace(checkpoint)
            print(f"step {step + 1}: loss {loss.item():.4f}", flush=True)
    return parser.eval()


@torch.no_grad()
def held_out_iou(parser: HeadParser, portraits: Portraits) -> dict[str, float]:
    """Return the intersection over union of each class, on samples of the held-out portraits."""
    images, masks, weights = make_batch(portraits, np.arange(HELD_OUT), np.random.default_rng(0))
    predicted, true = torch.cat([parser(batch) for batch in images.split(BATCH)]) > 0, masks > 0.5
    intersection, union = (((weights > 0.5) & mask).sum((0, 2, 3)) for mask in (predicted & true, predicted | true))
    return {name: round(value, 3) for name, value in zip(CLASSES, (intersection / union).tolist(), strict=True)}


def save_parser(path: Path, state: dict[str, Tensor]) -> None:
    """Save the kernels in half precision and the rest in single, as the batch norms' variances would overflow."""
    tensors = {name: value.half() if value.ndim == 4 else value for name, value in state.items()}
    save_asset(path, tensors, "parser", {}, "CC BY-NC-SA 4.0", half=False)


def main() -> None:
    arguments = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name in ("portraits", "hair", "work", "out"):
        arguments.add_argument(f"--{name}", type=Path, required=True)
    arguments.add_argument("--start", type=Path, help="weights of a parser to start from")
    arguments.add_argument("--steps", type=int, default=5000)
    args = arguments.parse_args()
    torch.manual_seed(0)
    cv2.setNumThreads(1)
    keep_freed_memory()
    args.work.mkdir(parents=True, exist_ok=True)
    if not (labels := args.work / "labels.npz").exists():
        np.savez(labels, **vars(label_portraits(args.portraits, args.hair)))
    portraits = Portraits(**np.load(labels))
    parser = train(initial_parser(args.start), portraits, args.steps, args.work / "checkpoint.pt")
    print(f"{len(portraits.images)} portraits; IoU: {held_out_iou(parser, portraits)}")
    save_parser(args.out, parser.state_dict())


if __name__ == "__main__":
    main()
