"""``tempcons steady`` from end to end: videos in, a video and a report out."""

import json
import sys
from pathlib import Path

import av
import numpy as np
import pytest
from PIL import Image
from test_match import frames_at, textured
from videos import encode, read_all

import tempcons
from tempcons.__main__ import main
from tempcons.errors import ConfigError, InputError
from tempcons.tools.deflicker.detail import Detail
from tempcons.video.read import probe

TOTAL = 12
ORIGINAL = (64 + textured(TOTAL) // 2).astype(np.uint8)
LIGHT = np.random.default_rng(3).uniform(0.75, 1.2, (TOTAL, 1, 1, 3))
EDITED = (ORIGINAL * LIGHT).clip(0, 255).astype(np.uint8)


def flicker(video: np.ndarray) -> float:
    """Measure the change of the mean colour between frames, from 0 to 255."""
    return float(np.abs(np.diff(video.mean((1, 2)), axis=0)).mean())


@pytest.fixture
def output(tmp_path: Path) -> list[str]:
    return [f"output.root={tmp_path}/out", f"output.cache={tmp_path}/cache"]


@pytest.mark.journey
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
    images = write_images(EDITED, tmp_path / "images")
    result = tempcons.steady(images, *output, folder=tmp_path / "result")
    assert result.folder == tmp_path / "result" and result.report.stat().st_size
    assert flicker(read_all(result.video)) < 0.5 * flicker(EDITED)


@pytest.mark.parametrize(
    ("name", "pixel_format"), [("deep.mp4", "yuv420p10le"), ("odd.mp4", "yuv420p"), ("animated.webp", "yuv420p")]
)
def test_formats_that_other_tools_write(tmp_path, output, name, pixel_format):
    if name == "deep.mp4":
        encode(tmp_path / name, EDITED, pixel_format="yuv420p10le")
    elif name == "odd.mp4":
        encode(tmp_path / name, np.pad(EDITED, ((0, 0), (0, 1), (0, 1), (0, 0)), "edge"), pixel_format="yuv444p")
    else:
        first, *others = map(Image.fromarray, EDITED)
        first.save(tmp_path / name, save_all=True, append_images=others, duration=40, lossless=True)
    video = tempcons.steady(encode(tmp_path / "original.mp4", ORIGINAL), tmp_path / name, *output).video
    with av.open(str(video)) as container:
        assert container.streams.video[0].pix_fmt == pixel_format
    assert read_all(video).shape == EDITED.shape and flicker(read_all(video)) < 0.3 * flicker(EDITED)


def write_images(frames: np.ndarray, folder: Path) -> Path:
    folder.mkdir()
    for t, frame in enumerate(frames):
        Image.fromarray(frame).save(folder / f"{t}.png")
    return folder


@pytest.mark.parametrize(
    "positions",
    [np.arange(0, TOTAL, 2), np.arange(0, TOTAL, 0.5), np.delete(np.arange(TOTAL), [4, 5, 6])],
    ids=["every second frame", "interpolated", "a gap"],
)
def test_a_folder_has_the_times_and_sound_of_its_original(tmp_path, output, positions):
    original = encode(tmp_path / "original.mp4", ORIGINAL, sound_s=TOTAL / 25)
    result = tempcons.steady(original, write_images(frames_at(EDITED, positions), tmp_path / "images"), *output)
    assert probe(result.video).timestamps_s == pytest.approx(positions / 25, abs=1e-3)
    with av.open(str(result.video)) as video:
        durations = [float(track.duration * track.time_base) for track in video.streams]
    assert durations == pytest.approx([TOTAL / 25] * 2, abs=0.07)  # a packet of sound is 0.064 s


def test_a_folder_that_begins_before_its_original_is_refused(tmp_path, output):
    original = encode(tmp_path / "original.mp4", ORIGINAL[4:])
    with pytest.raises(InputError, match="images begins 4 frames before original"):
        tempcons.steady(original, write_images(EDITED, tmp_path / "images"), *output)


def test_stopped_run_resumes(tmp_path, output, monkeypatch):
    edited, rendered = encode(tmp_path / "edited.mp4", EDITED), []
    frame = Detail.frame

    def interrupt_once(detail: Detail, position: int) -> np.ndarray:
        if len(rendered) == 6:
            rendered.append(-1)
            raise KeyboardInterrupt
        rendered.append(position)
        return frame(detail, position)

    monkeypatch.setattr(Detail, "frame", interrupt_once)
    monkeypatch.setattr("tempcons.tools.deflicker.steps.CHUNK_FRAMES", 4)
    with pytest.raises(KeyboardInterrupt):
        tempcons.steady(edited, *output)
    tempcons.steady(edited, *output)
    assert rendered == [*range(6), -1, *range(4, TOTAL)]


def test_wrong_arguments_are_one_error(tmp_path):
    with pytest.raises(ConfigError, match="3 videos given"):
        tempcons.steady("a.mp4", "b.mp4", "c.mp4")
    with pytest.raises(ConfigError, match="no video given"):
        tempcons.steady("output.root=out")
