"""Train the head parser on portraits (:mod:`.parser.labels`) and frames (:mod:`.parser.frames`) that teachers label.

python -m experiments.weights.fit_parser --data DATA --portraits DATA/ffhq128 --hair hair_segmentation.tflite \\
    --work runs/parser --out tempcons/assets/parser.safetensors

Labels and checkpoints are kept in the work folder, so the same command resumes.
"""

import argparse
from dataclasses import replace
from pathlib import Path

import cv2
import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor

from experiments.weights.fit_encoder import load_trunk
from experiments.weights.parser.frames import LabelledFrames, label_frames
from experiments.weights.parser.labels import Portraits, label_portraits
from experiments.weights.parser.network import CLASSES, HeadParser
from experiments.weights.parser.samples import (
    Sample,
    Sources,
    augment_lighting,
    frame_sample,
    frame_view,
    portrait_sample,
)
from tempcons.base.runtime.allocator import keep_freed_memory
from tempcons.faces.masks import wide_crop
from tempcons.faces.mesh_tracking import CROP_HALF_SIDE
from tempcons.networks.head_parser_lite import SIZE
from tempcons.networks.weights.assets import read_asset, save_asset

BATCH, FRAMES = 12, 4  # samples, and how many of them are real frames
FROZEN_LAYERS = 6  # number of frozen layers at the start of the trunk
DECODER_RATE = 3e-3
# relative to each tensor's standard deviation, because folded batch norms scale them differently
TRUNK_RATE = 2e-3
CLASS_WEIGHTS = 1.0, 2.0, 2.0, 3.0, 0.7, 1.0, 0.5
SAVE_EVERY = 250


def to_batch(samples: list[Sample]) -> list[Tensor]:
    """Return images (B, 3, S, S) in [-1, 1], and masks and loss weights (B, C, S, S)."""
    parts = zip(*((2 * sample.image - 1, sample.masks, sample.weights) for sample in samples), strict=True)
    images, masks, weights = (torch.from_numpy(np.stack(part)).float().permute(0, 3, 1, 2) for part in parts)
    return [images, masks.contiguous(), weights.contiguous()]


def training_batch(sources: Sources, with_headwear: np.ndarray, step: int) -> list[Tensor]:
    """Draw the batch of a step; one of its portraits is among the indices ``with_headwear``."""
    random = np.random.default_rng(step)
    indices = [random.choice(with_headwear), *random.integers(len(sources.portraits.images), size=BATCH - FRAMES - 1)]
    samples = [portrait_sample(sources, index, random) for index in indices]
    samples += [
        frame_sample(sources, int(index), random) for index in random.integers(len(sources.frames.images), size=FRAMES)
    ]
    return to_batch([replace(sample, image=augment_lighting(sample.image, random)) for sample in samples])


def initial_parser(start: Path | None) -> HeadParser:
    """Return a parser with ImageNet's trunk, or with the weights of an earlier one, which may lack the last classes."""
    parser = HeadParser()
    load_trunk(parser.trunk)
    for name, value in (read_asset(start).tensors if start else {}).items():
        parser.state_dict()[name][tuple(map(slice, value.shape))] = value
    return parser


def train(parser: HeadParser, sources: Sources, steps: int, checkpoint: Path) -> HeadParser:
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
    with_headwear = np.flatnonzero(sources.portraits.masks[..., 2].any((1, 2)))
    for step in range(first, steps):
        images, masks, weights = training_batch(sources, with_headwear, step)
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
def held_out_iou(parser: HeadParser, frames: LabelledFrames) -> dict[str, float]:
    """Return the intersection over union of each class that the frames show, in their head crops and wide crops."""
    views = [
        cv2.getRotationMatrix2D((SIZE / 2, 0.3 * SIZE), 0, zoom) for zoom in (1, CROP_HALF_SIDE / wide_crop.HALF_SIDE)
    ]
    images, masks, weights = to_batch(
        [frame_view(frames, index, view, outside=0) for index in range(len(frames.images)) for view in views]
    )
    predicted = torch.cat([parser(batch) for batch in images.split(BATCH)]) > 0
    true = masks > 0.5
    intersection = ((weights > 0.1) & (predicted & true)).sum((0, 2, 3))
    union = ((weights > 0.1) & (predicted | true)).sum((0, 2, 3))
    return {
        name: round(value, 3) for name, value in zip(CLASSES, (intersection / union).tolist(), strict=True) if value > 0
    }


def save_parser(path: Path, state: dict[str, Tensor]) -> None:
    """Save the kernels in half precision and the rest in single, as the batch norms' variances would overflow."""
    tensors = {name: value.half() if value.ndim == 4 else value for name, value in state.items()}
    save_asset(path, tensors, "parser", {}, "CC BY-NC-SA 4.0", half=False)


def main() -> None:
    arguments = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name in ("data", "portraits", "hair", "work", "out"):
        arguments.add_argument(f"--{name}", type=Path, required=True)
    arguments.add_argument("--start", type=Path, help="weights of a parser to start from")
    arguments.add_argument("--steps", type=int, default=5000)
    arguments.add_argument("--every", type=int, default=1, help="use only every n-th portrait")
    args = arguments.parse_args()
    torch.manual_seed(0)
    cv2.setNumThreads(1)
    keep_freed_memory()
    args.work.mkdir(parents=True, exist_ok=True)
    if not (labels := args.work / "labels.npz").exists():
        np.savez(labels, **vars(label_portraits(args.portraits, args.hair, args.every)))
    frames = {}
    for split in ("training", "test"):
        if not (path := args.work / f"{split}.npz").exists():
            np.savez(path, **label_frames(args.data, args.portraits, args.hair, split)._asdict())
        frames[split] = LabelledFrames(**np.load(path))
    sources = Sources(Portraits(**np.load(labels)), frames["training"])
    parser = initial_parser(args.start)
    counts = {name: len(parts) for name, parts in sources.cutouts.items()}
    print(f"{len(sources.portraits.images)} portraits, {len(sources.frames.images)} frames, cut-outs: {counts}")
    print(f"IoU before: {held_out_iou(parser.eval(), frames['test'])}")
    parser = train(parser.train(), sources, args.steps, args.work / "checkpoint.pt")
    print(f"IoU after: {held_out_iou(parser, frames['test'])}")
    save_parser(args.out, parser.state_dict())


if __name__ == "__main__":
    main()
