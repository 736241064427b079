"""``tempcons frame`` and ``tempcons paint`` on pieces of clips, with the real networks."""

import json
import os
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

import brushes
import cv2
import numpy as np
import pytest
from brushes import BLUE, CHIN, FOREHEAD, LEFT_CHEEK, RIGHT_CHEEK, colour_at, dot, shared_clip
from command_line import ROOT, train
from PIL import Image
from videos import demo_clip, encode, read_all

import tempcons
from tempcons.compositing.layers.surface import Surface
from tempcons.errors import ConfigError, InputError
from tempcons.faces.head import Head
from tempcons.networks.weights import registry
from tempcons.studio.filters.file import load_filter
from tempcons.studio.filters.settings import parse_settings
from tempcons.studio.keyframes.footage import Footage
from tempcons.video.read import probe, read_pyav

pytestmark = pytest.mark.slow

PAINTED = 3  # id of the frame that is painted on
EXACT = "render.lossless=true"


@dataclass(frozen=True)
class Take:
    path: Path
    frames: np.ndarray
    heads: list[Head]

    @classmethod
    def of(cls, path, *settings):
        footage = Footage.open(path, parse_settings([EXACT, *settings]))
        return cls(path, np.stack(list(footage.clip.frames.stream())), [heads[0] for heads in footage.heads()])

    @property
    def canvas(self):
        return self.frames[PAINTED], self.heads[PAINTED]


def pixels_of(clip, ids):
    return np.stack(list(read_pyav(probe(clip), ids)))


@pytest.fixture(scope="module")
def take(tmp_path_factory):
    frames = pixels_of(demo_clip(), range(0, 18, 3))[:, :, 140:500]
    return Take.of(encode(tmp_path_factory.mktemp("take") / "talk.mp4", np.ascontiguousarray(frames), sound_s=0.3))


def paint(folder, take, pictures, *settings):
    """Pictures by their file's name, or one."""
    pictures = pictures if isinstance(pictures, dict) else {"painted.png": pictures}
    for name, pixels in pictures.items():
        Image.fromarray(pixels).save(folder / name, compress_level=1)
    paths = [folder / name for name in pictures]
    return tempcons.paint(take.path, paths, f"output.root={folder / 'out'}", EXACT, *settings)


def change(after, before):
    return after.astype(np.float32) - before


def centre_of(difference):
    weights = np.abs(difference).max(2)
    return np.average(
        np.indices(weights.shape).reshape(2, -1)[::-1], axis=1, weights=weights.ravel() * (weights.ravel() > 30)
    )


@pytest.mark.parametrize("brush", [brushes.make_up, brushes.scar, brushes.tattoo])
def test_paint_is_where_it_was_painted_and_in_all_frames(tmp_path, take, brush):
    frame, head = take.canvas
    picture = brush(frame, head)
    painted = paint(tmp_path, take, picture)
    changes = change(read_all(painted.result), take.frames)
    wanted = change(picture, frame)
    assert painted.frame_ids == (PAINTED,)
    assert not painted.left_out
    assert np.linalg.norm(changes[PAINTED] - wanted) < 0.4 * np.linalg.norm(wanted)
    assert changes.sum((1, 2, 3)) == pytest.approx([wanted.sum()] * len(changes), rel=0.25)
    assert not changes[:, cv2.dilate(np.abs(wanted).max(2), np.ones((25, 25))) == 0].any()


def test_opaque_paint_keeps_its_colour_and_follows_the_skin_and_the_light(tmp_path, take):
    light = np.array([0.6, 0.75, 0.9, 1, 1, 1])
    fading = Take.of(encode(tmp_path / "fade.mp4", (take.frames * light[:, None, None, None]).astype(np.uint8)))
    frame, head = fading.canvas
    result = read_all(paint(tmp_path, fading, dot(frame, head, LEFT_CHEEK)).result)
    for edited, source, own, factor in zip(result, fading.frames, fading.heads, light, strict=True):
        assert colour_at(edited, own, LEFT_CHEEK) == pytest.approx(factor * np.array(BLUE), abs=16)
        assert centre_of(change(edited, source)) == pytest.approx(own.points[LEFT_CHEEK, :2], abs=0.8)


