"""A head's appearance, by which a person is told from the few others of a clip. This is no face recognition.

It has two halves: the face's shading on the chart, which hardly depends on the pose, and the colours around it.
"""

from functools import cache

import cv2
import numpy as np

from tempcons.faces import mesh
from tempcons.faces.head_tracking import MeshDetection
from tempcons.faces.mesh_tracking import CROP_PX, head_quad, map_mesh
from tempcons.faces.raster import Raster, rasterise
from tempcons.faces.template import load_template

# Cosine similarity. In 19 clips, the frames of one clip were above 0.91, and 99 % of the pairs of two clips below 0.8.
SAME_PERSON = 0.87
CHART_PX, BLUR_PX, BLACK = 64, 1.2, 20.0  # intensity that is added before a logarithm
BANDS, SIDES = 4, 48  # of the head crop from top to bottom, each with a histogram; px that are left out at its sides
BINS, RANGES = [8, 12, 12], [0, 256, 104, 200, 80, 176]  # of Y, Cr and Cb


def appearance_descriptor(sighting: MeshDetection) -> np.ndarray:
    """A unit vector; those of one person in one light have a product above ``SAME_PERSON``."""
    halves = _shading(sighting), _colours(sighting)
    return np.concatenate([half / (np.linalg.norm(half) + 1e-9) for half in halves]) / np.sqrt(2)


def _shading(sighting: MeshDetection) -> np.ndarray:
    points, chart = map_mesh(sighting.image.from_frame, sighting.measurement.points), _chart()
    image, on_face = cv2.GaussianBlur(sighting.image.pixels, (0, 0), BLUR_PX), chart.index >= 0
    unwrapped = np.log(cv2.remap(image, chart.interpolate(points[:, :2]), None, cv2.INTER_LINEAR) + BLACK)  # type: ignore[call-overload]
    symmetric = (unwrapped + unwrapped[:, ::-1])[on_face & on_face[:, ::-1]].ravel()
    return symmetric - symmetric.mean()


def _colours(sighting: MeshDetection) -> np.ndarray:
    crop = sighting.image.crop(head_quad(sighting.measurement.points))[:, SIDES : CROP_PX - SIDES]
    bands = np.split(cv2.cvtColor(crop, cv2.COLOR_RGB2YCrCb), BANDS)
    counts = np.stack([cv2.calcHist([band], [0, 1, 2], None, BINS, RANGES) for band in bands])
    for axis in (1, 2, 3):  # a colour at the edge of a bin counts in the next one too
        counts = counts + 0.15 * (np.roll(counts, 1, axis) + np.roll(counts, -1, axis))
    return np.sqrt(counts).ravel()


@cache
def _chart() -> Raster:
    template = load_template()
    uv = template.uv[: mesh.POINTS].astype(np.float64)
    points = (uv - uv.min(0)) / np.ptp(uv, axis=0) * (CHART_PX - 1)
    return rasterise(points, template.triangles[template.is_face], (CHART_PX, CHART_PX))
