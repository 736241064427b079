"""The frames that a run's report measures."""

import numpy as np

from tempcons.base.frames import centred_range, evenly_spaced
from tempcons.faces.edited_crops import EditedCrops
from tempcons.faces.geometry import Geometry
from tempcons.faces.openings import closed_eyes, lid_gaps
from tempcons.run.config import Config

MAX_REFERENCES = 32  # at most this many reference frames are measured, unless every frame is rendered
MAX_WHOLE = 128  # frames up to which a composited clip is measured whole
# A longer clip is measured on RUNS runs of RUN_LENGTH frames, and on up to BLINK_FRAMES frames with closed eyes.
RUNS, RUN_LENGTH, BLINK_FRAMES = 24, 3, 8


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
