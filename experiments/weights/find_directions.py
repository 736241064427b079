"""Find edit directions in W+ by gradient descent: a classifier must detect the attribute, and no other change.

    python -m experiments.weights.find_directions --portraits DATA/ffhq128 --expressions DATA/faces128 \\
        --out runs/found.safetensors
"""

import argparse
import math
from collections.abc import Callable
from pathlib import Path

import torch
import torch.nn.functional as F
from torch import Tensor

from experiments.weights.classifier import (
    EXPRESSIONS,
    FACE,
    Judge,
    gray,
    in_batches,
    read_expressions,
    read_faces,
    ridge,
)
from tempcons.api import compose
from tempcons.networks.face_encoder import FaceEncoder
from tempcons.networks.family import load_family
from tempcons.networks.generator import FaceGenerator
from tempcons.networks.weights.assets import save_asset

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
# Optimised glasses get thin, coloured rims, so this direction is regressed from the codes of people who wear glasses.
# The value is its length in standard deviations of the label.
REGRESSED = {"eyeglasses": 5.0}
# The other edits: the label, the score that each face should reach, and labels that may change with it.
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
# Directions to project out of an edit: the classifier rates most faces of old men as female, so it can't prevent them.
PROJECTED_OUT = {"older": "masculine"}
ROWS, EDITED_ROWS = 18, 8  # the rows from 8 on control colours, including the background's
# Earlier rows control the shape of the head, where anger would change the identity.
FIRST_ROW = {"angry": 3}
STEPS, BATCH, LEARNING_RATE = 60, 4, 0.08
HELD_OUT, FACES = 200, 1200  # portraits excluded from fitting; portraits that are edited
# Loss weights: change of the other scores, LPIPS, and the direction's norm in standard deviations of W.
LAMBDA_OTHERS, LAMBDA_LPIPS, LAMBDA_NORM = 0.5, 3.0, 0.02


def covariance_factor(generator: FaceGenerator) -> Tensor:
    """Return the Cholesky factor (D, D) of W's covariance, which maps white noise to deviations in W."""
    codes = generator.sample_codes(4096, torch.Generator().manual_seed(0))[:, 0]
    return torch.linalg.cholesky(torch.cov(codes.T) + 1e-6 * torch.eye(codes.shape[1]))


def optimise_direction(edit: str, codes: Tensor, compare: Compare) -> Tensor:
    """Optimise an offset (R, D) to the first rows of codes (N, L, D) for an edit, in standard deviations of W.

    Args:
        compare: returns the classifier's scores (B, K) before and after an offset, and the distance of the images.
    """
    label, score, correlated = EDITS[edit]
    target = LABELS.index(label)
    others = [LABELS.index(name) for name in LABELS if name not in (label, *correlated)]
    torch.manual_seed(0)
    first = FIRST_ROW.get(edit, 0)
    rows = torch.zeros(EDITED_ROWS - first, codes.shape[-1], requires_grad=True)
    optimizer = torch.optim.Adam([rows], lr=LEARNING_RATE)
    schedule = torch.optim.lr_scheduler.LambdaLR(optimizer, lambda step: min(1.0, 2 - 2 * step / STEPS))
    for step in range(STEPS):
        change = F.pad(rows, (0, 0, first, 0))
        before, after, distance = compare(codes[torch.randint(FACES, (BATCH,))], change)
        shortfall = F.relu(abs(score) - math.copysign(1, score) * after[:, target]).mean()
        other = (after - before)[:, others].square().mean()
        loss = shortfall + LAMBDA_OTHERS * other + LAMBDA_LPIPS * distance + LAMBDA_NORM * change.square().sum(1).mean()
        optimizer.zero_grad()
        loss.backward()
        optimizer.step()
        schedule.step()
        if step % 20 == 19:
            print(f"{edit}, {step + 1}: {shortfall:.2f} missing, others {other:.2f}, LPIPS {distance:.2f}", flush=True)
    return F.pad(rows.detach(), (0, 0, first, 0))


def project_out(change: Tensor, other: Tensor) -> Tensor:
    """Subtract from a direction (L, D) its projection on another one."""
    return change - (change * other).sum() / other.square().sum() * other


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--portraits", type=Path, required=True, help="folder of labelled portraits in FFHQ's crop")
    parser.add_argument("--expressions", type=Path, required=True, help="folder of faces with labelled expressions")
    parser.add_argument("--out", type=Path, required=True)
    args = parser.parse_args()
    config = compose()
    family = load_family(config.family, torch.device("cpu"), config.inversion.encoder)
    generator = family.stylegan("this script").requires_grad_(False)
    encoder = family.encoder
    assert isinstance(encoder, FaceEncoder)
    encoder.requires_grad_(False)

    portraits, rows = read_faces(args.portraits)
    labels = torch.tensor([[label(row) for label in PORTRAITS.values()] for row in rows]).double()[HELD_OUT:]
    portraits = portraits[HELD_OUT:]
    portrait_classifier = Judge(encoder.features, portraits, labels, 2e4)
    expression_classifier = Judge(encoder.features, *read_expressions(args.expressions), 3e4)
    codes = in_batches(encoder, portraits)
    deviations = covariance_factor(generator)

    def pad_rows(change: Tensor) -> Tensor:
        return F.pad(change, (0, 0, 0, ROWS - EDITED_ROWS))

    def render(codes: Tensor) -> Tensor:
        images = generator.synthesis(codes)
        return F.avg_pool2d(images, images.shape[-1] // 128).clamp(-1, 1)

    def scores(images: Tensor) -> Tensor:
        return torch.cat([portrait_classifier(images), expression_classifier(gray(images)[:, :, *FACE])], dim=1)

    def compare(codes: Tensor, change: Tensor) -> tuple[Tensor, Tensor, Tensor]:
        before = render(codes)
        after = render(codes + pad_rows(change @ deviations.T))
        return scores(before), scores(after), family.perceptual(before, after).mean()

    standardised = (labels - labels.mean(0)) / labels.std(0)
    coefficients = (
        ridge(standardised, (codes - codes.mean(0)).double().flatten(1), 0.0).float().view(-1, *codes.shape[1:])
    )
    edits = {edit: pad_rows(size * coefficients[LABELS.index(edit), :EDITED_ROWS]) for edit, size in REGRESSED.items()}
    for edit in EDITS:
        edits[edit] = pad_rows(optimise_direction(edit, codes, compare) @ deviations.T)
        save_asset(args.out, edits, "directions", {}, licence="CC BY-NC-SA 4.0")
    edits |= {edit: project_out(edits[edit], edits[other]) for edit, other in PROJECTED_OUT.items()}
    save_asset(args.out, edits, "directions", {}, licence="CC BY-NC-SA 4.0")


if __name__ == "__main__":
    main()
