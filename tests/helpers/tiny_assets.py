"""Files of small random networks, which take no time to load, where the package looks for its own."""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

import pytest
import torch
from safetensors.torch import save_file
from tiny import STYLE_DIM, narrow_lpips, random_alexnet, tiny_mobile
from torch import nn

from experiments.weights.parser.network import HeadParser
from tempcons.base.settings.frame_filter import PENCIL
from tempcons.editing.styles.file import save_style
from tempcons.faces.masks.choice import tracking_weights
from tempcons.networks.face_encoder import FEATURES, FaceEncoder
from tempcons.networks.weights import arrays, assets, registry
from tempcons.networks.weights.assets import load_state, save_asset, save_state
from tempcons.networks.weights.load import LoadedGenerator

DIRECTIONS = ("smile", "surprised", "angry", "eyeglasses", "sunglasses", "beard", "older", "younger", "closed_eyes")
LOOKS = ("sketch", "pixar", "disney_princess", "elf", "zombie")
GENERATOR = "mobilestylegan-ffhq"


def write_assets(folder: Path) -> Path:
    """All files that come with the package and that ``family=mobile`` and its edits name."""
    folder.mkdir(parents=True)
    for name in ("flow.safetensors", "template.safetensors"):
        (folder / name).symlink_to(assets.ASSETS / name)
    all_face = {name: torch.zeros_like(value) for name, value in HeadParser().state_dict().items()}
    save_asset(folder / "parser.safetensors", all_face | {"output.bias": torch.tensor([9.0] + 6 * [-9])}, "parser", {})
    generator = tiny_mobile()
    settings = {"levels": (2, 2, 4), "style_dim": STYLE_DIM, "rank": 8}
    with torch.random.fork_rng(devices=[]):
        torch.manual_seed(0)
        encoder = FaceEncoder(**settings)
        for layer in encoder.trunk.modules():
            if isinstance(layer, nn.Conv2d):  # as they are at first, all images are alike to deep layers
                nn.init.kaiming_normal_(layer.weight)
        nn.init.normal_(encoder.codes.weight, std=0.05)
        directions = {name: 0.3 * torch.randn(generator.n_latent, STYLE_DIM) for name in DIRECTIONS}
        kernels = {k: v for k, v in generator.blocks.state_dict(prefix="blocks.").items() if v.ndim == 4}
        looks = {name: {k: 0.1 * torch.randn_like(v) for k, v in kernels.items()} for name in LOOKS}
    save_asset(folder / "encoder.safetensors", encoder.state_dict(), "encoder", settings)
    save_asset(folder / "directions.safetensors", directions, "directions", {}, half=False)
    first = torch.eye(1, generator.n_latent * STYLE_DIM)
    readouts = {"readouts": first, "directions": first, "usual": torch.zeros(1)}
    for thing in ("glasses", "beard"):
        save_asset(folder / f"{thing}.safetensors", readouts, thing, {})
    never = torch.zeros(FEATURES + 1)
    save_asset(folder / "attributes.safetensors", dict.fromkeys(("glasses", "beard", "hat"), never), "classifiers", {})
    # Full shading would project the colours onto paper, which leaves a random generator hardly any contrast.
    pencil = replace(PENCIL, shading=0.99)
    for name, changes in looks.items():
        save_style(folder / f"nada_{name}.safetensors", changes, pencil, "mobile")
    return folder


def load_tiny(path: Path, size: int) -> LoadedGenerator:
    """In place of the published generator, whatever the size."""
    generator = tiny_mobile()
    generator.load_state_dict(load_state(path)[0])
    return LoadedGenerator(generator, torch.zeros(STYLE_DIM))


@contextmanager
def random_weights(folder: Path) -> Iterator[Path]:
    """Use a random generator, encoder and edits, and a narrow random LPIPS. Kept motion is measured at 32 px.

    Yields the folder of downloads, where only names count.
    """
    known = {name: replace(e, sha256=None, resolution=None) for name, e in registry.entries().items()}
    tracking = {name: registry.entry(name).path for name in tracking_weights(commercial_use=True)}
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(assets, "ASSETS", write_assets(folder / "assets"))
        patch.setattr(arrays, "ASSETS", assets.ASSETS)
        patch.setenv(registry.CACHE_VARIABLE, str(folder))
        patch.setattr(registry, "entries", lambda: known)
        patch.setattr("tempcons.networks.family.load_mobile_generator", load_tiny)
        patch.setattr("tempcons.networks.family.FeatureDistance", narrow_lpips)
        patch.setattr("tempcons.run.metrics.kept_motion.SIZE", 32)  # as small as the tiny generator's images
        patch.setattr("tempcons.base.cache.stages.release_freed_memory", lambda: None)  # there is little to return
        patch.setattr("tempcons.faces.attributes.detect_attributes", lambda *_: [])  # as these weights would say
        patch.setattr("tempcons.consistency.monitoring.mask_images.SAVED_PAIRS", 1)
        trunk = registry.entry("alexnet").path
        trunk.parent.mkdir()
        for name, path in tracking.items():
            registry.entry(name).path.symlink_to(path)
        save_file(random_alexnet(), trunk)
        save_state(registry.entry(GENERATOR).path, tiny_mobile().state_dict(), {})
        yield trunk.parent
