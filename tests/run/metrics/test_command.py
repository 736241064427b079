"""python -m tempcons metrics: any folder or video, and one clear line for bad input."""

import csv
import json
from pathlib import Path

import numpy as np
import pytest
from command_line import exit_code
from PIL import Image

from tempcons.commands import metrics as command
from tempcons.run.metrics import files
from tempcons.run.metrics.table import format_cell, print_table
from tempcons.video.write import VideoSettings, write_video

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
    assert 0 < summary["e_warp"] < 1e-3 and 0 < summary["e_warp_lai2018"] < 1e-3
    assert summary["sharpness"] < 1 and summary["distance"] > 0
    with (tmp_path / "out/per_frame.csv").open(encoding="utf-8") as file:
        assert [row["frame"] for row in csv.DictReader(file)] == [str(t) for t in range(FRAMES)]


def test_several_clips_have_a_mean(clips, capsys):
    assert exit_code(command.main, [str(clips["noisy"]), str(clips["video"]), "--size", "40"]) == 0
    assert "mean [95%]" in capsys.readouterr().out
    assert exit_code(command.main, [str(clips["clean"])] * 2) == 0
    output = capsys.readouterr().out
    assert "1: clean" in output and "2: clean" in output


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
        assert max(map(len, printed.splitlines())) <= 100 and all(name in printed for name in (*columns, *rows))
        assert (printed.count("0.0042"), printed.count("0.5000")) == (12, 12 * (count - 1))


def test_black_video_has_no_metrics(clips, capsys):
    assert exit_code(command.main, [str(clips["black"])]) == 0
    output = capsys.readouterr()
    assert "0.00" not in output.out and "single colour" in output.err


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["clean", "--reference", "short"], "6 frames"),
        (["clean", "--reference", "narrow"], "48x32 pixels"),
        (["clean", "noisy", "clean", "--reference", "clean", "noisy"], "3 videos but 2 given with --reference"),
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
    assert error.startswith("error: ") and message in error and error.count("\n") == 1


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
