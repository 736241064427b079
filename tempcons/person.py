"""Editing one person: the path from an inverted face to composited frames.

Runs, drafts and the app share this code. They differ only in how they render keyframes: with the phases and through
the cache, or directly in memory.
"""

from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import cached_property
from typing import NamedTuple

import numpy as np

from tempcons.compositing.baking.build import LayerSource, RunLayer, make_layer
from tempcons.compositing.baking.retouch import make_retouch_layer
from tempcons.compositing.composite import composite
from tempcons.compositing.settings import StitchConfig
from tempcons.config import Config
from tempcons.context import Context
from tempcons.editing.config import EditConfig
from tempcons.faces.align import align
from tempcons.faces.geometry import Geometry, estimate_geometry
from tempcons.family import Family
from tempcons.inversion.invert import invert
from tempcons.planning.plan import EditProbe, PlannedLayer, plan_layers
from tempcons.results import Aligned, Clip, Edited, Latents, Rendering


@dataclass(frozen=True)
class Person:
    """One face of a clip, tracked and inverted."""

    clip: Clip
    aligned: Aligned
    latents: Latents
    family: Family
    load_geometry: Callable[[], Geometry]

    @cached_property
    def geometry(self) -> Geometry:
        """The mesh, pose and masks. They are estimated lazily, since a run without compositing doesn't need them."""
        return self.load_geometry()

    @cached_property
    def probe(self) -> EditProbe:
        """The probe that measures the effect of an edit on this face."""
        return EditProbe(self.geometry, self.family)

    def select(self, indices: np.ndarray | range) -> "Person":
        """Return this person with a subset of the aligned frames."""
        geometry = self.geometry.select(indices)
        return Person(self.clip, geometry.aligned, self.latents.select(indices), self.family, lambda: geometry)


class Rendered(NamedTuple):
    """The keyframes of one layer."""

    edited: Edited  # the direct edit
    phases: dict[str, Rendering]  # by name, in order; empty if no phase ran

    @property
    def last(self) -> Rendering:
        """The output of the last phase, or else the direct edit. The layer is baked from it."""
        return [self.edited, *self.phases.values()][-1]


class EditedPerson(NamedTuple):
    """The result of :func:`edit_person`."""

    clip: Clip
    layers: list[RunLayer]  # from the bottom to the top
    keyframes: Rendered | None  # of the lowest layer that the user asked for; None if all are retouches
    sources: list[LayerSource | None]  # the inputs of each layer; None for a retouch


def invert_person(config: Config, clip: Clip, context: Context, needs_codes: bool = True) -> Person:
    """Track, align and invert the face that the settings select.

    Args:
        needs_codes: false skips the inversion, for an edit that renders nothing; all codes are then the mean code.

    Raises:
        TempconsError: there is no face, or the choice among several is ambiguous.
    """
    # A single frame has no cuts, and nothing in it moves.
    settings = config.align if len(clip.frames) > 1 else replace(config.align, scene_cuts=False, steady_s=0.0)
    aligned = align(clip, settings, context)
    if needs_codes:
        latents = invert(aligned, config.inversion, context, config.draft)
    else:
        codes = context.family.mean_code.expand(len(aligned.frames), -1, -1)
        latents = Latents(codes, aligned.frame_ids, context.family.generator, f"mean-{aligned.key}")
    return Person(clip, aligned, latents, context.family, lambda: estimate_geometry(clip, aligned, context.cache))


def edit_person(
    person: Person,
    edit: EditConfig,
    stitch: StitchConfig,
    render: Callable[[PlannedLayer], Rendered],
    background: Clip,
    context: Context,
    quick: bool = False,
    memory: dict[str, list[bytes]] | None = None,
) -> EditedPerson:
    """Bake a person's layers and composite them onto ``background``. Frames are composited lazily.

    Args:
        render: renders the keyframes of a layer.
        background: the person's clip or a part of it, which may already show the edits of other people.
        quick: see :func:`~tempcons.compositing.baking.build.make_layer`.
        memory: if given, layers are stored here instead of in the cache.

    Raises:
        TempconsError: the edit can't be applied to this face.
    """
    plan = plan_layers(edit, stitch, person.probe)
    layers, keyframes = [], []
    sources: list[LayerSource | None] = []
    for planned in plan:
        if planned.spec.retouch is not None:
            layers.append(make_retouch_layer(planned.spec.retouch, person.clip, person.geometry))
            sources.append(None)
            continue
        rendered = render(planned)
        source = LayerSource(person.clip, person.geometry, rendered.edited, rendered.last, planned.spec)
        layers.append(make_layer(source, stitch, context, quick, memory))
        sources.append(source)
        keyframes += [] if planned.spec.precedes_new_glasses else [rendered]
    main = keyframes[0] if keyframes else None
    return EditedPerson(composite(background, person.aligned.frame_ids, layers, edit.span), layers, main, sources)


def without_phases(edited: EditedPerson, person: Person, config: Config, background: Clip, context: Context) -> Clip:
    """Composite the ablation of an edit: the same keyframes, with layers baked from their direct edit."""
    layers = [
        layer if source is None else make_layer(replace(source, last=source.edited), config.stitch, context)
        for layer, source in zip(edited.layers, edited.sources, strict=True)
    ]
    return composite(background, person.aligned.frame_ids, layers, config.edit.span)
