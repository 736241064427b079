"""Finds the exact source frame that each frame of an edited video shows.

Videos that are one frame apart look alike but get wrong scores: the edit seems to flicker and to lose lip sync.
"""

import numpy as np
from scipy.spatial.distance import cdist

from tempcons.errors import InputError, id_ranges
from tempcons.tools.temporal_alignment import match, viterbi
from tempcons.video.clip_frames import Clip
from tempcons.video.signatures import common_area, signatures

SHIFTS = np.array([0, -1, 1, -2, 2, -3, 3])  # offsets in frames from the coarse match; ties go to the first
JUMP_COST = 6.0  # cost of a dropped or repeated frame, relative to the mean cost of a frame
MAX_LISTED_JUMPS = 3  # a note lists at most this many places where frames are dropped or repeated
STEP_TOLERANCE = 0.01  # how far the ratio of frame rates may be from an integer, as with 30 and 29.97 fps


def match_frames(edited: Clip, source: Clip, stage: str = "compare") -> dict[int, int]:
    """Map each source frame id that the edited video shows to the edited video's frame id.

    Raises:
        InputError: for this ``stage``, if the videos differ in aspect ratio or in content.
    """
    area = common_area(edited.frames, source.frames)
    patterns = signatures(edited.frames.stream(), area), signatures(source.frames.stream(), area)
    try:
        coarse = match(edited, source, *patterns)
    except InputError as error:
        remedy = "give the source first, then edits of its full frames, neither cropped nor side by side"
        raise InputError(stage, error.what, remedy) from error
    is_resampled = abs(coarse.step - round(coarse.step)) > STEP_TOLERANCE
    jump_cost = 0.0 if is_resampled else JUMP_COST
    positions = refine_positions(*patterns, np.rint(coarse.positions).astype(np.int64), jump_cost)
    in_range = np.flatnonzero((positions >= 0) & (positions < len(source.frames)))
    matched = positions[in_range]
    similarity = (patterns[0][in_range] * patterns[1][matched]).sum(1)
    # If several edited frames match one source frame, the most similar is inserted last and wins.
    return dict(sorted({int(positions[t]): int(t) for t in in_range[similarity.argsort()]}.items()))


def refine_positions(edited: np.ndarray, source: np.ndarray, positions: np.ndarray, jump_cost: float) -> np.ndarray:
    """Refine coarse source positions to the (T,) path along which the edit changes least (Viterbi).

    The difference between two matching frames is the edit, which is nearly constant; between mismatched frames it also
    contains motion. Unlike similarity, this criterion doesn't favour source frames that happen to resemble the edit,
    such as smiling ones.

    Args:
        edited, source: (T, C) and (S, C) signatures.
        positions: (T,) int64 coarse positions; they may be outside the source.
        jump_cost: see ``JUMP_COST``.
    """

    def differences(index: int) -> np.ndarray:
        return edited[index] - source.take(positions[index] + SHIFTS, axis=0, mode="clip")

    costs = np.array([cdist(differences(t), differences(t + 1), "sqeuclidean") for t in range(len(edited) - 1)])
    if not len(costs):
        return positions
    # Outside the source there is no evidence, so all shifts cost the same.
    candidates = positions[:, None] + SHIFTS
    out_of_range = (candidates < 0) | (candidates >= len(source))
    unknown = out_of_range[:-1, :, None] | out_of_range[1:, None, :]
    min_costs = costs.min((1, 2))
    mean_cost = float(min_costs[~unknown.all((1, 2))].mean()) if not unknown.all() else 0.0
    jump_costs = jump_cost * mean_cost * (SHIFTS[:, None] != SHIFTS)
    costs = np.where(unknown, min_costs[:, None, None] + mean_cost, costs) + jump_costs

    def advance(totals: np.ndarray, t: int) -> tuple[np.ndarray, np.ndarray]:
        by_predecessor = totals[:, None] + costs[t]
        return by_predecessor.min(0), by_predecessor.argmin(0)

    return positions + SHIFTS[viterbi(np.zeros(len(SHIFTS)), len(costs), advance)]


def describe_match(frames: dict[int, int]) -> str | None:
    """Describe how a result of :func:`match_frames` differs from a one-to-one match; None if it doesn't."""
    source_ids, edited_ids = np.array(list(frames.items())).T
    offsets = source_ids - edited_ids
    if not offsets.any():
        return None
    if not np.ptp(offsets):
        return f"its frame {edited_ids[0]} shows the source's frame {source_ids[0]}, and so on"
    changes = np.flatnonzero(np.diff(offsets)) + 1
    if len(changes) <= MAX_LISTED_JUMPS:
        return f"it drops or repeats frames before the source's {id_ranges(source_ids[changes].tolist())}"
    counts = f"{np.ptp(edited_ids)} frames for {np.ptp(source_ids)} of the source's"
    return f"it has another frame rate, or drops many frames: {counts}"
