"""Find the faces of a picture that may be a drawing, lie on its side, or hold several portraits."""

from collections.abc import Iterator
from dataclasses import dataclass
from itertools import product

import cv2
import numpy as np

from tempcons.editing.styles.portrait import ALIGNED_LANDMARKS
from tempcons.faces import mesh
from tempcons.faces.detection import Detection, detect_small
from tempcons.faces.mesh_detection import find_mesh
from tempcons.faces.mesh_tracking import LOST
from tempcons.faces.template import load_template
from tempcons.video.buffer import RgbBuffer

MIN_CONFIDENCE = 0.5  # a mesh with at least this confidence fits its face
GUESS_SCORE = 0.5  # the score of a face that only the mesh network has found; it equals the detector's threshold
SURE_SCORE = 0.8  # a detection with this score counts as a face even if no mesh fits it
FALLBACK_WEIGHT = 0.8  # lowers the rank of a mesh from a blurred picture, or of a face that isn't upright


@dataclass(frozen=True)
class ExampleFace:
    """A face in an example picture."""

    points: np.ndarray  # (468, 3) in the picture's pixels
    confidence: float  # the mesh's confidence, in [0, 1]
    score: float  # the detector's score, in [0, 1]
    rank: float  # when several meshes cover one face, the one with the highest rank is kept

    @property
    def eye_distance(self) -> float:
        """The distance between the eyes in the picture's pixels, as if the face were frontal."""
        return float(load_template().pose_of(self.points).scale)

    def overlaps(self, other: ExampleFace) -> bool:
        """Return whether the centre of either face lies in the other's box."""
        first = Detection.around(self.points)
        second = Detection.around(other.points)
        return bool(np.linalg.norm(first.centre - second.centre) < max(first.side, second.side) / 2)


def find_faces(picture: np.ndarray) -> list[ExampleFace]:
    """Return the faces of a picture (H, W, 3) uint8, in any orientation, the largest first.

    Their meshes may fit poorly: if none is certainly a face, the result has the most likely one.
    """
    versions = picture, shaded(picture)
    # Both networks also accept many faces that are upside down, only less so. All four turns therefore compete.
    candidates = [face for quarters in range(4) for face in _detected(versions, quarters)]
    if all(face.confidence < MIN_CONFIDENCE for face in candidates):
        candidates += _guessed(versions)
    candidates.sort(key=lambda face: -face.rank)
    faces: list[ExampleFace] = []
    for face in candidates:
        is_face = face.confidence >= MIN_CONFIDENCE or face.score >= SURE_SCORE
        if is_face and not any(face.overlaps(better) for better in faces):
            faces.append(face)
    return sorted(faces, key=lambda face: -face.eye_distance) or candidates[:1]


def shaded(picture: np.ndarray) -> np.ndarray:
    """Blur a picture (H, W, 3) uint8. The networks know photos, and this turns lines into something like shading."""
    blurred = cv2.GaussianBlur(picture, (0, 0), min(picture.shape[:2]) / 150)
    return cv2.normalize(blurred, blurred, 0, 255, cv2.NORM_MINMAX)


def _detected(versions: tuple[np.ndarray, np.ndarray], quarters: int) -> Iterator[ExampleFace]:
    """Yield a mesh for each detection in the pictures after counter-clockwise quarter turns."""
    turned = [RgbBuffer(np.ascontiguousarray(np.rot90(version, quarters))) for version in versions]
    for first, detected_in in enumerate(turned):
        for face, (second, measured_in) in product(detect_small(detected_in), enumerate(turned)):
            points, confidence, _ = find_mesh(measured_in, face.points).measurement
            if confidence:
                across, down = points[mesh.CHIN, :2] - points[mesh.FOREHEAD, :2]
                rank = face.score * confidence * FALLBACK_WEIGHT ** bool(first or second or abs(across) > down)
                yield ExampleFace(_turned_back(points, detected_in.size, quarters), confidence, face.score, rank)


def _guessed(versions: tuple[np.ndarray, np.ndarray]) -> Iterator[ExampleFace]:
    """Yield meshes from where an upright portrait has its face: the mesh network accepts more than the detector."""
    size = np.array(versions[0].shape[1::-1])
    for version, scale, height in product(versions, (1.0, 0.7, 0.5), (0.5, 0.35)):
        guess = find_mesh(RgbBuffer(version), (ALIGNED_LANDMARKS - 0.5) * scale * size.min() + size * [0.5, height])
        points, confidence, _ = guess.measurement
        if guess.presence > LOST and confidence >= MIN_CONFIDENCE:
            yield ExampleFace(points, confidence, GUESS_SCORE, GUESS_SCORE * confidence)


def _turned_back(points: np.ndarray, size: tuple[int, int], quarters: int) -> np.ndarray:
    """Map points (N, 3) of a turned picture of ``size`` (H, W) to the picture before ``np.rot90``."""
    height, width = size
    for _ in range(quarters):
        points = np.column_stack([height - 1 - points[:, 1], points[:, 0], points[:, 2]])
        height, width = width, height
    return points
