"""Solve for temporally consistent colours at low resolution, along the optical flow of the original.

Each reference frame gets the robust mean colours of its neighbours. These frames are then made consistent with each
other over long ranges, and their colours are propagated to the frames between them.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

import numpy as np
import torch
import torch.nn.functional as F
from kornia.filters import gaussian_blur2d
from torch import Tensor

from tempcons.base.frames import Frames
from tempcons.base.warp import Mode
from tempcons.consistency.along_flow import PairsAlongFlow, solve_consistent_video
from tempcons.networks.flow import DISFlow, FlowNetwork

REFERENCE_INTERVAL = 8  # frames
REFERENCE_GAPS = (1, 2, 4)  # distances, in reference frames, of the pairs that are compared
WINDOW, OVERLAP = 32, 8  # reference frames solved at once; how many of them the previous window has already solved
REFERENCE_DATA_WEIGHT, REFERENCE_STEPS = 0.05, 60
ROBUST_ITERATIONS, OUTLIER_SCALE = 3, 0.25  # of the robust mean; the scale is a difference of images in [-1, 1]
COLOUR_SIGMA_PX = 2.0  # detail finer than this is left as it is in the frame
CHUNK_FRAMES = 32
STEPS, DATA_WEIGHT = 5, 0.5
MIN_WEIGHT = 1e-3
PRIOR_WEIGHT = 0.02  # where the reference frames' weight is lower, a frame mostly keeps its own colours
FILL_PX = 16  # a pixel that no reference frame covers takes its correction from this far around

REFERENCE_FLOW, FLOW = DISFlow(upscale=1), DISFlow()


@dataclass(frozen=True)
class Guide:
    """The reference that separates flicker from real change: frames to estimate flow on, and the edit's overlays."""

    frames: Frames
    overlays: Frames

    def images(self, positions: Sequence[int] | slice) -> Tensor:
        """Return the channels of the frames and of the overlays as (B, 6, h, w) in [-1, 1]."""
        return torch.cat([self.frames.images(positions), self.overlays.images(positions)], 1)


def reference_colours(edited: Frames, guide: Guide, scenes: Sequence[range]) -> Iterator[Tensor]:
    """Yield the (1, 3, h, w) colours of each reference frame. They are solved in overlapping windows."""
    references = [(position, scene) for scene in scenes for position in scene[::REFERENCE_INTERVAL]]
    means: list[Tensor] = []
    known: Tensor | None = None
    for start in range(0, len(references), WINDOW - OVERLAP):
        window = references[start : start + WINDOW]
        means = means[WINDOW - OVERLAP :]
        means += [robust_mean_colours(edited, guide, *reference) for reference in window[len(means) :]]
        pairs = [(i, i + gap) for i in range(len(window)) for gap in REFERENCE_GAPS if i + gap < len(window)]
        same_scene = [(i, j) for i, j in pairs if window[i][1] == window[j][1]]
        colours = torch.cat(means)
        if same_scene:
            images = guide.images([position for position, _ in window])
            reference_pairs = flow_pairs(images, same_scene, REFERENCE_FLOW, "bilinear")
            colours = solve_consistent_video(
                colours, reference_pairs, REFERENCE_STEPS, REFERENCE_DATA_WEIGHT, known=known
            )
        yield from colours[0 if known is None else len(known) :].split(1)
        known = colours[WINDOW - OVERLAP :]
        if start + WINDOW >= len(references):
            return


def flow_pairs(
    images: Tensor,
    pairs: Sequence[tuple[int, int]],
    flow: FlowNetwork,
    mode: Mode = "bicubic",
    pair_weights: Sequence[float] | None = None,
) -> PairsAlongFlow:
    """Link pairs of a guide's images (T, 6, h, w) by optical flow."""
    # Differences are averaged over all six channels. The factor turns that into the sum for frames and overlays.
    return PairsAlongFlow(images[:, :3], 2**0.5 * images, pairs, flow, mode, pair_weights)


def robust_mean_colours(edited: Frames, guide: Guide, reference: int, scene: range) -> Tensor:
    """Return the robust mean (1, 3, h, w) of a reference frame and its neighbours, warped onto it."""
    nearby = range(
        max(scene.start, reference - REFERENCE_INTERVAL + 1), min(scene.stop, reference + REFERENCE_INTERVAL)
    )
    others = [position for position in nearby if position != reference]
    image = edited.images([reference])
    if not others:
        return image
    pairs = flow_pairs(guide.images([reference, *others]), [(0, i) for i in range(1, len(others) + 1)], REFERENCE_FLOW)
    warped = torch.cat([image, pairs.to_first(edited.images(others))])
    visibility = torch.cat([torch.ones_like(image[:, :1]), pairs.weight_first.square()])
    estimate = weighted_median(warped, visibility)
    for _ in range(ROBUST_ITERATIONS):
        weight = visibility * (inlier_weights(warped, estimate) + MIN_WEIGHT)
        estimate = (weight * warped).sum(0, keepdim=True) / weight.sum(0, keepdim=True)
    return estimate


