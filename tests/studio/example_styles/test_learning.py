"""Learning a style with the real generator, from pictures that the tests make of generated faces."""

import json
from dataclasses import replace

import cv2
import numpy as np
import pytest
import torch
from PIL import Image
from tiny import CPU, tiny_codes, tiny_generator, tiny_lpips
from torch.utils.data import DataLoader, TensorDataset

import tempcons
from experiments.weights.generated_faces import load_base
from tempcons.base.cache import Cache
from tempcons.base.settings.frame_filter import PENCIL
from tempcons.compositing.style_layer.frame_filter import apply_filter
from tempcons.editing.adaptation import add_difference
from tempcons.editing.styles.file import read_style
from tempcons.editing.styles.generated import NoisyGenerator
from tempcons.editing.styles.portrait import ALIGNED_LANDMARKS, GRID, AlignedPortrait, PortraitFolder
from tempcons.editing.styles.training import StyleTraining
from tempcons.errors import InputError
from tempcons.faces import mesh
from tempcons.faces.mesh_detection import find_mesh
from tempcons.faces.raster import fill_polygon
from tempcons.networks.training.fit import fit
from tempcons.networks.weights.assets import load_asset
from tempcons.studio.example_styles.atlas import mean_atlas, sharp_atlas, skin_tone
from tempcons.studio.example_styles.examples import align_examples
from tempcons.studio.example_styles.filter_fit import fit_frame_filter
from tempcons.studio.example_styles.transfer import restyle_mesh, transfer_style
from tempcons.video.buffer import RgbBuffer

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("shared_renderings")]

CHEEKS = [50, 280]


@pytest.fixture(scope="module")
def base():
    generator, mean = load_base(256)
    return generator.requires_grad_(False), generator.sample_codes(3, torch.Generator().manual_seed(1), 0.5, mean)


@pytest.fixture(scope="module")
def photos(base):
    generator = NoisyGenerator(base[0])
    return [AlignedPortrait.of(generator.render(code[None])) for code in base[1]]


def clown(photo: AlignedPortrait) -> AlignedPortrait:
    """Return a face with blue spots on its cheeks, and green eyes."""
    pixels = photo.pixels.copy()
    for x, y, _ in photo.points[CHEEKS].astype(int):
        cv2.circle(pixels, (x, y), 12, (30, 60, 230), -1)
    pixels[eyes_of(photo.points)] = 0, 255, 0
    return replace(photo, pixels=pixels)


def drawing(photo: AlignedPortrait) -> AlignedPortrait:
    return replace(photo, pixels=(255 * apply_filter(photo.image, PENCIL)).astype(np.uint8))


def eyes_of(points: np.ndarray) -> np.ndarray:
    return sum(fill_polygon(points[eye], GRID) for eye in (mesh.LEFT_EYE, mesh.RIGHT_EYE)) > 0.5


def test_a_tilted_drawing_on_a_large_sheet_is_aligned(photos, tmp_path):
    matrix = cv2.getRotationMatrix2D((256, 256), 15, 0.8) + np.array([[0, 0, 380], [0, 0, 60]])
    sheet = cv2.warpAffine(drawing(photos[0]).pixels, matrix, (1000, 700), borderValue=(255,) * 3)
    Image.fromarray(sheet).save(tmp_path / "sheet.png")
    (aligned,) = align_examples(tmp_path / "sheet.png", Cache(tmp_path))
    assert np.linalg.norm((aligned.points - photos[0].points)[:, :2], axis=1).mean() < 10


def test_examples_without_a_face_are_named_also_from_the_cache(photos, tmp_path, caplog):
    folder = tmp_path / "examples"
    folder.mkdir()
    with pytest.raises(InputError, match="has no pictures"):
        align_examples(folder, Cache(tmp_path))
    Image.new("RGB", (300, 200), "teal").save(folder / "wall.jpg")
    (folder / "broken.png").write_bytes(b"nothing")
    with pytest.raises(InputError, match=r"wall\.jpg shows no face"):
        align_examples(folder, Cache(tmp_path))
    ink = 255 - drawing(photos[0]).pixels[..., 0]
    Image.fromarray(np.dstack([0 * ink] * 3 + [ink])).save(folder / "transparent.png")
    for _ in range(2):
        caplog.clear()
        assert len(align_examples(folder, Cache(tmp_path))) == 1
        assert "wall.jpg shows no face" in caplog.text
        assert "broken.png can't be read" in caplog.text


def test_the_frame_filter_follows_the_examples(photos):
    assert fit_frame_filter([drawing(photos[0])], photos) == PENCIL
    unchanged = fit_frame_filter(photos, photos)
    assert (unchanged.smoothing, unchanged.saturation, unchanged.lines) == (0, 1, 0)


