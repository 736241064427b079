"""Videos along flow that stays fixed: how much they flicker, and which video doesn't.

What :mod:`tempcons.consistency.target` makes of an edit of ours, and :mod:`tempcons.deflicker` of anybody's.
"""

from collections.abc import Sequence

import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.consistency.losses import visibility_mask
from tempcons.consistency.pairs import Pair
from tempcons.networks.flow import FlowNetwork
from tempcons.warp import FixedWarp, Mode, round_trip_error

# Softer than the losses' k = 10: a round-trip error of a pixel halves the weight of a pair instead of ending it.
VISIBILITY = 1.0
# The source doesn't flicker: where it differs by more (on [-1, 1]), something has changed, such as a mouth that opened.
CHANGED = 0.08
BATCH = 8


class PairsAlongFlow:
    """Pairs of frames, brought onto each other along flow that stays fixed.

    Args:
        frames: (T, 3, H, W), between which the flow is estimated.
        source: (T, 3, H, W) the aligned input, which tells flicker from change.
        pairs: positions.
        flow: flow network.
        mode: how values between pixels are found: "bicubic" blurs less, "bilinear" is what warping errors have.
        shares: factors of the pairs' weights; None: 1 each.
    """

    @torch.no_grad()
    def __init__(
        self,
        frames: Tensor,
        source: Tensor,
        pairs: Sequence[Pair],
        flow: FlowNetwork,
        mode: Mode = "bilinear",
        shares: Sequence[float] | None = None,
    ) -> None:
        self.first, self.second = (torch.tensor(side, device=frames.device) for side in zip(*pairs, strict=True))
        parts = zip(self.first.split(BATCH), self.second.split(BATCH), strict=True)
        forward, backward = map(torch.cat, zip(*(flow.pair(frames[a], frames[b]) for a, b in parts), strict=True))
        self.to_first, self.to_second = FixedWarp.along(forward, mode), FixedWarp.along(backward, mode)
        first, second = source[self.first], source[self.second]
        self.weight_first = self._weight(forward, backward, self.to_first, first, second)
        self.weight_second = self._weight(backward, forward, self.to_second, second, first)
        if shares is not None:
            share = torch.tensor(shares, device=frames.device).sqrt().view(-1, 1, 1, 1)
            self.weight_first, self.weight_second = share * self.weight_first, share * self.weight_second

    @staticmethod
    def _weight(flow: Tensor, back: Tensor, to_here: FixedWarp, here: Tensor, there: Tensor) -> Tensor:
        """(P, 1, H, W): low where the flow is wrong or leaves the image, and where the source has changed."""
        visible = visibility_mask(round_trip_error(flow, back), VISIBILITY) * to_here.valid
        change = F.avg_pool2d((here - to_here(there)).square().mean(1, keepdim=True), 5, stride=1, padding=2)
        return (visible * torch.exp(-change / CHANGED**2)).sqrt()

    def slopes(self, video: Tensor) -> tuple[Tensor, ...]:
        """Gradients (P, 3, H, W) at the pairs' first and second frames of a video (T, 3, H, W).

        They are those of the sum of squared differences along the flow, both ways, where it is visible.
        """
        first, second = (video.detach()[at].requires_grad_(True) for at in (self.first, self.second))
        on_first = (first - self.to_first(second)) * self.weight_first
        on_second = (second - self.to_second(first)) * self.weight_second
        return torch.autograd.grad(on_first.square().sum() + on_second.square().sum(), (first, second))

    def others(self, video: Tensor) -> Tensor:
        """(T, C, H, W): of each frame's pairs the other frame, moved onto it; their sum by weight."""
        on_first = self.to_first(video.index_select(0, self.second)) * self.weight_first.square()
        on_second = self.to_second(video.index_select(0, self.first)) * self.weight_second.square()
        return torch.zeros_like(video).index_add_(0, self.first, on_first).index_add_(0, self.second, on_second)

    def weights(self, count: int) -> Tensor:
        """(T, 1, H, W): the sum of the weights in :meth:`others`, of ``count`` frames."""
        total = self.weight_first.new_zeros(count, 1, *self.weight_first.shape[-2:])
        total.index_add_(0, self.first, self.weight_first.square())
        return total.index_add_(0, self.second, self.weight_second.square())


@torch.no_grad()
def steady_video(video: Tensor, pairs: PairsAlongFlow, steps: int, pull: float, known: Tensor | None = None) -> Tensor:
    """(T, 3, H, W): each frame is the mean of its pairs' other frames, moved onto it, and of what it was.

    Jacobi iterations on the change instead of the frames, so that detail isn't resampled, and blurred, in every step.

    Args:
        video: (T, 3, H, W) that flickers.
        pull: weight of what a frame was; a pair's is 1 at most.
        known: (K, 3, H, W) the first frames of the result, which stay.
    """
    weights = pairs.weights(len(video))
    total = weights + pull
    residual = (pairs.others(video) - weights * video) / total
    change = torch.zeros_like(video)
    for _ in range(steps):
        if known is not None:
            change[: len(known)] = known - video[: len(known)]
        change = residual + pairs.others(change) / total
    found = video + change
    return found if known is None else torch.cat([known, found[len(known) :]])
