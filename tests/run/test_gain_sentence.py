"""A run's summary states one figure for the gain."""

import pytest

from tempcons.run.report.summary import describe_gain


@pytest.mark.parametrize(
    ("errors", "sentence"),
    [
        (
            {"direct": 4, "phase2": 1, "warp_alone": 5, "moved": 3},
            "The phases lower E_warp by 40%, with the motion step on both sides.",
        ),
        ({"direct": 4, "phase1": 2, "phase2": 1}, "The phases lower E_warp by 75%."),
        ({"direct": 4, "phase1": 5}, "The phases raise E_warp by 25%."),
        ({"direct": 4, "phase1": 4.01}, "The phases leave E_warp unchanged."),
        ({"direct": 4, "phase2": 1, "warp_alone": None, "moved": 3}, ""),
        ({"direct": 4}, ""),
    ],
)
def test_the_gain_compares_videos_that_agree_in_the_motion_step(errors, sentence):
    assert describe_gain({name: {"e_warp": error} for name, error in errors.items()}) == sentence
