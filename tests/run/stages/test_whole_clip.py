"""What a long clip needs: lids that close, anchors with open eyes, rare frames, and a sample for the report."""

from dataclasses import replace
from types import SimpleNamespace

import numpy as np
import pytest
import torch
from brushes import shared_clip
from tiny import tiny_edited
from videos import demo_clip

from tempcons.api import compose
from tempcons.base.cache import Cache
from tempcons.base.frames import Frames
from tempcons.consistency.edited_video import anchor_windows
from tempcons.consistency.pairs import AnchorPairDataModule
from tempcons.faces import mesh
from tempcons.faces.align import track_face
from tempcons.faces.lids import refine_lids
from tempcons.faces.openings import closed_eyes, lid_gaps, opening_rarity
from tempcons.faces.template import load_template
from tempcons.run.metrics.kept_motion import kept_motion
from tempcons.run.report.full_frames import compared_range
from tempcons.run.stages.phases import measured_indices, with_anchors
from tempcons.video.clip import read_clip

pytestmark = pytest.mark.slow


def track(path, frames, folder):
    config = compose(f"clip.path={path}", f"clip.num_frames={frames}")
    return track_face(read_clip(config.clip, Cache(folder)), config.align, 256, Cache(folder))


@pytest.fixture(scope="module")
def talking(tmp_path_factory):
    return track(demo_clip(), 9, tmp_path_factory.mktemp("talking"))


@pytest.fixture(scope="module")
def blinking(tmp_path_factory):
    return track(shared_clip("whole/slow_blink.mp4"), 40, tmp_path_factory.mktemp("blinking"))


def with_blink(points, frames):
    points = points.copy()
    for upper, lower in map(mesh.opposite_points, (mesh.LEFT_EYE, mesh.RIGHT_EYE)):
        points[np.ix_(frames, upper)] = points[np.ix_(frames, lower)]
    return points


def long_edit(count):
    frames = Frames(np.zeros((count, 8, 8, 3), np.uint8))
    scenes = (range(count),)
    fields = {"codes": torch.zeros(count, 1, 1), "frame_ids": np.arange(count), "frames": frames, "aligned": frames}
    return replace(tiny_edited("out"), **fields, scenes=scenes, windows=anchor_windows(scenes, None, None))


def test_the_tracker_closes_the_lids_in_a_blink(blinking):
    assert {8, 9, 10} <= set(np.flatnonzero(closed_eyes(lid_gaps(blinking.points)))) <= set(range(6, 14))


def test_lids_leave_the_pose_as_it_is(talking):
    points = with_blink(talking.in_crop(0, 256)[None], [0])[0]
    opened = refine_lids(talking.aligned.frames.take(0), points)
    assert lid_gaps(opened[None]) > 0.04 > lid_gaps(points[None])
    np.testing.assert_allclose(
        *(load_template().pose_of(one).to_image(np.eye(3)) for one in (points, opened)), atol=1e-6
    )


def test_a_frozen_video_has_neither_motion_nor_blinks(blinking):
    source = blinking.aligned.frames
    videos = {"same": source, "frozen": source.select([30] * len(source))}
    kept = kept_motion(videos, source, blinking, [(t, t + 1) for t in range(15)])
    assert (kept["same"]["followed"], kept["same"]["blinks"]) == pytest.approx((1, 1))
    assert (kept["frozen"]["followed"], kept["frozen"]["blinks"]) == pytest.approx((0, 0), abs=0.1)


def test_a_frozen_face_has_no_lip_motion(tmp_path):
    talking = track(shared_clip("people/speaker.mp4"), 20, tmp_path)
    source = talking.aligned.frames
    videos = {"same": source.select(range(len(source))), "frozen": source.select([4] * len(source))}
    kept = kept_motion(videos, source, talking, [(0, 1)])
    assert kept["same"]["lip_motion"] == pytest.approx(1)
    assert kept["frozen"]["lip_motion"] < 0.1


def test_half_the_motion_is_half_followed_and_a_clip_may_have_no_blink(talking):
    source = talking.aligned.frames
    there_and_back = source.select([0, 4] + [0] * 7)
    only_there = source.select([0] + [4] * 8)
    kept = kept_motion({"half": only_there}, there_and_back, talking, [(0, 1), (1, 2)])["half"]
    assert kept["followed"] == pytest.approx(0.5, abs=0.1)
    assert kept["blinks"] is None


def test_the_default_anchor_is_no_blink_and_the_papers_is_the_middle(talking):
    geometry = replace(talking, points=with_blink(talking.points, [3, 4, 5]))

    def anchor(*settings):
        config = compose(*settings)
        return with_anchors(long_edit(9), geometry, config.recipe, config).anchor

    assert anchor() not in (3, 4, 5)
    assert anchor("recipe=paper") == 4
    assert anchor("anchor=5") == 5


def test_a_long_clip_is_measured_on_a_sample_with_its_blink_unless_all_is_asked_for(talking):
    geometry = SimpleNamespace(points=with_blink(talking.points[:1].repeat(3000, 0), [1234]))
    sample = measured_indices(long_edit(3000), geometry, compose("edit=nada_sketch"))
    assert len(sample) < 100
    assert {0, 1, 1234, 1499, 2998, 2999} <= set(sample)
    for setting in "metrics=all", "phase=both":
        assert len(measured_indices(long_edit(3000), geometry, compose("edit=nada_sketch", setting))) == 3000


@pytest.mark.parametrize(
    ("setting", "frames", "compared"),
    [("edit=beard", 100, 48), ("metrics=all", 100, 100), ("recipe=paper", 100, 100), ("metrics=all", 3000, 300)],
)
def test_the_delivered_video_is_measured_around_the_anchor(setting, frames, compared):
    edited = long_edit(frames)
    clip = SimpleNamespace(frame_ids=edited.frame_ids)
    span = compared_range(clip, edited.frame_ids[edited.anchor], compose(setting).every_frame)
    assert len(span) == compared
    assert abs(span[compared // 2] - edited.anchor) <= 1


def test_the_steps_that_see_the_face_meet_a_rare_blink():
    openings = torch.full((300, 3, 5), 0.05)
    openings[7, 1:, 4] = 0.01
    edited = replace(long_edit(300), rarity=opening_rarity(openings))

    def blinks(rare_frames):
        batches = AnchorPairDataModule(edited, edited.codes, rare_frames=rare_frames).train_dataloader()
        return [step for step, batch in zip(range(30), batches, strict=False) if 7 in batch["frame_ids"]]

    assert len(blinks(False)) <= 1
    assert sum(step % 3 == 2 for step in blinks(True)) >= 4
