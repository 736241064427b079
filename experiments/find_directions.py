"""Directions in W+ for edits, by gradient descent: a classifier sees the attribute in any face, its other outputs stay.

    python -m experiments.find_directions --portraits DATA/ffhq128 --expressions DATA/faces128 \\
        --out runs/found.safetensors
"""

import argparse
import math
from collections.abc import Callable
from pathlib import Path

import torch
import torch.nn.functional as F
from torch import Tensor

from experiments.judge import EXPRESSIONS, FACE, Judge, gray, in_batches, read_expressions, read_faces, ridge
from tempcons.api import compose
from tempcons.family import load_family
from tempcons.networks.face_encoder import FaceEncoder
from tempcons.networks.generator import FaceGenerator
from tempcons.weights.assets import save_asset

PORTRAITS: dict[str, Callable[[dict[str, str]], float]] = {
    "masculine": lambda row: row["gender"] == "male",
    "older": lambda row: float(row["age"]),
    "smile": lambda row: float(row["smile"]),
    "beard": lambda row: float(row["beard"]),
    "eyeglasses": lambda row: row["glasses"] == "ReadingGlasses",
    "sunglasses": lambda row: row["glasses"] == "Sunglasses",
    "yaw": lambda row: float(row["yaw"]),
    "pitch": lambda row: float(row["pitch"]),
}
Compare = Callable[[Tensor, Tensor], tuple[Tensor, Tensor, Tensor]]
LABELS = [*PORTRAITS, *EXPRESSIONS]
# Glasses that are descended to have thin and coloured rims. These are what people who wear some have in common, in
# standard deviations of the label.
REGRESSED = {"eyeglasses": 5.0}
# Other edits: a label, the score that each face should reach, and labels that may go with it.
EDITS = {
    "sunglasses": ("sunglasses", 4.0, ("eyeglasses",)),
    "beard": ("beard", 2.5, ("masculine",)),
    "smile": ("smile", 1.5, ("surprised",)),
    "surprised": ("surprised", 2.5, ("smile",)),
    "angry": ("angry", 2.5, ("smile",)),
    "older": ("older", 1.8, ()),
    "younger": ("older", -1.5, ("beard",)),
    "masculine": ("masculine", 1.5, ("beard",)),
    "feminine": ("masculine", -1.5, ("beard",)),
}
# An edit, and another that is taken out of it: the judge still sees a woman in most faces of old men.
WITHOUT = {"older": "masculine"}
ROWS, EDITED_ROWS = 18, 8  # the rows from 8 on hold colours, of the background too
# The rows before these hold the shape of the head, and anger would make it another person's.
FIRST_ROW = {"angry": 3}
STEPS, BATCH, LEARNING_RATE = 60, 4, 0.08
HELD_OUT, FACES = 200, 1200  # portraits that nothing learns from; portraits that are edited
# Of a change of the other scores, of LPIPS, and of the change's length in standard deviations of W.
HELD, NEAR, SHORT = 0.5, 3.0, 0.02


def spread(generator: FaceGenerator) -> Tensor:
    """(D, D) that takes white noise to deviations of W."""
    codes = generator.sample_codes(4096, torch.Generator().manual_seed(0))[:, 0]
    return torch.linalg.cholesky(torch.cov(codes.T) + 1e-6 * torch.eye(codes.shape[1]))


def descend(edit: str, codes: Tensor, compare: Compare) -> Tensor:
    """(R, D) change of the first rows of any code (N, L, D) that makes an edit, in standard deviations of W.

    Args:
        compare: scores (B, K) of the faces that codes give before and after a change, and their distance.
    """
    label, score, along = EDITS[edit]
    wanted, others = LABELS.index(label), [LABELS.index(name) for name in LABELS if name not in (label, *along)]
    torch.manual_seed(0)
    first = FIRST_ROW.get(edit, 0)
    rows = torch.zeros(EDITED_ROWS - first, codes.shape[-1], requires_grad=True)
    optimizer = torch.optim.Adam([rows], lr=LEARNING_RATE)
    schedule = torch.optim.lr_scheduler.LambdaLR(optimizer, lambda step: min(1.0, 2 - 2 * step / STEPS))
    for step in range(STEPS):
        change = F.pad(rows, (0, 0, first, 0))
        before, after, distance = compare(codes[torch.randint(FACES, (BATCH,))], change)
        missing = F.relu(abs(score) - math.copysign(1, score) * after[:, wanted]).mean()
        other = (after - before)[:, others].square().mean()
        loss = missing + HELD * other + NEAR * distance + SHORT * change.square().sum(1).mean()
        optimizer.zero_grad()
        loss.backward()
        optimizer.step()
        schedule.step()
        if step % 20 == 19:
            print(f"{edit}, {step + 1}: {missing:.2f} missing, others {other:.2f}, LPIPS {distance:.2f}", flush=True)
    return F.pad(rows.detach(), (0, 0, first, 0))


def without(change: Tensor, other: Tensor) -> Tensor:
    """A change (L, D) less its projection on another one."""
    return change - (change * other).sum() / other.square().sum() * other


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--portraits", type=Path, required=True, help="folder of labelled portraits in FFHQ's crop")
    parser.add_argument("--expressions", type=Path, required=True, help="folder of faces with labelled expressions")
    parser.add_argument("--out", type=Path, required=True)
    args = parser.parse_args()
    config = compose()
    family = load_family(config.family, torch.device("cpu"), config.inversion.encoder)
    generator, encoder = family.generator.requires_grad_(False), family.encoder
    assert isinstance(encoder, FaceEncoder)
    encoder.requires_grad_(False)

    portraits, rows = read_faces(args.portraits)
    labels = torch.tensor([[label(row) for label in PORTRAITS.values()] for row in rows]).double()[HELD_OUT:]
    portraits = portraits[HELD_OUT:]
    of_portraits = Judge(encoder.features, portraits, labels, 2e4)
    of_expressions = Judge(encoder.features, *read_expressions(args.expressions), 3e4)
    codes, deviations = in_batches(encoder, portraits), spread(generator)

    def whole(change: Tensor) -> Tensor:
        return F.pad(change, (0, 0, 0, ROWS - EDITED_ROWS))

    def draw(codes: Tensor) -> Tensor:
        images = generator.synthesis(codes)
        return F.avg_pool2d(images, images.shape[-1] // 128).clamp(-1, 1)

    def scores(images: Tensor) -> Tensor:
        return torch.cat([of_portraits(images), of_expressions(gray(images)[:, :, *FACE])], dim=1)

    def compare(codes: Tensor, change: Tensor) -> tuple[Tensor, Tensor, Tensor]:
        before, after = draw(codes), draw(codes + whole(change @ deviations.T))
        return scores(before), scores(after), family.perceptual(before, after).mean()

    known = (labels - labels.mean(0)) / labels.std(0)
    shared = ridge(known, (codes - codes.mean(0)).double().flatten(1), 0.0).float().view(-1, *codes.shape[1:])
    edits = {edit: whole(size * shared[LABELS.index(edit), :EDITED_ROWS]) for edit, size in REGRESSED.items()}
    for edit in EDITS:
        edits[edit] = whole(descend(edit, codes, compare) @ deviations.T)
        save_asset(args.out, edits, "directions", {}, licence="CC BY-NC-SA 4.0")
    edits |= {edit: without(edits[edit], edits[other]) for edit, other in WITHOUT.items()}
    save_asset(args.out, edits, "directions", {}, licence="CC BY-NC-SA 4.0")


if __name__ == "__main__":
    main()
