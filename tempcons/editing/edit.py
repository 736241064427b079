"""The direct edit, frame by frame: an in-domain edit changes the codes, an out-of-domain edit the generator."""

import copy
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

import numpy as np
import torch
from torch import Tensor

from tempcons.base.frames import Frames
from tempcons.consistency.edited_video import ALL_LEVELS, Level, Rendering, anchor_windows
from tempcons.editing.config import EditConfig
from tempcons.editing.editor import Edit
from tempcons.editing.inversion.latents import Latents
from tempcons.editing.kept_detail import detail_weight
from tempcons.editing.load import load_edit
from tempcons.errors import ConfigError
from tempcons.faces.aligned import Aligned
from tempcons.faces.edited_crops import EditedCrops
from tempcons.networks.context import Context
from tempcons.networks.generator import FaceGenerator
from tempcons.networks.image_generator import ImageGenerator
from tempcons.networks.render import render_frames
from tempcons.networks.weights.assets import load_state, save_state

WEIGHT_FILE = "detail_weight.safetensors"
# For a style, only every fourth unedited frame is rendered. They serve only for a mask that is averaged over time.
STYLE_STRIDE = 4


def edit(
    latents: Latents,
    aligned: Aligned,
    config: EditConfig,
    context: Context,
    anchor: int | None = None,
    anchor_window: int | None = None,
    with_unedited: bool = True,
) -> EditedCrops:
    """Apply the direct edit to an inverted clip; return the codes, generator and frames that the phases start from.

    Args:
        config: an edit whose editors are prepared.
        anchor: frame id of the anchor; None uses the middle frame of each scene.
        anchor_window: number of frames that share an anchor; None for a whole scene.
        with_unedited: also render the frames without the edit.

    Raises:
        ConfigError: the anchor is not among the frames.
        WeightsError: a file is missing, damaged, or made for another generator.
    """
    family = context.family
    ids = latents.frame_ids.tolist()
    if anchor is not None and anchor not in ids:
        finding = f"anchor = {anchor} is not a frame of the clip"
        raise ConfigError("edit", finding, f"its frames are {ids[0]} to {ids[-1]}")
    windows = anchor_windows(aligned.scenes, anchor_window, None if anchor is None else ids.index(anchor))
    edits = [load_edit(part, family) for part in config.parts]
    files = [record for part_edit in edits for record in part_edit.files]

    @torch.no_grad()
    def apply_edits(folder: Path) -> tuple[ImageGenerator, Tensor, ImageGenerator]:
        """Return the unedited generator, and the edited codes and generator.

        They aren't cached, because computing them is as fast as reading them.
        """
        weight = load_state(folder / WEIGHT_FILE)[0]["weight"]
        base = copy.deepcopy(latents.generator.with_detail_weight(weight)).cpu()
        codes = latents.codes
        generator = base
        for part_edit in edits:
            codes, generator = part_edit.apply(codes, generator)
        return base, codes, generator.following(codes)

    def make(folder: Path) -> dict[str, Any]:
        save_state(folder / WEIGHT_FILE, {"weight": detail_weight(config, latents, family)}, {})
        _, codes, generator = apply_edits(folder)
        render_frames(generator, codes, folder / "frames.npy", family.device)
        return {"weights": files}

    depends = {
        "latents": latents,
        "edits": config.parts,
        "sha256": [record["sha256"] for record in files],
        **family.cache_key("networks"),
    }
    folder = context.cache.get("edit", depends, make)
    base, codes, generator = apply_edits(folder)
    edited = Rendering(codes=codes, generator=generator, frames=Frames.open(folder / "frames.npy"), folder=folder)
    stride = 1 if edits[0].frame_filter is None else STYLE_STRIDE
    indices = np.concatenate([scene.start + np.arange(len(scene)) // stride * stride for scene in aligned.scenes])
    unedited = _render_unedited(base, latents.codes, indices, context) if with_unedited else None
    crops = EditedCrops.of(edited, unedited, aligned, windows=windows, domain=config.domain)
    return replace(crops, frame_filter=edits[0].frame_filter, mapper_levels=_mapper_levels(config, edits, generator))


def _mapper_levels(config: EditConfig, edits: Sequence[Edit], generator: ImageGenerator) -> tuple[Level, ...]:
    """Return the levels of the paper's MLP for an edit. In a StyleGAN, the fine one would change the skin's colour."""
    if config.domain == "out" or not isinstance(generator, FaceGenerator):
        return ALL_LEVELS
    of_parts = [edit.mapper_levels or part.single.mapper_levels for part, edit in zip(config.parts, edits, strict=True)]
    return tuple(level for level in ALL_LEVELS if any(level in levels for levels in of_parts))


def _render_unedited(generator: ImageGenerator, codes: Tensor, indices: np.ndarray, context: Context) -> Rendering:
    """Render the frames at ``indices`` (T,), each only once."""
    rendered, positions = np.unique(indices, return_inverse=True)
    distinct = codes[rendered.tolist()]

    def make(folder: Path) -> None:
        render_frames(generator, distinct, folder / "frames.npy", context.family.device)

    depends = {"generator": generator, "codes": distinct, **context.family.cache_key("generator")}
    folder = context.cache.get("unedited", depends, make)
    frames = Frames.open(folder / "frames.npy", positions)
    return Rendering(codes=codes, generator=generator, frames=frames, folder=folder)
