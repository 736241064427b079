"""Re-identification: group unambiguous track fragments (tracklets) into one track per person.

When faces come close or one occludes another, position alone can't tell who is who afterwards, but appearance can.
After a cut, appearance is the only cue.
"""

from collections.abc import Sequence
from functools import cached_property
from itertools import combinations

import numpy as np
import torch

from tempcons.errors import UncertainIdentityError, id_ranges
from tempcons.faces.crop import centre_and_axis, corners, crop_face
from tempcons.faces.track import MIN_TRACK_FRAMES, OCCLUSION_DISTANCE, Detection, Track, format_box, prominence
from tempcons.family import Family, load_own_encoder
from tempcons.frames import Frames, to_images
from tempcons.networks.face_encoder import FaceEncoder

# Thresholds on the cosine distance of embeddings. Measured: tracklets of one take were below 0.12 apart, different
# people above 0.3, and a man and his recoloured copy above 0.21.
SAME_PERSON_DISTANCE, OTHER_PERSON_DISTANCE = 0.16, 0.2
MIN_TRACKLET_PROMINENCE = 0.02  # relative to the most prominent tracklet; drops false detections and brief glimpses

SIZE = 128  # px of a crop
INNER_FACE = np.s_[..., 20:118, 16:112]  # the part of FFHQ's crop that has little background
FRAMES_PER_TRACKLET = 5


class FaceEmbedder:
    """Face embeddings for re-identification: the encoder's features minus those of the mean face.

    The networks are loaded lazily, because most clips show one person.

    Args:
        faces: all detections of each frame. A face next to another one may be occluded, and is avoided.
    """

    def __init__(self, frames: Frames, faces: Sequence[Sequence[Detection]], family: Family) -> None:
        self.frames, self.faces, self.family = frames, faces, family

    @cached_property
    def encoder(self) -> FaceEncoder:
        return load_own_encoder()[0]

    @cached_property
    def mean_features(self) -> np.ndarray:
        """The encoder's features of the generator's mean face."""
        mean_face = self.family.generator.to("cpu").synthesis(self.family.mean_code[None].cpu())
        return self._features(torch.nn.functional.interpolate(mean_face, (SIZE, SIZE), mode="area"))

    def __call__(self, tracklets: Sequence[Track]) -> np.ndarray:
        """Embed N tracklets as unit vectors (N, D), which are close for the same person."""
        embeddings = np.stack([self._embed(tracklet) for tracklet in tracklets])
        return embeddings / np.linalg.norm(embeddings, axis=1, keepdims=True)

    def _embed(self, tracklet: Track) -> np.ndarray:
        near = {
            index: [other.distance(face) < OCCLUSION_DISTANCE * face.side for other in self.faces[index]]
            for index, face in tracklet.items()
        }
        # every face is near itself
        unoccluded = sorted(index for index in tracklet if sum(near[index]) < 2) or sorted(tracklet)
        indices = sorted(
            {unoccluded[round(index)] for index in np.linspace(0, len(unoccluded) - 1, FRAMES_PER_TRACKLET)}
        )
        quads = corners(*centre_and_axis(np.stack([tracklet[index].points for index in indices])))
        crops = [
            crop_face(self.frames.take(index), quad, SIZE, fade=True)
            for index, quad in zip(indices, quads, strict=True)
        ]
        return (self._features(to_images(np.stack(crops))) - self.mean_features).mean(0)

    @torch.no_grad()
    def _features(self, crops: torch.Tensor) -> np.ndarray:
        return self.encoder.features(crops[INNER_FACE].clamp(-1, 1)).numpy()


def group_by_identity(tracklets: Sequence[Track], embedder: FaceEmbedder) -> list[Track]:
    """Merge tracklets into people, the most similar first; tracklets that have a frame in common are never merged."""
    threshold = MIN_TRACKLET_PROMINENCE * max(map(prominence, tracklets), default=0)
    people = [tracklet for tracklet in tracklets if prominence(tracklet) > threshold]
    pairs = [(a, b) for a, b in combinations(range(len(people)), 2) if not people[a].keys() & people[b].keys()]
    if not pairs:
        return people
    embeddings = embedder(people)
    groups = [{number} for number in range(len(people))]
    distances = 1 - embeddings @ embeddings.T
    for a, b in sorted(pairs, key=lambda pair: distances[pair]):
        if distances[a, b] > SAME_PERSON_DISTANCE:
            break
        group_a, group_b = (next(group for group in groups if number in group) for number in (a, b))
        if group_a is not group_b and not any(people[i].keys() & people[j].keys() for i in group_a for j in group_b):
            group_a |= group_b
            groups.remove(group_b)
    return [{index: face for number in sorted(group) for index, face in people[number].items()} for group in groups]


def check_unambiguous(chosen: Track, people: Sequence[Track], embedder: FaceEmbedder, frame_ids: np.ndarray) -> None:
    """Raise InputError if another track is so similar to the chosen one that it may show the same person."""
    disjoint = [person for person in people if len(person) >= MIN_TRACK_FRAMES and not person.keys() & chosen.keys()]
    if not disjoint:
        return
    first, *others = embedder([chosen, *disjoint])
    for person, embedding in zip(disjoint, others, strict=True):
        if 1 - first @ embedding < OTHER_PERSON_DISTANCE:
            ids = frame_ids[sorted(person)]
            finding = (
                f"the face in frames {id_ranges(ids.tolist())} at {format_box(person)} may be the chosen one or not"
            )
            remedy = (
                f"edit the parts separately: clip.start={ids[0]} clip.num_frames={ids[-1] - ids[0] + 1}, and the rest"
            )
            raise UncertainIdentityError("align", finding, remedy)


def frames_showing_others(chosen: Track, faces: Sequence[Sequence[Detection]], scenes: Sequence[range]) -> np.ndarray:
    """Return a mask (T,) of the frames that show only others: the chosen person is not in the scene, or occluded."""
    shows_others = np.zeros(len(faces), bool)
    for scene in scenes:
        visible = sorted(chosen.keys() & set(scene))
        if not visible:
            shows_others[scene.start : scene.stop] = any(faces[index] for index in scene)
            continue
        centres = np.array([chosen[index].centre for index in visible])
        sides = [chosen[index].side for index in visible]
        for index in set(scene) - set(visible):
            centre = [np.interp(index, visible, column) for column in centres.T]
            side = float(np.interp(index, visible, sides))
            large = [face for face in faces[index] if face.side > side / 2]
            shows_others[index] = any(
                np.linalg.norm(face.centre - centre) < OCCLUSION_DISTANCE * side for face in large
            )
    return shows_others
