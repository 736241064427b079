"""How well the keyframes cover a clip, and which frame to edit next."""

from dataclasses import dataclass, field

import numpy as np

from tempcons.faces.head import Head

MIN_COVERAGE = 0.5  # fraction of the edited part that must pass the forward-backward check
MIN_POOR_FRAMES = 3  # a shorter stretch is a blur or a blink of the tracker, which no keyframe helps
MOTION_COST = 0.05  # for a speed of one eye distance per second, as a blurred frame is hard to edit


@dataclass
class Coverage:
    """Collects the coverage of the frames that are rendered."""

    by_frame: dict[int, float] = field(default_factory=dict)  # in [0, 1], by frame id
    next_keyframe: Head | None = None  # the head of a sharp frame among the least covered
    _lowest_cost: float = np.inf

    def add(self, head: Head, coverage: float) -> None:
        """Record one frame."""
        self.by_frame[head.frame_id] = coverage
        cost = coverage + MOTION_COST * float(np.linalg.norm(head.velocity)) / head.pose.scale + 1 - head.confidence
        if coverage < MIN_COVERAGE and cost < self._lowest_cost:
            self.next_keyframe, self._lowest_cost = head, cost

    def poor_spans(self) -> list[tuple[int, int]]:
        """Return the ids of the first and the last frame of each poorly covered stretch, across short gaps."""
        ids = sorted(self.by_frame)
        poor = np.flatnonzero([self.by_frame[frame_id] < MIN_COVERAGE for frame_id in ids])
        runs = np.split(poor, np.flatnonzero(np.diff(poor) > MIN_POOR_FRAMES) + 1)
        return [(ids[run[0]], ids[run[-1]]) for run in runs if len(run) >= MIN_POOR_FRAMES]
