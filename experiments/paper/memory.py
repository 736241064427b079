"""Estimate how much GPU memory the stages of ``family=ffhq`` need.

    python -m experiments.paper.memory
    python -m experiments.paper.memory --trainer 24gb

Each stage runs as usual, but on fake tensors, which have shapes and no data, and their peak total size is counted. This
needs no GPU and takes minutes. CUDA itself and cuDNN's workspace add about 1 GB.
"""

import argparse
import gc
import sys
import weakref
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from types import SimpleNamespace
from typing import Any
from unittest import mock

import pandas as pd
import pytorch_lightning as pl
import torch
from torch import Tensor
from torch._subclasses.fake_tensor import FakeTensorMode
from torch.utils._python_dispatch import TorchDispatchMode
from torch.utils._pytree import tree_leaves
from torchvision.models import alexnet
from torchvision.models.optical_flow import raft_large

from tempcons.api import compose
from tempcons.consistency.flow_masks import FlowMaskCallback
from tempcons.consistency.generator_phase import GeneratorTunePhase
from tempcons.consistency.latent_phase import LatentMLPPhase
from tempcons.editing.inversion.methods import PTI
from tempcons.editing.inversion.pivotal import PivotalTuning
from tempcons.networks.family import ALPHA_INTERP, TRUNCATION
from tempcons.networks.mapper import LevelsMapper
from tempcons.networks.perceptual import FeatureDistance
from tempcons.networks.raft import RaftFlow
from tempcons.networks.render import render_batch
from tempcons.networks.stylegan2 import Generator
from tempcons.run.config import Config

RECIPES, GIGABYTES = ("paper", "tempcons"), {"24gb": 24, "12gb": 12, "8gb": 8}


class MemoryCounter(TorchDispatchMode):
    """Counts the bytes that live tensors occupy: currently (``now``) and at most (``peak``)."""

    def __init__(self) -> None:
        super().__init__()
        self.now = self.peak = 0
        self.held: set[int] = set()

    def __torch_dispatch__(self, func: Any, types: Any, args: Any = (), kwargs: Any = None) -> Any:
        result = func(*args, **kwargs or {})
        for tensor in tree_leaves(result):
            if isinstance(tensor, Tensor):
                self.hold(tensor.untyped_storage())
        return result

    def hold(self, storage: torch.UntypedStorage) -> None:
        """Count a storage, which several tensors may share, until the last of them is gone."""
        key = storage._cdata
        size = storage.nbytes()
        if key not in self.held:
            self.held.add(key)
            self.now += size
            self.peak = max(self.peak, self.now)
            weakref.finalize(storage, self.release, key, size)

    def release(self, key: int, size: int) -> None:
        """Stop counting a storage."""
        self.held.remove(key)
        self.now -= size


class FakeGenerator(Generator):
    """A generator whose deep copy is a new instance, because fake tensors can't be copied."""

    def __deepcopy__(self, memo: dict[int, Any]) -> Generator:
        return FakeGenerator(self.size).requires_grad_(False)


@contextmanager
def without_numbers() -> Iterator[MemoryCounter]:
    """Make all new tensors fake, disable range checks on them, and count their memory."""
    unchecked = mock.patch("tempcons.networks.perceptual.check_range")
    with unchecked, FakeTensorMode(allow_non_fake_inputs=True), MemoryCounter() as memory:
        yield memory


def calculate(config: Config) -> dict[str, float]:
    """Return the peak memory in GB of each stage."""
    peaks = {}
    lpips = FeatureDistance(alexnet().state_dict())
    with without_numbers() as memory:
        for stage in run_stages(config, lpips):
            peaks[stage] = memory.peak / 1e9
            gc.collect()
            memory.peak = memory.now
    return peaks


