"""Train the head parser on portraits that are labelled by the face mesh and MediaPipe's hair network.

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
from scipy.special import expit
from torch import Tensor

from experiments.fit_encoder import load_trunk
from experiments.judge import read_faces
from experiments.parser_samples import Portraits, make_sample
from tempcons.faces import mesh
from tempcons.faces.raster import silhouette
from tempcons.faces.template import load_template
from tempcons.networks.head_parser import CLASSES, HeadParser
from tempcons.networks.head_parser_lite import SIZE
from tempcons.runtime.allocator import keep_freed_memory
from tempcons.weights.assets import save_asset

BATCH = 12  # samples
FROZEN_LAYERS = 6  # number of frozen layers at the start of the trunk
DECODER_RATE = 6e-3
# relative to each tensor's standard deviation, because folded batch norms scale them differently
TRUNK_RATE = 3e-3
CLASS_WEIGHTS = 1.0, 1.0, 2.0, 3.0
HELD_OUT, SAVE_EVERY = 200, 250
TEACHER_PX = 512  # side of the hair network's input
BORDER = 64  # padding around the portrait, in px
HAIR_LOGIT = 0.7  # logit threshold; below it, the hair network also marks skin and clothes
MAX_HAIR_FRACTION = 0.4  # fraction of a face; the hair network mistakes some dark faces for hair


def label_portraits(folder: Path, teacher: Path) -> Portraits:
    """Predict meshes and hair masks for the portraits that show one unoccluded face."""
    from ai_edge_litert.interpreter import Interpreter

    segmenter, network, template = Interpreter(str(teacher), num_threads=1), mesh.load_face_mesh(), load_template()
    segmenter.allocate_tensors()
    initial_mesh = template.shape * SIZE / 4 + [SIZE / 2, 0.47 * SIZE, 0]
    images, rows = read_faces(folder)
    kept = []
    for image, row in zip(images.permute(0, 2, 3, 1).contiguous().numpy(), rows, strict=True):
        if (row["faces"], row["mouth_hidden"]) != ("1", "0"):
            continue
        points, presence = network(image, mesh.face_window(network(image, mesh.face_window(initial_mesh))[0]))
        large = cv2.resize(image, (TEACHER_PX - 2 * BORDER,) * 2, interpolation=cv2.INTER_CUBIC) / np.float32(255)
        large = np.pad(large, [(BORDER, BORDER), (BORDER, BORDER), (0, 0)], "edge")
        segmenter.set_tensor(segmenter.get_input_details()[0]["index"], np.pad(large, [(0, 0), (0, 0), (0, 1)])[None])
        segmenter.invoke()
        logits = segmenter.get_tensor(segmenter.get_output_details()[0]["index"])[0, BORDER:-BORDER, BORDER:-BORDER]
        logits = cv2.resize(logits, (SIZE, SIZE), interpolation=cv2.INTER_AREA)
        hair = expit(2 * (logits[..., 1] - logits[..., 0] - HAIR_LOGIT))
        face = silhouette(points, hair.shape)
        if presence < 0.5 or (hair * face).sum() > MAX_HAIR_FRACTION * face.sum():
            continue
        if float(row["beard"]) > 0.2:  # a beard belongs to the face
            hair = hair * (1 - silhouette(points[template.shape[:, 1] > 0.4], hair.shape))
        kept.append(
            (image, points.astype(np.float32), np.rint(255 * hair).astype(np.uint8), row["glasses"] != "NoGlasses")
        )
    return Portraits(*map(np.stack, zip(*kept, strict=True)))


def make_batch(portraits: Portraits, indices: np.ndarray, random: np.random.Generator) -> list[Tensor]:
    """Return images (B, 3, S, S) in [-1, 1], and masks and loss weights (B, 4, S, S)."""
    samples = zip(*(make_sample(portraits, index, random) for index in indices), strict=True)
    images, masks, weights = (torch.from_numpy(np.stack(part)).float().permute(0, 3, 1, 2) for part in samples)
    return [2 * images - 1, masks.contiguous(), weights.contiguous()]


def train(portraits: Portraits, steps: int, checkpoint: Path) -> HeadParser:
    parser = HeadParser()
    load_trunk(parser.trunk)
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
    for step in range(first, steps):
        for group, rate in zip(optimiser.param_groups, rates, strict=True):
            group["lr"] = rate * min((step + 1) / 30, 1, 2 * (1 - step / steps))
        random = np.random.default_rng(step)
        images, masks, weights = make_batch(portraits, random.integers(HELD_OUT, len(portraits.images), BATCH), random)
        with torch.autocast("cpu", torch.bfloat16):
            logits = parser(images)
        loss = F.binary_cross_entropy_with_logits(logits, masks, weights * class_weights)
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
    arguments.add_argument("--steps", type=int, default=5000)
    args = arguments.parse_args()
    torch.manual_seed(0)
    cv2.setNumThreads(1)
    keep_freed_memory()
    args.work.mkdir(parents=True, exist_ok=True)
    if not (labels := args.work / "labels.npz").exists():
        np.savez(labels, **vars(label_portraits(args.portraits, args.hair)))
    portraits = Portraits(**np.load(labels))
    parser = train(portraits, args.steps, args.work / "checkpoint.pt")
    print(f"{len(portraits.images)} portraits; IoU: {held_out_iou(parser, portraits)}")
    save_parser(args.out, parser.state_dict())


if __name__ == "__main__":
    main()
