"""Keeps a phase from lowering the warping error by blurring. Not in the paper.

A warp resamples, so even a perfect video has an error along its flow, and blur lowers that error.
"""

import copy
import logging
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import TypedDict

import torch
from torch import Tensor

from tempcons.base.frames import Frames
from tempcons.consistency.edited_video import Rendering
from tempcons.consistency.metrics.quality import sharpness
from tempcons.networks.image_generator import ImageGenerator
from tempcons.networks.render import render_frames

log = logging.getLogger(__name__)

SHARES = (1.0, 0.75, 0.5, 0.25, 0.0)  # the fractions of a phase's change that are tried, in this order
WARNING_BELOW = 0.9  # the sharpness at which a recipe without a minimum warns


class GuardOutcome(TypedDict):
    """What the guard did. Sharpness is relative to the direct edit's."""

    share: float  # the fraction of the phase's change that is kept
    trained: float  # the sharpness with the whole change
    kept: float  # the sharpness with the kept fraction


Guarded = tuple[Rendering, GuardOutcome]


@dataclass(frozen=True)
class SharpnessGuard:
    """Keeps as much of a phase's change as the least sharpness allows."""

    direct: Rendering  # the direct edit
    minimum: float  # the least sharpness, relative to the direct edit's
    device: torch.device
    path: Path | None  # the file for the result's frames; None keeps them in memory

    def sharp_codes(self, refined: Tensor) -> Guarded:
        """Return the result of phase 1, given its refined codes (T, ...)."""
        generator = self.direct.generator

        def render(share: float) -> Frames:
            return render_frames(generator, self.direct.codes.lerp(refined, share), self.path, self.device)

        frames, outcome = last_sharp_state(render, self.direct.frames, self.minimum)
        codes = self.direct.codes.lerp(refined, outcome["share"])
        return Rendering(codes=codes, generator=generator, frames=frames), outcome

    def sharp_weights(self, tuned: ImageGenerator, undo: Callable[[float], None], codes: Tensor) -> Guarded:
        """Return the result of phase 2 on its codes (T, ...). ``undo`` takes back a fraction of the tuning."""
        trained = copy.deepcopy(tuned.state_dict())

        def render(share: float) -> Frames:
            tuned.load_state_dict(trained)
            undo(1 - share)
            return render_frames(tuned, codes, self.path, self.device)

        frames, outcome = last_sharp_state(render, self.direct.frames, self.minimum)
        return Rendering(codes=codes, generator=tuned.requires_grad_(False), frames=frames), outcome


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
