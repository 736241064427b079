"""Render one filter on everybody, or a different filter on each person."""

from collections.abc import Mapping, Sequence

from tempcons.compositing.renderer import Renderer
from tempcons.faces.head import TrackedHead
from tempcons.studio.filters.filter import Filter
from tempcons.video.buffer import FrameBuffer


class PeopleRenderer:
    """Renders each person's filter from ``by_person``. If that is empty, it renders ``filter_`` on all heads."""

    def __init__(self, filter_: Filter, by_person: Mapping[int, Filter], strength: float = 1.0) -> None:
        self._shared = None if by_person else Renderer(filter_.scaled(strength).layers)
        self._by_person = {person: Renderer(chosen.scaled(strength).layers) for person, chosen in by_person.items()}

    def fit(self, frame: FrameBuffer, heads: Sequence[TrackedHead], people: Sequence[int]) -> None:
        """Fit the filters to new tracks now, before other people's edits change the frame."""
        for head, track in heads:
            if renderer := self._shared or self._by_person.get(people[track]):
                renderer.fit(frame, head, track)

    def render(
        self,
        frame_id: int,
        frame: FrameBuffer,
        heads: Sequence[TrackedHead],
        people: Sequence[int],
        amount: float = 1.0,
    ) -> None:
        """Edit a frame in place; ``people`` has the person of each track."""
        if self._shared:
            self._shared.render(frame_id, frame, heads, amount)
        for tracked in sorted(heads, key=lambda tracked: tracked.head.pose.scale):  # the nearest head is on top
            if renderer := self._by_person.get(people[tracked.track]):
                renderer.render(frame_id, frame, [tracked], amount)
