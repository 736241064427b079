"""The motion step: one warp that makes the phases' frames move as their source does. Not in the paper.

An inversion misses some of the motion, and the phases damp it further. Frames that are warped by flows r_t move as the
source does if

    r_t+1 - r_t = their own flow to the next frame - the source's.

Each flow is between two frames of one video, so a drawing is never matched to a photograph. The errors of the flows
would add up, so r_t is also pulled towards 0. The warp therefore restores quick motion, and fades over time.
"""

from collections.abc import Sequence
from pathlib import Path

import numpy as np
import torch
from scipy.linalg import solveh_banded
from torch import Tensor

from tempcons.base.arrays import coarse_flow, fast_blur, fine_flow, luma, pixel_grid, resized, warp
from tempcons.base.frames import Frames, store_frames
from tempcons.base.resample import warp_images
from tempcons.base.runtime.progress import track
from tempcons.base.runtime.streams import opencv_in_one_thread
from tempcons.base.runtime.threads import in_threads
from tempcons.consistency.edited_video import EditedVideo

SIZE, GRID = 256, 64  # the largest side in px at which flow is estimated, and the one at which it is stored
FLOW_SIGMA = 0.5  # the flow's blur, in px at GRID; a less smooth warp puts kinks into lids and irises
# An in-domain edit may add something that doesn't move with the skin, such as the rims of glasses. Where it may be, the
# flow gets this blur instead.
RIGID_SIGMA = 4.0
BORDER_PX = 3  # the warp fades out over this many px at GRID towards the border, as nothing lies beyond it
# The weight of r_t^2. A correction fades within about 16 frames. With more, a slow motion of the head is lost, and with
# less, the flows' errors add up until they bend the face.
PULL = 0.004
# The largest root mean square of a frame's warp, as a fraction of the side. In a fast turn of the head, the flows
# differ by far more than a wobble, and a warp that made up for all of it would bend the face.
MAX_WARP = 0.01
BOUND_ROUNDS = 30  # enough to meet that bound within a few percent
ROUNDS = 2  # the flow underestimates a difference, so the frames are measured again with the warp so far


def fit_motion(frames: Frames, video: EditedVideo) -> Tensor:
    """Return the flows that make square frames move as their source does.

    Args:
        video: gives the source, its scenes, the domain and the masks.

    Returns:
        (T, 2, GRID, GRID) float16, x first, in fractions of the side.
    """
    source, side = video.aligned, min(SIZE, frames.size[0])
    assert source is not None
    positions = pixel_grid((GRID, GRID))
    inside = (np.minimum(positions, GRID - 1 - positions) / BORDER_PX).clip(max=1)
    flows = np.zeros((len(frames), GRID, GRID, 2), np.float32)

    def grey(of: Frames, index: int) -> np.ndarray:
        return resized(luma(of.take(index)), (side, side))

    def step_at(index: int) -> np.ndarray:
        pair = index, index + 1
        moved = [warp(grey(frames, i), side * resized(flows[i], (side, side)), sharp=True) for i in pair]
        excess = resized(_excess_flow(moved, [grey(source, i) for i in pair]), (GRID, GRID)) / side
        return flows[index + 1] - flows[index] + inside * _smoothed(excess, video, index)

    indices = [index for scene in video.scenes for index in scene[:-1]]
    for _ in range(ROUNDS):
        steps = np.zeros_like(flows)
        with opencv_in_one_thread():  # the flow would otherwise depend on the number of threads
            estimates = track(in_threads(step_at, indices), "fitting the motion", len(indices))
            for index, step in zip(indices, estimates, strict=True):
                steps[index] = step
        for scene in (scene for scene in video.scenes if len(scene) > 1):
            _integrate(steps[scene.start : scene.stop - 1], flows[scene.start : scene.stop])
        del steps
    return torch.from_numpy(flows).half().permute(0, 3, 1, 2).contiguous()


def move_frames(frames: Frames, flows: Tensor, path: Path | None, device: torch.device) -> Frames:
    """Warp frames by their flows (T, 2, G, G) on a device, into a ``.npy`` file, or for None in memory."""
    images = (warp_images(frames.images([t]).to(device), flows[[t]].to(device)) for t in range(len(frames)))
    return store_frames(path, (len(frames), *frames.size), images)


def _excess_flow(pair: Sequence[np.ndarray], source_pair: Sequence[np.ndarray]) -> np.ndarray:
    """Return the flow (S, S, 2) between two grey frames, minus the flow between their sources.

    It is the mean of two estimates, whose errors are unrelated. The fine one follows lips and lids, but also mistakes a
    changing texture for motion. The coarse one does neither.
    """
    (a, b), (source_a, source_b) = pair, source_pair
    coarse = coarse_flow(source_a, source_b)
    fine = fine_flow(source_a, source_b, coarse)
    return (coarse_flow(a, b) - coarse + fine_flow(a, b, fine) - fine) / 2


def _smoothed(flow: np.ndarray, video: EditedVideo, index: int) -> np.ndarray:
    """Blur a flow (GRID, GRID, 2) from a frame to the next, and remove it where something covers the subject."""
    masks, smooth = video.masks, fast_blur(flow, FLOW_SIGMA)
    if masks is None:
        return smooth if video.domain == "out" else fast_blur(flow, RIGID_SIGMA)
    free, rigid, still = (
        mask[0, 0, ..., None].numpy()
        for mask in (masks.uncovered([index], GRID), masks.rigid([index], GRID), 1 - masks.parts([index], GRID))
    )
    if video.domain == "in":  # the motion of lids must not spread to a rim
        still = (still + 1e-3).repeat(2, axis=2)
        smooth += rigid * (fast_blur(still * flow, RIGID_SIGMA) / fast_blur(still, RIGID_SIGMA) - smooth)
    return free * smooth


def _integrate(steps: np.ndarray, flows: np.ndarray) -> None:
    """Fill ``flows`` (T, GRID, GRID, 2) with the r that minimises |r_t+1 - r_t - steps_t|^2 + pull_t |r_t|^2.

    The pull is stronger in the frames whose warp would exceed ``MAX_WARP``. Unlike scaling the warp down, this gives up
    the slow drift first, and keeps the quick corrections.
    """
    pull = np.full(len(flows), PULL)
    for _ in range(BOUND_ROUNDS):
        bands = np.stack([-np.ones(len(flows)), 2 + pull])
        bands[1, [0, -1]] -= 1
        for row in range(GRID):  # all rows at once would need several copies of the flows
            right_side = -np.diff(steps[:, row].reshape(len(steps), -1), axis=0, prepend=0, append=0)
            flows[:, row] = solveh_banded(bands, right_side).reshape(len(flows), GRID, 2)
        lengths = np.sqrt(np.einsum("tyxc,tyxc->t", flows, flows)) / GRID
        if lengths.max() <= MAX_WARP and pull.max() == PULL:
            break
        pull = (pull * lengths / MAX_WARP).clip(min=PULL)
