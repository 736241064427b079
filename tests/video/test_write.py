"""Writing videos and frame arrays."""

import resource
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import av
import numpy as np
import pytest
from videos import moving_square, read_all

from tempcons.base.frames import Frames, write_frames
from tempcons.errors import InputError
from tempcons.video.clip_frames import Clip
from tempcons.video.colour import Colour
from tempcons.video.labels import side_by_side, with_label
from tempcons.video.output import RenderConfig, Targets, write_full
from tempcons.video.read import probe
from tempcons.video.write import VideoSettings, even_size, write_video

pytestmark = pytest.mark.slow

FRAMES = moving_square(20)


@contextmanager
def small_disk(size: int) -> Iterator[None]:
    """Make writes beyond ``size`` bytes of a file fail, as on a full disk."""
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (size, limits[1]))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, limits)


def test_round_trip(tmp_path) -> None:
    path = write_video(tmp_path / "a.mp4", Frames(FRAMES), VideoSettings(fps=29.97002997))
    video = probe(path)
    assert (len(video), video.size, str(video.fps)) == (20, (48, 64), "30000/1001")
    assert np.abs(read_all(path).astype(int) - FRAMES).mean() < 3
    assert abs((read_all(path).astype(int) - FRAMES).mean()) < 0.3  # neither darker nor brighter


@pytest.mark.parametrize("options", [{}, {"is_draft": True}, {"lossless": True}], ids=str)
def test_the_same_frames_give_the_same_file(tmp_path, options) -> None:
    """With x264's default options, the files differ only now and then, and only on CPUs with AVX-512."""
    settings = VideoSettings(fps=25, **options)
    assert len({write_video(tmp_path / "a.mp4", Frames(FRAMES), settings).read_bytes() for _ in range(30)}) == 1


def test_lossless_is_exact(tmp_path) -> None:
    path = write_video(tmp_path / "a.mp4", iter(FRAMES), VideoSettings(fps=25, lossless=True))
    np.testing.assert_array_equal(read_all(path), FRAMES)


def test_best_quality_uses_a_profile_that_phones_play(tmp_path) -> None:
    with av.open(str(write_video(tmp_path / "a.mp4", FRAMES, VideoSettings(fps=25, crf=0)))) as container:
        assert container.streams.video[0].codec_context.profile == "High"


