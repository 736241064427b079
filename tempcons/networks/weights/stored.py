"""Store a run's codes and generators compactly, without values that repeat across frames or from the base."""

import copy
from pathlib import Path
from typing import Any

import torch
from torch import Tensor

from tempcons.networks.generator import FaceGenerator
from tempcons.networks.image_generator import ImageGenerator
from tempcons.networks.mobile_stylegan import MobileStyleGAN
from tempcons.networks.stylegan2 import Generator
from tempcons.networks.weights.assets import load_state, save_state

NETWORKS: dict[str, type[FaceGenerator]] = {"stylegan2": Generator, "mobile": MobileStyleGAN}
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


def save_generator(path: Path, generator: ImageGenerator, base: ImageGenerator | None = None) -> None:
    """Write the weights that differ from ``base``, and a bundled network's settings."""
    base_state = {} if base is None else base.state_dict()
    changed = {
        name: value.clone()  # may be tied
        for name, value in generator.state_dict().items()
        if name not in base_state or not value.cpu().equal(base_state[name].cpu())
    }
    save_state(path, changed, {kind: generator.config for kind in NETWORKS if NETWORKS[kind] is type(generator)})


def saved_generator(path: Path, base: ImageGenerator | None = None) -> ImageGenerator:
    """Load a generator written by :func:`save_generator` with this ``base``: on the CPU, frozen, in evaluation mode.

    A network that isn't bundled, or that has a clip's detail, is a copy of the base.
    """
    changed, config = load_state(path)
    tensors = ({} if base is None else base.state_dict()) | changed
    generator = copy.deepcopy(base) if base and not config else _build(config, tensors)
    generator.load_state_dict(tensors)
    return generator.cpu().requires_grad_(False).eval()


def _build(config: dict[str, Any], tensors: dict[str, Tensor]) -> FaceGenerator:
    [(kind, settings)] = config.items()
    channels = {int(side): count for side, count in settings["channels"].items()}  # JSON has keys as strings
    generator = NETWORKS[kind](**settings | {"channels": channels})
    generator.adopt_buffers(tensors)
    return generator
