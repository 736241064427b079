"""Random access to a clip's frames at preview size, and to one person's heads in them.

The tracker of ``tempcons apply`` follows the requested frames, and restarts wherever the user jumps to. Indices are
frame ids, because the preview covers the whole file.
"""

from collections.abc import Iterator
from dataclasses import replace
from functools import lru_cache
from pathlib import Path
from typing import NamedTuple

import cv2
import numpy as np

from tempcons.base.runtime.new_files import write_atomically
from tempcons.faces.head import Head
from tempcons.faces.head_sequence import HeadSequence, pack_heads, unpack_heads
from tempcons.faces.masks.choice import TrainedParser, choose_parser
from tempcons.faces.tracking.selection import PersonChoice
from tempcons.faces.tracking.tracker import Tracker
from tempcons.studio.app.preview import decode_jpeg, encode_jpeg
from tempcons.video.buffer import RgbBuffer
from tempcons.video.clip import ClipConfig, open_clip
from tempcons.video.clip_frames import Clip

VIDEO_PX, PHOTO_PX = 960, 1600  # the longer side of a preview, at most
MAX_TRACKERS = 16  # the number of trackers that are kept; each holds a decoder
MAX_GAP = 15  # frames that are tracked to reach a requested one; beyond that, restarting there is faster


class PreviewFrames:
    """A clip's frames at preview size. Decoded ones are kept as JPEG in ``folder``, because seeking is slow.

    Attributes:
        scale: preview pixels per source pixel, at most 1.
    """

    def __init__(self, clip: Clip, folder: Path) -> None:
        self.clip = clip
        self.folder = folder
        self.scale = min(1.0, (VIDEO_PX if len(clip.frames) > 1 else PHOTO_PX) / max(clip.frames.size))

    def __len__(self) -> int:
        return len(self.clip.frames)

    def take(self, index: int) -> np.ndarray:
        """Return one frame (H, W, 3) uint8."""
        if (path := self.folder / f"{index}.jpg").exists():
            return decode_jpeg(path.read_bytes())
        return self._store(index, self.clip.frames.take(index))

    def stream(self, start: int) -> Iterator[np.ndarray]:
        """Yield the frames from ``start`` on."""
        for index, frame in enumerate(self.clip.frames.select(range(start, len(self))).stream(), start):
            yield self._store(index, frame)

    def downscale(self, frame: np.ndarray) -> np.ndarray:
        """Resize a frame of the source to preview size."""
        size = [max(1, round(self.scale * side)) for side in frame.shape[1::-1]]
        return frame if self.scale == 1 else cv2.resize(frame, size, interpolation=cv2.INTER_AREA)

    def _store(self, index: int, frame: np.ndarray) -> np.ndarray:
        frame = self.downscale(frame)
        if not (path := self.folder / f"{index}.jpg").exists():
            write_atomically(path, encode_jpeg(frame))  # the server and the tracker's process share the folder
        return frame


class Tracked(NamedTuple):
    """A person's head in one frame."""

    packed: HeadSequence  # the head as a sequence of one frame, which takes a tenth of the memory of a :class:`Head`
    start: int  # the first frame of its track
    packed_first: HeadSequence  # the head in the frame ``start``

    def head(self, frame_id: int = 0) -> Head:
        return replace(self.packed.head(0), frame_id=frame_id)

    def first_seen(self, frames: PreviewFrames) -> tuple[Head, RgbBuffer]:
        return self.packed_first.head(0), RgbBuffer(frames.take(self.start))


class Subject(NamedTuple):
    """Whom the preview follows."""

    first_frame: int  # the frame in which the person is chosen
    face: str  # "auto" or "largest"
    box: tuple[float, ...] | None  # the face's box in preview pixels, if there are several faces


class PersonTracker:
    """Tracks one person through the preview frames, on demand."""

    def __init__(self, frames: PreviewFrames, subject: Subject, commercial_use: bool) -> None:
        self._frames = frames
        self._subject = subject
        self._parser = choose_parser(commercial_use)
        self._appearances: list[np.ndarray] = []  # used to recognise the person after a jump
        self._tracked: dict[int, Tracked | None] = {}
        self._pass: Iterator[None] | None = None  # tracks one more frame with each step
        self._next = 0  # the frame that the pass tracks next

    def at(self, index: int) -> Tracked | None:
        """Return the head in a frame, or None if the frame doesn't show it.

        Raises:
            TempconsError: the file can't be decoded at this frame.
        """
        if not self._tracked and index != self._subject.first_frame:
            self.at(self._subject.first_frame)
        if index not in self._tracked:
            steps = self._pass
            self._pass = None  # an error ends the pass
            if steps is None or not self._next <= index <= self._next + MAX_GAP:
                steps = self._track_from(index)
            while index not in self._tracked:
                next(steps)
            self._pass = steps
        return self._tracked[index]

    def _track_from(self, start: int) -> Iterator[None]:
        choice = PersonChoice(self._subject.face, self._subject.box, tuple(self._appearances))
        tracker = Tracker(choice, self._parser, self._frames.clip.fps)
        starts: dict[int, tuple[int, HeadSequence]] = {}
        for index, heads in enumerate(tracker.heads(map(RgbBuffer, self._frames.stream(start))), start):
            tracked = None
            for head, track in heads:  # there is at most one head
                if track not in starts:
                    self._appearances.append(tracker.appearances[track])
                packed = HeadSequence(**unpack_heads(pack_heads([head])))
                tracked = Tracked(packed, *starts.setdefault(track, (index, packed)))
            self._tracked[index] = tracked
            self._next = index + 1
            yield


def prepare() -> None:
    """Load the head parser, so that the first file needn't wait for it."""
    TrainedParser()


def track_frames(
    source: Path, folder: Path, subject: Subject, commercial_use: bool, indices: range
) -> dict[int, Tracked | None]:
    """Return a person's heads in some frames. Calls for the same person continue with the same tracker."""
    return {index: _tracker(source, folder, subject, commercial_use).at(index) for index in indices}


@lru_cache(maxsize=MAX_TRACKERS)
def _tracker(source: Path, folder: Path, subject: Subject, commercial_use: bool) -> PersonTracker:
    return PersonTracker(PreviewFrames(open_clip(ClipConfig(str(source))), folder), subject, commercial_use)
