"""A family, its latents and a text-image network, all of the smallest size."""

from pathlib import Path
from typing import Any

import numpy as np
import pytest
import torch
from tiny import (
    CPU,
    FRAMES,
    SIZE,
    STYLE_DIM,
    ZeroFlow,
    narrow_lpips,
    random_alexnet,
    sample_codes,
    tiny_codes,
    tiny_generator,
)
from torch import Tensor, nn

from tempcons.base.cache import Cache
from tempcons.base.frames import Frames
from tempcons.consistency.driver import Phases
from tempcons.consistency.settings import Recipe
from tempcons.editing import text
from tempcons.editing.config import EditConfig
from tempcons.editing.inversion.latents import Latents
from tempcons.editing.parse import parse_edit
from tempcons.faces.aligned import Aligned
from tempcons.faces.edited_crops import EditedCrops
from tempcons.networks.clip import TextImageModel
from tempcons.networks.context import Context
from tempcons.networks.family import Family
from tempcons.networks.weights import load, registry
from tempcons.run.bundled_targets import EDITORS


def small_family(name: str = "mobile") -> Family:
    """32 px, everything random, no encoder, and nothing moves."""
    generator = tiny_generator()
    return Family(
        name=name,
        generator=generator,
        encoder=None,
        thumbnail_head=None,
        sample_codes=sample_codes,
        mean_code=torch.zeros(generator.n_latent, STYLE_DIM),
        alpha_interp=1.0,
        perceptual=narrow_lpips(random_alexnet()),
        flow=ZeroFlow(),
        flow_size=SIZE,
        measuring_flow=ZeroFlow(),
        second_flow=ZeroFlow(),
        device=torch.device("cpu"),
        records=[],
        keys=dict.fromkeys(("networks", "generator", "perceptual", "flow", "measuring_flow", "second_flow"), "tiny"),
    )


def small_context(cache: Path | Cache, family: Family | None = None, **settings: Any) -> Context:
    """A run on the CPU, with :func:`small_family` unless another is given."""
    cache = cache if isinstance(cache, Cache) else Cache(cache)
    return Context(**{"family": family or small_family(), "cache": cache, "trainer": CPU, **settings})


def small_clip(family: Family) -> tuple[Latents, Aligned]:
    """Five frames as the family's generator draws them."""
    ids = np.arange(FRAMES)
    black = Frames(np.zeros((FRAMES, SIZE, SIZE, 3), np.uint8))
    latents = Latents(tiny_codes(family.generator), ids, family.generator)
    nowhere = np.zeros((FRAMES, 5, 2))
    quads = nowhere[:, :4]
    aligned = Aligned(
        frames=black,
        frame_ids=ids,
        landmarks=nowhere,
        quads=quads,
        found=np.ones(FRAMES, bool),
        cuts=(),
        key="aligned",
    )
    return latents, aligned


def one_edit(kind: str, weights: str = "", name: str | None = None, **settings: Any) -> EditConfig:
    """An edit with the bundled editor that has this short name."""
    return parse_edit({"name": name or kind, "_target_": EDITORS[kind], "weights": weights, **settings}, "mobile")


def phases_of(edited: EditedCrops, recipe: Recipe, cache: Path, **settings: Any) -> Phases:
    """Both phases in a :func:`small_context`."""
    return Phases.of(edited, recipe, small_context(cache, **settings))


class Colours(nn.Module):
    """In place of CLIP: an image's mean colours in quarters, and a text's first letter as a colour."""

    def __init__(self) -> None:
        super().__init__()
        self.project = nn.Linear(12, 6, bias=False)
        nn.init.orthogonal_(self.project.weight)

    def encode_image(self, images: Tensor) -> Tensor:
        return self.project(nn.functional.adaptive_avg_pool2d(images, 2).flatten(1))

    def encode_text(self, tokens: Tensor) -> Tensor:
        colours = torch.zeros(len(tokens), 3, 4)
        for row, token in zip(colours, tokens[:, 0].tolist(), strict=True):
            row["rgb".index(chr(token)) if chr(token) in "rgb" else slice(None)] = 1.0
        return self.project(colours.flatten(1))


def colour_model() -> TextImageModel:
    """Knows texts that begin with r, g or b (red, green, blue); others are gray."""
    torch.manual_seed(7)
    return TextImageModel(Colours(), lambda texts: torch.tensor([[ord(text[0])] for text in texts]), [str, str], size=8)


def stand_in_for_clip(folder: Path, patch: pytest.MonkeyPatch) -> None:
    """Edits by text find :func:`colour_model` where CLIP's downloaded file would be."""
    patch.setenv(registry.CACHE_VARIABLE, str(folder))
    path = registry.entry("clip-vit-b-32").path
    path.parent.mkdir(parents=True)
    path.touch()
    patch.setattr(registry, "verify", lambda item, path: "0" * 64)
    for module in (load, text):
        patch.setattr(module, "load_clip", lambda path: colour_model())
