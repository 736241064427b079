"""Codes and generators of a run on disk, without what repeats: from frame to frame, or from the step before."""

from pathlib import Path

from torch import Tensor

from tempcons.networks.generator import FaceGenerator
from tempcons.networks.mobile_stylegan import MobileStyleGAN
from tempcons.networks.stylegan2 import Generator
from tempcons.weights.assets import load_state, save_state

NETWORKS: dict[str, type[FaceGenerator]] = {"stylegan2": Generator, "mobile": MobileStyleGAN}
STILL = 5e-6  # numbers of the codes that change less over a clip differ by rounding alone


def save_codes(path: Path, codes: Tensor) -> None:
    """Write codes (T, L, D): the first frame's, and of all frames the numbers that change."""
    moves = ~((codes - codes[0]).abs() < STILL).all(0)
    save_state(path, {"first": codes[0], "moves": moves, "moving": codes[:, moves]}, {})


def saved_codes(path: Path) -> Tensor:
    """The codes (T, L, D) that :func:`save_codes` wrote."""
    tensors, _ = load_state(path)
    codes = tensors["first"].repeat(len(tensors["moving"]), 1, 1)
    codes[:, tensors["moves"]] = tensors["moving"]
    return codes


def save_generator(path: Path, generator: FaceGenerator, base: FaceGenerator | None = None) -> None:
    """Write a generator's kind, settings and the weights that aren't those of ``base``; learned noise in 16 bits."""
    [kind] = (name for name, network in NETWORKS.items() if network is type(generator))
    known = {} if base is None else base.state_dict()
    own = {
        name: value.half() if name.startswith("noises.") and value.shape[1] > 1 else value
        for name, value in generator.state_dict().items()
        if name not in known or not value.cpu().equal(known[name].cpu())
    }
    save_state(path, own, {kind: generator.config})


def saved_generator(path: Path, base: FaceGenerator | None = None) -> FaceGenerator:
    """The generator that :func:`save_generator` wrote with this ``base``: on the CPU, frozen, in evaluation mode."""
    own, config = load_state(path)
    tensors = ({} if base is None else base.state_dict()) | own
    [(kind, settings)] = config.items()
    channels = {int(side): count for side, count in settings["channels"].items()}  # JSON has keys as strings
    generator = NETWORKS[kind](**settings | {"channels": channels})
    for name in dict(generator.noises.named_buffers()):
        setattr(generator.noises, name, tensors[f"noises.{name}"].cpu())  # a learned one has another shape
    generator.load_state_dict(tensors)
    return generator.requires_grad_(False).eval()
