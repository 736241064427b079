"""Anchors, windows and scenes; which pairs an epoch visits, in which order, and what a batch holds."""

from dataclasses import replace
from itertools import pairwise

import pytest
import torch
from tiny import FIRST_ID, FRAMES, STRIDE, tiny_edited
from torch.utils.data import DistributedSampler

from tempcons.consistency.additions.patches import CENTRE_EVERY
from tempcons.consistency.edited_video import AnchorWindow, anchor_windows
from tempcons.consistency.pairs import AnchorPairDataModule, anchor_pairs, neighbour_pairs, stack_pair

IDS = [FIRST_ID + STRIDE * k for k in range(FRAMES)]
ANCHOR = IDS[FRAMES // 2]


def test_every_scene_has_its_middle_frame_as_anchor():
    windows = anchor_windows([range(0, 5), range(5, 9)], None, None)
    assert windows == (AnchorWindow(2, range(0, 5)), AnchorWindow(6, range(5, 9)))
    assert anchor_pairs(windows) == [(2, 0), (2, 1), (2, 3), (2, 4), (6, 5), (6, 7), (6, 8)]


def test_explicit_anchor_applies_only_to_its_scene():
    assert [w.anchor for w in anchor_windows([range(0, 4), range(4, 9)], None, 8)] == [1, 8]


def test_windows_of_a_long_scene_overlap_and_their_anchors_are_paired():
    windows = anchor_windows([range(11)], 4, None)
    assert [w.frames for w in windows] == [range(a, a + 4) for a in (0, 2, 4, 6, 7)]
    pairs = anchor_pairs(windows)
    assert {(1, 3), (3, 5), (5, 7), (7, 8)} <= set(pairs)
    assert len(pairs) == len(set(pairs))


@pytest.mark.parametrize("length", [2, 3, 7, 100])
@pytest.mark.parametrize("anchor", [None, 0, 12, 20])
def test_windows_cover_every_frame_and_no_pair_crosses_a_cut(length, anchor):
    scenes = [range(0, 1), range(1, 13), range(13, 21)]
    windows = anchor_windows(scenes, length, anchor)
    assert {i for window in windows for i in window.frames} == set(range(21))
    assert all(w.anchor in w.frames and len(w.frames) <= length for w in windows)
    assert anchor is None or anchor in [w.anchor for w in windows]
    scene_of = {i: scene for scene in scenes for i in scene}
    assert all(scene_of[a] == scene_of[b] for a, b in anchor_pairs(windows) + neighbour_pairs(scenes))


def visited(pairs: str, epoch: int = 0, seed: int = 0, pairs_per_step: int = 1) -> list[tuple[int, int]]:
    edited = tiny_edited()
    data = AnchorPairDataModule(edited, edited.codes, pairs, pairs_per_step=pairs_per_step, seed=seed)
    loader = data.train_dataloader()
    assert isinstance(loader.sampler, DistributedSampler)
    loader.sampler.set_epoch(epoch)
    return [tuple(pair) for batch in loader for pair in batch["frame_ids"].tolist()]


@pytest.mark.parametrize("pairs_per_step", [1, 3])
def test_an_epoch_visits_every_pair(pairs_per_step):
    anchors = [(ANCHOR, i) for i in IDS if i != ANCHOR]
    assert sorted(visited("anchor", pairs_per_step=pairs_per_step)) == anchors
    assert sorted(visited("neighbour")) == list(pairwise(IDS))
    assert sorted(visited("both")) == sorted(2 * anchors + list(pairwise(IDS)))


def test_the_order_depends_on_seed_and_epoch_alone():
    first = visited("both", epoch=1, seed=3)
    torch.manual_seed(99)
    assert visited("both", epoch=1, seed=3) == first
    assert visited("both", epoch=2, seed=3) != first != visited("both", epoch=1, seed=4)


def test_the_steps_at_the_centre_take_the_pair_with_the_rare_frame():
    edited = replace(tiny_edited(), rarity=torch.tensor([1.0, 0, 0, 0, 0]))
    data = AnchorPairDataModule(edited, edited.codes, "both", rare_frames=True)
    pairs = [tuple(batch["frame_ids"][0].tolist()) for batch in data.train_dataloader()]
    assert set(pairs[CENTRE_EVERY - 1 :: CENTRE_EVERY]) == {(ANCHOR, FIRST_ID)}


def test_batch_contents_match_its_frame_ids():
    edited = tiny_edited()
    data = AnchorPairDataModule(edited, edited.codes, "both", edited.aligned, pairs_per_step=2)
    for batch in data.train_dataloader():
        positions = [[IDS.index(i) for i in pair] for pair in batch["frame_ids"].tolist()]
        assert torch.equal(batch["codes"], edited.codes[torch.tensor(positions)])
        for name, video in {
            "direct": edited.frames,
            "input": edited.aligned,
            "target": edited.aligned,
        }.items():
            assert torch.equal(batch[name], torch.stack([video.images(pair) for pair in positions])), name


def test_out_of_domain_there_is_no_input():
    edited = replace(tiny_edited(), domain="out")
    batch = next(iter(AnchorPairDataModule(edited, edited.codes).train_dataloader()))
    assert set(batch) == {"frame_ids", "codes", "direct"}


def test_stacking_puts_the_anchors_first():
    pairs = torch.tensor([[10, 11], [20, 21], [30, 31]])
    assert stack_pair(pairs).tolist() == [10, 20, 30, 11, 21, 31]
