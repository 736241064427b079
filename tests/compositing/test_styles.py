"""The finish of the styles: frame filters, proportions, props, and the layer that applies them."""

from dataclasses import replace
from pathlib import Path
from typing import get_args, get_type_hints

import cv2
import numpy as np
import pytest
from composed import parsed
from scipy.spatial.transform import Rotation
from small_family import small_context
from template_face import geometry_of
from tiny import tiny_edited
from tiny_family import quad_from_landmarks

from tempcons.compositing.composite import composite
from tempcons.compositing.layers import LayerSource, make_layer
from tempcons.compositing.settings import LayerSpec
from tempcons.compositing.styles.caricature import Caricature, Warp, reshape
from tempcons.compositing.styles.finish import EYE, FINISHES
from tempcons.compositing.styles.props import paint_ears
from tempcons.editing.config import EditSource
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.mesh_tracking import head_quad
from tempcons.faces.parsing import MASK_PX, Masks
from tempcons.faces.pose import Pose
from tempcons.faces.raster import silhouette
from tempcons.faces.template import FIVE_POINTS, load_template
from tempcons.frames import Frames
from tempcons.results import Aligned, Clip, Span

SIDE, SCALE = 240, 36  # px of a frame, and per eye distance
STYLES = ["nada_sketch", "nada_pixar", "nada_disney_princess", "nada_elf", "nada_zombie"]
GREY = np.full((SIDE, SIDE, 3), 128, np.uint8)
TEXTURED = cv2.resize(np.random.default_rng(0).integers(40, 220, (24, 24, 3), np.uint8), (SIDE, SIDE))


def head_at(x: float = SIDE / 2, yaw: float = 0.0, skin: tuple = (150, 110, 90)) -> Head:
    rotation = Rotation.from_euler("y", yaw, degrees=True).as_matrix()
    points = Pose(rotation, SCALE, np.array([x, SIDE / 2, 0])).to_image(load_template().shape)
    masks = Masks(np.ones((MASK_PX, MASK_PX), np.float32), *np.zeros((3, MASK_PX, MASK_PX), np.float32))
    return Head(points, np.zeros(2), 1.0, head_quad(points), np.array(skin, float), masks)


def painted(style: str, head: Head) -> np.ndarray:
    """Return the mask of the pixels that a style's finish changes on a grey frame."""
    return np.abs(FINISHES[style].finish_head(GREY, head, 1.0).astype(int) - GREY).max(2) > 8


def test_each_style_has_its_own_weights_and_finish():
    sources = [parsed(f"edit={name}").edit.source_for("mobile") for name in STYLES]
    assert [source.weights for source in sources] == STYLES
    assert [source.finish for source in sources] == list(FINISHES)
    assert get_args(get_type_hints(EditSource)["finish"]) == ("", *FINISHES)


@pytest.mark.parametrize("style", FINISHES)
def test_strength_0_changes_nothing(style):
    np.testing.assert_array_equal(FINISHES[style].filter_frame(TEXTURED, 256, 0.0), TEXTURED)
    np.testing.assert_array_equal(FINISHES[style].finish_head(TEXTURED, head_at(), 0.0), TEXTURED)


@pytest.mark.parametrize("style", FINISHES)
def test_a_filter_does_not_flicker_when_something_changes_far_away(style):
    other = TEXTURED.copy()
    other[:, :40] = 255
    first, second = (FINISHES[style].filter_frame(frame, 256, 1.0)[:, 160:] for frame in (TEXTURED, other))
    np.testing.assert_allclose(first, second, atol=1)
    assert np.abs(first.astype(int) - TEXTURED[:, 160:]).mean() > 2


@pytest.mark.parametrize("style", FINISHES)
def test_dark_skin_stays_darker_than_light_skin(style):
    skins = (np.full((64, 64, 3), colour, np.uint8) for colour in ((80, 55, 40), (160, 115, 90), (230, 190, 170)))
    assert (np.diff([FINISHES[style].filter_frame(skin, 512, 1.0).mean() for skin in skins]) > 15).all()


