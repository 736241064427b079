"""Replacement layers: faces are matched to frames by frame id, in every blending mode."""

from dataclasses import replace
from pathlib import Path
from tempfile import mkdtemp

import numpy as np
import pytest
from composed import parsed
from small_family import small_context
from template_face import geometry_of
from tiny import tiny_edited
from tiny_family import FACE, quad_from_landmarks
from videos import moving_square

from tempcons.base.frames import Frames
from tempcons.compositing.baking.build import LayerSource, make_layer
from tempcons.compositing.composite import Composite
from tempcons.compositing.replacement.mask import blend_mask, jaw_reference_frames, recolours_long_hair
from tempcons.compositing.replacement.regions import region_mask
from tempcons.compositing.settings import LayerSpec
from tempcons.errors import ConfigError
from tempcons.faces.aligned import Aligned
from tempcons.faces.edited_crops import EditedCrops
from tempcons.video.clip_frames import Clip
from tempcons.video.span import Span

pytestmark = pytest.mark.slow

TOTAL, SIZE = 6, 32
WITH_FACE = np.array([0, 1, 3, 4])
DETAIL = parsed().stitch
TUNED = parsed("stitch=tuned").stitch
FEATHER = replace(DETAIL, detail=False)
CONFIGS = [DETAIL, FEATHER, replace(FEATHER, mode="poisson"), replace(FEATHER, region="crop")]


@pytest.fixture
def clip() -> Clip:
    ids = np.arange(TOTAL) + 40
    return Clip(Frames(moving_square(TOTAL)), ids, ids / 25, 25.0, Path("a.mp4"), "pyav", "clip")


@pytest.fixture
def aligned() -> Aligned:
    points = np.repeat(FACE[None], len(WITH_FACE), axis=0)
    gray = np.full((len(WITH_FACE), SIZE, SIZE, 3), 90, np.uint8)
    quads = quad_from_landmarks(points)
    detected = np.ones(len(WITH_FACE), bool)
    return Aligned(Frames(gray), WITH_FACE + 40, points, quads, detected, (43,), "aligned")


def edit_of(aligned: Aligned, shades: list[int], domain: str = "in") -> EditedCrops:
    """Return an edit whose frames are gray before it, and have one given shade each after it."""
    edited = tiny_edited(domain)  # type: ignore[arg-type]
    after = Frames(np.stack([np.full((SIZE, SIZE, 3), shade, np.uint8) for shade in shades]))
    unedited = replace(edited.unedited, frames=aligned.frames)
    return replace(edited, frames=after, frame_ids=aligned.frame_ids, unedited=unedited)


FULL_SPAN = Span()


def replaced(clip, aligned, edited, config, span=FULL_SPAN, cache=None, **spec) -> Clip:
    source = LayerSource(clip, geometry_of(aligned), edited, edited, LayerSpec("replacement", edited.domain, **spec))
    layer = make_layer(source, config, small_context(cache or Path(mkdtemp(dir=".")).absolute()))
    return Composite(clip, source.geometry, [layer], span).onto(clip)


def composited_frames(*arguments, **options):
    return replaced(*arguments, **options).frames.stream()


def test_glasses_are_removed_for_new_ones_only_where_some_are_worn(clip, aligned) -> None:
    frames = composited_frames(clip, aligned, edit_of(aligned, [200] * 4), DETAIL, precedes_new_glasses=True)
    np.testing.assert_array_equal(list(frames), clip.frames.array)


@pytest.mark.parametrize("config", CONFIGS, ids=["detail", "feather", "poisson", "crop"])
def test_only_faces_change(clip, aligned, config) -> None:
    edited = edit_of(aligned, [200, 210, 220, 230])
    result = np.stack(list(composited_frames(clip, aligned, edited, config)))
    changed = (result != clip.frames.array).any(-1)
    assert np.flatnonzero(changed.any((1, 2))).tolist() == WITH_FACE.tolist()
    low = aligned.quads[0].min(0).astype(int) - 3
    high = aligned.quads[0].max(0).astype(int) + 4
    changed[:, max(low[1], 0) : high[1], max(low[0], 0) : high[0]] = False
    assert not changed.any()


def test_faces_are_matched_by_frame_id(clip, aligned) -> None:
    edited = edit_of(aligned, [0, 50, 100, 150])
    frames = list(composited_frames(clip, aligned, edited, FEATHER))
    x, y = aligned.quads[0].mean(0).round().astype(int)
    assert [int(frames[index][y, x, 0]) for index in WITH_FACE] == [0, 50, 100, 150]


@pytest.mark.parametrize("config", CONFIGS, ids=["detail", "feather", "poisson", "crop"])
@pytest.mark.parametrize("domain", ["in", "out"])
def test_the_change_fades_and_frames_outside_its_span_are_unchanged(clip, aligned, config, domain) -> None:
    edited = edit_of(aligned, [200, 200, 200, 200], domain)
    spans = Span(), Span(1.62, None, 0.08), Span(1.75, None, 0)  # frames are 0.04 s apart, the first is at 1.6 s
    full, faded, late = (np.stack(list(composited_frames(clip, aligned, edited, config, span))) for span in spans)
    np.testing.assert_array_equal(faded[0], clip.frames.array[0])
    np.testing.assert_array_equal(late[:4], clip.frames.array[:4])
    np.testing.assert_array_equal(late[4], full[4])
    change = np.abs(full[1].astype(int) - clip.frames.array[1]).sum()
    part = np.abs(faded[1].astype(int) - clip.frames.array[1]).sum()
    assert 0.1 * change < part < 0.5 * change  # a quarter


