"""Ready-made filters on real people, none of whom the head parser was trained on, unless a test says so."""

from functools import cache
from pathlib import Path

import cv2
import numpy as np
import pytest
import yaml
from brushes import shared_clip

from experiments.benchmarks import filter_sheet
from tempcons.compositing.renderer import Renderer
from tempcons.faces import mesh
from tempcons.faces.masks.choice import choose_parser
from tempcons.faces.raster import fill_polygon, silhouette
from tempcons.faces.tracking.tracker import PersonChoice, Tracker
from tempcons.studio.filters.catalogue import READY_MADE, find_filter
from tempcons.studio.filters.file import load_filter, save_filter
from tempcons.video.buffer import RgbBuffer
from tempcons.video.read import probe, read_pyav

pytestmark = pytest.mark.slow

OUTLINES = yaml.safe_load(Path(__file__).with_name("outlines.yaml").read_bytes())
CHIN, BROW = [201, 421, 396, 171], [105, 66, 65, 52]  # polygons of mesh points


@cache
def tracked(clip, commercial_use, count):
    frames = map(RgbBuffer, read_pyav(probe(shared_clip(f"{clip}.mp4")), range(count)))
    return list(Tracker(PersonChoice(), choose_parser(commercial_use), 25)(frames))


def rendered(name, clip, frame_ids=(0,)):
    """Yield the frame before and after, as floats, and the head."""
    filter_ = find_filter(name)
    renderer = Renderer(filter_.layers)
    for frame_id in frame_ids:
        source, heads = tracked(clip, filter_.commercial_use, max(frame_ids) + 1)[frame_id]
        frame = RgbBuffer(source.pixels)
        renderer.render(frame_id, frame, heads)
        yield source.pixels.astype(float), frame.pixels.astype(float), heads[0].head


def inside(outline, frame):
    return fill_polygon(np.array([point.split(",") for point in outline.split()], float), frame.shape[:2]) > 0.5


def colour(image, head, polygon):
    return image[fill_polygon(head.points[polygon], image.shape[:2]) > 0.5].mean(0)


@pytest.mark.parametrize("name", ["beard", "beard:black", "older", "smile", "lipstick", "smooth", "hair:blue"])
def test_a_hand_in_front_of_the_face_stays_as_it_is(name):
    hands = OUTLINES["hand"]
    for outline, (before, after, head) in zip(hands.values(), rendered(name, "people/thumbs_up", hands), strict=True):
        change = np.abs(after - before)
        on_face = inside(outline, before) & (silhouette(head.points, before.shape[:2]) > 0.5)
        assert on_face.sum() > 100
        assert change[on_face].mean() < 3
        assert change.max() > 5


@pytest.mark.parametrize("part", ["microphone", "neck"])
def test_a_dye_stays_off_what_the_hair_touches(part):
    frames = rendered("hair:blue", "keyframes/blonde_source", OUTLINES[part])
    for outline, (before, after, _) in zip(OUTLINES[part].values(), frames, strict=True):
        assert np.abs(after - before)[inside(outline, before)].mean() < 3
        assert ((after - before)[..., 2] > 40).mean() > 0.1


@pytest.mark.parametrize(
    ("name", "clip", "frame_id", "box"),
    [
        ("hair:blue", "keyframes/blonde_source", 40, (0.11, 0.4, 0.14, 0.9)),  # a gap between doors
        ("hair:blue", "people/dim_studio", 0, (0.82, 0.75, 0.89, 0.82)),  # a fold of the curtain
        ("older", "people/dim_studio", 0, (0.82, 0.75, 0.89, 0.82)),
    ],
)
def test_a_dye_stays_off_background_of_the_hairs_colour(name, clip, frame_id, box):
    *_, (before, after, _) = rendered(name, clip, (0, frame_id))
    left, top, right, bottom = np.multiply(box, 2 * before.shape[1::-1]).astype(int)
    assert np.abs(after - before)[top:bottom, left:right].max() < 10


def test_loose_locs_are_dyed():
    [(before, after, _)] = rendered("hair:blue", "people/locs_grimace")
    for window in (np.s_[235:285, 115:145], np.s_[240:275, 416:435], np.s_[370:420, 355:370]):
        assert ((after - before)[window][before[window].max(2) < 60, 2] > 30).mean() > 0.8


