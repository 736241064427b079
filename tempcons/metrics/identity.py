"""Whether a face stays the same person: TL-ID between neighbouring frames, TG-ID between all.

Source: Tzaban et al. 2022, "Stitch it in Time: GAN-Based Facial Editing of Real Videos", Section 5. Differs: no pair
across a cut. Face embeddings are never stored.
"""

import pickle
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from pathlib import Path

import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.errors import WeightsError
from tempcons.frames import Frames
from tempcons.metrics.evaluate import VideoMetrics
from tempcons.metrics.ewarp import safe_ratio

IDENTITY = ("tl_id", "tg_id")
FACENET_RECORD = {
    "name": "facenet-vggface2",
    "kind": "face recognition",
    "licence": "MIT",
    "card": "https://github.com/timesler/facenet-pytorch",
}
FACENET_FILE = "20180402-114759-vggface2.pt"  # as facenet-pytorch keeps it
FACE_SHARE = 0.7  # of the crop's side: about what the network was trained on
SIZE = 160  # px, the network's
BATCH = 8

# Images (B, 3, 160, 160) in [-1, 1] to embeddings (B, C) of unit length.
FaceNetwork = Callable[[Tensor], Tensor]


def is_downloaded() -> bool:
    """Whether :func:`load_face_network` works offline."""
    from facenet_pytorch.models.inception_resnet_v1 import get_torch_home

    return Path(get_torch_home(), "checkpoints", FACENET_FILE).is_file()


def load_face_network(device: torch.device) -> FaceNetwork:
    """Inception-ResNet trained on VGGFace2, which facenet-pytorch's own loader fetches and keeps (110 MB).

    Raises:
        WeightsError: it can't be fetched, or is damaged.
    """
    from facenet_pytorch import InceptionResnetV1

    try:
        network = InceptionResnetV1(pretrained="vggface2")
    except (OSError, EOFError, RuntimeError, pickle.UnpicklingError) as error:
        what = f"metrics.identity needs facenet-pytorch's face network, which can't be loaded ({error})"
        raise WeightsError("metrics", what, "go online once, or leave metrics.identity out") from error
    return network.requires_grad_(False).eval().to(device)


def with_identity(
    metrics: Mapping[str, VideoMetrics],
    videos: Mapping[str, Frames],
    source: Frames,
    scenes: Sequence[range],
    network: FaceNetwork,
    device: torch.device,
) -> dict[str, VideoMetrics]:
    """Adds the :func:`identity_scores` to the metrics of aligned videos."""
    scores = identity_scores({name: videos[name] for name in metrics}, source, scenes, network, device)
    return {name: replace(of, summary=of.summary | scores[name]) for name, of in metrics.items()}


def identity_scores(
    videos: Mapping[str, Frames], source: Frames, scenes: Sequence[range], network: FaceNetwork, device: torch.device
) -> dict[str, dict[str, float | None]]:
    """``tl_id`` and ``tg_id`` of aligned videos, by name: 1 where a face is as constant as the source's."""
    usual, scores = similarities(embed(source, network, device), scenes), {}
    for name, frames in videos.items():
        own = similarities(embed(frames, network, device), scenes)
        scores[name] = {metric: safe_ratio(*pair) for metric, *pair in zip(IDENTITY, own, usual, strict=True)}
    return scores


@torch.no_grad()
def embed(frames: Frames, network: FaceNetwork, device: torch.device) -> Tensor:
    """Embeddings (T, C) of the faces in aligned frames."""
    edge = round((1 - FACE_SHARE) / 2 * frames.size[0])
    found = []
    for at in range(0, len(frames), BATCH):
        faces = frames.images(slice(at, at + BATCH))[..., edge : frames.size[0] - edge, edge : frames.size[1] - edge]
        small = F.interpolate(faces.to(device), (SIZE, SIZE), mode="bilinear", antialias=True)
        found.append(network(small).cpu())
    return torch.cat(found)


def similarities(faces: Tensor, scenes: Iterable[range]) -> tuple[float | None, float | None]:
    """Mean cosine of neighbouring frames, and of all pairs, each within its scene; None where there are none.

    Args:
        faces: (T, C) embeddings of unit length.
        scenes: positions of each scene's frames.
    """
    near, every = [], []
    for scene in scenes:
        cosines = faces[scene.start : scene.stop] @ faces[scene.start : scene.stop].T
        first, second = torch.triu_indices(len(scene), len(scene), offset=1)
        near.append(cosines.diagonal(1))
        every.append(cosines[first, second])
    local, whole = (torch.cat(pairs) for pairs in (near, every))
    return (local.mean().item(), whole.mean().item()) if len(local) else (None, None)
