"""The frame filter of the styles, strokes that follow motion, and the layer that applies them."""

from dataclasses import replace
from pathlib import Path
from tempfile import mkdtemp

import cv2
import numpy as np
import pytest
from composed import parsed
from small_family import small_context
from template_face import geometry_of
from tiny import tiny_edited
from tiny_family import quad_from_landmarks

from tempcons.base.frames import Frames
from tempcons.base.settings.frame_filter import PENCIL, FrameFilter
from tempcons.compositing.baking.build import LayerSource, make_layer
from tempcons.compositing.composite import Composite
from tempcons.compositing.settings import LayerSpec
from tempcons.compositing.style_layer.frame_filter import apply_filter
from tempcons.compositing.style_layer.hatching import hatch, track_cells
from tempcons.compositing.style_layer.layer import grow_mask
from tempcons.faces.aligned import Aligned
from tempcons.faces.pose import Pose
from tempcons.faces.template import FIVE_POINTS, load_template
from tempcons.video.clip_frames import Clip
from tempcons.video.span import Span

pytestmark = pytest.mark.slow

SIDE, SCALE = 240, 36  # a frame's side and the eye distance, in px
FILTERS = [PENCIL, FrameFilter(smoothing=0.2, saturation=0.6, lines=0.8)]
FILTER = FrameFilter(shading=0.2)
GREY = np.full((SIDE, SIDE, 3), 128, np.uint8)
TEXTURED = cv2.resize(np.random.default_rng(0).integers(40, 220, (24, 24, 3), np.uint8), (SIDE, SIDE))


POINTS = Pose(np.eye(3), SCALE, np.array([SIDE / 2, SIDE / 2, 0])).to_image(load_template().shape)


def filtered(frame: np.ndarray, settings: FrameFilter) -> np.ndarray:
    return 255 * apply_filter(frame / np.float32(255), settings, 0.7)


def test_the_default_filter_changes_nothing():
    np.testing.assert_allclose(filtered(TEXTURED, FrameFilter()), TEXTURED, atol=0.01)


@pytest.mark.parametrize("settings", FILTERS)
def test_a_filter_does_not_flicker_when_something_changes_far_away(settings):
    other = TEXTURED.copy()
    other[:, :40] = 255
    first = filtered(TEXTURED, settings)[:, 160:]
    second = filtered(other, settings)[:, 160:]
    np.testing.assert_allclose(first, second, atol=1)
    assert np.abs(first - TEXTURED[:, 160:]).mean() > 2


@pytest.mark.parametrize("settings", FILTERS)
def test_dark_skin_stays_darker_than_light_skin(settings):
    skins = (np.full((64, 64, 3), colour, np.uint8) for colour in ((80, 55, 40), (160, 115, 90), (230, 190, 170)))
    assert (np.diff([filtered(skin, settings).mean() for skin in skins]) > 15).all()


@pytest.mark.parametrize("unit", [0.7, 1.0, 1.8])
def test_hatching_covers_a_wide_frame_evenly_and_keeps_its_tone(unit):
    frame = np.full((64, 2048, 3), 150, np.uint8)
    drawing = 255 * hatch(frame / np.float32(255), track_cells([frame], unit)[0], unit, 0.55)[..., 0]
    contrast = np.abs(np.diff(drawing, axis=1, prepend=drawing[:, :1])).reshape(64, -1, 32).mean((0, 2))
    assert contrast.min() > 0.5 * contrast.mean() > 1
    assert drawing.mean() == pytest.approx(150, abs=1)


def test_strokes_follow_what_moves_and_rest_on_the_wall():
    frames = [np.hstack([np.roll(TEXTURED, shift, axis=0), GREY]) for shift in (0, 3)]
    paper = np.full(frames[0].shape, 0.6, np.float32)
    first, second = (hatch(paper, offsets, 1.0, 0.55)[..., 0] for offsets in track_cells(frames, 1.0))
    moving, wall = np.s_[50:-50, :180], np.s_[:, SIDE + 80 :]
    assert np.corrcoef(np.roll(first, 3, axis=0)[moving].flat, second[moving].flat)[0, 1] > 0.9
    assert np.corrcoef(first[moving].flat, second[moving].flat)[0, 1] < 0.3
    np.testing.assert_array_equal(first[wall], second[wall])


