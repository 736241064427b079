"""Edits beyond the face: headwear, clothes, what they uncover, and several keyframes."""

import logging
from dataclasses import replace

import cv2
import numpy as np
import pytest
from brushes import LEFT_CHEEK, colour_at, dot, shared_clip, through_image_model
from PIL import Image
from videos import demo_clip, encode, read_all

import tempcons
from experiments.benchmarks.drawn_keyframes import draw_hat
from tempcons.base.arrays import blur, pixel_grid, sample
from tempcons.compositing.image_ops import grown
from tempcons.compositing.keyframe_flow import blend_films
from tempcons.faces import mesh
from tempcons.faces.masks.person import segment_person
from tempcons.studio.filters.file import load_filter
from tempcons.studio.filters.portrait.layer import Portrait
from tempcons.studio.filters.settings import parse_settings
from tempcons.studio.keyframes.footage import Footage
from tempcons.video.read import probe, read_pyav

pytestmark = pytest.mark.slow

GREEN, EXACT, BADGE = (20, 230, 20), "render.lossless=true", (90, 335)


def paint(folder, frames, picture):
    """Return the results, and the painted frames."""
    Image.fromarray(picture).save(folder / "edit.png", compress_level=1)
    clip = encode(folder / "clip.mp4", np.stack(frames))
    painted = tempcons.paint(clip, folder / "edit.png", f"output.root={folder}", EXACT, "frame=0")
    return painted, read_all(painted.result)


def green(image):
    return image[..., 1] > 1.6 * image[..., ::2].max(-1) + 10


def overlap(first, second):
    return (first & second).sum() / (first | second).sum()


def moved(image, angle=0, shift=0):
    matrix = cv2.getRotationMatrix2D((220, 300), angle, 1) + np.array([[0, 0, shift], [0, 0, 0]])
    return cv2.warpAffine(image, matrix, image.shape[1::-1], borderMode=cv2.BORDER_REPLICATE)


@pytest.fixture(scope="module")
def frame():
    return np.ascontiguousarray(next(read_pyav(probe(demo_clip()), [0]))[:, 100:540])


@pytest.fixture(scope="module")
def head():
    [head], _ = Footage.open(demo_clip(), parse_settings(["clip.num_frames=2"])).heads()
    return replace(head, points=head.points - [100, 0, 0])


@pytest.fixture(scope="module")
def dressed(frame, head):
    return cv2.circle(draw_hat(frame, head, GREEN), BADGE, 16, GREEN, -1)


def test_hat_and_badge_follow_motion_and_light_and_only_the_hat_goes_on_other_takes(tmp_path, frame, dressed):
    sources, wanted = (
        [(moved(image, 2 * t, 8 * t) * (1 - 0.08 * t)).astype(np.uint8) for t in range(4)] for image in (frame, dressed)
    )
    painted, result = paint(tmp_path, sources, dressed)
    for edited, expected in zip(result, wanted, strict=True):
        assert all(overlap(green(edited)[rows], green(expected)[rows]) > 0.8 for rows in (np.s_[:200], np.s_[200:]))
        assert edited[green(edited)].mean(0) == pytest.approx(expected[green(expected)].mean(0), abs=8)
    assert not painted.poorly_covered
    assert painted.next_frame is None
    assert not painted.left_out
    assert len(painted.clip_only) == 1
    assert "on the body at x=90" in painted.clip_only[0]

    other = cv2.resize(moved(frame, -8), None, fx=0.7, fy=0.7)
    expected = cv2.resize(moved(dressed, -8), None, fx=0.7, fy=0.7)
    Image.fromarray(other).save(tmp_path / "other.png")
    [applied] = tempcons.apply(painted.filter, tmp_path / "other.png", f"output.root={tmp_path}")
    found = green(np.asarray(Image.open(applied.result)))
    assert overlap(found[:140], green(expected)[:140]) > 0.75
    assert not found[140:].any()

    arrays = dict(load_filter(painted.filter).layers[0].to_arrays())
    for name, factor in {"0.film": np.nan, "0.points": 0, "0.light": 0, "count": 1000}.items():
        with pytest.raises(ValueError):
            Portrait.from_arrays(arrays | {name: arrays[name] * factor})


def test_a_hat_that_is_taken_off_leaves_no_ghost(tmp_path, frame, head):
    hatted = draw_hat(frame, head, GREEN)
    _, result = paint(tmp_path, [moved(hatted, 0, 5 * t) for t in range(3)], frame)
    assert not green(result).any()
    assert np.abs(result[2] - moved(frame, 0, 10).astype(int))[green(moved(hatted, 0, 10))].mean() < 8


def test_what_comes_in_front_stays_in_front(tmp_path, frame, head, dressed):
    skin = colour_at(frame, head, LEFT_CHEEK).tolist()
    covered = cv2.rectangle(frame.copy(), (BADGE[0], 312), (BADGE[0] + 35, 360), skin, -1)
    badge = green(paint(tmp_path, [frame, covered], dressed)[1][1, 200:])
    assert badge[:, : BADGE[0]].sum() > 250
    assert not badge[:, BADGE[0] + 3 :].any()


