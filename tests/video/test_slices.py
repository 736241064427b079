"""The image of x-t slices."""

import numpy as np
from PIL import Image
from videos import moving_square

from tempcons.base.frames import Frames
from tempcons.video.labels import write_slices

VIDEO = Frames(moving_square(20))


def test_the_sheet_holds_every_slice_and_its_label(tmp_path) -> None:
    path = write_slices(tmp_path / "slices.png", {"direct": VIDEO, "phase 2": VIDEO}, row=10)
    sheet = np.asarray(Image.open(path))
    label = len(sheet) // 2 - 3 * 20
    assert sheet[:label].max() > 200
    np.testing.assert_array_equal(sheet[label : label + 60 : 3, ::3], VIDEO.array[:, 10])
    np.testing.assert_array_equal(sheet[-60::3, ::3], VIDEO.array[:, 10])
