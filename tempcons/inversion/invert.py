"""Aligned frames to W+ codes, and a generator tuned to the clip (Xu 2022, Section 3.1)."""

import copy
import logging
from contextlib import suppress
from dataclasses import asdict, replace
from pathlib import Path
from typing import Any

import torch
from torch import Tensor

from tempcons.context import Context
from tempcons.errors import ConfigError, NotCachedError
from tempcons.family import Family
from tempcons.frames import Frames, spread
from tempcons.inversion.frame_data import frame_loader
from tempcons.inversion.joint_codes import Pass, project_clip, resume_draft
from tempcons.inversion.learned_noise import learn_noise
from tempcons.inversion.pivotal import PivotalTuning
from tempcons.inversion.projection import project
from tempcons.inversion.settings import OPTIMISATION, InversionConfig, PivotalConfig, steps_for
from tempcons.networks.generator import FaceGenerator
from tempcons.results import Aligned, Latents
from tempcons.training.fit import fit
from tempcons.weights.stored import save_codes, save_generator, saved_codes, saved_generator

log = logging.getLogger(__name__)

BATCH = 8
MEASURED = 16  # frames


def invert(aligned: Aligned, config: InversionConfig, context: Context, draft: bool = False) -> Latents:
    """Codes of every aligned frame, and the generator that renders them; of a ``draft`` early codes alone.

    Raises:
        KeyboardInterrupt: stopped by the user; the next run resumes from the last checkpoint.
    """
    family = context.family
    in_two_passes = config.codes is not None and config.codes.rough_ratio and family.thumbnail_head is not None
    if not in_two_passes:
        last = find_codes(aligned, config, context, "codes")
    elif draft:
        last = find_codes(aligned, config, context, "draft_codes")
    else:
        last = find_codes(aligned, config, context, "codes", find_codes(aligned, config, context, "rough_codes"))
    codes, codes_key = saved_codes(last / "codes.safetensors"), last.name
    if draft or (config.noise is None and config.pivotal is None):
        return Latents(codes, aligned.frame_ids, family.generator, codes_key)

    def make(folder: Path) -> dict[str, Any]:
        family.to_device()
        generator, found = family.generator, codes
        if config.noise is not None:
            generator = copy.deepcopy(generator)
            found = learn_noise(generator, found, aligned.frames, config.noise, context, folder)
        if config.pivotal is not None:
            generator = tune(found, aligned.frames, config.pivotal, context, folder)
        save_codes(folder / "last_row.safetensors", found[:, -1:])  # the others stay
        save_generator(folder / "generator.safetensors", generator, family.generator)
        psnr = reconstruction_psnr(generator, found, aligned.frames, family.device)
        log.info("invert: %s reconstructs the clip at %.2f dB PSNR", config.name, psnr)
        return {"psnr_db": psnr}

    depends = {
        "codes": codes_key,
        "noise": config.noise and asdict(config.noise),
        "pivotal": config.pivotal and asdict(config.pivotal),
        "trainer": context.trainer.alone().cache_key(),
        "seed": context.seed,
        **family.cache_key("perceptual"),
    }
    folder = context.cache.get("invert", depends, make, resumable=True)
    codes[:, -1:] = saved_codes(folder / "last_row.safetensors")
    generator = saved_generator(folder / "generator.safetensors", family.generator)
    return Latents(codes, aligned.frame_ids, generator, folder.name)


def find_codes(
    aligned: Aligned, config: InversionConfig, context: Context, step: Pass, before: Path | None = None
) -> Path:
    """The folder of codes (T, L, D) that the family's own generator draws the frames from.

    Args:
        step: "rough_codes" are learned on thumbnails, and continue "draft_codes" where the cache has them.
        before: the folder of rough codes to go on from.
    """
    family, trainer = context.family, context.trainer

    def start(frames: Frames) -> Tensor:
        if config.source == OPTIMISATION:
            return project(frames, family, config.projection, trainer.checkpointing)
        return encode(frames, family)

    def make(folder: Path) -> None:
        family.to_device()
        if config.codes is None:
            codes = start(aligned.frames)
        else:
            if step == "rough_codes":
                with suppress(NotCachedError):
                    resume_draft(replace(context.cache, dry_run=True).get("draft_codes", depends, make), folder)
            codes = project_clip(before or start, aligned.frames, config.codes, context, folder, step)
        if step != "rough_codes":  # the next pass reads their state
            save_codes(folder / "codes.safetensors", codes)

    depends = {
        "aligned": aligned.key,
        "source": config.source,
        "projection": asdict(config.projection) if config.source == OPTIMISATION else None,
        "codes": config.codes and asdict(config.codes),
        "trainer": trainer.alone().cache_key(),
        "seed": context.seed,
        **family.cache_key("networks", "perceptual"),
    }
    return context.cache.get(step, depends, make, resumable=True)


@torch.no_grad()
def encode(frames: Frames, family: Family) -> Tensor:
    """(T, L, D) codes by the family's encoder, which ends on the CPU.

    Raises:
        ConfigError: the family was loaded without one.
    """
    if family.encoder is None:
        raise ConfigError("invert", f"family={family.name} was loaded without an encoder")
    encoder = family.encoder.to(family.device)
    starts = range(0, len(frames), BATCH)
    codes = [encoder(frames.images(slice(at, at + BATCH)).to(family.device)).cpu() for at in starts]
    family.encoder.to("cpu")
    return torch.cat(codes)


def tune(codes: Tensor, frames: Frames, config: PivotalConfig, context: Context, folder: Path) -> FaceGenerator:
    """A copy of the family's generator, tuned to draw the frames from their codes (T, L, D)."""
    family, seed, steps = context.family, context.seed, steps_for(len(frames), config.steps, growth=1)
    networks = (family.generator, family.sample_codes, family.alpha_interp, family.perceptual)
    module = PivotalTuning(*networks, config, steps, seed)
    loader = frame_loader(codes, frames, config.batch, seed)
    fit(module, loader, folder, context.trainer.alone(), "pivotal tuning", steps=steps, metric="psnr_db")
    return module.requires_grad_(False).generator.eval()


@torch.no_grad()
def reconstruction_psnr(generator: FaceGenerator, codes: Tensor, aligned: Frames, device: torch.device) -> float:
    """PSNR in dB of frames spread over the clip, from their mean squared error; the generator ends on the CPU."""
    generator.to(device)
    some = spread(len(codes), MEASURED)
    drawn = (generator.synthesis(codes[[at]].to(device)).clamp(-1, 1).cpu() for at in some)
    errors = [(image - aligned.images([at])).div(2).square().mean() for at, image in zip(some, drawn, strict=True)]
    generator.to("cpu")
    return float(-10 * torch.log10(torch.stack(errors).mean()))
