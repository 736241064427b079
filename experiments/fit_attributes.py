"""Who has glasses, a beard, a hat: ridge regression on the encoder's features of labelled photographs.

    python -m experiments.fit_attributes --portraits DATA/ffhq128 --siglip open_clip_model.safetensors \\
        --out tempcons/assets/attributes.safetensors

The data set has no labels of hats: SigLIP gives them, in ten minutes of a core.
"""

import argparse
from functools import partial
from pathlib import Path

import torch
import torch.nn.functional as F
from torch import Tensor

from experiments.fit_words import load_image_half
from experiments.judge import in_batches, read_faces, ridge
from tempcons.editing.words import text_change
from tempcons.faces.attributes import PLACES, SIZE, features_of
from tempcons.family import load_own_encoder
from tempcons.runtime.allocator import keep_freed_memory
from tempcons.weights.assets import save_asset

LABELS = {"glasses": lambda row: row["glasses"] != "NoGlasses", "beard": lambda row: float(row["beard"]) >= 0.4}
RIDGE, HELD_OUT = 5e3, 500
THRESHOLD = 0.4  # between 0 without and 1 with; thin rims and stubble count less
HATS = ("a hat", "a baseball cap", "a beanie", "a headscarf", "a helmet")
ROUNDS, SURE, LIKELY = 6, 1.5, 1.1  # standard deviations of the score of a hat: between rounds, and in the end


def classifier(x: Tensor, y: Tensor) -> Tensor:
    """(K + 1,) weights, then the bias, for features (N, K) with labels (N,)."""
    weight = ridge((x - x.mean(0)) / x.std(0), y - y.mean(), RIDGE) / x.std(0)
    return torch.cat([weight, (y.mean() - x.mean(0) @ weight - THRESHOLD)[None]])


def hat_labels(siglip: Tensor, own: Tensor) -> Tensor:
    """(N,) who wears a hat, by features (N, K + 1) of SigLIP and of the encoder, the last of which is 1.

    SigLIP alone is right about half of the hats in such small pictures. The two networks err on different ones, so each
    round fits both to the labels of the last (co-training: Blum and Mitchell, COLT 1998).
    """

    def standard(scores: Tensor) -> Tensor:
        return (scores - scores.mean()) / scores.std()

    bare = {"a person with hair": HATS, "a bald person": HATS[:3]}
    changes = [text_change(text, f"a person wearing {hat}") for text, hats in bare.items() for hat in hats]
    scores = siglip[:, :-1] @ torch.stack(changes).mean(0)
    for _ in range(ROUNDS):
        labels = (standard(scores) > SURE).float()
        scores = torch.stack([standard(x @ classifier(x[:, :-1], labels)) for x in (siglip, own)]).sum(0)
    return standard(scores) > LIKELY


@torch.no_grad()
def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--portraits", type=Path, required=True)
    parser.add_argument("--siglip", type=Path, required=True)
    parser.add_argument("--out", type=Path, required=True)
    args = parser.parse_args()
    keep_freed_memory()
    (portraits, rows), weights = read_faces(args.portraits), {}
    siglip = F.pad(F.normalize(in_batches(load_image_half(args.siglip, SIZE), portraits)), (0, 1), value=1.0)
    for name in PLACES:
        features = in_batches(partial(features_of, name, load_own_encoder()[0]), portraits)
        labels = hat_labels(siglip, features) if name == "hat" else torch.tensor([LABELS[name](row) for row in rows])
        weights[name] = classifier(features[HELD_OUT:, :-1], labels[HELD_OUT:].float())
        seen, has = features[:HELD_OUT] @ weights[name] > 0, labels[:HELD_OUT]
        print(f"{name}: sees {seen[has].sum()} of {has.sum()}, errs on {seen[~has].sum()} of {(~has).sum()} others")
    save_asset(args.out, weights, "classifiers", {}, "CC BY-NC-SA 4.0", half=False)


if __name__ == "__main__":
    main()