@pytest.mark.parametrize("exposure", [0.4, 1.0])
def test_a_target_has_the_examples_marks_and_the_persons_tone_lips_and_blinks(photos, exposure):
    atlases = sharp_atlas([clown(photos[0])]), mean_atlas(photos)
    person = replace(photos[1], pixels=(exposure * photos[1].pixels).astype(np.uint8))
    points = restyle_mesh(person, *atlases)
    awake = transfer_style(person, *atlases, False)
    blinking = transfer_style(person, *atlases, True)
    assert all(awake[y, x].argmax() == 2 for x, y, _ in points[CHEEKS].astype(int))
    assert skin_tone(awake, points).mean() == pytest.approx(skin_tone(person.image, person.points).mean(), rel=0.15)
    gaps = [mesh.opening(shape, mesh.INNER_LIPS) for shape in (points, person.points)]
    assert gaps[0] == pytest.approx(gaps[1], abs=0.005)
    assert [image[eyes_of(points)].mean(0).argmax() for image in (awake, blinking)] == [1, 0]


def test_stylegan2_learns_its_targets(photos, tmp_path):
    generator = tiny_generator()
    codes = tiny_codes(generator)[:1]
    before = {name: value.clone() for name, value in generator.state_dict().items()}
    replace(photos[0], pixels=np.full_like(photos[0].pixels, 128)).save(tmp_path, 0)
    module = StyleTraining(generator, codes, PortraitFolder(tmp_path), tiny_lpips(), steps=6)
    error = generator.synthesis(codes).abs().mean()
    fit(module, DataLoader(TensorDataset(torch.arange(6))), tmp_path, CPU, "style", steps=6)
    torch.testing.assert_close(dict(generator.state_dict()), before)
    generator.load_state_dict(before | {name: before[name] + value for name, value in module.differences().items()})
    assert generator.synthesis(codes).abs().mean() < 0.97 * error


@pytest.mark.parametrize("name", ["nada_pixar", "nada_disney_princess", "nada_elf", "nada_zombie"])
def test_a_bundled_style_keeps_the_skin_tone_and_closes_its_eyes(base, photos, name):
    generator = NoisyGenerator(add_difference(base[0], load_asset(name), 1.0))
    contrasts = []
    portraits = [AlignedPortrait.of(generator.render(code)) for code in base[1].split(1)]
    tones = [skin_tone(face.image, face.points).mean() for face in (portraits[0], photos[0])]
    assert tones[0] == pytest.approx(tones[1], rel=0.15)
    for code, awake in zip(base[1].split(1), portraits, strict=True):  # on one face, dark lashes can pass for a pupil
        shut = generator.render(code + 1.2 * load_asset("directions").tensors["closed_eyes"])
        # The mesh's own eyes: the iris network's lids cut off most of the zombie's pale pupils.
        eyes = eyes_of(find_mesh(RgbBuffer(awake.pixels), ALIGNED_LANDMARKS * GRID).measurement.points)
        contrasts.append(shut[eyes][:, 2].std() / awake.pixels[eyes][:, 2].std())
    assert np.mean(contrasts) < 0.7  # lids have neither pupils nor whites


def test_a_run_learns_a_style_and_leaves_a_file_that_gives_the_same_picture(photos, tmp_path):
    folder, photo = tmp_path / "my examples (1)", tmp_path / "me.png"
    folder.mkdir()
    Image.fromarray(clown(photos[0]).pixels).save(folder / "clown.jpg")
    Image.fromarray(photos[1].pixels).save(photo)
    settings = "inversion=encoder", f"output.root={tmp_path}/outputs", f"output.cache={tmp_path}/cache"
    learned = tempcons.edit(photo, "examples", f"edit.examples={folder}", "edit.steps=3", *settings).video
    style = learned.parent / "style.safetensors"
    assert read_style(style, "mobile").size == 1024
    steps = [step["step"] for step in json.loads((learned.parent / "manifest.json").read_bytes())["steps"]]
    assert steps.count("style") == 2
    assert steps.index("style") < steps.index("codes") < steps.index("style_inverted")
    reused = tempcons.edit(photo, "nada_sketch", f"+edit.file={style}", *settings).video
    np.testing.assert_array_equal(Image.open(learned), Image.open(reused))
    assert Image.open(learned.parent / "style_preview.jpg").size == (640, 960)
    names = [record["name"] for record in json.loads((reused.parent / "manifest.json").read_bytes())["weights"]]
    assert "style" in names
    assert "nada_sketch" not in names
