"""Loading clips from videos and folders: frame selection, readers, caching and errors."""

import logging
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace

import cv2
import numpy as np
import pytest
from PIL import Image
from videos import demo_clip, encode, moving_square

from tempcons.api import compose
from tempcons.base.cache import Cache
from tempcons.errors import ConfigError, InputError
from tempcons.video.clip import ClipConfig, find_source, read_clip
from tempcons.video.clip_frames import Clip
from tempcons.video.read import probe

pytestmark = pytest.mark.slow

FRAMES = moving_square(20)

Read = Callable[..., Clip]


@pytest.fixture
def read(tmp_path) -> Read:
    """Return ``read(path, **settings)``, which uses one cache for all calls."""
    cache = Cache(tmp_path / "cache")
    return lambda path, **settings: read_clip(ClipConfig(str(path), **settings), cache)


@pytest.fixture
def video(tmp_path) -> Path:
    return encode(tmp_path / "a.mp4", FRAMES, sound_s=0.8)


@pytest.fixture
def folder(tmp_path) -> Path:
    path = tmp_path / "frames"
    path.mkdir()
    for t, frame in enumerate(FRAMES):
        Image.fromarray(frame).save(path / f"f{t}.png")
    return path


def test_video_is_read_with_its_ids_and_times(video, read) -> None:
    clip = read(video)
    assert clip.frames.array.shape == FRAMES.shape
    assert clip.frame_ids.tolist() == list(range(20))
    np.testing.assert_allclose(clip.timestamps_s, np.arange(20) / 25)
    assert (clip.fps, clip.source, clip.reader) == (25.0, video, "decord")


def test_start_stride_and_count_keep_the_source_frame_ids(video, read) -> None:
    whole = read(video, reader="pyav")
    part = read(video, start=3, num_frames=3, stride=2, reader="pyav")
    assert part.frame_ids.tolist() == [3, 5, 7]
    assert part.fps == 12.5
    np.testing.assert_allclose(part.timestamps_s, np.array([3, 5, 7]) / 25)
    np.testing.assert_array_equal(part.frames.array, whole.frames.array[[3, 5, 7]])
    assert len(read(video, start=2, num_frames=500).frames) == 18


@pytest.mark.parametrize("pixel_format", ["yuv420p", "yuvj420p", "yuv422p", "yuv444p"])
def test_readers_agree(tmp_path, read, pixel_format: str) -> None:
    texture = np.random.default_rng(0).integers(30, 226, (4, 6, 8, 3), dtype=np.uint8)
    frames = np.stack([cv2.resize(frame, (64, 48)) for frame in texture])
    video = encode(tmp_path / "a.mp4", frames, pixel_format=pixel_format)
    decord = read(video, reader="decord")
    pyav = read(video, reader="pyav")
    assert np.abs(decord.frames.array.astype(int) - pyav.frames.array).mean() < 0.1


def test_folder_is_read_in_natural_order(folder, read) -> None:
    clip = read(folder)
    np.testing.assert_array_equal(clip.frames.array, FRAMES)
    assert (clip.fps, clip.reader) == (25.0, "images")
    assert read(folder, fps=10, stride=2).fps == 5


def test_missing_frames_of_a_folder_are_reported(folder, read, caplog) -> None:
    for t in (4, 5, 9):
        (folder / f"f{t}.png").unlink()
    assert len(read(folder).frames) == 17
    assert "has no frames 4-5, 9" in caplog.text


def test_clip_too_large_for_the_disk_is_rejected(video, read, monkeypatch) -> None:
    monkeypatch.setattr("shutil.disk_usage", lambda path: SimpleNamespace(free=300_000))
    with pytest.raises(InputError, match=r"20 frames of 64x48 need 126\.2 MB .*, 0\.3 MB are free; .*output\.cache"):
        read(video)


def test_cache_key_depends_on_content_not_name(video, folder, read) -> None:
    first = read(video).key
    assert read(video.rename(video.with_name("b.mp4"))).key == first
    assert read(encode(video, FRAMES[::-1])).key != first
    images = read(folder).key
    Image.fromarray(FRAMES[0]).save(folder / "f3.png")
    assert read(folder).key != images


