"""``tempcons figure`` copies the pixels of its videos into a grid."""

from pathlib import Path

import numpy as np
import pytest
from command_line import train
from PIL import Image
from tiny_family import face_frames

from tempcons.base.frames import Frames
from tempcons.tools.comparison.figure import GAP, Box, Layout, draw_figure

pytestmark = pytest.mark.slow

COUNT, HEIGHT, WIDTH = 6, 48, 64
TALK, _ = face_frames(10)


def noise(seed: int, count: int = COUNT) -> np.ndarray:
    """Return frames of one scene, each with noise of its own."""
    scene = np.linspace(0, 200, WIDTH).astype(np.uint8)[:, None]
    return scene + np.random.default_rng(seed).integers(0, 20, (count, HEIGHT, WIDTH, 3), np.uint8)


def cell(figure: np.ndarray, row: int, column: int, rows: int, height: int = HEIGHT, width: int = WIDTH) -> np.ndarray:
    """Return one picture of a figure that has this many rows."""
    margin = len(figure) - rows * (height + GAP) + GAP
    return Box(margin + column * (width + GAP), margin + row * (height + GAP), width, height).of(figure)


@pytest.fixture
def figure(tmp_path, capsys):
    for name, frames in {
        "direct": noise(0),
        "moved": noise(1),
        "narrow": noise(2)[:, :, :40],
        "talk": TALK,
        "late": TALK[2:] // 2,
    }.items():
        (tmp_path / name).mkdir()
        for t, frame in enumerate(frames):
            Image.fromarray(frame).save(tmp_path / name / f"{t:03}.png")
    return lambda line: train(["figure", *line.split()], capsys, tmp_path)


@pytest.mark.journey
def test_the_file_has_the_exact_frames_and_slices(figure, tmp_path):
    assert figure("direct moved --frames 4,1 --row 7").code == 0
    picture = np.asarray(Image.open(tmp_path / "figure.png"))
    for row in (0, 1):
        frames = noise(row)
        assert np.array_equal(cell(picture, row, 0, 2), frames[4])
        assert np.array_equal(cell(picture, row, 1, 2), frames[1])
        assert np.array_equal(cell(picture, row, 2, 2), frames[:, 7].repeat(HEIGHT // COUNT, axis=0))


def test_a_video_that_starts_later_shows_the_same_frames(figure, tmp_path):
    assert figure("talk late --frames 5").code == 0
    picture = np.asarray(Image.open(tmp_path / "figure.png"))
    assert np.array_equal(cell(picture, 0, 0, 2), TALK[5])
    assert np.array_equal(cell(picture, 1, 0, 2), TALK[5] // 2)


def test_an_inset_is_enlarged_into_the_far_corner_of_the_crop():
    frames = noise(0)
    videos = {"one": Frames(frames)}
    layout = Layout.of((HEIGHT, WIDTH), range(COUNT), [2], crop=Box(16, 8, 48, 40), inset=Box(18, 40, 8, 5))
    picture = cell(draw_figure(videos, layout), 0, 0, 1, 40, 48)
    assert np.array_equal(picture[:15, -24:], frames[2, 40:45, 18:26].repeat(3, axis=0).repeat(3, axis=1))
    assert np.array_equal(picture[32:37, 2:10], frames[2, 40:45, 18:26])
    assert np.array_equal(picture[16:30], frames[2, 24:38, 16:])


@pytest.mark.parametrize(("shown", "first"), [([5, 30], 5), ([60], 70 - HEIGHT)])
def test_the_slice_of_a_long_video_skips_no_frame(shown, first):
    frames = noise(0, 70)
    videos = {"one": Frames(frames)}
    picture = draw_figure(videos, Layout.of((HEIGHT, WIDTH), range(70), shown, row=0))
    assert np.array_equal(cell(picture, 0, len(shown), 1), frames[first : first + HEIGHT, 0])


def test_a_file_is_replaced_only_on_request(figure, tmp_path):
    path = tmp_path / "figure.png"
    path.write_bytes(b"mine")
    assert figure("direct").code == 1
    assert path.read_bytes() == b"mine"
    assert figure("direct --overwrite").code == 0
    assert Image.open(path).format == "PNG"


@pytest.mark.parametrize(
    ("line", "named"),
    [
        ("direct narrow", "40x48"),
        ("talk late --frames 1", "2-9"),
        ("direct missing.mp4", "missing.mp4"),
        ("direct direct", "--names"),
        ("direct moved --names one", "--names"),
        ("direct --frames 0,6", "0-5"),
        ("direct --crop 40,0,32,32", "40,0,32,32"),
        ("direct --crop 0,0,40,32 --row 32", "0 to 31"),
        ("direct --inset 0,0,17,4", "16x12"),
        ("direct --inset 0,0,0,4", "--inset"),
        ("direct --out figure.jpg", ".png"),
    ],
)
def test_bad_input_gives_one_error_and_no_file(figure, tmp_path, line, named):
    [error] = figure(line).errors
    assert named in error
    assert not any(map(Path.is_file, tmp_path.iterdir()))