def test_a_mole_is_removed(tmp_path, take):
    moles = [
        dot(frame, head, RIGHT_CHEEK, (60, 35, 25), 0.04) for frame, head in zip(take.frames, take.heads, strict=True)
    ]
    marked = Take.of(encode(tmp_path / "mole.mp4", np.stack(moles)))
    frame, head = marked.canvas
    brush = dot(np.zeros(frame.shape[:2], np.uint8), head, RIGHT_CHEEK, 255, 0.08)
    result = read_all(paint(tmp_path, marked, cv2.inpaint(frame, brush, 3, cv2.INPAINT_TELEA)).result)
    for edited, source, clean, own in zip(result, marked.frames, take.frames, take.heads, strict=True):
        place = dot(np.zeros_like(brush), own, RIGHT_CHEEK, 255, 0.07) > 0
        assert change(source, clean)[place].min() < -70
        assert np.abs(change(edited, clean)[place]).max() < 25


@pytest.mark.parametrize("factor", [0.8, 2.1])
def test_the_tint_and_noise_of_an_image_model_are_not_taken_for_paint(tmp_path, take, factor):
    frame, head = take.canvas
    picture = dot(frame, head, LEFT_CHEEK)
    painted = paint(tmp_path, take, brushes.through_image_model(picture, factor))
    edited = read_all(painted.result)[PAINTED]
    assert painted.frame_ids == (PAINTED,)
    assert not painted.left_out
    assert centre_of(change(edited, frame)) == pytest.approx(centre_of(change(picture, frame)), abs=0.5)
    assert colour_at(edited, head, LEFT_CHEEK) == pytest.approx(BLUE, abs=20)
    elsewhere = dot(np.zeros(frame.shape[:2], np.uint8), head, LEFT_CHEEK, 255, 0.35) == 0
    assert np.abs(change(edited, frame))[elsewhere].max() <= 6  # neither its colours nor its noise are paint


@pytest.mark.parametrize(
    ("name", "settings"), [("talk_frame_3 copy.png", []), ("a.png", ["frame=3"]), ("a.png", ["frame=0.13s"])]
)
def test_a_transparent_layer_keeps_its_colour_and_opacity(tmp_path, take, name, settings):
    frame, head = take.canvas
    layer = np.full((*frame.shape[:2], 4), (*BLUE, 0), np.uint8)
    layer = dot(dot(layer, head, LEFT_CHEEK, (*BLUE, 255)), head, FOREHEAD, (*BLUE, 128))
    painted = paint(tmp_path, take, {name: cv2.resize(layer, None, fx=2, fy=2)}, *settings)
    edited = read_all(painted.result)[PAINTED]
    assert painted.frame_ids == (PAINTED,)
    assert colour_at(edited, head, LEFT_CHEEK) == pytest.approx(BLUE, abs=6)
    assert colour_at(edited, head, FOREHEAD) == pytest.approx((colour_at(frame, head, FOREHEAD) + BLUE) / 2, abs=6)


def test_a_layer_without_a_frame_id_defaults_to_the_written_frame(tmp_path, take, caplog):
    [path] = tempcons.frame(
        take.path,
        f"output.root={tmp_path}",
    )
    frame_id = int(path.stem.removeprefix("talk_frame_"))
    assert np.array_equal(np.asarray(Image.open(path)), take.frames[frame_id])
    assert tempcons.frame(take.path, f"output.root={tmp_path}") == [path]
    path.write_bytes(b"painted on")
    assert tempcons.frame(take.path, f"output.root={tmp_path}") != [path]
    assert path.read_bytes() == b"painted on"
    Image.fromarray(dot(np.zeros((360, 360, 4), np.uint8), take.heads[frame_id], CHIN, (*BLUE, 255))).save(
        tmp_path / "a.png"
    )
    assert tempcons.paint(take.path, tmp_path / "a.png", f"output.root={tmp_path}").frame_ids == (frame_id,)
    assert "a.png names no frame" in caplog.text


def test_several_pictures_add_up(tmp_path, take):
    marks = {0: [LEFT_CHEEK, CHIN], 5: [RIGHT_CHEEK, CHIN]}
    pictures = {}
    for index, (first, second) in marks.items():
        pictures[f"{index}.png"] = dot(dot(take.frames[index], take.heads[index], first), take.heads[index], second)
    painted = paint(tmp_path, take, pictures)
    edited = read_all(painted.result)[PAINTED]
    assert painted.frame_ids == (0, 5)
    for point in (LEFT_CHEEK, RIGHT_CHEEK, CHIN):
        assert colour_at(edited, take.heads[PAINTED], point) == pytest.approx(BLUE, abs=20)


