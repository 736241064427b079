"""The smallest networks and clip that both phases run on."""

import copy
import functools
from pathlib import Path
from typing import Any

import numpy as np
import torch
from torch import Tensor, nn

from tempcons.base.frames import Frames, to_frames
from tempcons.consistency.edited_video import AnchorWindow, Domain, Rendering
from tempcons.consistency.settings import PhaseSettings, Recipe
from tempcons.faces.edited_crops import EditedCrops
from tempcons.networks.generator import FaceGenerator
from tempcons.networks.mobile_stylegan import MobileStyleGAN
from tempcons.networks.perceptual import FeatureDistance
from tempcons.networks.stylegan2 import Generator
from tempcons.networks.training.settings import TrainerConfig

ROOT = Path(__file__).parents[2]
SIZE, STYLE_DIM, FRAMES = 32, 16, 5
FIRST_ID, STRIDE = 40, 2
CHANNELS = {4: 16, 8: 16, 16: 8, 32: 8}
CPU = TrainerConfig(
    name="cpu",
    accelerator="cpu",
    devices=1,
    precision="32-true",
    num_threads=None,
    checkpointing=False,
    workers=0,
)


class ZeroFlow:
    """Nothing moves."""

    name = "zero"

    def __call__(self, a: Tensor, b: Tensor) -> Tensor:
        return a.new_zeros(len(a), 2, *a.shape[-2:])

    def pair(self, a: Tensor, b: Tensor) -> tuple[Tensor, Tensor]:
        return self(a, b), self(b, a)


@functools.cache
def random_alexnet() -> dict[str, Tensor]:
    """Weights of AlexNet's convolutions, the same every time."""
    from torchvision.models import alexnet

    with torch.random.fork_rng(devices=[]):
        torch.manual_seed(5)
        return alexnet(weights=None).features.state_dict(prefix="features.")


def tiny_lpips() -> FeatureDistance:
    """LPIPS with random features."""
    return FeatureDistance(random_alexnet())


def narrow_lpips(alexnet: dict[str, Tensor], channels: int = 16) -> FeatureDistance:
    """Keep a few channels of each layer. At its full width, LPIPS takes longer than all other tiny networks."""
    lpips = FeatureDistance(alexnet)
    for index, layer in enumerate(layer for layer in lpips.trunk if hasattr(layer, "weight")):
        layer.weight.data = layer.weight[:channels, : channels if index else None].clone()
        layer.bias.data = layer.bias[:channels].clone()
    for scale in lpips.channel_scales:
        scale.data = scale[:, :channels].clone()
    return lpips


def tiny_generator(seed: int = 0) -> Generator:
    """StyleGAN2 of 32 px, 8 code rows of 16 numbers."""
    with torch.random.fork_rng(devices=[]):
        torch.manual_seed(seed)
        generator = Generator(SIZE, STYLE_DIM, n_mlp=2, channels=CHANNELS)
    return generator.requires_grad_(False).eval()


def tiny_mobile(seed: int = 0) -> MobileStyleGAN:
    """MobileStyleGAN that reads the same codes and draws the same size."""
    with torch.random.fork_rng(devices=[]):
        torch.manual_seed(seed)
        generator = MobileStyleGAN(SIZE, CHANNELS, STYLE_DIM, n_mlp=2, n_latent=8)
    return generator.requires_grad_(False).eval()


def tiny_codes(generator: FaceGenerator, count: int = FRAMES) -> Tensor:
    """Codes around one code, frame by frame a little apart."""
    random = torch.Generator().manual_seed(1)
    middle = torch.randn(1, generator.n_latent, STYLE_DIM, generator=random)
    return middle + 0.3 * torch.randn(count, generator.n_latent, STYLE_DIM, generator=random)


def tiny_edited(domain: Domain = "in") -> EditedCrops:
    """Five frames with ids 40, 42, ... 48, anchor 44; the aligned input differs from the edit."""
    generator = tiny_generator()
    codes = tiny_codes(generator)
    with torch.no_grad():
        frames = to_frames(generator.synthesis(codes).clamp(-1, 1))
    return EditedCrops(
        codes=codes,
        frame_ids=np.arange(FRAMES, dtype=np.int64) * STRIDE + FIRST_ID,
        generator=generator,
        frames=Frames(frames),
        unedited=Rendering(codes=codes, generator=generator, frames=Frames(frames), folder=Path("tiny")),
        aligned=Frames(np.roll(frames, 3, axis=2)),
        domain=domain,
        windows=(AnchorWindow(FRAMES // 2, range(FRAMES)),),
        scenes=(range(FRAMES),),
        folder=Path("tiny"),
    )


def sample_codes(count: int, random: torch.Generator) -> Tensor:
    """W_z."""
    return torch.randn(count, 8, STYLE_DIM, generator=random)


def tiny_recipe(**changes: Any) -> Recipe:
    """The paper's terms, all with a weight, and two epochs a phase."""
    values: dict[str, Any] = {
        "recipe": "tiny",
        "alpha": 0.1,
        "lambda_photo": 1.0,
        "lambda_eps": 10.0,
        "lambda_rf": 0.1,
        "lambda_r": 1.0,
        "lambda_m": 7.5,
        "lambda_target": 0.0,
        "lambda_sharp": 0.0,
        "target_anchor": 1.0,
        "target_data": 1.0,
        "pairs": "anchor",
        "pairs_per_step": 1,
        "regularise_every": 1,
        "first_layer": 0,
        "frozen_share": 0.4444,
        "visibility": 10.0,
        "outside_power": 1.0,
        "detach_masks": True,
        "mapper_init": "random",
        "phase1": PhaseSettings(lr=0.02, epochs=2),
        "phase2": PhaseSettings(lr=1e-3, epochs=2),
    }
    return Recipe(**values | changes)


def state_copy(module: nn.Module) -> dict[str, Tensor]:
    """The state as it is now."""
    return copy.deepcopy(module.state_dict())


def same_state(module: nn.Module, before: dict[str, Tensor]) -> bool:
    """Whether every tensor is unchanged to the last bit."""
    now = module.state_dict()
    return now.keys() == before.keys() and all(torch.equal(now[k], v) for k, v in before.items())


def gradient(value: Tensor) -> Tensor:
    """The gradient that a backward pass left, which must be there."""
    assert value.grad is not None
    return value.grad
