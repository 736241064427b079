"""The cached stages of an inversion: W+ codes, and a generator that is fitted to the clip (Xu 2022, Section 3.1)."""

import copy
from collections.abc import Callable
from contextlib import suppress
from dataclasses import asdict, replace
from pathlib import Path
from typing import Any

import torch
from torch import Tensor

from tempcons.base.frames import Frames
from tempcons.editing.inversion.frame_data import frame_loader
from tempcons.editing.inversion.joint_codes import Pass, project_clip, resume_draft
from tempcons.editing.inversion.latents import Latents
from tempcons.editing.inversion.pivotal import PivotalTuning
from tempcons.editing.inversion.settings import JointConfig, PivotalConfig
from tempcons.errors import ConfigError, NotCachedError
from tempcons.faces.aligned import Aligned
from tempcons.networks.clip_detail import ClipDetail, DetailedGenerator, DetailNetworks
from tempcons.networks.context import Context
from tempcons.networks.family import Family
from tempcons.networks.frame_keys import with_keys
from tempcons.networks.image_generator import ImageGenerator
from tempcons.networks.training.fit import fit
from tempcons.networks.training.settings import steps_for
from tempcons.networks.weights.stored import save_codes, save_generator, saved_codes, saved_generator

BATCH = 8
CODES_FILE = "codes.safetensors"
GENERATOR_FILE = "generator.safetensors"

Encode = Callable[[Frames], Tensor]  # aligned frames to codes (T, L, D)


def cached_codes(aligned: Aligned, encode: Encode, key: Any, context: Context) -> Latents:
    """Return the codes that ``encode`` gives for the family's generator; ``key`` is all that this depends on.

    Raises:
        ConfigError: they have the wrong shape.
    """
    family = context.family

    def make(folder: Path) -> None:
        family.to_device()
        torch.manual_seed(context.seed)  # earlier stages may have been cached, which leaves another random state
        codes = encode(aligned.frames)
        shape = (len(aligned.frames), *family.mean_code.shape)
        if codes.shape != shape:
            finding = f"the inversion gave codes of shape {tuple(codes.shape)}"
            raise ConfigError("invert", finding, f"the generator needs {shape}; choose another inversion")
        save_codes(folder / CODES_FILE, codes.detach().cpu())

    return _latents(context.cache.get("codes", _depends(aligned, key, context), make), aligned, family)


def joint_codes(
    aligned: Aligned, encode: Encode, key: Any, config: JointConfig, context: Context, draft: bool
) -> Latents:
    """Optimise all codes jointly, starting from those of ``encode``. A ``draft`` stops early in the coarse pass."""
    family = context.family
    depends = _depends(aligned, [key, asdict(config)], context)

    def run(stage: Pass, start: Encode | Path) -> Path:
        with context.cache.stage(stage, depends, __name__, resumable=True) as cached:
            if cached.is_missing:
                family.to_device()
                if stage == "rough_codes":  # the coarse pass resumes from a draft's checkpoint, if there is one
                    finished = replace(context.cache, dry_run=True)
                    with suppress(NotCachedError), finished.stage("draft_codes", depends, __name__) as drafted:
                        resume_draft(drafted.folder, cached.folder)
                codes = project_clip(start, aligned.frames, config, context, cached.folder, stage)
                if stage != "rough_codes":  # the fine pass reads the coarse pass's state instead
                    save_codes(cached.folder / CODES_FILE, codes)
        return cached.folder

    if not config.rough_ratio or family.thumbnail_head is None:
        return _latents(run("codes", encode), aligned, family)
    return _latents(run("draft_codes", encode) if draft else run("codes", run("rough_codes", encode)), aligned, family)


def _depends(aligned: Aligned, key: Any, context: Context) -> dict[str, Any]:
    networks = context.family.cache_key("networks", "perceptual")
    trainer = context.trainer.alone().cache_key()
    return {"aligned": aligned, "method": key, "trainer": trainer, "seed": context.seed, **networks}


def _latents(folder: Path, aligned: Aligned, family: Family) -> Latents:
    return Latents(saved_codes(folder / CODES_FILE), aligned.frame_ids, family.generator)


def with_detail(latents: Latents, frames: Frames, context: Context) -> Latents:
    """Give each code the noise maps of its frame, if the family has a detail encoder."""
    family = context.family
    proxy = family.thumbnails(latents.generator)
    if proxy is None or family.detail_encoder is None:
        return latents
    numbers = torch.arange(len(frames))
    codes = with_keys(latents.codes, numbers)
    networks = copy.deepcopy(DetailNetworks(family.detail_encoder, proxy))  # stages move the family's between devices
    detail = ClipDetail(networks, frames, numbers, codes, is_half=context.trainer.used_precision == "bf16-mixed")
    return Latents(codes, latents.frame_ids, DetailedGenerator.of(proxy.generator, detail))


def with_pivotal_tuning(latents: Latents, frames: Frames, config: PivotalConfig, context: Context) -> Latents:
    """Tune the weights of a copy of the generator. Cached."""
    family = context.family
    depends = {"latents": latents, "frames": frames, "pivotal": asdict(config), "seed": context.seed}
    depends |= {"trainer": context.trainer.alone(), **family.cache_key("networks", "perceptual")}
    with context.cache.stage("invert", depends, __name__, resumable=True) as cached:
        if cached.is_missing:
            family.to_device()
            tuned = tune(latents, frames, config, context, cached.folder)
            save_generator(cached.folder / GENERATOR_FILE, tuned, latents.generator)
    return replace(latents, generator=saved_generator(cached.folder / GENERATOR_FILE, latents.generator))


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


def tune(latents: Latents, frames: Frames, config: PivotalConfig, context: Context, folder: Path) -> ImageGenerator:
    """Return a copy of the pivots' generator that is tuned to render the frames from them."""
    family = context.family
    seed = context.seed
    steps = steps_for(len(frames), config.steps, growth=1)
    networks = (latents.generator, family.sample_codes, family.alpha_interp, family.perceptual)
    module = PivotalTuning(*networks, config, steps, seed)
    loader = frame_loader(latents.codes, frames, config.batch, seed)
    fit(module, loader, folder, context.trainer.alone(), "pivotal tuning", steps=steps, metric="psnr_db")
    return module.requires_grad_(False).generator.eval()
