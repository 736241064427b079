"""Brings a user's videos into one layout."""

import numpy as np
import torch
from torch import Tensor

CHANNELS = (1, 3)
Video = Tensor | np.ndarray


def as_clips(video: Video, name: str) -> Tensor:
    """Return one video or a batch of videos as (B, T, 3, H, W), with the same dtype.

    The channels may come before or after the height and width, and there may be one or three. One grey video may also
    be (T, H, W).

    Raises:
        ValueError: it is no array, or its shape doesn't say where the channels are.
    """
    if isinstance(video, np.ndarray):
        video = torch.from_numpy(np.require(video, requirements=["C", "W"]))  # PyTorch refuses video[..., ::-1]
    if not isinstance(video, Tensor):
        raise ValueError(f"{name} must be a tensor or an ndarray, got {type(video).__name__}; stack its frames")
    shape = tuple(video.shape)
    if video.ndim == 3:
        if 3 in (shape[0], shape[-1]):
            remedy = f"pass {name}[None] for one frame, or {name}[:, None] for grey frames"
            raise ValueError(f"{name} has the shape {shape}, which may be one picture or a grey video; {remedy}")
        video = video[:, None]
    if video.ndim not in (4, 5) or not {video.shape[-3], video.shape[-1]} & set(CHANNELS):
        remedy = "give it as (T, C, H, W) or (B, T, C, H, W), with 1 or 3 channels"
        if video.ndim in (4, 5) and shape[-4] in CHANNELS:
            remedy += f"; if its channels come before its frames, pass {name}.transpose(-4, -3)"
        raise ValueError(f"{name} has the shape {shape}; {remedy}")
    if video.shape[-3] not in CHANNELS:
        video = video.movedim(-1, -3)
    return (video if video.ndim == 5 else video[None]).expand(-1, -1, 3, -1, -1)
