"""Re-identification: which person a new track shows."""

from collections import defaultdict, deque
from collections.abc import Callable, Collection, Sequence

import numpy as np

from tempcons.faces.mesh_detection import MeshDetection
from tempcons.faces.tracking.appearance import SAME_PERSON, appearance_descriptor

GALLERY_SIZE = 24  # number of appearance descriptors that are kept for each person
Similarity = Callable[[np.ndarray, np.ndarray], float]


class People:
    """The people of a clip, numbered from 0 as they appear, and by size among those who appear together.

    Args:
        similarity: compares two appearance descriptors when a face first appears. :meth:`reconsider` uses the stricter
            dot product instead, because it runs on many frames and so has many chances of a false match.
        known: descriptors of person 0, from an earlier pass.

    Attributes:
        in_scene: where each person of the current scene was last seen.
    """

    def __init__(self, similarity: Similarity, known: Sequence[np.ndarray]) -> None:
        self.in_scene: dict[int, MeshDetection] = {}
        self._similarity = similarity
        self._known = known
        # For each person, the people who have shared a frame with them, and so can't be the same person.
        self._rivals = defaultdict[int, set[int]](set)
        self._galleries = [deque[np.ndarray](maxlen=GALLERY_SIZE)] if known else []

    def remember(self, person: int, face: MeshDetection) -> None:
        """Add a view of a person."""
        self._galleries[person].append(appearance_descriptor(face))

    def likeness(self, person: int, descriptor: np.ndarray, similarity: Similarity = np.dot) -> float:
        """Return the similarity of a descriptor to the nearest view of a person."""
        views = [*self._galleries[person], *(self._known if person == 0 else ())]
        return max((similarity(descriptor, view) for view in views), default=0.0)

    def identify(self, faces: Sequence[MeshDetection], tracked: Collection[int]) -> list[int]:
        """Return the person of each new face in a frame, given the people who are tracked elsewhere in it."""
        absent = set(range(len(self._galleries))) - set(tracked)
        matched = dict[int, int]()
        descriptors = enumerate(map(appearance_descriptor, faces))
        scores = [
            (self.likeness(person, new, self._similarity), index, person)
            for index, new in descriptors
            for person in absent
        ]
        for score, index, person in sorted(scores, reverse=True):
            # A person who returns in a new pose may look different. So also match a face that appears where they were
            # last seen, or in a scene that has shown nobody else.
            last = self.in_scene.get(person)
            is_alone = len(self.in_scene) == len(faces) == 1
            is_back = last is not None and (is_alone or faces[index].is_at(last))
            if (score > SAME_PERSON or is_back) and index not in matched and person not in matched.values():
                matched[index] = person
        for index, face in enumerate(faces):
            if matched.setdefault(index, len(self._galleries)) == len(self._galleries):
                self._galleries.append(deque(maxlen=GALLERY_SIZE))
            self.remember(matched[index], face)
            self.in_scene[matched[index]] = face
        for person in (present := {*tracked, *matched.values()}):
            self._rivals[person] |= present
        return [matched[index] for index in range(len(faces))]

    def reconsider(self, person: int, face: MeshDetection) -> int:
        """Identify a tracked face again, and return its person. A half-hidden face may have been mistaken for new."""
        if not (earlier := set(range(person)) - self._rivals[person]):
            return person
        descriptor = appearance_descriptor(face)
        score, known = max((self.likeness(known, descriptor), known) for known in earlier)
        if score <= SAME_PERSON:
            return person
        self._galleries[person].clear()
        if person == len(self._galleries) - 1:  # free this person's id for the next new person
            self._galleries.pop()
        self._rivals[known] |= self._rivals.pop(person) - {person}
        for rival in self._rivals[known] - {known}:
            self._rivals[rival].add(known)
        self.in_scene[known] = self.in_scene.pop(person)
        return known
