"""What a text says, as a change of the codes, at once and without training.

What SigLIP sees in a face is, to a fair part, a linear function of its codes. It was fitted once, to pictures of the
generator (assets/words.md). A change of texts is a change of what should be seen; solved for is the shortest change of
the codes that brings it about.
"""

import json
import logging
import re
import shlex
from collections.abc import Callable
from functools import cache

import torch
from torch import Tensor

from tempcons.editing.config import WORDS, EditConfig
from tempcons.family import Records
from tempcons.networks.siglip import LENGTH, UNKNOWN, segment, text_features, tokenize
from tempcons.settings.edit_names import has_negation
from tempcons.settings.prompts import check_characters, check_length, unknown_to_tokenizer
from tempcons.weights import registry
from tempcons.weights.assets import load_asset
from tempcons.weights.fetch import fetch_packaged

log = logging.getLogger(__name__)

PROMPTS = ("{}", "a photo of {}", "a portrait of {}")
GOAL = 3.5  # what a text says of faces, in standard deviations, after an edit
LEAST = 1.0  # change of it
FARTHEST = 4.5  # length of a change, in standard deviations of codes: beyond it faces break
HOLD = 4.5  # pull to a short change, relative to the one that is wanted
# Share of a text's change that lies where faces differ: 0.43 to 0.6 for hair, age and moods, 0.36 to 0.41 for a parrot,
# a dog or a sketch.
SHOWN = 0.42
# Photographs of such hair are too rare: clothes would take its colour.
DYED = re.compile(r"\b(blue|green|purple|violet|pink|turquoise|rainbow)[ -](\w+ )?hair")


@cache
def vocabulary() -> dict[str, tuple[int, float]]:
    """Token and log-probability of each piece that the tokenizer knows."""
    [path] = registry.require(WORDS[1:]).values()
    listed = json.loads(path.read_text(encoding="utf-8"))["model"]["vocab"]
    return {piece: (token, score) for token, (piece, score) in enumerate(listed) if score}


def check_texts(edit: EditConfig, family: str) -> None:
    """Refuse texts that can't be read, before the text model is downloaded; at most its tokenizer (2 MB) is.

    Raises:
        ConfigError: a text is too long, or has characters that the tokenizer doesn't know.
    """
    for part in edit.parts:
        for setting, text in {"edit.source": part.source, "edit.target": part.target}.items():
            check_length(setting, text)
            if part.source_for(family).kind == "words":
                check_characters(text)
                if not text.isascii():  # it knows some accented letters
                    fetch_packaged(WORDS[1:])
                    if unknown := [word for word in text.split() if UNKNOWN in segment(word, vocabulary())]:
                        raise unknown_to_tokenizer(text, f"a letter of {unknown[0]!r}")


@cache
def text_change(source: str, target: str) -> Tensor:
    """(C,) change of SigLIP's features from one text to another, each in several prompts."""
    network, _ = registry.require(WORDS).values()
    texts = [prompt.format(text) for text in (source, target) for prompt in PROMPTS]
    features = text_features(torch.stack([tokenize(text, vocabulary()) for text in texts]), str(network))
    before, after = features.unflatten(0, (2, -1)).mean(1)
    return after - before


def log_prompts(edit: EditConfig, family: str) -> None:
    """Say which edits are read as words, and warn of texts that won't do what they say."""
    for part in edit.parts:
        if part.source_for(family).kind != "words":
            continue
        ends = (part.source, part.target) if part.strength >= 0 else (part.target, part.source)
        log.info("edit: in words, from %r to %r", *ends)
        if has_negation(part.target):
            other = shlex.quote(f"edit={part.target}")
            log.warning("edit: the text model ignores the negation in edit.target; %s resolves it", other)
        # A token has a character or more, and a word takes one more token at most.
        if 2 * len(part.target) >= LENGTH and len(segment(part.target, vocabulary())) >= LENGTH:
            log.warning("edit: the text model reads only the first %d tokens of the text, some 50 words", LENGTH - 1)
        if not is_renderable(part):
            other = shlex.quote(f"edit.target={part.target}")
            log.warning("edit: faces hardly show %r; edit=nada_text %s learns it as a look", part.target, other)


def is_renderable(part: EditConfig) -> bool:
    """Whether the generator's faces show what a text says; they show every named edit."""
    if not part.target:
        return True
    text = text_change(part.source, part.target)
    is_seen = (text @ LinearTextModel().axes).norm() >= SHOWN * text.norm()
    return bool(is_seen) and not DYED.search(part.target.lower())


def load_change(source: str, target: str, backwards: bool) -> tuple[Callable[[Tensor], Tensor], Records]:
    """The change (L, D) that codes (T, L, D) need to follow a text, at strength 1, and records of what it is read from.

    Args:
        backwards: the strength is negative: the change is that from ``target`` to ``source``, with its sign turned.
    """
    seen, text = LinearTextModel(), text_change(source, target)
    files = [seen.record, registry.record(WORDS[0])]
    if backwards:
        return lambda codes: -seen.change(codes, -text), files
    return lambda codes: seen.change(codes, text), files


class LinearTextModel:
    """SigLIP's features of a face as a linear function of its codes.

    Attributes:
        levels: how many rows of the codes it takes together.
        ease: (levels,) with which edits move them.
        mean: (D,) code.
        basis: (K, D) changes of a row, each as long as one standard deviation of codes.
        axes: (C, F) orthonormal changes of features by which faces differ.
        slope: (levels, K, F) change of these by a step along the basis.
        spread: (F,) their standard deviation among faces.
    """

    def __init__(self) -> None:
        asset = load_asset("words", "words")
        self.record, self.levels = asset.record, asset.config["levels"]
        self.ease = torch.tensor(asset.config["ease"])
        self.mean, self.basis, self.axes, self.slope, self.spread = (
            asset.tensors[name] for name in ("mean", "basis", "axes", "slope", "spread")
        )

    def steps(self, codes: Tensor) -> Tensor:
        """(levels, K) steps along the basis from the mean code to the mean of codes (T, L, D)."""
        levels = torch.stack([rows.mean(0) for rows in codes.mean(0).split(self.levels)])
        return (levels - self.mean) @ (self.basis / self.basis.square().sum(1, keepdim=True)).T

    def change(self, codes: Tensor, text: Tensor) -> Tensor:
        """(L, D) change of all codes (T, L, D) that brings about a change of features (C,).

        Its length is such that afterwards the text is as true as GOAL says, as far as codes may go for it.
        """
        wanted = text @ self.axes
        wanted = wanted / (wanted * self.spread).norm()  # faces differ by 1 along it
        rise = self.slope.flatten(0, 1) @ wanted
        ease = self.ease.repeat_interleave(len(self.basis))
        slope = ease[:, None] * self.slope.flatten(0, 1)
        gram = slope @ slope.T
        pull = HOLD * gram.diagonal().mean() * torch.eye(len(gram))
        step = ease * torch.linalg.solve(gram + pull, slope @ wanted)
        now = self.steps(codes).flatten() @ rise
        length = (GOAL - now).clamp_min(LEAST) / (step @ rise)
        levels = (length.clamp_max(FARTHEST / step.norm()) * step).view(len(self.levels), -1) @ self.basis
        return levels.repeat_interleave(torch.tensor(self.levels), dim=0)
