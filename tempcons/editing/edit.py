"""Latents to the direct edit, frame by frame: in-domain the codes move, out-of-domain the generator."""

import copy
import logging
from collections.abc import Collection
from pathlib import Path
from typing import Any, get_args

import torch
from torch import Tensor

from tempcons.context import Context
from tempcons.editing import kept_noise
from tempcons.editing.config import EditConfig
from tempcons.editing.eyes import spares_eyes
from tempcons.editing.load import load_edit
from tempcons.editing.text import train_towards_text
from tempcons.errors import ConfigError
from tempcons.faces.attributes import TAKE_OFF, worn
from tempcons.frames import Frames
from tempcons.networks.generator import FaceGenerator
from tempcons.results import Aligned, Edited, Latents, Part, Rendering, anchor_windows
from tempcons.video.render import render_frames
from tempcons.weights.assets import load_state, save_state

log = logging.getLogger(__name__)

BEFORE, KEPT = "unedited", "kept_noise.safetensors"


def edit(
    latents: Latents,
    aligned: Aligned,
    config: EditConfig,
    context: Context,
    anchor: int | None = None,
    anchor_window: int | None = None,
    draws_unedited: bool = True,
) -> Edited:
    """The direct edit of an inverted clip: codes, generator and frames, which the phases read.

    Args:
        anchor: frame id of the anchor; None: the middle frame of each scene.
        anchor_window: frames that share an anchor; None: all of a scene.
        draws_unedited: if not, the source stands for the frames without the edit; detail transfer needs them drawn.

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
        plain = copy.deepcopy(kept_noise.with_less_noise(latents.generator, family.generator, kept)).cpu()
        codes, generator = latents.codes, plain
        for one in edits:
            codes, generator = one.apply(codes, generator)
        return plain, codes, generator

    def make(folder: Path) -> dict[str, Any]:
        save_state(folder / KEPT, {"kept": kept_noise.share_left(config, latents, family)}, {})
        plain, codes, generator = applied(folder)
        if draws_unedited:
            render_frames(plain, latents.codes, folder / f"{BEFORE}.npy", family.device)
        render_frames(generator, codes, folder / "frames.npy", family.device)
        eyes = all(spares_eyes(part, family) for part in config.parts)
        return {"weights": files, "spares_eyes": eyes, "worn": worn(aligned.frames)}

    depends = {
        "latents": latents.key,
        "draws_unedited": draws_unedited,
        "edits": [part.cache_key(family.name) for part in config.parts],
        "sha256": [record["sha256"] for record in files],
        **family.cache_key("networks"),
    }
    folder = context.cache.get("edit", depends, make)
    info = context.cache.info(folder)
    if draws_unedited:  # else it is a piece of the same clip once more, for the report
        tell_of_worn(config, family.name, info["worn"])
    plain, codes, generator = applied(folder)
    unedited = Rendering(
        codes=latents.codes,
        generator=plain,
        frames=Frames.open(folder / f"{BEFORE}.npy") if draws_unedited else aligned.frames,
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
        spares_eyes=info["spares_eyes"],
        **changes_of(config, family.name, info["worn"]),
    )


def tell_of_worn(config: EditConfig, family: str, wears: Collection[str]) -> None:
    """Log where an edit does less than its name says, because of what the person wears or doesn't."""
    for part in config.parts:
        if part.name in TAKE_OFF and TAKE_OFF[part.name] not in wears:
            log.warning("edit: %s finds nothing to take off, and changes the face", part.name)
    bare = changes_of(config, family)
    if "hat" in wears and (bare["domain"], bare["part"]) == ("in", "head"):
        log.info("edit: the person wears a hat, which stays; stitch.region=head changes it too")
    if "beard" in wears and bare["spares_lips"]:
        log.info("edit: the person's beard hides where the lips end, so they are the generator's, and move less")


def changes_of(config: EditConfig, family: str, wears: Collection[str] = ()) -> dict[str, Any]:
    """What :class:`Edited` says of an edit's changes, and when they show, on a person who ``wears`` some things."""
    sources = [part.source_for(family) for part in config.parts]
    part = max((source.part for source in sources), key=get_args(Part).index)
    comes = config.parts[-1].strength * sources[-1].strength > 0
    pairs = zip(config.parts, sources, strict=True)
    own_lips = [source.own_lips and one.strength >= 0 for one, source in pairs if source.part != "eyes"]
    put_on = "other" if "glasses" in wears else "on"
    return {
        "domain": config.domain,
        "part": part,
        "glasses": (put_on if comes else "off") if part == "eyes" else None,  # nothing else is that small
        "spares_lips": bool(own_lips) and all(own_lips) and "beard" not in wears,  # which hides where they end
        "spares_hat": "hat" in wears,
        "span": config.span,
    }
