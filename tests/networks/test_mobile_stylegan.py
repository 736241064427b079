"""MobileStyleGAN: its layers, its smaller images, and the published weights against their own runtime."""

import pytest
import torch
import torch.nn.functional as F
from oracle_state import BUNDLED, load_case
from tiny import CHANNELS, SIZE, STYLE_DIM, gradient, tiny_codes, tiny_mobile

from tempcons.networks.mobile_stylegan import HEAD_SIZE, MobileStyleGAN
from tempcons.networks.weights.load import load_mobile_generator
from tempcons.networks.weights.openvino import generator_from_package
from tempcons.networks.weights.registry import entry


@pytest.fixture(scope="module")
def published() -> MobileStyleGAN:
    wheel = entry("mobilestylegan-ffhq").path
    if not wheel.is_file():
        pytest.skip(f"no {wheel}, which make setup fetches")
    return generator_from_package(wheel)


@torch.no_grad()
def test_the_published_weights_render_what_their_own_runtime_does(published):
    case = load_case(BUNDLED / "random_face_a.json")
    codes = published.mapping(case.inputs["z"])
    torch.testing.assert_close(codes[:, 0], case.outputs["w"], atol=1e-5, rtol=0)
    case.close("image", published.synthesis(case.outputs["w"][:, None].expand_as(codes))[:, :, 4::8, 4::8])


@torch.no_grad()
def test_the_head_renders_what_the_full_network_does(published):
    loaded = load_mobile_generator(entry("mobilestylegan-ffhq").path, HEAD_SIZE)
    noise = torch.randn(1, 512, generator=torch.Generator().manual_seed(0))
    codes = published.mapping(noise, 0.7, loaded.latent_avg)  # an ordinary face
    small = loaded.generator.synthesis(codes)
    large = published.synthesis(codes)
    assert 10 * torch.log10(4 / (small - F.avg_pool2d(large, 4)).square().mean()) > 28  # dB


@torch.no_grad()
def test_half_the_size_is_the_mean_of_2x2_pixels():
    generator = MobileStyleGAN(2 * SIZE, CHANNELS, STYLE_DIM, n_mlp=2, n_latent=8)
    codes = tiny_codes(generator)
    whole = generator.synthesis(codes)
    generator.size = SIZE
    torch.testing.assert_close(generator.synthesis(codes), F.avg_pool2d(whole, 2))


@torch.no_grad()
@pytest.mark.parametrize("size", [4, 8, 16])
def test_intermediate_features_render_the_same_image(size):
    generator = tiny_mobile()
    codes = tiny_codes(generator)
    torch.testing.assert_close(
        generator.synthesis_from(generator.features(codes, size), codes), generator.synthesis(codes)
    )


def test_tuning_leaves_the_head_as_it_is():
    thin = dict.fromkeys((4, 8, 16, 32, 64, 128, 256), 8)
    generator = MobileStyleGAN(HEAD_SIZE, thin, STYLE_DIM, n_mlp=2, n_latent=16)
    assert generator.synthesis(tiny_codes(generator, 1)).shape == (1, 3, HEAD_SIZE, HEAD_SIZE)
    tuned = {id(parameter) for parameter in generator.layer_parameters(9)}
    assert {name.split(".")[0] for name, p in generator.named_parameters() if id(p) in tuned} == {"blocks"}


@pytest.mark.parametrize(
    ("first", "tuned"),
    [
        (0, {"conv1", "blocks.0", "blocks.1", "blocks.2", "output"}),
        (3, {"blocks.1", "blocks.2", "output"}),
        (5, {"blocks.2", "output"}),
    ],
)
def test_parameters_from_a_layer_on(first, tuned):
    generator = tiny_mobile()
    names = {id(parameter): name for name, parameter in generator.named_parameters()}
    results = [names[id(parameter)] for parameter in generator.layer_parameters(first)]
    assert {".".join(name.split(".")[: 1 + name.startswith("blocks")]) for name in results} == tuned
    assert len(results) == len(set(results))


def test_gradients_reach_all_codes_with_checkpoints_and_without():
    generator = tiny_mobile()
    results = []
    for checkpointing in (False, True):
        generator.checkpointing = checkpointing
        codes = tiny_codes(generator, 2).requires_grad_()
        generator.synthesis(codes).square().sum().backward()
        results.append(gradient(codes))
    assert (results[0].abs().amax(dim=(0, 2)) > 0).all()
    torch.testing.assert_close(*results)
