"""Editing one person: the path from an inverted face to composited frames.

Runs, drafts and the app share this code. They differ only in how they render reference frames: with the phases and
through the cache, or directly in memory.
"""

import logging
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import NamedTuple

import numpy as np

from tempcons.base.runtime.stage_log import logged_stage
from tempcons.compositing.baking.build import LayerSource, make_layer
from tempcons.compositing.clip_layers import ClipLayer, SceneLayers
from tempcons.compositing.composite import Composite
from tempcons.compositing.layer import Layer, in_stack_order
from tempcons.compositing.reference_frames import MAX_PER_SCENE, select_references
from tempcons.compositing.settings import StitchConfig
from tempcons.consistency.driver import Phases
from tempcons.consistency.edited_video import Rendering
from tempcons.editing.config import EditConfig
from tempcons.editing.inversion.latents import Latents
from tempcons.faces.align import store_crops, track_face
from tempcons.faces.aligned import Aligned
from tempcons.faces.edited_crops import EditedCrops
from tempcons.faces.geometry import Geometry
from tempcons.networks.context import Context
from tempcons.networks.family import Family
from tempcons.run.config import Config
from tempcons.run.metrics.reconstruction import Reconstruction
from tempcons.run.planning.plan import EditProbe, PlannedLayer, plan_layers
from tempcons.video.clip_frames import Clip
from tempcons.video.span import Span

log = logging.getLogger(__name__)


@dataclass(frozen=True)
class Person:
    """One face of a clip, tracked and inverted."""

    clip: Clip
    geometry: Geometry  # the geometry of all frames that show the face
    inverted: Aligned  # the crops that were inverted: all frames with the face, or only the reference frames
    latents: Latents  # the codes of the inverted frames, and their generator
    family: Family
    reconstruction: Reconstruction | None = None  # None unless a run has measured it

    @property
    def aligned(self) -> Aligned:
        """The crops of all frames that show the face."""
        return self.geometry.aligned

    @property
    def inverted_indices(self) -> np.ndarray:
        """The indices of the inverted frames among the aligned ones."""
        return np.searchsorted(self.aligned.frame_ids, self.latents.frame_ids)

    @cached_property
    def probe(self) -> EditProbe:
        """The probe that measures the effect of an edit on this face."""
        return EditProbe(self.geometry, self.family)

    def select(self, indices: np.ndarray | range) -> Person:
        """Return this person with a subset of the aligned frames."""
        kept = np.flatnonzero(np.isin(self.inverted_indices, indices))
        inverted = self.inverted.select(kept)
        latents = self.latents.select(kept)
        return Person(self.clip, self.geometry.select(indices), inverted, latents, self.family)


class PhaseResults(NamedTuple):
    """The reference frames of one layer."""

    edited: EditedCrops  # the direct edit
    runner: Phases | None = None  # its phases, once they have run; None if it has none
    before: Rendering | None = None  # the frames without the edit, with the motion of ``last``; None: as they were

    @property
    def phases(self) -> dict[str, Rendering]:
        """The results of the phases and the motion step by name, in order."""
        return self.runner.results if self.runner else {}

    @property
    def last(self) -> Rendering:
        """The output of the last stage, or else the direct edit. The layer is baked from it."""
        return [self.edited, *self.phases.values()][-1]


class CompositedPerson(NamedTuple):
    """The result of :func:`edit_person`."""

    clip: Clip
    composite: Composite
    rendered: list[tuple[str, PhaseResults]]  # the edit's name and result, for each generated layer that was asked for
    sources: list[LayerSource | None]  # the inputs of each layer; None for a ready one

    @property
    def references(self) -> PhaseResults | None:
        """The result of the first layer that the user asked for; None if none needs the generator."""
        return self.rendered[0][1] if self.rendered else None

    def reusable_layers(self) -> tuple[Layer, ...] | None:
        """Return the layers of the longest scene; None if the edit needs the generator's pixels for each frame."""
        pairs = zip(self.composite.layers, self.sources, strict=True)
        asked = [layer for layer, source in pairs if not (source and source.spec.precedes_new_glasses)]
        scene = int(np.argmax([len(scene) for scene in self.composite.geometry.aligned.scenes]))
        baked = [layer.of_scene(scene)[0] for layer in asked if isinstance(layer, SceneLayers)]
        return in_stack_order(baked) if len(baked) == len(asked) else None