def test_a_turned_pose_covers_the_side_and_the_nose_hides_the_far_cheek(tmp_path):
    clip = shared_clip("people/turn_long_hair.mp4")
    side = 416  # a point on the jaw, which faces the camera in the turn
    part, profile = ("clip.start=7", "clip.end=42"), 26 - 7  # the turn back is too blurred to paint on
    take = Take.of(clip, *part)
    front, turned = (
        int(path.stem.rpartition("_")[2]) - 7
        for path in tempcons.frame(clip, *part, "poses=true", f"output.root={tmp_path}")
    )
    assert abs(take.heads[front].pose.view[0]) < 0.2 < 0.35 < abs(take.heads[turned].pose.view[0])
    pictures = {
        "front.png": dot(take.frames[front], take.heads[front], 36, (0, 255, 0), 0.08),  # beside the nose
        "side.png": dot(take.frames[turned], take.heads[turned], side),
    }
    changes = change(read_all(paint(tmp_path, take, pictures, *part).result), take.frames)
    green, blue = ((changes[..., channel] - changes[..., 3 - channel] > 60).sum((1, 2)) for channel in (1, 2))
    assert green[front] > 80
    assert green[profile] == 0
    assert blue[front] > 30
    assert blue[profile] > 30


def test_paint_in_the_background_is_named_and_left_out(tmp_path, take, caplog):
    frame, head = take.canvas
    outside = cv2.circle(frame.copy(), (30, 150), 12, BLUE, -1)
    painted = paint(tmp_path, take, dot(outside, head, CHIN))
    assert painted.left_out == ("painted.png: in the background at x=30, y=150",)
    assert "x=30, y=150" in caplog.text
    assert not change(read_all(painted.result), take.frames)[:, :, :60].any()
    with pytest.raises(InputError, match=r"no paint on the person in frame 3 \(only in the background at x=30"):
        paint(tmp_path, take, outside)


def test_pictures_that_are_not_painted_frames_are_refused(tmp_path, take):
    frame, head = take.canvas
    for picture, settings, message in [
        (dot(frame, head, CHIN)[::-1], [], "is not a frame of"),
        (np.full((5, 9, 3), 90, np.uint8), [], "is not a frame of"),
        (frame, [], "has no paint on the person"),
        (dot(frame, head, 4, radius=1.2), [], "is painted over entirely"),
        (np.zeros((40, 90, 4), np.uint8), [], "transparent layer of 90x40, and the frames are 360x360"),
        (frame, ["frame=6"], "has no frame 6; it has 0 to 5"),
    ]:
        with pytest.raises(InputError, match=message):
            paint(tmp_path, take, picture, *settings)
    for setting, message in {
        "poses=true": "no setting 'poses'",
        "frame=1,2": "2 frames for 1",
        "frame=soon": "a time",
    }.items():
        with pytest.raises(ConfigError, match=message):
            paint(tmp_path, take, frame, setting)
    with pytest.raises(InputError, match="give the clip first"):
        tempcons.paint(tmp_path / "painted.png", take.path, f"output.root={tmp_path / 'out'}")
    assert not (tmp_path / "out").exists()


def test_another_person_is_refused(tmp_path, take):
    other = Take.of(shared_clip("people/speaker.mp4"), "clip.num_frames=2")
    frame, head = take.canvas
    with pytest.raises(InputError, match="is not a frame of"):
        paint(tmp_path, take, other.frames[0])
    swapped = brushes.with_face_of(frame, head, other.frames[0], other.heads[0])
    layer = np.dstack([swapped, 255 * (swapped != frame).any(2).astype(np.uint8)])
    for picture in (swapped, brushes.through_image_model(swapped, 1.5), layer):
        with pytest.raises(InputError, match="doesn't swap faces"):
            paint(tmp_path, take, {"talk_frame_3.png": picture})
    assert not (tmp_path / "out").exists()


