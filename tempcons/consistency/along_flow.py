"""Temporal consistency along precomputed optical flow: gradients of the warping error, and a linear solver.

:mod:`tempcons.consistency.target` uses this for the direct edit, and ``tempcons steady`` for other tools' edits.
"""

from collections.abc import Sequence

import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.base.warp import FixedWarp, Mode, round_trip_error
from tempcons.consistency.losses import visibility_mask
from tempcons.consistency.pairs import Pair
from tempcons.consistency.part_masks import PartMasks
from tempcons.networks.flow import FlowNetwork

# k of the visibility mask. Softer than the losses' k = 10, so a round-trip error of 1 px lowers a weight but keeps it.
VISIBILITY_K = 1.0
# The source doesn't flicker, so a larger difference (on [-1, 1]) between its frames is real, such as an opening mouth.
CHANGE_THRESHOLD = 0.08
BATCH = 8


class PairsAlongFlow:
    """Frame pairs with precomputed warps in both directions and per-pixel weights.

    Args:
        frames: (T, 3, H, W) frames on which the flow is estimated.
        source: (T, 3, H, W) the aligned input, used to tell flicker from real change.
        pairs: P pairs of frame indices.
        flow: flow network.
        mode: interpolation of the warps. "bicubic" blurs less; "bilinear" matches the warping error.
        pair_weights: a factor for each pair's weight; None means 1 for all.
        masks: the weight is 0 at the parts that open or close between the frames of a pair.
    """

    @torch.no_grad()
    def __init__(
        self,
        frames: Tensor,
        source: Tensor,
        pairs: Sequence[Pair],
        flow: FlowNetwork,
        mode: Mode = "bilinear",
        pair_weights: Sequence[float] | None = None,
        masks: PartMasks | None = None,
    ) -> None:
        self.first, self.second = (torch.tensor(side, device=frames.device) for side in zip(*pairs, strict=True))
        batches = zip(self.first.split(BATCH), self.second.split(BATCH), strict=True)
        forward, backward = map(torch.cat, zip(*(flow.pair(frames[a], frames[b]) for a, b in batches), strict=True))
        self.to_first, self.to_second = FixedWarp.along(forward, mode), FixedWarp.along(backward, mode)
        first, second = source[self.first], source[self.second]
        self.weight_first = self._pixel_weights(forward, backward, self.to_first, first, second)
        self.weight_second = self._pixel_weights(backward, forward, self.to_second, second, first)
        if masks is not None:
            firsts, seconds = zip(*pairs, strict=True)
            self.weight_first *= masks.unoccluded(firsts, seconds, frames.shape[-1]).to(frames)
            self.weight_second *= masks.unoccluded(seconds, firsts, frames.shape[-1]).to(frames)
        if pair_weights is not None:
            scale = torch.tensor(pair_weights, device=frames.device).sqrt().view(-1, 1, 1, 1)
            self.weight_first, self.weight_second = scale * self.weight_first, scale * self.weight_second

    @staticmethod
    def _pixel_weights(
        flow: Tensor, reverse_flow: Tensor, warp_other: FixedWarp, frame: Tensor, other: Tensor
    ) -> Tensor:
        """Return (P, 1, H, W) weights, low where the flow is wrong or leaves the image, or the source changes."""
        visible = visibility_mask(round_trip_error(flow, reverse_flow), VISIBILITY_K) * warp_other.valid
        change = F.avg_pool2d((frame - warp_other(other)).square().mean(1, keepdim=True), 5, stride=1, padding=2)
        return (visible * torch.exp(-change / CHANGE_THRESHOLD**2)).sqrt()

    def gradients(self, video: Tensor) -> tuple[Tensor, ...]:
        """Return the gradients (P, 3, H, W) of the warping error at the pairs' first and second frames.

        The error is the weighted sum of squared differences along the flow, in both directions, of a video (T, 3, H,
        W).
        """
        first, second = (
            video.detach().index_select(0, indices).requires_grad_(True) for indices in (self.first, self.second)
        )
        warped = self.to_first(second), self.to_second(first)
        with torch.no_grad():  # autograd is needed only for the adjoint of the warps
            at_first = (first - warped[0]).mul_(2 * self.weight_first.square())
            at_second = (second - warped[1]).mul_(2 * self.weight_second.square())
        via_second, via_first = torch.autograd.grad(warped, (first, second), (at_first, at_second))
        return at_first.sub_(via_second), at_second.sub_(via_first)

    def others(self, video: Tensor) -> Tensor:
        """Return (T, C, H, W): for each frame, the weighted sum of its paired frames, warped onto it."""
        on_first = self.to_first(video.index_select(0, self.second)) * self.weight_first.square()
        on_second = self.to_second(video.index_select(0, self.first)) * self.weight_second.square()
        return torch.zeros_like(video).index_add_(0, self.first, on_first).index_add_(0, self.second, on_second)

    def weights(self, count: int) -> Tensor:
        """Return (T, 1, H, W): for each of ``count`` frames, the total weight in :meth:`others`."""
        total = self.weight_first.new_zeros(count, 1, *self.weight_first.shape[-2:])
        total.index_add_(0, self.first, self.weight_first.square())
        return total.index_add_(0, self.second, self.weight_second.square())


@torch.no_grad()
def solve_consistent_video(
    video: Tensor, pairs: PairsAlongFlow, steps: int, data_weight: float, known: Tensor | None = None
) -> Tensor:
    """Remove flicker: make each frame the weighted mean of its warped paired frames and of its original value.

    Runs Jacobi iterations on the change rather than on the frames, so that detail isn't resampled and blurred in every
    step.

    Args:
        video: (T, 3, H, W) flickering video.
        pairs: frame pairs with their warps and weights.
        steps: number of iterations.
        data_weight: weight of a frame's original value; a pair's weight is at most 1.
        known: (K, 3, H, W) fixed values for the first K frames of the result.

    Returns:
        (T, 3, H, W) the consistent video.
    """
    weights = pairs.weights(len(video))
    diagonal = weights + data_weight
    residual = (pairs.others(video) - weights * video) / diagonal
    change = torch.zeros_like(video)
    for _ in range(steps):
        if known is not None:
            change[: len(known)] = known - video[: len(known)]
        change = residual + pairs.others(change) / diagonal
    solution = video + change
    return solution if known is None else torch.cat([known, solution[len(known) :]])
