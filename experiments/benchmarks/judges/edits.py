"""Measure how often an independent classifier detects each edit, on faces before and after it.

The classifier is fitted on AlexNet's features of labelled photographs, and never sees the faces that are edited.

    python -m experiments.benchmarks.judges.edits --portraits DATA/ffhq128 --expressions DATA/faces128
"""

import argparse
from collections.abc import Callable
from functools import partial
from pathlib import Path

import pandas as pd
import torch
import torch.nn.functional as F
from torch import Tensor

from experiments.weights.classifier import EXPRESSIONS, FACE, Judge, gray, in_batches, read_expressions, read_faces
from tempcons.api import compose
from tempcons.base.frames import to_frames
from tempcons.editing.load import load_edit
from tempcons.networks.family import Family, load_family
from tempcons.networks.perceptual import FeatureDistance

PORTRAITS: dict[str, Callable[[dict[str, str]], bool]] = {
    "glasses": lambda row: row["glasses"] != "NoGlasses",
    "sunglasses": lambda row: row["glasses"] == "Sunglasses",
    "beard": lambda row: float(row["beard"]) > 0.3,
    "smile": lambda row: float(row["smile"]) > 0.5,
    "old": lambda row: float(row["age"]) >= 45,
    "male": lambda row: row["gender"] == "male",
}
# For each edit: its label, the value that the label should get, and labels that may change with it.
EDITS = {
    "eyeglasses": ("glasses", True, ()),
    "sunglasses": ("sunglasses", True, ("glasses",)),
    "beard": ("beard", True, ("male",)),
    "smile": ("smile", True, ()),
    "surprised": ("surprised", True, ("smile",)),
    "angry": ("angry", True, ("smile",)),
    "older": ("old", True, ()),
    "younger": ("old", False, ("beard",)),
    "masculine": ("male", True, ("beard",)),
    "feminine": ("male", False, ("beard",)),
}
GRID, RIDGE = 3, 3e3


def alexnet_features(network: FeatureDistance, images: Tensor) -> Tensor:
    """Return features (N, F) of images (N, 3, S, S): AlexNet's last two layers, pooled on a grid."""
    layers = network.features(F.interpolate(images, (224, 224), mode="bilinear"))[3:]
    return torch.cat([F.adaptive_avg_pool2d(layer, GRID).flatten(1) for layer in layers], dim=1)


def fit_classifier(network: FeatureDistance, photographs: Tensor, labels: Tensor) -> Callable[[Tensor], Tensor]:
    """Fit a classifier from uint8 images to labels (N, K) on half of the photographs; the rest sets its thresholds."""
    judge = Judge(partial(alexnet_features, network), photographs[::2], labels[::2], RIDGE)
    scores = in_batches(judge, photographs[1::2])
    known = labels[1::2].float()
    thresholds = (_mean_score(scores, known) + _mean_score(scores, 1 - known)) / 2
    return lambda images: in_batches(judge, images) > thresholds


def _mean_score(scores: Tensor, labels: Tensor) -> Tensor:
    """Return the mean (K,) of the scores (N, K) over the images that have each label."""
    return (scores * labels).sum(0) / labels.sum(0)


def render(family: Family, codes: Tensor, edit: str | None = None) -> Tensor:
    """Render codes as uint8 images (N, 3, S, S), optionally with an edit at its default strength."""
    generator = family.generator
    if edit is not None:
        codes, generator = load_edit(compose(f"edit={edit}").edit, family).apply(codes, generator)
    return torch.cat([torch.from_numpy(to_frames(generator.synthesis(part))) for part in codes.split(4)]).movedim(3, 1)


@torch.no_grad()
def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--portraits", type=Path, required=True, help="folder of labelled portraits in FFHQ's crop")
    parser.add_argument("--expressions", type=Path, required=True, help="folder of faces with labelled expressions")
    parser.add_argument("--faces", type=int, default=200, help="number of held-out faces; default 200")
    args = parser.parse_args()
    config = compose()
    family = load_family(config.family, torch.device("cpu"), config.inversion.encoder)
    portraits, rows = read_faces(args.portraits)
    labels = torch.tensor([[label(row) for label in PORTRAITS.values()] for row in rows])
    portrait_classifier = fit_classifier(family.perceptual, portraits[args.faces :], labels[args.faces :])
    expression_classifier = fit_classifier(family.perceptual, *read_expressions(args.expressions))

    def classify(images: Tensor) -> pd.DataFrame:
        close_ups = gray(F.avg_pool2d(images.float(), images.shape[-1] // 128)[:, :, *FACE])
        return pd.DataFrame(
            torch.cat([portrait_classifier(images), expression_classifier(close_ups)], 1).numpy(),
            columns=[*PORTRAITS, *EXPRESSIONS],
        )

    assert family.encoder is not None
    codes = in_batches(family.encoder, portraits[: args.faces])
    before = classify(render(family, codes))
    table = {}
    for edit, (label, wanted, correlated) in EDITS.items():
        after = classify(render(family, codes, edit))
        others = after.columns.difference([label, *correlated])
        changed = (after != before)[others].mean()
        table[edit] = {
            "before %": 100 * (before[label] == wanted).mean(),
            "after %": 100 * (after[label] == wanted).mean(),
            "others changed %": 100 * changed.mean(),
            "most": f"{changed.idxmax()} {100 * changed.max():.0f}",
        }
    print(pd.DataFrame(table).T.to_markdown(floatfmt=".0f"))


if __name__ == "__main__":
    main()
