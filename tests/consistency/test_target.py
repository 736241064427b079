"""The target of ``recipe=tempcons``: consistent along the flow, near the direct edit, window by window."""

from dataclasses import replace

import numpy as np
import pytest
import torch
from small_family import phases_of
from tiny import FRAMES, SIZE, tiny_edited, tiny_recipe

from tempcons.base.arrays import fast_blur, warp
from tempcons.base.frames import Frames
from tempcons.consistency.additions.target import RESTORED
from tempcons.consistency.edited_video import AnchorWindow
from tempcons.consistency.metrics.quality import sharpness


def test_the_paper_has_no_target(tmp_path):
    assert phases_of(tiny_edited(), tiny_recipe(), tmp_path).start.solved_target is None
    assert not list(tmp_path.iterdir())


def test_scenes_are_solved_separately(tmp_path):
    windows = (AnchorWindow(0, range(0, 1)), AnchorWindow(2, range(1, 4)), AnchorWindow(3, range(2, FRAMES)))
    edited = replace(tiny_edited(), windows=windows, scenes=(range(0, 1), range(1, FRAMES)))
    edited = replace(edited, aligned=Frames(np.repeat(edited.aligned.array[:1], FRAMES, axis=0)))  # nothing moves
    target = phases_of(edited, tiny_recipe(lambda_target=1.0), tmp_path).start.solved_target
    assert target is not None
    assert (len(target), target.size) == (FRAMES, (SIZE, SIZE))
    direct = edited.frames.images()
    solved = target.images()
    torch.testing.assert_close(solved[0], direct[0], atol=0.02, rtol=0)

    def changes(video: torch.Tensor) -> torch.Tensor:
        return (video[2:] - video[1:-1]).abs().mean()

    assert changes(solved) < 0.5 * changes(direct)


def drifting_texture() -> tuple[np.ndarray, np.ndarray]:
    """A source whose texture moves by fractions of a pixel, and an edit of it that flickers in brightness."""
    texture = 128 + 50 * fast_blur(np.random.default_rng(0).normal(size=(SIZE, SIZE, 3)).astype(np.float32), 0.6)
    shifts = (np.full((SIZE, SIZE, 2), 0.4 * index, np.float32) for index in range(FRAMES))
    source = np.stack([warp(texture, shift, sharp=True) for shift in shifts])
    edit = source + 8 * np.resize([1, -1], FRAMES)[:, None, None, None]
    return source.clip(0, 255).astype(np.uint8), edit.clip(0, 255).astype(np.uint8)


def solved_target(folder, **settings) -> tuple[torch.Tensor, torch.Tensor]:
    source, edit = map(Frames, drifting_texture())
    edited = replace(tiny_edited(), frames=edit, aligned=source)
    recipe = tiny_recipe(lambda_target=1.0, **settings)
    return phases_of(edited, recipe, folder).start.solved_target.images(), edit.images()


def brightness_flicker(video: torch.Tensor) -> float:
    return video.mean((1, 2, 3)).diff().abs().mean().item()


@pytest.mark.parametrize("solver", ["registered_mean", "steady"])
def test_the_target_loses_flicker_and_gets_its_contrast_back(tmp_path, monkeypatch, solver):
    target, direct = solved_target(tmp_path, target_solver=solver, target_data=0.0)
    assert brightness_flicker(target) < 0.3 * brightness_flicker(direct)
    monkeypatch.setitem(RESTORED, solver, 0.0)
    blurred, _ = solved_target(tmp_path / "blurred", target_solver=solver, target_data=0.0)
    left = sharpness(direct).mean() - sharpness(target).mean()
    lost = sharpness(direct).mean() - sharpness(blurred).mean()
    assert left.abs() < 0.75 * lost


def test_target_data_ties_the_steady_target_to_the_direct_edit(tmp_path):
    target, direct = solved_target(tmp_path, target_solver="steady", target_data=1.0)
    assert brightness_flicker(target) == pytest.approx(0.5 * brightness_flicker(direct), rel=0.2)