def test_styles_ignore_the_detail_setting(clip, aligned) -> None:
    edited = edit_of(aligned, [0, 50, 100, 150], "out")
    plain = np.stack(list(composited_frames(clip, aligned, edited, FEATHER)))
    detail = np.stack(list(composited_frames(clip, aligned, edited, DETAIL)))
    np.testing.assert_array_equal(plain, detail)


def test_a_style_recolours_the_whole_frame(clip, aligned) -> None:
    colours = np.random.default_rng(0).integers(0, 255, aligned.frames.array.shape, dtype=np.uint8)
    aligned = replace(aligned, frames=Frames(colours))
    edited = edit_of(aligned, [0, 0, 0, 0], "out")
    negative = Frames(255 - colours)
    recoloured, plain = (
        np.stack(list(composited_frames(clip, aligned, replace(edited, frames=negative), replace(DETAIL, recolour=on))))
        for on in (True, False)
    )
    background = np.s_[:, :, 52:]
    np.testing.assert_allclose(recoloured[background], 255 - clip.frames.array[background], atol=1)
    np.testing.assert_array_equal(plain[background], clip.frames.array[background])


@pytest.mark.parametrize("lowest", [SIZE // 2, SIZE])
def test_hair_that_is_longer_than_the_crop_keeps_its_colour(aligned, lowest) -> None:
    outside = ~region_mask(geometry_of(aligned), 0, SIZE, "face") & (np.arange(SIZE)[:, None] < lowest)
    after = Frames(np.where(outside[..., None], np.uint8(150), aligned.frames.array))
    assert recolours_long_hair(geometry_of(aligned), aligned.frames, after) == (lowest == SIZE)


def test_the_mask_excludes_hair_that_the_edit_adds_over_the_face(aligned) -> None:
    face = region_mask(geometry_of(aligned), 0, 128, "face")
    remaining = face & np.roll(face, 6, axis=1)  # long hair now covers the rest
    before = Frames(np.where(np.dstack([face] * 3), 180, 20)[None].astype(np.uint8))
    after = Frames(np.where(np.dstack([remaining] * 3), 180, 20)[None].astype(np.uint8))
    aligned = replace(aligned, frames=before)
    alone = blend_mask(geometry_of(aligned), [before, before], "face", DETAIL, 0, 128)
    both = blend_mask(geometry_of(aligned), [before, after], "face", DETAIL, 0, 128)
    assert both[face & ~remaining].mean() < 0.75 * alone[face & ~remaining].mean()
    np.testing.assert_allclose(both[remaining].mean(), alone[remaining].mean(), rtol=0.02)


def test_a_jaw_is_free_to_move_unless_hair_or_a_beard_grows_around_it(aligned) -> None:
    before = Frames(np.full((1, 128, 128, 3), 180, np.uint8))
    face = region_mask(geometry_of(aligned), 0, 128, "face")
    aligned = replace(aligned.select([0]), frames=before)
    lips, hair, beard = (Frames(before.array.copy()) for _ in range(3))
    lips.array[0, 88:98, 50:78], hair.array[0, ~face, :], beard.array[0, 80:] = 60, 60, 60
    hair.array[0, 100:, 50:78] = 180
    assert [len(jaw_reference_frames(geometry_of(aligned), before, after)) for after in (lips, hair, beard)] == [
        0,
        2,
        2,
    ]
    free = blend_mask(geometry_of(aligned), [], "face", DETAIL, 0, 128)
    fitted = blend_mask(geometry_of(aligned), [before], "face", DETAIL, 0, 128)
    assert (free >= fitted).all()
    assert free[~face].sum() > 1.5 * fitted[~face].sum()


def test_the_last_phase_is_pasted_and_cached(clip, aligned, tmp_path) -> None:
    edited = edit_of(aligned, [0, 50, 100, 150])
    first, second = (replaced(clip, aligned, edited, FEATHER, cache=tmp_path) for _ in range(2))
    assert first.key == second.key
    assert first.frame_ids.tolist() == clip.frame_ids.tolist()
    expected = composited_frames(clip, aligned, edited, FEATHER)
    # Stored layers are rounded to whole intensities.
    np.testing.assert_allclose(first.frames.take(slice(None)).astype(int), np.stack(list(expected)), atol=1)


@pytest.mark.parametrize(
    ("config", "references"), [(DETAIL, [0, 3]), (FEATHER, [0, 1, 2, 3])], ids=["propagated", "rendered"]
)
def test_frames_are_the_same_wherever_reading_begins(clip, aligned, tmp_path, config, references) -> None:
    aligned = replace(aligned, cuts=())
    edited = edit_of(aligned.select(references), [50 * index for index in references])
    frames = replaced(clip, aligned, edited, config, cache=tmp_path).frames
    in_order = np.stack(list(frames.stream()))
    assert (in_order != clip.frames.array).any(axis=(1, 2, 3)).nonzero()[0].tolist() == WITH_FACE.tolist()
    for index in reversed(range(TOTAL)):
        np.testing.assert_array_equal(frames.take(index), in_order[index])


def test_tuning_is_refused_with_the_sources_detail() -> None:
    with pytest.raises(ConfigError, match="stitch"):
        replace(DETAIL, tuning=TUNED.tuning)


@pytest.fixture(autouse=True)
def in_temporary_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
