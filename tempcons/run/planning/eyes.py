"""Decide whether an edit targets the eyes.

The test uses the average face, because on narrow eyes even a beard direction closes them.
"""

from dataclasses import replace
from math import copysign

import torch

from tempcons.base.arrays import resized_square
from tempcons.base.frames import to_frames
from tempcons.compositing.image_ops import GRID, high_pass
from tempcons.editing.config import EditConfig
from tempcons.editing.load import load_edit
from tempcons.faces.region import rectangle
from tempcons.networks.family import Family

EYES_BOX = (0.445, 0.5), (0.32, 0.68)  # rows and columns on the average face, as fractions of the side
MAX_EYE_CHANGE = 0.345  # fraction of the eyes' structure; the prompt "closed eyes" changes 0.36
MAX_PROBED_STRENGTH = 2.0  # above this strength, the effect at strength 1 is a poor predictor


@torch.no_grad()
def leaves_eyes_unchanged(part: EditConfig, family: Family) -> bool:
    """Return whether a single edit at its default strength hardly changes the eyes; False for a style."""
    if part.domain == "out" or abs(part.strength) > MAX_PROBED_STRENGTH:
        return False
    before = family.mean_code[None].cpu(), family.generator.to("cpu")
    after = load_edit(replace(part, strength=copysign(1, part.strength)), family).apply(*before)
    faces = (to_frames(generator.synthesis(code))[0].astype("float32") for code, generator in (before, after))
    old, new = (high_pass(resized_square(face, GRID))[rectangle(EYES_BOX, GRID)] for face in faces)
    return bool(((new - old) ** 2).sum() < MAX_EYE_CHANGE * (old**2).sum())
