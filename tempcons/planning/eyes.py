"""Whether an edit is about the eyes. The average face tells: on narrow eyes even a beard's direction closes them."""

from dataclasses import replace
from math import copysign

import torch

from tempcons.compositing.image_ops import GRID, high_pass, resized
from tempcons.editing.config import EditConfig
from tempcons.editing.load import load_edit
from tempcons.faces.region import rectangle
from tempcons.family import Family
from tempcons.frames import to_frames

BOTH_EYES = (0.445, 0.5), (0.32, 0.68)  # rows and columns of the average face, as shares of the side
MOST_CHANGE = 0.345  # of their structure: the words "closed eyes" change 0.36
STRONGEST = 2.0  # beyond it, what an edit does at strength 1 says little


@torch.no_grad()
def spares_eyes(part: EditConfig, family: Family) -> bool:
    """Whether a single edit at its usual strength leaves the eyes about as they are; not known of trained ones."""
    if part.domain == "out" or part.training or abs(part.strength) > STRONGEST:
        return False
    before = family.mean_code[None].cpu(), family.generator.to("cpu")
    after = load_edit(replace(part, strength=copysign(1, part.strength)), family).apply(*before)
    faces = (to_frames(generator.synthesis(code))[0].astype("float32") for code, generator in (before, after))
    old, new = (high_pass(resized(face, GRID))[rectangle(BOTH_EYES, GRID)] for face in faces)
    return bool(((new - old) ** 2).sum() < MOST_CHANGE * (old**2).sum())
