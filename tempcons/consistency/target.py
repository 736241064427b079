"""The target video of ``recipe=tempcons``: the direct edit, made consistent along its own flow. Not in the paper.

The pixels are optimised once, with fixed flow. The phases then train the generator to render them, which keeps the
result within the range of the generator.
"""

import math
from collections.abc import Iterator
from pathlib import Path

import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.base.frames import Frames, store_frames
from tempcons.base.runtime.progress import track
from tempcons.base.runtime.threads import in_threads
from tempcons.base.warp import downscale
from tempcons.consistency.along_flow import PairsAlongFlow
from tempcons.consistency.edited_video import EditedVideo
from tempcons.consistency.pairs import neighbour_pairs
from tempcons.consistency.part_masks import PartMasks
from tempcons.consistency.settings import Recipe
from tempcons.networks.flow import FlowNetwork
from tempcons.networks.phase_networks import PhaseNetworks

STEPS, LEARNING_RATE, BETAS = 30, 0.04, (0.7, 0.99)  # Adam's settings; low betas suit so few steps
WARP_ERROR_WEIGHT = 10.0
BATCH = 8


def target_frames(edited: EditedVideo, recipe: Recipe, networks: PhaseNetworks, path: Path | None = None) -> Frames:
    """Solve for the frames of the target loss, and write them to a ``.npy`` file, or for None keep them in memory."""
    networks.to_device()
    change = solve_correction(edited, recipe, networks)
    return store_frames(path, (len(change), *edited.frames.size), add_change(edited.frames, change))


def solve_correction(edited: EditedVideo, recipe: Recipe, networks: PhaseNetworks) -> Tensor:
    """Return the correction (T, 3, S, S), float16, that makes the direct edit consistent.

    Each window is solved separately at the flow's resolution. Overlapping windows are cross-faded.
    """
    size, count, is_style = networks.flow_size, len(edited.frames), edited.domain == "out"
    change = torch.zeros(count, 3, size, size, dtype=torch.float16)
    for window, fade in zip(edited.windows, window_weights(edited), strict=True):
        span = slice(window.frames.start, window.frames.stop)
        direct, source = (
            downscale_video(frames, span, size).to(networks.device) for frames in (edited.frames, edited.aligned)
        )
        anchor = window.anchor - span.start
        loss_weights = recipe.target_anchor, recipe.target_data
        masks = None if edited.masks is None else edited.masks.select(window.frames)
        video = consistent_video(direct, source, anchor, networks.measuring_flow, *loss_weights, masks, is_style)
        correction = (video - direct).cpu()
        if masks is not None:  # the frames in which a part is closed are alike enough to be averaged with each other
            correction *= masks.unoccluded(range(len(direct)), [anchor] * len(direct), size)
        change[span] += (fade.view(-1, 1, 1, 1) * correction).half()
    return change


def window_weights(edited: EditedVideo) -> list[Tensor]:
    """Return the weights (T,) of each window's frames, which cross-fade where windows overlap and add up to 1."""
    spans, total = [window.frames for window in edited.windows], torch.zeros(len(edited.frames))
    ramps = [torch.arange(1, len(span) + 1).minimum(torch.arange(len(span), 0, -1)) for span in spans]
    for span, ramp in zip(spans, ramps, strict=True):
        total[span] += ramp
    return [ramp / total[span] for span, ramp in zip(spans, ramps, strict=True)]


def downscale_video(frames: Frames, span: slice, size: int) -> Tensor:
    """Return a span of frames as (T, 3, S, S) images at the flow's resolution."""
    starts = range(span.start, span.stop, BATCH)
    return torch.cat([downscale(frames.images(slice(i, min(i + BATCH, span.stop))), size) for i in starts])


def add_change(frames: Frames, change: Tensor) -> Iterator[Tensor]:
    """Yield batches of frames plus ``change``, which is resized to their resolution."""
    for start in range(0, len(frames), BATCH):
        direct, batch_change = frames.images(slice(start, start + BATCH)), change[start : start + BATCH].float()
        yield direct + F.interpolate(batch_change, direct.shape[-2:], mode="bilinear", align_corners=False)


def flow_guide(direct: Tensor, source: Tensor, masks: PartMasks) -> Tensor:
    """Return the frames (T, 3, S, S) whose flow a style's target follows: the source's subject within the direct edit.

    A style's features wobble on the subject, which their own flow takes for motion. Around the subject, a style may
    add things that the source lacks, so the direct edit's flow is used there.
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
        masks: of the parts that open and close, whose motion is kept.
        is_style: with ``masks``, follow :func:`flow_guide`; an in-domain edit may move otherwise than the source.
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
