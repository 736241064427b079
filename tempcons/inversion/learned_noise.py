"""Noise images of the generator, learned for detail that codes can't reproduce, such as a mole or the background.

StyleGAN's layers add one noise image to all channels. Here each channel has its own, which is learned. Codes and
weights are fixed, and so are the features before the first of these images: they are computed once.

A longer clip shows more poses. Its noise changes in more ways, which a rough pass on thumbnails learns first.
"""

import math
from pathlib import Path
from typing import Any

import torch
from pytorch_lightning.utilities.types import OptimizerLRScheduler
from torch import Tensor, nn
from torch.utils.data import DataLoader

from tempcons.context import Context
from tempcons.errors import ConfigError
from tempcons.frames import Frames
from tempcons.inversion.frame_data import ENOUGH, EPOCH_STEPS, most_different
from tempcons.inversion.settings import NoiseConfig, steps_for
from tempcons.networks import perceptual
from tempcons.networks.generator import FaceGenerator, Features
from tempcons.networks.thumbnail import FEATURES, Thumbnails
from tempcons.training.fit import fit
from tempcons.training.module import PartialCheckpointModule, scheduled
from tempcons.warp import at_size

FRAMES, FRAMES_FINEST = 48, 16  # All frames share the noise, and those that differ most show what it has to draw.
# Of the last row to the codes' own deviations; with a larger one, jitter of the codes shows in the noise.
MOTION_SCALE = 0.05
BETAS = (0.8, 0.9)  # of Adam, for so few steps
LONGEST = 8  # times ENOUGH frames; a longer clip repeats its poses
FRAMES_ROUGH, ROUGH_SHARE = 28, 0.6  # frames and share of the steps of the rough pass, for each of its length
ROUGH_BATCH = 2  # frames
HELD_UP_TO = 512  # px: more frames of a larger generator, with their features, would fill a GPU of 8 GB
AFTER_ROUGH = 0.3  # share of their rate at which the changes go on

Drawing = FaceGenerator | Thumbnails
# Codes (B, L, D), images (B, 3, H, W) and their LPIPS features, and the generator's features before the noise.
Sample = tuple[Tensor, Tensor, perceptual.Features, Features]


def with_motion(codes: Tensor, changes: int) -> Tensor:
    """Codes (T, L, D) whose last row says how the face moves: it begins with their first principal components.

    See :func:`~tempcons.networks.generator.noise_at`.
    """
    scores, lengths, _ = torch.linalg.svd((codes - codes.mean(0)).flatten(1), full_matrices=False)
    row = codes.new_zeros(len(codes), 1, codes.shape[2])
    row[:, 0, : min(changes, len(codes))] = MOTION_SCALE * (scores * lengths)[:, :changes]
    return torch.cat([codes[:, :-1], row], dim=1)


def length_of(frames: int) -> int:
    """How many times as long as a short clip one of so many frames counts."""
    return max(1, min(math.ceil(frames / ENOUGH - 1 / 4), LONGEST))


