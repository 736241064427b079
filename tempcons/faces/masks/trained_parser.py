"""The packaged head parser, as the tracker calls it."""

import numpy as np

from tempcons.faces.crop import source_to_crop
from tempcons.faces.masks import parsing
from tempcons.faces.masks.covering import find_covering
from tempcons.faces.masks.parsing import MASK_PX
from tempcons.faces.tracking.head_tracking import MeshDetection, Parser, colour_difference, log_colours
from tempcons.faces.tracking.mesh_tracking import map_mesh

MAX_REUSE_FRAMES = 4  # frames that may reuse the last parsed masks
MAX_CHANGED_FRACTION = 0.02  # fraction of the crop that may have changed when masks are reused


def trained_parser() -> Parser:
    """Return the packaged head parser. It reuses its last masks while the crop hardly changes."""
    network = parsing.load_parser()
    parsed_colours, masks, age = np.empty(0), np.empty(0), MAX_REUSE_FRAMES

    def parse(detection: MeshDetection, quad: np.ndarray, crop: np.ndarray) -> np.ndarray:
        nonlocal parsed_colours, masks, age
        colours, age = log_colours(crop), age + 1
        if age > MAX_REUSE_FRAMES or (colour_difference(colours, parsed_colours) > 1).mean() > MAX_CHANGED_FRACTION:
            parsed_colours, masks, age = colours, parsing.parse(network, crop), 0
            points = map_mesh(source_to_crop(quad, MASK_PX), detection.measurement.points)
            if (covering := find_covering(crop, points)) is not None:
                masks[covering > 0, :3] = 0, 0, 1
        return masks

    return parse
