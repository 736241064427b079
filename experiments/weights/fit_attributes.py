"""Fit classifiers for glasses, a beard and a hat by ridge regression on the encoder's features of photographs.

    python -m experiments.weights.fit_attributes --portraits DATA/ffhq128 --siglip open_clip_model.safetensors \\
        --out tempcons/assets/attributes.safetensors

The data set has no labels for hats; SigLIP provides them, which takes ten minutes on one core.
"""

import argparse
from functools import partial
from pathlib import Path

import torch
import torch.nn.functional as F
from torch import Tensor

from experiments.weights.classifier import in_batches, read_faces, ridge
from experiments.weights.fit_words import load_image_tower
from tempcons.base.runtime.allocator import keep_freed_memory
from tempcons.faces.attributes import REGIONS, SIZE, attribute_features
from tempcons.networks.family import load_own_encoder
from tempcons.networks.weights.assets import save_asset
from tempcons.studio.prompts.text_model import text_change

LABELS = {"glasses": lambda row: row["glasses"] != "NoGlasses", "beard": lambda row: float(row["beard"]) >= 0.4}
RIDGE, HELD_OUT = 5e3, 500
THRESHOLD = 0.4  # decision threshold for labels 0 and 1; below 0.5, because thin rims and stubble score low
HATS = ("a hat", "a baseball cap", "a beanie", "a headscarf", "a helmet")
ROUNDS, ROUND_THRESHOLD, FINAL_THRESHOLD = 6, 1.5, 1.1  # thresholds in standard deviations of the hat score


def fit_classifier(x: Tensor, y: Tensor) -> Tensor:
    """Return weights and bias (K + 1,) of a linear classifier for features (N, K) with labels (N,)."""
    weight = ridge((x - x.mean(0)) / x.std(0), y - y.mean(), RIDGE) / x.std(0)
    return torch.cat([weight, (y.mean() - x.mean(0) @ weight - THRESHOLD)[None]])


def hat_labels(siglip: Tensor, encoder_features: Tensor) -> Tensor:
    """Label (N,) who wears a hat, from SigLIP's and the encoder's features (N, K + 1), whose last entry is 1.

    SigLIP alone detects about half of the hats in such small images. The two networks make different errors, so each
    round fits both to the previous round's labels (co-training: Blum and Mitchell, COLT 1998).
    """

    def standardise(scores: Tensor) -> Tensor:
        return (scores - scores.mean()) / scores.std()

    without_hat = {"a person with hair": HATS, "a bald person": HATS[:3]}
    changes = [text_change(text, f"a person wearing {hat}") for text, hats in without_hat.items() for hat in hats]
    scores = siglip[:, :-1] @ torch.stack(changes).mean(0)
    for _ in range(ROUNDS):
        labels = (standardise(scores) > ROUND_THRESHOLD).float()
        scores = torch.stack(
            [standardise(x @ fit_classifier(x[:, :-1], labels)) for x in (siglip, encoder_features)]
        ).sum(0)
    return standardise(scores) > FINAL_THRESHOLD


@torch.no_grad()
def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--portraits", type=Path, required=True)
    parser.add_argument("--siglip", type=Path, required=True)
    parser.add_argument("--out", type=Path, required=True)
    args = parser.parse_args()
    keep_freed_memory()
    portraits, rows = read_faces(args.portraits)
    weights = {}
    siglip = F.pad(F.normalize(in_batches(load_image_tower(args.siglip, SIZE), portraits)), (0, 1), value=1.0)
    for name in REGIONS:
        features = in_batches(partial(attribute_features, name, load_own_encoder()[0]), portraits)
        labels = hat_labels(siglip, features) if name == "hat" else torch.tensor([LABELS[name](row) for row in rows])
        weights[name] = fit_classifier(features[HELD_OUT:, :-1], labels[HELD_OUT:].float())
        predicted = features[:HELD_OUT] @ weights[name] > 0
        truth = labels[:HELD_OUT]
        print(
            f"{name}: detects {predicted[truth].sum()} of {truth.sum()}, "
            f"false positives {predicted[~truth].sum()} of {(~truth).sum()}"
        )
    save_asset(args.out, weights, "classifiers", {}, "CC BY-NC-SA 4.0", half=False)


if __name__ == "__main__":
    main()