def test_long_hair_belongs_to_the_body_even_if_the_frame_cuts_it_off(tmp_path):
    source, reference = (read_all(shared_clip(f"keyframes/blonde_{name}.mp4")) for name in ("source", "reference"))
    painted, result = paint(tmp_path, source[:2], reference[0])
    [applied] = tempcons.apply(painted.filter, tmp_path / "clip.mp4", f"output.root={tmp_path}")
    crown, tips = np.s_[0, 100:130, 330:350], np.s_[0, 480:500, 380:420]
    filtered = read_all(applied.result)
    assert min(result[crown].mean(), result[tips].mean(), filtered[crown].mean()) > 100
    assert filtered[tips].mean() == pytest.approx(source[tips].mean(), abs=5)


def test_a_beard_takes_no_skin_of_the_neck_along_onto_the_collar(tmp_path):
    source, reference = (read_all(shared_clip(f"keyframes/beard_{name}.mp4")) for name in ("source", "reference"))
    _, result = paint(tmp_path, source[:49:8], reference[0])
    below_beard = np.s_[390:420, 225:260, 0]
    assert (result[-1][below_beard] - source[48][below_beard].astype(int)).max() < 40


def test_dark_glasses_cover_the_eyes(tmp_path, frame, head):
    _, result = paint(tmp_path, [frame, frame], dot(dot(frame, head, 159, GREEN, 0.4), head, 386, GREEN, 0.4))
    x, y = head.points[mesh.LEFT_EYE, :2].mean(0).astype(int)
    assert green(result[:, y, x]).all()


def test_a_new_background_is_named_and_left_out(tmp_path, frame, head):
    person = segment_person(frame, head.points[mesh.NOSE_BRIDGE, :2], head.pose.scale, True) > 0.5
    picture = cv2.circle(np.where(person[..., None], frame, np.uint8([40, 60, 200])), BADGE, 16, GREEN, -1)
    painted, result = paint(tmp_path, [frame, frame], picture)
    assert "in the background" in painted.left_out[0]
    assert overlap(green(result[1]), green(picture)) > 0.8
    assert np.abs(result[1] - frame.astype(int))[~grown(green(picture), 12)].max() < 40


def test_a_head_that_is_redrawn_elsewhere_is_put_back(tmp_path, frame, head, dressed):
    near_head = blur(dot(np.zeros(frame.shape[:2], np.float32), head, mesh.FOREHEAD, 1, 2.6), 15)
    picture = sample(dressed, pixel_grid(frame.shape) + near_head[..., None] * np.float32([5, -3]))
    _, result = paint(tmp_path, [frame, frame], through_image_model(picture, 1.5))
    assert overlap(green(result[1]), green(dressed)) > 0.85
    face = dot(np.zeros(frame.shape[:2], np.uint8), head, mesh.NOSE_TIP, 255, 0.9) > 0
    assert np.abs(result[1] - frame.astype(int))[face].mean() < 3


def test_keyframes_that_disagree_give_one_edge():
    films = [cv2.circle(np.zeros((160, 200, 4), np.float32), (x, 80), 40, (90, 20, 20, 1), -1) for x in (94, 106)]
    for weight in 0.25, 0.5:
        row = blend_films(films, [1 - weight, weight])[80, :, 3]
        assert ((row > 0.1) & (row < 0.9)).sum() <= 6, "a cross-fade has 24"
        assert np.flatnonzero(row > 0.5).mean() == pytest.approx(94 + 12 * weight, abs=1.5)


def test_a_turn_is_reported_and_further_keyframes_cover_it(tmp_path, caplog):
    caplog.set_level(logging.INFO)
    clip = shared_clip("keyframes/hat_source.mp4")
    reference = read_all(shared_clip("keyframes/hat_reference.mp4"))
    settings = "clip.start=28", "clip.end=54", f"output.root={tmp_path}"
    tempcons.frame(clip, *settings)
    assert "needs several keyframes: frame=" in caplog.text
    pictures = [tmp_path / f"{frame_id}.png" for frame_id in (30, 41, 50)]
    for path in pictures:
        Image.fromarray(reference[int(path.stem)]).save(path)
    painted = tempcons.paint(clip, pictures[0], *settings)
    [(first, last)] = painted.poorly_covered
    frame_id = int(painted.next_frame.stem.rpartition("_")[2])
    assert 33 < first <= frame_id <= last == 53
    assert "the keyframes don't cover" in caplog.text
    source = read_all(clip).astype(int)
    hat = np.abs(reference - source).max(3) > 50
    assert np.abs(np.asarray(Image.open(painted.next_frame)) - source[frame_id])[hat[frame_id]].mean() > 25
    painted = tempcons.paint(clip, pictures, *settings)
    assert not painted.poorly_covered
    for frame_id, edited in enumerate(read_all(painted.result), 28):
        assert overlap(np.abs(edited - source[frame_id]).max(2) > 50, hat[frame_id]) > 0.7
