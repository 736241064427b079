"""A solver of the target: each frame keeps its shape, and gets the mean colours of the frames around it.

Colours are averaged along the edit's own flow, so shapes that wobble are registered and don't fade. The mean is
recursive, with one pass in each direction of time. Before that, each frame is mixed with its anchor, which removes slow
drift. Nothing is mixed where the flow is unreliable, where the source changes too, or where an eye or the mouth opens
or closes. The mean is solved at up to 256 px, and each frame keeps its own finest detail.

Images and flows are arrays, as in :mod:`tempcons.base.arrays`. Memory doesn't grow with the number of frames.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import lru_cache
from itertools import combinations

import cv2
import numpy as np

from tempcons.base.arrays import resized, size_of, warp
from tempcons.base.frames import Frames, reduced_size
from tempcons.base.runtime.streams import opencv_in_one_thread
from tempcons.base.runtime.threads import in_threads
from tempcons.consistency.additions.frame_links import FrameLink, SourcedFrame
from tempcons.consistency.edited_video import EditedVideo
from tempcons.consistency.solver.pixels import finest_detail, weighted

SOLVED_PX = 256  # larger frames are reduced to this longer side, and keep their own finer detail
BLOCK = 48  # frames that are solved at once
LOOK_AHEAD = 40  # further frames, at which the backward pass starts
MAX_MEMORY = 0.93  # with more, the frames beyond LOOK_AHEAD would be missed
# OpenCV's bicubic filter amplifies coarse detail and its bilinear filter damps it. Either would add up over the frames.
BILINEAR_SHARE = 0.6
PART_SPAN = 2  # a part may close too slowly to show between neighbours, so this many frames on either side count


@dataclass(frozen=True)
class Mean:
    """The weighted mean of some frames, on the grid of one of them."""

    colours: np.ndarray  # (h, w, 3)
    weight: np.ndarray  # (h, w) how many frames it holds

    @classmethod
    def of(cls, frame: np.ndarray) -> Mean:
        """Return the mean of a single frame (h, w, 3)."""
        return cls(frame, np.ones(size_of(frame), np.float32))

    def carried(self, link: FrameLink, factor: float) -> Mean:
        """Move the mean to the frame at which a link starts, and multiply its weight by the trust and a factor."""
        soft = warp(self.colours, link.flow)
        sharp = warp(self.colours, link.flow, sharp=True)
        colours = cv2.addWeighted(soft, BILINEAR_SHARE, sharp, 1 - BILINEAR_SHARE, 0)
        weight = factor * link.trust * warp(self.weight, link.flow)
        return Mean(colours, weight)

    def joined(self, other: Mean | None) -> Mean:
        """Return the mean of the frames of both."""
        if other is None:
            return self
        weight = self.weight + other.weight
        share = other.weight / weight
        colours = self.colours + weighted(other.colours - self.colours, share)
        return Mean(colours, weight)


@dataclass(frozen=True)
class LinkedFrame:
    """A frame that is ready for both passes."""

    colours: np.ndarray  # (h, w, 3) mixed with its anchors
    to_previous: FrameLink | None  # None for the first frame of a scene


class RegisteredMean:
    """Solves the frames of a direct edit in order. Nothing is mixed across a cut.

    Args:
        anchor_weight: how much the anchor counts in a frame, relative to the frame itself.
        data_weight: every other frame counts 1 + this times less, for each link that leads to it.
    """

    def __init__(self, edited: EditedVideo, anchor_weight: float, data_weight: float) -> None:
        self.edited = edited
        self.size = reduced_size(edited.frames.size, SOLVED_PX)
        self.memory = min(1 / (1 + data_weight), MAX_MEMORY)
        self.anchor_weight = anchor_weight * self.memory
        self.frame = lru_cache(8)(self._read)

    def __iter__(self) -> Iterator[np.ndarray]:
        """Yield the solved frames (H, W, 3), float32 from about 0 to 255."""
        means = (mean for scene in self.edited.scenes for mean in self._means(scene))
        return map(self._corrected, self.edited.frames.stream(), means, strict=True)

    def _means(self, scene: range) -> Iterator[Mean]:
        frames = list[LinkedFrame]()
        past = None
        for start in range(0, len(scene), BLOCK):
            missing = scene[start + len(frames) : start + BLOCK + LOOK_AHEAD]
            with opencv_in_one_thread():  # DIS gives another flow for each number of threads
                frames += in_threads(lambda position: self._linked(position, scene), missing)
            for frame, future in zip(frames[:BLOCK], self._futures(frames), strict=True):
                earlier = past and frame.to_previous and past.carried(frame.to_previous, self.memory)
                past = Mean.of(frame.colours).joined(earlier)
                yield past.joined(future)
            del frames[:BLOCK]

    def _futures(self, frames: Sequence[LinkedFrame]) -> list[Mean | None]:
        """Return the mean of all later frames, for each of the first BLOCK frames."""
        futures: list[Mean | None] = [None]
        for later in frames[:0:-1]:
            assert later.to_previous is not None
            from_later_on = Mean.of(later.colours).joined(futures[0])
            future = from_later_on.carried(later.to_previous.reversed(), self.memory)
            futures = [future, *futures[: BLOCK - 1]]
        return futures

    def _linked(self, position: int, scene: range) -> LinkedFrame:
        mean = Mean.of(self.frame(position).edit)
        shares = self.edited.window_shares(position) if self.anchor_weight else {}
        for window, share in shares.items():
            anchor = Mean.of(self.frame(window.anchor).edit)
            link = self._link(position, window.anchor)
            mean = mean.joined(anchor.carried(link, share * self.anchor_weight))
        if position == scene.start:
            return LinkedFrame(mean.colours, None)
        nearby = range(max(position - PART_SPAN, scene.start), min(position + PART_SPAN, scene.stop))
        return LinkedFrame(mean.colours, self._link(position, position - 1, nearby))

    def _link(self, position: int, other: int, nearby: Sequence[int] = ()) -> FrameLink:
        """Link two frames, except at parts that open or close between them, or between any two ``nearby`` frames."""
        link = FrameLink.between(self.frame(position), self.frame(other))
        masks = self.edited.masks
        side = self.size[0]
        if masks is None:
            return link
        firsts, seconds = zip(*combinations(nearby or (position, other), 2), strict=True)
        unoccluded = masks.unoccluded(firsts, seconds, side).amin((0, 1)).numpy()
        return replace(link, trust=link.trust * unoccluded)

    def _read(self, position: int) -> SourcedFrame:
        def small(frames: Frames) -> np.ndarray:
            return resized(frames.take(position), self.size).astype(np.float32)

        source = self.edited.aligned
        return SourcedFrame(small(self.edited.frames), None if source is None else small(source))

    def _corrected(self, frame: np.ndarray, mean: Mean) -> np.ndarray:
        """Give a frame (H, W, 3) a mean's colours. It keeps its finest detail, which no mean preserves."""
        change = mean.colours - resized(frame, self.size)
        size = size_of(frame)
        return frame + resized(change - finest_detail(change), size)