def test_the_mask_takes_in_changes_that_touch_the_face_and_no_others():
    face = np.zeros((128, 128), bool)
    change = np.zeros((128, 128), np.float32)
    ear, lamp = np.s_[60:70, 18:40], np.s_[60:70, 108:118]
    face[40:100, 40:88], change[ear], change[lamp] = True, 1, 1
    mask = grow_mask(face, change)
    assert mask[face].min() > 0.95
    assert mask[ear].min() > 0.95
    assert mask[lamp].max() == 0


def styled_clip(spec: LayerSpec, span: Span, frame_filter=FILTER, side=32, **stitch) -> Frames:
    """Composite a grey clip of three frames, whose first and last have a face with a dark and a light nose."""
    ids = np.arange(3)
    points = np.stack([POINTS] * 2)
    clip = Clip(Frames(np.stack([GREY] * 3)), ids, ids / 25, 25.0, Path("a.mp4"), "pyav", "clip")
    landmarks = np.stack([points[:, indices, :2].mean(1) for indices in FIVE_POINTS], axis=1)
    crops = Frames(np.full((2, 32, 32, 3), 128, np.uint8))
    aligned = Aligned(crops, ids[::2], landmarks, quad_from_landmarks(landmarks), np.ones(2, bool), (), "aligned")
    after = Frames(np.full((2, 32, 32, 3), 100, np.uint8))
    after.array[:, 15:21, 13:19] = np.array([0, 200])[:, None, None, None]
    after = Frames(after.array.repeat(side // 32, 1).repeat(side // 32, 2))
    edited = replace(tiny_edited("out"), frames=after, frame_ids=aligned.frame_ids, frame_filter=frame_filter)
    edited = replace(edited, unedited=replace(edited.unedited, frames=crops))
    source = LayerSource(clip, geometry_of(aligned, points), edited, edited, spec)
    layer = make_layer(source, replace(parsed().stitch, **stitch), small_context(Path(mkdtemp(dir=".")).absolute()))
    return Composite(clip, source.geometry, [layer], span).onto(clip).frames


def test_the_layer_filters_every_frame_and_pastes_each_face_on_its_own():
    spec = LayerSpec("replacement", "out")
    nose = (SIDE // 2 + SCALE // 2, SIDE // 2)
    frames = styled_clip(spec, Span())
    wall = filtered(GREY, FILTER)
    first, faceless, last = frames.stream()
    assert abs(wall - GREY).min() > 10
    np.testing.assert_allclose(faceless, wall, atol=1)
    np.testing.assert_allclose([first[nose], last[nose]] - wall[nose], [[-100] * 3, [100] * 3], atol=15)
    np.testing.assert_array_equal(frames.take(2), last)  # also when reading starts there
    # The generator's skin is darker than the frame around it, and takes on its tone.
    below_nose = slice(SIDE // 2 + 3 * SCALE // 2, None)
    np.testing.assert_allclose(first[below_nose], wall[below_nose], atol=4)
    np.testing.assert_array_equal(styled_clip(spec, Span(), recolour=False).take(1), GREY)
    np.testing.assert_array_equal(styled_clip(replace(spec, strength=0.0), Span()).take(1), GREY)
    np.testing.assert_array_equal(styled_clip(spec, Span(0.06, None, 0)).take(0), GREY)


@pytest.mark.parametrize(("side", "is_used"), [(256, False), (512, True)])
def test_the_styles_own_sharpening_is_for_faces_above_256_px(side, is_used):
    spec = LayerSpec("replacement", "out")
    filters = (FILTER, replace(FILTER, sharpening=0))
    full, none = (styled_clip(spec, Span(), frame_filter, side).take(2) for frame_filter in filters)
    assert (full.min() < none.min()) == is_used
    assert np.array_equal(full, none) != is_used


@pytest.fixture(autouse=True)
def in_temporary_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