def test_black_hair_in_dim_light_gets_strands_when_it_greys():
    [(_, after, head)] = rendered("older", "people/dim_studio")
    x, y, _ = head.pose.to_image(np.array([-1.45, 1.0, 0.5])).astype(int)
    hair = after[y - 30 : y + 30, x - 30 : x + 30].mean(2)
    along = np.abs(np.diff(hair[::3, ::3], axis=0)).mean()
    across = np.abs(np.diff(hair[::3, ::3], axis=1)).mean()
    assert across > 0.05 * hair.mean()
    assert across > 1.5 * along


@pytest.mark.parametrize("name", ["beard", "lipstick"])
def test_a_surgical_mask_stays_as_it_is(name):
    for before, after, _ in rendered(name, "inputs/filters/07_mask", range(0, 12, 3)):
        cloth = cv2.erode((before[..., 2] > before[..., 0] + 50).view(np.uint8), np.ones((3, 3))) > 0
        assert cloth.sum() > 1000
        assert (np.abs(after - before).max(2)[cloth] > 10).sum() < 5


@pytest.mark.parametrize(("name", "factor"), [("lipstick", 1.7), ("lipstick:nude", 1.3)])
def test_lipstick_on_dark_skin_in_dim_light_is_neither_dull_nor_grey(name, factor):
    [(before, after, _)] = rendered(name, "people/dim_studio")
    bare = before[np.abs(after - before).max(2) > 5].mean(0)
    painted = after[np.abs(after - before).max(2) > 5].mean(0)
    assert painted[0] > bare[0]
    assert np.ptp(painted) > factor * np.ptp(bare)


def test_a_beard_is_as_fair_as_the_hair():
    """The same woman, with dark hair and with blond."""
    dark, blond = (
        colour(*next(rendered("beard", f"keyframes/blonde_{kind}"))[1:], CHIN) for kind in ("source", "reference")
    )
    assert blond.mean() > 1.4 * dark.mean()


def test_a_beard_has_the_colour_that_it_is_stored_with(tmp_path):
    path = save_filter(tmp_path / "white.safetensors", find_filter("beard:white").scaled(2))
    [(before, after, head)] = rendered(str(path), "people/dim_studio")
    assert load_filter(path).name == "beard:white"
    assert colour(after, head, CHIN).min() > colour(before, head, CHIN).max()


def test_older_reaches_hair_brows_and_neck():
    [(before, after, head)] = rendered("older", "people/dim_studio")
    ratio = (after + 1) / (before + 1)
    places = head.pose.to_image(np.array([[0.5, -1.5, 0.5], [0, 2.15, 0.6]])).astype(int)
    hair, neck = (ratio[y - 30 : y + 30, x - 30 : x + 30] for x, y, _ in places)
    assert hair.mean() > 1.8
    assert colour(ratio, head, BROW)[2] > 1.2
    assert neck.std() > 0.03
    assert neck.mean() == pytest.approx(1, abs=0.08)


def test_a_smile_narrows_the_eyes():
    [(before, after, head)] = rendered("smile", "people/dim_studio")
    eyes = cv2.dilate(silhouette(head.points[[*mesh.LEFT_EYE, *mesh.RIGHT_EYE]], before.shape[:2]), np.ones((21, 21)))
    open_whites = (before[eyes > 0.5, 2] > 2 * head.light[2]).sum()
    narrowed = (after[eyes > 0.5, 2] > 2 * head.light[2]).sum()
    assert 0.5 * open_whites < narrowed < 0.85 * open_whites


@pytest.mark.parametrize(("clip", "least"), [("people/speaker", 0.95), ("keyframes/blonde_source", 0.9)])
def test_a_smile_keeps_speech(clip, least):
    before, after, _ = zip(*rendered("smile", clip, range(0, 60, 3)), strict=True)

    def opening(frame):
        [(_, [(head, _)])] = Tracker(PersonChoice(), choose_parser(False), 25)([RgbBuffer(frame.astype(np.uint8))])
        return mesh.opening(head.points, mesh.INNER_LIPS)

    assert np.corrcoef([list(map(opening, frames)) for frames in (before, after)])[0, 1] > least


@pytest.mark.parametrize("name", READY_MADE)
def test_each_filter_shows_on_twelve_people_and_keeps_their_skin_tone(name):
    """A CIE76 difference of 2.3 is just noticeable. Six of these people are in the parser's training frames."""
    clips = shared_clip("people/profile.mp4").parents[1]
    visible, tone = filter_sheet.render_sheet(name, clips, filter_sheet.PEOPLE)[1].T
    assert visible.min() > (2.3 if name == "smooth" else 5)
    assert tone.max() < 2.3
