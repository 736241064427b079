"""Videos that are shown side by side are measured on the same pairs, even if only one can follow a pair."""

import json
from dataclasses import replace
from types import SimpleNamespace

import numpy as np
import pytest
import torch
from command_line import exit_code
from pages import make_run
from pans import pan
from PIL import Image
from tiny import tiny_edited

from tempcons.base.frames import Frames
from tempcons.commands import metrics as command
from tempcons.consistency.edited_video import AnchorWindow
from tempcons.consistency.monitoring.measuring import Measurements
from tempcons.consistency.stage_names import SOURCE
from tempcons.networks.flow import FlowNetwork
from tempcons.run.metrics import files
from tempcons.run.metrics.full_frames import FaceMetrics, compare_faces
from tempcons.run.report.report import write_report
from tempcons.run.report.terminal import print_metrics

FRAMES = 9  # with the anchor at 0, E_long has the pairs (0, 4) and (0, 8)
NOTE = "e_long leaves out 1 of 2 pairs in all videos"


class LosingFlow(FlowNetwork):
    """Finds a motion of 0.01 px, but loses every pixel if the second frame has a black corner."""

    def pair(self, a, b):
        flow = torch.full_like(a[:, :2], 1000.0 if (b[..., 0, 0] == -1).all() else 0.01)
        return flow, -flow


def video(step: int, lost: tuple[int, ...] = ()) -> np.ndarray:
    """A still texture that gets brighter by ``step`` in each frame, and whose last frame is far brighter."""
    frames = pan(speed=0, frames=FRAMES)[:, :32, :32] // 2
    frames += (step * np.arange(FRAMES, dtype=np.uint8))[:, None, None, None]
    frames[-1] += 60
    frames[list(lost), 0, 0] = 0
    return frames


def measurements_of(direct: np.ndarray) -> Measurements:
    edited = replace(
        tiny_edited(),
        frames=Frames(direct),
        aligned=Frames(video(0)),
        codes=torch.zeros(FRAMES, 1),
        frame_ids=np.arange(FRAMES),
        windows=(AnchorWindow(0, range(FRAMES)),),
        scenes=(range(FRAMES),),
    )
    flows = {"measuring_flow": LosingFlow(), "second_flow": LosingFlow(), "flow_size": None}
    return Measurements(edited, SimpleNamespace(device="cpu", perceptual=None, **flows))


def table_of(**videos: np.ndarray) -> dict:
    return measurements_of(videos["direct"]).table({name: Frames(frames) for name, frames in videos.items()})


def assert_quarter(before: dict, after: dict, metrics: tuple[str, ...] = ("e_warp", "e_long")) -> None:
    """Half the step gives a quarter of the errors, unless only one of the videos counts its last frame."""
    for metric in metrics:
        assert after[metric] / before[metric] == pytest.approx(0.25, abs=0.05), metric


@pytest.mark.parametrize("loser", ["direct", "phase2"])
def test_a_pair_that_only_one_video_can_follow_is_left_out_of_both(loser, caplog):
    steps = {"direct": 4, "phase2": 2}
    table = table_of(**{name: video(step, lost=(8,) if name == loser else ()) for name, step in steps.items()})
    direct, result = (metrics.summary for metrics in table.values())
    assert_quarter(direct, result)
    assert_quarter(direct["second_flow"]["LosingFlow"], result["second_flow"]["LosingFlow"], ("e_warp",))
    for summary in (direct, result):
        assert (summary["e_warp_pairs"], summary["e_long_pairs"], summary["e_long_pairs_left_out"]) == (7, 1, 1)
    assert NOTE in caplog.text


def test_the_motion_is_compared_on_the_same_pairs(monkeypatch):
    pair = LosingFlow.pair

    def faster_at_the_end(self, a, b):
        factor = 5 if (b - a).mean() > 0.3 else 1
        return tuple(factor * flow for flow in pair(self, a, b))

    monkeypatch.setattr(LosingFlow, "pair", faster_at_the_end)
    assert table_of(direct=video(4, lost=(8,)), phase2=video(2))["phase2"].summary["motion"] == pytest.approx(1)


