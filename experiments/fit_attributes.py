"""Who has glasses, who a beard: ridge regression on the encoder's features of labelled photographs.

python -m experiments.fit_attributes --portraits DATA/ffhq128 --out tempcons/assets/attributes.safetensors
"""

import argparse
from functools import partial
from pathlib import Path

import torch
from torch import Tensor

from experiments.judge import in_batches, read_faces, ridge
from tempcons.allocator import keep_freed_memory
from tempcons.faces.attributes import features_of
from tempcons.family import load_own_encoder
from tempcons.weights.assets import save_asset

LABELS = {"glasses": lambda row: row["glasses"] != "NoGlasses", "beard": lambda row: float(row["beard"]) >= 0.4}
RIDGE, HELD_OUT = 5e3, 500
THRESHOLD = 0.4  # between 0 without and 1 with; thin rims and stubble count less


def classifier(x: Tensor, y: Tensor) -> Tensor:
    """(K + 1,) weights, then the bias, for features (N, K) with labels (N,)."""
    weight = ridge((x - x.mean(0)) / x.std(0), y - y.mean(), RIDGE) / x.std(0)
    return torch.cat([weight, (y.mean() - x.mean(0) @ weight - THRESHOLD)[None]])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--portraits", type=Path, required=True)
    parser.add_argument("--out", type=Path, required=True)
    args = parser.parse_args()
    keep_freed_memory()
    (portraits, rows), weights = read_faces(args.portraits), {}
    for name, label in LABELS.items():
        features = in_batches(partial(features_of, name, load_own_encoder()[0]), portraits)
        labels = torch.tensor([label(row) for row in rows])
        weights[name] = classifier(features[HELD_OUT:, :-1], labels[HELD_OUT:].float())
        seen, has = features[:HELD_OUT] @ weights[name] > 0, labels[:HELD_OUT]
        print(f"{name}: sees {seen[has].sum()} of {has.sum()}, errs on {seen[~has].sum()} of {(~has).sum()} others")
    save_asset(args.out, weights, "classifiers", {}, "CC BY-NC-SA 4.0", half=False)


if __name__ == "__main__":
    main()
