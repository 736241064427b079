"""Turn a text prompt into a change of the codes, in closed form and without training.

SigLIP's image features of a face are roughly a linear function of its codes. That function was fitted once, on images
of the generator (assets/words.md). The difference between two prompts gives a target change of the features, and the
edit is the shortest change of the codes that produces it.
"""

import json
from collections.abc import Callable
from functools import cache

import torch
from torch import Tensor

from tempcons.networks.family import Records
from tempcons.networks.weights import registry
from tempcons.networks.weights.assets import load_asset
from tempcons.studio.prompts import TEXT_MODEL_WEIGHTS
from tempcons.studio.prompts.siglip import text_features, tokenize

PROMPT_TEMPLATES = ("{}", "a photo of {}", "a portrait of {}")
TARGET_SCORE = 3.5  # a face's score for the prompt after the edit, in standard deviations among faces
MIN_SCORE_GAIN = 1.0  # an edit aims to raise the score by at least this much
MAX_CHANGE_NORM = 4.5  # the longest change, in standard deviations of the codes; longer changes break faces
RIDGE_WEIGHT = 4.5  # weight of the ridge penalty on the change's length, relative to the data term


@cache
def vocabulary() -> dict[str, tuple[int, float]]:
    """Return the token id and log-probability of each piece that the tokenizer knows."""
    [path] = registry.require(TEXT_MODEL_WEIGHTS[1:]).values()
    pieces = json.loads(path.read_text(encoding="utf-8"))["model"]["vocab"]
    return {piece: (token, score) for token, (piece, score) in enumerate(pieces) if score}


@cache
def text_change(source: str, target: str) -> Tensor:
    """Return the change (C,) of SigLIP's features from one prompt to another, averaged over the prompt templates."""
    network, _ = registry.require(TEXT_MODEL_WEIGHTS).values()
    texts = [template.format(text) for text in (source, target) for template in PROMPT_TEMPLATES]
    features = text_features(torch.stack([tokenize(text, vocabulary()) for text in texts]), str(network))
    before, after = features.unflatten(0, (2, -1)).mean(1)
    return after - before


def load_change(source: str, target: str, backwards: bool) -> tuple[Callable[[Tensor], Tensor], Records]:
    """Return a function from codes (T, L, D) to a prompt's change (L, D) at strength 1, and its weights' records.

    Args:
        backwards: for a negative strength; the result is the negated change from ``target`` to ``source``.
    """
    model = LinearTextModel()
    text = text_change(source, target)
    files = [model.record, registry.record(TEXT_MODEL_WEIGHTS[0])]
    if backwards:
        return lambda codes: -model.change(codes, -text), files
    return lambda codes: model.change(codes, text), files


class LinearTextModel:
    """SigLIP's features of a face as a linear function of its codes.

    Attributes:
        levels: number of W+ rows in each group (coarse to fine); the rows of a group change together.
        mobility: (levels,) how freely an edit moves each group.
        mean: (D,) the mean code.
        basis: (K, D) directions in W, each one standard deviation of the codes long.
        axes: (C, F) orthonormal basis of the feature subspace in which faces vary.
        slope: (levels, K, F) change along those axes per unit step along the basis.
        std: (F,) standard deviation of faces along those axes.
    """

    def __init__(self) -> None:
        asset = load_asset("words", "words")
        self.record = asset.record
        self.levels = asset.config["levels"]
        self.mobility = torch.tensor(asset.config["ease"])
        self.mean = asset.tensors["mean"]
        self.basis = asset.tensors["basis"]
        self.axes = asset.tensors["axes"]
        self.slope = asset.tensors["slope"]
        self.std = asset.tensors["spread"]

    def coordinates(self, codes: Tensor) -> Tensor:
        """Return the coordinates (levels, K) of the mean of codes (T, L, D) in the basis, relative to the mean code."""
        levels = torch.stack([rows.mean(0) for rows in codes.mean(0).split(self.levels)])
        return (levels - self.mean) @ (self.basis / self.basis.square().sum(1, keepdim=True)).T

    def change(self, codes: Tensor, text: Tensor) -> Tensor:
        """Solve for one change (L, D) of all codes (T, L, D) that produces a change of the features (C,).

        It is scaled so that the prompt's score reaches ``TARGET_SCORE``, but is no longer than ``MAX_CHANGE_NORM``.
        """
        target = text @ self.axes
        target = target / (target * self.std).norm()  # faces have standard deviation 1 along it
        gradient = self.slope.flatten(0, 1) @ target
        mobility = self.mobility.repeat_interleave(len(self.basis))
        slope = mobility[:, None] * self.slope.flatten(0, 1)
        gram = slope @ slope.T
        ridge = RIDGE_WEIGHT * gram.diagonal().mean() * torch.eye(len(gram))
        step = mobility * torch.linalg.solve(gram + ridge, slope @ target)
        score = self.coordinates(codes).flatten() @ gradient
        length = (TARGET_SCORE - score).clamp_min(MIN_SCORE_GAIN) / (step @ gradient)
        levels = (length.clamp_max(MAX_CHANGE_NORM / step.norm()) * step).view(len(self.levels), -1) @ self.basis
        return levels.repeat_interleave(torch.tensor(self.levels), dim=0)
