"""Invert aligned frames to W+ codes, and tune the generator to the clip (Xu 2022, Section 3.1)."""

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
from tempcons.frames import Frames, evenly_spaced
from tempcons.inversion.frame_data import frame_loader
from tempcons.inversion.joint_codes import Pass, project_clip, resume_draft
from tempcons.inversion.learned_noise import fit_noise
from tempcons.inversion.pivotal import PivotalTuning
from tempcons.inversion.projection import project
from tempcons.inversion.settings import OPTIMISATION, InversionConfig, PivotalConfig, steps_for
from tempcons.networks.generator import FaceGenerator
from tempcons.results import Aligned, Latents
from tempcons.training.fit import fit
from tempcons.weights.stored import save_codes, save_generator, saved_codes, saved_generator

log = logging.getLogger(__name__)

BATCH = 8
PSNR_FRAMES = 4  # frames on which the reconstruction is measured


def invert(aligned: Aligned, config: InversionConfig, context: Context, draft: bool = False) -> Latents:
    """Return the codes of all aligned frames and the generator that renders them.

    A ``draft`` stops early in the optimisation of the codes, and leaves the generator untuned.

    Raises:
        KeyboardInterrupt: stopped by the user; the next run resumes from the last checkpoint.
    """
    family = context.family
    has_coarse_pass = config.codes is not None and config.codes.rough_ratio and family.thumbnail_head is not None
    if not has_coarse_pass:
        codes_folder = cached_codes(aligned, config, context, "codes")
    elif draft:
        codes_folder = cached_codes(aligned, config, context, "draft_codes")
    else:
        coarse_folder = cached_codes(aligned, config, context, "rough_codes")
        codes_folder = cached_codes(aligned, config, context, "codes", coarse_folder)
    codes, codes_key = saved_codes(codes_folder / "codes.safetensors"), codes_folder.name
    if draft or (config.noise is None and config.pivotal is None):
        return Latents(codes, aligned.frame_ids, family.generator, codes_key)

    def make(folder: Path) -> dict[str, Any]:
        family.to_device()
        generator, fitted_codes = family.generator, codes
        if config.noise is not None:
            generator = copy.deepcopy(generator)
            fitted_codes = fit_noise(generator, fitted_codes, aligned.frames, config.noise, context, folder)
        if config.pivotal is not None:
            generator = tune(fitted_codes, aligned.frames, config.pivotal, context, folder)
        save_codes(folder / "last_row.safetensors", fitted_codes[:, -1:])  # the other rows are unchanged
        save_generator(folder / "generator.safetensors", generator, family.generator)
        psnr = reconstruction_psnr(generator, fitted_codes, aligned.frames, family.device)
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


def cached_codes(
    aligned: Aligned, config: InversionConfig, context: Context, stage: Pass, coarse_folder: Path | None = None
) -> Path:
    """Compute codes (T, L, D) for the family's untuned generator, and return their cache folder.

    Args:
        stage: "rough_codes" is the coarse pass on the low-resolution proxy; it resumes from "draft_codes" if cached.
        coarse_folder: the result of the coarse pass to continue from.
    """
    family, trainer = context.family, context.trainer

    def initial_codes(frames: Frames) -> Tensor:
        if config.source == OPTIMISATION:
            return project(frames, family, config.projection, trainer.checkpointing)
        return encode(frames, family)

    def make(folder: Path) -> None:
        family.to_device()
        if config.codes is None:
            codes = initial_codes(aligned.frames)
        else:
            if stage == "rough_codes":
                with suppress(NotCachedError):
                    resume_draft(replace(context.cache, dry_run=True).get("draft_codes", depends, make), folder)
            codes = project_clip(coarse_folder or initial_codes, aligned.frames, config.codes, context, folder, stage)
        if stage != "rough_codes":  # the fine pass reads the coarse pass's state instead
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
    return context.cache.get(stage, depends, make, resumable=True)


@torch.no_grad()
def encode(frames: Frames, family: Family) -> Tensor:
    """Encode frames to codes (T, L, D) with the family's encoder, which is moved back to the CPU afterwards.

    Raises:
        ConfigError: the family was loaded without an encoder.
    """
    if family.encoder is None:
        raise ConfigError("invert", f"family={family.name} was loaded without an encoder")
    encoder = family.encoder.to(family.device)
    starts = range(0, len(frames), BATCH)
    codes = [encoder(frames.images(slice(index, index + BATCH)).to(family.device)).cpu() for index in starts]
    family.encoder.to("cpu")
    return torch.cat(codes)


def tune(codes: Tensor, frames: Frames, config: PivotalConfig, context: Context, folder: Path) -> FaceGenerator:
    """Return a copy of the family's generator that is tuned to render the frames from their codes (T, L, D)."""
    family, seed, steps = context.family, context.seed, steps_for(len(frames), config.steps, growth=1)
    networks = (family.generator, family.sample_codes, family.alpha_interp, family.perceptual)
    module = PivotalTuning(*networks, config, steps, seed)
    loader = frame_loader(codes, frames, config.batch, seed)
    fit(module, loader, folder, context.trainer.alone(), "pivotal tuning", steps=steps, metric="psnr_db")
    return module.requires_grad_(False).generator.eval()


@torch.no_grad()
def reconstruction_psnr(generator: FaceGenerator, codes: Tensor, aligned: Frames, device: torch.device) -> float:
    """Return the PSNR in dB over evenly spaced frames (of their mean squared error); moves the generator to the CPU."""
    generator.to(device)
    indices = evenly_spaced(len(codes), PSNR_FRAMES)
    rendered = (generator.synthesis(codes[[index]].to(device)).clamp(-1, 1).cpu() for index in indices)
    errors = [
        (image - aligned.images([index])).div(2).square().mean() for index, image in zip(indices, rendered, strict=True)
    ]
    generator.to("cpu")
    return float(-10 * torch.log10(torch.stack(errors).mean()))
