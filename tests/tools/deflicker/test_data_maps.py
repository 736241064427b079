"""Data maps lose their flicker in any unit or colour map, and keep their outlines and their trends."""

import cv2
import numpy as np
import pytest
from per_frame import flickering, panning
from PIL import Image

import tempcons
from tempcons.commands.steady import main
from tempcons.errors import InputError
from tempcons.tools.deflicker.data_maps import FalseColours, find_false_colours
from tempcons.video.read import probe, read_pyav

pytestmark = pytest.mark.slow

TOTAL = 17
ORIGINAL = panning(TOTAL)
BALL = np.stack([cv2.circle(np.zeros((64, 112), np.uint8), (64 - t, 32), 18, 1, -1) for t in range(TOTAL)]) > 0
METRES = np.where(BALL, 1.5, np.linspace(4, 3, 64)[:, None]).astype(np.float32)
GAINS = (1 + 0.04 * np.sin(2.4 * np.arange(TOTAL))).astype(np.float32)[:, None, None]
EDIT = METRES * GAINS


def rms(values: np.ndarray) -> float:
    return float(np.sqrt(np.mean(np.square(values, dtype=float))))


@pytest.fixture(scope="module")
def result() -> np.ndarray:
    return tempcons.steady(ORIGINAL, EDIT)


def test_depth_in_metres_loses_its_flicker_and_keeps_its_outlines(result):
    assert (result.shape, result.dtype) == (EDIT.shape, EDIT.dtype)
    assert rms(result - METRES) < 0.25 * rms(EDIT - METRES)
    assert np.abs(result - METRES).max() < 0.3  # the ball is 2 m in front of the wall


@pytest.mark.parametrize(("unit", "offset"), [(0.275, 0), (75, 0), (0.3, -0.55), (1, 1000)])
def test_the_unit_and_the_offset_do_not_matter(result, unit, offset):
    assert rms((tempcons.steady(ORIGINAL, unit * EDIT + offset) - offset) / unit - result) < 0.003


@pytest.mark.parametrize("where", [BALL, True], ids=["the ball", "the camera"])
@pytest.mark.parametrize("gains", [1, GAINS], ids=["steady", "flickering"])
def test_what_comes_closer_keeps_its_change_of_depth(where, gains):
    truth = METRES - where * np.linspace(0, 0.8, TOTAL)[:, None, None]
    errors = tempcons.steady(ORIGINAL, truth * gains) - truth
    assert np.abs(errors[:, 32, 56]).max() < 0.08
    assert rms(errors) < 0.01 + 0.6 * rms(truth * gains - truth)


def test_grey_pictures_come_back_grey():
    pictures = tempcons.steady(ORIGINAL, [Image.fromarray(np.rint(50 * frame).astype(np.uint8)) for frame in EDIT])
    assert pictures[0].mode == "L"
    assert rms(np.stack(pictures) / 50 - METRES) < 0.25 * rms(EDIT - METRES)


@pytest.mark.parametrize("factor", [1 / 160, 40])
def test_colours_beyond_their_usual_range_are_not_cut_off(factor):
    edit = factor * flickering(ORIGINAL[:4]).astype(np.float32)
    assert tempcons.steady(edit).max() > 0.97 * factor * ORIGINAL[:4].max()


def steady_files(folder, edit: np.ndarray) -> np.ndarray:
    for name, video in ("original", ORIGINAL), ("edit", edit):
        (folder / name).mkdir()
        for t, frame in enumerate(video):
            Image.fromarray(frame).save(folder / name / f"{t}.png")
    settings = f"output.root={folder}/out", f"output.cache={folder}/cache", "render.lossless=true", "render.layer=true"
    video = tempcons.steady(folder / "original", folder / "edit", *settings).video
    return np.stack(list(read_pyav(probe(video), range(TOTAL), edit.dtype == np.uint16)))


def test_millimetres_in_16_bit_images_keep_their_precision(tmp_path):
    millimetres = steady_files(tmp_path, (1000 * EDIT).astype(np.uint16))[..., 0]
    assert rms(millimetres / 1000 - METRES) < 0.25 * rms(EDIT - METRES)


@pytest.mark.parametrize(("name", "in_files"), [("inferno", True), ("Spectral", False)])
def test_a_jump_of_false_colours_is_removed_within_their_colour_map(tmp_path, name, in_files):
    colours = FalseColours(name)
    levels = 60 * METRES * np.where(np.arange(TOTAL) < 7, 1, 0.75)[:, None, None]
    edit = np.rint(colours.colours[levels.astype(int)]).astype(np.uint8)
    result = (steady_files(tmp_path, edit) if in_files else tempcons.steady(ORIGINAL, edit))[:, ::4, ::4]
    decoded = colours.nearest(result)
    assert np.abs(colours.colours[decoded] - result).max() < 2
    assert np.abs(np.diff(decoded.mean((1, 2)))).max() < 0.2 * np.ptp(levels.mean((1, 2)))


@pytest.mark.parametrize("tint", [(1, 1, 1), (0, 0, 0), (1.4, 0.6, 0.2), (0.2, 0.4, 1)])
def test_a_picture_has_no_false_colours(tint):
    assert find_false_colours(ORIGINAL * tint) is None


@pytest.mark.parametrize(("name", "is_folder"), [("depth.npz", False), ("01.exr", True)])
def test_files_of_floats_are_referred_to_python(tmp_path, name, is_folder):
    (tmp_path / name).write_bytes(b"floats")
    for call in tempcons.steady, lambda path: main([str(path)]):
        with pytest.raises(InputError, match=r"call tempcons\.steady\(original, edit\) on the arrays"):
            call(tmp_path if is_folder else tmp_path / name)
