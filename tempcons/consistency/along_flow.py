"""The least-squares solver of the target: it optimises a video's pixels along optical flow that stays fixed."""

import math
from collections.abc import Sequence

import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.base.runtime.progress import track
from tempcons.base.runtime.threads import in_threads
from tempcons.base.warp import FixedWarp, round_trip_error
from tempcons.consistency.losses import visibility_mask
from tempcons.consistency.pairs import Pair, neighbour_pairs
from tempcons.consistency.part_masks import PartMasks
from tempcons.networks.flow import FlowNetwork

# k of the visibility mask. The losses use 10; with this softer value, a round-trip error of 1 px still leaves a weight.
VISIBILITY_K = 1.0
# The source doesn't flicker. If its frames differ by more than this (on the scale [-1, 1]), the change is real, as when
# a mouth opens.
CHANGE_THRESHOLD = 0.08
STEPS, LEARNING_RATE, BETAS = 27, 0.04, (0.7, 0.99)  # Adam's settings; low betas suit so few steps
WARP_ERROR_WEIGHT = 10.0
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


def flow_guide(direct: Tensor, source: Tensor, masks: PartMasks) -> Tensor:
    """Return the frames (T, 3, S, S) whose flow a style's target follows.

    They show the source on the subject, because the direct edit's flow would take the wobble of a style's features for
    motion. Around the subject they show the direct edit, because a style may add things there that the source lacks.
    """
    return torch.lerp(direct, source, masks.subject(direct.shape[-1]).to(direct))


def consistent_video(
    direct: Tensor,
    source: Tensor,
    anchor: int,
    flow: FlowNetwork,
    weight_anchor: float,
    weight_data: float,
    masks: PartMasks | None = None,
    is_style: bool = True,
) -> Tensor:
    """Return a video (T, 3, H, W) in [-1, 1] that is close to the direct edit and consistent along its flow.

    Minimises the squared warping error between neighbouring frames, plus ``weight_anchor`` times that between each
    frame and the anchor, plus ``weight_data`` times the mean absolute difference to the direct edit. Needs about 10
    times the memory of ``direct``.

    Args:
        direct: (T, 3, H, W) the direct edit.
        source: (T, 3, H, W) the aligned input.
        anchor: index of the anchor frame.
        flow: flow network.
        weight_anchor, weight_data: ``target_anchor`` and ``target_data`` of the recipe.
        masks: mark the parts that open and close. The motion of these parts is kept.
        is_style: if ``masks`` are given, follow :func:`flow_guide`. An in-domain edit follows its own flow instead,
            because it may move differently from the source.
    """
    count = len(direct)
    if count == 1:
        return direct
    guide = flow_guide(direct, source, masks) if is_style and masks is not None else direct
    terms = (neighbour_pairs([range(count)]), 1.0), ([(anchor, i) for i in range(count) if i != anchor], weight_anchor)
    batches = [(pairs[i : i + BATCH], weight) for pairs, weight in terms for i in range(0, count - 1, BATCH)]
    warps = list(
        in_threads(lambda batch: PairsAlongFlow(guide, source, batch[0], flow, masks=masks), batches, direct.device)
    )
    video, scale = direct.clone(), WARP_ERROR_WEIGHT / direct[1:].numel()  # each term is a mean over its pairs
    optimiser = torch.optim.Adam([video], LEARNING_RATE, BETAS, fused=True)
    for step in track(range(STEPS), "solving the target", STEPS):
        optimiser.param_groups[0]["lr"] = LEARNING_RATE * 0.5 * (1 + math.cos(math.pi * step / STEPS))
        video.grad = (video - direct).sign_().mul_(weight_data / video.numel())
        gradients = in_threads(lambda pairs: pairs.gradients(video), warps, direct.device)
        for pairs, (_, weight), (first, second) in zip(warps, batches, gradients, strict=True):
            video.grad.index_add_(0, pairs.first, first, alpha=scale * weight)
            video.grad.index_add_(0, pairs.second, second, alpha=scale * weight)
        optimiser.step()
    return video.clamp(-1, 1)
