"""Geometry without a network: the template on given landmarks, with given masks."""

import cv2
import numpy as np

from tempcons.faces.geometry import Geometry
from tempcons.faces.head import MASK_PX
from tempcons.faces.mesh_tracking import head_quad
from tempcons.faces.template import load_template


def geometry_of(aligned, points=None, masks=(1, 0, 0, 0), worn=(False, False, False)):
    """``masks``: face, hair, occluder and glasses, the same in all frames; ``worn``: glasses, beard, hat."""
    count = len(aligned.frame_ids)
    points = np.stack(list(map(load_template().fit_to_landmarks, aligned.landmarks))) if points is None else points
    png = cv2.imencode(".png", (255 * np.broadcast_to(masks, (MASK_PX, MASK_PX, 4))).astype(np.uint8))[1]
    return Geometry(
        aligned=aligned,
        points=points,
        velocity=np.zeros((count, 2)),
        confidence=np.ones(count),
        quads=np.stack(list(map(head_quad, points))),
        light=np.full((count, 3), 150.0),
        encoded_masks=np.fromiter([png] * count, object),
        encoded_foreign=np.fromiter([np.zeros(0, np.uint8)] * count, object),
        captions=np.fromiter([np.zeros((0, 4))] * count, object),
        tracks=np.searchsorted(aligned.cuts, aligned.frame_ids, "right"),
        people=np.searchsorted(aligned.cuts, aligned.frame_ids, "right"),
        worn=np.broadcast_to(worn, (count, 3)),
    )
