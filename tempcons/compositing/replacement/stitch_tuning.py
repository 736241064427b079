"""Stitch tuning: tune the generator, a few frames at a time, until the face's border matches the source.

Source: paper, Section 3.4, after Tzaban et al. 2022, "Stitch it in Time". Unlike theirs, several frames share a
generator, and each group of frames starts from the previous group's generator.
"""

import copy
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import NamedTuple

import numpy as np
import torch
from torch import Tensor

from tempcons.base.cache import CHECKPOINT
from tempcons.base.frames import Frames, npy_writer, to_frames, write_frames
from tempcons.base.resample import warp_images
from tempcons.base.runtime.progress import track
from tempcons.compositing.replacement.regions import dilated, region_mask
from tempcons.compositing.settings import StitchConfig, TuningConfig
from tempcons.consistency.edited_video import Domain, Rendering
from tempcons.errors import ConfigError
from tempcons.faces.crop import crop_to_source
from tempcons.faces.geometry import Geometry
from tempcons.networks.context import Context
from tempcons.networks.generator import FaceGenerator, require_stylegan
from tempcons.networks.training.settings import TrainerConfig, autocast
from tempcons.networks.weights.assets import load_state, save_state
from tempcons.video.clip_frames import Clip


class Batch(NamedTuple):
    """The tuning data of one group of frames."""

    codes: Tensor  # (B, L, D), fixed
    source: Tensor  # (B, 3, S, S) in [-1, 1], the aligned input; the target for the border
    edited: Tensor  # (B, 3, S, S) in [-1, 1], the target for the content
    # Masks (B, 1, S, S), 0 or 1.
    border: Tensor
    content: Tensor
    flows: Tensor | None = None  # (B, 2, G, G) the warp of the motion step, which ``edited`` has


def tune_borders(
    clip: Clip, geometry: Geometry, domain: Domain, last: Rendering, config: StitchConfig, context: Context
) -> Frames:
    """Tune the last phase's generator on the face's border, and return its frames.

    Raises:
        ConfigError: an out-of-domain edit.
        KeyboardInterrupt: stopped by the user; the next run resumes after the last finished frames.
    """
    tuning = config.tuning
    trainer = context.trainer
    aligned = geometry.aligned
    assert tuning is not None
    if domain == "out":
        finding = "an out-of-domain edit changes the whole image, so no border can match the source"
        raise ConfigError("stitch", f"{finding} (paper, Section 3.4)", "set stitch=feather or stitch=poisson")
    codes = last.codes
    generator = require_stylegan(last.generator, "stitch=tuned")
    frames = last.frames
    depends = {
        "geometry": geometry,
        "edited": last,
        "region": config.region,
        "tuning": tuning,
        "precision": trainer.used_precision,
    }

    def load_batch(positions: range) -> Batch:
        size = frames.size[0]
        indices = list(positions)
        regions = {i: region_mask(geometry, i, size, config.region) for i in indices}
        masks = [border_masks(regions[i], aligned.quads[i], clip.frames.size, tuning) for i in indices]
        borders, contents = zip(*masks, strict=True)
        border = torch.from_numpy(np.stack(borders)[:, None]).float()
        content = torch.from_numpy(np.stack(contents)[:, None]).float()
        flows = last.select(indices).flows
        return Batch(codes[indices], aligned.frames.images(indices), frames.images(indices), border, content, flows)

    def make(folder: Path) -> None:
        checkpoint = folder / CHECKPOINT
        checkpoint.mkdir(exist_ok=True)
        parts = tune_scenes(generator, aligned.scenes, load_batch, tuning, trainer, context.family.device, checkpoint)
        write_frames(folder / "frames.npy", (len(frames), *frames.size), (np.load(part) for part in parts))

    folder = context.cache.get("stitch_tuning", depends, make, resumable=True)
    return Frames.open(folder / "frames.npy")


