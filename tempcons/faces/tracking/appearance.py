"""An appearance descriptor that tells apart the few people of one clip. It is not meant for face recognition.

It has two halves: the face's shading on the UV chart, which hardly depends on the pose, and colour histograms of the
head crop.
"""

from functools import cache

import cv2
import numpy as np

from tempcons.base.arrays import blur, sample
from tempcons.faces import mesh
from tempcons.faces.mesh_detection import MeshDetection
from tempcons.faces.mesh_tracking import CROP_PX, head_quad, map_mesh
from tempcons.faces.raster import Raster, rasterise
from tempcons.faces.template import load_template

# Threshold on the cosine similarity. In 19 clips, pairs of frames from one clip scored above 0.91, and 99 % of the
# pairs from different clips below 0.8.
SAME_PERSON = 0.87
SAME_SHADING = 0.9  # threshold on the similarity of the shading alone; different people in 28 clips scored up to 0.88
MAX_SKIN_CHANGE = 0.06  # largest change in the log colours of one person's unoccluded skin between two frames
CHART_PX = 64
BLUR_PX = 1.2
LOG_OFFSET = 20.0  # intensity that is added before taking the logarithm
BANDS = 4  # horizontal bands of the head crop, each with its own histogram
SIDE_MARGIN_PX = 48  # width of the strips at the left and right of the crop that the histograms ignore
BINS, RANGES = [8, 12, 12], [0, 256, 104, 200, 80, 176]  # histogram bins and ranges of Y, Cr and Cb


def appearance_descriptor(detection: MeshDetection) -> np.ndarray:
    """Return a unit vector; for one person in the same lighting, dot products exceed ``SAME_PERSON``."""
    halves = _shading_features(detection), _colour_histograms(detection)
    return np.concatenate([half / (np.linalg.norm(half) + 1e-9) for half in halves]) / np.sqrt(2)


def similarity_in_any_light(first: np.ndarray, second: np.ndarray) -> float:
    """Return the dot product of two descriptors or, if it is higher, that of their shading on the same scale.

    The shading survives a change of exposure or background, which the colour histograms don't.
    """
    shading = slice(-BANDS * int(np.prod(BINS)))
    return float(max(first @ second, 2 * first[shading] @ second[shading] + SAME_PERSON - SAME_SHADING))


def is_replaced(before: MeshDetection, after: MeshDetection) -> bool:
    """Return whether consecutive frames show different people. An occluder leaves part of the face as it was."""
    changes = np.abs(_log_chart(before) - _log_chart(after)).max(2)[_face_raster().index >= 0]
    descriptors = map(appearance_descriptor, (before, after))
    return np.percentile(changes, 25) > MAX_SKIN_CHANGE and similarity_in_any_light(*descriptors) < SAME_PERSON


def _log_chart(detection: MeshDetection) -> np.ndarray:
    points = map_mesh(detection.image.from_frame, detection.measurement.points)
    image = blur(detection.image.pixels, BLUR_PX)
    return np.log(sample(image, _face_raster().interpolate(points[:, :2]), padding="zeros") + LOG_OFFSET)


def _shading_features(detection: MeshDetection) -> np.ndarray:
    unwrapped = _log_chart(detection)
    on_face = _face_raster().index >= 0
    on_both_sides = on_face & on_face[:, ::-1]
    symmetric = (unwrapped + unwrapped[:, ::-1])[on_both_sides].ravel()
    return symmetric - symmetric.mean()


def _colour_histograms(detection: MeshDetection) -> np.ndarray:
    crop = detection.image.crop(head_quad(detection.measurement.points))[:, SIDE_MARGIN_PX : CROP_PX - SIDE_MARGIN_PX]
    bands = np.split(cv2.cvtColor(crop, cv2.COLOR_RGB2YCrCb), BANDS)
    counts = np.stack([cv2.calcHist([band], [0, 1, 2], None, BINS, RANGES) for band in bands])
    for axis in (1, 2, 3):  # soft binning: a colour also counts in the neighbouring bins
        counts = counts + 0.15 * (np.roll(counts, 1, axis) + np.roll(counts, -1, axis))
    return np.sqrt(counts).ravel()


@cache
def _face_raster() -> Raster:
    """Rasterise the face, without the rings around it, so that it fills a chart of ``CHART_PX``."""
    template = load_template()
    uv = template.uv[: mesh.POINTS].astype(np.float64)
    points = (uv - uv.min(0)) / np.ptp(uv, axis=0) * (CHART_PX - 1)
    return rasterise(points, template.triangles[template.is_face], (CHART_PX, CHART_PX))
