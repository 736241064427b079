"""Frames of inverted clips to train a style on, beside the generated people.

An inversion's codes lie off the generator's own, and its noise maps draw much of the face. A style that has met neither
is weak on a clip, and leaves its eyes half open in a blink.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

import numpy as np
import torch
from torch import Tensor

from tempcons.base.frames import evenly_spaced
from tempcons.base.runtime.progress import track
from tempcons.editing.inversion.frame_data import farthest_point_sample
from tempcons.editing.inversion.latents import Latents
from tempcons.editing.styles.generated import NoisyGenerator
from tempcons.editing.styles.portrait import AlignedPortrait, PortraitFolder
from tempcons.networks.context import Context
from tempcons.networks.generator import FaceGenerator, require_stylegan

OPEN_FRAMES, CLOSED_FRAMES = 16, 4  # the most frames with open and with closed eyes that are taken from a clip


class InvertedClip(NamedTuple):
    """An inversion, and for each code whether the eyes are closed."""

    latents: Latents
    is_closed: np.ndarray  # (T,) bool


class InvertedFrame(NamedTuple):
    """One frame of an inverted clip."""

    code: Tensor  # (1, L, D)
    generator: FaceGenerator  # the clip's, which gives the code its noise maps
    blinks: bool


@dataclass(eq=False)
class InvertedPeople(PortraitFolder):
    """Portraits of inverted ``frames``."""

    frames: Sequence[InvertedFrame]


def choose_frames(clip: InvertedClip) -> list[InvertedFrame]:
    """Return the most diverse frames with open eyes, and frames from across the blinks."""
    codes = clip.latents.codes
    is_closed = clip.is_closed
    generator = require_stylegan(clip.latents.generator, "a style")
    opened = np.flatnonzero(~is_closed)
    closed = np.flatnonzero(is_closed)
    rows = generator.plain_codes(codes[opened.tolist()]).flatten(1)
    chosen = opened[farthest_point_sample(rows, OPEN_FRAMES)].tolist() if len(opened) else []
    if len(closed):
        chosen += closed[evenly_spaced(len(closed), CLOSED_FRAMES)].tolist()
    return [InvertedFrame(codes[[index]], generator, bool(is_closed[index])) for index in sorted(chosen)]


def render_inverted(clips: Sequence[InvertedClip], context: Context) -> InvertedPeople:
    """Render the chosen frames of clips with the family's generator. The result is cached."""
    family = context.family
    frames = [frame for clip in clips for frame in choose_frames(clip)]

    @torch.no_grad()
    def make(folder: Path) -> None:
        generator = NoisyGenerator(family.stylegan("a style")).to(family.device)
        for number, frame in enumerate(track(frames, "rendering the clip's faces", len(frames))):
            generator.select_inverted(frame.generator, frame.code)
            AlignedPortrait.of(generator.render(frame.code.to(family.device))).save(folder, number)

    depends = {"frames": frames, "generator": family.generator}
    return InvertedPeople(context.cache.get("style_inverted", depends, make), frames)
