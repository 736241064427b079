"""Edited frames, kept as their differences to the source's."""

import numpy as np

from tempcons.compositing.patches import read_patches, write_patches
from tempcons.frames import Frames


def test_frames_come_back_to_the_last_bit_from_a_small_file(tmp_path):
    source = np.random.default_rng(0).integers(0, 256, (4, 90, 161, 3), np.uint8)
    edited = source.copy()  # the first stays as it is
    edited[1, 10:30, 40:70] = 255 - source[1, 10:30, 40:70]
    edited[2, -1, -1, 2] ^= 128
    edited[3] += 7
    write_patches(tmp_path / "a.zip", Frames(source), edited)
    frames = read_patches(tmp_path / "a.zip", Frames(source))
    for index in (slice(None), 2, [3, 1, 1]):
        np.testing.assert_array_equal(frames.take(index), edited[index])
    assert (tmp_path / "a.zip").stat().st_size < source.nbytes / 20
