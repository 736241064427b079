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
    LR_FRACTION,
    VideoStyleTraining,
    exposure_gain,
    fit_noise,
)
from tempcons.editing.styles.generated import NoisyGenerator, generate_people
from tempcons.editing.styles.likeness import eye_region
from tempcons.editing.styles.portrait import AlignedPortrait
from tempcons.errors import ConfigError
from tempcons.faces.openings import lid_gaps
from tempcons.networks.weights.assets import load_asset

TRAINING = TextTrainingConfig(steps=4, batch=2, lr=0.02, lambda_direction=1.0)
RED = TextStyle(source="green", target="red", training=TRAINING, first_layer=5, video_steps=1)


def test_another_generator_is_refused(tmp_path):
    with pytest.raises(ConfigError, match="video_steps needs the default generator"):
        RED.prepare(small_context(tmp_path))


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
def test_noise_maps_paint_the_blink_that_a_code_lacks(context, people):
    generator = NoisyGenerator(context.family.generator)
    generator.select(0)
    window, lids = eye_region(people[0].points)
    blink = 2 * load_asset("directions").tensors["closed_eyes"]
    closed = generator.render_window(people.codes[:1] + blink, window, 256)
    narrowed = people.codes[:1] + 0.3 * blink

    def error():
        return (lids * (generator.render_window(narrowed, window, 256) - closed).square()).sum()

    unpainted = error()
    fit_noise(generator, narrowed, window, closed, lids)
    assert error() < 0.4 * unpainted
    assert not any(weight.requires_grad for weight in generator.parameters())
    generator.select(0)
    assert error() == unpainted


@pytest.mark.slow
@pytest.mark.usefixtures("people")  # they need the face mesh, which the stand-in hides
def test_the_steps_for_video_go_on_from_the_first_training(context, tmp_path, monkeypatch):
    stand_in_for_clip(tmp_path, monkeypatch)
    plain, for_video = (replace(RED, video_steps=steps).prepare(context).trained for steps in (0, 1))
    assert plain.tensors.keys() == for_video.tensors.keys()
    for name, start in plain.tensors.items():  # Adam's first step moves a weight by the learning rate
        assert (for_video.tensors[name] - start).abs().max().item() == pytest.approx(
            LR_FRACTION * TRAINING.lr, rel=0.02
        )
    base = context.family.generator
    styled = add_difference(base, for_video, 1.0)
    code = context.family.mean_code[None]
    for size in 256, 512:
        face = slice(3 * size // 8, 5 * size // 8)
        red, green, _ = (styled.render_window(code, face, face, size) - base.render_window(code, face, face, size))[0]
        assert (red - green).mean() > 0.1


@pytest.mark.slow
def test_each_loss_for_video_undoes_a_style_that_breaks_it(context, people):
    random = torch.Generator().manual_seed(0)
    start = {
        name: 0.2 * weight.std() * torch.randn(weight.shape, generator=random)
        for name, weight in context.family.generator.named_parameters()
        if name.startswith(("blocks.3", "blocks.4")) and name.endswith(("conv1.weight", "conv2.weight"))
    }
    without_text = replace(RED, training=replace(TRAINING, clip={"colours": 0.0}))
    module = VideoStyleTraining(context.family, [colour_model()], without_text, 0, people=people, start=start)
    module.on_fit_start()
    torch.testing.assert_close(module.result(), start)
    weights = [module.network.network.get_parameter(name) for name in start]
    person = people.codes[:1], people[0]
    numbers = np.random.default_rng(0)
    view = module.random_view(*person, 256, numbers)
    expressions = module.blink_loss(*person, numbers), module.speech_loss(*person, numbers)
    for loss in module.style_loss(view), module.likeness_loss(view), *expressions:
        gradients = torch.autograd.grad(loss, weights, retain_graph=True)
        slope = sum((gradient * change).sum() for gradient, change in zip(gradients, start.values(), strict=True))
        assert slope > 0.5 * loss > 0