def track_person(config: Config, clip: Clip, context: Context, for_any_edit: bool = True) -> Person:
    """Track and align the face that the settings select. All its codes are the mean code, until it is inverted.

    Args:
        for_any_edit: false keeps only the crops that ``config.edit`` uses, such as reference frames.

    Raises:
        TempconsError: there is no face, or the choice among several is ambiguous.
    """
    family = context.family
    needs_codes = for_any_edit or config.generated_parts
    is_open = not needs_codes and all(layer.commercial_use for part in config.edit.parts for layer in part.stand_ins)
    blurs_edge = config.inversion.blurs_frame_edge
    with logged_stage("track and crop the face"):
        geometry = track_face(clip, config.align, family.size, context.cache, is_open, blurs_edge)
        references = None if for_any_edit else _sufficient_references(config, EditProbe(geometry, family))
        crops = geometry.aligned if references is None else geometry.aligned.select(references)
        crops = store_crops(crops, context.cache)
    if references is None:
        geometry = replace(geometry, aligned=crops)
    codes = family.mean_code.expand(len(crops.frames), -1, -1)
    return Person(clip, geometry, crops, Latents(codes, crops.frame_ids, family.generator), family)


def invert_person(config: Config, clip: Clip, context: Context) -> Person:
    """Like :func:`track_person`, and invert all frames, so that any edit can be tried."""
    person = track_person(config, clip, context)
    return replace(person, latents=config.inversion.invert(person.inverted, context, config.draft))


def _sufficient_references(config: Config, probe: EditProbe) -> np.ndarray | None:
    """Return the indices of the reference frames if all layers lie on the mesh; None if all frames must be inverted."""
    if config.excerpt_frames is None or config.renders_every_frame:
        return None
    if any(layer.spec.kind == "replacement" for layer in plan_layers(config.edit, config.stitch, probe)):
        log.info("edit: all %d frames are inverted, because the edit replaces pixels", len(probe.geometry))
        return None
    references = select_references(probe.geometry, min(MAX_PER_SCENE, config.excerpt_frames))
    references = np.union1d(references, np.flatnonzero(probe.geometry.aligned.frame_ids == config.anchor))
    return references if len(references) < len(probe.geometry) else None


def layers_of(person: Person, edit: EditConfig, stitch: StitchConfig) -> list[PlannedLayer]:
    """Plan a person's layers. An edit at strength 0 has none, as the phases would change the face all the same."""
    return plan_layers(edit, stitch, person.probe) if any(part.strength for part in edit.parts) else []


def edit_person(
    person: Person,
    plan: Sequence[PlannedLayer],
    rendered: Iterable[PhaseResults],
    span: Span,
    stitch: StitchConfig,
    background: Clip,
    context: Context,
    quick: bool = False,
) -> CompositedPerson:
    """Bake a person's layers and composite them onto ``background``. Frames are composited lazily.

    Args:
        rendered: the reference frames of each layer that isn't ready, in order.
        background: the person's clip or a part of it, which may already show the edits of other people.
        quick: see :func:`~tempcons.compositing.baking.build.make_layer`.

    Raises:
        TempconsError: the edit can't be applied to this face.
    """
    pending = iter(rendered)
    fade_out = person.reconstruction.fade_out(person.clip.fps) if person.reconstruction else None
    layers = list[ClipLayer]()
    references = []
    sources: list[LayerSource | None] = []
    for planned in plan:
        if planned.spec.ready is not None:
            layers.append(planned.spec.ready.for_person(person.geometry))
            sources.append(None)
            continue
        frames = next(pending)
        source = LayerSource(
            person.clip, person.geometry, frames.edited, frames.last, planned.spec, frames.before, fade_out=fade_out
        )
        with logged_stage("make the layer"):
            layers.append(make_layer(source, stitch, context, quick))
        sources.append(source)
        if not planned.spec.precedes_new_glasses:
            references += [(planned.edit.name, frames)]
    composite = Composite(person.clip, person.geometry, layers, span)
    return CompositedPerson(composite.onto(background), composite, references, sources)


def without_phases(
    edited: CompositedPerson, config: Config, background: Clip, context: Context, frame_ids: np.ndarray
) -> Clip:
    """Composite the ablation of an edit, with layers baked from the direct edit. Only ``frame_ids`` may be read."""
    stitch = config.stitch
    shown = range(frame_ids[0], frame_ids[-1] + 1)
    layers = [
        layer
        if source is None
        else make_layer(replace(source, last=source.edited, before=None, shown=shown), stitch, context)
        for layer, source in zip(edited.composite.layers, edited.sources, strict=True)
    ]
    return replace(edited.composite, layers=layers).onto(background)
