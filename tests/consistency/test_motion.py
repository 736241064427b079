"""The motion step gives any generator's frames the motion of their source, after the phases have calmed them."""

import copy
from dataclasses import replace

import cv2
import numpy as np
import pytest
import torch
from composed import parsed
from tiny import tiny_codes, tiny_edited, tiny_mobile
from torch import nn

import tempcons
from tempcons.base.frames import Frames, to_frames
from tempcons.base.resample import render_warped, warp_images
from tempcons.consistency.additions.motion import GRID, MAX_SHIFT, fit_motion
from tempcons.consistency.additions.solved_residuals import calm_residuals
from tempcons.consistency.edited_video import anchor_windows
from tempcons.consistency.metrics.quality import sharpness
from tempcons.faces.opening_masks import OpeningMasks
from tempcons.networks.flow import FarnebackFlow
from tempcons.networks.weights.fitted_generator import adapt_to_format_1
from tempcons.networks.weights.stored import save_generator, saved_generator

SWAY = 2.0 * np.sin(np.arange(16))  # px
MOUTH, EYES = [0.5, 0.8, 0.08, 0.02, 0.0], [[0.38, 0.3, 0.04, 0.015, 0.03], [0.62, 0.3, 0.04, 0.015, 0.03]]


def swaying(shifts, seed=0, sigma=3.0):
    texture = cv2.GaussianBlur(np.random.default_rng(seed).random((256, 256), np.float32), (0, 0), sigma)
    texture = cv2.merge([cv2.normalize(texture, texture, 20, 235, cv2.NORM_MINMAX)] * 3)
    options = {"flags": cv2.INTER_LANCZOS4, "borderMode": cv2.BORDER_REFLECT}
    moved = [cv2.warpAffine(texture, np.array([[1, 0, x], [0, 1, 0]], float), (256, 256), **options) for x in shifts]
    return Frames(np.stack(moved).round().astype(np.uint8))


def video_of(frames, source, **fields):
    fields = {"scenes": (range(len(frames)),), "domain": "out"} | fields
    windows = anchor_windows(fields["scenes"], fields.pop("window", None), None)
    return replace(tiny_edited(), frames=frames, aligned=source, windows=windows, **fields)


def flows_px(frames, source, **fields):
    return 256 * fit_motion(frames, video_of(frames, source, **fields)).float()


def face_masks(person=None):
    return OpeningMasks(torch.tensor([[MOUTH, *EYES]] * len(SWAY)), person)


def followed(images, rows=slice(60, 200), columns=slice(60, 200)):
    steps = FarnebackFlow().pair(images[:-1], images[1:])[0][:, 0, rows, columns].mean((1, 2)).numpy()
    wanted = np.diff(SWAY[: len(images)])
    return steps @ wanted / np.square(wanted).sum()


def test_frames_of_another_appearance_follow_the_source_and_not_a_hand_before_it():
    source = swaying(SWAY).array
    source[:, :, 160:] = swaying(-SWAY, seed=2).array[:, :, 160:]
    uncovered = (torch.arange(GRID) < 37).float().expand(16, GRID, GRID)
    lagging = swaying(SWAY / 2, seed=1)
    warped = warp_images(lagging.images(), flows_px(lagging, Frames(source), masks=face_masks(uncovered)) / 256)
    assert followed(warped, columns=slice(30, 100)) == pytest.approx(1, abs=0.1)
    assert followed(warped, columns=slice(170, 220)) == pytest.approx(1, abs=0.1)


def test_a_large_lag_gives_a_small_warp_that_still_removes_the_wobble():
    wobbling = Frames(np.stack([np.roll(frame, index % 2, 0) for index, frame in enumerate(swaying(0 * SWAY).array)]))
    flows = flows_px(wobbling, swaying(2.0 * np.arange(16)))
    assert flows.norm(dim=1).max() < 1.1 * 256 * MAX_SHIFT  # the lag reaches 15 px at both ends
    assert flows[:, 1, 16:48, 16:48].mean((1, 2)).diff().abs().median() == pytest.approx(1, abs=0.2)


