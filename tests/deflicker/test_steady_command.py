"""``tempcons steady`` as its users have it: videos in, a video and a report out."""

import json
import sys
from pathlib import Path

import numpy as np
import pytest
from PIL import Image
from test_match import textured
from videos import encode, read_all

import tempcons
from tempcons.__main__ import main
from tempcons.deflicker.detail import Detail
from tempcons.errors import ConfigError
from tempcons.video.read import probe

TOTAL = 12
ORIGINAL = (64 + textured(TOTAL) // 2).astype(np.uint8)
LIGHT = np.random.default_rng(3).uniform(0.75, 1.2, (TOTAL, 1, 1, 3))
EDITED = (ORIGINAL * LIGHT).clip(0, 255).astype(np.uint8)


def flicker(video: np.ndarray) -> float:
    """How much the mean colour changes from frame to frame, in levels."""
    return float(np.abs(np.diff(video.mean((1, 2)), axis=0)).mean())


@pytest.fixture
def output(tmp_path: Path) -> list[str]:
    return [f"output.root={tmp_path}/out", f"output.cache={tmp_path}/cache"]


def test_the_command(tmp_path, output, monkeypatch, capsys):
    original, edited = encode(tmp_path / "original.mp4", ORIGINAL), tmp_path / "it's, edited.mp4"
    encode(edited, EDITED, sound_s=0.4)
    monkeypatch.setattr(sys, "argv", ["tempcons", "steady", str(original), str(edited), *output])
    main()
    folder = (tmp_path / "out" / "latest").resolve()
    assert f"video: {folder}/steady.mp4" in capsys.readouterr().out
    video = probe(folder / "steady.mp4")
    assert (len(video), video.size, video.has_audio) == (TOTAL, (72, 128), True)
    assert flicker(read_all(folder / "steady.mp4")) < 0.3 * flicker(EDITED)
    metrics = json.loads((folder / "metrics.json").read_text(encoding="utf-8"))
    assert list(metrics) == ["original", "edited", "steady"] and metrics["edited"]["sharpness"] == 1
    assert "Without flicker" in (folder / "report.html").read_text(encoding="utf-8")


def test_without_an_original_and_from_a_folder(tmp_path, output):
    images = tmp_path / "images"
    images.mkdir()
    for t, frame in enumerate(EDITED):
        Image.fromarray(frame).save(images / f"{t}.png")
    result = tempcons.steady(images, *output, folder=tmp_path / "result")
    assert result.folder == tmp_path / "result" and result.report.stat().st_size
    assert flicker(read_all(result.video)) < 0.5 * flicker(EDITED)


def test_a_stopped_run_goes_on(tmp_path, output, monkeypatch):
    edited, made = encode(tmp_path / "edited.mp4", EDITED), []
    frame = Detail.frame

    def stops(detail: Detail, position: int) -> np.ndarray:
        if len(made) == 6:
            made.append(-1)
            raise KeyboardInterrupt
        made.append(position)
        return frame(detail, position)

    monkeypatch.setattr(Detail, "frame", stops)
    monkeypatch.setattr("tempcons.deflicker.steps.PART", 4)
    with pytest.raises(KeyboardInterrupt):
        tempcons.steady(edited, *output)
    tempcons.steady(edited, *output)
    assert made == [*range(6), -1, *range(4, TOTAL)]


def test_wrong_arguments_are_one_error(tmp_path):
    with pytest.raises(ConfigError, match="3 videos given"):
        tempcons.steady("a.mp4", "b.mp4", "c.mp4")
    with pytest.raises(ConfigError, match="no video given"):
        tempcons.steady("output.root=out")
