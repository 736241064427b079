"""The target video of ``recipe=tempcons``: the direct edit without its flicker. Not in the paper.

The target is computed once, in pixels. The phases then train the generator to render it, which keeps the result within
the range of the generator. ``target_solver`` chooses between two solvers; docs/method.md compares them.
"""

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.base.frames import Frames, store_frames, to_frames
from tempcons.base.runtime.progress import track
from tempcons.base.warp import downscale
from tempcons.consistency.along_flow import consistent_video
from tempcons.consistency.edited_video import EditedVideo
from tempcons.consistency.settings import Recipe
from tempcons.consistency.solver.arrays import blur, luma
from tempcons.consistency.solver.solve import steady_frames
from tempcons.consistency.solver.survey import survey_scene
from tempcons.consistency.solver.videos import LazyFrames, Videos
from tempcons.networks.phase_networks import PhaseNetworks

BATCH = 8
# The least-squares solver keeps a change that the source shows too. Without a source, the direct edit takes its
# place, with its contrast divided by this number. A change must then be this many times as large to be kept.
FLICKER_TOLERANCE = 2
# Without a source, the steady solver gets a least-squares solution instead. This is the target_data of that solution.
# With less, it loses the motion that the flow misses.
GUIDE_DATA_WEIGHT = 0.7
REACH_PER_ANCHOR_WEIGHT = 2  # the steady solver averages this times target_anchor reference frames on either side
DETAIL_SIGMA_PX, CONTRAST_SIGMA_PX = 1.0, 6.0  # what counts as fine detail, and over what area its contrast is measured
# The fraction of the lost contrast that is restored, for each solver. Least squares gets less than 1, because it leaves
# the flicker in the finest detail. Restoring all contrast would amplify that flicker, and over-sharpen the result.
RESTORED = {"steady": 1.0, "least_squares": 0.6}
MAX_GAIN = 2.0  # the largest factor on the detail; detail that has lost more contrast is mostly noise
FLAT = 0.05  # the mean square of the detail that rounding to 8 bits gives a flat area


def target_frames(edited: EditedVideo, recipe: Recipe, networks: PhaseNetworks, path: Path | None = None) -> Frames:
    """Solve for the frames of the target loss, and write them to a ``.npy`` file, or for None keep them in memory."""
    solved = (steadied if recipe.target_solver == "steady" else least_squares)(edited, recipe, networks)
    pairs, share = zip(solved, edited.frames.stream(), strict=True), RESTORED[recipe.target_solver]
    sharp = (with_contrast(frame, direct, share)[None] for frame, direct in pairs)
    return store_frames(path, (len(edited.frames), *edited.frames.size), sharp)


def with_contrast(frame: np.ndarray, direct: np.ndarray, share: float) -> np.ndarray:
    """Restore a fraction of the local contrast that a solved frame (H, W, 3) has lost in its detail. Returns uint8.

    Both solvers resample and average frames, which blurs them. The phases would learn that blur, since it also lowers
    the warping error. Only the contrast is taken from the direct edit, because its detail flickers.
    """
    pixels = frame.astype(np.float32)
    detail, wanted = (grey - blur(grey, DETAIL_SIGMA_PX) for grey in (luma(pixels), luma(direct.astype(np.float32))))
    ratio = (blur(wanted**2, CONTRAST_SIGMA_PX) + FLAT) / (blur(detail**2, CONTRAST_SIGMA_PX) + FLAT)
    added = share * (np.sqrt(ratio).clip(1, MAX_GAIN) - 1) * detail
    return (pixels + added[..., None]).round().clip(0, 255).astype(np.uint8)


def steadied(edited: EditedVideo, recipe: Recipe, networks: PhaseNetworks) -> Iterator[np.ndarray]:
    """Yield the frames (H, W, 3), from 0 to 255, that the solver of ``tempcons steady`` makes of the direct edit.

    That solver tells motion from flicker by the source. Without one, the least-squares solution takes its place: it is
    blurred, but it is steady and has the edit's motion.
    """
    count, source = len(edited.frames), edited.aligned
    if source is None:
        source = Frames(np.stack(list(least_squares(edited, replace(recipe, target_data=GUIDE_DATA_WEIGHT), networks))))
    videos = Videos.of(LazyFrames(count, edited.frames.take), LazyFrames(count, source.take))
    surveys = [survey_scene(videos, scene) for scene in edited.scenes]
    strength, reach = 1 / (1 + recipe.target_data), round(REACH_PER_ANCHOR_WEIGHT * recipe.target_anchor)
    yield from track(steady_frames(videos, surveys, strength, reach=reach), "solving the target", count)


def least_squares(edited: EditedVideo, recipe: Recipe, networks: PhaseNetworks) -> Iterator[np.ndarray]:
    """Yield the frames (H, W, 3) uint8 that are closest to the direct edit and consistent along its flow."""
    networks.to_device()
    for batch in add_change(edited.frames, solve_correction(edited, recipe, networks)):
        yield from to_frames(batch)


def solve_correction(edited: EditedVideo, recipe: Recipe, networks: PhaseNetworks) -> Tensor:
    """Return the correction (T, 3, S, S), float16, that the least-squares solver finds for the direct edit.

    Each window is solved separately at the flow's resolution. Overlapping windows are cross-faded.
    """
    size, count, is_style = networks.flow_size, len(edited.frames), edited.domain == "out"
    change = torch.zeros(count, 3, size, size, dtype=torch.float16)
    for window, fade in zip(edited.windows, window_weights(edited), strict=True):
        span = slice(window.frames.start, window.frames.stop)
        direct = downscale_video(edited.frames, span, size).to(networks.device)
        source = direct / FLICKER_TOLERANCE if edited.aligned is None else downscale_video(edited.aligned, span, size)
        anchor = window.anchor - span.start
        flow, loss_weights = networks.measuring_flow, (recipe.target_anchor, recipe.target_data)
        masks = None if edited.masks is None else edited.masks.select(window.frames)
        video = consistent_video(direct, source.to(direct), anchor, flow, *loss_weights, masks, is_style)
        correction = (video - direct).cpu()
        if masks is not None:  # frames with closed eyes or lips are similar enough to be averaged with each other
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
