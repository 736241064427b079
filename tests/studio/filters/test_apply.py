"""``tempcons apply`` on pieces of the demo clip, with the real networks."""

import os
import subprocess
import sys
from dataclasses import asdict

import av
import numpy as np
import pytest
from command_line import ROOT, train
from composed import parsed
from PIL import Image
from videos import demo_clip, encode, read_all

import tempcons
from tempcons.compositing.layers.displacement import Displacement
from tempcons.compositing.layers.surface import CHART, Surface
from tempcons.errors import ConfigError
from tempcons.studio.commands.apply import clip_path
from tempcons.studio.filters.file import save_filter
from tempcons.studio.filters.filter import Filter
from tempcons.studio.filters.settings import ApplySettings, parse_settings
from tempcons.video.read import probe, read_pyav

pytestmark = pytest.mark.slow

FACE, WALL = np.s_[..., 170:200, 295:345, :], np.s_[..., :, :120, :]


@pytest.fixture(scope="module")
def frames():
    return np.stack(list(read_pyav(probe(demo_clip()), range(6))))


@pytest.fixture(scope="module")
def half(tmp_path_factory):
    """A filter that halves the face's brightness."""
    zeros = np.zeros((CHART, CHART, 3), np.float32)
    layers = (Surface(zeros - 0.5, zeros, Displacement.none()),)
    return save_filter(tmp_path_factory.mktemp("filter") / "half.safetensors", Filter("half", layers, {}, False))


def applied(filters, clip, *settings):
    [outcome] = tempcons.apply(filters, clip, f"output.root={clip.parent / 'out'}", *settings)
    assert outcome.error is None
    return outcome


def brightness(result, source):
    return result[FACE].mean((-1, -2, -3)) / source[FACE].mean((-1, -2, -3))


@pytest.mark.parametrize(
    "how",
    [
        pytest.param({}, marks=pytest.mark.journey),
        {"pixel_format": "yuv420p10le"},
        {"pixel_format": "yuv444p"},
        {"rotation": 90},
        {"times": [0, 1, 2, 5, 6, 9]},
    ],
    ids=str,
)
def test_the_face_changes_and_all_else_is_kept(tmp_path, frames, half, how):
    coded = np.ascontiguousarray(np.rot90(frames, -1, (1, 2))) if "rotation" in how else frames
    clip = encode(tmp_path / "talk.mp4", coded, sound_s=0.5, **how)
    result = applied(half, clip, "render.crf=5").result
    source = read_all(clip)
    edited = read_all(result)
    assert result.name == "talk_half.mp4"
    assert brightness(edited, source) == pytest.approx([0.5] * 6, abs=0.06)
    assert np.abs(edited[WALL] - source[WALL].astype(int)).mean() < 1
    before = probe(clip)
    after = probe(result)
    assert after.has_audio
    assert after.depth == before.depth
    assert after.timestamps_s == pytest.approx(before.timestamps_s, abs=1e-3)


def test_double_strength_equals_a_stack_of_two_within_the_span(tmp_path, frames, half):
    clip = encode(tmp_path / "talk.mp4", frames)
    for filters, settings in ((half, ["strength=2"]), ([half, half], [])):
        edited = read_all(applied(filters, clip, "from=0.1s", "fade=0", *settings).result)
        assert brightness(edited, frames) == pytest.approx([1] * 3 + [0.25] * 3, abs=0.07)


def test_the_layer_over_the_source_gives_the_result(tmp_path, frames, half):
    clip = encode(tmp_path / "talk.mp4", frames[:2])
    outcome = applied(half, clip, "render.layer=true")
    layer = read_all(outcome.layer).astype(float)
    over = read_all(clip) + layer[..., 3:] / 255 * (layer[..., :3] - read_all(clip))
    assert np.abs(over - read_all(outcome.result))[FACE].mean() < 3
    assert not layer[WALL][..., 3].any()


