"""Warping error, occlusion and warp against the reference implementations' recorded numbers."""

from unittest.mock import Mock

import pytest
import torch
from oracle_state import cases
from safetensors.torch import load_file

from tempcons import WarpError
from tempcons.base.frames import to_images
from tempcons.base.warp import in_bounds_mask, round_trip_error, visible_lai, visible_xu, warp
from tempcons.consistency.metrics.ewarp import SourceFlow

MAX_MASK_MISMATCH = 1e-3


@pytest.fixture(params=cases("warp_error"))
def case(request) -> dict[str, torch.Tensor]:
    return load_file(request.param.with_suffix(".safetensors"))


def frame_pairs(case: dict) -> tuple[torch.Tensor, torch.Tensor]:
    images = to_images(case["in/frames_uint8"].permute(0, 2, 3, 1).numpy())
    return images[:-1], images[1:]


def close(got: torch.Tensor, expected: torch.Tensor) -> None:
    torch.testing.assert_close(got, expected, rtol=1e-4, atol=1e-5)


def mostly_equal(got: torch.Tensor, expected: torch.Tensor) -> None:
    assert got.shape == expected.shape
    assert (got != expected).float().mean() <= MAX_MASK_MISMATCH


def test_occlusion_of_lai2018(case):
    visible = visible_lai(case["in/flow_fw"], case["in/flow_bw"])
    mostly_equal(1 - visible[:, 0], case["out/occlusion_fw"].float())


def test_warped_next_frame(case):
    _, later = frame_pairs(case)
    warped, _ = warp((later + 1) / 2, case["in/flow_fw"], padding="border")
    close(warped, case["out/warped_next"])


def test_warp_error_of_lai2018(case):
    errors = SourceFlow(case["in/flow_fw"], case["in/flow_bw"]).error(*frame_pairs(case))
    torch.testing.assert_close(errors, case["out/warp_error_per_pair"].flatten(), rtol=1e-4, atol=0)


@pytest.mark.parametrize("dtype", [torch.uint8, torch.float16, torch.bfloat16, torch.float32])
def test_the_metric_gives_the_error_of_the_whole_video(case, dtype):
    flow = Mock(pair=Mock(side_effect=zip(case["in/flow_fw"].split(1), case["in/flow_bw"].split(1), strict=True)))
    video = case["in/frames_uint8"].to(dtype)
    error = WarpError(flow, value_range=(0, 255))(video, video)
    torch.testing.assert_close(error, case["out/warp_error_video"].flatten()[0], rtol=1e-4, atol=0)


def test_round_trip_error(case):
    error = round_trip_error(case["in/flow_fw"], case["in/flow_bw"])
    close(error, case["out/veg_occlusion_err"])
    mostly_equal((error > 1).float(), case["out/veg_occlusion"].float())
    close(torch.exp(-5 * error), case["out/veg_soft_mask_exp_m5_err"])


def test_forward_backward_check(case):
    flows = case["in/flow_fw"], case["in/flow_bw"]
    within = in_bounds_mask(flows[0])
    # Ours also masks pixels that leave the image; the reference judges them by the check alone.
    mostly_equal(visible_xu(*flows), within * (1 - case["out/veg_occ_bidirection"].float()))
