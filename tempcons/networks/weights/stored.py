"""Store a run's codes and generators compactly, without values that repeat across frames or from the base."""

import copy
from pathlib import Path

import torch
from torch import Tensor

from tempcons.networks.image_generator import ImageGenerator
from tempcons.networks.weights.assets import load_state, save_state

CONSTANT_TOLERANCE = 5e-6  # entries of the codes that vary less over a clip differ only by rounding


def save_codes(path: Path, codes: Tensor) -> None:
    """Write codes (T, ...) as the first frame's code plus, for all frames, the entries that vary."""
    varies = ~((codes - codes[0]).abs() < CONSTANT_TOLERANCE).all(0)
    save_state(path, {"first": codes[0], "moves": varies, "moving": codes[:, varies]}, {})


def saved_codes(path: Path) -> Tensor:
    """Load the codes (T, ...) written by :func:`save_codes`."""
    tensors, _ = load_state(path)
    codes = torch.stack([tensors["first"]] * len(tensors["moving"]))
    codes[:, tensors["moves"]] = tensors["moving"]
    return codes


def save_generator(path: Path, generator: ImageGenerator, base: ImageGenerator) -> None:
    """Write the weights in which a tuned copy of ``base`` differs from it."""
    base_state = base.state_dict()
    changed = {
        name: value.clone()  # may be tied
        for name, value in generator.state_dict().items()
        if not value.cpu().equal(base_state[name].cpu())
    }
    save_state(path, changed, {})


def saved_generator(path: Path, base: ImageGenerator) -> ImageGenerator:
    """Load the copy of ``base`` that :func:`save_generator` wrote: on the CPU, frozen, in evaluation mode."""
    changed, _ = load_state(path)
    generator = copy.deepcopy(base)
    generator.load_state_dict(base.state_dict() | changed)
    return generator.cpu().requires_grad_(False).eval()
