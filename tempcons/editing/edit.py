"""Latents to the direct edit, frame by frame: in-domain the codes move, out-of-domain the generator."""

import copy
from pathlib import Path
from typing import Any

import torch
from torch import Tensor

from tempcons.context import Context
from tempcons.editing import kept_noise
from tempcons.editing.config import EditConfig
from tempcons.editing.load import load_edit
from tempcons.editing.text import train_towards_text
from tempcons.errors import ConfigError
from tempcons.frames import Frames
from tempcons.networks.generator import FaceGenerator
from tempcons.results import Aligned, Edited, Latents, Rendering, anchor_windows
from tempcons.video.render import render_frames
from tempcons.weights.assets import load_state, save_state

BEFORE, KEPT = "unedited", "kept_noise.safetensors"


def edit(
    latents: Latents,
    aligned: Aligned,
    config: EditConfig,
    context: Context,
    anchor: int | None = None,
    anchor_window: int | None = None,
) -> Edited:
    """The direct edit of an inverted clip: codes, generator and frames, which the phases read.

    Args:
        anchor: frame id of the anchor; None: the middle frame of each scene.
        anchor_window: frames that share an anchor; None: all of a scene.

    Raises:
        ConfigError: the anchor is not among the frames.
        WeightsError: a file is missing, damaged, or made for another generator.
    """
    family, ids = context.family, latents.frame_ids.tolist()
    if anchor is not None and anchor not in ids:
        found = f"anchor = {anchor} is not a frame of the clip"
        raise ConfigError("edit", found, f"its frames are {ids[0]} to {ids[-1]}")
    windows = anchor_windows(aligned.scenes, anchor_window, None if anchor is None else ids.index(anchor))
    edits = []
    for part in config.parts:
        trained = train_towards_text(part, context) if part.training else None
        edits.append(load_edit(part, family, trained))
    files = [record for one in edits for record in one.files]

    @torch.no_grad()
    def applied(folder: Path) -> tuple[FaceGenerator, Tensor, FaceGenerator]:
        """The generator without the edit; codes and generator with it. They are made as fast as they would be read."""
        kept = load_state(folder / KEPT)[0]["kept"]
        plain = copy.deepcopy(kept_noise.attenuate_noise(latents.generator, family.generator, kept)).cpu()
        codes, generator = latents.codes, plain
        for one in edits:
            codes, generator = one.apply(codes, generator)
        return plain, codes, generator

    def make(folder: Path) -> dict[str, Any]:
        save_state(folder / KEPT, {"kept": kept_noise.noise_weight(config, latents, family)}, {})
        plain, codes, generator = applied(folder)
        render_frames(plain, latents.codes, folder / f"{BEFORE}.npy", family.device)
        render_frames(generator, codes, folder / "frames.npy", family.device)
        return {"weights": files}

    depends = {
        "latents": latents.key,
        "edits": [part.cache_key(family.name) for part in config.parts],
        "sha256": [record["sha256"] for record in files],
        **family.cache_key("networks"),
    }
    folder = context.cache.get("edit", depends, make)
    plain, codes, generator = applied(folder)
    unedited = Rendering(
        codes=latents.codes,
        generator=plain,
        frames=Frames.open(folder / f"{BEFORE}.npy"),
        folder=folder,
    )
    return Edited(
        codes=codes,
        frame_ids=latents.frame_ids,
        generator=generator,
        frames=Frames.open(folder / "frames.npy"),
        unedited=unedited,
        aligned=aligned.frames,
        windows=windows,
        scenes=tuple(aligned.scenes),
        folder=folder,
        domain=config.domain,
    )