def test_a_transparent_photo_keeps_its_alpha_and_its_other_pixels(tmp_path, frames, half):
    pixels = np.dstack([frames[0], np.where(np.arange(640) < 60, 0, np.full((360, 1), 255)).astype(np.uint8)])
    Image.fromarray(pixels).save(tmp_path / "me.v2.png")
    result = applied(half, tmp_path / "me.v2.png").result
    edited = np.asarray(Image.open(result))
    assert result.name == "me.v2_half.png"
    assert np.array_equal(edited[WALL], pixels[WALL])
    assert brightness(edited[..., :3], frames[0]) == pytest.approx(0.5, abs=0.06)


def test_bad_files_do_not_stop_a_batch_and_a_rerun_skips_finished_ones(tmp_path, frames, half, capsys):
    (tmp_path / "in" / "more").mkdir(parents=True)
    (tmp_path / "in" / "a.mp4").write_bytes(b"no video")
    encode(tmp_path / "in" / "b.mp4", frames[:2, :, :120])
    Image.fromarray(frames[0]).save(tmp_path / "in" / "more" / "c=1.jpg")
    (tmp_path / "in" / "notes.txt").write_text("no clip", encoding="utf-8")
    first = train(["apply", str(half), "in"], capsys, tmp_path)
    results = tmp_path / "outputs" / "applied" / "in"
    assert first.code == 1
    assert len(first.errors) == 2
    assert "no face in" in first.errors[1]
    assert "2 of 3" in first.err
    assert [path.name for path in results.rglob("*.[mj]p[4g]")] == ["c=1_half.jpg"]
    written = (results / "more" / "c=1_half.jpg").stat().st_mtime_ns
    for name in ("a.mp4", "b.mp4"):
        encode(tmp_path / "in" / name, frames[:2])
    second = train(["apply", str(half), "in"], capsys, tmp_path)
    assert second.code == 0
    assert (second.out.count("result:"), second.out.count("finished before:")) == (2, 1)
    assert (results / "more" / "c=1_half.jpg").stat().st_mtime_ns == written


def test_no_result_replaces_another(tmp_path, frames, half):
    photos = [tmp_path / name / "me.png" for name in "ab"]
    for photo in photos:
        photo.parent.mkdir()
        Image.fromarray(frames[0]).save(photo)

    def names(*settings):
        return [one.result.name for one in tempcons.apply(half, photos, f"output.root={tmp_path}", *settings)]

    assert names() == ["me_half.png", "me_half_2.png"]
    assert names("strength=2") == ["me_half_3.png", "me_half_4.png"]
    (tmp_path / "applied" / "me_half.png").unlink()
    assert names() == ["me_half.png", "me_half_2.png"]


@pytest.mark.parametrize(
    "setting", ["strenght=2", "strength=0", "strength=nan", "from=soon", "align.face=left", "align.face_box=[1]"]
)
def test_a_wrong_setting_is_named(setting):
    with pytest.raises(ConfigError, match=setting.partition("=")[0]):
        parse_settings([setting])


def test_the_defaults_are_those_of_a_run():
    run = parsed()
    usual = ApplySettings()
    assert (asdict(usual.render), usual.span, str(usual.root)) == (asdict(run.render), run.edit.span, run.output.root)


def test_the_command_needs_no_torch(tmp_path, frames, half):
    clip = encode(tmp_path / "talk.mp4", frames[:2])
    code = "import sys, tempcons.__main__ as m; m.main(); print({'torch', 'scipy', 'pandas'} & set(sys.modules))"
    command = [sys.executable, "-c", code, "apply", half, clip]
    environment = os.environ | {"PYTHONPATH": str(ROOT)}
    done = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=True)
    assert done.stdout.splitlines()[-1] == "set()"
    with av.open(tmp_path / "outputs" / "applied" / "talk_half.mp4") as video:
        assert "filter half" in video.metadata["comment"]


