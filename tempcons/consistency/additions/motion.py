"""The motion step: one warp that makes the phases' frames move as their source does. Not in the paper.

An inversion misses some of the motion, and the phases damp it further. Frames that are warped by flows r_t move as the
source does if

    r_t+1 - r_t = their own flow to the next frame - the source's.

The errors of the flows would add up, so r_t is also pulled towards 0. The warp therefore restores quick motion, and
fades over time. The pull is stronger wherever the warp would bend the picture.

For an in-domain edit, the warp is much smoother around the eyes, so that the rims of glasses don't follow a blink. A
user's own generator has no masks of the eyes or the person, so with ``domain=in`` its warp is that smooth everywhere.
"""

from functools import partial
from pathlib import Path

import cv2
import numpy as np
import torch
from scipy.linalg import solveh_banded
from torch import Tensor

from tempcons.base.arrays import fast_blur, pixel_grid
from tempcons.base.frames import Frames, store_frames
from tempcons.base.resample import warp_images
from tempcons.base.runtime.progress import track
from tempcons.base.runtime.streams import opencv_in_one_thread
from tempcons.base.runtime.threads import in_threads
from tempcons.consistency.additions.excess_flow import excess_flow, texture
from tempcons.consistency.edited_video import EditedVideo
from tempcons.consistency.solver.pixels import mixed, weighted

SIZE = 256  # the largest side in px at which flow is estimated
GRID = 64  # the side at which it is stored; blurs and margins are in px of this grid
FLOW_SIGMA = 0.5  # the flow's blur; a less smooth warp puts kinks into lids and irises
# An in-domain edit may add something that doesn't move with the skin, such as the rims of glasses. Where it may be, the
# flow gets this blur instead.
RIGID_SIGMA = 4.0
PART_SIGMA = 1.5  # softens the masks of eyes and mouth
BORDER_PX = 3  # the warp fades out towards the border, as nothing lies beyond it
# The time in which a correction fades. With less, a slow motion of the head is lost. With more, errors add up.
FADE_S = 0.5
PART_FADE_S = 0.075  # a lasting correction of eyes or mouth would change the expression
MAX_STRAIN = 0.22  # see :func:`strain`
MAX_PART_STRAIN = 0.35  # with less, speech is weaker
MAX_SHIFT = 0.02  # as a fraction of the side
BOUND_ROUNDS = 12  # enough to meet these bounds within a few percent
BOUND_REACH_PX = 3  # the pull grows this far around a place that exceeds them, or its own edge would strain the warp


def fit_motion(frames: Frames, video: EditedVideo) -> Tensor:
    """Return the flows that make square frames move as their source does.

    Args:
        video: gives the source, its scenes and frame rate, the domain and the masks.

    Returns:
        (T, 2, GRID, GRID) float16, x first, in fractions of the side.
    """
    # A long clip's arrays are large, so they have half precision.
    steps = np.zeros((len(frames), GRID, GRID, 2), np.float16)
    flows = np.zeros_like(steps)
    indices = [index for scene in video.scenes for index in scene[:-1]]
    with opencv_in_one_thread():  # the flow would otherwise depend on the number of threads
        estimates = in_threads(partial(_step, frames, video), indices)
        for index, step in zip(indices, track(estimates, "fitting the motion", len(indices)), strict=True):
            steps[index] = step
        for scene in video.scenes:
            if len(scene) > 1:
                span = slice(scene.start, scene.stop)
                parts = [_soft_parts(video, index).astype(np.float16) for index in scene]
                _integrate_within_bounds(steps[span][:-1], parts, video.fps, flows[span])
    return torch.from_numpy(flows).permute(0, 3, 1, 2).contiguous()


def move_frames(frames: Frames, flows: Tensor, path: Path | None, device: torch.device) -> Frames:
    """Warp frames by their flows (T, 2, G, G) on a device, into a ``.npy`` file, or for None in memory."""
    images = (warp_images(frames.images([t]).to(device), flows[[t]].to(device)) for t in range(len(frames)))
    return store_frames(path, (len(frames), *frames.size), images)


def strain(flow: np.ndarray) -> np.ndarray:
    """Return the Frobenius norm (G, G) of a flow's Jacobian, given the flow (G, G, 2) in fractions of the side.

    A stretch by 10 % has a strain of 0.1. The border, where every warp fades out, gets 0.
    """
    down, right = np.gradient(len(flow) * flow, axis=(0, 1))
    norm = np.sqrt((down**2 + right**2).sum(2))
    margin = BORDER_PX + 1
    return np.pad(norm[margin:-margin, margin:-margin], margin)


