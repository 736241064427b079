"""``make_consistent`` on generators as people have them: spatial codes, frozen weights, and code that needs CUDA."""

import logging
from types import SimpleNamespace

import pytest
import pytorch_lightning as pl
import torch
import torch.nn.functional as F
from pretend_gpu import GPU, a_gpu
from torch import nn

import tempcons
from tempcons.errors import ConfigError
from tempcons.networks.module_generator import ModuleGenerator

pytestmark = pytest.mark.slow

FRAMES, SHAPE = 6, (4, 12, 16)
SHORT = ("phase1.steps=2", "phase1.epochs=1", "phase2.steps=2", "flow=dis")


class Residual(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.layers = nn.Sequential(nn.Conv2d(8, 8, 3, padding=1), nn.SiLU(), nn.Conv2d(8, 8, 3, padding=1), nn.SiLU())

    def forward(self, features):
        return features + self.layers(features)


class Decoder(nn.Module):
    """Decodes latents (B, 4, h, w) to images of four times their size, and returns them as diffusers does."""

    def __init__(self) -> None:
        super().__init__()
        self.first = nn.Conv2d(4, 8, 1)
        self.last = nn.Conv2d(8, 3, 1)
        self.blocks = nn.ModuleList(Residual() for _ in range(3))
        self.encoder = nn.Conv2d(3, 4, 1)  # unused, as an autoencoder's is in decoding

    def forward(self, latents):
        features = F.interpolate(self.first(latents), scale_factor=4, mode="bilinear")
        for block in self.blocks:
            features = block(features)
        return SimpleNamespace(sample=self.last(features).tanh())


def flickering(shape=SHAPE):
    """A still picture, and latents in which each of its places flickers."""
    still = torch.randn(1, *shape).expand(FRAMES, *shape)
    return still, still + 0.2 * torch.randn(FRAMES, *shape)


def test_phase_1_corrects_each_place_of_spatial_codes():
    decoder = Decoder()
    still, latents = flickering()
    source = decoder(still).sample.detach()
    settings = "phase=latent", "mapper_init=zero", "flow=dis"
    result = tempcons.make_consistent(decoder, latents, *settings, source=source)
    assert result.codes.shape == latents.shape
    assert result.frames.shape == source.shape
    torch.testing.assert_close(result.frames, decoder(result.codes).sample)
    before = F.avg_pool2d(decoder(latents).sample.std(0).mean(0, keepdim=True), 16)
    after = F.avg_pool2d(result.frames.std(0).mean(0, keepdim=True), 16)
    assert (after < 0.8 * before).all()
    assert result.metrics["e_warp_reduction"] > 50
    assert result.metrics["sharpness"] >= 0.9


def test_phase_1_removes_smooth_blotches_from_a_fine_texture_that_moves():
    wall = F.interpolate(0.25 * torch.randn(1, 3, 48, 64), (64, 96), mode="bicubic")
    source = torch.cat([wall[..., 2 * index : 2 * index + 64] for index in range(FRAMES)]).clamp(-1, 1)
    edit = source + F.interpolate(0.08 * torch.randn(FRAMES, 3, 3, 3), 64, mode="bilinear")
    settings = "phase=latent", "flow=dis"
    result = tempcons.make_consistent(nn.PixelShuffle(2), F.pixel_unshuffle(edit, 2), *settings, source=source)
    before = F.mse_loss(edit[1:, ..., :-2], edit[:-1, ..., 2:])
    after = F.mse_loss(result.frames[1:, ..., :-2], result.frames[:-1, ..., 2:])
    assert after < 0.25 * before  # target_pixels=0 leaves half
    assert result.metrics["sharpness"] >= 0.9


@pytest.mark.parametrize("mapper", ["frames", "motion", "levels"])
@pytest.mark.parametrize("flat", [False, True])
def test_the_mapper_grows_no_faster_than_the_codes(mapper, flat):
    def values(side: int) -> int:
        latents = flickering((4, side, side))[1]
        layers = nn.Unflatten(1, (4, side, side)) if flat else nn.Identity(), nn.Conv2d(4, 3, 1), nn.Tanh()
        settings = f"mapper={mapper}", "lambda_target=0", "flow=dis"
        phases = tempcons.prepare_phases(nn.Sequential(*layers), latents.flatten(1) if flat else latents, *settings)
        network = phases.latent_phase().mapper
        return sum(tensor.numel() for tensor in (*network.parameters(), *network.buffers()))

    assert values(48) <= 4 * values(24)


@pytest.mark.parametrize("shape", [(6,), (2, 3), (3, 2, 2), (3, 2, 2, 2)])
def test_codes_of_any_shape_come_back_in_it(shape):
    codes = flickering(shape)[1]
    layers = nn.Flatten(), nn.Linear(codes[0].numel(), 3 * 8 * 8), nn.Tanh(), nn.Unflatten(1, (3, 8, 8))
    result = tempcons.make_consistent(nn.Sequential(*layers), codes, *SHORT, "min_sharpness=0")
    assert result.codes.shape == codes.shape
    assert not torch.equal(result.codes, codes)


def test_each_place_of_a_spatial_code_is_a_row():
    latents = flickering()[1]
    generator = ModuleGenerator(Decoder(), latents[0])
    rows = generator.to_rows(latents)
    assert torch.equal(rows[:, SHAPE[2] + 2], latents[:, :, 1, 2])
    assert torch.equal(generator.from_rows(rows), latents)


@pytest.mark.parametrize(("frozen", "tuned"), [(["first", "blocks"], {"last"}), ([""], {"first", "blocks", "last"})])
def test_frozen_weights_stay_frozen_unless_all_are(frozen, tuned):
    decoder = Decoder()
    for name in frozen:
        decoder.get_submodule(name).requires_grad_(False)
    result = tempcons.make_consistent(decoder, flickering()[1], *SHORT, "phase=generator", "min_sharpness=0")
    weights = result.generator.named_parameters()
    assert {name.split(".")[0] for name, weight in weights if not weight.equal(decoder.get_parameter(name))} == tuned


def test_only_unused_weights_to_tune_are_one_error():
    decoder = Decoder().requires_grad_(False)
    decoder.encoder.requires_grad_(True)
    with pytest.raises(ConfigError, match="uses none of the tuned weights"):
        tempcons.make_consistent(decoder, flickering()[1], *SHORT, "phase=generator")


def test_checkpointing_keeps_only_the_inputs_of_blocks_and_changes_no_gradient():
    latents = flickering()[1]
    generator = ModuleGenerator(Decoder(), latents[0])

    def kept_bytes_and_gradient(checkpointing: bool):
        generator.checkpointing = checkpointing
        sizes = {}
        codes = latents.clone().requires_grad_(True)
        generator.unfreeze()

        def pack(tensor):
            sizes[tensor.untyped_storage().data_ptr()] = tensor.untyped_storage().nbytes()
            return tensor

        with torch.autograd.graph.saved_tensors_hooks(pack, lambda tensor: tensor):
            images = generator.synthesis(codes)
        return sum(sizes.values()), torch.autograd.grad(images.sum(), codes)[0]

    (usual, gradient), (less, same_gradient) = map(kept_bytes_and_gradient, (False, True))
    assert 0.2 * usual < less < 0.5 * usual, "with no block's input, the whole module would be recomputed at once"
    torch.testing.assert_close(same_gradient, gradient, atol=1e-4, rtol=1e-4)
    assert not any("forward" in vars(part) for part in generator.modules())


def test_progress_is_printed_unless_the_log_has_a_level(capsys, monkeypatch):
    package = logging.getLogger("tempcons")
    monkeypatch.setattr(package, "propagate", False)  # as in a script that has set up no logging
    monkeypatch.setattr(package, "handlers", [])
    monkeypatch.setattr(package, "level", logging.NOTSET)
    monkeypatch.setattr("tempcons.networks.training.callbacks.LOG_EVERY_S", 0)
    tempcons.make_consistent(Decoder(), flickering()[1], *SHORT)
    printed = capsys.readouterr().err
    assert "phase1 (tempcons): step 1 of 2" in printed
    assert "phase2 (tempcons): epoch 1 of 1" in printed
    assert (package.level, package.handlers) == (logging.NOTSET, [])
    package.setLevel(logging.ERROR)
    tempcons.prepare_phases(Decoder(), flickering()[1])
    package.setLevel(logging.NOTSET)
    assert capsys.readouterr().err == ""


class WithSampler(Decoder):
    def sample_codes(self, count, random):
        return self.encoder(torch.randn(count, 3, *SHAPE[1:], generator=random))


class OnlyOnCuda(WithSampler):
    def forward(self, latents):
        assert latents.is_cuda, "input must be a CUDA tensor"
        return super().forward(latents)

    def sample_codes(self, count, random):
        assert self.encoder.weight.is_cuda
        assert random.device.type == "cuda"
        return self.encoder(torch.randn(count, 3, *SHAPE[1:], generator=random, device=GPU))


@pytest.fixture
def gpu():
    with a_gpu():
        yield


@pytest.mark.gpu
@pytest.mark.parametrize("kind", [WithSampler, OnlyOnCuda])
def test_a_generator_and_its_sampler_run_on_a_gpu(gpu, kind):
    decoder = kind().to(GPU)
    latents = flickering()[1].to(GPU)
    result = tempcons.make_consistent(decoder, latents, *SHORT, "mapper=motion", sample_codes=decoder.sample_codes)
    assert result.frames.device == result.codes.device == result.generator.last.weight.device == GPU


@pytest.mark.gpu
def test_saving_leaves_a_result_on_its_gpu(gpu, tmp_path):
    decoder = OnlyOnCuda().to(GPU)
    result = tempcons.make_consistent(decoder, flickering()[1].to(GPU), *SHORT, "phase=latent")
    result.save(tmp_path)
    assert result.generator.last.weight.device == tempcons.load(tmp_path, decoder).frames.device == GPU


@pytest.mark.gpu
def test_the_manuals_own_trainer_takes_codes_on_a_gpu(gpu):
    latents = flickering()[1].to(GPU)
    options = {"max_steps": 1, "logger": False, "enable_checkpointing": False}
    phases = tempcons.prepare_phases(Decoder().to(GPU), latents, "flow=dis")
    phase1 = phases.latent_phase()
    phase2 = phases.generator_phase()
    pl.Trainer(devices=1, **options).fit(phase1, phases.pairs())
    refined = phase1.refine(latents)
    pl.Trainer(devices=1, **options).fit(phase2, phases.pairs(refined))
    assert refined.shape == latents.shape
    assert refined.device == phase2.render(refined).device == GPU


@pytest.mark.gpu
def test_a_gpu_refuses_strict_determinism(gpu):
    with pytest.raises(ConfigError, match=r"\+trainer.deterministic=warn"):
        tempcons.prepare_phases(Decoder(), flickering()[1].to(GPU), "+trainer.deterministic=true")


def test_determinism_ends_with_the_call():
    tempcons.make_consistent(Decoder(), flickering()[1], *SHORT, "phase=latent", "+trainer.deterministic=true")
    assert not torch.are_deterministic_algorithms_enabled()


@pytest.mark.usefixtures("fork_server")
def test_two_processes_train_a_generator_with_unused_weights():
    decoder = Decoder()
    settings = ("phase=generator", "trainer.devices=2", "min_sharpness=0")
    result = tempcons.make_consistent(decoder, flickering()[1], *SHORT, *settings)
    assert result.generator.encoder.weight.equal(decoder.encoder.weight)
    assert not result.generator.last.weight.equal(decoder.last.weight)