def learn_noise(
    generator: FaceGenerator, codes: Tensor, frames: Frames, config: NoiseConfig, context: Context, folder: Path
) -> Tensor:
    """Learn the generator's noise, in place, until the frames are drawn closely.

    Returns:
        Their codes (T, L, D); where the network doesn't read the last row, :func:`with_motion`.

    Raises:
        ConfigError: the generator has no noise of these sizes.
        KeyboardInterrupt: stopped by the user; the next run resumes from the last checkpoint.
    """
    _check_sizes(generator, config)
    device, thumbnails = context.family.device, context.family.thumbnails(generator)
    lpips = context.family.perceptual
    is_imitated = thumbnails is not None and config.changes and any(size <= FEATURES for size in config.sizes)
    # The last row of the codes has a number for each change.
    length = min(length_of(len(frames)), max(1, generator.style_dim // config.changes)) if is_imitated else 1
    if generator.spare_row:
        codes = with_motion(codes, length * config.changes)

    def learn(drawing: Drawing, noises: list[nn.Parameter], steps: int, count: int, batch: int = 1) -> None:
        module = LearnedNoise(drawing, noises, lpips, config, steps).to(device)
        some = torch.tensor(most_different(codes.flatten(1), count))
        order = torch.randperm(len(some), generator=torch.Generator().manual_seed(context.seed))
        batches = (at.tolist() for at in some[order].split(batch))
        samples: Any = [module.sample(codes[at].to(device), frames.images(at).to(device)) for at in batches]
        samples *= max(1, round(EPOCH_STEPS / len(samples)))
        loader: DataLoader = DataLoader(samples, batch_size=None)
        name = "rough noise" if drawing is thumbnails else f"noise up to {noises[-1].shape[1]} px"
        fit(module, loader, folder / name, context.trainer.alone(), name, steps=steps, metric="psnr_db")
        module.requires_grad_(False)
        samples.clear()  # half a gigabyte, which the trainer would hold on to

    # More changes of larger images take longer, and draw no better.
    ways = {size: config.changes * (length if size < FEATURES else 1) for size in sorted(config.sizes)}
    noises = [images for size, count in ways.items() for images in generator.learn_noises([size], count)]
    if thumbnails is not None and length > 1:
        coarse = [images for images in noises if images.shape[1] <= FEATURES]
        learn(thumbnails, coarse, math.ceil(ROUGH_SHARE * length * config.steps), length * FRAMES_ROUGH, ROUGH_BATCH)
        # The same noise, whose changes move less in a step of Adam.
        codes[:, -1] *= AFTER_ROUGH
        for images in coarse:
            images.data[1:] /= AFTER_ROUGH
    more = math.sqrt(length)
    if noises:
        count = round(more * FRAMES) if generator.size <= HELD_UP_TO else FRAMES
        learn(generator, noises, steps_for(min(len(frames), ENOUGH), more * config.steps), count)
    if config.finest_steps:
        count = min(length, 2) * FRAMES_FINEST  # each takes 11 MB
        learn(generator, generator.learn_noises([config.finest_size]), config.finest_steps, count)
    return codes


def _check_sizes(generator: FaceGenerator, config: NoiseConfig) -> None:
    known = [size for size in generator.channels if 4 < size < generator.size]
    chosen = [*config.sizes, config.finest_size] if config.finest_steps else config.sizes
    if not set(chosen) <= set(known) or len(chosen) > len(set(chosen)):
        found = f"inversion.noise has sizes = {config.sizes} and finest_size = {config.finest_size}"
        raise ConfigError("invert", found, f"each at most once of {known}")


class LearnedNoise(PartialCheckpointModule):
    """Learns some of a generator's noise images, coarsest first; see :func:`~tempcons.networks.generator.noise_at`."""

    trained = ("noises",)

    def __init__(
        self,
        generator: Drawing,
        noises: list[nn.Parameter],
        lpips: perceptual.FeatureDistance,
        config: NoiseConfig,
        steps: int,
    ) -> None:
        super().__init__()
        self.generator, self.lpips, self.config, self.steps = generator.requires_grad_(False), lpips, config, steps
        self.unchanged_up_to = noises[0].shape[1] // 2
        self.noises = nn.ParameterList(noises).requires_grad_(True)

    @torch.no_grad()
    def sample(self, codes: Tensor, images: Tensor) -> Sample:
        """All that a step needs and that doesn't change."""
        images = at_size(images, self.generator.size)
        return codes, images, self.lpips.features(images), self.generator.features(codes, self.unchanged_up_to)

    def training_step(self, sample: Sample, batch_idx: int) -> Tensor:
        """Squared error and LPIPS of rendered frames."""
        code, target, target_features, before = sample
        image = self.generator.finish(before, code)
        squared = (image - target).square().mean()
        distance = self.lpips.distance_of_features(self.lpips.features(image.clamp(-1, 1)), target_features).mean()
        self.log("psnr_db", -10 * torch.log10(squared.detach() / 4), on_step=False, on_epoch=True, batch_size=1)
        return self.config.lambda_l2 * squared + self.config.lambda_lpips * distance

    def configure_optimizers(self) -> OptimizerLRScheduler:
        optimiser = torch.optim.Adam(self.noises.parameters(), self.config.lr, BETAS, fused=True)
        return scheduled(optimiser, self.steps, "cosine")
