"""Stitch tuning: the border approaches the source, the content is kept, and a stopped run resumes exactly."""

from collections.abc import Callable
from dataclasses import replace
from itertools import pairwise
from pathlib import Path

import numpy as np
import pytest
import torch
from composed import parsed
from small_family import small_context
from template_face import geometry_of
from tiny import CPU, SIZE, tiny_codes, tiny_edited, tiny_generator

from tempcons.base.frames import Frames
from tempcons.compositing.replacement.stitch_tuning import (
    Batch,
    border_masks,
    masked_squared_error,
    tune_borders,
    tune_scenes,
)
from tempcons.compositing.settings import TuningConfig
from tempcons.errors import ConfigError
from tempcons.faces.aligned import Aligned
from tempcons.faces.crop import corners
from tempcons.video.clip_frames import Clip

pytestmark = pytest.mark.slow

TOTAL = 6
TUNED = parsed("stitch=tuned").stitch
assert TUNED.tuning is not None
QUICK = replace(TUNED.tuning, steps=30, steps_after=10, batch=2, lr=5e-3, lambda_content=0.05, stop_levels=0.5)
BRIEF = replace(QUICK, steps=3, steps_after=2)


def load(positions: range) -> Batch:
    """Return a batch whose source is rendered from other codes, and whose edit is the generator's own image."""
    generator = tiny_generator()
    window = slice(positions.start, positions.stop)
    codes = tiny_codes(generator, TOTAL)[window]
    inner = torch.zeros(len(codes), 1, SIZE, SIZE)
    inner[..., 6:-6, 6:-6] = 1
    with torch.no_grad():
        source = generator.synthesis(0.7 * codes + 0.2).clamp(-1, 1)
        edited = generator.synthesis(codes).clamp(-1, 1)
    return Batch(codes, source, edited, 1 - inner, inner)


def tuned(
    folder: Path, config: TuningConfig, cuts: tuple[int, ...] = (), load: Callable[[range], Batch] = load
) -> torch.Tensor:
    """Tune the tiny generator and return its frames as images."""
    folder.mkdir(exist_ok=True)
    scenes = [range(a, b) for a, b in pairwise([0, *cuts, TOTAL])]
    parts = tune_scenes(tiny_generator(), scenes, load, config, CPU, torch.device("cpu"), folder)
    return Frames(np.concatenate([np.load(part) for part in parts])).images()


@pytest.fixture(scope="module")
def result(tmp_path_factory) -> torch.Tensor:
    return tuned(tmp_path_factory.mktemp("usual"), QUICK)


def test_the_masked_error_is_the_mean_within_the_mask_and_zero_without_one() -> None:
    x = torch.zeros(1, 3, 2, 2)
    y = torch.ones(1, 3, 2, 2)
    mask = torch.tensor([[[[1.0, 0], [0, 0]]]])
    assert masked_squared_error(x, y, mask) == 1
    assert masked_squared_error(x, y, torch.zeros_like(mask)) == 0


def test_groups_stay_within_scenes_and_cover_every_frame(tmp_path) -> None:
    read: list[range] = []

    def reading(positions: range) -> Batch:
        read.append(positions)
        return load(positions)

    tuned(tmp_path, BRIEF, cuts=(3,), load=reading)
    assert read == [range(0, 2), range(2, 3), range(3, 5), range(5, 6)]


def test_the_border_surrounds_the_region_and_stays_inside_the_frame() -> None:
    region = np.zeros((20, 20), bool)
    region[8:12, 8:12] = True
    tuning = replace(QUICK, reach=0.1, edge=0.1)
    quad = corners(np.array([50.0, 50]), np.array([20.0, 0]))
    border, content = border_masks(region, quad, (100, 100), tuning)
    assert border.sum() == 8 * 8 - 4 * 4
    assert content.sum() == 4 * 4
    border, _ = border_masks(np.ones_like(region), quad, (100, 100), tuning)
    assert border.sum() == 20 * 20 - 16 * 16
    half_outside = quad - [50, 0]
    border, _ = border_masks(np.ones_like(region), half_outside, (100, 100), tuning)
    assert not border[:, :10].any()
    assert border[:, 10:].any()


def test_the_border_approaches_the_source_and_the_content_is_kept(result) -> None:
    frames = load(range(TOTAL))
    before = masked_squared_error(frames.edited, frames.source, frames.border)
    assert masked_squared_error(result, frames.source, frames.border) < 0.25 * before
    source_error = masked_squared_error(frames.source, frames.edited, frames.content)
    assert masked_squared_error(result, frames.edited, frames.content) < 0.64 * source_error


def test_each_scene_starts_from_the_untuned_generator(tmp_path) -> None:
    """Frames 4 and 5 give the same result as a second scene and as the very first group."""
    whole = tuned(tmp_path / "whole", BRIEF, cuts=(4,))
    alone = tuned(tmp_path / "alone", BRIEF, load=lambda positions: load(range(4, 6)))
    torch.testing.assert_close(whole[4:], alone[:2])


def test_tuning_stops_early_below_the_threshold(tmp_path) -> None:
    frames = tuned(tmp_path, replace(QUICK, stop_levels=250.0))
    assert (frames - load(range(TOTAL)).edited).abs().max() < 1 / 127


def test_a_stopped_fit_resumes_after_the_last_group(tmp_path) -> None:
    read: list[int] = []

    def stopping(positions: range) -> Batch:
        read.append(positions.start)
        if read == [0, 2, 4]:
            raise KeyboardInterrupt
        return load(positions)

    with pytest.raises(KeyboardInterrupt):
        tuned(tmp_path / "broken", BRIEF, load=stopping)
    resumed = tuned(tmp_path / "broken", BRIEF, load=stopping)
    assert read == [0, 2, 4, 4]
    assert torch.equal(resumed, tuned(tmp_path / "unbroken", BRIEF))


def test_the_stage_returns_every_frame_and_refuses_styles(tmp_path) -> None:
    edited = tiny_edited()
    total = len(edited.frames)
    quads = np.repeat(corners(np.array([20.0, 20]), np.array([10.0, 0]))[None], total, 0)
    points = np.repeat(np.array([[16.0, 16], [24, 16], [20, 20], [17, 25], [23, 25]])[None], total, 0)
    detected = np.ones(total, bool)
    aligned = Aligned(edited.aligned, edited.frame_ids, points, quads, detected, (), "aligned")
    clip = Clip(edited.aligned, edited.frame_ids, edited.frame_ids / 25, 25.0, Path("a"), "pyav", "clip")
    config = replace(TUNED, tuning=BRIEF)
    rest = (config, small_context(tmp_path))
    frames = tune_borders(clip, geometry_of(aligned), edited.domain, edited, *rest)
    assert frames.array.shape == edited.frames.array.shape
    assert sorted(p.name for p in (tmp_path / "stitch_tuning").glob("*/*")) == [
        "frames.npy",
        "manifest.json",
    ]
    with pytest.raises(ConfigError, match=r"out-of-domain.*Section 3\.4"):
        tune_borders(clip, geometry_of(aligned), "out", edited, *rest)
