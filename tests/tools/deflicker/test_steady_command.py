"""``tempcons steady`` from end to end: videos in, a video and a report out."""

import json
import subprocess
import sys
from pathlib import Path

import av
import numpy as np
import pytest
from command_line import ROOT
from PIL import Image
from test_match import frames_at, textured
from videos import encode, read_all

import tempcons
from tempcons.consistency.solver.solve import SceneSolver
from tempcons.errors import ConfigError, InputError
from tempcons.video.read import probe, read_pyav

pytestmark = pytest.mark.slow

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
def test_the_command_writes_a_steady_video_without_torch(tmp_path, output):
    original = encode(tmp_path / "original.mp4", ORIGINAL)
    edited = tmp_path / "it's, edited.mp4"
    encode(edited, EDITED, sound_s=0.4)
    command = [sys.executable, "-X", "importtime", ROOT / "train.py", "steady", original, edited, *output]
    ended = subprocess.run(command, capture_output=True, encoding="utf-8", check=True)
    imported = {line.rpartition("|")[2].strip() for line in ended.stderr.splitlines()}
    assert "cv2" in imported
    assert "torch" not in imported
    assert "read the edit: done" in ended.stderr
    assert "steady_edit" not in ended.stderr
    folder = (tmp_path / "out" / "latest").resolve()
    assert f"video: {folder}/steady.mp4" in ended.stdout
    video = probe(folder / "steady.mp4")
    assert (len(video), video.size, video.has_audio) == (TOTAL, (72, 128), True)
    assert flicker(read_all(folder / "steady.mp4")) < 0.3 * flicker(EDITED)
    metrics = json.loads((folder / "metrics.json").read_text(encoding="utf-8"))
    assert list(metrics) == ["original", "edited", "steady"]
    assert metrics["edited"]["sharpness"] == 1
    assert metrics["edited"]["e_warp"] == metrics["edited"]["e_guided_1"] > 0, "the released key stays"
    assert "Without flicker" in (folder / "report.html").read_text(encoding="utf-8")


def test_a_folder_without_an_original_loses_its_flicker(tmp_path, output):
    images = write_images(EDITED, tmp_path / "images")
    result = tempcons.steady(images, *output, folder=tmp_path / "result")
    assert result.folder == tmp_path / "result"
    assert result.report.stat().st_size
    assert flicker(read_all(result.video)) < 0.5 * flicker(EDITED)


@pytest.mark.parametrize(
    ("name", "pixel_format"), [("deep.mp4", "yuv420p10le"), ("odd.mp4", "yuv420p"), ("animated.webp", "yuv420p")]
)
def test_formats_that_other_tools_write_are_steadied(tmp_path, output, name, pixel_format):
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
    assert read_all(video).shape == EDITED.shape
    assert flicker(read_all(video)) < 0.3 * flicker(EDITED)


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
    edited = encode(tmp_path / "edited.mp4", EDITED)
    rendered = []
    frames = SceneSolver.frames

    def interrupt_once(solver: SceneSolver, start: int):
        for position, frame in enumerate(frames(solver, start), start):
            if len(rendered) == 6:
                rendered.append(-1)
                raise KeyboardInterrupt
            rendered.append(position)
            yield frame

    monkeypatch.setattr(SceneSolver, "frames", interrupt_once)
    monkeypatch.setattr("tempcons.tools.deflicker.steps.CHUNK_FRAMES", 4)
    with pytest.raises(KeyboardInterrupt):
        tempcons.steady(edited, *output)
    resumed = tempcons.steady(edited, *output).video
    assert rendered == [*range(6), -1, *range(4, TOTAL)]
    unstopped = tempcons.steady(edited, output[0], f"output.cache={tmp_path}/other").video
    assert np.array_equal(read_all(resumed), read_all(unstopped))


