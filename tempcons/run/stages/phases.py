"""The phases on a face, with the anchors that a recipe chooses for them."""

from dataclasses import replace

import numpy as np

from tempcons.compositing.reference_frames import FRONTAL_SINE, frame_quality
from tempcons.consistency.edited_video import AnchorWindow, anchor_windows
from tempcons.consistency.settings import Recipe
from tempcons.consistency.stage_names import MOVED
from tempcons.faces import mesh
from tempcons.faces.edited_crops import EditedCrops
from tempcons.faces.geometry import Geometry
from tempcons.networks.context import Context
from tempcons.run.cached_phases import CachedPhases
from tempcons.run.config import Config
from tempcons.run.person import PhaseResults
from tempcons.run.stages.measured_frames import measured_indices


def run_recipe(
    phase: str, edited: EditedCrops, geometry: Geometry, recipe: Recipe, config: Config, context: Context
) -> PhaseResults:
    """Run the phases that ``phase`` selects on a direct edit, given the geometry of its frames."""
    edited = with_anchors(edited, geometry, recipe, config)
    phases = CachedPhases.of(edited, recipe, context, measured_indices(edited, geometry, config))
    results = phases.run(phase)
    before = edited.unedited
    if MOVED in results and before is not None and edited.domain == "in":  # its layer holds the difference of the two
        before = phases.restore_motion(before)
    return PhaseResults(edited, results, phases.measurements, before, phases.used_recipe, phases.plan_record(phase))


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
