"""python -m tempcons metrics: any folder or video, and one clear line for bad input."""

import csv
import json
from pathlib import Path

import numpy as np
import pytest
from command_line import exit_code
from pans import LAI_ERROR, pan
from PIL import Image

from tempcons.commands import metrics as command
from tempcons.run.metrics import files
from tempcons.run.metrics.table import format_cell, print_table
from tempcons.video.write import VideoSettings, write_video

pytestmark = pytest.mark.slow

FRAMES, HEIGHT, WIDTH = 6, 32, 48


def moving(noise: float, frames: int = FRAMES, width: int = WIDTH) -> np.ndarray:
    random = np.random.default_rng(0)
    coarse = random.integers(40, 216, (6, 12, 3), dtype=np.uint8)
    wide = np.asarray(Image.fromarray(coarse).resize((96, 48)))
    clean = np.stack([wide[8 : 8 + HEIGHT, t : t + width] for t in range(frames)])
    return (clean + noise * random.standard_normal(clean.shape)).clip(0, 255).astype(np.uint8)


def write_folder(path: Path, frames: np.ndarray) -> Path:
    path.mkdir()
    for t, frame in enumerate(frames):
        Image.fromarray(frame).save(path / f"{t}.png")
    return path


@pytest.fixture
def clips(tmp_path, monkeypatch) -> dict[str, Path]:
    monkeypatch.setattr(files, "load_lpips", lambda: lambda x, y: (x - y).abs().mean((1, 2, 3)))
    return {
        "clean": write_folder(tmp_path / "clean", moving(0)),
        "noisy": write_folder(tmp_path / "noisy", moving(8)),
        "short": write_folder(tmp_path / "short", moving(0, frames=4)),
        "narrow": write_folder(tmp_path / "narrow", moving(0, width=40)),
        "single": write_folder(tmp_path / "single", moving(0, frames=1)),
        "black": write_folder(tmp_path / "black", 0 * moving(0)),
        "video": write_video(tmp_path / "clean.mp4", moving(0), VideoSettings(25, crf=0)),
        "missing": tmp_path / "missing",
    }


@pytest.mark.journey
def test_against_reference_and_input(clips, tmp_path, capsys):
    arguments = [
        clips["clean"],
        "--reference",
        clips["noisy"],
        "--input",
        clips["clean"],
        "--out",
        tmp_path / "out",
    ]
    assert exit_code(command.main, [*map(str, arguments)]) == 0
    output = capsys.readouterr().out
    for column in ("e_warp", "e_long", "lpips", "sharpness", "motion", "lai2018"):
        assert column in output
    summary = json.loads((tmp_path / "out/metrics.json").read_text(encoding="utf-8"))["clean"]
    assert 0 < summary["e_warp"] < 1e-3
    assert 0 < summary["e_warp_lai2018"] < 1e-3
    assert summary["sharpness"] < 1
    assert summary["distance"] > 0
    with (tmp_path / "out/per_frame.csv").open(encoding="utf-8") as file:
        assert [row["frame"] for row in csv.DictReader(file)] == [str(t) for t in range(FRAMES)]


def test_several_clips_have_a_mean(clips, capsys):
    assert exit_code(command.main, [str(clips["noisy"]), str(clips["video"]), "--size", "40"]) == 0
    assert "mean [95%]" in capsys.readouterr().out
    assert exit_code(command.main, [str(clips["clean"])] * 2) == 0
    output = capsys.readouterr().out
    assert "1: clean" in output
    assert "2: clean" in output


def test_one_reference_serves_all_videos(clips, tmp_path):
    arguments = [clips["clean"], clips["noisy"], "--reference", clips["clean"], "--out", tmp_path]
    assert exit_code(command.main, [*map(str, arguments)]) == 0
    rows = json.loads((tmp_path / "metrics.json").read_bytes())
    assert rows["clean"]["lpips"] == 0 < rows["noisy"]["lpips"]


def test_a_table_fits_the_terminal_and_a_column_has_the_same_decimals(capsys):
    columns = [f"column_{number}" for number in range(12)]
    for count in (2, 12):
        rows = {f"video {row}": dict.fromkeys(columns, 0.5 if row else 0.0042) for row in range(count)}
        print_table("title", rows, columns)
        printed = capsys.readouterr().out
        assert max(map(len, printed.splitlines())) <= 100
        assert all(name in printed for name in (*columns, *rows))
        assert (printed.count("0.0042"), printed.count("0.5000")) == (12, 12 * (count - 1))


