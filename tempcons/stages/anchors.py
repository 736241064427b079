"""Choosing the anchors of a recipe. The other frames are pulled towards theirs, so a blink or a blur would spread."""

from dataclasses import replace

import numpy as np

from tempcons.compositing.baking.keyframes import FRONTAL_SINE, frame_quality
from tempcons.config import Config
from tempcons.consistency.settings import Recipe
from tempcons.faces import mesh
from tempcons.faces.geometry import Geometry
from tempcons.results import Edited, anchor_windows


def with_anchors(edited: Edited, geometry: Geometry, recipe: Recipe, config: Config) -> Edited:
    """Return a direct edit with the recipe's anchors, given the geometry of its frames. A user's anchor stays."""
    chosen = None if config.anchor is None else edited.frame_ids.tolist().index(config.anchor)
    windows = anchor_windows(edited.scenes, config.anchor_window, chosen)
    if recipe.typical_anchor:
        windows = tuple(
            window
            if window.anchor == chosen
            else replace(window, anchor=window.frames[typical_frame(geometry.select(window.frames))])
            for window in windows
        )
    return replace(edited, windows=windows)


def typical_frame(geometry: Geometry) -> int:
    """Return the index of a still, unoccluded frame with open eyes, whose pose and mouth are near the median."""
    views = np.array([geometry.pose(index).view[:2] for index in range(len(geometry))]) / FRONTAL_SINE
    features = np.column_stack([2 * views, mesh.expression(geometry.points)])
    distances = np.square(features - np.median(features, axis=0)).sum(1)
    return int(np.argmax(frame_quality(geometry) / (1 + distances)))
