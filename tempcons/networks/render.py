"""Render latent codes with a generator into frames."""

from pathlib import Path

import numpy as np
import torch
from torch import Tensor, nn

from tempcons.base.frames import Frames, store_frames, to_frames
from tempcons.networks.image_generator import ImageGenerator
from tempcons.networks.module_checks import images_of

MAX_BATCH_SIZE, BYTES_PER_PX = 32, 2048  # images per GPU batch; twice the memory that a generator needs per pixel


def render_batch(memory: int, size: int) -> int:
    """Return the batch size for rendering images of ``size`` px on a GPU with ``memory`` bytes."""
    return max(1, min(memory // (BYTES_PER_PX * size**2), MAX_BATCH_SIZE))


def render_frames(generator: ImageGenerator, codes: Tensor, path: str | Path | None, device: torch.device) -> Frames:
    """Render (T, L, D) codes in batches into a ``.npy`` file, or for None in memory. The generator ends on the CPU.

    Example:
        >>> import tempcons, torch
        >>> generator = torch.nn.Sequential(torch.nn.ConvTranspose2d(4, 3, 8, stride=8), torch.nn.Tanh())
        >>> codes = torch.randn(1, 4, 8, 8) + 0.1 * torch.randn(4, 4, 8, 8)
        >>> edited = tempcons.prepare_phases(generator, codes).video
        >>> tempcons.render_frames(edited.generator, edited.codes, None, torch.device("cpu")).take(0).shape
        (64, 64, 3)
    """
    generator.to(device)

    @torch.no_grad()
    def synthesise(batch: Tensor) -> np.ndarray:
        return to_frames(generator.synthesis(batch.to(device)))

    batch_size = 1  # larger batches are no faster on a CPU
    if device.type == "cuda":
        batch_size = render_batch(torch.cuda.get_device_properties(device).total_memory, generator.size)
    batches = generator.map_batches(synthesise, codes, device, batch_size)
    file = None if path is None else Path(path).expanduser()
    frames = store_frames(file, (len(codes), generator.size, generator.size), batches)
    generator.to("cpu")
    return frames


def device_of(generator: object) -> torch.device:
    """Return the device of a module's weights; the CPU if it has none, or is no module."""
    weights = [*generator.parameters(), *generator.buffers()] if isinstance(generator, nn.Module) else []
    return weights[0].device if weights else torch.device("cpu")


@torch.no_grad()
def render_images(generator: nn.Module, codes: Tensor, device: torch.device) -> Tensor:
    """Render images (T, 3, H, W) in [-1, 1] on a device, at the generator's own size and without rounding them.

    The images and the generator end on the device of the codes.
    """
    generator.to(device)
    images = [images_of(generator(code.to(device))).clamp(-1, 1).to(codes.device) for code in codes.split(1)]
    generator.to(codes.device)
    return torch.cat(images)
