"""Generated faces for training the styles, with noise like that of an inverted clip.

An inversion keeps much of a person in per-channel noise maps, which the generator's own samples don't have. A style
has to work with them, so these faces get random maps that also darken and tint them.
"""

from pathlib import Path

import cv2
import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor

from experiments.generated_faces import sample_code
from experiments.style_targets import estimate_head
from tempcons.compositing.image_ops import blur
from tempcons.compositing.styles.finish import CROP_PX, DETAIL_PX
from tempcons.faces import mesh
from tempcons.frames import to_frames
from tempcons.networks.mobile_stylegan import BEFORE_HEAD, MobileStyleGAN
from tempcons.weights.assets import load_asset

NOISE_SIZES, NOISE_SETS = (16, 32, 64, 128), 16
NOISE_OCTAVES = {1: 0.07, 4: 0.04}  # standard deviation by the size of the grain in px
BLINK_EVERY = 8  # faces; the generator hardly ever closes the eyes by itself
EXPOSURES, TINT = (-0.5, 0.15), 0.012  # range of the change of brightness, and deviation per channel, of [-1, 1]


class NoiseSets:
    """Adds one of ``NOISE_SETS`` fixed sets of noise maps to a generator; the first set is the generator's own."""

    def __init__(self, generator: MobileStyleGAN, mean: Tensor) -> None:
        random = torch.Generator().manual_seed(0)
        self.maps = generator.learn_noises(NOISE_SIZES)
        colour = generator.synthesis(mean.expand(1, generator.n_latent, -1)).mean((0, 2, 3))
        gradients = [torch.autograd.grad(channel, self.maps[-2:], retain_graph=True) for channel in colour]
        # Offsets of the channels of the two finest maps, each of which causes half of a change of the mean colour.
        offsets = [
            torch.linalg.pinv(torch.stack(parts).sum((1, 2, 3)), rtol=0.02) / 2
            for parts in zip(*gradients, strict=True)
        ]
        self.sets = [[maps.requires_grad_(False).data for maps in self.maps]]
        for exposure in torch.linspace(*EXPOSURES, NOISE_SETS - 1):
            noises = [plain + self._random_maps(plain, random) for plain in self.sets[0]]
            change = exposure + TINT * torch.randn(3, generator=random)
            for noise, offset in zip(noises[-2:], offsets, strict=True):
                noise += offset @ change
            self.sets.append(noises)

    @staticmethod
    def _random_maps(like: Tensor, random: torch.Generator) -> Tensor:
        _, side, _, channels = like.shape
        total = torch.zeros_like(like)
        for grain, deviation in NOISE_OCTAVES.items():
            octave = deviation * torch.randn(1, side // grain, side // grain, channels, generator=random)
            total += F.interpolate(octave.permute(0, 3, 1, 2), side, mode="bilinear").permute(0, 2, 3, 1)
        return total

    def select(self, face: int) -> None:
        """Give the generator the noise of the face with this number."""
        for maps, values in zip(self.maps, self.sets[face % NOISE_SETS], strict=True):
            maps.data = values


@torch.no_grad()
def render_face(generator: MobileStyleGAN, code: Tensor) -> np.ndarray:
    """Render a code (1, L, D) as compositing does: at 256 px, with the finest detail of 512 px; (512, 512, 3) uint8."""
    features = generator.features(code, BEFORE_HEAD)
    coarse = to_frames(generator.synthesis_from(features, code).clamp(-1, 1))[0]
    size, generator.size = generator.size, CROP_PX
    fine = to_frames(generator.synthesis_from(features, code).clamp(-1, 1))[0].astype(np.float32)
    generator.size = size
    return cv2.add(fine, blur(cv2.resize(coarse, (CROP_PX, CROP_PX)) - fine, DETAIL_PX), dtype=cv2.CV_8U)


def load_faces(folder: Path, count: int, generator: MobileStyleGAN, mean: Tensor, noise: NoiseSets) -> list[dict]:
    """Return the ``code``, ``photo`` and mesh ``points`` of each face; those that aren't in the folder yet are made."""
    folder.mkdir(parents=True, exist_ok=True)
    directions, faces = load_asset("directions").tensors, []
    for number in range(count):
        path = folder / f"{number:04}.npz"
        if not path.exists():
            torch.manual_seed(number)
            noise.select(number)
            code = sample_code(generator, mean, torch.stack(list(directions.values()))).detach()
            if (number + 1) % BLINK_EVERY == 0:
                code += (1 + 0.5 * torch.rand(1)) * directions["closed_eyes"]
            photo = render_face(generator, code)
            np.savez(folder / "partial.npz", code=code.numpy(), photo=photo, points=estimate_head(photo).points)
            (folder / "partial.npz").replace(path)
        faces.append(dict(np.load(path)))
        if (number + 1) % BLINK_EVERY == 0:  # the mesh network takes these eyes for open
            for upper, lower in map(mesh.opposite_points, (mesh.LEFT_EYE, mesh.RIGHT_EYE)):
                faces[-1]["points"][upper] = faces[-1]["points"][lower]
    return faces
