"""Examples as people bring them: turned, several on a sheet, with a fringe, pale, too small, or anime."""

import logging
from dataclasses import replace
from pathlib import Path

import cv2
import numpy as np
import pytest
import torch
from PIL import Image

import tempcons
from experiments.weights.generated_faces import load_base
from tempcons.base.arrays import blur, resized_square
from tempcons.base.cache import Cache
from tempcons.base.settings.frame_filter import PENCIL
from tempcons.compositing.image_ops import grown
from tempcons.compositing.style_layer.frame_filter import apply_filter, luma
from tempcons.editing.styles.generated import NoisyGenerator
from tempcons.editing.styles.portrait import GRID, AlignedPortrait
from tempcons.errors import InputError
from tempcons.faces import mesh
from tempcons.faces.raster import fill_polygon, silhouette
from tempcons.studio.example_styles import learn
from tempcons.studio.example_styles.atlas import mean_atlas, segment_skin, sharp_atlas
from tempcons.studio.example_styles.example_fit import find_fault
from tempcons.studio.example_styles.examples import align_examples
from tempcons.studio.example_styles.filter_fit import fit_frame_filter
from tempcons.studio.example_styles.target_preview import TARGETS_FILE, TILE_PX
from tempcons.studio.example_styles.transfer import restyle_mesh, transfer_style

pytestmark = pytest.mark.slow

SHARED = Path(__file__).parents[4] / "shared"
BETWEEN_BROWS = 9  # a point of the mesh


@pytest.fixture(scope="module")
def photos():
    generator, mean = load_base(256)
    codes = generator.sample_codes(4, torch.Generator().manual_seed(1), 0.5, mean)
    noisy = NoisyGenerator(generator)
    return [AlignedPortrait.of(noisy.render(code[None])) for code in codes]


def shared(name: str) -> Path:
    """Others' artwork, which the repository can't hold."""
    if not (SHARED / name).exists():
        pytest.skip(f"no {SHARED / name}")
    return SHARED / name


def artwork(name: str, tmp_path: Path) -> AlignedPortrait:
    (example,) = align_examples(shared(f"data/inputs/examples/{name}"), Cache(tmp_path))
    return example


def aligned(tmp_path: Path, **pictures: np.ndarray):
    (tmp_path / "examples").mkdir(exist_ok=True)
    for name, pixels in pictures.items():
        Image.fromarray(pixels).save(tmp_path / "examples" / f"{name}.png", compress_level=1)
    return align_examples(tmp_path / "examples", Cache(tmp_path))


def warnings_of(caplog) -> str:
    return "\n".join(record.getMessage() for record in caplog.records if record.levelno >= logging.WARNING)


def target_of(example, photos):
    """Return the second photo in the style of an example, and its mesh."""
    atlases = sharp_atlas([example]), mean_atlas(photos)
    return transfer_style(photos[1], *atlases, False), restyle_mesh(photos[1], *atlases)


def mask_of(points, contour):
    return fill_polygon(points[contour], GRID) > 0.5


def mesh_error(first, second):
    return np.linalg.norm((first.points - second.points)[:, :2], axis=1).mean()


@pytest.mark.parametrize("quarters", [2, 3])
def test_a_turned_picture_is_aligned_upright(photos, quarters, tmp_path):
    sheet = np.pad(photos[0].pixels, ((0, 40), (200, 0), (0, 0)), constant_values=255)
    upright, turned = aligned(tmp_path, a=sheet, b=np.rot90(sheet, quarters))
    assert mesh_error(turned, upright) < 2
    assert abs(turned.image - upright.image).mean() < 0.02


def test_a_sideways_drawing_is_aligned_upright(tmp_path):
    picture = np.array(Image.open(shared("data/inputs/examples/sideways.jpg")).convert("RGB").rotate(90, expand=True))
    (upright,) = aligned(tmp_path, upright=picture)
    assert abs(artwork("sideways.jpg", tmp_path).image - upright.image).mean() < 0.02


@pytest.mark.parametrize("rows", [1, 2])
def test_all_portraits_of_a_sheet_are_used(photos, tmp_path, caplog, rows):
    sheet = np.vstack([np.hstack(row) for row in np.split(np.array([photo.pixels for photo in photos]), rows)])
    examples = aligned(tmp_path, sheet=sheet)
    centre = slice(180, 400), slice(160, 352)
    nearest = [np.argmin([abs(face.image - photo.image)[centre].mean() for photo in photos]) for face in examples]
    assert sorted(nearest) == [0, 1, 2, 3]
    assert len(set(examples.names)) == 4
    assert not warnings_of(caplog)


def test_a_bystander_is_named_and_left_out(photos, tmp_path, caplog):
    picture = np.pad(photos[0].pixels, ((0, 0), (0, 200), (0, 0)))
    picture[:200, 512:] = resized_square(photos[1].pixels, 200)
    assert len(aligned(tmp_path, street=picture)) == 1
    assert "street.png (the face 86% across" in warnings_of(caplog)
    assert "much smaller" in warnings_of(caplog)


def test_a_tiny_example_is_refused_alone_and_left_out_among_others(photos, tmp_path, caplog):
    with pytest.raises(InputError, match=r"icon\.png has a small face \(1\d px.*40 px or more.*tempcons paint"):
        aligned(tmp_path, icon=resized_square(photos[0].pixels, 64))
    for _ in range(2):  # then from the cache
        caplog.clear()
        assert aligned(tmp_path, large=photos[1].pixels).names == ["large.png"]
        assert "icon.png has a small face" in warnings_of(caplog)
        assert "left out" in warnings_of(caplog)


