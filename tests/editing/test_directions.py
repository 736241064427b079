"""Directions in W+ and in style space."""

import numpy as np
import pytest
import torch
from tiny import STYLE_DIM, tiny_codes, tiny_generator

from tempcons.editing.directions import (
    ganspace_direction,
    global_direction,
    sefa_direction,
    shift_styles,
    to_w_plus,
)
from tempcons.errors import WeightsError
from tempcons.networks.stylegan2 import Generator
from tempcons.networks.weights.load import load_tensor

ROWS = 8


@pytest.mark.parametrize("shape", [(STYLE_DIM,), (1, STYLE_DIM), (ROWS, STYLE_DIM), (1, ROWS, STYLE_DIM)])
def test_accepted_shapes_become_rows(shape):
    value = torch.randn(shape)
    expected = value.reshape(-1, STYLE_DIM).expand(ROWS, STYLE_DIM)
    torch.testing.assert_close(to_w_plus(value, tiny_generator()), expected)


@pytest.mark.parametrize("shape", [(ROWS,), (ROWS - 1, STYLE_DIM), (2, ROWS, STYLE_DIM), ()])
def test_a_wrong_number_of_rows_is_refused(shape):
    with pytest.raises(WeightsError, match="shape"):
        to_w_plus(torch.zeros(shape), tiny_generator())


def test_only_the_chosen_rows_move():
    direction = to_w_plus(torch.ones(STYLE_DIM), tiny_generator(), rows=[1, 3])
    assert direction.sum(dim=1).nonzero().flatten().tolist() == [1, 3]
    with pytest.raises(WeightsError, match="from 0 to 7"):
        to_w_plus(torch.ones(STYLE_DIM), tiny_generator(), rows=[ROWS])


def test_damaged_arrays_are_refused(tmp_path):
    np.save(tmp_path / "nan.npy", np.full(3, np.nan))
    (tmp_path / "short.npy").write_bytes(b"\x93NUMPY")
    np.save(tmp_path / "text.npy", np.array(["a"]))
    for name in ("nan.npy", "short.npy", "text.npy", "missing.npy"):
        with pytest.raises(WeightsError, match=name):
            load_tensor(tmp_path / name)


def test_a_ganspace_component_is_one_standard_deviation_long(tmp_path):
    torch.save({"comp": torch.eye(4)[:3, None], "std": torch.tensor([2.0, 3.0, 4.0])}, tmp_path / "pca.pt")
    assert ganspace_direction(tmp_path / "pca.pt", 1).tolist() == [[0, 3, 0, 0]]
    with pytest.raises(WeightsError, match="0 to 2"):
        ganspace_direction(tmp_path / "pca.pt", 3)


def test_sefa_finds_the_direction_that_moves_the_styles_most():
    generator = tiny_generator()
    for layer in generator.style_space(with_rgb=True):
        torch.nn.init.normal_(layer.weight, std=0.01)
        layer.weight.data[:, 5] += torch.randn(len(layer.weight))
    first = sefa_direction(generator, 0)[0]
    second = sefa_direction(generator, 1)[0]
    assert first[5] > 0.99
    assert first.norm() == pytest.approx(1, abs=1e-5)
    assert (first @ second).abs() < 1e-5
    assert not torch.allclose(second, sefa_direction(generator, 1, rows=[2, 3])[0])


@torch.no_grad()
def test_shifting_styles_equals_adding_to_them():
    generator = tiny_generator()
    layers = generator.style_space(with_rgb=True)
    parts = [torch.randn(len(layer.bias)) for layer in layers]
    edited = shift_styles(generator, torch.cat(parts), 0.5)
    codes = tiny_codes(generator)
    before = generator.synthesis(codes)
    for layer, part in zip(layers, parts, strict=True):
        layer.register_forward_hook(lambda _, __, out, part=part: out + 0.5 * part)
    torch.testing.assert_close(edited.synthesis(codes), generator.synthesis(codes))
    assert not torch.allclose(edited.synthesis(codes), before)
    with pytest.raises(WeightsError, match="its length must be"):
        shift_styles(generator, torch.zeros(7), 1.0)


def test_style_space_of_the_official_generator_has_the_published_length():
    with torch.device("meta"):
        official = Generator(1024)
    assert [sum(len(x.bias) for x in official.style_space(rgb)) for rgb in (False, True)] == [6048, 9088]


def test_a_global_direction_keeps_relevant_channels_only():
    relevance = torch.tensor([[0.5, 0.0], [-0.1, 0.0], [-0.25, 9.0]])
    text = torch.tensor([2.0, 0.0])
    std = torch.tensor([1.0, 2.0, 4.0])
    assert global_direction(relevance, text, 0.2, std).tolist() == [1.0, 0.0, -2.0]
    with pytest.raises(WeightsError, match="threshold"):
        global_direction(relevance, text, 0.9, std)
