"""Small random stand-ins for the networks of ``family=ffhq``, saved as their publishers save them."""

from pathlib import Path
from typing import Any

import pytest
import torch
from snapshots import install_names, tiny_generator, write_snapshot
from torch import Tensor, nn
from torchvision.models.optical_flow import raft_large, raft_small

from tempcons.networks.encoders import E4EEncoder, ReStyleEncoder
from tempcons.networks.latent_transformer import LatentTransformerNetwork
from tempcons.networks.mapper import LevelsMapper
from tempcons.networks.stylegan2 import Generator
from tempcons.networks.weights import registry

SIZE, STYLE_DIM, ROWS = 64, 16, 10


def generator(seed: int) -> Generator:
    channels = {4: 8, 8: 8, 16: 6, 32: 4, 64: 4}
    return tiny_generator(SIZE, seed, style_dim=STYLE_DIM, channels=channels)


def prefixed(prefix: str, network: nn.Module) -> dict[str, Tensor]:
    return network.state_dict(prefix=f"{prefix}.")


def calm(raft: nn.Module) -> dict[str, Tensor]:
    """Shorten a random RAFT's flow, so that pixels pass the forward-backward check."""
    return {name: value * (1e-3 if "flow_head.conv2" in name else 1) for name, value in raft.state_dict().items()}


def write_weights(folder: Path) -> None:
    """Write small random networks under the official names, in the official layouts. Only published ones exist."""
    base = generator(1)
    mean = base.style(torch.randn(4096, base.z_dim, generator=torch.Generator().manual_seed(0))).mean(0).detach()
    with pytest.MonkeyPatch.context() as patch:
        install_names(patch)
        write_snapshot(registry.entry("stylegan2-ada-ffhq").path, base, mean)
    encoders = {
        "e4e-ffhq": ("Encoder4Editing", E4EEncoder(SIZE, STYLE_DIM)),
        "restyle-psp-ffhq": ("BackboneEncoder", ReStyleEncoder(ROWS, False, STYLE_DIM)),
        "restyle-e4e-ffhq": (
            "ProgressiveBackboneEncoder",
            ReStyleEncoder(ROWS, True, STYLE_DIM),
        ),
    }
    contents: dict[str, Any] = {
        name: {
            "state_dict": prefixed("encoder", encoder) | prefixed("decoder", base),
            "opts": {
                "encoder_type": kind,
                "n_iters_per_batch": 2,
                "stylegan_size": SIZE,
                "output_size": SIZE,
            },
            "latent_avg": mean.repeat(ROWS, 1),
        }
        for name, (kind, encoder) in encoders.items()
    }
    mapper = {
        "state_dict": prefixed("mapper", LevelsMapper(STYLE_DIM, ROWS)),
        "opts": {"stylegan_size": SIZE},
    }
    kinds = {
        "styleclip-mapper": mapper,
        "latent-transformer": LatentTransformerNetwork(ROWS, STYLE_DIM).state_dict(),
    }
    published = [entry for entry in registry.entries().values() if entry.sources]
    contents |= {entry.name: kinds[entry.kind] for entry in published if entry.kind in kinds}
    contents |= {entry.name: {"g_ema": generator(2).state_dict()} for entry in published if "nada" in entry.name}
    contents |= {
        "interfacegan-smile": torch.ones(1, STYLE_DIM),
        "raft-small": calm(raft_small(weights=None)),
        "raft-large": calm(raft_large(weights=None)),
    }
    for name, content in contents.items():
        path = registry.entry(name).path
        path.parent.mkdir(exist_ok=True)
        torch.save(content, path)
