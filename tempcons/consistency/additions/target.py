"""The solved target of ``recipe=tempcons``: the direct edit without its flicker. Not in the paper.

It is for frames with their own detail, for reference frames, spatial codes, and videos without a source. It is
computed once, in pixels. The phases then train the generator to render it, which keeps the result within the range of
the generator. ``target_solver`` chooses between two solvers, because neither works well for all generators:

- ``registered_mean`` gives each frame the mean colours of the frames around it. It suits the default family, whose
  frames differ only in detail. It removes a faint change of light too, and smears a background that moves quickly.
- ``steady`` is the solver of ``tempcons steady``. It suits generators whose textures change from frame to frame, which
  a mean would average away.
"""

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import cv2
import numpy as np

from tempcons.base.arrays import fast_blur, luma
from tempcons.base.frames import Frames, store_frames
from tempcons.base.runtime.progress import track
from tempcons.consistency.additions.registered_mean import RegisteredMean
from tempcons.consistency.edited_video import EditedVideo
from tempcons.consistency.settings import Recipe
from tempcons.consistency.solver.pixels import finest_detail
from tempcons.consistency.solver.solve import steady_frames
from tempcons.consistency.solver.survey import survey_scene
from tempcons.consistency.solver.videos import LazyFrames, Videos

# Without a source, the steady solver gets the registered mean instead. This is the target_data of that mean. With less,
# it loses the motion that the flow misses.
GUIDE_DATA_WEIGHT = 0.7
FRAMES_PER_ANCHOR_WEIGHT = 4  # in the mean, the anchor counts this times target_anchor as much as the frame itself
REACH_PER_ANCHOR_WEIGHT = 2  # the steady solver averages this times target_anchor reference frames on either side
CONTRAST_SIGMA_PX = 6.0  # the area over which sharpness is measured
# The fraction of the lost sharpness that is restored, for each solver. The mean gets less than 1, because it leaves the
# flicker in the finest detail, which is amplified too.
RESTORED = {"steady": 1.0, "registered_mean": 0.85}
MAX_GAIN = 3.0  # the finest detail is added at most this many times; detail that needs more is mostly noise
FLAT = 0.5  # the mean square of the Laplacian that rounding to 8 bits gives a flat area


def target_frames(edited: EditedVideo, recipe: Recipe, path: Path | None = None) -> Frames:
    """Solve for the frames of the target loss, and write them to a ``.npy`` file, or for None keep them in memory."""
    solver = steadied if recipe.target_solver == "steady" else averaged
    solved = track(solver(edited, recipe), "solving the target", len(edited.frames))
    pairs = zip(solved, edited.frames.stream(), strict=True)
    share = RESTORED[recipe.target_solver]
    sharp = (with_contrast(frame, direct, share)[None] for frame, direct in pairs)
    return store_frames(path, (len(edited.frames), *edited.frames.size), sharp)


def with_contrast(frame: np.ndarray, direct: np.ndarray, share: float) -> np.ndarray:
    """Restore a fraction of the local sharpness that a solved frame (H, W, 3) has lost. Returns uint8.

    Both solvers resample and average frames, which blurs them. The phases would learn that blur, since it also lowers
    the warping error. Only the contrast is taken from the direct edit, because its detail flickers.
    """
    pixels = frame.astype(np.float32)
    grey = luma(pixels)
    detail = finest_detail(grey)
    own = cv2.Laplacian(grey, -1)
    added = cv2.Laplacian(detail, -1)
    wanted = cv2.Laplacian(luma(direct.astype(np.float32)), -1)
    # The local mean of (own + gain * added)^2 should grow by a share of what is lost. That is quadratic in the gain.
    a = fast_blur(added**2 + FLAT, CONTRAST_SIGMA_PX)
    b = fast_blur(own * added, CONTRAST_SIGMA_PX)
    lost = fast_blur(wanted**2 - own**2, CONTRAST_SIGMA_PX)
    gain = ((np.sqrt(b**2 + a * share * lost.clip(0)) - np.abs(b)) / a).clip(0, MAX_GAIN)
    return (pixels + (gain * detail)[..., None]).round().clip(0, 255).astype(np.uint8)


def averaged(edited: EditedVideo, recipe: Recipe) -> Iterator[np.ndarray]:
    """Yield the frames (H, W, 3), from about 0 to 255, of the direct edit's registered mean."""
    return iter(RegisteredMean(edited, FRAMES_PER_ANCHOR_WEIGHT * recipe.target_anchor, recipe.target_data))


def steadied(edited: EditedVideo, recipe: Recipe) -> Iterator[np.ndarray]:
    """Yield the frames (H, W, 3), from 0 to 255, that the solver of ``tempcons steady`` makes of the direct edit.

    That solver tells motion from flicker by the source. Without one, the registered mean takes its place: it is steady,
    and has the edit's motion.
    """
    count = len(edited.frames)
    source = edited.aligned
    if source is None:
        guide = averaged(edited, replace(recipe, target_data=GUIDE_DATA_WEIGHT))
        source = Frames(np.stack([frame.round().clip(0, 255).astype(np.uint8) for frame in guide]))
    videos = Videos.of(LazyFrames(count, edited.frames.take), LazyFrames(count, source.take))
    surveys = [survey_scene(videos, scene) for scene in edited.scenes]
    strength = 1 / (1 + recipe.target_data)
    reach = round(REACH_PER_ANCHOR_WEIGHT * recipe.target_anchor)
    return steady_frames(videos, surveys, strength, reach=reach)
