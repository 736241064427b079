"""A run's summary states one figure for the gain, and what it cost in motion."""

import re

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
    assert " ".join(describe_gain({name: {"e_warp": error} for name, error in errors.items()}, {})) == sentence


CROPS = {
    "direct": {"e_warp": 3, "motion": 1.0, "followed": 0.91, "lip_motion": 0.92, "blinks": 0.93},
    "phase2": {"e_warp": 1, "motion": 0.7, "followed": 0.41, "lip_motion": 0.42, "blinks": 0.43},
}


def figures(crops, delivered):
    return [float(number) for number in re.findall(r"\d+\.\d+|\d+(?=%)", " ".join(describe_gain(crops, delivered)))]


def test_the_cost_in_motion_lips_and_blinks_stands_beside_the_gain():
    assert figures(CROPS, {}) == [67, 0.91, 0.41, 0.92, 0.42, 0.93, 0.43]


def test_without_a_face_the_cost_is_the_length_of_the_flow():
    crops = {name: {"e_warp": row["e_warp"], "motion": row["motion"]} for name, row in CROPS.items()}
    assert figures(crops, {}) == [67, 1.0, 0.7]


def test_the_gain_is_that_of_the_delivered_video_if_there_is_one():
    before = {"e_warp": 2.0, "flicker_1": 1.27, "lip_motion": 0.99, "blinks": None}
    delivered = {"direct": before, "result": before | {"e_warp": 1.96, "lip_motion": 0.5}}
    assert figures(CROPS, delivered) == [2, 1.27, 1.27, 0.99, 0.5]
    assert "crops" in describe_gain(CROPS, {"result": before})[0]
