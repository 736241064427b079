"""Which frame of an edited video shows which frame of its source, to the frame.

Videos that are one frame apart look alike, but their scores are wrong: the edit seems to flicker and to lose lip sync.
"""

import numpy as np
from scipy.spatial.distance import cdist

from tempcons.deflicker.match import match
from tempcons.deflicker.signatures import common_area, signatures
from tempcons.errors import InputError, id_ranges
from tempcons.results import Clip

SHIFTS = np.array([0, -1, 1, -2, 2, -3, 3])  # frames around the coarse match; of equally good ones the first is taken
JUMP = 6.0  # cost of a dropped or repeated frame, in mean costs of a frame
LISTED = 3  # places at most where frames are dropped or repeated
WHOLE_STEP = 0.01  # frames by which a step may differ from a whole number, as between 30 and 29.97 per second


def match_frames(edited: Clip, source: Clip) -> dict[int, int]:
    """Frame id of the edited video by frame id of the source, for those that it shows.

    Raises:
        InputError: the two have different aspect ratios, or don't show the same.
    """
    area = common_area(edited.frames, source.frames)
    patterns = signatures(edited.frames.stream(), area), signatures(source.frames.stream(), area)
    try:
        coarse = match(edited, source, *patterns)
    except InputError as error:
        remedy = "give the source first, then edits of its whole frames, neither cropped nor side by side"
        raise InputError("compare", error.what, remedy) from error
    is_resampled = abs(coarse.step - round(coarse.step)) > WHOLE_STEP
    positions = refine(*patterns, np.rint(coarse.positions).astype(np.int64), 0.0 if is_resampled else JUMP)
    inside = np.flatnonzero((positions >= 0) & (positions < len(source.frames)))
    similarity = (patterns[0][inside] * patterns[1][positions[inside]]).sum(1)
    # Of repeated or interpolated frames the most similar comes last, and stays.
    return dict(sorted({int(positions[t]): int(t) for t in inside[similarity.argsort()]}.items()))


def refine(edited: np.ndarray, source: np.ndarray, positions: np.ndarray, jump: float) -> np.ndarray:
    """(T,) positions in the source, near the coarse ones, along which the edit changes least (Viterbi).

    The difference of two matching frames is the edit, which is about constant; that of others holds motion too. Unlike
    similarity, this doesn't favour the frames of the source that happen to resemble the edit, such as smiling ones.

    Args:
        edited, source: (T, C) and (S, C) signatures.
        positions: (T,) int64; they may lie beyond the source's ends.
        jump: see ``JUMP``.
    """

    def edits(index: int) -> np.ndarray:
        return edited[index] - source[(positions[index] + SHIFTS).clip(0, len(source) - 1)]

    costs = np.array([cdist(edits(t), edits(t + 1), "sqeuclidean") for t in range(len(edited) - 1)])
    if not len(costs):
        return positions
    # Beyond the source's ends nothing is known: all shifts cost the same there.
    candidates = positions[:, None] + SHIFTS
    is_beyond = (candidates < 0) | (candidates >= len(source))
    unknown = is_beyond[:-1, :, None] | is_beyond[1:, None, :]
    least = costs.min((1, 2))
    usual = float(least[~unknown.all((1, 2))].mean()) if not unknown.all() else 0.0
    costs = np.where(unknown, least[:, None, None] + usual, costs) + jump * usual * (SHIFTS[:, None] != SHIFTS)
    total, came_from = np.zeros(len(SHIFTS)), []
    for step in costs:
        came_from.append((total[:, None] + step).argmin(0))
        total = (total[:, None] + step).min(0)
    path = [int(total.argmin())]
    for best in reversed(came_from):
        path.append(int(best[path[-1]]))
    return positions + SHIFTS[path[::-1]]


def describe_match(frames: dict[int, int]) -> str | None:
    """How a result of :func:`match_frames` differs from frame for frame; None if it doesn't."""
    ids, own = np.array(list(frames.items())).T
    offsets = ids - own
    if not offsets.any():
        return None
    if not np.ptp(offsets):
        return f"its frame {own[0]} shows the source's frame {ids[0]}, and so on"
    changes = np.flatnonzero(np.diff(offsets)) + 1
    if len(changes) <= LISTED:
        return f"it drops or repeats frames before the source's {id_ranges(ids[changes].tolist())}"
    return f"it has another frame rate, or drops many frames: {np.ptp(own)} frames for {np.ptp(ids)} of the source's"