def weighted_median(frames: Tensor, weights: Tensor) -> Tensor:
    """Return the per-pixel weighted median (1, 3, h, w) of frames (T, 3, h, w) with weights (T, 1, h, w)."""
    values, order = frames.sort(0)
    below = weights.expand_as(frames).gather(0, order).cumsum(0)
    return values.gather(0, (below < below[-1:] / 2).sum(0, keepdim=True))


def inlier_weights(frames: Tensor, expected: Tensor) -> Tensor:
    """Return robust weights (T, 1, h, w) in [0, 1], which are low where a frame differs much from ``expected``."""
    difference = blur((frames - expected).square().mean(1, keepdim=True), COLOUR_SIGMA_PX)
    return torch.exp(-(difference / OUTLIER_SCALE**2).square())


def blur(images: Tensor, sigma: float) -> Tensor:
    """Apply a Gaussian blur with a standard deviation in pixels."""
    size = 2 * round(3 * sigma) + 1
    return gaussian_blur2d(images, (size, size), (sigma, sigma))


def wide_blur(images: Tensor) -> Tensor:
    """Average images (T, C, h, w) over about ``FILL_PX`` around each pixel."""
    coarse = F.avg_pool2d(F.avg_pool2d(images, FILL_PX, ceil_mode=True), 3, 1, 1, count_include_pad=False)
    return F.interpolate(coarse, images.shape[-2:], mode="bilinear")


def colour_corrections(
    edited: Frames, guide: Guide, scenes: Sequence[range], references: np.ndarray
) -> Iterator[np.ndarray]:
    """Yield (B, h, w, 4) float16 chunks: the correction towards ``reference frames`` (K, 3, h, w), and a confidence."""
    first = 0
    for scene in scenes:
        for start in range(scene.start, scene.stop, CHUNK_FRAMES):
            stop = min(start + CHUNK_FRAMES, scene.stop)
            # Each solver step reaches one frame further, so more distant frames have no influence.
            chunk = range(max(scene.start, start - STEPS), min(scene.stop, stop + STEPS))
            corrections = _chunk_corrections(
                edited, guide, chunk, scene, references[first : first + len(scene[::REFERENCE_INTERVAL])]
            )
            yield corrections[start - chunk.start : stop - chunk.start].permute(0, 2, 3, 1).half().numpy()
        first += len(scene[::REFERENCE_INTERVAL])


def _chunk_corrections(edited: Frames, guide: Guide, chunk: range, scene: range, references: np.ndarray) -> Tensor:
    """Return the correction and confidence (T, 4, h, w) for a chunk of a scene."""
    direct, images = edited.images(slice(chunk.start, chunk.stop)), guide.images(slice(chunk.start, chunk.stop))
    expected, weight = _propagate_references(images, guide, chunk, scene, references)
    change = expected - weight * direct
    fill = wide_blur(change) / (wide_blur(weight) + PRIOR_WEIGHT)
    smooth = (blur(change, COLOUR_SIGMA_PX) + PRIOR_WEIGHT * fill) / (blur(weight, COLOUR_SIGMA_PX) + PRIOR_WEIGHT)
    video = direct + smooth
    expected = (expected + PRIOR_WEIGHT * video) / (weight + PRIOR_WEIGHT)
    confidence = inlier_weights(video, expected)
    video = confidence * video + (1 - confidence) * expected
    if len(chunk) > 1:
        neighbours = flow_pairs(images, [(i, i + 1) for i in range(len(chunk) - 1)], FLOW)
        video = solve_consistent_video(video, neighbours, STEPS, DATA_WEIGHT)
    return torch.cat([video - direct, confidence], 1)


def _propagate_references(
    images: Tensor, guide: Guide, chunk: range, scene: range, references: np.ndarray
) -> tuple[Tensor, Tensor]:
    """Warp the previous and next reference frame onto each frame; return their weighted sum and the total weight."""
    positions = scene[::REFERENCE_INTERVAL]
    first = (chunk.start - scene.start) // REFERENCE_INTERVAL
    last = min((chunk[-1] - scene.start) // REFERENCE_INTERVAL + 1, len(positions) - 1)
    used = range(first, last + 1)
    pairs, pair_weights = [], []
    for i, position in enumerate(chunk):
        for j, reference in enumerate(used):
            if (distance := abs(positions[reference] - position)) < REFERENCE_INTERVAL:
                pairs.append((i, len(chunk) + j))
                pair_weights.append(1 - distance / REFERENCE_INTERVAL)
    all_images = torch.cat([images, guide.images([positions[reference] for reference in used])])
    links = flow_pairs(all_images, pairs, REFERENCE_FLOW, pair_weights=pair_weights)
    colours = torch.from_numpy(np.array(references[first : last + 1], np.float32))
    video = torch.cat([torch.zeros_like(images[:, :3]), colours])
    return links.others(video)[: len(chunk)], links.weights(len(all_images))[: len(chunk)]