@pytest.mark.parametrize(("height", "width"), [(47, 64), (48, 63), (47, 63)])
def test_odd_sizes_are_cropped_to_420_which_phones_play(tmp_path, height: int, width: int) -> None:
    frames = FRAMES[:, :height, :width]
    path = write_video(tmp_path / "a.mp4", frames, VideoSettings(fps=25))
    with av.open(str(path)) as container:
        assert container.streams.video[0].pix_fmt == "yuv420p"
    cropped = frames[:, : height // 2 * 2, : width // 2 * 2]
    assert probe(path).size == cropped.shape[1:3]
    assert np.abs(read_all(path).astype(int) - cropped).mean() < 3


def test_the_edited_clip_has_even_sides_which_every_player_shows(tmp_path) -> None:
    frames = Frames(np.ascontiguousarray(FRAMES[:, :47, :63]))
    ids = np.arange(len(frames))
    clip = Clip(frames, ids, ids / 25, 25.0, tmp_path, "images", "clip")
    for lossless, size in ((False, (46, 62)), (True, (47, 63))):
        config = RenderConfig(False, lossless, 16)
        assert probe(write_full(Targets(tmp_path), clip, clip, config, "smile")["full"]).size == size


@pytest.mark.parametrize("colour", [Colour(1, 1, 1), Colour(6, 6, 6, full_range=True), Colour(9, 1, 14)])
def test_colour_matrix_and_range_are_kept(tmp_path, colour: Colour) -> None:
    path = write_video(tmp_path / "a.mp4", FRAMES, VideoSettings(fps=25, colour=colour))
    assert probe(path).colour == colour
    assert np.abs(read_all(path).astype(int) - FRAMES).mean() < 3


def test_variable_frame_rate_is_kept(tmp_path) -> None:
    times = np.cumsum(np.random.default_rng(0).uniform(0.02, 0.08, 20))
    path = write_video(tmp_path / "a.mp4", FRAMES, VideoSettings(fps=25, timestamps_s=times))
    np.testing.assert_allclose(probe(path).timestamps_s, times - times[0], atol=2e-5)


def test_even_sides() -> None:
    assert even_size((405, 720)) == (404, 720)
    assert even_size((1, 63)) == (2, 64)


def test_metadata_says_that_it_is_edited(tmp_path) -> None:
    path = write_video(tmp_path / "a.mp4", FRAMES, VideoSettings(fps=25))
    with av.open(str(path)) as container:
        assert "Edited video" in container.metadata["comment"]
        assert "tempcons" in container.metadata["comment"]


def test_full_disk_leaves_nothing_under_the_final_name(tmp_path) -> None:
    noise = np.random.default_rng(0).integers(0, 255, (40, 128, 128, 3), dtype=np.uint8)
    with small_disk(50_000), pytest.raises(InputError, match="can't write"):
        write_video(tmp_path / "a.mp4", noise, VideoSettings(fps=25))
    assert list(tmp_path.iterdir()) == []


def test_an_older_video_survives_a_failed_write(tmp_path) -> None:
    path = write_video(tmp_path / "a.mp4", FRAMES, VideoSettings(fps=25))
    before = path.read_bytes()

    def broken() -> Iterator[np.ndarray]:
        yield FRAMES[0]
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        write_video(path, broken(), VideoSettings(fps=25))
    assert path.read_bytes() == before
    assert list(tmp_path.iterdir()) == [path]


def test_unwritable_folder_is_an_input_error(tmp_path) -> None:
    (tmp_path / "file").write_text("", encoding="utf-8")
    with pytest.raises(InputError, match="can't write"):
        write_video(tmp_path / "file" / "a.mp4", FRAMES, VideoSettings(fps=25))


def test_no_frames_and_mixed_sizes_are_refused(tmp_path) -> None:
    with pytest.raises(ValueError, match="no frames"):
        write_video(tmp_path / "a.mp4", iter(()), VideoSettings(fps=25))
    with pytest.raises(ValueError, match="frames must be"):
        write_video(tmp_path / "a.mp4", iter([FRAMES[0], FRAMES[0][:40]]), VideoSettings(fps=25))
    assert list(tmp_path.iterdir()) == []


def test_side_by_side_has_both_and_a_strip_of_labels() -> None:
    joined = next(side_by_side({"source": Frames(FRAMES), "edited": Frames(FRAMES)}))
    strip = len(joined) - 48
    assert strip > 0
    assert joined[:strip].max() > 200
    np.testing.assert_array_equal(joined[strip:], np.hstack([FRAMES[0], FRAMES[0]]))


def test_side_by_side_refuses_unequal_numbers() -> None:
    with pytest.raises(ValueError):
        list(side_by_side({"source": Frames(FRAMES), "edited": Frames(FRAMES[:-1])}))


def test_a_visible_label_changes_only_the_corner() -> None:
    (labelled,) = with_label(FRAMES[:1])
    changed = (labelled != FRAMES[0]).any(-1)
    assert changed.any()
    assert not changed[:24].any()


def test_frames_written_in_batches_are_one_array(tmp_path) -> None:
    write_frames(tmp_path / "f.npy", (20, 48, 64), (FRAMES[i : i + 3] for i in range(0, 20, 3)))
    np.testing.assert_array_equal(Frames.open(tmp_path / "f.npy").array, FRAMES)
    with pytest.raises(ValueError, match="20 frames expected, 19"):
        write_frames(tmp_path / "g.npy", (20, 48, 64), iter([FRAMES[1:]]))


def test_frames_on_a_full_disk() -> None:
    with pytest.raises(InputError, match="No space left on device"):
        write_frames(Path("/dev/full"), (20, 48, 64), iter([FRAMES]))


def test_hevc_is_written_on_a_machine_with_many_cpus(tmp_path, monkeypatch) -> None:
    monkeypatch.setattr("cv2.getNumberOfCPUs", lambda: 64)
    frames = moving_square(3, 64, 64).astype(np.uint16) * 257
    video = probe(write_video(tmp_path / "deep.mp4", frames, VideoSettings(25, deep_as_hevc=True)))
    assert (video.codec, video.depth, len(video)) == ("hevc", 10, 3)