def test_demo_clip_properties() -> None:
    video = probe(demo_clip())
    assert (len(video), video.size, compose("clip=demo").clip.path) == (72, (360, 640), "demo")


def test_a_missing_demo_clip_says_how_to_get_it(tmp_path, monkeypatch) -> None:
    monkeypatch.setenv("TEMPCONS_CACHE", str(tmp_path))
    with pytest.raises(InputError, match="make setup"):
        find_source(ClipConfig("demo"))


def truncate(path: Path, fraction: float) -> Path:
    """Keep the first part of a file."""
    data = path.read_bytes()
    path.write_bytes(data[: int(fraction * len(data))])
    return path


def test_readable_part_of_a_truncated_video_can_be_selected(tmp_path, read, caplog) -> None:
    whole = read(encode(tmp_path / "c.mkv", FRAMES), reader="pyav")
    with caplog.at_level(logging.WARNING):
        part = read(truncate(tmp_path / "c.mkv", 0.7), num_frames=3, reader="pyav")
    assert "cut short" in caplog.text
    np.testing.assert_array_equal(part.frames.array, whole.frames.array[:3])


def test_name_with_a_colon_and_narrow_frames_are_read(tmp_path, read, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)
    encode(tmp_path / "a.mp4", FRAMES[:, :, :16]).rename("c:d.mp4")
    clip = read("c:d.mp4")
    assert np.abs(clip.frames.array.astype(int) - FRAMES[:, :, :16]).mean() < 3


def test_empty_selection_and_fps_for_a_video_are_rejected(video, read) -> None:
    with pytest.raises(InputError, match=r"has 20 frames.*clip\.start=19"):
        read(video, start=19)
    with pytest.raises(ConfigError, match="folders of images"):
        read(video, fps=30)


@pytest.mark.parametrize("start, end", [("0.2s", "0.4s"), (0.2, "0:00.4"), (5, 10), ("0.19s", 10)])
def test_frames_are_selected_by_time(video, folder, read, start, end) -> None:
    for source in (video, folder):
        assert read(source, start=start, end=end).frame_ids.tolist() == [5, 6, 7, 8, 9]
    assert compose(f"clip.start={start}", f"clip.end={end}").clip == ClipConfig("demo", start, end=end)


def test_time_with_hours() -> None:
    config = compose("clip.start=1:02:03", "clip.end=1:02:05.5").clip
    assert config.frame_ids(np.arange(4000.0)) == range(3723, 3726)
    with pytest.raises(ConfigError, match="a time such as"):
        ClipConfig("demo", start="1:02:03:04")


def test_times_beyond_the_clip_and_invalid_times(video, read) -> None:
    assert len(read(video, end="1:05").frames) == 20
    with pytest.raises(InputError, match=r"clip\.start=0\.4s, clip\.end=0\.2s .* leave 0"):
        read(video, start="0.4s", end="0.2s")
    with pytest.raises(ConfigError, match=r"clip\.end = soon; give a time such as"):
        read(video, end="soon")


def test_large_video_is_streamed_instead_of_copied(video, read, tmp_path, monkeypatch) -> None:
    copied = read(video, reader="pyav").frames.array[1::2]
    monkeypatch.setattr("tempcons.video.clip.MAX_COPIED_BYTES", 0)
    monkeypatch.setattr("tempcons.video.read.SEEK_BEYOND", 4)
    clip = read(video, start=1, stride=2)
    assert [file.name for file in (tmp_path / "cache" / "clip" / clip.key).iterdir()] == ["manifest.json"]
    for index in (slice(None), 7, 7, 3, -1, [0, 9, 2, 5]):
        np.testing.assert_array_equal(clip.frames.take(index), copied[index])
    assert clip.reader == "pyav"
    with ThreadPoolExecutor(4) as threads:
        for frames in threads.map(lambda _: np.stack(list(clip.frames.stream())), range(12)):
            np.testing.assert_array_equal(frames, copied)
    moved = video.rename(video.with_name("b.mp4"))
    with pytest.raises(InputError, match="changed or moved during the run"):
        clip.frames.take(0)
    np.testing.assert_array_equal(read(moved, start=1, stride=2).frames.take(4), copied[4])