@pytest.mark.parametrize(("sides", "cause"), [((128, 128), "has a small face"), ((48, 512), "is blurred")])
def test_a_soft_example_is_used_with_a_warning(photos, tmp_path, caplog, sides, cause):
    assert len(aligned(tmp_path, soft=resized_square(resized_square(photos[0].pixels, sides[0]), sides[1]))) == 1
    assert f"soft.png {cause}" in warnings_of(caplog)
    assert "tempcons paint" in warnings_of(caplog)


def test_a_mesh_that_is_off_its_face_is_a_fault(photos):
    assert find_fault(photos[0], 125) is None
    fault = find_fault(replace(photos[0], points=photos[0].points + np.array([0, 15, 0])), 125)
    assert "mesh doesn't fit" in fault.finding
    assert not fault.is_usable


@pytest.mark.parametrize(("name", "cause"), [("anime.jpg", "mesh doesn't fit"), ("tiny.png", "small face")])
def test_artwork_that_the_method_cannot_serve_is_refused(tmp_path, name, cause):
    with pytest.raises(InputError, match=f"{name} .*{cause}.*tempcons paint"):
        artwork(name, tmp_path)


@pytest.mark.parametrize("name", ["elf", "pixar", "sketch", "zombie"])
def test_good_examples_raise_no_alarm(tmp_path, caplog, name):
    paths = sorted(shared(f"data/styles/{name}").iterdir())[::8]
    assert len(aligned(tmp_path, **{path.stem: np.array(Image.open(path)) for path in paths})) == len(paths) == 2
    assert not warnings_of(caplog)


@pytest.mark.parametrize("columns", [slice(100, 250), slice(100, 412)], ids=["one brow", "both brows"])
def test_a_fringe_and_its_strands_stay_off_the_targets(photos, columns):
    pixels = photos[0].pixels.copy()
    classes = photos[0].classes.copy()
    blue = (20, 40, 220)
    pixels[60:215, columns] = blue
    classes[15:54, columns.start // 4 : columns.stop // 4] = np.eye(7)[1]
    cv2.line(pixels, (245, 210), (250, 245), blue, 4)  # a strand that the parser misses
    target, _ = target_of(replace(photos[0], pixels=pixels, classes=classes), photos)
    plain, points = target_of(photos[0], photos)
    face = silhouette(points, GRID) > 0.5
    blueness = [(image[..., 2] - image[..., 0])[face] for image in (target, plain)]
    assert (blueness[0] - blueness[1]).max() < 0.25


@pytest.mark.parametrize("name", ["fringe.png", "white_skin.jpg"])
def test_the_fringe_of_artwork_does_not_darken_the_forehead(photos, tmp_path, caplog, name):
    target, points = target_of(artwork(name, tmp_path), photos)
    x, y, _ = points[BETWEEN_BROWS].astype(int)
    forehead = blur(luma(target) / luma(photos[1].image), 1.5)[y - 25 : y + 5, x - 10 : x + 10]
    assert forehead.min() > 0.7
    assert not warnings_of(caplog)


def test_white_skin_with_red_lips_is_no_pencil_drawing_and_gives_no_cyan(photos):
    pixels = np.rint(255 * apply_filter(photos[0].image, PENCIL)).astype(np.uint8)
    drawing = replace(photos[0], pixels=pixels.copy())
    pixels[grown(mask_of(drawing.points, mesh.OUTER_LIPS), 3)] = 220, 30, 40
    pale = replace(drawing, pixels=pixels)
    in_blue_ink = replace(drawing, pixels=255 - np.rint((255 - drawing.pixels) * [1, 0.9, 0.6]).astype(np.uint8))
    assert fit_frame_filter([drawing], photos) == fit_frame_filter([in_blue_ink], photos) == PENCIL
    frame_filter = fit_frame_filter([pale], photos)
    assert (frame_filter.shading, frame_filter.saturation) == (0, 1)
    atlas = sharp_atlas([pale])
    lips = mask_of(atlas.points, mesh.OUTER_LIPS)
    assert (atlas.texture[..., 2] - atlas.texture[..., 0])[grown(lips, 30) & ~grown(lips, 12)].mean() < 0.03


def test_artwork_with_white_skin_stays_in_colour(photos, tmp_path):
    frame_filter = fit_frame_filter([artwork("white_skin.jpg", tmp_path)], photos)
    assert (frame_filter.shading, frame_filter.saturation) == (0, 1)


def test_the_hair_of_a_line_drawing_is_no_skin(tmp_path):
    sheet = np.array(Image.open(shared("prototypes/style_targets.jpg")))
    (drawing,) = aligned(tmp_path, drawing=sheet[400:600, 600:800])  # long hair, as white as face and paper
    beyond = ~grown(drawing.masks.face + drawing.masks.skin > 0.3, 10)
    assert segment_skin(drawing)[beyond].mean() < 0.01


def test_a_run_shows_its_targets_before_it_trains(photos, tmp_path, monkeypatch, caplog):
    class TrainingStartedError(Exception):
        pass

    def fit(*_, **__):
        (shown,) = (tmp_path / "out").rglob(TARGETS_FILE)
        assert str(shown) in caplog.text
        raise TrainingStartedError

    caplog.set_level(logging.INFO, "tempcons")
    monkeypatch.setattr(learn, "fit", fit)
    photo = tmp_path / "me.png"
    Image.fromarray(photos[0].pixels).save(photo)
    settings = f"edit.examples={photo}", "edit.steps=3", f"output.root={tmp_path}/out", f"output.cache={tmp_path}/cache"
    with pytest.raises(TrainingStartedError):
        tempcons.edit(photo, "examples", "inversion=encoder", *settings)
    (sheet,) = (tmp_path / "out").rglob(TARGETS_FILE)
    assert Image.open(sheet).size == (2 * TILE_PX, 3 * TILE_PX)
