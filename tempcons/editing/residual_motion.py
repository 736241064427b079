"""Give the direct edit the motion that its codes miss, which would show as wobble against the source.

The inversion follows about two thirds of a face's motion, and a style's features lag further. Frames that are warped by
flows r_t move as the source does if

    r_t+1 - r_t = their own flow to the next frame - the source's.

Each flow is between two frames of one video, so a drawing is never matched to a photograph. The errors of the flows
would add up, so r_t is also pulled towards 0. The generator keeps the warp (:mod:`tempcons.networks.residual_motion`).

The warp covers the whole crop, except for hands before the face. It restores quick motion, and fades in eight frames.
The fields' weights need a row of the codes that the generator doesn't read, which only the default family has.
"""

import copy
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TypeVar

import numpy as np
import torch
from scipy.linalg import solveh_banded
from torch import Tensor

from tempcons.base.arrays import coarse_flow, fast_blur, fine_flow, luma, pixel_grid, resized
from tempcons.base.cache import Cache
from tempcons.base.frames import Frames, evenly_spaced, write_frames
from tempcons.base.runtime.progress import track
from tempcons.base.runtime.streams import opencv_in_one_thread
from tempcons.base.runtime.threads import in_threads
from tempcons.consistency.edited_video import Rendering
from tempcons.faces.aligned import Aligned
from tempcons.faces.edited_crops import EditedCrops
from tempcons.networks.generator import FaceGenerator, require_stylegan
from tempcons.networks.image_generator import ImageGenerator
from tempcons.networks.residual_motion import warp_images
from tempcons.networks.weights.assets import load_state, save_state

SIZE, GRID = 256, 64  # the largest side in px at which flow is estimated, and the one at which it is stored
FLOW_SIGMA = 0.5  # the flow's blur, in px at GRID; a less smooth warp puts kinks into lids and irises
BORDER_PX = 3  # the warp fades out over this many px at GRID towards the border, as nothing lies beyond it
PULL = 0.015  # weight of r_t^2; a correction fades within about eight frames
# The largest root mean square of a frame's warp, in hundredths of the side. In a fast turn of the head, the flows
# differ by far more than a wobble, and a warp that made up for all of it would bend the face.
MAX_WARP = 1.0
BOUND_ROUNDS = 30  # enough to meet that bound within a few percent
# The direct edit's fields must also describe the source's motion, but only roughly. That motion is several times as
# large as the corrections, so at its full weight it would take most of a long clip's fields.
SOURCE_WEIGHT = 0.2
MAX_PCA_FRAMES = 300
FIELD_SCALE = GRID / 100  # a weight of 1 moves the pixels by about a hundredth of the side
MOTION_FILE = "motion.safetensors"

AnyRendering = TypeVar("AnyRendering", bound=Rendering)


def free_entries(generator: ImageGenerator) -> int:
    """Return how many entries of a code's last row drive neither noise maps nor flow fields."""
    if not isinstance(generator, FaceGenerator) or not generator.spare_row:
        return 0
    fields = 0 if generator.motion is None else len(generator.motion)
    return generator.style_dim - fields - max(len(maps) - 1 for maps in generator.const_noises())


@dataclass(frozen=True)
class SourceMotion:
    """Makes renderings of consecutive frames move as their source does."""

    source: Aligned
    mask: np.ndarray  # (T, GRID, GRID) in [0, 1], where the renderings follow the source
    components: int  # flow fields to add, if the codes have room for as many
    cache: Cache

    def for_direct_edit(self, edited: EditedCrops) -> EditedCrops:
        """Return the direct edit with the source's motion.

        An in-domain edit may change the motion on purpose, as glasses don't blink. Its flow is therefore measured on
        ``edited.unedited``, which is warped too.
        """
        unedited = edited.unedited if edited.domain == "in" else None
        if (folder := self._fit(unedited or edited, SOURCE_WEIGHT)) is None:
            return edited
        unedited = self._warp(unedited, folder) if unedited else edited.unedited
        displacement = load_state(folder / MOTION_FILE)[0]["displacement"]
        return replace(self._warp(edited, folder), unedited=unedited, displacement=displacement)

    def for_phase(self, result: Rendering) -> Rendering:
        """Return the result of a phase with the motion that it lost, as further flow fields. It keeps its curves."""
        folder = self._fit(result, source_weight=0.0)
        return result if folder is None else replace(self._warp(result, folder), folder=result.folder)

    def _fit(self, rendering: Rendering, source_weight: float) -> Path | None:
        components = min(self.components, free_entries(rendering.generator))
        if not components or len(rendering.codes) < 2:
            return None

        def make(folder: Path) -> None:
            source = self.source
            fit = fit_motion(rendering.frames, source.frames, source.scenes, self.mask, components, source_weight)
            save_state(folder / MOTION_FILE, dict(zip(("fields", "weights", "displacement"), fit, strict=True)), {})

        depends = {"frames": rendering.frames, "source": self.source, "mask": self.mask, "fields": components}
        return self.cache.get("motion", depends | {"source_weight": source_weight}, make)

    def _warp(self, rendering: AnyRendering, fit: Path) -> AnyRendering:
        motion, frames = load_state(fit / MOTION_FILE)[0], rendering.frames
        fields, weights = motion["fields"], motion["weights"]

        def make(folder: Path) -> None:
            images = (warp_images(frames.images([index]), fields, weights[[index]]) for index in range(len(frames)))
            write_frames(folder / "frames.npy", (len(frames), *frames.size), images)

        folder = self.cache.get("warped", {"frames": frames, "fields": fields, "weights": weights}, make)
        generator = copy.deepcopy(require_stylegan(rendering.generator, "residual_motion"))
        codes = rendering.codes.clone()
        generator.motion = fields if generator.motion is None else torch.cat([fields, generator.motion])
        codes[:, -1, -len(generator.motion) :][:, : len(fields)] = weights
        warped = Frames.open(folder / "frames.npy")
        return replace(rendering, codes=codes, generator=generator, frames=warped, folder=folder)


