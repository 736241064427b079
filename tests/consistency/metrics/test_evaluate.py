"""The metrics reveal blurred, frozen, noisy and black videos."""

import json
from dataclasses import asdict, replace

import numpy as np
import pytest
import torch
from torchvision.transforms.functional import gaussian_blur

from tempcons.base.frames import Frames, to_frames
from tempcons.consistency.metrics.evaluate import Evaluator, VideoMetrics
from tempcons.consistency.metrics.quality import coarse_detail, sharpness
from tempcons.errors import InputError
from tempcons.networks.flow import DISFlow, FarnebackFlow

FRAMES, SIZE, ANCHOR = 11, 32, 5
SECOND = FarnebackFlow().name


def difference(x: torch.Tensor, y: torch.Tensor) -> torch.Tensor:
    return (x - y).square().mean((1, 2, 3))


@pytest.fixture(scope="module")
def videos() -> dict[str, Frames]:
    generator = torch.Generator().manual_seed(0)
    coarse = torch.rand(1, 3, 12, 16, generator=generator) * 1.8 - 0.9
    wide = torch.nn.functional.interpolate(coarse, size=(48, 64), mode="bicubic")
    moving = torch.cat([wide[..., 8 : 8 + SIZE, t : t + SIZE] for t in range(FRAMES)])
    direct = moving + 0.06 * torch.randn(FRAMES, 3, SIZE, SIZE, generator=generator)
    images = {"clean": moving, "direct": direct, "blurred": gaussian_blur(direct, [7, 7], [1.0])}
    return {name: Frames(to_frames(video)) for name, video in images.items()}


@pytest.fixture(scope="module")
def evaluator(videos) -> Evaluator:
    return Evaluator(videos["direct"], [DISFlow(), FarnebackFlow()], difference, ANCHOR)


@pytest.fixture(scope="module")
def measured(videos, evaluator) -> dict[str, VideoMetrics]:
    absolute = {name: evaluator.measure(frames) for name, frames in videos.items()}
    return {name: metrics.relative_to(absolute["direct"]) for name, metrics in absolute.items()}


def test_direct_edit_is_the_reference(measured):
    summary = measured["direct"].summary
    assert summary["distance"] == 0
    assert summary["motion"] == summary["sharpness"] == 1
    assert summary["e_warp"] > 0
    assert summary["e_long"] > 0
    assert 0.7 < summary["motion_px"] < 1.3


def test_noise_and_blur_are_detected(measured):
    clean = measured["clean"].summary
    direct = measured["direct"].summary
    blurred = measured["blurred"].summary
    for name in ("e_warp", "e_long"):
        assert clean[name] < 0.5 * direct[name], name
    assert clean["second_flow"][SECOND]["e_warp"] < 0.5 * direct["second_flow"][SECOND]["e_warp"]
    assert blurred["e_warp"] < direct["e_warp"]
    assert blurred["sharpness"] < 0.3
    assert blurred["distance"] > 0


def test_summary_is_the_mean_of_the_rows(measured):
    metrics = measured["direct"]
    errors = [row["e_warp"] for row in metrics.per_frame[:-1]]
    assert np.mean(errors) == pytest.approx(metrics.summary["e_warp"])
    assert [row["frame"] for row in metrics.per_frame if "e_long" in row] == [1, 9]
    json.dumps(asdict(metrics), allow_nan=False)


def test_noise_is_detected_along_the_flow_of_the_input(videos, evaluator):
    evaluator = replace(evaluator, source=videos["clean"])
    clean = evaluator.measure(videos["clean"]).summary["e_warp_lai2018"]
    direct = evaluator.measure(videos["direct"]).summary["e_warp_lai2018"]
    assert 0 < clean < 0.5 * direct


@pytest.mark.parametrize("defect", ["black", "frozen", "one black frame"])
def test_degenerate_videos_get_no_metrics(videos, evaluator, measured, defect):
    array = videos["direct"].array.copy()
    if defect == "frozen":
        array[:] = array[0]
    else:
        array[slice(None) if defect == "black" else 3] = 0
    metrics = evaluator.measure(Frames(array)).relative_to(measured["direct"])
    assert metrics.problem
    second = metrics.summary.pop("second_flow")
    assert set(metrics.summary.values()) == set(second[SECOND].values()) == {None}


def test_no_pair_across_a_cut_is_measured(videos):
    first, second = videos["clean"].array[:4], 255 - videos["clean"].array[:4]
    both = Frames(np.concatenate([first, second]))
    errors = {
        name: Evaluator(both, [DISFlow()], None, 1, cuts=cuts).measure(both).summary["e_warp"]
        for name, cuts in (("known", [4]), ("unknown", []))
    }
    assert errors["known"] < 0.1 * errors["unknown"]


def test_frames_on_both_sides_of_a_gap_are_no_neighbours(videos):
    sample = videos["clean"].select([0, 1, 6, 7])
    assert Evaluator(sample, [DISFlow()], None, None, gaps=[2]).neighbours == [(0, 1), (2, 3)]


def test_flow_of_large_frames_is_computed_at_a_smaller_size(videos):
    seen = set()

    class RecordingFlow(DISFlow):
        def pair(self, a, b):
            seen.add(a.shape)
            return super().pair(a, b)

    frames = videos["direct"]
    Evaluator(frames, [RecordingFlow()], None, 0, flow_size=16).measure(frames)
    assert seen == {(1, 3, 16, 16)}


def test_mismatched_videos_are_refused(videos, evaluator):
    array = videos["direct"].array
    with pytest.raises(InputError, match="video has 5 frames, direct edit has 11"):
        evaluator.measure(Frames(array[:5]))
    with pytest.raises(InputError, match="video is 20x32 pixels, direct edit is 32x32"):
        evaluator.measure(Frames(array[:, :, :20]))
    with pytest.raises(InputError, match="anchor 11"):
        Evaluator(videos["direct"], [DISFlow()], None, 11)


def test_sharpness_by_hand():
    # One white pixel: a Laplacian of -4 on it, 1 on each of its four neighbours, 0 on the other four.
    image = torch.full((1, 3, 5, 5), -1.0)
    image[..., 2, 2] = 1
    assert sharpness(image).item() == pytest.approx((16 + 4) / 9)
    assert sharpness(torch.ones(1, 3, 5, 5)).item() == pytest.approx(0, abs=1e-12)


def test_grain_hides_faded_features_from_sharpness_but_not_from_coarse_detail(videos):
    clean = videos["clean"].images()
    faded = 0.7 * clean + 0.05 * torch.randn_like(clean)
    assert sharpness(faded).mean() > sharpness(clean).mean()
    assert coarse_detail(faded).mean() / coarse_detail(clean).mean() == pytest.approx(0.49, abs=0.03)
