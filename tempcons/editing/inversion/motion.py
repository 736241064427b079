"""Motion scores: a few numbers per frame, the principal components over time of the aligned crops."""

import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.base.frames import Frames, evenly_spaced
from tempcons.editing.inversion.face_distance import face_weight
from tempcons.faces.region import EYES, MOUTH, rectangle

CROP_SIZE = 128  # the side in px at which eyes and mouth are analysed; the head is analysed at half that size
MAX_PCA_FRAMES, BATCH = 400, 16  # the components are computed from at most 400 frames, read 16 at a time
BACKGROUND_WEIGHT = 0.1  # weight of the pixels outside the face
WHITENING = 0.35  # 0 keeps the components' variances, 1 equalises them
MAX_MOTION_RANK = 6.0  # caps the motion rank, because the learning rate and the number of steps grow with it


def motion_scores(frames: Frames, components: int) -> Tensor:
    """Return scores (T, K), K about ``components``: a third each for head, eyes and mouth, so that blinks get one."""
    sampled_frames = frames.select(evenly_spaced(len(frames), MAX_PCA_FRAMES))
    samples = zip(*map(_region_pixels, _batches(sampled_frames)), strict=True)
    bases = [_principal_axes(torch.cat(region), max(1, components // 3)) for region in samples]

    def scores(batch: Frames) -> Tensor:
        regions = zip(_region_pixels(batch), bases, strict=True)
        return torch.cat([(pixels - mean) @ axes for pixels, (mean, axes) in regions], dim=1)

    return torch.cat([scores(batch) for batch in _batches(frames)])


def motion_rank(scores: Tensor) -> float:
    """Return the stable rank of motion scores (T, K), at most MAX_MOTION_RANK; 0 for a still face."""
    return min(MAX_MOTION_RANK, float(scores.square().sum() / (torch.linalg.matrix_norm(scores, 2) ** 2 + 1e-6)))


def _batches(frames: Frames) -> list[Frames]:
    return [frames.select(indices.tolist()) for indices in torch.arange(len(frames)).split(BATCH)]


def _region_pixels(frames: Frames) -> list[Tensor]:
    """Return the flattened pixels (B, N) of the head, the eyes and the mouth."""
    images = F.interpolate(frames.images(), (CROP_SIZE, CROP_SIZE), mode="area")
    head = F.avg_pool2d(images * face_weight(images, BACKGROUND_WEIGHT), 2)
    return [head.flatten(1), *(images[(..., *rectangle(region, CROP_SIZE))].flatten(1) for region in (EYES, MOUTH))]


def _principal_axes(pixels: Tensor, count: int) -> tuple[Tensor, Tensor]:
    """Return the mean (N,) and principal axes (N, K) of pixels (T, N); scores along the first axis have norm 1."""
    mean = pixels.mean(0)
    _, singular_values, axes = torch.linalg.svd(pixels - mean, full_matrices=False)
    singular_values = singular_values[:count].clamp_min(1e-2)  # avoids dividing by zero when nothing moves
    return mean, axes[:count].T / singular_values**WHITENING / singular_values[0] ** (1 - WHITENING)