def test_the_warp_reads_nothing_beyond_the_border():
    sideways = flows_px(swaying(0 * SWAY), swaying(SWAY))[:, 0].abs()
    assert sideways[..., [0, -1]].max() < 0.01
    assert sideways[..., 4].mean() > 1


def test_no_motion_is_fitted_across_a_cut():
    scenes = range(2), range(2, 4), range(4, 5)
    assert flows_px(swaying([0] * 5), swaying([0, 0, 3, 3, 9]), scenes=scenes).abs().max() < 0.05


def test_an_in_domain_edit_follows_the_lips_but_does_not_bend_around_the_eyes():
    still = swaying(0 * SWAY)
    source = swaying(0 * SWAY).array.copy()
    moving = swaying(SWAY).array
    for part in np.s_[:, 68:86, 84:110], np.s_[:, 68:86, 146:172], np.s_[:, 194:216, 104:152]:
        source[part] = moving[part]
    style = flows_px(still, Frames(source), masks=face_masks(), domain="out").abs()
    glasses = flows_px(still, Frames(source), masks=face_masks(), domain="in").abs()
    around_eyes, lips = np.s_[..., 14:25, 18:46], np.s_[..., 50:53, 29:35]
    assert style[around_eyes].max() > 1
    assert glasses[around_eyes].max() < 0.2
    assert glasses[lips].max() > 1


def test_a_shift_by_half_a_pixel_keeps_the_sharpness():
    images = swaying([0], sigma=1.0).images()
    half = warp_images(images, torch.full((1, 2, 4, 4), 0.5 / 256))
    whole = warp_images(images, torch.full((1, 2, 4, 4), 1.0 / 256))
    torch.testing.assert_close(whole[..., :-1, :-1], images[..., 1:, 1:], atol=1e-3, rtol=0)
    assert (sharpness(half) / sharpness(images)).item() == pytest.approx(1, abs=0.05)


def test_a_window_has_the_pixels_of_the_warped_image():
    images = swaying([0]).images()
    flows = 0.02 * torch.randn(1, 2, 4, 4)
    window = (slice(90, 140), slice(0, 50))
    part = render_warped(lambda *inner: images[(..., *inner)], flows, window, (256, 256))
    torch.testing.assert_close(part, warp_images(images, flows)[(..., *window)], atol=1e-3, rtol=0)


def test_the_generator_of_an_earlier_result_still_warps_its_images(tmp_path):
    generator = tiny_mobile()
    adapt_to_format_1(generator, {"motion": 0.02 * torch.randn(3, 2, 4, 4)})
    codes = tiny_codes(generator)
    window = (slice(12, 20), slice(0, 9))
    images = generator.synthesis(codes)
    assert not torch.allclose(images, tiny_mobile().synthesis(codes), atol=0.01)
    torch.testing.assert_close(generator.render_window(codes, *window), images[(..., *window)], atol=1e-4, rtol=0)
    assert generator.synthesis(codes, "none").equal(tiny_mobile().synthesis(codes, "none"))
    base = copy.deepcopy(generator)
    save_generator(tmp_path / "generator.safetensors", generator, base)
    assert saved_generator(tmp_path / "generator.safetensors", base).synthesis(codes).equal(images)


