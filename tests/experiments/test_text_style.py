"""The script that trains styles from a text, and the targets that it composes."""

from dataclasses import replace

import numpy as np
import pytest
import torch
from small_family import small_context, small_family

from experiments.weights import text_style
from experiments.weights.generated_faces import load_base
from experiments.weights.painted_blinks import PAINTED_EVERY
from experiments.weights.reshaped_faces import Proportions, with_ears, with_face, with_proportions
from tempcons.base.settings.frame_filter import FrameFilter
from tempcons.editing.adaptation import add_difference
from tempcons.editing.styles.file import StyleFile, decode_style
from tempcons.editing.styles.generated import BLINK_EVERY
from tempcons.editing.styles.portrait import GRID
from tempcons.faces import mesh
from tempcons.faces.pose import Pose
from tempcons.faces.template import load_template
from tempcons.networks.weights.assets import load_asset

POINTS = Pose(np.eye(3), 120.0, np.array([256, 240, 0])).to_image(load_template().shape)
BLACK, WHITE = np.zeros((*GRID, 3), np.float32), np.ones((*GRID, 3), np.float32)
EYE = POINTS[mesh.LEFT_EYE, :2].mean(0)


def at(image, point):
    return image[round(point[1]), round(point[0]), 0]


def test_a_larger_eye_keeps_the_direction_of_its_gaze():
    y, x = np.mgrid[:512, :512]
    iris = np.hypot(x - EYE[0] - 6, y - EYE[1]) < 8
    proportions = Proportions(eyes=(1.4, 1.4))
    larger = with_proportions(WHITE * iris[..., None], POINTS, proportions)[..., 0] > 0.5
    assert larger.sum() / iris.sum() == pytest.approx(1.4**2, rel=0.15)
    ahead = np.hypot(x - EYE[0], y - EYE[1]) < 8
    centre = with_proportions(WHITE * ahead[..., None], POINTS, proportions)[..., 0] > 0.5
    assert x[larger].mean() - x[centre].mean() == pytest.approx(1.4 * 6, abs=1)


def test_the_face_and_the_ears_come_from_different_images():
    ear = POINTS[234, :2] - [50, 0]
    shoulder = ear[0], 480
    face, ears = with_face(BLACK, WHITE, POINTS), with_ears(BLACK, WHITE, POINTS)
    assert [at(face, point) for point in (EYE, ear, shoulder)] == pytest.approx([1, 0, 0], abs=0.01)
    assert [at(ears, point) for point in (EYE, ear, shoulder)] == pytest.approx([0, 1, 0], abs=0.01)


def test_a_target_keeps_the_plain_mouth_and_the_plain_lids_of_a_blink():
    recipe = text_style.Recipe("any", FrameFilter(), shape_steps=1)
    renderings = {"plain": BLACK.astype(np.uint8), "styled": 200 * WHITE.astype(np.uint8)}
    places = EYE, POINTS[mesh.OUTER_LIPS, :2].mean(0), POINTS[mesh.NOSE_TIP, :2]
    for is_blinking, expected in (False, [200, 0, 200]), (True, [0, 0, 200]):
        target = text_style.compose_target(recipe, renderings, POINTS, is_blinking)
        assert [int(at(target, place)) for place in places] == pytest.approx(expected, abs=10)


def test_the_strength_scales_only_what_the_text_has_changed():
    start = {"kept": torch.tensor(1.0), "tuned": torch.tensor(2.0)}
    scaled = text_style.at_strength(start, {"tuned": torch.tensor(4.0), "new": torch.tensor(2.0)}, 1.5)
    assert {name: value.item() for name, value in scaled.items()} == {"kept": 1, "tuned": 5, "new": 3}


@pytest.mark.parametrize("name", ["pixar", "disney_princess", "elf"])
def test_a_bundled_style_has_the_frame_filter_of_its_recipe(name):
    recipe = text_style.RECIPES[name.rpartition("_")[2]]
    bundled = decode_style(load_asset(f"nada_{name}")).frame_filter
    assert replace(recipe.frame_filter, sharpening=bundled.sharpening) == bundled


@pytest.mark.slow
def test_a_style_with_ears_goes_on_from_the_style_that_has_them(tmp_path):
    generator, mean = load_base(256)
    family = replace(small_family(), generator=generator.requires_grad_(False), mean_code=mean.expand(18, -1))
    recipe = replace(text_style.RECIPES["elf"], shape_steps=PAINTED_EVERY, detail_steps=1, people=BLINK_EVERY)
    differences = text_style.train_on_targets(recipe, {}, None, small_context(tmp_path, family))
    styles = StyleFile(differences, None, {}), load_asset(recipe.ears)
    code = family.mean_code[None]
    trained, eared = (add_difference(generator, style, 1.0).synthesis(code) for style in styles)
    assert 0 < torch.dist(trained, eared) < 0.5 * torch.dist(trained, generator.synthesis(code))
