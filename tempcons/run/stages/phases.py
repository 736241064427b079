"""The phases on a face: a layer's direct edit, its anchors, and the frames that its report measures."""

from dataclasses import replace
from typing import cast

import numpy as np

from tempcons.base.frames import centred_range, evenly_spaced
from tempcons.base.runtime.stage_log import logged_stage
from tempcons.compositing.reference_frames import FRONTAL_SINE, frame_quality
from tempcons.consistency.driver import Phases
from tempcons.consistency.edited_video import AnchorWindow, anchor_windows
from tempcons.consistency.settings import Recipe
from tempcons.consistency.stage_names import MOVED
from tempcons.faces import mesh
from tempcons.faces.edited_crops import EditedCrops
from tempcons.faces.geometry import Geometry
from tempcons.faces.openings import closed_eyes, lid_gaps
from tempcons.networks.context import Context
from tempcons.run.config import Config
from tempcons.run.person import Person, PhaseResults
from tempcons.run.planning.plan import PlannedLayer
from tempcons.run.stages.reference_frames import direct_edit, reference_indices

MAX_REFERENCES = 32  # at most this many reference frames are measured, unless every frame is rendered
MAX_WHOLE = 128  # frames up to which a composited clip is measured whole
# A longer clip is measured on RUNS runs of RUN_LENGTH frames, and on up to BLINK_FRAMES frames with closed eyes.
RUNS, RUN_LENGTH, BLINK_FRAMES = 24, 3, 8


def phases_of_layer(config: Config, person: Person, layer: PlannedLayer, context: Context) -> Phases:
    """Edit a layer's reference frames one by one, and return their phases, which haven't run yet."""
    kind = layer.spec.kind
    indices = reference_indices(person, layer.spec, config)
    is_baked = config.composites or len(person.clip.frames) == 1
    note = f"as {kind} layer from {len(indices)} reference frames" if is_baked else f"on {len(indices)} frames"
    with logged_stage("direct edit", f"{layer.edit.name}, {note}"):
        edited = direct_edit(person, layer.edit, indices, config, context, is_baked, kind == "replacement")
    return phases_of(edited, person.geometry.select(indices), config.recipe_of(kind), config, context)


def phases_of(edited: EditedCrops, geometry: Geometry, recipe: Recipe, config: Config, context: Context) -> Phases:
    """Return the phases of a direct edit, given the geometry of its frames."""
    edited = with_anchors(edited, geometry, recipe, config)
    return Phases.of(edited, recipe, context, measured_indices(edited, geometry, config))


def results_of(phases: Phases) -> PhaseResults:
    """Return what a layer is baked from, once the :func:`phases_of` its reference frames have run."""
    edited = cast(EditedCrops, phases.video)
    before = edited.unedited
    if MOVED in phases.results and before is not None and edited.domain == "in":  # its layer holds their difference
        before = phases.restore_motion(before)
    return PhaseResults(edited, phases, before)


def with_anchors(edited: EditedCrops, geometry: Geometry, recipe: Recipe, config: Config) -> EditedCrops:
    """Return a direct edit with the recipe's anchors, given the geometry of its frames. A user's anchor stays."""
    chosen = None if config.anchor is None else edited.frame_ids.tolist().index(config.anchor)
    windows = anchor_windows(edited.scenes, config.anchor_window, chosen)
    if not recipe.typical_anchor:
        return replace(edited, windows=windows)

    def with_typical_anchor(window: AnchorWindow) -> AnchorWindow:
        if window.anchor == chosen:
            return window
        typical = typical_frame(geometry.select(window.frames))
        return replace(window, anchor=window.frames[typical])

    return replace(edited, windows=tuple(map(with_typical_anchor, windows)))


def typical_frame(geometry: Geometry) -> int:
    """Return the index of a still, unoccluded frame with open eyes, whose pose and mouth are near the median.

    All frames are pulled towards the anchor, so its blink or blur would spread.
    """
    views = np.array([geometry.pose(index).view[:2] for index in range(len(geometry))]) / FRONTAL_SINE
    features = np.column_stack([2 * views, mesh.expression(geometry.points)])
    distances = np.square(features - np.median(features, axis=0)).sum(1)
    return int(np.argmax(frame_quality(geometry) / (1 + distances)))


def measured_indices(edited: EditedCrops, geometry: Geometry, config: Config) -> np.ndarray:
    """Return the ascending indices of the measured frames, which include the anchor; ``geometry`` is of all of them.

    Of reference frames, these are the ones around the anchor. Of a long clip, they are short runs from all over it, and
    frames of its blinks. A run that ends with the crops, compares methods or sets ``every_frame`` measures all frames.
    """
    count = len(edited.frame_ids)
    if not config.renders_every_frame:
        return np.array(centred_range(edited.anchor, count, MAX_REFERENCES))
    needs_all = config.phase != "full" or config.every_frame or config.is_compared or config.metrics.identity
    if count <= MAX_WHOLE or needs_all:
        return np.arange(count)
    runs = np.add.outer(evenly_spaced(count - RUN_LENGTH + 1, RUNS), range(RUN_LENGTH))
    closed = np.flatnonzero(closed_eyes(lid_gaps(geometry.points)))
    blinks = closed[evenly_spaced(len(closed), min(len(closed), BLINK_FRAMES))]
    return np.unique([*runs.flat, edited.anchor, *blinks])
