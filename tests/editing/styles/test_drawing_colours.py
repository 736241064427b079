"""The generator of a drawing renders only paper and graphite."""

import copy
from dataclasses import asdict, replace

import numpy as np
import pytest
import torch
from tiny import CPU, tiny_codes, tiny_generator

from experiments.weights.generated_faces import load_base
from tempcons.base.settings.frame_filter import PENCIL
from tempcons.compositing.style_layer.frame_filter import GRAPHITE, LUMA, PAPER
from tempcons.consistency.result_file import StoredResult, read_result, write_results
from tempcons.editing.adaptation import add_difference
from tempcons.editing.styles.file import STYLE_KIND, StyleFile, read_style, save_style
from tempcons.networks.weights.assets import load_asset, save_asset
from tempcons.networks.weights.stored import save_generator, saved_generator

DRAWING = StyleFile({}, PENCIL, {}, on_paper=True)
ROUNDING = 2e-3  # a quarter of an intensity


def brightness(images):
    return torch.einsum("bchw,c->bhw", images, torch.from_numpy(LUMA))


def colour(images):
    """The largest distance of a pixel from the line through paper and graphite."""
    axis = (PAPER - GRAPHITE) / np.linalg.norm(PAPER - GRAPHITE)
    offsets = images.movedim(1, -1).numpy() - (2 * PAPER - 1)
    return np.linalg.norm(np.cross(offsets, axis), axis=-1).max()


@pytest.mark.parametrize(("strength", "kept"), [(-1, 1), (0, 1), (0.25, 0.75), (1, 0), (1.5, 0)])
def test_the_strength_fades_the_colour_and_keeps_the_brightness(strength, kept):
    generator = tiny_generator()
    codes = tiny_codes(generator)
    photos = generator.synthesis(codes)
    drawings = add_difference(generator, DRAWING, strength).synthesis(codes)
    assert colour(photos) > 0.1
    assert colour(drawings) == pytest.approx(kept * colour(photos), abs=ROUNDING)
    torch.testing.assert_close(brightness(drawings), brightness(photos), atol=1e-4, rtol=0)


@pytest.mark.slow
@pytest.mark.parametrize("size", [256, 512])
def test_the_sketch_has_no_colour_whatever_is_tuned(size):
    generator, mean = load_base(size)
    sketch = add_difference(generator.requires_grad_(False), load_asset("nada_sketch"), 1.0)
    random = torch.Generator().manual_seed(0)
    for weight in sketch.layer_parameters(0):
        weight += 0.1 * torch.randn(weight.shape, generator=random)
    code = mean.expand(1, 18, -1)
    window = slice(0, 32)
    assert colour(sketch.synthesis(code)) < ROUNDING
    assert colour(sketch.synthesis_from(sketch.features(code, 32), code)) < ROUNDING
    assert colour(sketch.render_window(code, window, window)) < ROUNDING
    sketch.colour_map = None
    assert colour(sketch.synthesis(code)) > 0.05


def test_a_stored_drawing_has_no_colour(tmp_path):
    generator = tiny_generator()
    codes = tiny_codes(generator)
    untuned = add_difference(generator, DRAWING, 1.0)
    drawing = copy.deepcopy(untuned).requires_grad_(False)
    for weight in drawing.layer_parameters(0):
        weight.copy_((weight + 0.1).half())  # a result stores tuned weights in this precision
    save_generator(tmp_path / "cached.safetensors", drawing, untuned)
    write_results(tmp_path, [StoredResult("sketch", codes, drawing, range(len(codes)))], generator, None, CPU)
    cached = saved_generator(tmp_path / "cached.safetensors", untuned)
    for loaded in cached, read_result(tmp_path, generator, 0, CPU).generator:
        torch.testing.assert_close(loaded.synthesis(codes), drawing.synthesis(codes), atol=ROUNDING, rtol=0)
    assert generator.colour_map is None


def test_only_a_new_file_of_a_drawing_is_projected(tmp_path):
    path = tmp_path / "style.safetensors"
    differences = {"to_rgb1.bias": torch.zeros(1, 3, 1, 1)}
    save_style(path, differences, PENCIL, "mobile")
    assert read_style(path, "mobile").on_paper
    save_style(path, differences, replace(PENCIL, shading=0.0), "mobile")
    assert not read_style(path, "mobile").on_paper
    save_asset(path, differences, STYLE_KIND, {"format": 2, "frame_filter": asdict(PENCIL)})
    assert not read_style(path, "mobile").on_paper
