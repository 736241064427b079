"""The controls lower the warping error in trivial ways, and leave static content unchanged."""

from dataclasses import replace

import numpy as np
import pytest
import torch
from small_family import small_context
from tiny import FRAMES, tiny_edited, tiny_recipe
from torch import Tensor

from tempcons import compose
from tempcons.base.frames import Frames, to_frames
from tempcons.consistency.driver import Phases
from tempcons.errors import ConfigError
from tempcons.networks.flow import DISFlow
from tempcons.run.baselines.controls import controls, flow_warped_mean, smooth_codes


class PairFlow:
    """Everything moves by one pixel from frame to frame; the corner pixel encodes the frame index."""

    name = "pairs"

    def pair(self, a: Tensor, b: Tensor) -> tuple[Tensor, Tensor]:
        flow = torch.zeros(1, 2, *a.shape[-2:])
        flow[:, 0] = 1 if a.flatten()[0] < b.flatten()[0] else -1
        return flow, -flow

    def __call__(self, a: Tensor, b: Tensor) -> Tensor:
        return self.pair(a, b)[0]


def test_smoothing_is_a_gaussian_over_time_only():
    codes = torch.zeros(21, 2, 3)
    codes[10, 1, 2] = 1
    smooth = smooth_codes(codes)
    expected = torch.exp(-0.5 * (torch.arange(-8.0, 9.0) / 2) ** 2)
    torch.testing.assert_close(smooth[2:19, 1, 2], expected / expected.sum(), rtol=1e-4, atol=1e-6)
    assert smooth[:, 0].abs().max() == 0
    torch.testing.assert_close(smooth_codes(torch.ones(6, 2, 3)), torch.ones(6, 2, 3))


def test_mean_by_hand():
    # A gray ramp with the frame index in the corner; the ramp moves one pixel right per frame and brightens by 3.
    values = np.zeros((3, 4, 16), np.uint8)
    for t in range(3):
        values[t] = 10 * np.arange(16)[None] - 10 * t + 60 + 3 * t
        values[t, 0, 0] = 10 * t
    frames = Frames(np.repeat(values[..., None], 3, axis=-1))
    means = flow_warped_mean(frames, slice(0, 3), PairFlow())
    got = np.concatenate([to_frames(image) for image in means])[..., 0]
    middle = slice(2, 14)
    assert np.array_equal(got[1, 2:, middle], values[1, 2:, middle]), "3 below and 3 above cancel"
    assert np.abs(got[0, 2:, middle].astype(int) - values[0, 2:, middle] - 1.5).max() <= 0.5
    # The last column of frame 1 leaves frame 2, so only frame 0 is averaged in: 3/2 darker.
    assert np.abs(got[1, 2:, 15].astype(int) - values[1, 2:, 15] + 1.5).max() <= 0.5


def test_mean_reduces_noise():
    clean = torch.nn.functional.interpolate(torch.rand(1, 3, 6, 6) - 0.5, size=48, mode="bicubic")
    frames = Frames(to_frames(clean + 0.02 * torch.randn(4, 3, 48, 48)))
    mean = torch.cat(list(flow_warped_mean(frames, slice(0, 4), DISFlow())))
    assert (mean - clean).square().mean() < 0.6 * (frames.images() - clean).square().mean()


def test_scenes_are_processed_separately(tmp_path):
    one = tiny_edited()
    two = replace(one, scenes=(range(2), range(2, FRAMES)), folder=tmp_path / "two")
    together = controls(one, None, small_context(tmp_path))
    apart = controls(two, None, small_context(tmp_path))
    for name in ("smoothed_codes", "flow_warped_mean"):
        assert len(apart[name]) == FRAMES
        assert not np.array_equal(apart[name].array[1], together[name].array[1])
        assert np.array_equal(apart[name].array[4], together[name].array[4]) == (name == "flow_warped_mean")


def test_the_controls_get_the_warp_that_the_result_gets(tmp_path):
    edited = tiny_edited()
    context = small_context(tmp_path)
    recipe = tiny_recipe(residual_motion=True)
    plain = controls(edited, replace(recipe, residual_motion=False), context)
    warped = controls(edited, recipe, context)
    assert warped.keys() == plain.keys() == {"smoothed_codes", "flow_warped_mean", "frozen", "damped"}
    for name, frames in warped.items():
        before = plain[name]
        assert frames.digest == Phases.of(edited, recipe, context).moved(before)[0].digest != before.digest


def test_each_scene_is_frozen_at_one_frame_and_damped_half_way_towards_it(tmp_path):
    edited = replace(tiny_edited(), scenes=(range(2), range(2, FRAMES)))
    videos = controls(edited, None, small_context(tmp_path))
    stills = [1, 1, 2, 2, 2]
    assert np.array_equal(videos["frozen"].array, edited.frames.array[stills])
    expected = to_frames(edited.generator(edited.codes.lerp(edited.codes[stills], 0.5)).detach())
    np.testing.assert_allclose(videos["damped"].array.astype(int), expected, atol=1)


def test_only_the_frozen_control_is_measured_although_nothing_moves(tmp_path):
    edited = tiny_edited()
    context = small_context(tmp_path)
    frozen = controls(edited, None, context)["frozen"]
    measurements = Phases.of(edited, tiny_recipe(), context).measurements
    table = measurements.table({"frozen": frozen, "theirs": frozen}, controls=["frozen"])
    assert table["frozen"].summary["e_warp"] == pytest.approx(0, abs=1e-6)
    assert table["theirs"].summary["e_warp"] is None


def test_a_baseline_may_be_called_damped_unless_the_controls_are_measured(tmp_path):
    baseline = f"+baselines.damped={tmp_path}"
    assert list(compose(baseline).baselines) == ["damped"]
    with pytest.raises(ConfigError, match="damped"):
        compose(baseline, "metrics.controls=true")
