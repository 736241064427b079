"""The method's claim, with the real weights on the demo clip: the phases lower flicker, and neither blur nor freeze.

As in the paper, E_warp follows each video's own flow. Here that is Farneback's, which no loss or target uses.

Neighbouring frames of the demo clip flicker so little that the seed and the precision would decide the result. So the
inversion adds an error to each frame's code.
"""

from collections.abc import Callable, Iterator
from itertools import pairwise
from typing import NamedTuple

import cv2
import numpy as np
import pytest
from videos import demo_clip, read_all

import tempcons

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("shared_renderings")]

CLIP = "clip.start=21", "clip.num_frames=6"  # the smile widens
INVERSION = "inversion=encoder", "inversion._target_=jittered_encoder.JitteredEncoder"
SETTINGS = "edit=nada_zombie", "phase=both", *INVERSION, "trainer=cpu", "metrics.every_epochs=0"
RECIPES = {  # shortened; the paper's makes up for its few steps with longer ones, and with more flicker
    "tempcons": ("phase1.steps=4", "phase2.steps=20"),
    "paper": ("phase1.epochs=1", "phase2.epochs=2", "phase2.lr=2.5e-3", "+inversion.jitter=1.0"),
}
NO_WARP = "residual_motion=false"  # for scores of phase 2, which the motion step follows
FACE = np.s_[80:220, 70:186]  # of the aligned crop at 256 px
NOISE_SIGMA = 1.0  # px; finer errors come from the codec and from interpolation
MAX_E_WARP, MIN_SHARPNESS, MIN_MOTION = 0.9, 0.75, 0.75  # fractions of the direct edit's


class Scores(NamedTuple):
    """Of the face in a video."""

    e_warp: float
    sharpness: float  # variance of the Laplacian
    motion: float  # mean length of the flow


def score(video: np.ndarray) -> Scores:
    grey = [cv2.cvtColor(frame, cv2.COLOR_RGB2GRAY) for frame in video]
    grid = np.dstack(np.meshgrid(*map(np.arange, grey[0].shape[::-1]))).astype(np.float32)
    flows = [
        cv2.calcOpticalFlowFarneback(a, b, np.zeros_like(grid), 0.5, 3, 15, 3, 5, 1.1, 0) for a, b in pairwise(grey)
    ]
    errors = [
        cv2.GaussianBlur(frame - cv2.remap(following, grid + flow, None, cv2.INTER_CUBIC), (0, 0), NOISE_SIGMA)
        for (frame, following), flow in zip(pairwise(video.astype(np.float32)), flows, strict=True)
    ]
    return Scores(
        float(np.mean([np.square(error[FACE]).mean() for error in errors])),
        float(np.mean([cv2.Laplacian(frame, cv2.CV_32F)[FACE].var() for frame in grey])),
        float(np.mean([np.linalg.norm(flow[FACE], axis=2).mean() for flow in flows])),
    )


@pytest.fixture(scope="module")
def run(tmp_path_factory) -> Iterator[Callable[..., Scores]]:
    """Runs both phases with some settings, and returns the result's scores as fractions of the direct edit's."""
    folder = tmp_path_factory.mktemp("flicker")

    def relative_scores(recipe: str, *settings: str, last: str = "phase2") -> Scores:
        output = f"output.root={folder}/outputs", f"output.cache={folder}/cache"
        result = tempcons.edit(demo_clip(), *CLIP, *SETTINGS, *output, f"recipe={recipe}", *RECIPES[recipe], *settings)
        direct, final = (score(read_all(result.folder / f"{name}.mp4")) for name in ("direct", last))
        return Scores(*np.divide(final, direct).tolist())

    with pytest.MonkeyPatch.context() as patch:  # a part of the report, which the scores don't read
        patch.setattr("tempcons.run.stages.evaluation.cached_kept_motion", lambda *_: {})
        yield relative_scores


@pytest.mark.parametrize("recipe", [pytest.param("tempcons", marks=pytest.mark.journey), "paper"])
def test_the_phases_lower_flicker_and_keep_sharpness_and_motion(run, recipe):
    scores = run(recipe, last="moved" if recipe == "tempcons" else "phase2")
    assert scores.e_warp < MAX_E_WARP
    assert scores.sharpness > MIN_SHARPNESS
    assert scores.motion > MIN_MOTION


def test_phase_2_alone_lowers_flicker(run):
    """In the default recipe, phase 1 removes most of the codes' errors, which would hide a fault in phase 2."""
    scores = run("tempcons", "phase=generator", NO_WARP)
    assert scores.e_warp < MAX_E_WARP
    assert scores.sharpness > MIN_SHARPNESS
    assert scores.motion > MIN_MOTION


def test_phases_that_learn_nothing_lower_no_flicker(run):
    rates = "phase1.lr=1e-12", "phase2.lr=1e-12", "phase2.kernel_lr=1e-12"
    scores = run("tempcons", *rates, "mapper_init=zero", "phase1.steps=2", "phase2.steps=4", NO_WARP)
    assert scores.e_warp == pytest.approx(1, abs=0.05)
