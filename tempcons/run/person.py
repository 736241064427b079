"""Editing one person: the path from an inverted face to composited frames.

Runs, drafts and the app share this code. They differ only in how they render reference frames: with the phases and
through the cache, or directly in memory.
"""

import logging
from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any, NamedTuple

import numpy as np

from tempcons.base.runtime.stage_log import logged_stage
from tempcons.compositing.baking.build import LayerSource, make_layer
from tempcons.compositing.clip_layers import ClipLayer, SceneLayers
from tempcons.compositing.composite import Composite
from tempcons.compositing.layer import Layer, in_stack_order
from tempcons.compositing.reference_frames import MAX_PER_SCENE, select_references
from tempcons.compositing.settings import StitchConfig
from tempcons.consistency.edited_video import Rendering
from tempcons.consistency.monitoring.measuring import Measurements
from tempcons.consistency.settings import Recipe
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

    def select(self, indices: np.ndarray | range) -> "Person":
        """Return this person with a subset of the aligned frames."""
        kept = np.flatnonzero(np.isin(self.inverted_indices, indices))
        inverted = self.inverted.select(kept)
        latents = self.latents.select(kept)
        return Person(self.clip, self.geometry.select(indices), inverted, latents, self.family)


class PhaseResults(NamedTuple):
    """The reference frames of one layer."""

    edited: EditedCrops  # the direct edit
    phases: dict[str, Rendering]  # the results of the phases and the motion step by name, in order; empty if none ran
    measurements: Measurements | None = None  # the phases' measurements, which hold the source's flow
    before: Rendering | None = None  # the frames without the edit, with the motion of ``last``; None: as they were
    recipe: Recipe | None = None  # as the phases have used it
    plan: dict[str, Any] | None = None  # what each phase has trained with, as plain values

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


def invert_person(config: Config, clip: Clip, context: Context, for_any_edit: bool = True) -> Person:
    """Track, align and invert the face that the settings select.

    Args:
        for_any_edit: false inverts only what ``config.edit`` uses: reference frames for layers on the mesh, and nothing
            for ready layers, where all codes are the mean code.

    Raises:
        TempconsError: there is no face, or the choice among several is ambiguous.
    """
    family = context.family
    needs_codes = for_any_edit or config.generated_parts
    is_open = not needs_codes and all(layer.commercial_use for part in config.edit.parts for layer in part.stand_ins)
    with logged_stage("track and crop the face"):
        geometry = track_face(
            clip, config.align, family.size, context.cache, is_open, config.inversion.blurs_frame_edge
        )
        references = None if for_any_edit else _sufficient_references(config, EditProbe(geometry, family))
        crops = geometry.aligned if references is None else geometry.aligned.select(references)
        inverted = store_crops(crops, context.cache)
    if needs_codes:
        inversion = config.inversion if references is None else config.inversion.for_references()
        with logged_stage("invert"):
            latents = inversion.invert(inverted, context, config.draft)
    else:
        codes = family.mean_code.expand(len(inverted.frames), -1, -1)
        latents = Latents(codes, inverted.frame_ids, family.generator)
    return Person(
        clip, replace(geometry, aligned=inverted) if references is None else geometry, inverted, latents, family
    )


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


def edit_person(
    person: Person,
    edit: EditConfig,
    stitch: StitchConfig,
    render: Callable[[PlannedLayer], PhaseResults],
    background: Clip,
    context: Context,
    quick: bool = False,
) -> CompositedPerson:
    """Bake a person's layers and composite them onto ``background``. Frames are composited lazily.

    Args:
        render: renders the reference frames of a layer.
        background: the person's clip or a part of it, which may already show the edits of other people.
        quick: see :func:`~tempcons.compositing.baking.build.make_layer`.

    Raises:
        TempconsError: the edit can't be applied to this face.
    """
    is_idle = not any(part.strength for part in edit.parts)  # the phases would change the face all the same
    plan = [] if is_idle else plan_layers(edit, stitch, person.probe)
    fade_out = person.reconstruction.fade_out(person.clip.fps) if person.reconstruction else None
    layers = list[ClipLayer]()
    references = []
    sources: list[LayerSource | None] = []
    for planned in plan:
        if planned.spec.ready is not None:
            layers.append(planned.spec.ready.for_person(person.geometry))
            sources.append(None)
            continue
        rendered = render(planned)
        source = LayerSource(
            person.clip,
            person.geometry,
            rendered.edited,
            rendered.last,
            planned.spec,
            rendered.before,
            fade_out=fade_out,
        )
        with logged_stage("make the layer"):
            layers.append(make_layer(source, stitch, context, quick))
        sources.append(source)
        if not planned.spec.precedes_new_glasses:
            references += [(planned.edit.name, rendered)]
    composite = Composite(person.clip, person.geometry, layers, edit.span)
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
