"""Detection of scene cuts and letterbox bars."""

import numpy as np
import pytest

from tempcons.video.bars import picture_area
from tempcons.video.cuts import find_cuts


def scene(colour: tuple[int, int, int], total: int, seed: int = 0) -> list[np.ndarray]:
    """A textured scene under a camera that moves by three pixels a frame."""
    wide = np.random.default_rng(seed).integers(-30, 30, (48, 64 + 3 * total, 3))
    wide = np.clip(wide + np.array(colour), 0, 255).astype(np.uint8)
    return [wide[:, 3 * t : 3 * t + 64] for t in range(total)]


def test_motion_is_not_a_cut() -> None:
    assert find_cuts(scene((120, 90, 60), 20)) == []


def test_cuts_are_found_at_their_positions() -> None:
    frames = scene((120, 90, 60), 8) + scene((30, 60, 160), 5, 1) + scene((220, 200, 90), 6, 2)
    assert find_cuts(iter(frames)) == [8, 13]


def test_a_cut_to_another_side_of_the_same_room() -> None:
    background = np.zeros((48, 64, 3), np.uint8)
    background[:, :24] = (200, 160, 120)
    assert find_cuts([background] * 6 + [background[:, ::-1]] * 6) == [6]


@pytest.mark.parametrize("colour", [0, 255])
@pytest.mark.parametrize("padding", [((40, 40), (0, 0)), ((0, 0), (64, 64))], ids=["letterbox", "pillarbox"])
def test_bars_do_not_hide_a_cut(padding, colour) -> None:
    before, after = np.full((2, 48, 64, 3), 120, np.uint8)
    after[:28, :36] = (200, 60, 60)  # a third of the picture, and a ninth of the frame
    frames = [np.pad(frame, (*padding, (0, 0)), constant_values=colour) for frame in [before] * 4 + [after] * 4]
    assert find_cuts(frames) == [4]


def test_dark_background_is_not_a_pair_of_bars() -> None:
    rows, columns = np.indices((36, 64))
    face = np.where(np.hypot(rows - 17.5, (columns - 31.5) / 1.5) < 14, 200, 0).astype(np.uint8)
    assert picture_area(np.dstack([face] * 3)[None]) == (slice(0, 36), slice(0, 64))


def test_slow_change_of_light_is_not_a_cut() -> None:
    frames = [np.clip(f.astype(int) + 4 * t, 0, 255).astype(np.uint8) for t, f in enumerate(scene((60,) * 3, 25))]
    assert find_cuts(frames) == []


def test_flash_is_not_a_cut() -> None:
    frames = scene((120, 90, 60), 12)
    for index in (4, 5):
        frames[index] = np.clip(frames[index].astype(int) * 2 + 60, 0, 255).astype(np.uint8)
    assert find_cuts(frames) == []
    assert find_cuts([*frames, *scene((30, 60, 160), 5, 1)]) == [12]
