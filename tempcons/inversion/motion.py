"""How a face moves, as a few numbers for each frame: principal components over time of the aligned crops."""

import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.faces.region import EYES, MOUTH, rectangle
from tempcons.frames import Frames, spread
from tempcons.inversion.face_distance import face_weight

GRID = 128  # px: side at which eyes and mouth are seen; the head at half of it
SAMPLE, BATCH = 400, 16  # frames at most in which the components are found; frames that are read at once
AROUND = 0.1  # what counts next to the face
WHITENED = 0.35  # 0 leaves components as strong as they are, 1 makes all alike
MOST_KINDS = 6.0  # of motion; rate and steps of the codes grow with them


def motion_scores(frames: Frames, components: int) -> Tensor:
    """(T, K) scores of about ``components``: a third each of head, eyes and mouth, or a blink would be none of them."""
    samples = zip(*map(_parts, _batches(frames.only(spread(len(frames), SAMPLE)))), strict=True)
    found = [_principal_axes(torch.cat(part), max(1, components // 3)) for part in samples]

    def scores(batch: Frames) -> Tensor:
        return torch.cat([(part - mean) @ axes for part, (mean, axes) in zip(_parts(batch), found, strict=True)], dim=1)

    return torch.cat([scores(batch) for batch in _batches(frames)])


def kinds_of_motion(scores: Tensor) -> float:
    """In how many ways a face moves, at most MOST_KINDS: the stable rank of its scores (T, K); 0 if it is still."""
    return min(MOST_KINDS, float(scores.square().sum() / (torch.linalg.matrix_norm(scores, 2) ** 2 + 1e-6)))


def _batches(frames: Frames) -> list[Frames]:
    return [frames.only(some.tolist()) for some in torch.arange(len(frames)).split(BATCH)]


def _parts(frames: Frames) -> list[Tensor]:
    """(B, N) pixels of the head, of the eyes and of the mouth."""
    images = F.interpolate(frames.images(), (GRID, GRID), mode="area")
    head = F.avg_pool2d(images * face_weight(images, AROUND), 2)
    return [head.flatten(1), *(images[(..., *rectangle(part, GRID))].flatten(1) for part in (EYES, MOUTH))]


def _principal_axes(pixels: Tensor, count: int) -> tuple[Tensor, Tensor]:
    """Mean (N,) and axes (N, K) of pixels (T, N); the scores along the strongest have length 1."""
    mean = pixels.mean(0)
    _, lengths, axes = torch.linalg.svd(pixels - mean, full_matrices=False)
    lengths = lengths[:count].clamp_min(1e-2)  # where nothing moves
    return mean, axes[:count].T / lengths**WHITENED / lengths[0] ** (1 - WHITENED)
