"""Keeps a phase from lowering the warping error by blurring. Not in the paper.

A warp resamples, so even a perfect video has an error along its flow, and blur lowers that error.
"""

import logging
from collections.abc import Callable
from typing import TypedDict

from tempcons.base.frames import Frames
from tempcons.consistency.metrics.quality import sharpness

log = logging.getLogger(__name__)

SHARES = (1.0, 0.75, 0.5, 0.25, 0.0)  # the fractions of a phase's change that are tried, in this order
WARNING_BELOW = 0.9  # the sharpness at which a recipe without a minimum warns


class GuardOutcome(TypedDict):
    """What the guard did. Sharpness is relative to the direct edit's."""

    share: float  # the fraction of the phase's change that is kept
    trained: float  # the sharpness with the whole change
    kept: float  # the sharpness with the kept fraction


def last_sharp_state(render: Callable[[float], Frames], direct: Frames, minimum: float) -> tuple[Frames, GuardOutcome]:
    """Go back from a phase's result towards its start, until the frames are sharp enough.

    If not even the start is sharp enough, the sharpest state on the way is kept.

    Args:
        render: applies a fraction of the phase's change, from 0 to 1, and renders it. The last call's state is kept.
        direct: the same frames of the direct edit.
        minimum: the least sharpness, relative to the direct edit's.
    """
    reference = _total_sharpness(direct)
    measured = dict[float, float]()
    for share in SHARES:
        frames = render(share)
        measured[share] = _total_sharpness(frames) / reference if reference else 1.0
        if measured[share] >= minimum:
            break
        del frames  # they are memory-mapped, and the next call overwrites their file
    else:
        share = max(measured, key=measured.__getitem__)
        frames = render(share)
    return frames, GuardOutcome(share=share, trained=measured[1.0], kept=measured[share])


def report_blur(phase: str, outcome: GuardOutcome, minimum: float) -> None:
    """Warn if a phase was partly undone, or is kept although its frames are blurred."""
    finding = f"{phase} lowered the sharpness to {outcome['trained']:.2f} of the direct edit's"
    if outcome["share"] < 1:
        kept = f"{outcome['share']:.0%} of its change, at a sharpness of {outcome['kept']:.2f}"
        log.warning("%s, so it keeps its last good state: %s (min_sharpness=%g)", finding, kept, minimum)
    elif outcome["trained"] < (minimum or WARNING_BELOW):
        log.warning("%s, so blur explains a part of its lower E_warp", finding)


def _total_sharpness(frames: Frames) -> float:
    return sum(sharpness(frames.images([index])).item() for index in range(len(frames)))