def tune_scenes(
    generator: FaceGenerator,
    scenes: Sequence[range],
    load: Callable[[range], Batch],
    config: TuningConfig,
    trainer: TrainerConfig,
    device: torch.device,
    folder: Path,
) -> list[Path]:
    """Tune a copy of the generator on groups of successive frames; no group spans a cut.

    Returns one file per group with its frames, (B, S, S, 3) uint8.

    Args:
        scenes: positions of each scene's frames.
        load: reads the data of a group.
        folder: receives the frames, and after each group a checkpoint from which a stopped run resumes.
    """
    tuned = copy.deepcopy(generator).to(device)
    checkpoint = folder / "generator.safetensors"
    done = 0
    tuned.checkpointing = trainer.checkpointing
    if checkpoint.exists():
        state, info = load_state(checkpoint)
        tuned.load_state_dict(state)
        done = info["done"]
    groups = [scene[start : start + config.batch] for scene in scenes for start in range(0, len(scene), config.batch)]
    parts = [folder / f"part_{group.start:08d}.npy" for group in groups]
    for index, group in enumerate(track(groups[done:], "stitch tuning"), start=done):
        is_first = not config.warm_start or any(group.start == scene.start for scene in scenes)
        if is_first:
            tuned.load_state_dict(generator.state_dict())
        batch = Batch._make(part if part is None else part.to(device) for part in load(group))
        with autocast(device, trainer.used_precision):
            tune(tuned, batch, config, config.steps if is_first else config.steps_after)
            with torch.no_grad():
                rendered = to_frames(warp_images(tuned.synthesis(batch.codes), batch.flows))
        with npy_writer(parts[index], rendered.shape, rendered.dtype) as write:
            write(rendered)
        save_state(checkpoint, tuned.state_dict(), {"done": index + 1})
    return parts


def tune(generator: FaceGenerator, batch: Batch, config: TuningConfig, steps: int) -> None:
    """Minimise lambda_border L_border + lambda_content L_content over the generator, in place.

    Ends early once the border's RMS difference to the source is small enough.
    """
    generator.requires_grad_(True).style.requires_grad_(False)
    optimiser = torch.optim.Adam(generator.parameters(), lr=config.lr)
    for _ in range(steps):
        images = warp_images(generator.synthesis(batch.codes), batch.flows)
        border = masked_squared_error(images, batch.source, batch.border)
        content = masked_squared_error(images, batch.edited, batch.content)
        if 127.5 * border.item() ** 0.5 <= config.stop_levels:
            break
        optimiser.zero_grad()
        (config.lambda_border * border + config.lambda_content * content).backward()
        optimiser.step()


def border_masks(
    region: np.ndarray, quad: np.ndarray, frame_size: tuple[int, int], tuning: TuningConfig
) -> tuple[np.ndarray, np.ndarray]:
    """Return the border mask, which must match the source, and the content mask, which must match the edit.

    The region and both masks are (S, S) bool. The border is the ring that dilating the region adds, plus the part of
    the region near the crop's edge, where the region also ends. Pixels outside the frame (H, W) are left out, because
    they have no source.

    Source: the masks of Tzaban et al. 2022.
    """
    size = len(region)
    rim = np.ones_like(region)
    width = round(tuning.edge * size)
    rim[width : size - width, width : size - width] = False
    border = (dilated(region, tuning.reach) & ~region) | (region & rim)
    matrix = crop_to_source(quad, size)
    v, u = np.mgrid[:size, :size]
    x, y = np.tensordot(matrix[:, :2], np.stack([u, v]), 1) + matrix[:, 2, None, None]
    in_frame = (x >= 0) & (y >= 0) & (x <= frame_size[1] - 1) & (y <= frame_size[0] - 1)
    return border & in_frame, region & ~border


def masked_squared_error(x: Tensor, y: Tensor, mask: Tensor) -> Tensor:
    """Return the mean of (x - y)^2 for images (B, 3, H, W) over a mask (B, 1, H, W); 0 for an empty mask.

    Source: the border and content losses of Tzaban et al. 2022 (a third of theirs, which divides the
    sum over three channels by the mask of one).
    """
    return ((x - y).square() * mask).sum() / (x.shape[1] * mask.sum()).clamp_min(1)
