"""Layers as files."""

import numpy as np

from tempcons.compositing.paste import Layer
from tempcons.compositing.stored_layers import read_layers, write_layers


def test_layers_come_back_to_half_a_level_and_what_they_leave_stays_untouched(tmp_path):
    random, mask = np.random.default_rng(0), np.zeros((128, 128), np.float32)
    mask[30:50, 40:70] = 1
    values = random.uniform(-1, 1, (3, 128, 128, 4)).astype(np.float32)
    layers = [Layer(0.5 + 0.6 * one[..., 0], 400 * one[..., 1:]).faded(mask) for one in values]  # they overshoot
    write_layers(tmp_path / "a.zip", layers)
    for first in (0, 2):
        for found, layer in zip(read_layers(tmp_path / "a.zip", first), layers[first:], strict=True):
            assert abs(found.add - layer.add).max() < 0.501 and 255 * abs(found.keep - layer.keep).max() < 0.501
            assert found.box.tolist() == [40, 30, 70, 50]
    assert (tmp_path / "a.zip").stat().st_size < values.nbytes / 20
