"""Small modules that behave like StyleGAN2-ADA, rosinality's StyleGAN2 and the autoencoders of diffusers."""

import sys
import threading

import pytest
import pytorch_lightning as pl
import torch
import torch.nn.functional as F
from pretend_gpu import GPU, a_gpu
from torch import nn

import tempcons
from tempcons.errors import TempconsError
from tempcons.networks.module_generator import ModuleGenerator
from tempcons.networks.render import render_frames

pytestmark = pytest.mark.slow

SHORT = ("phase1.steps=1", "phase1.epochs=1", "phase2.steps=2", "flow=dis", "min_sharpness=0")


class Decoder(nn.Module):
    def __init__(self, finish=torch.clone):
        super().__init__()
        self.mix = nn.Conv2d(3, 3, 1, bias=False)
        self.finish = finish
        nn.init.dirac_(self.mix.weight)

    def decode(self, codes):
        return F.interpolate(self.mix(codes), scale_factor=4, mode="bicubic").tanh()

    def forward(self, codes):
        return self.finish(self.decode(codes))


@pytest.fixture
def codes():
    return 0.4 * torch.randn(1, 3, 16, 16) + 0.08 * torch.randn(4, 3, 1, 1)


def calling_the_original(is_frozen):
    decoder = Decoder().requires_grad_(not is_frozen)
    decoder.decode = lambda codes: Decoder.decode(decoder, codes)
    return decoder


@pytest.mark.parametrize(
    ("make", "message"),
    [
        (lambda: Decoder(lambda x: x + 0.01 * torch.randn_like(x)), 'noise_mode="const".*randomize_noise=False'),
        (lambda: Decoder(lambda x: (x, None)), r"gives a tuple.*def forward.*input_is_latent=True"),
        (lambda: Decoder(lambda x: x.cumsum(0)), "depends on the other codes in the batch"),
        (lambda: Decoder(lambda x: x[:1]), r"gives \(1, 3, 64, 64\) for 2 codes"),
        (lambda: Decoder(threading.Lock()), "can't be copied"),
        (lambda: calling_the_original(is_frozen=False), "still uses weights outside itself"),
        (lambda: calling_the_original(is_frozen=True), "no gradient reaches the generator's copy"),
    ],
)
def test_a_module_that_would_give_a_wrong_result_is_refused_before_training(codes, make, message):
    with pytest.raises(TempconsError, match=message):
        tempcons.prepare_phases(make(), codes)


def test_rounding_that_differs_in_each_call_is_no_noise(codes):
    step = torch.finfo(torch.float16).eps
    assert ModuleGenerator(Decoder(lambda x: x + step * torch.randn_like(x)), codes[0]).image_size == (64, 64)


class Cached(nn.Sequential):
    def forward(self, features, cache):
        return super().forward(features) + cache.pop()


class Stateful(Decoder):
    """Passes a cache to its blocks and keeps it afterwards, as a video model's autoencoder does."""

    def __init__(self, finish=torch.clone):
        super().__init__(finish)
        self.block = Cached(nn.Conv2d(3, 3, 1), nn.Tanh())

    def forward(self, codes):
        self.cache = 2 * [self.mix(codes)]
        return super().forward(self.block(codes, self.cache))


def test_a_module_with_state_is_called_from_one_thread_only(codes, monkeypatch, tmp_path):
    monkeypatch.setattr(torch, "get_num_threads", lambda: 2)
    monkeypatch.setattr(torch, "set_num_threads", lambda count: None)
    threads = set()
    decoder = Stateful(lambda images: threads.add(threading.get_ident()) or images)
    decoder(codes)  # its cache now has a graph, which deepcopy refuses
    validated = "logger=csv", f"output.root={tmp_path}"
    tempcons.make_consistent(decoder, codes, *SHORT, *validated, "trainer.checkpointing=true")
    assert threads == {threading.get_ident()}


@pytest.mark.gpu
def test_a_gpu_renders_a_module_of_unknown_size_frame_by_frame(codes):
    batches = []
    generator = ModuleGenerator(Decoder(lambda images: batches.append(len(images)) or images), codes[0])
    batches.clear()
    with a_gpu():
        render_frames(generator, codes, None, GPU)
    assert batches == [1] * len(codes)