@pytest.mark.journey
def test_the_filter_gives_the_same_video_and_nothing_is_overwritten(tmp_path, take):
    first, second = (paint(tmp_path, take, dot(*take.canvas, CHIN), f"strength={strength}") for strength in (1, 0.5))
    names = [path.name for path in (first.result, first.filter, second.result)]
    assert names == ["talk_painted.mp4", "talk_painted.safetensors", "talk_painted_2.mp4"]
    assert probe(first.result).has_audio
    [applied] = tempcons.apply(first.filter, take.path, f"output.root={tmp_path}", EXACT)
    assert np.array_equal(read_all(applied.result), read_all(first.result))
    half = (colour_at(*take.canvas, CHIN) + BLUE) / 2
    assert colour_at(read_all(second.result)[PAINTED], take.heads[PAINTED], CHIN) == pytest.approx(half, abs=8)


def test_paint_keeps_its_colour_on_another_skin(tmp_path, take):
    frame, head = take.canvas
    filter_ = paint(tmp_path, take, dot(frame, head, LEFT_CHEEK)).filter
    face = cv2.GaussianBlur(dot(np.zeros(frame.shape[:2], np.uint8), head, 4, 255, 1.5), (0, 0), 3)[..., None] / 255
    Image.fromarray((frame * (1 - face * [0.5, 0.56, 0.6])).astype(np.uint8)).save(tmp_path / "darker.png")
    [applied] = tempcons.apply(filter_, tmp_path / "darker.png", f"output.root={tmp_path}")
    assert colour_at(np.asarray(Image.open(applied.result)), head, LEFT_CHEEK) == pytest.approx(BLUE, abs=22)


def test_a_photo_can_be_painted(tmp_path, take):
    frame, head = take.canvas
    Image.fromarray(frame).save(tmp_path / "me.png")
    Image.fromarray(dot(frame, head, CHIN)).save(tmp_path / "mine.png")
    painted = tempcons.paint(tmp_path / "me.png", tmp_path / "mine.png", f"output.root={tmp_path}")
    assert colour_at(np.asarray(Image.open(painted.result)), head, CHIN) == pytest.approx(BLUE, abs=8)


@pytest.mark.journey
def test_frame_writes_a_canvas_that_paint_refuses_while_it_is_unpainted(tmp_path, take, capsys):
    ended = train(["frame", str(take.path), "frame=3"], capsys, tmp_path)
    canvas = Path("outputs", "painted", "talk_frame_3.png")
    assert ended.code == 0
    assert f"frame: {canvas}" in ended.out
    assert "tempcons paint " in ended.out
    ended = train(["paint", str(take.path), str(canvas)], capsys, tmp_path)
    assert ended.code == 1
    assert len(ended.errors) == 1
    assert "no paint" in ended.err


def test_only_unrestricted_files_are_loaded_and_no_torch(tmp_path, take):
    Image.fromarray(dot(*take.canvas, CHIN)).save(tmp_path / "a.png")
    code = """
import json, sys, safetensors.numpy
opened, load_file = [], safetensors.numpy.load_file
safetensors.numpy.load_file = lambda path: opened.append(str(path)) or load_file(path)  # opens files outside of Python
sys.addaudithook(lambda event, arguments: event == "open" and opened.append(str(arguments[0])))
from tempcons.__main__ import main
clip = sys.argv[1]
for sys.argv[1:] in (["frame", clip], ["paint", clip, "a.png"]):
    main()
print(json.dumps([opened, list(sys.modules)]))
"""
    command = [sys.executable, "-c", code, take.path]
    environment = os.environ | {"PYTHONPATH": str(ROOT)}
    done = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=True)
    opened, modules = json.loads(done.stdout.splitlines()[-1])
    assert not {"torch", "scipy", "pandas"} & set(modules)
    bundled = [Path(path) for path in opened if Path(path).is_relative_to(ROOT / "tempcons")]
    assert {path.name for path in bundled if path.suffix in (".safetensors", ".png")} == {"template.safetensors"}
    loaded = {name: entry.licence for name, entry in registry.entries().items() if str(entry.path) in opened}
    filter_ = load_filter(tmp_path / "outputs" / "painted" / "talk_painted.safetensors")
    assert filter_.licences == loaded | {"face-template": "Apache-2.0"}
    assert set(loaded.values()) == {"Apache-2.0"}
    assert filter_.commercial_use
    assert isinstance(filter_.layers[0], Surface)
