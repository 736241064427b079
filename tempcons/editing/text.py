"""Train a generator or a mapper towards a text prompt, once for all clips.

Sources: Gal et al., "StyleGAN-NADA", SIGGRAPH 2022 (generators); Patashnik et al., "StyleCLIP", ICCV 2021, Section 5
(mappers; without its identity loss).
"""

import copy
from abc import abstractmethod
from collections.abc import Callable
from dataclasses import asdict, replace
from pathlib import Path
from typing import Any

import torch
import torch.nn.functional as F
from pytorch_lightning.utilities.types import OptimizerLRScheduler
from torch import Tensor, nn
from torch.utils.data import DataLoader, TensorDataset

from tempcons.base.cache.code_hash import hash_function
from tempcons.base.cache.installation import library_versions
from tempcons.editing.editor_settings import TrainedEditor
from tempcons.networks.clip import TextImageModel
from tempcons.networks.context import Context
from tempcons.networks.family import Family
from tempcons.networks.generator import FaceGenerator
from tempcons.networks.mapper import LevelsMapper
from tempcons.networks.training.fit import fit
from tempcons.networks.training.module import PartialCheckpointModule, scheduled
from tempcons.networks.weights import registry
from tempcons.networks.weights.assets import Asset, read_asset, save_asset
from tempcons.networks.weights.load import load_clip

EPOCH_STEPS = 50  # the number of steps between two checkpoints
# A shorter change of the CLIP features has no meaningful direction. Without this floor, the gradients of the first
# steps, when both generators still render the same images, would dominate Adam's moments.
MIN_CHANGE_NORM = 0.1


def global_loss(features: Tensor, target: Tensor) -> Tensor:
    """Return the mean of 1 - cosine similarity between image features (B, C) and a text's features (C,)."""
    return 1 - F.cosine_similarity(features, target[None], dim=1).mean()


def directional_loss(before: Tensor, after: Tensor, direction: Tensor, min_change: float = MIN_CHANGE_NORM) -> Tensor:
    """Return the mean of 1 - cosine similarity between the change of the images and that of the texts (C,).

    The image features (B, C) before and after the edit have unit length, and so does ``direction``.

    Source: Gal 2022. Unlike there, a change shorter than ``min_change`` never counts as fully aligned.
    """
    change = after - before
    return 1 - ((change @ direction) / change.norm(dim=1).clamp_min(min_change)).mean()


class TextTraining(PartialCheckpointModule):
    """Trains ``network``, so that images change in the direction from one prompt to another.

    Codes and noise depend only on the seed and the step, so a resumed run sees the same data.
    """

    trained = ("network",)
    network: nn.Module
    min_change = MIN_CHANGE_NORM

    def __init__(self, family: Family, clip: list[TextImageModel], editor: TrainedEditor, seed: int) -> None:
        super().__init__()
        self.generator = family.stylegan("training towards a text")
        self.clip = clip
        self.on_device = nn.ModuleList(clip)
        self.edit = editor
        self.settings = editor.training
        self.seed = seed

    @abstractmethod
    def loss(self, seed: int) -> Tensor:
        """Return the loss of a batch that is drawn with this seed."""

    @abstractmethod
    def result(self) -> dict[str, Tensor]:
        """Return the tensors that the editor needs."""

    def on_fit_start(self) -> None:
        self.directions = [model.direction(self.edit.source, self.edit.target) for model in self.clip]
        self.targets = [model.text(self.edit.target) for model in self.clip]

    def training_step(self, batch: list[Tensor], batch_idx: int) -> Tensor:
        loss = self.loss(self.seed * 1_000_003 + self.global_step)
        self.log("loss", loss.detach(), on_step=False, on_epoch=True, batch_size=self.settings.batch)
        return loss

    def sample(self, seed: int) -> tuple[Tensor, Tensor, list[Tensor]]:
        """Return a batch of the base generator's images (B, 3, S, S), with their codes and noise."""
        random = torch.Generator().manual_seed(seed)
        # No truncation, so that training also sees unusual faces.
        codes = self.generator.sample_codes(self.settings.batch, random)
        shapes = [(len(codes), *noise.shape[1:]) for noise in self.generator.const_noises()]
        noise = [torch.randn(shape, generator=random).to(codes) for shape in shapes]
        return self.generator.synthesis(codes, noise).clamp(-1, 1), codes, noise

    def text_loss(self, before: Tensor, after: Tensor) -> Tensor:
        """Sum the directional and global loss of images (B, 3, S, S) in [-1, 1] over the weighted CLIP models."""
        settings = self.settings
        loss = after.new_zeros(())
        weights = settings.clip.values()
        for model, weight, text_change, target in zip(self.clip, weights, self.directions, self.targets, strict=True):
            features = model.images(after)
            directional = directional_loss(model.images(before), features, text_change, self.min_change)
            global_term = global_loss(features, target)
            loss = loss + weight * (settings.lambda_direction * directional + settings.lambda_global * global_term)
        return loss

    def configure_optimizers(self) -> OptimizerLRScheduler:
        trained = [p for p in self.network.parameters() if p.requires_grad]
        # StyleGAN2's betas (0, 0.99), corrected for lazy regularisation as in StyleGAN-NADA.
        optimiser = torch.optim.Adam(trained, lr=self.settings.lr, betas=(0.0, 0.992))
        return scheduled(optimiser, self.settings.steps, self.settings.schedule)


