"""TL-ID and TG-ID, with a fake network that embeds a face's colour, and the loader's errors."""

import math
from dataclasses import replace

import facenet_pytorch
import numpy as np
import pytest
import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.base.cache import hash_file
from tempcons.base.frames import Frames
from tempcons.errors import WeightsError
from tempcons.networks.weights import registry
from tempcons.networks.weights.settings import FACE_RECOGNITION
from tempcons.run.metrics.columns import columns_of
from tempcons.run.metrics.identity import embed, identity_scores, is_downloaded, load_face_network, similarities

pytestmark = pytest.mark.slow

CPU = torch.device("cpu")


def colours(images: Tensor) -> Tensor:
    """The mean colour, of length 1."""
    assert images.shape[1:] == (3, 160, 160)
    return F.normalize((images + 1).mean(dim=(2, 3)))


def faces(*colours: tuple[int, int, int]) -> Frames:
    """Return one frame per colour, with a grey border that is outside the face."""
    video = np.full((len(colours), 40, 40, 3), 77, np.uint8)
    video[:, 6:34, 6:34] = np.array(colours, np.uint8)[:, None, None]
    return Frames(video)


RED, GREEN, BOTH = (200, 0, 0), (0, 200, 0), (200, 200, 0)


def test_neighbours_and_all_pairs_are_compared_within_their_scenes():
    embeddings = embed(faces(RED, BOTH, GREEN, RED, RED), colours, CPU)
    half = math.sqrt(0.5)
    assert similarities(embeddings, [range(3), range(3, 5)]) == pytest.approx(
        ((half + half + 1) / 3, (2 * half + 0 + 1) / 4)
    )
    assert similarities(embeddings, [range(1), range(1, 2)]) == (None, None)


def test_identity_as_stable_as_the_source_scores_1():
    videos = {"direct": faces(RED, GREEN, RED), "result": faces(GREEN, GREEN, GREEN)}
    scores = identity_scores(videos, faces(RED, RED, RED), [range(3)], colours, CPU)
    assert scores["result"] == pytest.approx({"tl_id": 1, "tg_id": 1})
    assert scores["direct"] == pytest.approx({"tl_id": 0, "tg_id": 1 / 3}, abs=1e-6)
    assert columns_of(scores)[-2:] == ["tl_id", "tg_id"]
    assert "tl_id" not in columns_of({"direct": {"e_warp": 0.1}})


@pytest.fixture
def torch_copy(tmp_path, monkeypatch):
    """The place of the weights in PyTorch's cache, on an offline machine that has none."""
    for name, value in {"TEMPCONS_CACHE": tmp_path, "TORCH_HOME": tmp_path / "torch", "TEMPCONS_OFFLINE": 1}.items():
        monkeypatch.setenv(name, str(value))
    (tmp_path / "torch" / "checkpoints").mkdir(parents=True)
    return tmp_path / "torch" / "checkpoints" / registry.entry(FACE_RECOGNITION).file


def test_the_network_is_not_downloaded_offline(torch_copy):
    assert not is_downloaded()
    with pytest.raises(WeightsError, match=r"TEMPCONS_OFFLINE is set.*fetch facenet-vggface2=FILE"):
        load_face_network(CPU)


def test_a_copy_in_pytorchs_cache_is_used_if_it_has_the_published_hash(torch_copy, monkeypatch):
    published = facenet_pytorch.InceptionResnetV1(classify=True, num_classes=3)
    torch.save(published.state_dict(), torch_copy, _use_new_zipfile_serialization=False)  # as it is published
    with pytest.raises(WeightsError, match="281cebca expected"):
        load_face_network(CPU)
    item = replace(registry.entry(FACE_RECOGNITION), sha256=hash_file(torch_copy))
    monkeypatch.setitem(registry.entries(), FACE_RECOGNITION, item)
    assert is_downloaded()
    published.classify = False
    faces = torch.rand(1, 3, 160, 160)
    assert torch.allclose(load_face_network(CPU)(faces), published.eval()(faces), atol=1e-6)
