"""Which frame a code belongs to, also after it has been edited or mixed with others."""

import pytest
import torch

from tempcons.networks.frame_keys import find_frames, has_key, with_keys, without_keys
from tempcons.run.baselines.controls import smooth_codes

NUMBERS = torch.arange(400)  # more than any period


@pytest.fixture
def codes():
    return with_keys(0.4 * torch.randn(len(NUMBERS), 3, 512), NUMBERS)


def test_each_code_finds_its_frame_among_any_selection(codes):
    assert torch.equal(find_frames(codes, NUMBERS), NUMBERS)
    assert find_frames(codes[[345, 7]], torch.tensor([7, 176, 345])).tolist() == [2, 0]


def test_a_key_survives_a_direction_that_is_added_to_all_rows(codes):
    edited = codes + 0.5 * torch.randn(512)
    assert has_key(edited).all()
    assert torch.equal(find_frames(edited, NUMBERS), NUMBERS)


def test_a_mix_belongs_to_the_frame_with_the_largest_weight(codes):
    assert torch.equal(find_frames(codes.lerp(codes.mean(0), 0.9), NUMBERS), NUMBERS)
    assert torch.equal(find_frames(smooth_codes(codes, 6.0), NUMBERS)[12:-12], NUMBERS[12:-12])
    assert find_frames(codes[[3, 3]].lerp(codes[200], torch.tensor([0.4, 0.6]).view(2, 1, 1)), NUMBERS).tolist() == [
        3,
        200,
    ]


def test_ordinary_codes_have_no_key(codes):
    plain = without_keys(codes)
    assert not has_key(plain).any()
    assert torch.equal(plain[:, :-1], codes[:, :-1])
