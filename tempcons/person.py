"""Editing one person: the one way from an inverted face to composited frames.

Runs, drafts, the page and the report all take it. They differ in how keyframes are rendered: with the phases and into
the cache, or directly and in memory.
"""

from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import cached_property
from typing import NamedTuple

import numpy as np

from tempcons.compositing.composite import composite
from tempcons.compositing.keyframes import PER_SCENE, select_keyframes
from tempcons.compositing.layers import Layer, LayerSource, make_layer
from tempcons.compositing.propagation import dense_keyframes
from tempcons.compositing.settings import LayerSpec, StitchConfig
from tempcons.config import Config
from tempcons.context import Context
from tempcons.editing.config import EditConfig
from tempcons.faces.align import align
from tempcons.faces.geometry import Geometry, estimate_geometry
from tempcons.family import Family
from tempcons.inversion.invert import invert
from tempcons.planning.plan import EditProbe, PlannedLayer, plan_layers
from tempcons.results import Aligned, Clip, Edited, Latents, Rendering

DRAFT_SPARSER = 3.0  # times as far apart are the keyframes of a draft's replacement; other layers have one a scene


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
        """Estimated when it is first needed: a run that ends with the phases needs none."""
        return self.load_geometry()

    @cached_property
    def probe(self) -> EditProbe:
        """What edits do to this face."""
        return EditProbe(self.geometry, self.family)

    def select(self, indices: np.ndarray | range) -> "Person":
        """The same with some of the aligned frames."""
        geometry = self.geometry.select(indices)
        return Person(self.clip, geometry.aligned, self.latents.select(indices), self.family, lambda: geometry)


class Rendered(NamedTuple):
    """The keyframes of one layer."""

    edited: Edited  # the direct edit
    phases: dict[str, Rendering]  # by name, in order; empty without them

    @property
    def last(self) -> Rendering:
        """What the layer is made from."""
        return [self.edited, *self.phases.values()][-1]


class EditedPerson(NamedTuple):
    """The result of :func:`edit_person`."""

    clip: Clip
    layers: list[Layer]  # from the bottom to the top
    keyframes: Rendered  # of the lowest layer that the user asked for


def invert_person(config: Config, clip: Clip, context: Context) -> Person:
    """Track and invert the face that the settings choose.

    Raises:
        TempconsError: no face, or no certain choice among several.
    """
    # A single frame has no cuts, and nothing in it moves.
    settings = config.align if len(clip.frames) > 1 else replace(config.align, scene_cuts=False, steady_s=0.0)
    aligned = align(clip, settings, context)
    latents = invert(aligned, config.inversion, context, config.draft)
    return Person(clip, aligned, latents, context.family, lambda: estimate_geometry(clip, aligned, context.cache))


def keyframe_indices(person: Person, spec: LayerSpec, config: Config) -> np.ndarray:
    """Indices of the aligned frames that a run renders for a layer."""
    every = np.arange(len(person.aligned.frame_ids))
    if config.renders_every_frame:
        return every
    if spec.kind == "replacement":
        chosen = dense_keyframes(person.aligned, person.clip.fps, spec.part, DRAFT_SPARSER if config.draft else 1.0)
    else:
        chosen = select_keyframes(person.geometry, 1 if config.draft else PER_SCENE)
    return np.union1d(chosen, every[person.aligned.frame_ids == config.anchor])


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
    """A person's layers, and the ``background`` with them; its frames are composited as they are read.

    Args:
        render: gives the keyframes of each layer of the edit.
        background: the person's clip or a part of it, which may have the edits of other people.
        quick: see :func:`~tempcons.compositing.layers.make_layer`.
        memory: layers are kept here in place of the cache.

    Raises:
        TempconsError: something the user can fix.
    """
    layers, keyframes = [], []
    for planned in plan_layers(edit, stitch, person.probe):
        rendered = render(planned)
        source = LayerSource(person.clip, person.geometry, rendered.edited, rendered.last, planned.spec)
        layers.append(make_layer(source, stitch, context, quick, memory))
        keyframes.append(rendered)
    main = next(one for one, layer in zip(keyframes, layers, strict=True) if not layer.makes_room)
    return EditedPerson(composite(background, person.aligned.frame_ids, layers, edit.span), layers, main)
