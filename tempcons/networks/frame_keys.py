"""Frame keys: how a code says which frame of a clip it belongs to. The key fills the row that the generator ignores.

A key has one marked entry for the frame's number modulo each of ``PERIODS``, and a last one that all keys share. So it
survives an edit direction that is added to all rows, and a mix of codes belongs to the frame with the largest weight.
"""

import torch
from torch import Tensor

PERIODS = 169, 170, 171  # they have no common factor, and so tell 4.9 million frames apart
MARK = 16.0  # the value of a marked entry; those of W stay below 3


def _marked_entries(numbers: Tensor) -> Tensor:
    """Return the three entries (T, 3) of a key that stand for each of the frame numbers (T,)."""
    periods = numbers.new_tensor(PERIODS)
    return periods.cumsum(0) - periods + numbers[:, None] % periods


def with_keys(codes: Tensor, numbers: Tensor) -> Tensor:
    """Return codes (T, L, D) whose last rows are the keys of the frames with these numbers (T,)."""
    keyed = codes.clone()
    keyed[:, -1] = torch.zeros_like(codes[:, -1]).scatter(1, _marked_entries(numbers), MARK)
    keyed[:, -1, -1] = MARK
    return keyed


def has_key(codes: Tensor) -> Tensor:
    """Return whether each of the codes (B, L, D) belongs to a frame, (B,)."""
    return codes[:, -1, -1] > MARK / 4


def find_frames(codes: Tensor, numbers: Tensor) -> Tensor:
    """Return for each of the codes (B, L, D) the index of its frame among those with these numbers (T,)."""
    entries = _marked_entries(numbers)
    return torch.stack([key[entries].sum(1).argmax() for key in codes.detach()[:, -1].cpu()])


def without_keys(codes: Tensor) -> Tensor:
    """Return ordinary codes (B, L, D), whose last row repeats the one before it."""
    return torch.cat([codes[:, :-1], codes[:, -2:-1]], 1)
