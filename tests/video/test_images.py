"""Ordering and reading folders of images."""

from pathlib import Path

import numpy as np
import pytest
from PIL import Image
from videos import moving_square

from tempcons.video.images import list_images, missing_numbers, natural_key, read_images
from tempcons.video.transparency import composite_on_grey

FRAMES = moving_square(20)


def test_natural_sort() -> None:
    names = ["frame10.png", "frame2.png", "Frame1.png", "a².png", "3.png"]
    assert sorted(names, key=natural_key) == ["3.png", "a².png", "Frame1.png", "frame2.png", "frame10.png"]


@pytest.mark.parametrize(
    ("names", "missing"),
    [
        (["f1.png", "f2.png", "f3.png", "f7.png", "f8.png"], [range(4, 7)]),
        (["1.png", "2.png", "3.png", "20240101.png"], [range(4, 20240101)]),
        (["0009.jpg", "0010.jpg", "0011.jpg"], []),
        (["10.png", "20.png", "30.png", "50.png"], []),
        (["a.png", "b.png", "1.png", "3.png"], []),
        (["shot_1_v2.png", "shot_2_v2.png"], []),
    ],
)
def test_gaps_in_numbered_images(names: list[str], missing: list[range]) -> None:
    assert missing_numbers([Path(name) for name in names]) == missing


def test_images_of_any_depth(tmp_path) -> None:
    gray = FRAMES[0].mean(-1).astype(np.uint8)
    Image.fromarray(gray).save(tmp_path / "1.png")
    Image.fromarray(gray.astype(np.uint16) * 257).save(tmp_path / "2.png")
    Image.fromarray(np.dstack([gray] * 3 + [np.full_like(gray, 255)])).save(tmp_path / "10.png")
    for image in read_images(list_images(tmp_path)):
        np.testing.assert_array_equal(composite_on_grey(image), np.dstack([gray] * 3))


def test_exif_orientation_is_applied(tmp_path) -> None:
    image = Image.fromarray(FRAMES[0])
    exif = image.getexif()
    exif[0x0112] = 6
    image.save(tmp_path / "1.png", exif=exif)
    (rotated,) = read_images(list_images(tmp_path))
    np.testing.assert_array_equal(rotated, np.rot90(FRAMES[0], -1))
