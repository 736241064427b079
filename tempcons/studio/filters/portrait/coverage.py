"""How well the keyframes cover a clip, and which frame to edit next."""

from collections.abc import Sequence
from dataclasses import dataclass, field

import numpy as np

from tempcons.faces.head import Head

MIN_COVERAGE = 0.5  # fraction of the edited part that must pass the forward-backward check
MIN_POOR_FRAMES = 3  # fewer poor frames in a row are motion blur or a tracking error, which no keyframe would fix
# A frame's cost as the next keyframe grows by this much per eye distance per second: blurred frames are hard to edit.
MOTION_COST = 0.05
FACELESS_COST = 0.5  # cost of a frame without a face, because a keyframe with a face serves more frames


@dataclass
class Coverage:
    """Collects the coverage of the frames that are rendered."""

    by_frame: dict[int, float] = field(default_factory=dict)  # the coverage in [0, 1] of each frame, by frame id
    # The cost of each poorly covered frame, by frame id. The cheapest frame is suggested as the next keyframe.
    _costs: dict[int, float] = field(default_factory=dict)

    @property
    def next_frame_id(self) -> int | None:
        """The id of the frame to edit next: a sharp one among the least covered. None if all are well covered."""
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
