"""Training the default generator towards a text prompt, with a small stand-in for CLIP."""

from dataclasses import replace

import numpy as np
import pytest
import torch
from small_family import colour_model, small_context, small_family, stand_in_for_clip

from experiments.weights.generated_faces import load_base
from tempcons.editing.adaptation import add_difference
from tempcons.editing.editor_settings import TextTrainingConfig
from tempcons.editing.editors import TextStyle
from tempcons.editing.styles.from_text import (
    CLOSED_STRENGTHS,
    VideoStyleTraining,
    brightness_loss,
    exposure_gain,
    eye_region,
    structure_loss,
)
from tempcons.editing.styles.generated import NoisyGenerator, generate_people
from tempcons.editing.styles.portrait import AlignedPortrait
from tempcons.errors import ConfigError
from tempcons.faces import mesh
from tempcons.faces.openings import lid_gaps
from tempcons.networks.weights.assets import load_asset

TRAINING = TextTrainingConfig(steps=4, batch=2, lr=0.02, lambda_direction=1.0)
RED = TextStyle(source="green", target="red", training=TRAINING, first_layer=5, for_video=True)


def test_another_generator_is_refused(tmp_path):
    with pytest.raises(ConfigError, match="for_video needs the default generator"):
        RED.prepare(small_context(tmp_path))


def test_a_closed_eye_may_change_its_tone_but_gets_no_white():
    points = np.zeros((468, 3))
    points[mesh.LEFT_EYE, :2] = 192, 240
    points[mesh.RIGHT_EYE, :2] = 320, 240
    window, lids = eye_region(points)
    skin = torch.zeros(1, 3, 256, 256)
    eye, brow = skin.clone(), skin.clone()
    eye[..., 117:123, 90:102] = 1
    brow[..., 98:102, 85:107] = -1
    tone, white, dark_brow = (
        structure_loss(skin[(..., *window)], image[(..., *window)], lids) for image in (skin - 0.5, eye, brow)
    )
    assert tone == 0
    assert dark_brow < 0.2 * white


def test_only_the_mean_brightness_of_the_face_is_held():
    face = torch.zeros(8, 8)
    face[:4] = 1
    before = torch.zeros(1, 3, 8, 8)
    assert brightness_loss(before, before + 0.6 * (1 - face), face) == 0
    assert brightness_loss(before, before + 0.6 * face, face).item() == pytest.approx(np.log(0.9 / 0.6))


@pytest.mark.parametrize(("white", "gain"), [(1.0, 1), (0.0, 2), (-1.0, 3)])
def test_a_dim_image_is_brightened_within_a_limit(white, gain):
    assert exposure_gain(torch.full((1, 3, 4, 4), white)).item() == pytest.approx(gain)


@pytest.fixture(scope="module")
def context(tmp_path_factory):
    generator, mean = load_base(256)
    family = replace(small_family(), generator=generator.requires_grad_(False), mean_code=mean.expand(18, -1))
    return small_context(tmp_path_factory.mktemp("cache"), family)


@pytest.fixture(scope="module")
def people(context):
    return generate_people(2, context)


@pytest.mark.slow
def test_the_blinks_of_the_training_are_closed_eyes(context):
    generator = NoisyGenerator(context.family.generator)
    blink = np.mean(CLOSED_STRENGTHS) * load_asset("directions").tensors["closed_eyes"]
    code = context.family.mean_code[None]
    points = [AlignedPortrait.of(generator.render(codes)).points for codes in (code, code + blink)]
    opened, closed = lid_gaps(np.stack(points))
    assert closed < 0.5 * opened


@pytest.mark.slow
@pytest.mark.usefixtures("people")  # they need the face mesh, which the stand-in hides
def test_the_text_shows_at_both_sizes(context, tmp_path, monkeypatch):
    stand_in_for_clip(tmp_path, monkeypatch)
    trained = RED.prepare(context).trained
    assert {name.rpartition(".conv")[0] for name in trained.tensors} == {"blocks.2", "blocks.3", "blocks.4"}
    base = context.family.generator
    styled = add_difference(base, trained, 1.0)
    code = context.family.mean_code[None]
    for size in 256, 512:
        face = slice(3 * size // 8, 5 * size // 8)
        red, green, _ = (styled.render_window(code, face, face, size) - base.render_window(code, face, face, size))[0]
        assert (red - green).mean() > 0.03


@pytest.mark.slow
def test_the_losses_for_video_undo_a_style_that_breaks_them(context, people):
    without_text = replace(RED, training=replace(TRAINING, steps=1, clip={"colours": 0.0}))

    class LastStep(VideoStyleTraining):
        global_step = 1

    module = LastStep(context.family, [colour_model()], without_text, 0, people=people, first_layer=5)
    module.on_fit_start()
    weights = [weight for weight in module.network.parameters() if weight.requires_grad]
    random = torch.Generator().manual_seed(0)
    changes = [0.2 * weight.std() * torch.randn(weight.shape, generator=random) for weight in weights]
    for weight, change in zip(weights, changes, strict=True):
        weight.data += change
    person = people.codes[:1], people[0]
    numbers = np.random.default_rng(0)
    for loss in module.style_loss(*person, 256, numbers), module.blink_loss(*person, numbers):
        gradients = torch.autograd.grad(loss, weights)
        slope = sum((gradient * change).sum() for gradient, change in zip(gradients, changes, strict=True))
        assert slope > 0.5 * loss > 0
