"""Solves for the residuals at which phase 1 starts, without running the generator. Not in the paper.

The direct edit's frames are samples of how the image depends on the code. So we look for a weighted sum, or mix, of
these frames that gives the wanted change of a frame. The same mix of their codes is that frame's residual.

Each frame keeps its eyes and mouth. Without a face, it keeps the places where no warp explains the source's change.
"""

from collections.abc import Callable
from itertools import pairwise

import numpy as np
import scipy.linalg
import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.base.arrays import fast_blur, resized
from tempcons.base.frames import Frames
from tempcons.base.runtime.streams import opencv_in_one_thread
from tempcons.base.warp import downscale
from tempcons.consistency.additions.frame_links import real_change
from tempcons.consistency.edited_video import EditedVideo

# For the calm codes, these weigh the squared change between neighbouring frames and the distance to the mean frame,
# relative to the distance to the direct edit.
CALM, TO_MEAN = 30.0, 0.3
CALM_PART_WEIGHT = 300.0  # at parts that open and close, only the distance to the direct edit counts, by this much
DETAILED_PART_WEIGHT = 10.0  # the same where a frame's own detail is kept, which does most of the opening and closing
CALM_RIDGE = 0.01  # of a frame's variance; a mix with large weights leaves the range in which the image is linear
CALM_PX = 128
PART_SIGMA_PX = 2.0  # without masks, the places where the source changes are widened by this blur

# The weight of the squared errors at parts that open and close. With less, a mix would average their motion away.
PART_WEIGHT = 8.0
RIDGE_SCALE = 0.12  # the ridge is this times lambda_rf / alpha
MIN_RIDGE = 0.02  # with less, a mix moves a code so far that the image no longer depends linearly on it


def calm_residuals(edited: EditedVideo) -> Tensor:
    """Return residuals (T, ...) with which the frames change little over time, except at parts that open and close.

    This also damps the motion, which the frames' own detail or the motion step restores.
    """

    def mix_of(frames: range) -> Tensor:
        samples = downscale_video(edited.frames, frames, CALM_PX)
        find_parts = _changing_in_source if edited.masks is None else _mean_parts
        parts = find_parts(edited, frames, samples.shape[-1])
        eye = torch.eye(len(frames), dtype=torch.float64)
        samples -= samples.mean(0)
        outside = _gram(samples * (1 - parts).sqrt())
        inside = _gram(samples * (parts * _part_weights(edited, samples.shape[-1])).sqrt())
        # If the parts fill the frame, the ridge must still exceed the rounding errors of their term.
        variance = torch.maximum(outside.diag().mean(), 0.1 * inside.diag().mean() / CALM_PART_WEIGHT).clamp_min(1e-3)
        keep = outside + inside + CALM_RIDGE * variance * eye
        # The mix M minimises tr((M - I) keep (M - I)^T) + tr(M^T cost M outside). With these two bases, every entry
        # of M can be solved by itself.
        steps = eye.diff(dim=0)
        cost = CALM * steps.T @ steps + TO_MEAN * eye
        costs, modes = torch.linalg.eigh(cost)
        visible, patterns = map(torch.from_numpy, scipy.linalg.eigh(outside.numpy(), keep.numpy()))
        entries = modes.T @ keep @ patterns / (1 + costs[:, None] * visible)
        return modes @ entries @ patterns.T - eye

    return _mixed_residuals(edited, mix_of)


def _part_weights(edited: EditedVideo, size: int) -> Tensor | float:
    """Return the weights (1, 1, S, S) of the parts that open and close, or one for all."""
    if (kept := edited.generator.detail_weight) is None:
        return CALM_PART_WEIGHT
    return CALM_PART_WEIGHT + (DETAILED_PART_WEIGHT - CALM_PART_WEIGHT) * F.interpolate(kept, size, mode="bilinear")


