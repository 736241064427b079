"""Checks and converts what a user gives the phases, before any work is spent on it."""

import logging
from collections.abc import Sequence
from functools import partial
from itertools import product
from pathlib import Path
from types import MethodType

import numpy as np
import torch
from pytorch_lightning.loggers import Logger
from torch import Tensor, nn

from tempcons.base.frames import Frames, evenly_spaced, to_frames
from tempcons.base.settings.components import Component
from tempcons.consistency.added_losses import AddedLoss, losses_of_phase
from tempcons.consistency.edited_video import EditedVideo
from tempcons.consistency.monitoring.validation import MONITORED
from tempcons.consistency.settings import PHASE_NAMES, Recipe
from tempcons.errors import ConfigError, InputError
from tempcons.networks.flow import FlowNetwork
from tempcons.networks.generator import FaceGenerator
from tempcons.networks.image_generator import ImageGenerator, Sampler
from tempcons.networks.module_checks import MAX_OVERSHOOT, check_picklable
from tempcons.networks.module_copy import copy_of
from tempcons.networks.module_generator import ModuleGenerator
from tempcons.networks.training.callbacks import build_callbacks
from tempcons.networks.training.fit import build_trainer, preserve_determinism
from tempcons.networks.training.settings import TrainerConfig
from tempcons.networks.weights.settings import FamilyConfig

log = logging.getLogger(__name__)

# A callback can monitor the validation, and the keys with these prefixes. Lightning itself logs the last three.
MONITORABLE = ("train/loss", "loss", "lr-", "step", "epoch")
SAMPLED_FRAMES, SAMPLED_CODES = 8, 256
# The distance from the mean code, in standard deviations of W. Our inversions have about 0.7, and normal noise has 2.4.
MAX_DEVIATIONS = 1.8
MIDDLE_GREY = 127  # the intensity of the value 0
MIN_CONTRAST = 0.35  # relative to the source; Stable Diffusion's scaling factor is 0.18


def check_components(
    family: FamilyConfig, recipes: Sequence[Recipe | None], trainer: TrainerConfig, loggers: Sequence[Component]
) -> None:
    """Raise ConfigError for a wrong target or argument of a component that is only created after minutes of work."""
    if isinstance(family.generator, Component):
        family.generator.check(torch.nn.Module)
    for flow in family.flows:
        flow.network.check(FlowNetwork)
    for logger in loggers:
        logger.check(Logger, save_dir="", settings={})
    for recipe, phase in product(filter(None, recipes), PHASE_NAMES):
        for loss in losses_of_phase(recipe, phase).values():
            loss.loss.build(AddedLoss)
    if trainer.arguments or trainer.callbacks or trainer.restore_best:
        with preserve_determinism():
            build_trainer(trainer, build_callbacks(trainer, Path(), "phase1"), logger=False)
    _check_monitored(trainer)


def _check_monitored(trainer: TrainerConfig) -> None:
    """Raise ConfigError if a callback monitors a key that neither the phases nor a user's callback can log."""
    only_lightning = all(callback.target.startswith("pytorch_lightning.") for callback in trainer.callbacks.values())
    for name, key in trainer.monitored.items():
        finding = f"callbacks.{name}.monitor = {key}"
        if only_lightning and key not in MONITORED and not key.startswith(MONITORABLE):
            remedy = "monitor train/loss, val/e_warp, val/e_warp_lai2018, val/lpips or val/sharpness"
            raise ConfigError("config", f"{finding}, which the phases don't log", remedy)


def checked_codes(codes: Tensor) -> Tensor:
    """Return a float32 copy of the codes (T, ...) on the CPU; InputError if they are no such tensor."""
    if not isinstance(codes, Tensor) or codes.ndim < 2 or len(codes) < 2 or not codes.numel():
        given = f"have the shape {tuple(codes.shape)}" if isinstance(codes, Tensor) else "are no tensor"
        remedy = "give a tensor (T, ...) with a code for each of two frames or more"
        raise InputError("codes", f"the codes {given}", remedy)
    if not codes.isfinite().all():
        raise InputError("codes", "the codes aren't all finite", "check how they were made")
    return codes.detach().float().cpu().clone()