def fit_motion(
    rendered: Frames,
    source: Frames,
    scenes: Sequence[range],
    mask: np.ndarray,
    components: int,
    source_weight: float = SOURCE_WEIGHT,
) -> tuple[Tensor, Tensor, Tensor]:
    """Fit the flows that make square frames move as the source's do, where ``mask`` (T, GRID, GRID) is 1.

    The fields are the principal components of the steps from frame to frame, because what they miss of those shows as
    flicker. The components of the flows themselves would favour slow drift.

    Args:
        source_weight: how much the source's own motion counts in the choice of the fields.

    Returns:
        K flow fields (K, 2, GRID, GRID) in fractions of the side; their weights (T, K) for each frame; and how far the
        source has moved in each frame, as such weights (T, K).
    """
    positions = pixel_grid((GRID, GRID))
    inside = (np.minimum(positions, GRID - 1 - positions) / BORDER_PX).clip(max=1)

    def step_at(index: int) -> Tensor:
        return torch.from_numpy(_steps_to_next(rendered, source, index) * inside * mask[index, ..., None]).flatten(1)

    steps = torch.zeros(len(source), 2, 2 * GRID**2)
    indices = [index for scene in scenes for index in scene[:-1]]
    with opencv_in_one_thread():  # the flow would otherwise depend on the number of threads
        estimates = track(in_threads(step_at, indices), "fitting the motion", len(indices))
        for index, step in zip(indices, estimates, strict=True):
            steps[index] = step
    wobble, motion = steps[evenly_spaced(len(steps), MAX_PCA_FRAMES)].unbind(1)
    sample = torch.cat([wobble, source_weight * motion]) if source_weight else wobble
    axes = torch.linalg.svd(sample, full_matrices=False)[2][:components]
    corrections, source_steps = (steps @ axes.T / FIELD_SCALE).unbind(1)
    weights, moved = _bounded(corrections, scenes), _integrated(source_steps, scenes, np.full(len(steps), PULL))
    fields = FIELD_SCALE * axes.unflatten(1, (GRID, GRID, 2)).permute(0, 3, 1, 2)
    return fields.contiguous(), weights, moved


def _bounded(steps: Tensor, scenes: Sequence[range]) -> Tensor:
    """Integrate the steps (T, K), with a stronger pull in the frames whose warp would exceed ``MAX_WARP``.

    Unlike scaling the warp down, this gives up the slow drift first, and keeps the quick corrections.
    """
    pull = np.full(len(steps), PULL)
    for _ in range(BOUND_ROUNDS):
        weights = _integrated(steps, scenes, pull)
        pull = (pull * weights.norm(dim=1).numpy() / MAX_WARP).clip(min=PULL)
    return weights


def _integrated(steps: Tensor, scenes: Sequence[range], pull: np.ndarray) -> Tensor:
    """Return the r (T, K) that minimises |r_t+1 - r_t - steps_t|^2 + pull_t |r_t|^2 in each scene."""
    result = torch.zeros(steps.shape)
    for scene in (scene for scene in scenes if len(scene) > 1):
        bands = np.stack([-np.ones(len(scene)), 2 + pull[scene]])
        bands[1, [0, -1]] -= 1
        right_side = -np.diff(steps[scene.start : scene.stop - 1].numpy(), axis=0, prepend=0, append=0)
        result[scene.start : scene.stop] = torch.from_numpy(solveh_banded(bands, right_side))
    return result


def _steps_to_next(rendered: Frames, source: Frames, index: int) -> np.ndarray:
    """Return a rendering's flow minus its source's, and the source's, as (2, GRID, GRID, 2) in fractions of the side.

    The difference is the mean of two estimates, whose errors are unrelated. The fine one follows lips and lids, but
    also mistakes a changing texture for motion. The coarse one does neither.
    """
    side = min(SIZE, rendered.size[0])
    (a, b), (source_a, source_b) = (
        [resized(luma(frame), (side, side)) for frame in frames.take([index, index + 1])]
        for frames in (rendered, source)
    )
    coarse = coarse_flow(source_a, source_b)
    fine = fine_flow(source_a, source_b, coarse)
    wobble = (coarse_flow(a, b) - coarse + fine_flow(a, b, fine) - fine) / 2
    return np.stack([fast_blur(resized(flow, (GRID, GRID)), FLOW_SIGMA) / side for flow in (wobble, fine)])
