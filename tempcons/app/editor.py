"""Edits of single frames, fast enough to follow a slider: the steps of a run, for one frame of an inverted clip."""

import logging
import sys
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from functools import cache, cached_property, lru_cache
from math import ceil, copysign
from pathlib import Path
from typing import Any

import numpy as np
import torch
from torch import Tensor

from tempcons.api import compose
from tempcons.cache import Cache
from tempcons.cli import report_errors
from tempcons.compositing.full_frames import full_frames
from tempcons.compositing.in_front import find_in_front
from tempcons.compositing.settings import StitchConfig
from tempcons.config import Config
from tempcons.context import Context
from tempcons.editing.config import EditConfig
from tempcons.editing.edit import changes_of
from tempcons.editing.eyes import spares_eyes
from tempcons.editing.kept_noise import change_at_strength_1, for_edit
from tempcons.editing.load import load_edit
from tempcons.faces.attributes import TAKE_OFF, worn
from tempcons.family import Family, load_family
from tempcons.frames import Frames, to_frames
from tempcons.networks.generator import FaceGenerator
from tempcons.pipeline import invert_frames
from tempcons.results import Aligned, Change, Clip, Latents
from tempcons.runtime import pick_device
from tempcons.video.clip import read_clip

NOISE_STEP = 0.25  # of an edit's strength: between two steps the clip's noise stays, and so does the unedited frame


@dataclass(frozen=True, eq=False)
class FrameEditor:
    """An inverted clip, and the networks that edit its frames."""

    clip: Clip
    aligned: Aligned
    latents: Latents
    family: Family
    stitch: StitchConfig
    known: dict[str, tuple[object, Any]] = field(default_factory=dict)  # what several pictures have in common

    @torch.no_grad()
    def draw(self, frame_id: int, edit: EditConfig, shown: np.ndarray | None = None) -> np.ndarray:
        """(H, W, 3) uint8: a whole frame with the direct edit; as it is where it shows no face.

        Args:
            shown: the frame with other people's edits; None: as the source has it.
        """
        one = only(self, frame_id)
        if shown is not None:
            one = replace(one, clip=replace(one.clip, frames=Frames(shown[None])))
        if not len(one.aligned.frame_ids) or not edit.span.shares(one.clip.timestamps_s).any():
            return one.clip.frames.take(0)
        codes, (generator, before) = one.latents.codes, self.unedited(frame_id, edit)
        for part in edit.parts:
            codes, generator = load_edit(part, self.family).apply(codes, generator)
        changes = changes_of(edit, self.family.name, self.wears)
        change = Change(**changes, spares_eyes=all(map(self.spares_eyes, edit.parts)))
        after = drawn(generator, codes, self.family.device)
        hidden = self.in_front(self.aligned.frame_ids.tolist().index(frame_id))
        return next(full_frames(one.clip, one.aligned, before, change, after, self.stitch, in_front=lambda at: hidden))

    def unedited(self, frame_id: int, edit: EditConfig) -> tuple[FaceGenerator, Frames]:
        """The clip's generator with the noise that an edit leaves, and what it draws without the edit."""
        steps = [copysign(ceil(abs(part.strength) / NOISE_STEP) * NOISE_STEP, part.strength) for part in edit.parts]
        parts = [replace(part, strength=strength) for part, strength in zip(edit.parts, steps, strict=True)]
        rough, codes = replace(edit, strength=1.0, stack=parts), only(self, frame_id).latents.codes
        generator = self.keep("noise", parts, lambda: for_edit(rough, self.latents, self.family, self.change_of))
        return generator, self.keep("frame", (frame_id, parts), lambda: drawn(generator, codes, self.family.device))

    def keep(self, kind: str, of: object, make: Callable[[], Any]) -> Any:
        """What was made last of a kind, unless that was of something else."""
        if kind not in self.known or self.known[kind][0] != of:
            self.known[kind] = of, make()
        return self.known[kind][1]

    def change_of(self, part: EditConfig, codes: Tensor, family: Family) -> Tensor:
        """What an edit changes in the whole clip, computed once."""
        kind = f"change {part.strength < 0} {part.cache_key(family.name) | {'strength': 0}}"
        return self.keep(kind, None, lambda: change_at_strength_1(part, codes, family))

    def spares_eyes(self, part: EditConfig) -> bool:
        """Whether an edit isn't about the eyes, computed once for each whole strength."""
        usual = replace(part, strength=copysign(ceil(abs(part.strength)), part.strength))
        return self.keep(f"eyes {usual.cache_key(self.family.name)}", None, lambda: spares_eyes(usual, self.family))

    def has(self, edit: str) -> bool:
        """Whether the person has what an edit takes off."""
        return TAKE_OFF[edit] in self.wears

    @cached_property
    def wears(self) -> list[str]:
        """Which of glasses, a beard and a hat the person has."""
        return worn(self.aligned.frames)

    @cached_property
    def in_front(self) -> Callable[[int], np.ndarray]:
        """What hides the face in each frame; it takes some frames of the whole clip to tell."""

        @torch.no_grad()
        def unedited(at: int) -> np.ndarray:
            return drawn(self.latents.generator, self.latents.codes[[at]], self.family.device).take(0)

        return cache(find_in_front(self.aligned, unedited))


@lru_cache(4)
def only(editor: FrameEditor, frame_id: int) -> FrameEditor:
    """The same for one frame alone, which is read once while one drags."""
    clip, aligned, latents = editor.clip, editor.aligned, editor.latents
    [at], face = (np.flatnonzero(step.frame_ids == frame_id).tolist() for step in (clip, aligned))
    ids, times = clip.frame_ids[[at]], clip.timestamps_s[[at]]
    clip = replace(clip, frames=Frames(clip.frames.take([at])), frame_ids=ids, timestamps_s=times)
    aligned = replace(aligned.only(face), frames=Frames(aligned.frames.take(face)), cuts=())
    return replace(editor, clip=clip, aligned=aligned, latents=latents.only(face))


def drawn(generator: FaceGenerator, codes: Tensor, device: torch.device) -> Frames:
    """Frames (T, S, S, 3) of codes (T, L, D); the generator ends on the CPU, where edits expect it."""
    if device.type == "cpu":
        return Frames(to_frames(generator.synthesis(codes)))  # to look for what has to move takes longer than it seems
    frames = Frames(to_frames(generator.to(device).synthesis(codes.to(device))))
    generator.to("cpu")
    return frames


def open_editor(config: Config) -> FrameEditor:
    """Invert the clip of a run, or take it from the cache.

    Raises:
        TempconsError: something the user can mend.
    """
    cache = Cache(Path(config.output.cache))
    clip = read_clip(config.clip, cache)
    device = pick_device(config.trainer, config.family.name)
    family = load_family(config.family, device, config.inversion.encoder)
    context = Context(family, cache, config.trainer, config.seed)
    return FrameEditor(clip, *invert_frames(config, clip, context), family, config.stitch)


def main() -> None:
    """Invert the clip of ``sys.argv``'s settings for the page, in a process of its own; its log is as Hydra's."""
    logging.basicConfig(level=logging.INFO, format="[%(asctime)s][%(name)s][%(levelname)s] - %(message)s")
    with report_errors():
        open_editor(compose(*sys.argv[1:]))
