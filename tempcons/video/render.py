"""Generators and codes to frames on disk."""

from pathlib import Path

import numpy as np
import torch
from torch import Tensor

from tempcons.frames import Frames, to_frames, write_frames
from tempcons.networks.generator import FaceGenerator
from tempcons.runtime.threads import in_threads

MOST_AT_ONCE, BYTES_PER_PX = 32, 2048  # images on a GPU; twice what a generator needs to draw them


def render_batch(memory: int, size: int) -> int:
    """How many images of ``size`` px a GPU with ``memory`` bytes draws at once."""
    return max(1, min(memory // (BYTES_PER_PX * size**2), MOST_AT_ONCE))


def render_frames(generator: FaceGenerator, codes: Tensor, path: Path, device: torch.device) -> Frames:
    """Render (T, L, D) codes in batches into a ``.npy`` of frames; the generator ends on the CPU."""
    generator.to(device)

    @torch.no_grad()
    def draw(batch: Tensor) -> np.ndarray:
        return to_frames(generator.synthesis(batch.to(device)))

    at_once = 1  # more are no faster on a CPU
    if device.type == "cuda":
        at_once = render_batch(torch.cuda.get_device_properties(device).total_memory, generator.size)
    batches = in_threads(draw, codes.split(at_once), device)
    write_frames(path, (len(codes), generator.size, generator.size), batches)
    generator.to("cpu")
    return Frames.open(path)