def run_stages(config: Config, lpips: FeatureDistance) -> Iterator[str]:
    """Run each memory-intensive stage, and yield its name when it is done."""
    family = config.family
    recipe = config.recipe
    full_size = config.family.size or 1024
    assert family.flow.size
    assert isinstance(config.inversion, PTI)
    pivotal = config.inversion.pivotal
    generator = FakeGenerator(full_size).requires_grad_(False)
    flow = RaftFlow(raft_large(weights=None), family.flow.network.values["updates"])
    sampler = partial(generator.sample_codes, truncation=TRUNCATION, mean=torch.zeros(generator.style_dim))

    def codes(*count: int) -> Tensor:
        return torch.zeros(*count, generator.n_latent, generator.style_dim)

    def images(*count: int, size: int = full_size) -> Tensor:
        return torch.zeros(*count, 3, size, size)

    tuning = PivotalTuning(generator, sampler, ALPHA_INTERP, lpips, pivotal, steps=100)
    train(tuning, (codes(pivotal.batch), images(pivotal.batch)), config)
    del tuning
    yield "pivotal tuning"

    count = recipe.pairs_per_step
    pairs = {name: images(count, 2) for name in ("direct", "input", "target")} | {"codes": codes(count, 2)}
    masks = FlowMaskCallback(flow, family.flow.size, recipe)
    latent = LatentMLPPhase(
        generator, LevelsMapper(generator.style_dim, generator.n_latent), lpips, recipe, flow_masks=masks
    )
    train(latent, pairs, config)
    del latent
    yield "phase 1"

    phase = GeneratorTunePhase(generator, sampler, ALPHA_INTERP, lpips, recipe, in_domain=True, flow_masks=masks)
    train(phase, pairs, config)
    yield "phase 2"

    with torch.no_grad():  # validation renders and measures one frame after the other
        lpips(phase.render(codes(1)), images(1))
        flow.pair(*images(2, size=family.flow.size).chunk(2))
    del phase, pairs
    yield "measuring an epoch"

    with torch.no_grad():
        generator.synthesis(codes(render_batch(GIGABYTES.get(config.trainer.name, 24) << 30, full_size)))
    yield "rendering"
    with torch.no_grad():
        flow.pair(images(1), images(1))
    yield "flow at full size"


def train(module: pl.LightningModule, batch: Any, config: Config) -> None:
    """Take two training steps as Lightning would; in the second, the optimiser's moments are allocated."""
    trainer = SimpleNamespace(
        world_size=1,
        global_rank=0,
        global_step=0,
        current_epoch=0,
        estimated_stepping_batches=2,
        gradient_clip_val=None,
    )
    module.trainer = trainer  # type: ignore[assignment]
    module.log = module.log_dict = lambda *_, **__: None  # type: ignore[method-assign, assignment]
    for network in module.modules():
        if isinstance(network, Generator):
            network.checkpointing = config.trainer.checkpointing
    optimiser: Any = module.configure_optimizers()["optimizer"]  # type: ignore[index, call-overload]
    for _ in range(2):
        with torch.autocast("cpu", torch.bfloat16, enabled=config.trainer.precision == "bf16-mixed"):
            loss: Any = module.training_step(batch, 0)
        optimiser.zero_grad()
        loss.backward()
        optimiser.step()


def main(arguments: Sequence[str]) -> None:
    """Print a table of peak memory by stage, trainer preset and recipe."""
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("--trainer", nargs="+", default=list(GIGABYTES), help="presets of conf/trainer")
    parser.add_argument("--frames", type=int, help="is ignored, as no stage needs more for a longer clip")
    parser.add_argument("--recipe", nargs="+", default=RECIPES)
    options = parser.parse_args(arguments)
    columns = {}
    for trainer in options.trainer:
        for recipe in options.recipe:
            config = compose("family=ffhq", "edit=angry", f"recipe={recipe}", f"trainer={trainer}")
            columns[f"{trainer}, {recipe}"] = calculate(config)
    print(pd.DataFrame(columns).round(1).to_markdown())


if __name__ == "__main__":
    main(sys.argv[1:])
