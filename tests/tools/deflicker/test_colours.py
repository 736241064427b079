"""The low-resolution colour solver."""

import numpy as np
import pytest
import torch
from tiny import ZeroFlow

from tempcons.base.frames import Frames
from tempcons.consistency.along_flow import PairsAlongFlow, solve_consistent_video
from tempcons.tools.deflicker import colours

SIZE = (32, 48)


def picture() -> np.ndarray:
    """Return an (H, W, 3) uint8 image of random coloured blocks."""
    return np.random.default_rng(0).integers(60, 190, (4, 6, 3)).astype(np.uint8).repeat(8, 0).repeat(8, 1)


def solve(edited: np.ndarray, source: np.ndarray, scenes: list[range]) -> tuple[np.ndarray, np.ndarray]:
    """Return the corrected edit (0 to 255) and the confidence of its frames."""
    inputs = Frames(edited), colours.Guide(Frames(source), Frames(np.zeros_like(source)))
    references = torch.cat(list(colours.reference_colours(*inputs, scenes)))
    assert len(references) == sum(len(scene[:: colours.REFERENCE_INTERVAL]) for scene in scenes)
    corrections = np.concatenate(list(colours.colour_corrections(*inputs, scenes, references.numpy()))).astype(
        np.float32
    )
    return edited + 127.5 * corrections[..., :3], corrections[..., 3]


@pytest.fixture(autouse=True)
def zero_flow(monkeypatch):
    monkeypatch.setattr(colours, "REFERENCE_FLOW", ZeroFlow())
    monkeypatch.setattr(colours, "FLOW", ZeroFlow())


def test_flicker_is_removed_and_the_mean_colour_is_kept():
    source = np.stack([picture()] * 20)
    light = np.random.default_rng(1).integers(-25, 25, (20, 1, 1, 3))
    edited = (source + light).astype(np.uint8)
    video, _ = solve(edited, source, [range(20)])
    assert np.abs(np.diff(video, axis=0)).mean() < 0.1 * np.abs(np.diff(edited.astype(float), axis=0)).mean()
    assert np.abs(video.mean((0, 1, 2)) - edited.mean((0, 1, 2))).max() < 5


def test_corrupted_frame_is_repaired_and_does_not_spread():
    source = np.stack([picture()] * 20)
    edited = source.copy()
    edited[9:11, 8:24, 8:24] = np.random.default_rng(1).integers(0, 255, (2, 16, 16, 3))
    video, confidence = solve(edited, source, [range(20)])
    assert np.abs(video[9, 12:20, 12:20] - source[9, 12:20, 12:20]).mean() < 12
    assert np.abs(video[[7, 8, 11, 12]] - source[0]).mean() < 1
    assert confidence[9, 12:20, 12:20].mean() < 0.3 < 0.9 < confidence[7].mean()


def test_content_of_a_single_original_reference_frame_stays_in_that_frame():
    source = np.stack([picture()] * 20)
    source[colours.REFERENCE_INTERVAL, 8:24, 8:24] = 255  # a lamp that flashes
    video, _ = solve(source, source, [range(20)])
    assert np.abs(video - source).max() < 3


def test_scenes_keep_their_own_colours():
    source = np.concatenate([np.stack([picture()] * 5), np.stack([picture()[::-1]] * 1), np.stack([picture()] * 9)])
    edited = (source + np.repeat([0, 30, 60], [5, 1, 9])[:, None, None, None]).astype(np.uint8)
    video, _ = solve(edited, source, [range(5), range(5, 6), range(6, 15)])
    assert np.abs(video - edited).max() < 2


def test_windows_join_smoothly(monkeypatch):
    monkeypatch.setattr(colours, "WINDOW", 4)
    monkeypatch.setattr(colours, "OVERLAP", 2)
    source = np.stack([picture()] * 64)
    edited = (source + np.where(np.arange(64) < 20, 20, 0)[:, None, None, None]).astype(np.uint8)
    video, _ = solve(edited, source, [range(64)])
    assert np.abs(np.diff(video, axis=0)).max() < 12


def test_known_frames_are_not_changed():
    video = torch.rand(4, 3, 8, 8)
    pairs = PairsAlongFlow(torch.zeros_like(video), torch.zeros_like(video), [(0, 1), (1, 2), (2, 3)], ZeroFlow())
    known = torch.zeros(2, 3, 8, 8)
    solution = solve_consistent_video(video, pairs, 200, 0.01, known=known)
    assert torch.equal(solution[:2], known) and solution[2:].abs().max() < 0.1
