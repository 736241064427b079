"""Warping error, occlusion and warp against the reference implementations' recorded numbers."""

import pytest
import torch
from oracle_state import cases
from safetensors.torch import load_file

from tempcons.base.frames import to_images
from tempcons.base.warp import in_bounds_mask, round_trip_error, visible_lai, visible_xu, warp
from tempcons.consistency.metrics.ewarp import NanMean, e_warp_lai2018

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
    pair = *frame_pairs(case), case["in/flow_fw"], case["in/flow_bw"]
    close(e_warp_lai2018(*pair), case["out/warp_error_per_pair"].flatten())
    metric = NanMean(e_warp_lai2018)
    for index in range(len(pair[0])):
        metric.update(*(tensor[index : index + 1] for tensor in pair))
    close(metric.compute(), case["out/warp_error_video"].flatten()[0])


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
