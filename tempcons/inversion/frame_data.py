"""Aligned frames for fits that learn a clip."""

import torch
from torch import Tensor
from torch.utils.data import DataLoader, Dataset, DistributedSampler

from tempcons.frames import Frames

EPOCH_STEPS = 50  # between two checkpoints
ENOUGH = 72  # frames that differ most: a longer clip is learned from them, in no more steps
ALIKE, MOST_REPEATS = 0.7, 4  # distance of scores, which are about 1 long; of a rare frame


class FrameDataset(Dataset):
    """What goes with each frame, such as its code, and the frame; ``repeats`` times."""

    def __init__(self, values: Tensor, frames: Frames, repeats: int) -> None:
        self.values, self.frames, self.repeats = values, frames, repeats

    def __len__(self) -> int:
        return len(self.frames) * self.repeats

    def __getitem__(self, index: int) -> tuple[Tensor, Tensor]:
        at = index % len(self.frames)
        return self.values[at], self.frames.images([at])[0]


def frame_loader(values: Tensor, frames: Frames, batch: int, seed: int) -> DataLoader:
    """Batches in an order that depends on seed and epoch alone; an epoch has about ``EPOCH_STEPS``.

    Args:
        values: (T, ...), one for each frame.
    """
    data = FrameDataset(values, frames, max(1, round(EPOCH_STEPS * batch / len(frames))))
    return DataLoader(data, batch, sampler=DistributedSampler(data, 1, 0, seed=seed), drop_last=len(data) > batch)


def most_different(values: Tensor, count: int) -> list[int]:
    """Positions of ``count`` rows of (T, K), each as far as can be from those before it; ascending."""
    chosen = [int((values - values.mean(0)).square().sum(1).argmin())]
    nearest = (values - values[chosen[0]]).square().sum(1)
    while len(chosen) < min(count, len(values)):
        chosen.append(int(nearest.argmax()))
        nearest = torch.minimum(nearest, (values - values[chosen[-1]]).square().sum(1))
        nearest[chosen] = -1
    return sorted(chosen)


def with_rare_ones_repeated(scores: Tensor, positions: list[int]) -> list[int]:
    """Positions in scores (T, K), each the more often the fewer are like it: a blink has two frames of a hundred."""
    alike = torch.exp(-torch.cdist(scores[positions], scores[positions]).square() / ALIKE**2).sum(1)
    repeats = (alike.median() / alike).round().clamp(1, MOST_REPEATS).long()
    return torch.tensor(positions).repeat_interleave(repeats).tolist()
