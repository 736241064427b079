"""``tempcons.steady`` on arrays and tensors."""

import numpy as np
import pytest
import torch
from per_frame import error, flickering, panning
from PIL import Image

import tempcons
from tempcons.errors import ConfigError, InputError

ORIGINAL = panning(4)
EDITED = flickering(ORIGINAL)


@pytest.fixture(scope="module")
def expected() -> np.ndarray:
    return tempcons.steady(ORIGINAL, EDITED)


def test_arrays_come_back_steady_and_nothing_is_written(expected, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for result in (expected, tempcons.steady(EDITED)):
        assert (result.dtype, result.shape) == (np.uint8, EDITED.shape)
        assert error(result, ORIGINAL).std() < 0.2 * error(EDITED, ORIGINAL).std()
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize(("black", "white", "dtype"), [(0, 1, torch.float16), (-1, 1, torch.float32)])
def test_tensors_keep_their_layout_range_and_dtype(expected, black, white, dtype):
    def tensor(video: np.ndarray) -> torch.Tensor:
        return (black + torch.from_numpy(video).permute(0, 3, 1, 2) / 255 * (white - black)).to(dtype)

    result = tempcons.steady(tensor(ORIGINAL), tensor(EDITED).requires_grad_())
    assert (result.dtype, result.shape) == (dtype, (4, 3, 64, 112))
    assert (result - tensor(expected)).abs().max() < 2 * (white - black) / 255


def test_pictures_come_back_as_pictures(expected):
    result = tempcons.steady(list(ORIGINAL), [Image.fromarray(frame) for frame in EDITED])
    assert isinstance(result[0], Image.Image)
    assert np.array_equal(np.stack(result), expected)


@pytest.mark.parametrize("channels", [1, 4])
def test_a_depth_map_and_a_cut_out_keep_their_channels(channels):
    edited = np.concatenate([EDITED, EDITED], 3)[..., :channels]
    result = tempcons.steady(ORIGINAL, edited)
    levels = [(video[..., -1].mean((1, 2)) / ORIGINAL.mean((1, 2, 3))).std() for video in (result, edited)]
    assert result.shape == edited.shape
    assert levels[0] < 0.3 * levels[1]


def test_strength_is_the_only_setting(expected):
    assert (
        error(tempcons.steady(ORIGINAL, EDITED, "strength=0.2"), EDITED).mean() < 0.4 * error(expected, EDITED).mean()
    )
    with pytest.raises(ConfigError, match="take only the setting strength"):
        tempcons.steady(EDITED, "clip.start=2")


@pytest.mark.parametrize(
    ("videos", "message"),
    [
        ([EDITED[0]], r"uint8 of shape \(64, 112, 3\)"),
        ([[EDITED[0], EDITED[1, :9]]], "no frames of one size"),
        ([EDITED * np.nan], "NaN or infinite"),
        ([ORIGINAL[:3], EDITED], "the original has 3 frames, and the edit 4"),
        (["original.mp4", EDITED], "the original is a file"),
    ],
)
def test_what_is_no_video_is_one_error(videos, message):
    with pytest.raises(InputError, match=message):
        tempcons.steady(*videos)
