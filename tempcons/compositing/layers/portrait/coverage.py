"""How well the keyframes cover a clip, and which frame to edit next."""

from collections.abc import Sequence
from dataclasses import dataclass, field

import numpy as np

from tempcons.faces.head import Head

MIN_COVERAGE = 0.5  # fraction of the edited part that must pass the forward-backward check
MIN_POOR_FRAMES = 3  # a shorter stretch is a blur or a blink of the tracker, which no keyframe helps
MOTION_COST = 0.05  # for a speed of one eye distance per second, as a blurred frame is hard to edit
FACELESS_COST = 0.5  # a keyframe with a face serves more frames


@dataclass
class Coverage:
    """Collects the coverage of the frames that are rendered."""

    by_frame: dict[int, float] = field(default_factory=dict)  # in [0, 1], by frame id
    _costs: dict[int, float] = field(default_factory=dict)  # of the poorly covered frames, as the next keyframe

    @property
    def next_frame_id(self) -> int | None:
        """A sharp frame among the least covered."""
        return min(sorted(self._costs), key=self._costs.__getitem__, default=None)

    def add(self, frame_id: int, heads: Sequence[Head], coverage: float) -> None:
        """Record the coverage of a frame, or of one person in it; the lowest counts."""
        self.by_frame[frame_id] = min(coverage, self.by_frame.get(frame_id, 1.0))
        blurs = (MOTION_COST * np.linalg.norm(head.velocity) / head.pose.scale + 1 - head.confidence for head in heads)
        if coverage < MIN_COVERAGE:
            self._costs[frame_id] = self.by_frame[frame_id] + float(max(blurs, default=FACELESS_COST))

    def poor_spans(self) -> list[tuple[int, int]]:
        """Return the ids of the first and the last frame of each poorly covered stretch, across short gaps."""
        ids = sorted(self.by_frame)
        poor = np.flatnonzero([self.by_frame[frame_id] < MIN_COVERAGE for frame_id in ids])
        runs = np.split(poor, np.flatnonzero(np.diff(poor) > MIN_POOR_FRAMES) + 1)
        return [(ids[run[0]], ids[run[-1]]) for run in runs if len(run) >= MIN_POOR_FRAMES]
