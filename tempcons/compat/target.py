"""The functions with which earlier releases computed the target."""

from collections.abc import Iterator

import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.base.frames import Frames
from tempcons.consistency.additions.solved_residuals import downscale_video
from tempcons.consistency.additions.target import averaged, target_frames
from tempcons.consistency.edited_video import EditedVideo
from tempcons.consistency.settings import Recipe
from tempcons.networks.phase_networks import PhaseNetworks


def least_squares(edited: EditedVideo, recipe: Recipe, networks: PhaseNetworks) -> Iterator[np.ndarray]:
    """Yield the frames (H, W, 3) uint8 of this solver's successor, the registered mean, which needs no networks."""
    return (frame.round().clip(0, 255).astype(np.uint8) for frame in averaged(edited, recipe))


def solve_correction(edited: EditedVideo, recipe: Recipe, networks: PhaseNetworks) -> Tensor:
    """Return the target minus the direct edit, as (T, 3, S, S) float16 at the flow's resolution."""
    videos = (target_frames(edited, recipe), edited.frames)
    span = range(len(edited.frames))
    return torch.sub(*(downscale_video(frames, span, networks.flow_size) for frames in videos)).half()


def add_change(frames: Frames, change: Tensor) -> Iterator[Tensor]:
    """Yield each frame (1, 3, H, W) plus its ``change``, which is resized to the frame."""
    for position, part in enumerate(change.split(1)):
        yield frames.images([position]) + F.interpolate(part.float(), frames.size, mode="bilinear")