def adapt_generator(
    generator: nn.Module, codes: Tensor, sample_codes: Sampler | None, device: torch.device
) -> ImageGenerator:
    """Return a frozen copy of the user's generator on the CPU, after trying it on the device of the phases."""
    module = copy_of(generator)
    if isinstance(module, ImageGenerator):
        return module.freeze()
    if getattr(sample_codes, "__self__", None) is generator:  # use the copy's method, since the copy changes device
        sample_codes = MethodType(sample_codes.__func__, module)  # type: ignore[union-attr]
    spread = codes.var(0).mean().sqrt().clamp_min(1e-6)
    sampler = sample_codes or getattr(module, "sample_codes", None) or partial(_sample_near, codes.mean(0), spread)
    return ModuleGenerator(module, codes[0], sampler, device)


def check_trainable(generator: ImageGenerator, phase: str, trainer: TrainerConfig) -> None:
    """Raise ConfigError if a user's module can't be trained as the setting ``phase`` and the trainer ask."""
    if not isinstance(generator, ModuleGenerator) or phase == "direct":
        return
    if phase != "latent" and generator.num_layers and not generator.is_tunable:
        finding = "no gradient reaches the generator's copy, as it uses none of the tuned weights"
        remedy = "unfreeze others, call your network as an attribute and not through a lambda, or set phase=latent"
        raise ConfigError("generator", finding, remedy)
    if trainer.device_count > 1:
        check_picklable(generator.module)


def _sample_near(mean: Tensor, spread: Tensor, count: int, random: torch.Generator) -> Tensor:
    """Sample codes around the clip's mean code, with the same spread as the clip's own codes."""
    return mean + spread * torch.randn(count, *mean.shape, generator=random)


def checked_source(source: Tensor, count: int, generator: ImageGenerator) -> Frames:
    """Convert the source (T, 3, H, W) to frames of the phases' size; InputError if it doesn't match the generator."""
    is_adapted = isinstance(generator, ModuleGenerator)
    shape = (count, 3, *(generator.image_size if is_adapted else (generator.size,) * 2))  # type: ignore[misc]
    if not isinstance(source, Tensor) or source.shape != shape or not source.abs().max() <= MAX_OVERSHOOT:
        raise InputError("source", "the source frames don't match the generator's", f"give {shape} in [-1, 1]")
    source = source.detach().float().cpu()
    return Frames(to_frames(generator.to_square(source) if is_adapted else source))  # type: ignore[operator]


def warn_of_mistakes(video: EditedVideo) -> None:
    """Log a warning if the codes seem to be of another space, or the images on another scale."""
    if isinstance(video.generator, FaceGenerator):
        rows = video.codes[:, : video.generator.n_latent - video.generator.spare_row]
        samples = video.generator.sample_codes(SAMPLED_CODES, torch.Generator().manual_seed(0))[:, 0]
        deviations = ((rows - samples.mean(0)).square().mean() / samples.var(0).mean()).sqrt().item()
        if deviations > MAX_DEVIATIONS:
            finding = f"the codes are far from the generator's own, by {deviations:.1f} standard deviations"
            log.warning("%s; give codes of its W+ space, and pass z through the mapping network first", finding)
    for name, frames in ("the generator's images", video.frames), ("the source's frames", video.aligned):
        if frames is not None and _sampled(frames).min() >= MIDDLE_GREY:
            log.warning("%s have no negative value; if they are in [0, 1], convert them with 2 * images - 1", name)
    if video.aligned is not None and _contrast(video.frames) < MIN_CONTRAST * _contrast(video.aligned):
        remedy = "if the codes are a diffusion model's latents, divide them by vae.config.scaling_factor"
        log.warning("the generator's images have far less contrast than the source; %s", remedy)


def _sampled(frames: Frames) -> np.ndarray:
    return frames.take(evenly_spaced(len(frames), SAMPLED_FRAMES))


def _contrast(frames: Frames) -> float:
    """Return the mean standard deviation of a colour channel within a frame."""
    return float(_sampled(frames).std((1, 2)).mean())