def solve_residuals(edited: EditedVideo, target: Frames, size: int, ridge: float) -> Tensor:
    """Return the residuals (T, ...) that bring the frames closest to a target, by ridge regression.

    Args:
        size: px at which the frames are compared.
        ridge: the penalty on a mix's squared weights. Its unit is the mean squared difference of neighbouring frames.
    """

    def mix_of(frames: range) -> Tensor:
        direct = downscale_video(edited.frames, frames, size)
        wanted = downscale_video(target, frames, size)
        weights = (1 + (PART_WEIGHT - 1) * _mean_parts(edited, frames, direct.shape[-1])).sqrt()
        corrections = wanted.sub_(direct).mul_(weights).flatten(1)
        samples = direct.sub_(direct.mean(0)).mul_(weights).flatten(1)
        gram = _gram(samples)
        step = (gram.diag()[1:] + gram.diag()[:-1] - 2 * gram.diag(1)).mean().clamp_min(1e-3)
        damped = gram + (MIN_RIDGE + ridge) * step * torch.eye(len(gram))
        return torch.linalg.solve(damped, (samples @ corrections.T).double()).T

    return _mixed_residuals(edited, mix_of)


def _mixed_residuals(edited: EditedVideo, mix_of: Callable[[range], Tensor]) -> Tensor:
    """Return the residuals (T, ...), given the mix (N, N) of a window's N frames. Overlaps are cross-faded."""
    residuals = torch.zeros_like(edited.codes)
    change = spatial_change if edited.codes.ndim == 4 else mixed_change
    for window in edited.windows:
        if len(window.frames) < 2:
            continue
        span = slice(window.frames.start, window.frames.stop)
        fade = torch.tensor([edited.window_shares(position)[window] for position in window.frames])
        residuals[span] += change(fade[:, None] * mix_of(window.frames).float(), edited.codes[span])
    return residuals


def mixed_change(mix: Tensor, values: Tensor) -> Tensor:
    """Return how a mix (T, T) changes the frames' values (T, ...)."""
    return torch.tensordot(mix, values - values.mean(0), dims=1)


def spatial_change(mix: Tensor, codes: Tensor) -> Tensor:
    """Return how a mix (T, T) changes spatial codes (T, C, h, w), without fading their detail.

    The detail of a moving scene lies at other places in each frame, so a plain mix would cancel it and damp the motion.
    The detail is therefore mixed only as far as it agrees between neighbouring frames, and then gets its contrast back.
    """
    smooth = F.avg_pool2d(codes, 3, stride=1, padding=1, count_include_pad=False)
    detail = codes - smooth
    agreement = F.cosine_similarity(detail[1:].flatten(1), detail[:-1].flatten(1)).mean().clamp_min(0)
    mixed = detail + agreement * mixed_change(mix, detail)
    contrast = detail.norm(dim=(2, 3), keepdim=True)
    remaining = mixed.norm(dim=(2, 3), keepdim=True)
    gain = (contrast + mixed_change(mix, contrast)).clamp_min(0) / remaining.clamp_min(1e-12)
    return mixed_change(mix, smooth) + gain * mixed - detail


def downscale_video(frames: Frames, positions: range, size: int) -> Tensor:
    """Return some frames as (T, 3, S, S) images with a side of at most ``size`` px."""
    return torch.cat([downscale(frames.images([position]), size) for position in positions])


def _gram(samples: Tensor) -> Tensor:
    return (samples.flatten(1) @ samples.flatten(1).T).double()


def _mean_parts(edited: EditedVideo, frames: range, size: int) -> Tensor:
    return torch.zeros(()) if edited.masks is None else edited.masks.select(frames).mean_parts(size)


def _changing_in_source(edited: EditedVideo, frames: range, size: int) -> Tensor:
    """Return (S, S), which is 1 where the source ever changes in a way that no warp could restore, as in a blink."""
    assert edited.aligned is not None
    largest = np.zeros((size, size), np.float32)
    with opencv_in_one_thread():
        small = (resized(frame, (size, size)).astype(np.float32) for frame in edited.aligned.select(frames).stream())
        for pair in pairwise(small):
            np.maximum(largest, real_change(*pair), out=largest)
    is_changing = (largest > 1).astype(np.float32)
    return torch.from_numpy(2 * fast_blur(is_changing, PART_SIGMA_PX)).clamp(max=1)
