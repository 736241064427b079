"""Residuals of all codes that bring the frames near the target, without a step through the generator. Not in the paper.

The direct edit's frames are samples of how the image depends on the code. Ridge regression writes each frame's
correction, the target minus the direct edit, as a mix of those frames. The same mix of their codes is its residual.
"""

import torch
from torch import Tensor

from tempcons.base.frames import Frames
from tempcons.consistency.edited_video import EditedVideo
from tempcons.consistency.part_masks import PartMasks
from tempcons.consistency.target import downscale_video, window_weights

PART_WEIGHT = 8.0  # of the squared errors at parts that open and close, whose motion would otherwise be averaged
RIDGE_SCALE = 0.04  # from lambda_rf / alpha to the ridge
# The part of a mix's displacement that the warp undoes. All of it overshoots, as the warp has some already.
RESTORED = 0.35
MIN_RIDGE = 0.02  # below it, the mixes reach codes at which the image is no longer linear


def solve_residuals(edited: EditedVideo, target: Frames, size: int, ridge: float) -> Tensor:
    """Return residuals (T, ...) for the codes of the direct edit. Overlapping windows are cross-faded.

    Args:
        size: px at which the frames are compared.
        ridge: the cost of a mix's squared length, in squared differences between neighbouring frames.
    """
    residuals = torch.zeros_like(edited.codes)
    for window, fade in zip(edited.windows, window_weights(edited), strict=True):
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
        if (
            edited.displacement is not None
        ):  # a mix also averages where the subject is; the generator's warp undoes that
            codes[:, -1, -edited.displacement.shape[1] :] += RESTORED * edited.displacement[span]
        residuals[span] += torch.tensordot(fade[:, None] * mix, codes - codes.mean(0), dims=1)
    return residuals


def _pixel_weights(masks: PartMasks | None, frames: range, size: int) -> Tensor:
    if masks is None:
        return torch.ones(())
    return (1 + (PART_WEIGHT - 1) * masks.select(frames).mean_parts(size)).sqrt()
