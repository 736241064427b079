"""Warns of the usual mistakes in a user's codes and images. They are no errors, as a rare video may look like that."""

import logging

import numpy as np
import torch

from tempcons.base.frames import Frames, evenly_spaced
from tempcons.consistency.edited_video import EditedVideo
from tempcons.networks.generator import FaceGenerator

log = logging.getLogger(__name__)

SAMPLED_FRAMES, SAMPLED_CODES = 8, 256
# The distance from the mean code, in standard deviations of W. Our inversions have about 0.7, and normal noise has 2.4.
MAX_DEVIATIONS = 1.8
MIDDLE_GREY = 127  # the intensity of the value 0
MIN_CONTRAST = 0.35  # relative to the source; Stable Diffusion's scaling factor is 0.18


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
