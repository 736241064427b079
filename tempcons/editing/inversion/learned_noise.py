"""Fit the generator's noise maps to detail that codes can't reproduce, such as a mole or the background.

StyleGAN's layers add one noise map to all channels; here each channel has its own trainable map. Codes and weights are
fixed, so the features before the first trainable map are computed only once.

A longer clip shows more poses, so its noise gets more motion components, which are first fitted in a coarse pass on the
low-resolution proxy.
"""

import math
from pathlib import Path
from typing import Any

import torch
from pytorch_lightning.utilities.types import OptimizerLRScheduler
from torch import Tensor, nn
from torch.utils.data import DataLoader

from tempcons.base.frames import Frames
from tempcons.base.warp import downscale
from tempcons.editing.inversion.frame_data import EPOCH_STEPS, MAX_FIT_FRAMES, farthest_point_sample
from tempcons.editing.inversion.settings import NoiseConfig
from tempcons.errors import ConfigError
from tempcons.networks import perceptual
from tempcons.networks.context import Context
from tempcons.networks.generator import FaceGenerator, Features
from tempcons.networks.thumbnail import FEATURE_SIZE, Thumbnails
from tempcons.networks.training.fit import fit
from tempcons.networks.training.module import PartialCheckpointModule, scheduled
from tempcons.networks.training.settings import steps_for

# All frames use the same noise, so it is fitted to the most diverse ones only.
NUM_FRAMES, NUM_FRAMES_FINEST = 48, 16
# Scale of the last row relative to the codes' deviations; with a larger one, jitter of the codes shows in the noise.
MOTION_SCALE = 0.05
BETAS = (0.8, 0.9)  # Adam's betas, low because there are few steps
# The effort grows with a clip's length up to this multiple of MAX_FIT_FRAMES. A longer clip only repeats its poses.
MAX_LENGTH_FACTOR = 8
# For each unit of ``length_factor``, the coarse pass gets this many frames, and this fraction of the configured steps.
NUM_FRAMES_COARSE, COARSE_STEP_RATIO = 28, 0.6
COARSE_BATCH = 2  # frames per step of the coarse pass
# A long clip is fitted to more frames only up to this generator size in px. Above it, they would fill a GPU of 8 GB.
MAX_SIZE_FOR_MORE_FRAMES = 512
FINE_MOTION_FACTOR = 0.3  # learning rate factor of the motion components after the coarse pass

Renderer = FaceGenerator | Thumbnails
# Codes (B, L, D), images (B, 3, H, W) and their LPIPS features, and the generator's features before the noise.
Sample = tuple[Tensor, Tensor, perceptual.Features, Features]


def encode_motion(codes: Tensor, changes: int) -> Tensor:
    """Return codes (T, L, D) whose last row starts with their first ``changes`` principal component scores.

    See :func:`~tempcons.networks.generator.noise_at`.
    """
    scores, singular_values, _ = torch.linalg.svd((codes - codes.mean(0)).flatten(1), full_matrices=False)
    row = codes.new_zeros(len(codes), 1, codes.shape[2])
    row[:, 0, : min(changes, len(codes))] = MOTION_SCALE * (scores * singular_values)[:, :changes]
    return torch.cat([codes[:, :-1], row], dim=1)


def length_factor(frames: int) -> int:
    """Return the length of a clip in multiples of MAX_FIT_FRAMES, from 1 to MAX_LENGTH_FACTOR."""
    return max(1, min(math.ceil(frames / MAX_FIT_FRAMES - 1 / 4), MAX_LENGTH_FACTOR))


