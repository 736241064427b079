"""Search a frame for faces that aren't tracked yet, at any size and in any orientation."""

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np

from tempcons.faces import mesh
from tempcons.faces.detection import Detection, detect, detect_small
from tempcons.faces.mesh_detection import MeshDetection, find_mesh
from tempcons.faces.mesh_tracking import LOST
from tempcons.video.buffer import FrameBuffer

MIN_PRESENCE = 0.5  # presence score above which the mesh network confirms a face
CONFIDENT = 0.9  # above this confidence, the meshes of an image and of its mirror image agree
TURN_MARGIN = 1.2  # another orientation is chosen only if the face's quality is this many times higher there
TURNS = (0, 1, 3, 2)  # counter-clockwise quarter turns, the most likely first


class Candidate(NamedTuple):
    """A detected face that the mesh network confirms."""

    face: Detection
    mesh: MeshDetection

    @property
    def quality(self) -> float:
        """How sure both networks are, in [0, 1]."""
        return self.face.score * self.mesh.measurement.confidence


def upright_turn(detection: MeshDetection) -> int:
    """Return the counter-clockwise quarter turns, 0 to 3, that bring a face nearest to upright."""
    x, y, _ = detection.measurement.points[mesh.CHIN] - detection.measurement.points[mesh.FOREHEAD]
    return round(-np.arctan2(x, y) / (np.pi / 2)) % 4


def is_near(detection: MeshDetection, face: Detection, max_distance: float = 0.5) -> bool:
    """Return whether a mesh lies within ``max_distance`` box sides of a face."""
    return bool(np.linalg.norm(face.centre - detection.measurement.points[:, :2].mean(0)) < max_distance * face.side)


def search(
    frame: FrameBuffer, quarters: int, tracked: Sequence[MeshDetection] = (), small: bool = False
) -> list[Candidate]:
    """Return the untracked faces that the detector finds in one orientation, the most prominent first."""
    faces = detect_small(frame) if small and not quarters else detect(frame, quarters=quarters)
    return _confirm(frame, faces, quarters, tracked)


def search_thoroughly(frame: FrameBuffer, quarters: int, min_confidence: float) -> list[Candidate]:
    """Search for small faces too and, if there is none, in the other orientations.

    Args:
        min_confidence: the confidence that a mesh needs in the other orientations, where false detections are common.
    """
    if candidates := search(frame, quarters, small=True):
        return candidates
    for turn in (turn for turn in TURNS if turn != quarters):
        present = [candidate for candidate in search(frame, turn) if candidate.mesh.presence > LOST]
        candidates = [candidate for candidate in present if candidate.mesh.measurement.confidence >= min_confidence]
        if candidates:
            return candidates
    return []


def _confirm(
    frame: FrameBuffer, faces: list[Detection], quarters: int, tracked: Sequence[MeshDetection]
) -> list[Candidate]:
    known = list(tracked)
    confirmed = []
    for face in (face for face in faces if not any(is_near(detection, face) for detection in tracked)):
        candidate = Candidate(face, find_mesh(frame, face.points))
        if candidate.mesh.presence > MIN_PRESENCE:
            candidate = _best_orientation(frame, candidate, quarters)
            # A box around part of a face gives the same mesh as the higher-scoring box before it.
            if not any(map(candidate.mesh.is_at, known)):
                known.append(candidate.mesh)
                confirmed.append(candidate)
    return sorted(confirmed, key=lambda candidate: -candidate.face.side * candidate.face.score)


def _best_orientation(frame: FrameBuffer, candidate: Candidate, quarters: int) -> Candidate:
    """Detect a doubtful face again in the other orientations: both networks accept an inverted face as upright."""
    if candidate.mesh.measurement.confidence > CONFIDENT and upright_turn(candidate.mesh) == quarters:
        return candidate
    attempts = [
        Candidate(face, find_mesh(frame, face.points))
        for turn in TURNS
        for face in detect(frame, candidate.mesh.image.window, turn)
        if is_near(candidate.mesh, face)
    ]
    best = max([candidate, *attempts], key=lambda attempt: attempt.quality)
    if upright_turn(best.mesh) == upright_turn(candidate.mesh):
        return candidate if upright_turn(best.mesh) == quarters else best
    # A face whose mouth is covered looks much the same either way up, so a turn needs clear evidence.
    is_clear = best.mesh.measurement.confidence > CONFIDENT and best.quality > TURN_MARGIN * candidate.quality
    return best if is_clear else candidate
