"""Temporal consistency along precomputed optical flow: the gradients of the warping error, for the target."""

from collections.abc import Sequence

import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.base.warp import FixedWarp, round_trip_error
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
        masks: the weight is 0 at the parts that open or close between the frames of a pair.
    """

    @torch.no_grad()
    def __init__(
        self,
        frames: Tensor,
        source: Tensor,
        pairs: Sequence[Pair],
        flow: FlowNetwork,
        masks: PartMasks | None = None,
    ) -> None:
        self.first, self.second = (torch.tensor(side, device=frames.device) for side in zip(*pairs, strict=True))
        batches = zip(self.first.split(BATCH), self.second.split(BATCH), strict=True)
        forward, backward = map(torch.cat, zip(*(flow.pair(frames[a], frames[b]) for a, b in batches), strict=True))
        self.to_first, self.to_second = FixedWarp.along(forward), FixedWarp.along(backward)
        first, second = source[self.first], source[self.second]
        self.weight_first = self._pixel_weights(forward, backward, self.to_first, first, second)
        self.weight_second = self._pixel_weights(backward, forward, self.to_second, second, first)
        if masks is not None:
            firsts, seconds = zip(*pairs, strict=True)
            self.weight_first *= masks.unoccluded(firsts, seconds, frames.shape[-1]).to(frames)
            self.weight_second *= masks.unoccluded(seconds, firsts, frames.shape[-1]).to(frames)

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