@pytest.mark.parametrize("has_masks", [True, False])
@pytest.mark.parametrize("window", [None, 10])
def test_calm_codes_lose_the_flicker_and_keep_a_blink(has_masks, window):
    """A code has two values: the brightness of the lower half, and how far the eyes are closed."""
    codes = torch.stack([torch.tensor([1.0, -1.0]).repeat(8), (torch.arange(16) == 7).float()], 1)[:, None]
    source = (swaying(0 * SWAY).array // 2 + 60).astype(np.float32)
    source[:, 70:84, 88:168] -= 60 * codes[:, 0, 1, None, None, None].numpy()
    edit = source.copy()
    edit[:, 110:180] += 10 * codes[:, 0, 0, None, None, None].numpy()
    videos = (Frames(frames.astype(np.uint8)) for frames in (edit, source))
    video = video_of(*videos, codes=codes, masks=face_masks() if has_masks else None, window=window)
    brightness, closed = (codes + calm_residuals(video))[:, 0].T
    assert brightness.diff().abs().mean() < 0.2
    assert closed[7] > 0.9
    assert closed[[6, 8]].abs().max() < 0.1


class Shifting(nn.Module):
    """Renders a texture of 96 x 144 px that moves to the right by a code's first value, in px."""

    def __init__(self) -> None:
        super().__init__()
        self.texture = nn.Parameter(swaying([0], seed=1).images()[..., :96, :144])

    def forward(self, codes):
        shift = torch.eye(2, 3) - codes[:, :, :1] * torch.tensor([[0, 0, 2 / 144], [0, 0, 0]])
        grid = nn.functional.affine_grid(shift, [len(codes), 3, 96, 144], align_corners=False)
        return nn.functional.grid_sample(self.texture.expand(len(codes), -1, -1, -1), grid, "bicubic", "border", False)


QUICK = "phase1.steps=1", "phase2.steps=1", "flow=dis", "domain=out"
LAGGING = torch.tensor(SWAY[:8] / 2).float()[:, None, None].repeat(1, 1, 2)


@pytest.mark.slow
def test_a_users_module_gets_the_moved_video_and_loads_it_again(tmp_path):
    result = tempcons.make_consistent(Shifting(), LAGGING, *QUICK, source=swaying(SWAY[:8]).images()[..., :96, :144])
    assert result.generator(result.codes).clamp(-1, 1).equal(result.frames)
    for rows in slice(15, 40), slice(60, 85):  # the phases pad the lower side
        assert followed(result.frames, rows, slice(30, 110)) < 0.55
        assert followed(result.moved_frames, rows, slice(30, 110)) > 0.75
    assert result.metrics["e_warp_lai2018"] == result.metrics["moved/e_warp_lai2018"]
    assert result.metrics["e_warp_lai2018"] < 0.5 * result.metrics["phase2/e_warp_lai2018"]
    measured = result._origin.last.frames.take(slice(None))[:, :96, :144]
    assert np.abs(to_frames(result.moved_frames).astype(int) - measured).mean() < 1
    loaded = tempcons.load(result.save(tmp_path / "result"), Shifting())
    assert loaded.moved_frames.equal(result.moved_frames)
    assert (tmp_path / "result" / "moved.mp4").is_file()


@pytest.mark.parametrize(("settings", "has_source"), [(["residual_motion=false"], True), ([], False)])
def test_without_the_step_the_moved_frames_are_the_frames(settings, has_source):
    source = swaying(SWAY[:3]).images()[..., :96, :144] if has_source else None
    result = tempcons.make_consistent(Shifting(), LAGGING[:3], *QUICK, *settings, source=source)
    assert result.moved_frames is result.frames
    assert result.flows is None
    assert "moved/e_warp" not in result.metrics


def test_only_a_video_that_can_be_moved_is_calmed_and_a_setting_of_the_unused_target_is_named(caplog):
    source = swaying(SWAY[:3]).images()[..., :96, :144]
    phases = tempcons.prepare_phases(Shifting(), LAGGING[:3], *QUICK, "target_anchor=3", source=source)
    assert phases.plan.recipe.mapper_init == "calm"
    assert phases.start.solved_target is None
    assert "target_anchor has no effect" in caplog.text
    assert phases.start.phase2_target(phases.video.codes).digest == phases.video.frames.digest
    for fields in {"has_gaps": True}, {"aligned": None}:
        other = replace(phases, video=replace(phases.video, **fields))
        assert other.plan.recipe.mapper_init == "solved"
        assert not other.plan.recipe.residual_motion
        assert other.start.solved_target is not None


@pytest.mark.parametrize(
    ("settings", "moves"),
    [
        ("", True),
        ("residual_motion=false", False),
        ("recipe=paper", False),
        ("recipe=paper_literal", False),
        ("recipe=released_code", False),
        ("recipe=paper residual_motion=true", True),
        ("edit=nada_sketch", False),
        ("edit=nada_sketch residual_motion=true", True),
        ("edit=nada_sketch inversion.detail=false", True),
        ("edit=nada_sketch inversion=pti", True),
    ],
)
def test_the_papers_recipes_and_detailed_styles_get_the_step_only_on_request(settings, moves):
    assert parsed("phase=both", *settings.split()).expected_plan.recipe.residual_motion is moves
