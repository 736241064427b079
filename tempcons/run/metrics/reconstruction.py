"""How well the inversion reproduces the clip. No other metric shows that, as they all start from the direct edit."""

from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import numpy as np
import torch
import torch.nn.functional as F
from PIL import Image
from torch import Tensor

from tempcons.base.frames import evenly_spaced, to_frames
from tempcons.base.runtime.progress import track
from tempcons.base.warp import downscale
from tempcons.compositing.fade_out import FadeOut
from tempcons.editing.inversion.face_distance import face_weight
from tempcons.editing.inversion.latents import Latents
from tempcons.errors import id_ranges
from tempcons.faces.geometry import Geometry
from tempcons.faces.parts import PARTS, part_masks
from tempcons.networks.context import Context
from tempcons.networks.perceptual import FeatureDistance

SHOWN_FRAMES = 8  # in the picture, evenly spaced among the inverted ones
SIZE = 256  # larger crops are reduced to this side in px, because LPIPS depends on the size
PARTS_PX = 64  # the side of the map of LPIPS that is averaged over each part
# A reconstruction is poor if it exceeds both: a busy background raises only the first. PSNR can't tell, as a dark clip
# has a high one with any face. On eight people, these values separated the encoder's faces from fitted ones.
POOR_LPIPS = 0.18
POOR_FACE_LPIPS = 0.04
FAILED_PART_LPIPS = 0.2
PICTURE = "reconstruction.png"


@dataclass(frozen=True)
class Reconstruction:
    """The distance between the source's crops and the generator's rendering of them, without an edit."""

    psnr: float  # in dB, of the mean squared error
    lpips: float
    face_lpips: float  # with the source's pixels outside the face's oval
    picture: Path  # some crops in a row, above their reconstructions
    failures: dict[str, list[int]] = field(default_factory=dict)  # the ids of the frames in which a part has failed
    is_faded: bool = False  # the delivered video shows the source there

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
        if self.is_poor:
            text += " That is poor, so it may show another person."
        if self.failures and (self.is_faded or not self.is_poor):
            frames = id_ranges(sorted(set().union(*self.failures.values())))
            text += f" It misses the {', '.join(self.failures)} in frames {frames}"
            text += ", so the video fades to the source there." if self.is_faded else "."
        return text

    def fade_out(self, fps: float) -> FadeOut | None:
        """Return what the delivered video has to fade out, if anything."""
        failed = [(frame_id, list(PARTS).index(part)) for part, ids in self.failures.items() for frame_id in ids]
        if not (failed and self.is_faded):
            return None
        frame_ids, parts = np.array(failed).T
        return FadeOut(frame_ids, parts, fps)


def measure_reconstruction(latents: Latents, geometry: Geometry, context: Context) -> Reconstruction:
    """Compare an inversion with all crops that it was made from, given their geometry. Cached."""
    family = context.family
    shown = evenly_spaced(len(geometry), SHOWN_FRAMES)

    @torch.no_grad()
    def make(folder: Path) -> dict[str, Any]:
        family.to_device()
        columns = []
        rows = []
        for index, (rendered, real) in enumerate(_image_pairs(latents, geometry, family.device)):
            masks = part_masks(geometry.in_crop(index, PARTS_PX), PARTS_PX, reach=0.5)
            rows.append(_distances(rendered, real, torch.from_numpy(masks).to(real), family.perceptual))
            if index in shown:
                columns.append(np.vstack(list(to_frames(torch.cat([real, rendered])))))
        Image.fromarray(np.hstack(columns)).save(folder / PICTURE)
        squared, lpips, face_lpips, *parts = torch.stack(rows).cpu().T
        failed = (latents.frame_ids[(values > FAILED_PART_LPIPS).numpy()].tolist() for values in parts)
        return {
            "psnr": _decibels(squared.mean()),
            "lpips": lpips.mean().item(),
            "face_lpips": face_lpips.mean().item(),
            "failures": {part: ids for part, ids in zip(PARTS, failed, strict=True) if ids},
        }

    depends = {"latents": latents, "geometry": geometry}
    folder = context.cache.get("reconstruction", depends | family.cache_key("generator", "perceptual"), make)
    return Reconstruction(**context.cache.info(folder), picture=folder / PICTURE)


def _image_pairs(latents: Latents, geometry: Geometry, device: torch.device) -> Iterator[tuple[Tensor, Tensor]]:
    """Yield each frame's reconstruction and its crop, (1, 3, S, S) on the device. The generator ends on the CPU."""
    generator = latents.generator.to(device)

    @torch.no_grad()
    def render(code: Tensor) -> Tensor:
        return downscale(generator.synthesis(code.to(device)).clamp(-1, 1), SIZE)

    images = generator.map_batches(render, latents.codes, device)
    for index, image in enumerate(track(images, "checking the reconstruction", len(geometry))):
        yield image, downscale(geometry.aligned.frames.images([index]), SIZE).to(device)
    generator.to("cpu")


def _distances(rendered: Tensor, real: Tensor, masks: Tensor, lpips: FeatureDistance) -> Tensor:
    """Return the squared error of one image, and its LPIPS: in all, of the face, and in each mask (P, N, N)."""
    face = torch.lerp(real, rendered, face_weight(real, background=0))
    features, wanted, face_features = map(lpips.features, (rendered, real, face))
    whole = [lpips.distance_of_features(values, wanted) for values in (features, face_features)]
    local = lpips.map_of_features(features, wanted, masks.shape[1:])[0]
    parts = (masks * local).sum((1, 2)) / masks.sum((1, 2)).clamp_min(1)
    return torch.cat([F.mse_loss(rendered, real)[None], *whole, parts])


def psnr(images: Tensor, real: Tensor) -> float:
    """Return the PSNR in dB between images (T, 3, H, W) in [-1, 1]. It is 100 for equal ones, as JSON has no inf."""
    return _decibels(F.mse_loss(images, real))


def _decibels(squared_error: Tensor) -> float:
    return -10 * (squared_error / 4).clamp_min(1e-10).log10().item()
