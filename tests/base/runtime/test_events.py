"""Progress events, and the code that emits them."""

from dataclasses import replace

from tempcons.base.cache import Cache
from tempcons.base.runtime.events import Event, LoopProgress, StageFinished, StageReused, StageStarted, emit, subscribe
from tempcons.base.runtime.progress import track


def test_a_cached_stage_reports_its_start_its_loop_its_end_and_its_reuse(tmp_path):
    events: list[Event] = []
    with subscribe(events.append):
        for _ in range(2):
            Cache(tmp_path).get("count", {}, lambda folder: {"sum": sum(track(range(1), "counting"))})
    emit(StageStarted("unheard"))
    expected = [StageStarted("count"), LoopProgress(1, 1), StageFinished("count"), StageReused("count")]
    assert [replace(event, time_s=0) for event in events] == [replace(event, time_s=0) for event in expected]


def test_events_survive_json():
    for event in (StageStarted("a"), LoopProgress(2, 3), StageFinished("a"), StageReused("a")):
        assert Event.from_json(event.to_json()) == event
