"""A warp in the generator gives its frames the source's motion."""

import copy
from dataclasses import replace
from types import SimpleNamespace

import cv2
import numpy as np
import pytest
import torch
from tiny import CHANNELS, SIZE, STYLE_DIM, tiny_codes, tiny_edited, tiny_generator, tiny_mobile

from tempcons.base.cache import Cache
from tempcons.base.frames import Frames, to_frames, to_images
from tempcons.consistency.metrics.quality import sharpness
from tempcons.editing.residual_motion import GRID, SourceMotion, fit_motion, free_entries
from tempcons.networks.flow import FarnebackFlow
from tempcons.networks.mobile_stylegan import MobileStyleGAN
from tempcons.networks.render import render_frames
from tempcons.networks.residual_motion import warp_images
from tempcons.networks.weights.stored import save_generator, saved_generator

SWAY = 2.0 * np.sin(np.arange(16))  # px


EVERYWHERE = np.ones((16, GRID, GRID), np.float32)


def swaying(shifts, seed=0, sigma=3.0):
    texture = cv2.GaussianBlur(np.random.default_rng(seed).random((256, 256), np.float32), (0, 0), sigma)
    texture = cv2.merge([cv2.normalize(texture, texture, 20, 235, cv2.NORM_MINMAX)] * 3)
    options = {"flags": cv2.INTER_LANCZOS4, "borderMode": cv2.BORDER_REFLECT}
    moved = [cv2.warpAffine(texture, np.array([[1, 0, x], [0, 1, 0]], float), (256, 256), **options) for x in shifts]
    return Frames(np.stack(moved).round().astype(np.uint8))


def followed(images, columns=slice(60, 200)):
    steps = FarnebackFlow().pair(images[:-1], images[1:])[0][:, 0, 60:200, columns].mean((1, 2)).numpy()
    return steps @ np.diff(SWAY) / np.square(np.diff(SWAY)).sum()


def test_frames_of_another_appearance_follow_the_source_where_the_mask_is():
    left_half = EVERYWHERE * (np.arange(GRID) < GRID / 2)
    lagging = swaying(SWAY / 2, seed=1)
    fields, weights, _ = fit_motion(lagging, swaying(SWAY), [range(16)], left_half, 8)
    warped = warp_images(lagging.images(), fields, weights)
    assert followed(warped, slice(30, 100)) == pytest.approx(1, abs=0.1)
    assert followed(warped, slice(160, 220)) == pytest.approx(0.5, abs=0.05)


def test_scarce_fields_go_to_the_wobble_and_not_to_the_sources_larger_motion():
    source = swaying(1.5 * np.arange(16))
    wobbling = Frames(np.stack([np.roll(frame, index % 2, axis=0) for index, frame in enumerate(source.array)]))
    fields, weights, _ = fit_motion(wobbling, source, [range(16)], EVERYWHERE, 1)
    warped = warp_images(wobbling.images(), fields, weights)
    assert FarnebackFlow().pair(warped[:-1], warped[1:])[0][:, 1, 60:200, 60:200].abs().mean() < 0.2


def test_a_large_lag_gives_a_small_warp_that_still_removes_the_wobble():
    wobbling = Frames(np.stack([np.roll(frame, index % 2, 0) for index, frame in enumerate(swaying(0 * SWAY).array)]))
    fields, weights, _ = fit_motion(wobbling, swaying(2.0 * np.arange(16)), [range(16)], EVERYWHERE, 8)
    flows = 256 * torch.tensordot(weights, fields, dims=1)
    assert flows.square().sum(1).mean((1, 2)).sqrt().max() < 2.8  # px; the lag reaches 15 px at both ends
    assert flows[:, 1, 16:48, 16:48].mean((1, 2)).diff().abs().median() == pytest.approx(1, abs=0.2)


