"""How well the inversion reproduces the clip. No other metric shows that, as they all start from the direct edit."""

from dataclasses import dataclass
from pathlib import Path
from typing import Any

import numpy as np
import torch
from PIL import Image
from torch import Tensor

from tempcons.base.frames import Frames, evenly_spaced, to_frames
from tempcons.base.warp import downscale
from tempcons.editing.inversion.face_distance import face_weight
from tempcons.editing.inversion.latents import Latents
from tempcons.networks.context import Context
from tempcons.networks.render import render_frames

FRAMES = 8  # measured, evenly spaced among the inverted ones
SIZE = 256  # larger crops are reduced to this side in px, because LPIPS depends on the size
# A reconstruction is poor if it exceeds both: a busy background raises only the first. PSNR can't tell, as a dark clip
# has a high one with any face. On eight people, these values separated the encoder's faces from fitted ones.
POOR_LPIPS = 0.18
POOR_FACE_LPIPS = 0.04
PICTURE = "reconstruction.png"


@dataclass(frozen=True)
class Reconstruction:
    """The distance between the source's crops and the generator's rendering of them, without an edit."""

    psnr: float  # in dB, of the mean squared error
    lpips: float
    face_lpips: float  # with the source's pixels outside the face's oval
    picture: Path  # the measured crops in a row, above their reconstructions

    @property
    def is_poor(self) -> bool:
        """Whether it may show another person, or a distorted face."""
        return self.lpips > POOR_LPIPS and self.face_lpips > POOR_FACE_LPIPS

    @property
    def metrics(self) -> dict[str, float]:
        """The measured values by name."""
        return {"psnr": self.psnr, "lpips": self.lpips, "face_lpips": self.face_lpips}

    def describe(self) -> str:
        """Give the values in a sentence, and say if they are poor."""
        text = f"The reconstruction has a PSNR of {self.psnr:.1f} dB and an LPIPS of {self.lpips:.3f}."
        return f"{text} That is poor, so it may show another person." if self.is_poor else text


def measure_reconstruction(latents: Latents, crops: Frames, context: Context) -> Reconstruction:
    """Compare an inversion with the crops that it was made from. Cached."""
    family = context.family
    indices = evenly_spaced(len(crops), FRAMES)
    codes = latents.codes[indices]
    source = crops.select(indices)

    @torch.no_grad()
    def make(folder: Path) -> dict[str, Any]:
        frames = render_frames(latents.generator, codes, None, family.device)
        family.to_device()
        rendered = downscale(frames.images(), SIZE).to(family.device)
        real = downscale(source.images(), SIZE).to(family.device)
        rows = [np.hstack(list(to_frames(images))) for images in (real, rendered)]
        Image.fromarray(np.vstack(rows)).save(folder / PICTURE)
        face = torch.lerp(real, rendered, face_weight(real, background=0))
        return {
            "psnr": psnr(rendered, real),
            "lpips": family.perceptual(rendered, real).mean().item(),
            "face_lpips": family.perceptual(face, real).mean().item(),
        }

    depends = {"codes": codes, "generator": latents.generator, "source": source}
    folder = context.cache.get("reconstruction", depends | family.cache_key("generator", "perceptual"), make)
    return Reconstruction(**context.cache.info(folder), picture=folder / PICTURE)


def psnr(images: Tensor, real: Tensor) -> float:
    """Return the PSNR in dB between images (T, 3, H, W) in [-1, 1]. It is 100 for equal ones, as JSON has no inf."""
    error = (images - real).div(2).square().mean()
    return -10 * error.clamp_min(1e-10).log10().item()
