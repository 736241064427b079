"""Keyframes that are restyled as a whole."""

import logging

import brushes
import cv2
import numpy as np
import pytest
from PIL import Image
from videos import demo_clip, encode, read_all

import tempcons
from experiments.benchmarks.keyframes import read_frames, score_restyled
from tempcons.base.arrays import blur
from tempcons.compositing.image_ops import grown
from tempcons.errors import ConfigError, InputError
from tempcons.faces import mesh
from tempcons.faces.masks.person import segment_person
from tempcons.faces.raster import fill_polygon
from tempcons.studio.filters.settings import parse_settings
from tempcons.studio.keyframes.footage import Footage
from tempcons.video.read import probe, read_pyav

pytestmark = pytest.mark.slow

EXACT = "render.lossless=true"


def sepia(image):
    return cv2.transform(image, np.outer([1.1, 0.9, 0.55], [0.3, 0.6, 0.1]))


def pencil(image):
    grey = cv2.cvtColor(image, cv2.COLOR_RGB2GRAY).astype(np.float32) + 12
    return cv2.merge([(255 * (grey / blur(grey, 3)).clip(0, 1) ** 4).astype(np.uint8)] * 3)


def negative(image):
    return 255 - image


def distance(first, second, where=...):
    return np.abs(first.astype(np.float32) - second)[where].mean()


def heads_of(clip, *settings):
    return [heads[0] for heads in Footage.open(clip, parse_settings(settings)).heads()]


def paint(folder, frames, pictures, *settings):
    """Return the results, and the restyled frames."""
    for number, picture in enumerate(pictures):
        Image.fromarray(picture).save(folder / f"edit{number}.png", compress_level=1)
    clip = encode(folder / "clip.mp4", np.stack(frames))
    painted = tempcons.paint(clip, sorted(folder.glob("edit*.png")), f"output.root={folder / 'out'}", EXACT, *settings)
    return painted, read_all(painted.result)


@pytest.fixture(scope="module")
def clip(tmp_path_factory):
    """He starts with closed lips, and ends with his teeth bared."""
    frames = np.stack(list(read_pyav(probe(demo_clip()), [0, 18, 24, 40])))[:, :, 140:500]
    return encode(tmp_path_factory.mktemp("clip") / "talk.mp4", np.ascontiguousarray(frames))


@pytest.fixture(scope="module")
def frames(clip):
    return read_all(clip)


@pytest.fixture(scope="module")
def heads(clip):
    return heads_of(clip)


@pytest.mark.parametrize("style", [sepia, pencil])
def test_the_video_follows_with_teeth_that_the_keyframe_lacks(tmp_path, frames, heads, style, caplog):
    caplog.set_level(logging.INFO)
    painted, result = paint(tmp_path, frames, [style(frames[0])])
    assert painted.is_restyled
    assert painted.frame_ids == (0,)
    assert "restyled as a whole" in caplog.text
    mouth = fill_polygon(heads[-1].points[mesh.INNER_LIPS], frames.shape[1:3]) > 0.5
    still = style(frames[0])
    truth = style(frames[-1])
    for where in ..., mouth:
        assert distance(result[-1], truth, where) < 0.45 * distance(still, truth, where)


def test_redrawn_eyes_close_with_the_sources(tmp_path, frames, heads):
    picture = sepia(frames[0])
    for eye in mesh.LEFT_EYE, mesh.RIGHT_EYE:  # larger than the real one
        centre = heads[0].points[eye, :2].mean(0).round().astype(int).tolist()
        cv2.circle(picture, centre, round(0.1 * heads[0].pose.scale), (20, 230, 20), cv2.FILLED)
    Image.fromarray(frames[0]).save(tmp_path / "open.png")
    [closed] = tempcons.apply("closed_eyes", tmp_path / "open.png", f"output.root={tmp_path}")
    clip = [frames[0]] * 3 + [np.asarray(Image.open(closed.result))] * 4
    _, result = paint(tmp_path, clip, [picture], "frame=0")
    green = (result[..., 1] > result[..., 0].astype(int) + 40).sum((1, 2))
    assert green[0] > 100
    assert green[-1] < 0.1 * green[0]


def test_a_picture_is_registered_by_its_edges_and_completed(tmp_path, frames):
    cropped = cv2.resize(negative(frames[1])[30:-30], (512, 427), interpolation=cv2.INTER_CUBIC)
    painted, result = paint(tmp_path, frames, [cropped])
    assert painted.frame_ids == (1,)
    assert max(distance(result[1], negative(frames[1]), rows) for rows in (np.s_[30:-30], np.s_[:30])) < 6


def test_a_mirrored_frame_is_no_restyled_one(tmp_path):
    frames = read_all(demo_clip())[:2]
    with pytest.raises(InputError, match="is not a frame of"):
        paint(tmp_path, frames, [np.ascontiguousarray(frames[0, :, ::-1][:, 140:500])])