@pytest.mark.parametrize(
    ("name", "frames"),
    [("blank", 0 * video(0)), ("frozen", video(0)[[0] * FRAMES]), ("lost", video(1, (4, 8))), (SOURCE, video(1, (8,)))],
)
def test_the_source_and_unmeasurable_videos_take_no_pairs_from_the_others(name, frames, caplog):
    table = table_of(direct=video(4), phase2=video(2), **{name: frames})
    assert table["direct"].summary["e_long_pairs"] == table["phase2"].summary["e_long_pairs"] == 2
    assert table[name].summary["e_long"] is None
    assert name in caplog.text


def test_the_source_is_measured_on_the_pairs_of_the_others():
    table = table_of(direct=video(4, lost=(8,)), **{SOURCE: video(2)})
    assert_quarter(table["direct"].summary, table[SOURCE].summary)


@pytest.mark.parametrize(("direct_lost", "result_lost"), [((8,), ()), ((), (8,))])
def test_the_validation_compares_with_the_direct_edit_on_the_same_pairs(direct_lost, result_lost):
    measurements = measurements_of(video(4, direct_lost))
    assert_quarter(measurements.validation.start, measurements.validate(Frames(video(2, result_lost))), ("e_warp",))


def test_the_report_and_the_terminal_say_what_is_left_out(tmp_path, capsys):
    table = table_of(direct=video(4, lost=(8,)), phase2=video(2))
    run = make_run(tmp_path)
    faces = dict.fromkeys(run.full, table["direct"].summary)
    run = replace(run, metrics=table, full=faces)
    write_report(tmp_path, run)
    assert (tmp_path / "report.html").read_text(encoding="utf-8").count(NOTE) == 2
    assert json.loads((tmp_path / "metrics.json").read_bytes())["phase2"]["e_long_pairs"] == 1
    print_metrics(replace(run, full={}))
    assert NOTE in capsys.readouterr().out


def test_full_frames_are_measured_on_the_same_pairs():
    watched = {}
    for name, frames in {"source": video(4), "result": video(2, lost=(8,)), "blank": 0 * video(0)}.items():
        watched[name] = FaceMetrics([(slice(None), slice(None))] * FRAMES, LosingFlow(), source=watched.get("source"))
        list(watched[name].watch(frames))
    scores = compare_faces(watched)
    assert_quarter(scores["source"], scores["result"])
    assert scores["source"]["e_long_pairs"] == 1
    assert set(scores["blank"].values()) == {None}


@pytest.fixture
def measure_files(tmp_path, monkeypatch, capsys):
    monkeypatch.setattr(files, "named_flow", lambda name: LosingFlow())
    monkeypatch.setattr(files, "load_lpips", lambda: lambda x, y: (x - y).abs().mean((1, 2, 3)))
    monkeypatch.chdir(tmp_path)

    def measure(options, **videos):
        for name, frames in videos.items():
            (tmp_path / name).mkdir()
            for t, frame in enumerate(frames):
                Image.fromarray(frame).save(tmp_path / name / f"{t}.png")
        assert exit_code(command.main, ["a", "b", *options.split(), "--cuts", "--out", "out"]) == 0
        return json.loads((tmp_path / "out" / "metrics.json").read_bytes()), capsys.readouterr().err

    return measure


@pytest.mark.parametrize("option", ["--input", "--reference"])
def test_files_of_one_clip_are_measured_on_the_same_pairs(measure_files, option):
    rows, warnings = measure_files(f"{option} c --anchor 0", a=video(4, lost=(8,)), b=video(2), c=video(1))
    assert_quarter(rows["a"], rows["b"])
    assert NOTE in warnings


def test_files_of_one_clip_share_their_anchor_despite_a_blank_frame(measure_files):
    with_blank = video(2)
    with_blank[8] = 0
    rows, _ = measure_files("--input c", a=video(4), b=with_blank, c=video(1))
    assert_quarter(rows["a"], rows["b"])


def test_files_of_separate_clips_keep_their_pairs(measure_files):
    rows, warnings = measure_files("--anchor 0", a=video(4, lost=(8,)), b=video(2))
    assert (rows["a"]["e_long_pairs"], rows["b"]["e_long_pairs"]) == (1, 2)
    assert "each video is measured on its own pairs" in warnings
