"""Controls: trivial ways to lower the warping error (``metrics.controls=true``).

Smoothing the codes over time freezes motion. Averaging warped neighbours is hard to beat on neighbouring frames, but
does little over long ranges. If the result has the motion step, the controls get it too. A useful method must
beat them when all metrics are considered.

A recipe's solved target shows what the phases add to it or lose of it.
"""

from collections.abc import Iterator
from pathlib import Path

import torch
from scipy.ndimage import gaussian_filter1d
from torch import Tensor

from tempcons.base.frames import Frames, write_frames
from tempcons.base.warp import visible_xu, warp
from tempcons.consistency.driver import Phases
from tempcons.consistency.settings import Recipe
from tempcons.consistency.stage_names import TARGET, TRIVIAL
from tempcons.faces.edited_crops import EditedCrops
from tempcons.networks.context import Context
from tempcons.networks.flow import FlowNetwork
from tempcons.networks.render import render_frames


def controls(edited: EditedCrops, recipe: Recipe | None, context: Context) -> dict[str, Frames]:
    """Return the frames of the optional controls by name, given the recipe of the phases; None if no phase ran."""
    videos = trivial_controls(edited, context)
    if recipe is None:
        return videos
    phases = Phases.of(edited, recipe, context)
    if phases.start.solved_target is not None:
        videos[TARGET] = phases.start.solved_target
    if phases.plan.recipe.residual_motion:
        videos = {name: phases.moved(frames)[0] for name, frames in videos.items()}
    return videos


def trivial_controls(edited: EditedCrops, context: Context) -> dict[str, Frames]:
    """Return the frames of the ``TRIVIAL`` controls by name. Scenes are processed separately."""
    family = context.family

    def make(folder: Path) -> None:
        codes = torch.cat([smooth_codes(edited.codes[scene]) for scene in scenes])
        if edited.generator.spare_row:  # each frame keeps its own detail
            codes[:, -1] = edited.codes[:, -1]
        render_frames(edited.generator, codes, folder / "smoothed_codes.npy", family.device)
        family.to_device()
        flow_args = family.measuring_flow, family.device
        means = (mean for scene in scenes for mean in flow_warped_mean(edited.frames, scene, *flow_args))
        write_frames(folder / "flow_warped_mean.npy", (len(edited.frames), *edited.frames.size), means)

    scenes = [slice(scene.start, scene.stop) for scene in edited.scenes]
    depends = {"codes": edited.codes, "generator": edited.generator, "frames": edited.frames, "scenes": edited.scenes}
    folder = context.cache.get("controls", depends | family.cache_key("measuring_flow"), make)
    return {name: Frames.open(folder / f"{name}.npy") for name in TRIVIAL}


def smooth_codes(codes: Tensor, sigma: float = 2.0) -> Tensor:
    """Smooth codes (T, L, D) over time with a Gaussian of ``sigma`` frames, padding with the end values."""
    smooth = gaussian_filter1d(codes.detach().double().cpu().numpy(), sigma, axis=0, mode="nearest")
    return torch.from_numpy(smooth).to(codes)


@torch.no_grad()
def flow_warped_mean(
    frames: Frames, scene: slice, flow: FlowNetwork, device: torch.device | str = "cpu"
) -> Iterator[Tensor]:
    """Yield each image (1, 3, H, W) of a scene, averaged with its two warped neighbours where they are visible."""
    indices = range(len(frames))[scene]
    for t in indices:
        image = frames.images([t]).to(device)
        total = image.clone()
        weight = torch.ones_like(image[:, :1])
        for neighbour in {t - 1, t + 1} & set(indices):
            other = frames.images([neighbour]).to(device)
            forward, backward = flow.pair(image, other)
            visible = visible_xu(forward, backward)
            total += warp(other, forward)[0] * visible
            weight += visible
        yield total / weight
