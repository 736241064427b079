"""The target of ``recipe=tempcons``: the direct edit, made consistent along its own flow.

Pixels are solved for once, with flow that stays fixed; the phases then teach the generator to render them, which keeps
the result among the images that a generator can make. Not in the paper.
"""

import math
from collections.abc import Iterator
from pathlib import Path

import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.consistency.along_flow import CHANGED, PairsAlongFlow
from tempcons.consistency.pairs import neighbour_pairs
from tempcons.consistency.settings import Recipe
from tempcons.context import Context
from tempcons.family import Family
from tempcons.frames import Frames, write_frames
from tempcons.networks.flow import FlowNetwork
from tempcons.results import Edited
from tempcons.runtime.progress import track
from tempcons.runtime.threads import in_threads
from tempcons.warp import downscale

STEPS, LEARNING_RATE, BETAS = 30, 0.04, (0.7, 0.99)  # of Adam, for so few steps
SQUARED_WEIGHT = 10.0
BATCH = 8


def solve_target(edited: Edited, recipe: Recipe, context: Context) -> Frames | None:
    """Frames that the phases are pulled to; None where the recipe gives them no weight."""
    if not recipe.lambda_target:
        return None
    family = context.family

    def make(folder: Path) -> None:
        family.to_device()
        change = consistent_change(edited, recipe, family)
        write_frames(folder / "frames.npy", (len(change), *edited.frames.size), add_change(edited.frames, change))

    depends = {
        "edited": edited.key,
        "weights": [recipe.target_anchor, recipe.target_data, CHANGED],
        **family.cache_key("measuring_flow"),
    }
    return Frames.open(context.cache.get("target", depends, make) / "frames.npy")


def consistent_change(edited: Edited, recipe: Recipe, family: Family) -> Tensor:
    """(T, 3, S, S) float16: what makes the direct edit consistent, solved window by window at the size of the flow.

    Where windows overlap, one fades into the next.
    """
    size, count = family.flow_size, len(edited.frames)
    change, weights = torch.zeros(count, 3, size, size, dtype=torch.float16), torch.zeros(count, 1, 1, 1)
    for window in edited.windows:
        span = slice(window.frames.start, window.frames.stop)
        direct, source = (
            downscale_video(frames, span, size).to(family.device) for frames in (edited.frames, edited.aligned)
        )
        anchor = window.anchor - span.start
        settings = recipe.target_anchor, recipe.target_data
        video = consistent_video(direct, source, anchor, family.measuring_flow, *settings)
        fade = torch.arange(1, len(direct) + 1).minimum(torch.arange(len(direct), 0, -1)).view(-1, 1, 1, 1)
        change[span] += (fade * (video - direct).cpu()).half()
        weights[span] += fade
    return change.div_(weights)


def downscale_video(frames: Frames, span: slice, size: int) -> Tensor:
    """(T, 3, S, S) frames at the size of the flow."""
    starts = range(span.start, span.stop, BATCH)
    return torch.cat([downscale(frames.images(slice(at, min(at + BATCH, span.stop))), size) for at in starts])


def add_change(frames: Frames, change: Tensor) -> Iterator[Tensor]:
    """Batches of frames with a change of another size added."""
    for at in range(0, len(frames), BATCH):
        direct, own = frames.images(slice(at, at + BATCH)), change[at : at + BATCH].float()
        yield direct + F.interpolate(own, direct.shape[-2:], mode="bilinear", align_corners=False)


def consistent_video(
    direct: Tensor, source: Tensor, anchor: int, flow: FlowNetwork, weight_anchor: float, weight_data: float
) -> Tensor:
    """(T, 3, H, W) in [-1, 1]: near the direct edit, and the same along its flow.

    Minimises the squared differences of neighbouring frames along the flow, plus ``weight_anchor`` times those of every
    frame and the anchor, plus ``weight_data`` times the mean absolute difference to the direct edit. Needs about 10
    times the memory of ``direct``.

    Args:
        direct: (T, 3, H, W) the direct edit.
        source: (T, 3, H, W) the aligned input.
        anchor: position of the anchor.
        flow: flow network.
        weight_anchor, weight_data: ``target_anchor`` and ``target_data`` of the recipe.
    """
    count = len(direct)
    if count == 1:
        return direct
    kinds = (neighbour_pairs([range(count)]), 1.0), ([(anchor, i) for i in range(count) if i != anchor], weight_anchor)
    batches = [(pairs[at : at + BATCH], weight) for pairs, weight in kinds for at in range(0, count - 1, BATCH)]
    along = list(in_threads(lambda batch: PairsAlongFlow(direct, source, batch[0], flow), batches, direct.device))
    video, scale = direct.clone(), SQUARED_WEIGHT / direct[1:].numel()  # of a mean over the pairs of a kind
    optimiser = torch.optim.Adam([video], LEARNING_RATE, BETAS, fused=True)
    for step in track(range(STEPS), "solving the target", STEPS):
        optimiser.param_groups[0]["lr"] = LEARNING_RATE * 0.5 * (1 + math.cos(math.pi * step / STEPS))
        video.grad = (video - direct).sign_().mul_(weight_data / video.numel())
        slopes = in_threads(lambda pairs: pairs.slopes(video), along, direct.device)
        for pairs, (_, weight), (first, second) in zip(along, batches, slopes, strict=True):
            video.grad.index_add_(0, pairs.first, first, alpha=scale * weight)
            video.grad.index_add_(0, pairs.second, second, alpha=scale * weight)
        optimiser.step()
    return video.clamp(-1, 1)
