"""Phase 1 starts at residuals that are solved for every frame, and alpha doesn't change the length of its steps."""

from dataclasses import replace

import numpy as np
import pytest
import torch
from tiny import SIZE, tiny_codes, tiny_edited, tiny_generator

from tempcons.consistency.additions.motion_mapper import MotionMapper
from tempcons.consistency.additions.solved_residuals import solve_residuals
from tempcons.consistency.edited_video import anchor_windows
from tempcons.networks.render import render_frames
from tempcons.networks.training.typical_codes import typical_codes

COUNT = 40


def jittering(window):
    """Return an edit whose codes jitter around a straight path, that jitter, and the frames of the path."""
    edited = tiny_edited("out")
    middle, *directions = tiny_codes(edited.generator, 3)
    path = middle + torch.linspace(-0.1, 0.1, COUNT)[:, None, None] * directions[0]
    jitter = 0.03 * torch.randn(COUNT, 1, 1) * directions[1].flip(0)
    direct = render_frames(edited.generator, path + jitter, None, torch.device("cpu"))
    target = render_frames(edited.generator, path, None, torch.device("cpu"))
    windows = anchor_windows([range(COUNT)], window, None)
    return (
        replace(edited, codes=path + jitter, frames=direct, frame_ids=np.arange(COUNT), windows=windows),
        jitter,
        target,
    )


@pytest.mark.parametrize("window", [None, 16])
def test_the_residuals_undo_the_jitter_unless_they_are_costly(window):
    edited, jitter, target = jittering(window)
    cheap = solve_residuals(edited, target, SIZE, 0.0)
    costly = solve_residuals(edited, target, SIZE, 10000.0)
    assert (cheap + jitter).norm() < 0.4 * jitter.norm()
    assert costly.norm() < 0.05 * jitter.norm()


@pytest.mark.parametrize("alpha", [0.01, 0.2])
def test_the_mapper_starts_at_the_residuals_of_every_frame(alpha):
    generator = tiny_generator()
    codes = tiny_codes(generator, 100)
    start = 0.1 * torch.randn(100, 8, 16)
    changes = alpha * MotionMapper(codes, typical_codes(generator), alpha=alpha, start=start)(codes)
    assert ((changes - start).norm(dim=(1, 2)) < 0.1 * start.norm(dim=(1, 2))).all()


def test_below_its_bound_a_step_moves_the_codes_equally_far_for_any_alpha():
    generator = tiny_generator()
    changes = []
    codes = tiny_codes(generator)
    for alpha in (0.01, 0.2):
        torch.manual_seed(0)
        mapper = MotionMapper(codes, typical_codes(generator), alpha=alpha)
        generator.synthesis(codes + alpha * mapper(codes)).square().mean().backward()
        mapper.optimiser(1.0).step()
        changes.append(alpha * mapper(codes))
    assert changes[0].any()
    torch.testing.assert_close(*changes, atol=1e-3, rtol=1e-2)
