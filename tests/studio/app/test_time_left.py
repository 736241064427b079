"""The time left of a job, estimated from its events."""

import re
from collections.abc import Sequence
from dataclasses import replace

import numpy as np
import pytest

from tempcons.base.runtime.events import Event, LoopProgress, StageFinished, StageReused, StageStarted
from tempcons.studio.app.time_left import Estimate, Stage, equivalent_frames, run_stages

STAGES = [Stage(name, name, 600) for name in "abc"]
COSTS_S = {"clip": 2, "faces": 7, "geometry": 1, "align": 1, "rough_codes": 28, "codes": 27, "invert": 34}
INVERSION = [Stage(name, name, cost_s) for name, cost_s in COSTS_S.items()]


def stage(name: str, start_s: float, end_s: float, *loop: tuple[float, int, int]) -> list[Event]:
    progress = [LoopProgress(done, total, time_s=time_s) for time_s, done, total in loop]
    return [StageStarted(name, time_s=start_s), *progress, StageFinished(name, time_s=end_s)]


EVENTS = [
    *stage("clip", 0, 2),
    *stage("faces", 2, 9, (7, 19, 25)),
    *stage("geometry", 9, 10),
    *stage("align", 10, 11),
    *stage("rough_codes", 11, 39, (24, 1, 2), (37, 2, 2)),
    *stage("codes", 39, 66, (64, 1, 1)),
    *stage("invert", 66, 100, (75, 1, 4), (83, 2, 4), (90, 3, 4), (97, 4, 4)),
]


def follow(estimate: Estimate, events: Sequence[Event]) -> tuple[np.ndarray, np.ndarray]:
    """Return the estimated and the true time left in each second of a job."""
    total = int(events[-1].time_s)
    pending = list(events)
    left = []
    for now in range(total):
        while pending[0].time_s <= now:
            estimate.observe(pending.pop(0))
        left.append(estimate.update(now).left_s)
    return np.array(left), total - np.arange(total)


def slowed(slowdown) -> list[Event]:
    elapsed = np.cumsum([slowdown(second) for second in range(104)]) - slowdown(0)
    return [replace(event, time_s=float(elapsed[int(event.time_s)])) for event in EVENTS]


@pytest.mark.parametrize("factor", [1.0, 1.2])
def test_time_left_counts_down_at_about_the_expected_speed(factor):
    left, truth = follow(Estimate(INVERSION, 72, {}), slowed(lambda second: factor))
    assert np.all(np.diff(left) < 0)
    assert left[0] == pytest.approx(100, abs=1)
    assert np.abs(left - truth)[len(left) // 2 :].max() < 0.1 * len(left)


@pytest.mark.parametrize("slowdown", [lambda s: 3.0, lambda s: 1.0 + s // 20 % 3], ids=["slow", "varying"])
def test_a_slower_machine_corrects_the_estimate(slowdown):
    left, truth = follow(Estimate(INVERSION, 72, {}), slowed(slowdown))
    assert np.abs(left - truth)[len(left) // 2 :].max() < 0.25 * len(left)
    assert np.abs(left - truth)[-len(left) // 10 :].max() < 0.1 * len(left)


def test_less_than_a_minute_is_not_shown_for_minutes():
    left, _ = follow(Estimate(INVERSION, 72, {}), slowed(lambda second: 5.0))
    assert (left < 60).sum() < 110


def test_durations_are_learned_from_finished_stages():
    events = slowed(lambda second: 3.0)
    first = Estimate(INVERSION, 72, {})
    follow(first, events)
    left, truth = follow(Estimate(INVERSION, 72, first.measured_s), events)
    assert np.all(np.abs(left - truth) < 0.15 * len(left))


def test_reused_and_skipped_stages_do_not_count():
    estimate = Estimate(INVERSION, 72, {})
    for event in (StageReused("clip", time_s=0), StageReused("codes", time_s=0)):
        estimate.observe(event)
    assert estimate.update(0).left_s == 34
    estimate.observe(StageReused("invert", time_s=0))
    assert estimate.update(0).left_s == 0


@pytest.mark.parametrize(
    ("layers", "finished", "label"),
    [
        ([1], "stitch", "Writing the video"),
        ([2], "phase2", "Looking for flicker"),
        ([1, 1], "reconstruction", "Finding the face"),
    ],
)
def test_layers_and_people_follow_each_other(layers, finished, label):
    estimate = Estimate(run_stages(layers), 72, {})
    for event in stage(finished, 0, 1):
        estimate.observe(event)
    assert estimate.update(1).step == label


def test_a_photo_has_no_stages_of_a_video():
    assert not [stage for stage in run_stages([1], is_photo=True) if re.search("video|flicker", stage.label)]


def test_larger_frames_count_more_and_smaller_ones_like_the_demos() -> None:
    assert equivalent_frames(100, (360, 640)) == equivalent_frames(100, (90, 160)) == 100
    assert 100 < equivalent_frames(100, (720, 1280)) < equivalent_frames(100, (1080, 1920)) < 200
