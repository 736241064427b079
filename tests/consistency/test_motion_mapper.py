"""The default recipe's MLP, which reads how a frame differs from the others."""

import torch
from tiny import tiny_codes, tiny_generator

from tempcons.consistency.motion_mapper import MotionMapper
from tempcons.training.typical_codes import typical_codes


def test_it_starts_at_the_direct_edit_and_tells_nearly_equal_codes_apart():
    torch.manual_seed(0)
    generator = tiny_generator()
    wanted = 0.02 * torch.tensor([-1.0, 1, -1, 1]).view(4, 1, 1) * torch.randn_like(tiny_codes(generator, 1))
    codes = tiny_codes(generator, 1) - wanted
    mapper = MotionMapper(codes, typical_codes(generator))
    assert not mapper(codes).any()
    optimiser = mapper.optimiser(0.2)
    for _ in range(60):
        optimiser.zero_grad()
        (mapper(codes) - wanted).square().mean().backward()
        optimiser.step()
    assert (mapper(codes) - wanted).square().mean() < 0.3 * wanted.square().mean()


def test_a_clip_in_which_nothing_moves_has_finite_residuals():
    generator = tiny_generator()
    codes = tiny_codes(generator, 1).repeat(3, 1, 1)
    assert MotionMapper(codes, typical_codes(generator), "random")(codes).isfinite().all()
