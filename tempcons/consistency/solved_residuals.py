"""Solves for residuals that bring all frames close to the target, without running the generator. Not in the paper.

The direct edit's frames are samples of how the image depends on the code. A frame's correction is the
target minus the direct edit. Ridge regression expresses that correction as a weighted sum, or mix, of the direct edit's
frames. The same mix of their codes is the frame's residual.
"""

import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.base.frames import Frames
from tempcons.base.warp import downscale
from tempcons.consistency.edited_video import EditedVideo
from tempcons.consistency.part_masks import PartMasks

# The weight of the squared errors at parts that open and close. With less, a mix would average their motion away.
PART_WEIGHT = 8.0
RIDGE_SCALE = 0.12  # the ridge is this times lambda_rf / alpha
MIN_RIDGE = 0.02  # with less, a mix moves a code so far that the image no longer depends linearly on it
# A mix of frames also averages the subject's position, which would damp its motion. The generator has a warp that can
# move the subject back, and this number multiplies the displacement that is given to that warp. It is below 1 because
# the warp's own weights already hold a part of the motion, so the whole displacement would overshoot.
RESTORED = 0.35


def solve_residuals(edited: EditedVideo, target: Frames, size: int, ridge: float) -> Tensor:
    """Return residuals (T, ...) for the codes of the direct edit. Overlapping windows are cross-faded.

    Args:
        size: px at which the frames are compared.
        ridge: the penalty on a mix's squared weights. Its unit is the mean squared difference of neighbouring frames.
    """
    residuals = torch.zeros_like(edited.codes)
    for window in edited.windows:
        if len(window.frames) < 2:
            continue
        span = slice(window.frames.start, window.frames.stop)
        direct, wanted = (downscale_video(frames, span, size) for frames in (edited.frames, target))
        weights = _pixel_weights(edited.masks, window.frames, direct.shape[-1])
        corrections = wanted.sub_(direct).mul_(weights).flatten(1)
        samples = direct.sub_(direct.mean(0)).mul_(weights).flatten(1)
        gram = (samples @ samples.T).double()
        step = (gram.diag()[1:] + gram.diag()[:-1] - 2 * gram.diag(1)).mean().clamp_min(1e-3)
        damped = gram + (MIN_RIDGE + ridge) * step * torch.eye(len(gram))
        mix = torch.linalg.solve(damped, (samples @ corrections.T).double()).T.float()
        codes = edited.codes[span].clone()
        if edited.displacement is not None:  # the last values of a code are the weights of the generator's warp
            codes[:, -1, -edited.displacement.shape[1] :] += RESTORED * edited.displacement[span]
        fade = torch.tensor([edited.window_shares(position)[window] for position in window.frames])
        change = spatial_change if codes.ndim == 4 else mixed_change
        residuals[span] += change(fade[:, None] * mix, codes)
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
    contrast, remaining = (values.norm(dim=(2, 3), keepdim=True) for values in (detail, mixed))
    gain = (contrast + mixed_change(mix, contrast)).clamp_min(0) / remaining.clamp_min(1e-12)
    return mixed_change(mix, smooth) + gain * mixed - detail


def downscale_video(frames: Frames, span: slice, size: int) -> Tensor:
    """Return a span of frames as (T, 3, S, S) images with a side of at most ``size`` px."""
    return torch.cat([downscale(frames.images([position]), size) for position in range(span.start, span.stop)])


def _pixel_weights(masks: PartMasks | None, frames: range, size: int) -> Tensor:
    if masks is None:
        return torch.ones(())
    return (1 + (PART_WEIGHT - 1) * masks.select(frames).mean_parts(size)).sqrt()
