"""Selection and loading of the aligned frames that the inversion is fitted to."""

from typing import Any

import torch
from torch import Tensor
from torch.utils.data import DataLoader, DistributedSampler

from tempcons.base.frames import Frames

EPOCH_STEPS = 50  # the number of steps between two checkpoints
MAX_FIT_FRAMES = 72  # a longer clip is fitted to this many of its most diverse frames, in the same number of steps
SIMILARITY_RADIUS = 0.7  # frames count as similar within this distance of their motion scores, whose norm is about 1
MAX_REPEATS = 4  # a rare frame is sampled at most this many times as often as a common one


def frame_loader(values: Tensor, frames: Frames, batch: int, seed: int) -> DataLoader:
    """Return a loader of a per-frame value, such as the code, and the frame.

    Its order depends only on seed and epoch. An epoch has about ``EPOCH_STEPS`` batches.
    """

    def load(chosen: list[int]) -> tuple[Tensor, Tensor]:
        return values[chosen], frames.images(chosen)

    positions: Any = list(range(len(frames))) * max(1, round(EPOCH_STEPS * batch / len(frames)))
    sampler: DistributedSampler = DistributedSampler(positions, num_replicas=1, rank=0, seed=seed)
    return DataLoader(positions, batch, sampler=sampler, collate_fn=load, drop_last=len(positions) > batch)


def farthest_point_sample(values: Tensor, count: int) -> list[int]:
    """Select ``count`` rows of (T, K), each the farthest from those already selected; return their sorted indices."""
    chosen = [int((values - values.mean(0)).square().sum(1).argmin())]
    nearest = (values - values[chosen[0]]).square().sum(1)
    while len(chosen) < min(count, len(values)):
        chosen.append(int(nearest.argmax()))
        nearest = torch.minimum(nearest, (values - values[chosen[-1]]).square().sum(1))
        nearest[chosen] = -1
    return sorted(chosen)


def oversample_rare_frames(scores: Tensor, positions: list[int]) -> list[int]:
    """Repeat positions whose motion scores (T, K) are rare: a blink may be only two frames in a hundred."""
    density = torch.exp(-torch.cdist(scores[positions], scores[positions]).square() / SIMILARITY_RADIUS**2).sum(1)
    repeats = (density.median() / density).round().clamp(1, MAX_REPEATS).long()
    return torch.tensor(positions).repeat_interleave(repeats).tolist()
