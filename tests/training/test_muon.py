"""Muon: what a step of a kernel is, and what stays Adam's."""

import pytest
import torch
from torch import nn

from tempcons.networks.mobile_stylegan import MobileStyleGAN
from tempcons.networks.stylegan2 import Generator
from tempcons.training.muon import MOMENTUM, RMS, Muon, is_kernel, orthogonalised, parameter_groups


@pytest.mark.parametrize("shape", [(16, 90), (90, 16), (20, 20)])
def test_all_directions_come_out_about_as_strong(shape):
    u, _, v = torch.linalg.svd(torch.randn(shape), full_matrices=False)
    found = u.T @ orthogonalised(u @ torch.diag(torch.logspace(0, -1, min(shape))) @ v) @ v.T
    assert found.diagonal().min() > 0.6 and found.diagonal().max() < 1.3
    assert (found - torch.diag(found.diagonal())).abs().max() < 1e-4
    assert not orthogonalised(torch.zeros(shape)).any()


def learner(kernel_rate: float | None) -> tuple[nn.ParameterList, Muon]:
    """A kernel, a weight of styles and a bias, and their optimiser."""
    torch.manual_seed(3)
    parts = nn.ParameterList(nn.Parameter(torch.randn(shape)) for shape in ((1, 16, 4, 3, 3), (6, 5), (6,)))
    return parts, Muon(parameter_groups(parts, 1e-2, kernel_rate), lr=1e-2)


def learn(parts: nn.ParameterList, optimiser: torch.optim.Optimizer, steps: int) -> None:
    """Steps that pull every weight to 1, by a closure, as Lightning has it."""

    def closure() -> float:
        loss = torch.stack([(part - 1).square().sum() for part in parts]).sum()
        optimiser.zero_grad()
        loss.backward()
        return loss.item()

    for _ in range(steps):
        optimiser.step(closure)


@pytest.mark.parametrize("kernel_rate", [None, 1e-2])
def test_everything_but_kernels_is_adams(kernel_rate):
    ours, optimiser = learner(kernel_rate)
    theirs, _ = learner(None)
    learn(ours, optimiser, 3)
    learn(theirs, torch.optim.Adam(theirs, lr=1e-2), 3)
    assert torch.equal(ours[0], theirs[0]) == (kernel_rate is None)
    assert torch.equal(ours[1], theirs[1]) and torch.equal(ours[2], theirs[2])


def test_a_step_is_as_long_as_its_rate_and_follows_the_momentum():
    parts, optimiser = learner(kernel_rate=0.5)
    before = parts[0].detach().clone()
    learn(parts, optimiser, 1)
    assert (parts[0] - before).square().mean().sqrt().item() == pytest.approx(0.5 * RMS, rel=0.3)
    expected = (1 - MOMENTUM) * 2 * (before - 1)
    torch.testing.assert_close(optimiser.state[parts[0]]["momentum"], expected)


def kernels(generator: nn.Module) -> set[str]:
    return {name for name, parameter in generator.named_parameters() if is_kernel(parameter)}


def test_kernels_mix_channels_and_are_not_too_large():
    with torch.device("meta"):
        stylegan2, mobile = Generator(1024), MobileStyleGAN()
    assert kernels(stylegan2) == {f"convs.{i}.conv.weight" for i in range(10, 16)}  # from 256 px on
    parts = [*(f"blocks.{i}" for i in range(7)), "head"]
    assert kernels(mobile) == {f"{part}.conv{j}.weight" for part in parts for j in (1, 2)}
