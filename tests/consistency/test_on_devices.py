"""A GPU doesn't wait for the CPU, and several devices share the work of a phase."""

import threading
from dataclasses import replace
from types import SimpleNamespace

import pytest
import pytorch_lightning as pl
import torch
from pretend_gpu import GPU, a_gpu
from small_family import small_family
from tiny import CPU, SIZE, tiny_edited, tiny_lpips, tiny_mobile, tiny_recipe
from torch import Tensor
from torch.overrides import TorchFunctionMode

from tempcons import compose, pretrained_raft
from tempcons.consistency.additions.patches import CENTRE_EVERY
from tempcons.consistency.driver import Phases
from tempcons.consistency.metrics.evaluate import Evaluator
from tempcons.consistency.pairs import PairSampler
from tempcons.networks.flow import DISFlow, FarnebackFlow
from tempcons.networks.training.processes import SpawnedDDP


class Uploads(TorchFunctionMode):
    """Lists the calls that copy values from the CPU to a GPU."""

    def __init__(self) -> None:
        super().__init__()
        self.calls: list[str] = []

    def __torch_function__(self, func, types, args=(), kwargs=None):
        result = func(*args, **(kwargs or {}))
        is_move = func in (Tensor.to, Tensor.cuda) and not args[0].is_cuda
        if (is_move or func in (Tensor.new_tensor, torch.tensor, torch.as_tensor)) and result.is_cuda:
            self.calls.append(f"{func.__name__} {tuple(result.shape)}")
        return result


@pytest.mark.gpu
@pytest.mark.filterwarnings("ignore:GPU available but not used", "ignore:Total length of")
def test_a_step_copies_nothing_to_the_gpu_but_its_batch():
    uploads = []

    class Watch(pl.Callback):
        def on_train_batch_start(self, *_):
            uploads.append(Uploads().__enter__())

        def on_train_batch_end(self, *_):
            uploads[-1].__exit__(None, None, None)

    edited = replace(tiny_edited(), generator=tiny_mobile())
    networks = replace(small_family(), device=GPU)
    recipe = tiny_recipe(lambda_r=0.0, lambda_sharp=1.0)  # L_r samples its codes on the CPU, to be the same everywhere
    with a_gpu():
        phases = Phases(
            video=edited, recipe=recipe, networks=replace(networks, flow=pretrained_raft("flow", 2)), trainer=CPU
        )
        options = {"max_steps": 2, "logger": False, "enable_checkpointing": False, "callbacks": [Watch()]}
        for module in (phases.latent_phase(), phases.generator_phase()):
            pl.Trainer(accelerator="cuda", devices=1, **options).fit(module, phases.pairs(validates=False))
    assert [step.calls for step in uploads[1::2]] == [[], []]  # the second step of each phase


@pytest.mark.gpu
def test_opencvs_flow_is_measured_in_threads_next_to_a_gpu(monkeypatch):
    edited = tiny_edited()
    threads = set()

    class Watched(DISFlow):
        def pair(self, a, b):
            threads.add(threading.get_ident())
            return super().pair(a, b)

    flows = [Watched(), pretrained_raft("flow", 1), FarnebackFlow()]
    video = edited.aligned
    evaluator = Evaluator(edited.frames, flows, tiny_lpips(), 0, source=edited.aligned)
    on_cpu = evaluator.measure(video).summary
    monkeypatch.setattr(torch, "get_num_threads", lambda: 2)
    monkeypatch.setattr(torch, "set_num_threads", lambda count: None)
    threads.clear()
    with a_gpu():
        on_gpu = replace(evaluator, source_flows={}).to(GPU).measure(video).summary
    assert threads
    assert threading.get_ident() not in threads
    for name, values in on_cpu.pop("second_flow").items():
        assert on_gpu["second_flow"][name] == pytest.approx(values, rel=1e-2)
    assert {name: on_gpu[name] for name in on_cpu} == pytest.approx(on_cpu, rel=1e-3)
    assert None not in on_cpu.values()


def phases_on(devices: int, *settings: str) -> Phases:
    recipe = compose("edit=nada_sketch", *settings).recipe
    trainer = replace(CPU, devices=devices)
    networks = replace(small_family(), flow_size=4 * SIZE)  # large enough for patches
    return Phases(video=tiny_edited("out"), recipe=recipe, networks=networks, trainer=trainer)


def test_each_device_samples_its_own_codes_and_patches():
    sampled, patches = [], []
    phases = phases_on(2, "lambda_target=0")
    module = phases.generator_phase()
    [batch, *_] = phases.pairs(validates=False).train_dataloader()
    sample = module.sample_codes
    module.sample_codes = lambda *arguments: sampled.append(sample(*arguments)) or sampled[-1]
    for step, rank in ((0, 0), (0, 1), (1, 0), (1, 1)):
        module.trainer = SimpleNamespace(world_size=2, global_rank=rank, global_step=step, current_epoch=0)
        module.local_regularisation(batch["codes"][0])
        patches.append(module.next_patch(batch, step)[0])
    assert len(torch.cat(sampled).unique(dim=0)) == len(set(patches)) == 4


def test_rare_frames_meet_the_patches_at_the_centre_on_every_device():
    weights = torch.eye(1, 60)[0] + 1e-9
    by_rank = [list(PairSampler(range(60), 2, rank, 0, weights, 1, 1)) for rank in (0, 1)]
    in_turns = [index for step in zip(*by_rank, strict=True) for index in step]
    assert set(in_turns[CENTRE_EVERY - 1 :: CENTRE_EVERY]) == {0}


@pytest.mark.gpu
def test_the_parent_leaves_the_gpu_to_the_processes_that_train(monkeypatch, tmp_path):
    phases = phases_on(2, "lambda_target=0")
    devices = []
    with a_gpu():
        networks = phases.networks = replace(phases.networks, flow=pretrained_raft("flow", 1), device=GPU)
        networks.to_device()
        module = phases.generator_phase().to(GPU)
        weights = lambda: [w for net in (module, networks.flow, networks.generator) for w in net.parameters()]  # noqa: E731
        monkeypatch.setattr(torch.cuda, "empty_cache", lambda: devices.extend(w.device.type for w in weights()))
        monkeypatch.setattr("tempcons.consistency.training.fit", lambda *_, **__: devices.append("fit"))
        phases.fit(module, tmp_path)
    assert set(devices[:-1]) == {"cpu"}
    assert devices[-1] == "fit"


@pytest.mark.parametrize(("has_nccl", "backend"), [(True, None), (False, "gloo")])
def test_processes_use_gloo_without_nccl(monkeypatch, has_nccl, backend):
    monkeypatch.setattr(torch.distributed, "is_nccl_available", lambda: has_nccl)
    assert SpawnedDDP([]).process_group_backend == backend
