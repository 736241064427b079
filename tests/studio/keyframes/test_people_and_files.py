"""Whose paint it is, which frame a file names, and edits that the keyframe's border cuts off."""

import logging

import cv2
import numpy as np
import pytest
from brushes import BLUE, LEFT_CHEEK, RIGHT_CHEEK, colour_at, dot, shared_clip
from PIL import Image
from videos import demo_clip, encode, read_all

import tempcons
from tempcons.studio.filters.settings import parse_settings
from tempcons.studio.keyframes.footage import Footage
from tempcons.video.read import probe, read_pyav

pytestmark = pytest.mark.slow


def paint(folder, clip, pictures, *settings):
    painted = tempcons.paint(clip, pictures, f"output.root={folder / 'out'}", "render.lossless=true", *settings)
    return painted, read_all(painted.result)


def heads_of(clip):
    """Return the heads of each frame, from left to right."""
    frames = Footage.open(clip, parse_settings(["align.face=all"])).heads()
    return [sorted(heads, key=lambda head: head.points[0, 0]) for heads in frames]


def has_dot(image, head, place):
    return np.allclose(colour_at(image, head, place), BLUE, atol=40)


@pytest.fixture(scope="module")
def frames():
    return np.ascontiguousarray(np.stack(list(read_pyav(probe(demo_clip()), range(0, 12, 3))))[:, :, 160:480])


@pytest.mark.parametrize(
    ("places", "settings"), [([LEFT_CHEEK, RIGHT_CHEEK], ["align.face=all"]), ([None, LEFT_CHEEK], [])]
)
def test_look_alikes_keep_their_own_paint(tmp_path, frames, places, settings):
    clip = encode(tmp_path / "two.mp4", np.concatenate([frames, frames], axis=2))
    heads = heads_of(clip)
    picture = read_all(clip)[0]
    for head, place in zip(heads[0], places, strict=True):
        picture = picture if place is None else dot(picture, head, place)
    Image.fromarray(picture).save(tmp_path / "key.png", compress_level=1)
    _, result = paint(tmp_path, clip, tmp_path / "key.png", *settings)
    for head, place in zip(heads[-1], places, strict=True):
        assert all(has_dot(result[-1], head, cheek) == (cheek == place) for cheek in (LEFT_CHEEK, RIGHT_CHEEK))


def test_people_of_different_scenes_keep_their_own_paint(tmp_path):
    clip = shared_clip("inputs/paint/talks.mp4")
    _, result = paint(tmp_path, clip, [clip.with_name("base.png"), clip.with_name("talks_her.png")])
    red, green = (
        (result[..., one] > 2.5 * result[..., other].astype(int) + 40).sum((1, 2)) for one, other in ((0, 1), (1, 0))
    )
    assert red[0] > 5000 > 50 * red[-1]
    assert green[-1] > 100
    assert green[0] == 0


@pytest.mark.parametrize("name", ["00002.png", "frame_0003.png", "talk_frame_2.png"])
def test_layers_in_a_folder_are_named_like_exported_frames(tmp_path, frames, name):
    clip = encode(tmp_path / "talk.mp4", frames)
    keys = tmp_path / "keys"
    keys.mkdir()
    Image.fromarray(dot(np.zeros((360, 320, 4), np.uint8), heads_of(clip)[2][0], LEFT_CHEEK, (*BLUE, 255))).save(
        keys / name
    )
    assert paint(tmp_path, clip, keys)[0].frame_ids == (2,)


def test_in_a_folder_of_frames_a_layer_has_the_number_of_its_frame(tmp_path, frames):
    video = tmp_path / "video"
    video.mkdir()
    for number, frame in enumerate(frames, 101):
        Image.fromarray(frame).save(video / f"{number:05}.png")
    layer = dot(np.zeros((360, 320, 4), np.uint8), heads_of(video)[2][0], LEFT_CHEEK, (*BLUE, 255))
    Image.fromarray(layer).save(tmp_path / "00103.png")
    assert tempcons.paint(video, tmp_path / "00103.png", f"output.root={tmp_path / 'out'}").frame_ids == (2,)


@pytest.mark.parametrize("name", ["tilt", "zoomout"])
def test_an_edit_that_the_border_cuts_off_asks_for_the_frame_that_shows_more(tmp_path, name):
    clip = shared_clip(f"inputs/paint/{name}.mp4")
    painted, result = paint(tmp_path, clip, clip.with_name(f"{name}_key.png"))
    [(first, last)] = painted.poorly_covered
    assert 2 < first < 8
    assert last == 11
    assert painted.next_frame.is_file()
    [suggested] = tempcons.frame(clip, f"output.root={tmp_path}")
    assert int(suggested.stem.rpartition("_")[2]) >= first
    if name == "zoomout":  # streaks would be vertical edges in what continues the shirt
        continued = cv2.cvtColor(result[-1][405:425, 100:180], cv2.COLOR_RGB2GRAY).astype(int)
        assert np.abs(np.diff(continued, axis=1)).max() < 15


def test_a_players_controls_get_a_warning(tmp_path, caplog):
    clip = shared_clip("inputs/paint/talk.mp4")
    for name, expected in ("base.png", False), ("player_controls.jpg", True):
        with caplog.at_level(logging.WARNING):
            paint(tmp_path, clip, clip.with_name(name), "frame=3", "clip.num_frames=5")
        assert ("a player's controls" in caplog.text) == expected