class MapperTraining(TextTraining):
    """Trains a mapper, whose change is added to the codes at ``strength``."""

    def __init__(self, *arguments: Any, strength: float) -> None:
        super().__init__(*arguments)
        self.network = LevelsMapper(self.generator.style_dim, self.generator.n_latent, init="zero")
        self.strength = strength

    def loss(self, seed: int) -> Tensor:
        before, codes, noise = self.sample(seed)
        change = self.strength * self.network(codes)
        after = self.generator.synthesis(codes + change, noise).clamp(-1, 1)
        return self.text_loss(before, after) + self.settings.lambda_l2 * change.square().mean()

    def result(self) -> dict[str, Tensor]:
        """Return the mapper's weights."""
        return self.network.state_dict()


class GeneratorTraining(TextTraining):
    """Trains the layers of a copy of the generator, from row ``first_layer`` of W+ on."""

    network: FaceGenerator

    def __init__(self, *arguments: Any, first_layer: int) -> None:
        super().__init__(*arguments)
        self.network = copy.deepcopy(self.generator)
        self.network.unfreeze(first_layer)
        for name, parameter in self.network.named_parameters():
            # Freeze the colour layers, and the affine layers, which hardly change (Wu et al., "StyleAlign", 2022).
            if name.startswith(("to_rgb", "output.")) or ".modulation." in name:
                parameter.requires_grad_(False)

    def loss(self, seed: int) -> Tensor:
        before, codes, noise = self.sample(seed)
        return self.text_loss(before, self.network.synthesis(codes, noise).clamp(-1, 1))

    def result(self) -> dict[str, Tensor]:
        """Return the generator's changed weights, as trained minus base."""
        state = self.network.state_dict()
        base = self.generator.state_dict()
        return {name: value - base[name] for name, value in state.items() if not torch.equal(value, base[name])}


def train_towards_text(
    editor: TrainedEditor, module_type: Callable[..., TextTraining], context: Context, **options: Any
) -> Asset:
    """Train a module with these ``options`` towards an editor's prompts. The result is cached for all clips.

    Raises:
        WeightsError: the CLIP package or weights are missing, or CLIP finds no difference between the prompts.
        KeyboardInterrupt: stopped by the user; the next run resumes from the last checkpoint.
    """
    family = context.family
    trainer = context.trainer.alone()
    seed = context.seed
    training = editor.training
    paths = {name: registry.find_file(name) for name in training.clip}
    kind = type(editor).__name__
    depends = {
        "texts": [editor.source, editor.target],
        "training": asdict(training),
        "network": [kind, hash_function(module_type), options],
        "clip": [registry.find_record(name, "clip")["sha256"] for name in training.clip],
        "libraries": library_versions(["open-clip-torch"]),
        "trainer": trainer.cache_key(),
        "seed": seed,
        **family.cache_key("generator"),
    }

    def make(folder: Path) -> None:
        torch.manual_seed(seed)
        module = module_type(family, [load_clip(paths[name]) for name in training.clip], editor, seed, **options)
        steps = DataLoader(TensorDataset(torch.arange(min(EPOCH_STEPS, training.steps))))
        fit(module, steps, folder, trainer, f"training towards {editor.target!r}", steps=training.steps)
        licence = "as the generator and the CLIP networks it was trained with"
        save_asset(folder / "trained.safetensors", module.result(), kind, {}, licence, half=False)

    asset = read_asset(context.cache.get("text", depends, make, resumable=True) / "trained.safetensors", kind)
    description = {"name": editor.target, "card": f"trained from {editor.source!r} to {editor.target!r}"}
    return replace(asset, record=asset.record | description)
