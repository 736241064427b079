"""Controls: trivial ways to lower the warping error (``metrics.controls=true``).

A frozen face has no flicker at all, and one that is damped towards it has a fraction. Smoothing the codes over time
freezes motion too. Averaging warped neighbours is hard to beat on neighbouring frames, but does little over long
ranges. If the result has the motion step, the controls get it too. A useful method must beat them when all metrics are
considered.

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
from tempcons.networks.clip_detail import DetailedGenerator
from tempcons.networks.context import Context
from tempcons.networks.flow import FlowNetwork
from tempcons.networks.image_generator import ImageGenerator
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
        shape = len(edited.frames), *edited.frames.size
        write_frames(folder / "frozen.npy", shape, (edited.frames.images([still]) for still in stills))
        write_frames(folder / "damped.npy", shape, half_way(edited.generator, edited.codes, stills, family.device))
        family.to_device()
        flow_args = family.measuring_flow, family.device
        means = (mean for scene in scenes for mean in flow_warped_mean(edited.frames, scene, *flow_args))
        write_frames(folder / "flow_warped_mean.npy", shape, means)

    scenes = [slice(scene.start, scene.stop) for scene in edited.scenes]
    stills = still_frames(edited)
    depends = {"codes": edited.codes, "generator": edited.generator, "frames": edited.frames, "scenes": edited.scenes}
    depends |= {"stills": stills}
    folder = context.cache.get("controls", depends | family.cache_key("measuring_flow"), make)
    return {name: Frames.open(folder / f"{name}.npy") for name in TRIVIAL}


def still_frames(edited: EditedCrops) -> list[int]:
    """Return for each frame the one at which its scene is frozen: the clip's anchor, or else the scene's middle."""
    stills = []
    for scene in edited.scenes:
        still = edited.anchor if edited.anchor in scene else scene[len(scene) // 2]
        stills += [still] * len(scene)
    return stills


@torch.no_grad()
def half_way(generator: ImageGenerator, codes: Tensor, stills: list[int], device: torch.device) -> Iterator[Tensor]:
    """Yield each frame's image (1, 3, S, S), with its code and its detail half way towards those of its still frame."""
    generator.to(device)
    for own, still in zip(codes.to(device).split(1), codes[stills].to(device).split(1), strict=True):
        if isinstance(generator, DetailedGenerator):
            pairs = zip(generator.noises_of(own), generator.noises_of(still), strict=True)
            noises = [(first + second) / 2 for first, second in pairs if first is not None and second is not None]
            yield generator.synthesis(generator.plain_codes((own + still) / 2), noises)
        else:
            yield generator.synthesis((own + still) / 2)
    generator.cpu()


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