def test_black_video_has_no_metrics(clips, capsys):
    assert exit_code(command.main, [str(clips["black"])]) == 0
    output = capsys.readouterr()
    assert "0.00" not in output.out
    assert "single colour" in output.err


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["clean", "--reference", "short"], "6 frames"),
        (["clean", "--reference", "narrow"], "48x32 pixels"),
        (["clean", "noisy", "clean", "--reference", "clean", "noisy"], "3 videos but 2 given with --reference"),
        (["clean", "--input", "short"], "its input"),
        (["clean", "--input", "narrow"], "crop both to the same view"),
        (["clean", "--cuts", "6"], "--cuts 6 is not within"),
        (["single"], "has 1 frame"),
        (["missing"], "no such file or folder"),
        (["clean", "--anchor", "6"], "anchor 6 is not among 6 frames"),
        (["clean", "--size", "0"], "--size = 0"),
        (["clean", "--out", "video"], "File exists"),
    ],
)
def test_bad_input_is_one_line(clips, capsys, arguments, message):
    assert exit_code(command.main, [str(clips.get(argument, argument)) for argument in arguments]) == 1
    error = capsys.readouterr().err
    assert error.startswith("error: ")
    assert message in error
    assert error.count("\n") == 1


def test_interval_holds_the_mean_and_narrows_with_clips():
    values = [1.0, 2.0, 3.0, 6.0, None]
    mean, low, high = files.interval_of_mean(values)
    assert low < mean == 3 < high
    _, lower, upper = files.interval_of_mean(values * 10)
    assert upper - lower < 0.5 * (high - low)
    assert files.interval_of_mean(values) == (mean, low, high)
    assert files.interval_of_mean([2.0, None]) is None


def test_cells_compare_errors_with_the_baseline():
    assert format_cell("e_warp", 5e-5, 1e-4) == "0.50e-4 (-50%)"
    assert format_cell("motion", 0.5, 1.0) == "0.500"
    assert format_cell("motion", (0.5, 0.25, 1.0)) == "0.500 [0.250, 1.000]"
    assert format_cell("e_warp", None, 1e-4) == "-"


@pytest.fixture
def measure(tmp_path, capsys):
    def run(frames, *options):
        video = write_video(tmp_path / "video.mp4", frames, VideoSettings(25, lossless=True))
        assert exit_code(command.main, [*map(str, (video, "--flow", "dis", "--out", tmp_path, *options))]) == 0
        return json.loads((tmp_path / "metrics.json").read_bytes())[video.name], capsys.readouterr().err

    return run


def test_a_cut_is_no_flicker_unless_the_user_says_that_there_is_none(measure):
    frames = np.concatenate([pan(frames=6) - 45, pan(frames=6, seed=1) + 45])
    metrics, warning = measure(frames)
    assert metrics["e_warp"] < 0.5e-4
    assert "cut before frame 6" in warning
    assert measure(frames, "--cuts")[0]["e_warp"] > 50e-4


def test_a_jump_in_brightness_is_no_cut(measure):
    frames = pan() - 45
    frames[6:] += 90
    metrics, warning = measure(frames)
    assert metrics["e_warp"] > 50e-4
    assert "frame 6 counts as flicker" in warning


def test_e_long_is_not_measured_where_the_flow_cannot_follow(measure):
    metrics, warning = measure(pan(speed=14))
    assert metrics["e_long"] is None
    assert "e_long leaves out 2 of 2" in warning


def test_a_black_frame_is_left_out(measure):
    frames = pan(flicker=2)
    frames[0] = 0
    metrics, warning = measure(frames)
    assert metrics["e_warp"] == pytest.approx(3 * LAI_ERROR, rel=0.04)
    assert "left out: 0" in warning


def test_the_input_may_be_smaller(measure, tmp_path):
    metrics, _ = measure(pan(flicker=2), "--input", write_folder(tmp_path / "small", pan()[:, ::2, ::2]))
    assert metrics["e_warp_lai2018"] == pytest.approx(LAI_ERROR, rel=0.2)


def test_each_video_of_a_folder_gets_a_row(tmp_path, capsys):
    for name in ("a.mp4", "b.mp4"):
        write_video(tmp_path / name, moving(0, frames=2), VideoSettings(25))
    assert exit_code(command.main, [str(tmp_path), "--flow", "raft"]) == 0
    output = capsys.readouterr().out
    assert "a.mp4" in output
    assert "b.mp4" in output
    assert "flow raft" in output
