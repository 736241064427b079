"""The generator's edits for the preview: the stages of a run, for one reference frame."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from math import ceil, copysign
from pathlib import Path
from typing import Any

import numpy as np
import torch
from torch import Tensor

from tempcons.base.cache import Cache
from tempcons.base.frames import Frames, to_frames
from tempcons.compositing.reference_frames import select_references
from tempcons.compositing.settings import StitchConfig
from tempcons.consistency.edited_video import Rendering
from tempcons.editing.config import EditConfig
from tempcons.editing.kept_detail import change_at_strength_1, detail_weight
from tempcons.editing.load import load_edit
from tempcons.faces.attributes import TAKE_OFF
from tempcons.faces.edited_crops import EditedCrops
from tempcons.networks.context import Context
from tempcons.networks.device import pick_device
from tempcons.networks.family import Family, load_family
from tempcons.networks.image_generator import ImageGenerator
from tempcons.networks.weights import registry
from tempcons.run.config import Config
from tempcons.run.person import CompositedPerson, Person, PhaseResults, edit_person, invert_person, layers_of
from tempcons.run.planning.plan import PlannedLayer, generated, plan_layers
from tempcons.run.preflight import fetch_files
from tempcons.studio.filters.filter import Filter
from tempcons.video.clip import read_clip

FADE_STEP = 0.25  # the detail is faded for multiples of this strength, so nearby slider values share it
CACHED = 8  # this many intermediate results of each kind are kept, which is more than a stack has layers


@dataclass(frozen=True, eq=False)
class FrameEditor:
    """An inverted clip, and the networks that edit its frames."""

    person: Person
    context: Context
    stitch: StitchConfig
    licences: Mapping[str, str] = field(default_factory=dict)  # the licences of the networks, by name
    _results: dict[str, dict[str, Any]] = field(default_factory=dict)  # intermediate results, by kind and key

    def has_attribute_for(self, edit: str) -> bool:
        """Return whether the person wears what an edit such as "beard_off" removes, in any scene."""
        return any(person.geometry.wears(0, TAKE_OFF[edit]) for person, _ in self.scenes)

    @torch.no_grad()
    def bake(self, edit: EditConfig) -> Filter | None:
        """Bake an edit from the longest scene's best frame; None if it needs the generator for each frame."""
        person, best = max(self.scenes, key=lambda scene: len(scene[0].aligned.frame_ids))
        if any(layer.spec.kind == "replacement" for layer in plan_layers(edit, self.stitch, person.probe)):
            return None
        layers = self._edit(int(person.aligned.frame_ids[best]), edit, background=None).reusable_layers()
        return Filter(edit.name, layers or (), self.licences, commercial_use=False)

    @torch.no_grad()
    def draw(self, frame_id: int, edit: EditConfig, background: np.ndarray | None = None) -> np.ndarray:
        """Return a frame (H, W, 3) uint8 with the edit, but without the phases; unchanged if it shows no face.

        Args:
            background: the frame with other people's edits; None takes the source's.
        """
        clip = self.person.clip.select(np.flatnonzero(self.person.clip.frame_ids == frame_id))
        if frame_id not in self.person.aligned.frame_ids or not edit.span.weights(clip.timestamps_s).any():
            return clip.frames.take(0) if background is None else background
        return self._edit(frame_id, edit, background).clip.frames.take(0)

    @cached_property
    def scenes(self) -> list[tuple[Person, int]]:
        """The person in each scene, and the index of its best reference frame."""
        people = [self.person.select(scene) for scene in self.person.aligned.scenes]
        return [(person, int(select_references(person.geometry, 1)[0])) for person in people]

    def _edit(self, frame_id: int, edit: EditConfig, background: np.ndarray | None) -> CompositedPerson:
        person, best = next(scene for scene in self.scenes if frame_id in scene[0].aligned.frame_ids)
        current = person.aligned.frame_ids.tolist().index(frame_id)

        def render(layer: PlannedLayer) -> PhaseResults:
            index = current if layer.spec.kind == "replacement" else best
            key = layer.edit.parts, person.aligned.frame_ids[index]
            return PhaseResults(self._cached("edit", key, lambda: self._direct_edit(person, index, layer.edit)))

        clip = self.person.clip.select(np.flatnonzero(self.person.clip.frame_ids == frame_id))
        clip = clip if background is None else replace(clip, frames=Frames(background[None]))
        stitch = replace(self.stitch, tuning=None)
        plan = layers_of(person, edit, stitch)
        rendered = map(render, generated(plan))
        return edit_person(person, plan, rendered, edit.span, stitch, clip, self.context, quick=True)

    def _direct_edit(self, person: Person, index: int, edit: EditConfig) -> EditedCrops:
        """Render one aligned frame without and with an edit."""
        family = self.context.family
        aligned = person.aligned.select([index])
        steps = [copysign(ceil(abs(part.strength) / FADE_STEP) * FADE_STEP, part.strength) for part in edit.parts]
        parts = [replace(part, strength=strength) for part, strength in zip(edit.parts, steps, strict=True)]
        rounded = replace(edit, strength=1.0, stack=parts)
        codes = person.latents.codes[[index]]
        latents = self.person.latents
        weight = self._cached("weight", parts, lambda: detail_weight(rounded, latents, family, self._clip_change))
        generator = latents.generator.with_detail_weight(weight)
        before = self._cached("frame", (aligned.frame_ids, parts), lambda: _render(generator, codes, family.device))
        unedited = Rendering(codes=codes, generator=generator, frames=before)
        edits = [load_edit(part, family) for part in edit.parts]
        for part_edit in edits:
            codes, generator = part_edit.apply(codes, generator)
        edited = replace(unedited, codes=codes, generator=generator, frames=_render(generator, codes, family.device))
        return EditedCrops.of(edited, unedited, aligned, domain=edit.domain, frame_filter=edits[0].frame_filter)

    def _cached(self, kind: str, key: object, compute: Callable[[], Any]) -> Any:
        """Return a result of some kind, and compute it unless it is among the most recently used."""
        results = self._results.setdefault(kind, {})
        text = repr(key)
        result = results[text] = results.pop(text) if text in results else compute()
        if len(results) > CACHED:
            del results[next(iter(results))]
        return result

    def _clip_change(self, part: EditConfig, codes: Tensor, family: Family) -> Tensor:
        """Return what an edit changes in the whole clip, computed once."""
        kind = f"change {part.strength < 0} {part.cache_key() | {'strength': 0}}"
        return self._cached(kind, None, lambda: change_at_strength_1(part, codes, family))


def _render(generator: ImageGenerator, codes: Tensor, device: torch.device) -> Frames:
    """Render frames (T, S, S, 3) from codes (T, L, D). The generator ends on the CPU, where edits expect it."""
    if device.type == "cpu":
        return Frames(to_frames(generator.synthesis(codes)))  # even a no-op ``to`` visits every module
    frames = Frames(to_frames(generator.to(device).synthesis(codes.to(device))))
    generator.to("cpu")
    return frames


def open_editor(config: Config) -> FrameEditor:
    """Invert a run's clip, or take the inversion from the cache.

    Raises:
        TempconsError: something the user can fix.
    """
    fetch_files(config)
    cache = Cache(Path(config.output.cache))
    clip = read_clip(config.clip, cache)
    device = pick_device(config.trainer, config.family)
    family = load_family(config.family, device, config.inversion.encoder)
    context = Context(family, cache, config.trainer, config.seed)
    licences = {name: registry.entry(name).licence for name in config.official_weights()}
    editor = FrameEditor(invert_person(config, clip, context), context, config.stitch, licences)
    _ = editor.scenes  # computes the geometry now, which takes seconds
    return editor
