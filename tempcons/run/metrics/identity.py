"""Identity consistency of a face: TL-ID between neighbouring frames, TG-ID between all pairs of frames.

Source: Tzaban et al. 2022, "Stitch it in Time: GAN-Based Facial Editing of Real Videos", Section 5. Unlike there, pairs
across a cut are skipped. Face embeddings are never stored.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence

import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.base.frames import Frames
from tempcons.consistency.metrics.ewarp import safe_ratio
from tempcons.networks.weights import registry
from tempcons.networks.weights.fetch import fetch_packaged
from tempcons.networks.weights.pickles import read_pickle
from tempcons.networks.weights.settings import FACE_RECOGNITION

IDENTITY = ("tl_id", "tg_id")
FACE_FRACTION = 0.7  # central part of the crop that is used; similar to the network's training crops
INPUT_PX = 160
BATCH = 8

# Maps images (B, 3, 160, 160) in [-1, 1] to embeddings (B, C) of unit length.
FaceNetwork = Callable[[Tensor], Tensor]


def is_downloaded() -> bool:
    """Return whether :func:`load_face_network` works offline."""
    return registry.entry(FACE_RECOGNITION).is_on_machine


def load_face_network(device: torch.device) -> FaceNetwork:
    """Load facenet-pytorch's Inception-ResNet trained on VGGFace2 (MIT). It is fetched if it is missing (110 MB).

    Raises:
        WeightsError: the weights can't be downloaded, or aren't the published ones.
    """
    from facenet_pytorch import InceptionResnetV1

    fetch_packaged([FACE_RECOGNITION])
    path = registry.verified_file(FACE_RECOGNITION)
    state = read_pickle(path)
    network = InceptionResnetV1()
    # The embedding doesn't need the classifier of VGGFace2's people.
    network.load_state_dict({name: tensor for name, tensor in state.items() if not name.startswith("logits.")})
    return network.requires_grad_(False).eval().to(device)


def identity_scores(
    videos: Mapping[str, Frames], source: Frames, scenes: Sequence[range], network: FaceNetwork, device: torch.device
) -> dict[str, dict[str, float | None]]:
    """Return ``tl_id`` and ``tg_id`` per aligned video; 1 means that identity is as stable as in the source."""
    reference = similarities(embed(source, network, device), scenes)
    scores = {}
    for name, frames in videos.items():
        values = similarities(embed(frames, network, device), scenes)
        scores[name] = {metric: safe_ratio(*pair) for metric, *pair in zip(IDENTITY, values, reference, strict=True)}
    return scores


@torch.no_grad()
def embed(frames: Frames, network: FaceNetwork, device: torch.device) -> Tensor:
    """Return the embeddings (T, C) of the faces in aligned frames."""
    margin = round((1 - FACE_FRACTION) / 2 * frames.size[0])
    rows, columns = (slice(margin, side - margin) for side in frames.size)
    embeddings = []
    for i in range(0, len(frames), BATCH):
        faces = frames.images(slice(i, i + BATCH))[..., rows, columns]
        small = F.interpolate(faces.to(device), (INPUT_PX, INPUT_PX), mode="bilinear", antialias=True)
        embeddings.append(network(small).cpu())
    return torch.cat(embeddings)


def similarities(faces: Tensor, scenes: Iterable[range]) -> tuple[float | None, float | None]:
    """Return the mean cosine similarity of neighbouring frames and of all pairs within a scene; None without pairs.

    Args:
        faces: (T, C) embeddings of unit length.
        scenes: frame indices of each scene.
    """
    neighbours = []
    all_pairs = []
    for scene in scenes:
        cosines = faces[scene.start : scene.stop] @ faces[scene.start : scene.stop].T
        first, second = torch.triu_indices(len(scene), len(scene), offset=1)
        neighbours.append(cosines.diagonal(1))
        all_pairs.append(cosines[first, second])
    tl = torch.cat(neighbours)
    tg = torch.cat(all_pairs)
    return (tl.mean().item(), tg.mean().item()) if len(tl) else (None, None)
