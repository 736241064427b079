"""Muon: the update of a kernel, and which parameters are left to Adam."""

import pytest
import torch
from torch import nn

from tempcons.networks.mobile_stylegan import MobileStyleGAN
from tempcons.networks.stylegan2 import Generator
from tempcons.networks.training.muon import MOMENTUM, RMS, Muon, is_kernel, orthogonalise, parameter_groups


@pytest.mark.parametrize("shape", [(16, 90), (90, 16), (20, 20)])
def test_singular_values_are_close_to_1(shape):
    u, _, v = torch.linalg.svd(torch.randn(shape), full_matrices=False)
    spectrum = u.T @ orthogonalise(u @ torch.diag(torch.logspace(0, -1, min(shape))) @ v) @ v.T
    assert spectrum.diagonal().min() > 0.6
    assert spectrum.diagonal().max() < 1.3
    assert (spectrum - torch.diag(spectrum.diagonal())).abs().max() < 1e-4
    assert not orthogonalise(torch.zeros(shape)).any()


def make_optimiser(kernel_lr: float | None) -> tuple[nn.ParameterList, Muon]:
    """Return a kernel, a style weight and a bias, and their optimiser."""
    torch.manual_seed(3)
    params = nn.ParameterList(nn.Parameter(torch.randn(shape)) for shape in ((1, 16, 4, 3, 3), (6, 5), (6,)))
    return params, Muon(parameter_groups(params, 1e-2, kernel_lr), lr=1e-2)


def run_steps(params: nn.ParameterList, optimiser: torch.optim.Optimizer, steps: int) -> None:
    """Optimise all weights towards 1, using a closure as Lightning does."""

    def closure() -> float:
        loss = torch.stack([(part - 1).square().sum() for part in params]).sum()
        optimiser.zero_grad()
        loss.backward()
        return loss.item()

    for _ in range(steps):
        optimiser.step(closure)


@pytest.mark.parametrize("kernel_lr", [None, 1e-2])
def test_parameters_other_than_kernels_use_adam(kernel_lr):
    ours, optimiser = make_optimiser(kernel_lr)
    theirs, _ = make_optimiser(None)
    run_steps(ours, optimiser, 3)
    run_steps(theirs, torch.optim.Adam(theirs, lr=1e-2), 3)
    assert torch.equal(ours[0], theirs[0]) == (kernel_lr is None)
    assert torch.equal(ours[1], theirs[1])
    assert torch.equal(ours[2], theirs[2])


def test_step_size_and_momentum_buffer():
    params, optimiser = make_optimiser(kernel_lr=0.5)
    before = params[0].detach().clone()
    run_steps(params, optimiser, 1)
    assert (params[0] - before).square().mean().sqrt().item() == pytest.approx(0.5 * RMS, rel=0.3)
    expected = (1 - MOMENTUM) * 2 * (before - 1)
    torch.testing.assert_close(optimiser.state[params[0]]["momentum"], expected)


def kernels(generator: nn.Module) -> set[str]:
    return {name for name, parameter in generator.named_parameters() if is_kernel(parameter)}


def test_kernels_mix_channels_and_are_not_too_large():
    with torch.device("meta"):
        stylegan2 = Generator(1024)
        mobile = MobileStyleGAN()
    assert kernels(stylegan2) == {f"convs.{i}.conv.weight" for i in range(10, 16)}  # from 256 px on
    parts = [*(f"blocks.{i}" for i in range(7)), "head"]
    assert kernels(mobile) == {f"{part}.conv{j}.weight" for part in parts for j in (1, 2)}