@pytest.mark.parametrize("style", FINISHES)
@pytest.mark.parametrize(("x", "yaw"), [(0, 0), (SIDE / 2, 90), (-10 * SIDE, 0)], ids=["edge", "profile", "outside"])
def test_a_head_anywhere_leaves_the_far_side_of_the_frame(style, x, yaw):
    source = TEXTURED.copy()
    result = FINISHES[style].finish_head(source, head_at(x, yaw), 3.0)
    np.testing.assert_array_equal(source, TEXTURED)
    np.testing.assert_allclose(result[-1, -1], TEXTURED[-1, -1], atol=2)


@pytest.mark.parametrize("crop_px", [100, 490, 900])
def test_hatching_covers_a_wide_frame_evenly(crop_px):
    drawing = FINISHES["sketch"].filter_frame(np.full((64, 2048, 3), 60, np.uint8), crop_px, 1.0)[..., 0]
    contrast = np.abs(np.diff(drawing.astype(int), axis=1, prepend=drawing[:, :1])).reshape(64, -1, 32).mean((0, 2))
    assert contrast.min() > 0.5 * contrast.mean() > 1


def test_a_paired_warp_enlarges_both_eyes():
    head, frame = head_at(), GREY.copy()
    for eye in (EYE, load_template().mirror[EYE]):
        cv2.circle(frame, np.rint(head.points[eye, :2].mean(0)).astype(int).tolist(), 4, (0, 0, 0), -1)
    result = reshape(frame, head.points, [Warp(EYE, (0.45, 0.45), zoom=(1.4, 1.4), paired=True)])
    for half in (np.s_[:, : SIDE // 2], np.s_[:, SIDE // 2 :]):
        assert (result[half] < 64).sum() / (frame[half] < 64).sum() == pytest.approx(1.4**2, rel=0.2)


def test_the_warped_mesh_lies_where_the_warp_takes_its_pixels():
    head, frame = head_at(), np.zeros((SIDE, SIDE), np.float32)
    caricature = Caricature(head.points, frame.shape, FINISHES["pixar"].warps)
    x, y = head.points[33, :2]
    spot = caricature.warp_image(np.exp(-((np.arange(SIDE) - x) ** 2 + (np.arange(SIDE)[:, None] - y) ** 2) / 2))
    centre = [np.average(axis, weights=spot.clip(0)) for axis in np.indices(frame.shape)[::-1]]
    assert np.hypot(*(centre - head.points[33, :2])) > 3
    np.testing.assert_allclose(caricature.warped_mesh()[33, :2], centre, atol=0.5)


def eye_whites(head: Head, iris_offset: int = 0) -> np.ndarray:
    """Return the mask of the whites of a Pixar character's eyes, on a face whose irises are offset by some px."""
    frame = np.full_like(GREY, (150, 110, 90))
    for eye in (mesh.LEFT_EYE, mesh.RIGHT_EYE):
        centre = np.rint(head.points[eye, :2].mean(0) + np.array([iris_offset, 0])).astype(int).tolist()
        cv2.circle(frame, centre, 3, (30, 20, 20), -1)
    return FINISHES["pixar"].finish_head(frame, head, 1.0)[..., 2] > 150


def test_a_character_looks_where_the_person_looks():
    left, right = (np.nonzero(eye_whites(head_at(), offset))[1].mean() for offset in (-3, 3))
    assert left > SIDE / 2 + 2 and right < SIDE / 2 - 2  # the whites show on the other side


def test_a_character_blinks_with_the_person_and_an_occluder_hides_its_eyes():
    head = head_at()
    shut = head.points.copy()
    for upper, lower in map(mesh.opposite_points, (mesh.LEFT_EYE, mesh.RIGHT_EYE)):
        shut[upper] = shut[lower]
    assert eye_whites(head).sum() > 100
    assert not eye_whites(replace(head, points=shut)).any()
    assert not eye_whites(replace(head, masks=head.masks._replace(occluder=head.masks.face))).any()


def test_ears_stand_beside_the_face_and_the_head_hides_the_far_one():
    frontal, turned = painted("elf", head_at()), painted("elf", head_at(yaw=55))
    assert not frontal[:, SIDE // 2 - SCALE // 2 : SIDE // 2 + SCALE // 2].any()
    assert frontal[:, : SIDE // 2].sum() == pytest.approx(frontal[:, SIDE // 2 :].sum(), rel=0.1)
    far, near = sorted([turned[:, : SIDE // 2 + SCALE // 2].sum(), turned[:, SIDE // 2 + SCALE // 2 :].sum()])
    assert far < 0.2 * near


def test_the_far_ear_does_not_cover_the_cheek():
    head, frame = head_at(yaw=25), GREY.copy()
    paint_ears(frame, head, np.array([250, 0, 0]), 1.0)
    face = cv2.erode(silhouette(head.points, (SIDE, SIDE)), np.ones((3, 3))) == 1
    assert (frame != GREY).any()
    np.testing.assert_allclose(frame[face][:, 1][np.nonzero(face)[1] < SIDE // 2], 128, atol=4)


def test_ears_have_the_colour_of_the_skin():
    ears = painted("elf", head_at())
    for skin in ((80, 55, 40), (220, 180, 160)):
        colour = FINISHES["elf"].finish_head(GREY, head_at(skin=skin), 1.0)[ears]
        np.testing.assert_allclose(np.percentile(colour, 60, axis=0), skin, rtol=0.25)


@pytest.mark.parametrize("style", ["princess", "elf", "zombie"])
def test_props_move_with_the_head(style):
    here, there = painted(style, head_at()), painted(style, head_at(SIDE / 2 + 10))
    assert here.sum() > SCALE**2 / 4
    assert (np.roll(here, 10, axis=1) != there).sum() < 0.05 * here.sum()


def styled_clip(spec: LayerSpec, span: Span, **stitch) -> Frames:
    """Composite a grey clip of three frames, whose first and last have a face with a dark and a light nose."""
    ids, points = np.arange(3), np.stack([head_at().points] * 2)
    clip = Clip(Frames(np.stack([GREY] * 3)), ids, ids / 25, 25.0, Path("a.mp4"), "pyav", "clip")
    landmarks = np.stack([points[:, indices, :2].mean(1) for indices in FIVE_POINTS], axis=1)
    crops = Frames(np.full((2, 32, 32, 3), 128, np.uint8))
    aligned = Aligned(crops, ids[::2], landmarks, quad_from_landmarks(landmarks), np.ones(2, bool), (), "aligned")
    after = Frames(np.full((2, 32, 32, 3), 100, np.uint8))
    after.array[:, 15:21, 13:19] = np.array([0, 200])[:, None, None, None]
    edited = replace(tiny_edited("out"), frames=after, frame_ids=aligned.frame_ids)
    source = LayerSource(clip, geometry_of(aligned, points), edited, edited, spec)
    layer = make_layer(source, replace(parsed().stitch, **stitch), small_context(Path()), memory={})
    return composite(clip, aligned.frame_ids, [layer], span).frames


def test_the_layer_filters_every_frame_and_pastes_each_face_on_its_own():
    spec, nose = LayerSpec("replacement", "out", finish="elf"), (SIDE // 2 + SCALE // 2, SIDE // 2)
    frames, filtered = styled_clip(spec, Span()), FINISHES["elf"].filter_frame(GREY, 256, 1.0)[0, 0]
    first, faceless, last = (frame.astype(int) for frame in frames.stream())
    np.testing.assert_allclose(
        [first[nose], faceless[nose], last[nose]] - filtered.astype(int), [[-100] * 3, [0] * 3, [100] * 3], atol=15
    )
    np.testing.assert_array_equal(frames.take(2), last)  # also when reading starts there
    # The generator's skin is darker than the frame around it, and takes on its tone.
    np.testing.assert_allclose(first[SIDE // 2 + 3 * SCALE // 2, SIDE // 2], filtered, atol=4)
    assert all((frame[0, 0] == filtered).all() for frame in frames.stream())
    np.testing.assert_array_equal(styled_clip(spec, Span(), recolour=False).take(1), GREY)
    np.testing.assert_array_equal(styled_clip(spec, Span(0.06, None, 0)).take(0), GREY)