def test_demo_is_the_demo_clip_unless_a_file_has_that_name(tmp_path, capsys, monkeypatch):
    source = demo_clip()
    ended = train(["apply", "beard", "demo", "clip.num_frames=2"], capsys, tmp_path)
    assert ended.code == 0, ended.err
    assert f"{source.stem}_beard.mp4" in ended.out, ended.err
    monkeypatch.chdir(tmp_path)
    (tmp_path / "demo").mkdir()
    assert clip_path("demo").resolve() == tmp_path / "demo"


def test_each_file_of_a_folder_is_edited_or_named_and_results_are_left_out(tmp_path, frames, half, caplog):
    folder = tmp_path / "in"
    folder.mkdir()
    for name in ("a.jpg", "b.jp2"):
        Image.fromarray(frames[0]).save(folder / name)
    encode(folder / "c.mp4", frames[:2]).rename(folder / "c.f4v")
    (folder / "d.dng").write_bytes(b"raw")
    first = tempcons.apply(half, folder, f"output.root={tmp_path / 'first'}")
    assert len(tempcons.apply(half, first[0].result.parent, f"output.root={tmp_path}")) == 3  # nothing else is there
    moved = [outcome.result.rename(folder / f"moved{outcome.result.suffix}") for outcome in first]
    second = tempcons.apply(half, folder, f"output.root={tmp_path / 'second'}")
    assert [outcome.result.name for outcome in second] == ["a_half.jpg", "b_half.png", "c_half.mp4"]
    assert all(f"skipped {path}" in caplog.text for path in [*moved, folder / "d.dng"])


def test_a_folder_above_the_limit_is_refused_before_any_work(tmp_path, frames, half, monkeypatch):
    monkeypatch.setattr("tempcons.studio.filters.folders.MAX_FOLDER_FILES", 1)
    for name in ("a.jpg", "b.jpg"):
        Image.fromarray(frames[0]).save(tmp_path / name)
    [outcome] = tempcons.apply(half, tmp_path, f"output.root={tmp_path / 'out'}")
    assert "the limit for a folder is 1" in str(outcome.error)
    assert not (tmp_path / "out").exists()


@pytest.mark.parametrize("pixel_format", ["yuv420p", "yuv420p10le"])
def test_a_video_of_one_frame_is_edited_as_a_photo(tmp_path, frames, half, pixel_format):
    outcome = applied(half, encode(tmp_path / "a.mp4", frames[:1], pixel_format=pixel_format), "render.layer=true")
    assert brightness(np.asarray(Image.open(outcome.result)), frames[0]) == pytest.approx(0.5, abs=0.06)


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("hat.png a.mp4", "hat.png is a picture, not a filter; for a painted frame, run tempcons paint"),
        ("a.mp4 a.mp4", "a.mp4 is a video, not a filter"),
        ("hair=blue a.mp4", "tempcons apply hair:blue CLIP"),
        ("beard=0.5 a.mp4", "tempcons apply beard strength=0.5 CLIP"),
        ("edit=beard a.mp4 a.mp4", "tempcons apply beard CLIP"),
    ],
)
def test_the_error_for_a_file_that_is_no_filter_says_what_it_is(tmp_path, frames, capsys, arguments, message):
    Image.fromarray(frames[0]).save(tmp_path / "hat.png")
    encode(tmp_path / "a.mp4", frames[:2])
    ended = train(["apply", *arguments.split()], capsys, tmp_path)
    assert ended.code == 1
    assert message in ended.errors[0]


def test_a_closed_pipe_stops_no_work(tmp_path, frames, half):
    for name in ("a.jpg", "b.jpg"):
        Image.fromarray(frames[0]).save(tmp_path / name)
    reader, writer = os.pipe()
    os.close(reader)
    command = [sys.executable, "-m", "tempcons", "apply", half, "a.jpg", "b.jpg"]
    environment = os.environ | {"PYTHONPATH": str(ROOT)}
    done = subprocess.run(command, cwd=tmp_path, env=environment, stdout=writer, stderr=subprocess.PIPE)
    os.close(writer)
    assert (done.returncode, done.stderr, len(list(tmp_path.rglob("*_half.jpg")))) == (0, b"", 2)
