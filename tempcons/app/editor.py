"""Edits of single frames, fast enough to follow a slider: the steps of a run, for one frame of an inverted clip."""

from collections.abc import Callable
from dataclasses import dataclass, field, replace
from functools import cached_property
from math import ceil, copysign
from pathlib import Path
from typing import Any

import numpy as np
import torch
from torch import Tensor

from tempcons.cache import Cache, make_key
from tempcons.compositing.keyframes import select_keyframes
from tempcons.compositing.settings import StitchConfig
from tempcons.config import Config
from tempcons.context import Context
from tempcons.editing.config import EditConfig
from tempcons.editing.kept_noise import change_at_strength_1, generator_for_edit
from tempcons.editing.load import load_edit
from tempcons.faces.attributes import TAKE_OFF
from tempcons.family import Family, load_family
from tempcons.frames import Frames, to_frames
from tempcons.networks.generator import FaceGenerator
from tempcons.person import Person, Rendered, edit_person, invert_person
from tempcons.planning.plan import PlannedLayer
from tempcons.preflight import fetch_files, pick_device
from tempcons.results import Aligned, Clip, Edited, Rendering, anchor_windows
from tempcons.video.clip import read_clip

NOISE_STEP = 0.25  # of an edit's strength: between two steps the clip's noise stays, and so does the unedited frame
REMEMBERED = 8  # layers, and results of each kind; more than a stack has layers


@dataclass(frozen=True, eq=False)
class FrameEditor:
    """An inverted clip, and the networks that edit its frames."""

    person: Person
    context: Context
    stitch: StitchConfig
    known: dict[str, dict[str, Any]] = field(default_factory=dict)  # what several pictures have in common, by kind
    layers: dict[str, list[bytes]] = field(default_factory=dict)

    @property
    def clip(self) -> Clip:
        """The source."""
        return self.person.clip

    @property
    def aligned(self) -> Aligned:
        """Its frames with the face."""
        return self.person.aligned

    @torch.no_grad()
    def draw(self, frame_id: int, edit: EditConfig, shown: np.ndarray | None = None) -> np.ndarray:
        """(H, W, 3) uint8: a frame with the layers of the direct edit; as it is where it shows no face.

        Args:
            shown: the frame with other people's edits; None: as the source has it.
        """
        one = self.clip.select(np.flatnonzero(self.clip.frame_ids == frame_id))
        frame = self.keep("source", frame_id, lambda: one.frames.take(0)) if shown is None else shown
        if frame_id not in self.aligned.frame_ids or not edit.span.weights(one.timestamps_s).any():
            return frame
        person, best = next(scene for scene in self.scenes if frame_id in scene[0].aligned.frame_ids)
        current = person.aligned.frame_ids.tolist().index(frame_id)

        def render(layer: PlannedLayer) -> Rendered:
            index = current if layer.spec.kind == "replacement" else best
            key = make_key("edit", {"edit": repr(layer.edit.parts), "frame": int(person.aligned.frame_ids[index])})
            return Rendered(self.keep("edit", key, lambda: self.direct_edit(person, index, layer.edit, key)), {})

        background, stitch = replace(one, frames=Frames(frame[None])), replace(self.stitch, tuning=None)
        edited = edit_person(
            person, edit, stitch, render, background, self.context, quick=True, memory=self.layers
        ).clip
        forget_oldest(self.layers)
        return edited.frames.take(0)

    @cached_property
    def scenes(self) -> list[tuple[Person, int]]:
        """The person in each scene, and the index of its best keyframe."""
        people = [self.person.select(scene) for scene in self.aligned.scenes]
        return [(person, int(select_keyframes(person.geometry, 1)[0])) for person in people]

    def direct_edit(self, person: Person, index: int, edit: EditConfig, key: str) -> Edited:
        """One frame without and with an edit, in memory."""
        family, aligned = self.context.family, person.aligned.select([index])
        steps = [copysign(ceil(abs(part.strength) / NOISE_STEP) * NOISE_STEP, part.strength) for part in edit.parts]
        parts = [replace(part, strength=strength) for part, strength in zip(edit.parts, steps, strict=True)]
        rough, plain = replace(edit, strength=1.0, stack=parts), person.latents.codes[[index]]
        generator = self.keep(
            "noise", parts, lambda: generator_for_edit(rough, self.person.latents, family, self.change_of)
        )
        before = self.keep("frame", (aligned.frame_ids, parts), lambda: drawn(generator, plain, family.device))
        unedited, codes = Rendering(codes=plain, generator=generator, frames=before, folder=Path(key)), plain
        for part in edit.parts:
            codes, generator = load_edit(part, family).apply(codes, generator)
        return Edited(
            codes=codes,
            generator=generator,
            frames=drawn(generator, codes, family.device),
            folder=Path(key),
            domain=edit.domain,
            frame_ids=aligned.frame_ids,
            unedited=unedited,
            aligned=aligned.frames,
            windows=anchor_windows(aligned.scenes, None, None),
            scenes=tuple(aligned.scenes),
        )

    def keep(self, kind: str, of: object, make: Callable[[], Any]) -> Any:
        """A result of a kind, made again unless it is among the latest."""
        known, key = self.known.setdefault(kind, {}), repr(of)
        result = known[key] = known.pop(key) if key in known else make()
        forget_oldest(known)
        return result

    def change_of(self, part: EditConfig, codes: Tensor, family: Family) -> Tensor:
        """What an edit changes in the whole clip, computed once."""
        kind = f"change {part.strength < 0} {part.cache_key(family.name) | {'strength': 0}}"
        return self.keep(kind, None, lambda: change_at_strength_1(part, codes, family))

    def has(self, edit: str) -> bool:
        """Whether the person has what an edit takes off, in any scene."""
        return any(person.geometry.wears(0, TAKE_OFF[edit]) for person, _ in self.scenes)


def forget_oldest(memory: dict[str, Any]) -> None:
    """Keep the last ``REMEMBERED`` entries."""
    for key in list(memory)[:-REMEMBERED]:
        del memory[key]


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
    fetch_files(config)
    cache = Cache(Path(config.output.cache))
    clip = read_clip(config.clip, cache)
    device = pick_device(config.trainer, config.family.name)
    family = load_family(config.family, device, config.inversion.encoder)
    context = Context(family, cache, config.trainer, config.seed)
    editor = FrameEditor(invert_person(config, clip, context), context, config.stitch)
    _ = editor.scenes  # the geometry takes seconds, once
    return editor
