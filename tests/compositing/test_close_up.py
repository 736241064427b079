"""Large faces are rendered at a higher resolution than they were inverted at."""

from pathlib import Path

import numpy as np
import torch
from template_face import geometry_of
from tiny import tiny_codes, tiny_generator

from tempcons.base.frames import Frames, to_frames
from tempcons.compositing.baking.close_up import SIZE, render_close_up
from tempcons.compositing.replacement.regions import region_mask
from tempcons.consistency.edited_video import Rendering
from tempcons.faces.aligned import Aligned
from tempcons.networks.mobile_stylegan import CHANNELS, MobileStyleGAN


def aligned_of(frames: Frames, side: int):
    """Return the geometry of centred faces whose crops have this side in the source."""
    points = side * np.array([[0.38, 0.45], [0.62, 0.45], [0.5, 0.6], [0.4, 0.72], [0.6, 0.72]])
    quad = np.array([[0, 0], [0, side], [side, side], [side, 0]], float) - 0.5
    ids = np.arange(len(frames))
    detected = np.ones(len(frames), bool)
    return geometry_of(
        Aligned(
            frames, ids, np.repeat(points[None], len(ids), 0), np.repeat(quad[None], len(ids), 0), detected, (), "a"
        )
    )


@torch.no_grad()
def test_a_large_face_gets_more_detail_and_keeps_its_lighting() -> None:
    torch.manual_seed(0)
    generator = MobileStyleGAN(256, dict.fromkeys(CHANNELS, 4), style_dim=8, n_mlp=1).eval()
    codes = torch.randn(1, 18, 8)
    inverted = Frames(np.full((1, 256, 256, 3), 100, np.uint8))
    rendering = Rendering(codes=codes, generator=generator, frames=inverted, folder=Path())
    fine = render_close_up(rendering, aligned_of(inverted, 600), "crop", torch.device("cpu"))(0, SIZE)
    eyes = render_close_up(rendering, aligned_of(inverted, 600), "eyes", torch.device("cpu"))(0, SIZE)
    coarse = render_close_up(rendering, aligned_of(inverted, 300), "crop", torch.device("cpu"))(0, SIZE)
    assert fine.shape == (SIZE, SIZE, 3)
    assert fine.std() > 0
    assert coarse.std() == 0
    np.testing.assert_allclose(fine.reshape(256, 2, 256, 2, 3).mean((1, 3)), 100, atol=1)
    assert abs(fine.mean() - 100) < 1
    assert generator.size == 256
    eye_band = region_mask(aligned_of(inverted, 600), 0, SIZE, "eyes")
    np.testing.assert_allclose(eyes[eye_band], fine[eye_band], atol=1e-3)  # the rest isn't rendered again
    assert (eyes[440:] == 100).all()


@torch.no_grad()
def test_other_generators_use_their_existing_frames() -> None:
    generator = tiny_generator()
    frames = Frames(to_frames(generator.synthesis(tiny_codes(generator))))
    rendering = Rendering(codes=tiny_codes(generator), generator=generator, frames=frames, folder=Path())
    np.testing.assert_array_equal(
        render_close_up(rendering, aligned_of(frames, 900), "crop", torch.device("cpu"))(1, 32), frames.take([1])[0]
    )
