"""The encoder that comes with the package."""

import torch

from tempcons.networks.face_encoder import FaceEncoder


@torch.no_grad()
def test_rows_of_a_level_are_alike():
    codes = FaceEncoder(levels=(2, 1, 4), style_dim=16, rank=8)(torch.rand(2, 3, 48, 48))
    assert codes.shape == (2, 7, 16)
    levels = codes.split([2, 1, 4], dim=1)
    for level in levels:
        assert torch.equal(level, level[:, :1].expand_as(level))
    assert not torch.equal(levels[0][:, 0], levels[1][:, 0])
    assert not torch.equal(levels[1][:, 0], levels[2][:, 0])
