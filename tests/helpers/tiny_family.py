"""A family of random networks, the smallest that the whole pipeline runs on, and a clip with a known face."""

from dataclasses import replace
from pathlib import Path

import numpy as np
import torch
from small_family import small_family
from tiny import SIZE, STYLE_DIM, ZeroFlow, tiny_codes, tiny_generator
from torch import Tensor, nn
from videos import encode

from tempcons.base.frames import to_frames
from tempcons.compositing.replacement.paste import paste_feathered
from tempcons.faces.crop import centre_and_axis, corners
from tempcons.networks.family import Family

FACE = np.array([[26.1, 21], [33.9, 21], [30, 26.2], [27.4, 30.8], [32.6, 30.8]])


def quad_from_landmarks(landmarks: np.ndarray) -> np.ndarray:
    """Quads (..., 4, 2) around faces (..., K, 2)."""
    return corners(*centre_and_axis(landmarks))


class TinyEncoder(nn.Module):
    """Codes around one code, a little apart by the brightness of the image."""

    mean: Tensor

    def __init__(self) -> None:
        super().__init__()
        self.register_buffer("mean", tiny_codes(tiny_generator(), 1))

    def forward(self, images: Tensor) -> Tensor:
        return self.mean + images.mean(dim=(1, 2, 3)).view(-1, 1, 1)


class SecondZeroFlow(ZeroFlow):
    """The second opinion."""

    name = "zero again"


def tiny_family() -> Family:
    """32 px, everything random."""
    return replace(
        small_family(),
        encoder=TinyEncoder(),
        mean_code=tiny_codes(tiny_generator(), 1)[0],
        second_flow=SecondZeroFlow(),
    )


def face_frames(total: int, size: tuple[int, int] = (48, 64), seed: int = 0) -> tuple[np.ndarray, np.ndarray]:
    """Frames (T, H, W, 3) with a face that the tiny generator can make, and its landmarks (T, 5, 2)."""
    generator = tiny_generator()
    points = FACE + np.arange(total)[:, None, None] * [0.5, 0.25]
    y, x = np.mgrid[0 : size[0], 0 : size[1]]
    background = np.stack([2 * x + 30, 2 * y + 40, x + y + 20], axis=-1).astype(np.uint8)
    with torch.no_grad():
        [face] = to_frames(generator.synthesis(tiny_codes(generator, 1))).astype(np.float32)
    whole = np.ones((SIZE, SIZE), np.float32)
    frames = [paste_feathered(background, quad_from_landmarks(p), face, whole) for p in points]
    return np.stack(frames), points


def face_clip(folder: Path, total: int = 6, size: tuple[int, int] = (48, 64), **how: object) -> tuple[Path, Path]:
    """A video of :func:`face_frames` with sound, and its landmarks as a .npy file."""
    frames, points = face_frames(total, size)
    np.save(folder / "points.npy", points)
    return encode(folder / "talk.mp4", frames, **how), folder / "points.npy"  # type: ignore[arg-type]


def direction(folder: Path) -> Path:
    """An edit's direction for the tiny generator."""
    random = np.random.default_rng(7).standard_normal(STYLE_DIM).astype(np.float32)
    np.save(folder / "direction.npy", 0.5 * random)
    return folder / "direction.npy"
