"""Selection and loading of the aligned frames that the inversion is fitted to."""

import torch
from torch import Tensor
from torch.utils.data import DataLoader, Dataset, DistributedSampler

from tempcons.base.frames import Frames

EPOCH_STEPS = 50  # the number of steps between two checkpoints
MAX_FIT_FRAMES = 72  # a longer clip is fitted to this many of its most diverse frames, in the same number of steps
SIMILARITY_RADIUS = 0.7  # frames count as similar within this distance of their motion scores, whose norm is about 1
MAX_REPEATS = 4  # a rare frame is sampled at most this many times as often as a common one


class FrameDataset(Dataset):
    """Pairs of a per-frame value, such as the code, and the frame; the clip is repeated ``repeats`` times."""

    def __init__(self, values: Tensor, frames: Frames, repeats: int) -> None:
        self.values = values
        self.frames = frames
        self.repeats = repeats

    def __len__(self) -> int:
        return len(self.frames) * self.repeats

    def __getitem__(self, index: int) -> tuple[Tensor, Tensor]:
        position = index % len(self.frames)
        return self.values[position], self.frames.images([position])[0]


def frame_loader(values: Tensor, frames: Frames, batch: int, seed: int) -> DataLoader:
    """Return a loader whose order depends only on seed and epoch; an epoch has about ``EPOCH_STEPS`` batches.

    Args:
        values: (T, ...), one for each frame.
    """
    data = FrameDataset(values, frames, max(1, round(EPOCH_STEPS * batch / len(frames))))
    sampler: DistributedSampler = DistributedSampler(data, num_replicas=1, rank=0, seed=seed)
    return DataLoader(data, batch, sampler=sampler, drop_last=len(data) > batch)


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
