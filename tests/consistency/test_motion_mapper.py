"""The default recipe's MLP, whose input is a frame's deviation from the mean code."""

import torch
from tiny import tiny_codes, tiny_generator

from tempcons.consistency.additions.motion_mapper import STEP_VALUES, MotionMapper
from tempcons.networks.training.typical_codes import typical_codes


def test_mapper_starts_at_zero_and_separates_similar_codes():
    torch.manual_seed(0)
    generator = tiny_generator()
    target = 0.02 * torch.tensor([-1.0, 1, -1, 1]).view(4, 1, 1) * torch.randn_like(tiny_codes(generator, 1))
    codes = tiny_codes(generator, 1) - target
    mapper = MotionMapper(codes, typical_codes(generator))
    assert not mapper(codes).any()
    optimiser = mapper.optimiser(0.2 * (codes[0].numel() / STEP_VALUES) ** 0.5)  # small codes move further per value
    for _ in range(60):
        optimiser.zero_grad()
        (mapper(codes) - target).square().mean().backward()
        optimiser.step()
    assert (mapper(codes) - target).square().mean() < 0.3 * target.square().mean()


def test_static_clip_has_finite_residuals():
    generator = tiny_generator()
    codes = tiny_codes(generator, 1).repeat(3, 1, 1)
    assert MotionMapper(codes, typical_codes(generator), "random")(codes).isfinite().all()
