"""Directions that add glasses or a beard, and first remove the person's own."""

from collections.abc import Callable

import torch
from torch import Tensor

from tempcons.editing.editor import Edit
from tempcons.networks.family import Records
from tempcons.networks.image_generator import ImageGenerator
from tempcons.networks.linear_probes import LinearProbes
from tempcons.networks.weights.assets import load_asset

# Bundled directions that add an attribute, and the asset with that attribute's linear probes.
PROBE_ASSETS = {"eyeglasses": "glasses", "sunglasses": "glasses", "beard": "beard"}


def replace_attribute(
    name: str, change: Callable[[Tensor], Tensor], files: Records, strength: float, removal: float
) -> Edit:
    """Add or remove glasses or a beard, after first removing the fraction ``removal`` of the face's own.

    Every frame therefore gets the same attribute, and a person who already has one gets it replaced. Adding it on top
    would double it and break the image.

    Args:
        name, change, files: the bundled direction, as :meth:`~tempcons.editing.editors.codes.CodeEditor.change` has it.
    """
    asset = load_asset(PROBE_ASSETS[name])
    remove_attribute = LinearProbes(**asset.tensors)

    def apply(codes: Tensor, generator: ImageGenerator) -> tuple[Tensor, ImageGenerator]:
        direction = change(codes)
        reduced = codes + min(strength, 0.0) * direction
        edited = torch.lerp(reduced, remove_attribute(reduced), removal) + max(strength, 0.0) * direction
        return codes + (edited - codes), generator

    return Edit(apply, [*files, asset.record])
