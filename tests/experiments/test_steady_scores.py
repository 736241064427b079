"""The scores of the benchmark of ``tempcons steady`` tell flicker, blur and a lost edit apart."""

import cv2
import numpy as np
import pytest
from per_frame import flickering, panning, with_rims

from experiments.benchmarks.scenes import score_scene
from experiments.benchmarks.steady_scores import SteadyScorer


def test_each_fault_shows_in_its_own_score():
    noise = np.random.default_rng(0).integers(0, 5, (10, 64, 112, 3), np.uint8)
    source = panning(10) + noise
    truth = with_rims(source)
    scorer = SteadyScorer(source, flickering(truth))
    edit = scorer.score(flickering(truth))
    ideal = scorer.score(truth)
    unedited = scorer.score(source)
    assert (edit["detail"], edit["kept"]) == pytest.approx((1, 1))
    assert min(edit["near"], edit["far"]) > 5
    assert ideal == pytest.approx({"near": 1, "far": 1, "detail": 1, "kept": 1}, abs=0.2)
    assert (unedited["near"], unedited["kept"]) == (1, 0)
    assert scorer.score(np.stack([cv2.GaussianBlur(frame, (0, 0), 1) for frame in truth]))["detail"] < 0.6


def test_fast_patches_are_followed():
    source = panning(10, speed=7)
    scores = score_scene(source, flickering(source), {"ideal": source, "frozen": source[[0] * 10]})
    assert scores.moving["ideal"] < 0.01
    assert scores.moving["frozen"] > 1
