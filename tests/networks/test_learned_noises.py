"""The generator's trainable per-channel noise maps."""

import numpy as np
import pytest
import torch
from small_family import one_edit, small_family
from tiny import tiny_codes, tiny_generator, tiny_mobile

from tempcons.editing.load import load_edit
from tempcons.networks.weights.fitted_generator import adapt_to_format_1


@torch.no_grad()
@pytest.mark.parametrize("make", [tiny_generator, tiny_mobile])
def test_learned_noises_begin_as_the_networks_own(make):
    base = make(seed=3)
    clip = make(seed=3)
    for network in (base, clip):
        for layer in network.convolutions():
            layer.noise["weight"].fill_(0.5)
    codes = tiny_codes(base, 2)
    images = clip.learn_noises([8, 16])
    assert [tuple(image.shape) for image in images] == [(1, side, side, clip.channels[side]) for side in (8, 16)]
    assert all(image.requires_grad for image in images)
    torch.testing.assert_close(clip.synthesis(codes), base.synthesis(codes))

    images[1][0, ..., 2] += 1
    changed = clip.synthesis(codes)
    assert (changed - base.synthesis(codes)).abs().max() > 0.01


@torch.no_grad()
def test_the_noises_of_format_1_change_with_the_last_row_of_the_codes():
    base = tiny_mobile(seed=3)
    clip = tiny_mobile(seed=3)
    codes = tiny_codes(base, 2)
    [images] = clip.learn_noises([8])
    images.data = torch.cat([images, torch.ones_like(images)])
    adapt_to_format_1(clip, clip.state_dict())
    codes[:, -1, 0] = torch.tensor([0.0, 0.5])
    still, moved = (clip.synthesis(codes) - base.synthesis(codes)).abs().amax(dim=(1, 2, 3))
    assert still < 1e-5 < 0.01 < moved


def test_edits_leave_a_spare_row_as_it_is(tmp_path):
    np.save(tmp_path / "ones.npy", np.ones(16))
    codes = torch.zeros(2, 8, 16)
    apply = load_edit(one_edit("direction", file=str(tmp_path / "ones.npy")), small_family()).apply
    assert torch.equal(apply(codes, tiny_generator())[0], codes + 1)
    generator = tiny_mobile()
    edited = apply(codes, generator)[0]
    assert torch.equal(edited[:, :-1], codes[:, :-1] + 1)
    assert torch.equal(edited[:, -1], codes[:, -1])