def fit_noise(
    generator: FaceGenerator, codes: Tensor, frames: Frames, config: NoiseConfig, context: Context, folder: Path
) -> Tensor:
    """Fit the generator's noise maps to the frames, in place.

    Returns:
        The codes (T, L, D). If the generator doesn't read their last row, it is set by :func:`encode_motion`.

    Raises:
        ConfigError: the generator has no noise of these sizes.
        KeyboardInterrupt: stopped by the user; the next run resumes from the last checkpoint.
    """
    _check_sizes(generator, config)
    device = context.family.device
    proxy = context.family.thumbnails(generator)
    lpips = context.family.perceptual
    can_use_proxy = proxy is not None and config.changes and any(size <= FEATURE_SIZE for size in config.sizes)
    # The last row of the codes needs one entry for each motion component.
    length = min(length_factor(len(frames)), max(1, generator.style_dim // config.changes)) if can_use_proxy else 1
    if generator.spare_row:
        codes = encode_motion(codes, length * config.changes)

    def fit_maps(renderer: Renderer, noises: list[nn.Parameter], steps: int, count: int, batch: int = 1) -> None:
        module = LearnedNoise(renderer, noises, lpips, config, steps).to(device)
        selected = torch.tensor(farthest_point_sample(codes.flatten(1), count))
        order = torch.randperm(len(selected), generator=torch.Generator().manual_seed(context.seed))
        batches = (indices.tolist() for indices in selected[order].split(batch))
        samples: Any = [
            module.sample(codes[indices].to(device), frames.images(indices).to(device)) for indices in batches
        ]
        samples *= max(1, round(EPOCH_STEPS / len(samples)))
        loader: DataLoader = DataLoader(samples, batch_size=None)
        name = "coarse noise" if renderer is proxy else f"noise up to {noises[-1].shape[1]} px"
        fit(module, loader, folder / name, context.trainer.alone(), name, steps=steps, metric="psnr_db")
        module.requires_grad_(False)
        samples.clear()  # frees half a gigabyte, which the trainer would hold on to

    # More components in the larger maps take longer and don't improve the result.
    components = {size: config.changes * (length if size < FEATURE_SIZE else 1) for size in sorted(config.sizes)}
    noises = [maps for size, count in components.items() for maps in generator.learn_noises([size], count)]
    if proxy is not None and length > 1:
        coarse = [maps for maps in noises if maps.shape[1] <= FEATURE_SIZE]
        coarse_steps = math.ceil(COARSE_STEP_RATIO * length * config.steps)
        fit_maps(proxy, coarse, coarse_steps, length * NUM_FRAMES_COARSE, COARSE_BATCH)
        # Rescale so that the noise is unchanged, but an Adam step affects its motion components less.
        codes[:, -1] *= FINE_MOTION_FACTOR
        for maps in coarse:
            maps.data[1:] /= FINE_MOTION_FACTOR
    growth = math.sqrt(length)
    if noises:
        count = round(growth * NUM_FRAMES) if generator.size <= MAX_SIZE_FOR_MORE_FRAMES else NUM_FRAMES
        fit_maps(generator, noises, steps_for(min(len(frames), MAX_FIT_FRAMES), growth * config.steps), count)
    if config.finest_steps:
        count = min(length, 2) * NUM_FRAMES_FINEST  # each frame takes 11 MB
        fit_maps(generator, generator.learn_noises([config.finest_size]), config.finest_steps, count)
    return codes


def _check_sizes(generator: FaceGenerator, config: NoiseConfig) -> None:
    available = [size for size in generator.channels if 4 < size < generator.size]
    chosen = [*config.sizes, config.finest_size] if config.finest_steps else config.sizes
    if not set(chosen) <= set(available) or len(chosen) > len(set(chosen)):
        finding = f"inversion.noise has sizes = {config.sizes} and finest_size = {config.finest_size}"
        raise ConfigError("invert", finding, f"choose from {available}, each at most once")


class LearnedNoise(PartialCheckpointModule):
    """Optimises noise maps of a generator, given coarsest first; see :func:`~tempcons.networks.generator.noise_at`."""

    trained = ("noises",)

    def __init__(
        self,
        generator: Renderer,
        noises: list[nn.Parameter],
        lpips: perceptual.FeatureDistance,
        config: NoiseConfig,
        steps: int,
    ) -> None:
        super().__init__()
        self.generator = generator.requires_grad_(False)
        self.lpips = lpips
        self.config = config
        self.steps = steps
        self.frozen_size = noises[0].shape[1] // 2
        self.noises = nn.ParameterList(noises).requires_grad_(True)

    @torch.no_grad()
    def sample(self, codes: Tensor, images: Tensor) -> Sample:
        """Precompute the inputs of a training step that don't depend on the trainable noise."""
        images = downscale(images, self.generator.size)
        return codes, images, self.lpips.features(images), self.generator.features(codes, self.frozen_size)

    def training_step(self, sample: Sample, batch_idx: int) -> Tensor:
        """Return the weighted sum of squared error and LPIPS of the rendered frames."""
        code, target, target_features, frozen_features = sample
        image = self.generator.synthesis_from(frozen_features, code)
        squared = (image - target).square().mean()
        distance = self.lpips.distance_of_features(self.lpips.features(image.clamp(-1, 1)), target_features).mean()
        self.log("psnr_db", -10 * torch.log10(squared.detach() / 4), on_step=False, on_epoch=True, batch_size=1)
        return self.config.lambda_l2 * squared + self.config.lambda_lpips * distance

    def configure_optimizers(self) -> OptimizerLRScheduler:
        optimiser = torch.optim.Adam(self.noises.parameters(), self.config.lr, BETAS, fused=True)
        return scheduled(optimiser, self.steps, "cosine")