def test_a_full_gpu_is_one_error_that_names_checkpointing(codes):
    def finish(images):
        if len(images) > 1 and images.requires_grad:
            raise torch.cuda.OutOfMemoryError("CUDA out of memory")
        return images

    with pytest.raises(TempconsError, match=r"trainer\.checkpointing=true"):
        tempcons.make_consistent(Decoder(finish), codes, *SHORT)


def test_a_compiled_module_is_tuned_as_a_copy_and_loads_with_the_plain_one(codes, tmp_path):
    decoder = Decoder()
    decoder.decode = torch.compile(decoder.decode)
    decoder.mix = torch.compile(decoder.mix)
    compiled = torch.compile(decoder)
    result = tempcons.make_consistent(compiled, codes, *SHORT, "phase=generator")
    assert decoder.mix.weight.grad is None
    assert decoder.mix.weight.equal(Decoder().mix.weight)
    assert not torch.allclose(result.frames, Decoder()(codes), atol=1e-5)
    result.save(tmp_path)
    assert all(tempcons.load(tmp_path, module).frames.equal(result.frames) for module in (Decoder(), compiled))


@pytest.mark.skipif(not hasattr(torch.jit, "script"), reason="TorchScript is only in the older PyTorch, for CUDA 12")
def test_a_scripted_module_is_tuned_as_a_copy_and_its_frozen_weights_stay(codes):
    script = torch.jit.script(nn.Conv2d(3, 3, 1))
    script.bias.requires_grad_(False)
    tuned = tempcons.make_consistent(script, codes, *SHORT, "phase=generator").generator
    assert script.weight.grad is None
    assert not tuned.weight.equal(script.weight)
    assert tuned.bias.equal(script.bias)


class FixedNoise(Decoder):
    def __init__(self):
        super().__init__()
        self.noise = nn.Buffer(0.01 * torch.randn(64, 64), persistent=False)

    def forward(self, codes):
        return self.decode(codes) + self.noise


def test_loading_notices_noise_that_is_not_in_the_state_dict(codes, tmp_path):
    decoder = FixedNoise()
    result = tempcons.make_consistent(decoder, codes, *SHORT, "phase=latent")
    assert tempcons.load(result.save(tmp_path), decoder).frames.equal(result.frames)
    with pytest.raises(TempconsError, match="the same weights, but renders other frames"):
        tempcons.load(tmp_path, FixedNoise())


def test_a_parametrised_module_trains_on_one_device_and_is_refused_on_two(codes):
    decoder = Decoder()
    nn.utils.parametrizations.weight_norm(decoder.mix)
    assert not tempcons.make_consistent(decoder, codes, *SHORT).generator.mix.weight.equal(decoder.mix.weight)
    with pytest.raises(TempconsError, match=r"trainer\.devices=1.*remove_parametrizations"):
        tempcons.prepare_phases(decoder, codes, "trainer.devices=2")


def test_a_notebooks_class_is_refused_on_two_devices(codes, monkeypatch):
    monkeypatch.delattr(sys.modules["__main__"], "__file__", raising=False)
    with pytest.raises(TempconsError, match="Mine is defined in a notebook"):
        tempcons.prepare_phases(type("Mine", (Decoder,), {"__module__": "__main__"})(), codes, "trainer.devices=2")


def test_lightnings_other_package_name_gives_the_same_class(codes):
    stop = "+callbacks.stop={_target_:lightning.pytorch.callbacks.EarlyStopping,monitor:train/loss}"
    callback = tempcons.prepare_phases(Decoder(), codes, stop, "flow=dis").trainer.callbacks["stop"]
    assert type(callback.build(pl.Callback)) is pl.callbacks.EarlyStopping


@pytest.mark.parametrize(
    ("finish", "factor", "warnings"),
    [(torch.clone, 1, []), (lambda x: (x + 1) / 2, 1, ["in [0, 1]"]), (torch.clone, 0.18215, ["scaling_factor"])],
)
def test_images_on_another_scale_get_a_warning(codes, caplog, finish, factor, warnings):
    tempcons.prepare_phases(Decoder(finish), factor * codes, "flow=dis", source=Decoder()(codes))
    logged = [record.message for record in caplog.records if record.levelname == "WARNING"]
    assert all(part in message for part, message in zip(warnings, logged, strict=True))