def _step(frames: Frames, video: EditedVideo, index: int) -> np.ndarray:
    """Return r_t+1 - r_t (GRID, GRID, 2) for the frame at an index, in fractions of the side."""
    assert video.aligned is not None
    side = min(SIZE, frames.size[0])
    pair = [texture(frames.take(i), side) for i in (index, index + 1)]
    source_pair = [texture(video.aligned.take(i), side) for i in (index, index + 1)]
    subject = np.ones((GRID, GRID), np.float32)
    movable = np.zeros_like(subject)
    if video.masks is not None:
        subject = video.masks.subject([index], GRID)[0, 0].numpy()
        movable = _softened(video.masks.movable([index], GRID), video, index)
    excess = excess_flow(pair, source_pair, subject, movable)
    positions = pixel_grid((GRID, GRID))
    from_border = np.minimum(positions, GRID - 1 - positions)
    return np.minimum(from_border / BORDER_PX, 1) * _smoothed(excess, video, index) / side


def _soft_parts(video: EditedVideo, index: int) -> np.ndarray:
    """Return (GRID, GRID), which is 1 at a frame's parts that open and close."""
    if video.masks is None:
        return np.zeros((GRID, GRID), np.float32)
    return _softened(video.masks.parts([index], GRID), video, index)


def _softened(mask: Tensor, video: EditedVideo, index: int) -> np.ndarray:
    """Blur a frame's mask (1, 1, GRID, GRID) of parts. Those behind glasses are left out, as they would bend a rim."""
    if video.domain == "in" and video.masks is not None:
        mask = mask * (1 - video.masks.rigid([index], GRID))
    return fast_blur(mask[0, 0].numpy(), PART_SIGMA)


def _smoothed(flow: np.ndarray, video: EditedVideo, index: int) -> np.ndarray:
    """Blur a frame's flow (GRID, GRID, 2), strongly where an in-domain edit may have added something rigid."""
    if video.domain == "out":
        return fast_blur(flow, FLOW_SIGMA)
    if video.masks is None:
        return fast_blur(flow, RIGID_SIGMA)
    rigid = video.masks.rigid([index], GRID)[0, 0].numpy()
    still = 1.001 - video.masks.parts([index], GRID)[0, 0].numpy()  # the motion of lids must not spread to a rim
    total = fast_blur(weighted(flow, still), RIGID_SIGMA)
    stiff = weighted(total, 1 / fast_blur(still, RIGID_SIGMA))
    return mixed(fast_blur(flow, FLOW_SIGMA), stiff, rigid)


def _integrate_within_bounds(steps: np.ndarray, parts: list[np.ndarray], fps: float, flows: np.ndarray) -> None:
    """Fill a scene's ``flows`` (T, GRID, GRID, 2), and raise the pull wherever they strain or shift too much.

    Unlike scaling the warp down, this gives up the slow drift first, and keeps the quick corrections.
    """
    pulls = np.empty(flows.shape[:3], np.float32)
    for pull, part in zip(pulls, parts, strict=True):
        fade_s = FADE_S * (PART_FADE_S / FADE_S) ** part.astype(np.float32)
        pull[:] = (fade_s * fps) ** -2
    for _ in range(BOUND_ROUNDS):
        _integrate(steps, pulls, flows)
        for pull, flow, part in zip(pulls, flows, parts, strict=True):
            pull *= _overshoot(flow.astype(np.float32), part)


def _overshoot(flow: np.ndarray, parts: np.ndarray) -> np.ndarray:
    """Return the factor (GRID, GRID) by which a flow exceeds its bounds around each place; 1 where it doesn't."""
    max_strain = np.interp(parts, (0, 0.5), (MAX_STRAIN, MAX_PART_STRAIN))
    shift = np.hypot(flow[..., 0], flow[..., 1])
    ratio = np.maximum(strain(flow) / max_strain, shift / MAX_SHIFT)
    reach = np.ones((2 * BOUND_REACH_PX + 1,) * 2, np.uint8)
    worst_nearby = cv2.dilate(np.maximum(ratio, 1, dtype=np.float32), reach)
    return np.exp(fast_blur(np.log(worst_nearby), BOUND_REACH_PX / 1.5))


def _integrate(steps: np.ndarray, pulls: np.ndarray, flows: np.ndarray) -> None:
    """Fill ``flows`` (T, GRID, GRID, 2) with the r that minimises |r_t+1 - r_t - steps_t|^2 + pulls_t |r_t|^2."""
    # Each place has a tridiagonal system over time. Those of one row are joined; all at once would need much memory.
    coupling = np.full((GRID, len(flows)), -1.0)
    coupling[:, 0] = 0
    neighbours = np.full(len(flows), 2.0)
    neighbours[[0, -1]] = 1
    for row in range(GRID):
        bands = np.stack([coupling, neighbours + pulls[:, row].T])
        right_side = -np.diff(steps[:, row].swapaxes(0, 1).astype(np.float64), axis=1, prepend=0, append=0)
        solved = solveh_banded(bands.reshape(2, -1), right_side.reshape(-1, 2))
        flows[:, row] = solved.reshape(GRID, -1, 2).swapaxes(0, 1)