def test_a_part_of_the_clip_is_written_as_asked(tmp_path, output, caplog):
    edited = (0.7 * EDITED).astype(np.uint8)
    edited[6] = ORIGINAL[6]
    videos = write_images(ORIGINAL, tmp_path / "original"), write_images(edited, tmp_path / "edited")
    result = tempcons.steady(*videos, "clip.start=3", "clip.num_frames=7", "render.lossless=true", *output)
    assert "missed these frames, which are filled from their neighbours: 6" in caplog.text
    with av.open(str(result.video)) as container:
        assert container.streams.video[0].pix_fmt == "gbrp"  # as only a lossless video has
    assert np.abs(read_all(result.video) - 0.7 * ORIGINAL[3:10]).mean((1, 2, 3)).max() < 8


def test_each_strength_has_its_own_result(tmp_path, output):
    edited = encode(tmp_path / "edited.mp4", EDITED)
    full, half = (flicker(read_all(tempcons.steady(edited, f"strength={s}", *output).video)) for s in (1, 0.5))
    assert full < 0.5 * half
    assert half == pytest.approx(0.5 * flicker(EDITED), rel=0.2)


def test_a_result_that_is_less_steady_gives_way_to_the_input(tmp_path, output, monkeypatch, caplog):
    monkeypatch.setattr(SceneSolver, "frames", lambda _, start: EDITED[start:].astype(np.float32))
    edited = encode(tmp_path / "edited.mp4", ORIGINAL)
    result = tempcons.steady(edited, "render.lossless=true", *output)
    assert "the frames stay as they are" in caplog.text
    np.testing.assert_array_equal(read_all(result.video), read_all(edited))
    assert result.metrics["sharpness"] == 1


def test_a_matte_is_kept_and_steadied(tmp_path, output):
    matte = np.zeros((*EDITED.shape[:3], 1), np.uint8)
    matte[:, :36] = np.random.default_rng(0).integers(170, 230, (TOTAL, 1, 1, 1))
    images = write_images(np.concatenate([ORIGINAL, matte], 3), tmp_path / "images")
    video = tempcons.steady(encode(tmp_path / "original.mp4", ORIGINAL), images, *output).video
    alpha = np.stack(list(read_pyav(probe(video), range(TOTAL))))[..., 3:]
    assert alpha[:, 40:].max() < 8
    assert abs(alpha.mean() - matte.mean()) < 3
    assert flicker(alpha) < 0.3 * flicker(matte)


def test_equally_long_videos_correspond_even_if_they_look_unlike(tmp_path, output, caplog):
    depth = (np.linspace(40, 200, 72)[:, None, None] * LIGHT).repeat(128, 2).astype(np.uint8)
    original = encode(tmp_path / "original.mp4", ORIGINAL, rate=30)
    video = tempcons.steady(original, write_images(depth, tmp_path / "depth"), *output).video
    assert "their frames are paired one to one" in caplog.text
    assert probe(video).timestamps_s == pytest.approx(np.arange(TOTAL) / 30, abs=1e-3)


def test_a_central_crop_with_a_colour_cast_is_found(tmp_path, output, caplog):
    caplog.set_level("INFO")
    edited = write_images((EDITED[:, 7:65, 13:115] * (1, 0.8, 0.6)).astype(np.uint8), tmp_path / "edited")
    tempcons.steady(write_images(ORIGINAL, tmp_path / "original"), edited, *output)
    assert "shows a crop to 81 % of its original" in caplog.text
    assert "hardly resembles" not in caplog.text


def test_wrong_arguments_are_one_error(tmp_path):
    with pytest.raises(ConfigError, match="3 videos given"):
        tempcons.steady("a.mp4", "b.mp4", "c.mp4")
    with pytest.raises(ConfigError, match="no video given"):
        tempcons.steady("output.root=out")
    with pytest.raises(ConfigError, match=r"steady has no setting 'strenght'.*strength"):
        tempcons.steady("a.mp4", "strenght=1")
    for value in ("0", "1.5", "nan", "much"):
        with pytest.raises(ConfigError, match="a number above 0, up to 1"):
            tempcons.steady("a.mp4", f"strength={value}")
