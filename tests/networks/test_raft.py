"""RAFT: torchvision's flow and gradients, images of any size, and the network that comes with the package."""

from concurrent.futures import ThreadPoolExecutor
from threading import Barrier

import pytest
import torch
from tiny import gradient
from torchvision.models.optical_flow import raft_large, raft_small

from tempcons.api import compose
from tempcons.base.warp import pixel_grid, warp
from tempcons.networks.family import load_flow
from tempcons.networks.raft import RaftFlow, SmallImageRaftFlow, lucas_kanade_step, refine_flow


def texture(size: int, seed: int = 0) -> torch.Tensor:
    """(1, 3, S, S) smooth noise."""
    noise = torch.randn(1, 3, size // 4, size // 4, generator=torch.Generator().manual_seed(seed))
    return torch.nn.functional.interpolate(noise / 3, size=size, mode="bicubic").clamp(-1, 1)


def moved_pair(size: int, shift: float) -> tuple[torch.Tensor, torch.Tensor, torch.Tensor]:
    """Images a and b and the flow F_{a->b}: a turn, a zoom and a shift in px."""
    turn = torch.tensor([[0.03, -0.02], [0.02, 0.01]])
    flow = torch.einsum("ij,bjhw->bihw", turn, pixel_grid(size, size, torch.zeros(1)) - size / 2) + shift
    b = texture(size)
    return warp(b, flow, "border")[0], b, flow


def error(flow: torch.Tensor, truth: torch.Tensor) -> float:
    """Mean end-point error in px, 8 px away from the border."""
    return torch.linalg.vector_norm(flow - truth, dim=1)[..., 8:-8, 8:-8].mean().item()


@pytest.mark.parametrize("build", [raft_small, raft_large])
def test_flow_and_gradients_are_torchvisions(build):
    network = RaftFlow(build(weights=None), updates=2)
    a, b = (x.clone().requires_grad_() for x in moved_pair(128, 3.0)[:2])
    upstream = torch.randn(2, 1, 2, 128, 128)
    result = []
    for flows in (
        network.pair(a, b),
        [network.model(*pair, num_flow_updates=2)[-1] for pair in ((a, b), (b, a))],
    ):
        result.append([*flows, *torch.autograd.grad((torch.stack(list(flows)) * upstream).sum(), (a, b))])
    for ours, theirs in zip(*result, strict=True):
        assert (ours - theirs).norm() < 1e-3 * theirs.norm()


@pytest.mark.parametrize("kind", [RaftFlow, SmallImageRaftFlow])
@pytest.mark.parametrize("size", [(70, 60), (131, 129)])
def test_takes_images_of_any_size(kind, size):
    network = kind(raft_small(weights=None), updates=1)
    with torch.no_grad():
        forward, backward = network.pair(*torch.rand(2, 2, 3, *size))
    assert forward.shape == backward.shape == (2, 2, *size)
    assert network.name == "raft-1"


@pytest.mark.parametrize("size", [128, 137])
def test_cells_of_the_small_image_network_are_at_every_eighth_pixel(size):
    """Linear flow, sampled where the cells look, comes back exactly."""
    network = SmallImageRaftFlow(raft_small(weights=None))
    truth = moved_pair(size, 1.5)[2]
    cells = network._prepare(torch.zeros(1, 3, size, size)).shape[-1] // 8
    position = 8 * pixel_grid(cells, cells, truth)
    turn = torch.tensor([[0.03, -0.02], [0.02, 0.01]])
    at_cells = torch.einsum("ij,bjhw->bihw", turn, position - size / 2) + 1.5
    result = network._to_pixels(at_cells / 8, torch.empty(0), size, size)
    torch.testing.assert_close(result, truth, atol=1e-4, rtol=1e-4)


@pytest.fixture(scope="module")
def packaged() -> RaftFlow:
    network, [record] = load_flow(compose("family.flow.updates=6").family.flow)
    assert "Apache-2.0" in record["licence"]
    assert isinstance(network, RaftFlow)
    return network


def test_the_packages_network_finds_motion_both_ways(packaged):
    a, b, flow = moved_pair(128, 4.0)
    with torch.no_grad():
        forward, backward = packaged.pair(a, b)
        assert error(forward, flow) < 0.03 * error(flow, torch.zeros(1))
        assert error(backward, -warp(flow, backward)[0]) < 0.05 * error(flow, torch.zeros(1))
        assert packaged.pair(a, a)[0].abs().mean() < 0.1


def test_the_packages_network_finds_motion_in_a_patch(packaged):
    a, b, flow = (values[..., 32:96, 32:96] for values in moved_pair(128, 4.0))
    assert error(packaged.pair(a, b)[0], flow) < 0.05 * error(flow, torch.zeros(1))


def test_gradients_reach_the_images_and_not_the_weights(packaged):
    a, b, _ = moved_pair(128, 1.0)
    a.requires_grad_()
    forward, backward = packaged.pair(a, b)
    (forward + backward).square().mean().backward()
    assert gradient(a).isfinite().all()
    assert gradient(a).abs().sum() > 0
    assert not any(p.requires_grad for p in packaged.parameters())


def test_refinement_shrinks_an_error_of_half_a_pixel_to_a_tenth():
    a, b, flow = moved_pair(48, 0.7)
    wrong = flow + torch.tensor([0.4, -0.3]).view(1, 2, 1, 1)
    assert error(refine_flow(wrong, a, b), flow) < 0.05
    assert error(refine_flow(wrong, a, b + 0.1), flow) < 0.08  # a brighter frame has not moved
    assert error(refine_flow(flow, a, b), flow) < 0.02


def test_refinement_leaves_flow_where_the_image_is_flat():
    flat = torch.full((1, 3, 48, 48), 0.3)
    flow = torch.full((1, 2, 48, 48), 1.5)
    torch.testing.assert_close(refine_flow(flow, flat, flat), flow)


def test_a_step_solves_the_normal_equations():
    x, y = pixel_grid(48, 48, torch.zeros(1)).split(1, 1)
    slope = torch.stack([torch.sin(x / 3), torch.cos(y / 2)], 2)
    step = torch.tensor([0.2, -0.1]).view(1, 2, 1, 1).expand(1, 2, 48, 48)
    result = lucas_kanade_step(-(slope * step[:, None]).sum(2), slope, 6.0)
    assert error(result, step) < 2e-3


def test_one_network_serves_two_threads_at_once():
    network = RaftFlow(raft_small(), updates=1)
    together = Barrier(2, timeout=60)
    pairs = torch.rand(2, 2, 1, 3, 128, 128) * 2 - 1
    alone = [network.pair(*pair) for pair in pairs]

    def wait(*_):
        together.wait()

    network.model.context_encoder.register_forward_hook(wait)  # between building the correlations and reading them
    with ThreadPoolExecutor(2) as threads:
        torch.testing.assert_close(list(threads.map(lambda pair: network.pair(*pair), pairs)), alone, atol=1e-4, rtol=0)
