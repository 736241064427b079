"""Where lids or lips open, the phases see an occlusion and not flicker."""

from dataclasses import replace

import pytest
import torch
from tiny import FRAMES, SIZE, ZeroFlow, tiny_edited, tiny_lpips, tiny_recipe

from tempcons.consistency.flow_masks import FlowMaskCallback, RenderedPair
from tempcons.consistency.pairs import AnchorPairDataModule
from tempcons.faces.opening_masks import OpeningMasks

LEFT = (..., slice(7, 9), slice(6, 10))
RIGHT = (..., slice(7, 9), slice(22, 26))
MOUTH = (..., slice(24, 27), slice(14, 18))


def wink(frames: int, mouth_gap: float = 0.0) -> OpeningMasks:
    """Return masks in which the left eye is closed in frame 1, and the right one jitters."""
    openings = torch.tensor([[x, y, 0.1, 0.05, 0.05] for x, y in ((0.5, 0.8), (0.25, 0.25), (0.75, 0.25))])
    openings = openings.repeat(frames, 1, 1)
    openings[:, 0, 4] = mouth_gap
    openings[1, 1:, 4] = torch.tensor([0.01, 0.047])
    return OpeningMasks(openings)


def test_a_closed_eye_is_invisible_in_both_frames_of_a_pair():
    pair = RenderedPair(torch.zeros(2, 3, SIZE, SIZE), SIZE, tiny_lpips())
    openings = wink(2).unoccluded([0, 1], [1, 0], SIZE)
    mask = FlowMaskCallback(ZeroFlow(), SIZE, tiny_recipe())(pair, None, openings).mask
    assert mask[LEFT].max() == 0
    assert mask[RIGHT].min() > 0.9
    assert mask[..., 16:, :].min() > 0.9


def test_a_closed_eye_is_no_difference_for_the_pixels_around_it():
    images = torch.zeros(2, 3, SIZE, SIZE)
    images[1][LEFT] = 0.8
    pair = RenderedPair(images, SIZE, tiny_lpips())
    openings = wink(2).unoccluded([0, 1], [1, 0], SIZE)
    flow = FlowMaskCallback(ZeroFlow(), SIZE, tiny_recipe())(pair, None, openings)
    assert pair.distance_map(flow.warped).max() < 1e-6


def test_only_the_pairs_with_the_wink_have_an_occluded_eye():
    edited = replace(tiny_edited(), masks=wink(FRAMES))
    dataset = AnchorPairDataModule(edited, edited.codes).dataset
    assert dataset.load([2, 1])["unoccluded"][LEFT].max() == 0
    assert dataset.load([2, 3])["unoccluded"].min() == 1


@pytest.mark.parametrize(("has_target", "visibility"), [(False, 0), (True, 1)])
def test_a_mouth_that_stays_open_is_compared_only_if_a_target_keeps_its_teeth(has_target, visibility):
    edited = replace(tiny_edited(), masks=wink(FRAMES, mouth_gap=0.07))
    target = edited.frames if has_target else None
    unoccluded = AnchorPairDataModule(edited, edited.codes, target=target).dataset.load([2, 3])["unoccluded"]
    assert unoccluded[MOUTH].unique().tolist() == [visibility]
    assert unoccluded[LEFT].min() == 1