def test_the_warp_reads_nothing_beyond_the_border():
    fields, weights, _ = fit_motion(swaying(0 * SWAY), swaying(SWAY), [range(16)], EVERYWHERE, 8)
    sideways = 256 * torch.tensordot(weights, fields, dims=1)[:, 0].abs()
    assert sideways[..., [0, -1]].max() < 0.01 and sideways[..., 4].mean() > 1


def test_no_motion_is_fitted_across_a_cut():
    still, jumping = swaying([0] * 5), swaying([0, 0, 3, 3, 9])
    fields, weights, _ = fit_motion(still, jumping, [range(2), range(2, 4), range(4, 5)], EVERYWHERE, 8)
    torch.testing.assert_close(warp_images(still.images(), fields, weights), still.images(), atol=0.01, rtol=0)


def test_a_shift_by_half_a_pixel_keeps_the_sharpness():
    images, field = swaying([0], sigma=1.0).images(), torch.full((1, 2, 4, 4), 1 / 256)
    half, whole = (warp_images(images, field, torch.tensor([[shift]])) for shift in (0.5, 1.0))
    torch.testing.assert_close(whole[..., :-1, :-1], images[..., 1:, 1:], atol=1e-3, rtol=0)
    assert (sharpness(half) / sharpness(images)).item() == pytest.approx(1, abs=0.05)


@pytest.fixture
def moving():
    generator = tiny_mobile()
    generator.motion = 0.02 * torch.randn(3, 2, 4, 4)
    return generator


def test_a_window_has_the_warped_pixels_and_sampled_codes_have_no_warp(moving):
    codes, window = tiny_codes(moving), (slice(12, 20), slice(0, 9))
    images = moving.synthesis(codes)
    assert not torch.allclose(images, tiny_mobile().synthesis(codes), atol=0.01)
    torch.testing.assert_close(moving.render_window(codes, *window), images[(..., *window)], atol=1e-4, rtol=0)
    assert moving.synthesis(codes, "none").equal(tiny_mobile().synthesis(codes, "none"))


@pytest.mark.parametrize("base_moves", [False, True])
def test_the_warp_is_stored_with_the_generator(tmp_path, moving, base_moves):
    base = copy.deepcopy(moving) if base_moves else tiny_mobile()
    save_generator(tmp_path / "generator.safetensors", moving, base)
    codes = tiny_codes(moving)
    assert saved_generator(tmp_path / "generator.safetensors", base).synthesis(codes).equal(moving.synthesis(codes))


def test_codes_and_generator_render_the_warped_frames_also_after_a_second_fit(tmp_path):
    generator = MobileStyleGAN(SIZE, CHANNELS, STYLE_DIM, n_mlp=2, n_latent=9).requires_grad_(False)  # one row is spare
    edited = replace(tiny_edited("out"), codes=tiny_codes(generator))
    generator.convolutions()[-1].noise["weight"].fill_(100.0)  # a texture
    generator.output.weight.mul_(0.5 / generator.synthesis(edited.codes[:1]).abs().max())  # the frames are clamped
    frames = render_frames(generator, edited.codes[:1].expand_as(edited.codes), None, torch.device("cpu"))
    still = replace(edited, generator=generator, codes=edited.codes[:1].repeat(5, 1, 1), frames=frames)
    source = Frames(np.stack([cv2.resize(frame, (SIZE, SIZE)) for frame in swaying(3 * SWAY[:5], sigma=10).array]))
    motion = SourceMotion(SimpleNamespace(frames=source, scenes=[range(5)]), EVERYWHERE[:5], 4, Cache(tmp_path))
    direct = motion.for_direct_edit(still)
    assert not np.array_equal(direct.frames.array, frames.array)
    for result, fields in (direct, 4), (motion.for_phase(direct), 8):
        assert free_entries(result.generator) == free_entries(generator) - fields
        rendered = to_images(to_frames(result.generator.synthesis(result.codes)))
        assert (rendered - result.frames.images()).abs().mean() < 0.3 * (rendered - frames.images()).abs().mean()


def test_a_generator_that_reads_all_rows_has_no_room():
    assert free_entries(tiny_generator()) == 0