def test_a_new_background_rests_behind_the_moving_person(tmp_path, frames, heads):
    person = segment_person(frames[0], heads[0].points[mesh.NOSE_BRIDGE, :2], heads[0].pose.scale, True) > 0.5
    shifted = np.roll(frames[0], 20, axis=1)
    later = np.roll(person, 20, axis=1)
    wall = np.full_like(frames[0], (200, 190, 170))
    clip = [np.where(mask[..., None], image, wall) for mask, image in ((person, frames[0]), (later, shifted))]
    stripes = np.where(np.arange(360)[:, None] // 12 % 2, np.uint8([30, 60, 200]), np.uint8([30, 160, 200]))
    picture = np.where(person[..., None], frames[0], stripes)
    with pytest.raises(InputError, match="restyled=true takes the whole picture"):
        paint(tmp_path, clip, [picture])
    _, result = paint(tmp_path, clip, [picture], "restyled=true", "frame=0")
    assert distance(result[1], picture, ~grown(person | later, 16)) < 3
    assert distance(result[1], shifted, grown(later, -8)) < 4
    assert (result[1][~grown(later, 8)][:, 2] > 150).mean() > 0.98, "what is uncovered is blue too"


def test_after_a_cut_frames_without_a_face_are_restyled_and_reported(tmp_path, frames, caplog):
    other = np.ascontiguousarray(cv2.resize(frames[0][200:, :110], (360, 360)).transpose(1, 0, 2))
    clip = [*frames[:2], *[other] * 4]
    painted, result = paint(tmp_path, clip, [sepia(frames[0])])
    assert distance(result[-1], sepia(other)) < 0.3 * distance(other, sepia(other))
    assert painted.poorly_covered == ((2, 5),)
    assert painted.next_frame.is_file()
    assert "stay as they are" not in caplog.text
    painted, result = paint(tmp_path, clip, [sepia(frames[0]), negative(other)], "frame=0,3")
    assert not painted.poorly_covered
    assert distance(result[1], sepia(frames[1])) < 3
    assert distance(result[-1], negative(other)) < 3


def test_the_filter_restyles_other_takes_and_the_setting_overrides(tmp_path, frames, heads):
    picture = brushes.dot(sepia(frames[0]), heads[0], brushes.LEFT_CHEEK)
    painted, _ = paint(tmp_path, frames[:2], [picture])
    other = frames[-1][:300, ::-1]
    Image.fromarray(other).save(tmp_path / "other.png")
    [applied] = tempcons.apply(painted.filter, tmp_path / "other.png", f"output.root={tmp_path}")
    assert distance(np.asarray(Image.open(applied.result)), sepia(other)) < 0.3 * distance(other, sepia(other))
    painted, result = paint(tmp_path, frames[:2], [picture], "restyled=false")
    assert not painted.is_restyled
    assert np.array_equal(result[0][:60, :40], read_all(tmp_path / "clip.mp4")[0][:60, :40])
    with pytest.raises(ConfigError, match="auto, true or false"):
        paint(tmp_path, frames[:2], [picture], "restyled=very")


def grainy(image):
    return cv2.add(sepia(image), np.random.default_rng(0).normal(0, 14, image.shape), dtype=cv2.CV_8U)


@pytest.mark.parametrize("tint", [sepia, grainy, lambda image: cv2.GaussianBlur(image // 2, (0, 0), 1.2)])
def test_another_face_is_refused_under_a_tint(tmp_path, frames, heads, tint):
    other = brushes.shared_clip("clips/woman_512p.mp4")
    face = next(read_pyav(probe(other), [0])), heads_of(other, "clip.num_frames=2")[0]
    for settings in [], ["restyled=true"]:
        with pytest.raises(InputError, match="doesn't swap faces"):
            paint(tmp_path, frames, [tint(brushes.with_face_of(frames[0], heads[0], *face))], *settings)
    with pytest.raises(InputError, match="is not a frame of"):
        paint(tmp_path, frames, [tint(face[0])], "restyled=true")
    assert not (tmp_path / "out").exists()


def test_a_published_result_is_followed(tmp_path):
    name, least = "rainbow", 0.7
    source, reference = (brushes.shared_clip(f"restyled/{name}_{part}.mp4") for part in ("source", "reference"))
    painted = tempcons.paint(
        source, source.with_name(f"{name}_keyframe.png"), f"output.root={tmp_path}", "clip.num_frames=24"
    )
    scores = score_restyled(read_frames(source), read_frames(painted.result), read_frames(reference))
    assert painted.frame_ids == (0,)
    assert 1 - scores["error"].sum() / scores["still"].sum() > least
