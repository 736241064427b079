"""The server's view of a person's tracker, which runs in another process and keeps ahead of the player."""

import asyncio
from contextlib import suppress

import numpy as np

from tempcons.app.tracking import PreviewFrames, Tracked, track_frames
from tempcons.app.workspace import Workspace
from tempcons.errors import TempconsError

LOOKAHEAD = 45  # frames that are tracked beyond the last requested one
BATCH = 3  # frames per call; a request waits for the running call


class Heads:
    """One person's heads in a clip.

    Args:
        box: around the face in preview pixels, among several; None follows the largest face.
    """

    def __init__(self, frames: PreviewFrames, box: np.ndarray | None, workspace: Workspace) -> None:
        self._count, self._workspace = len(frames), workspace
        self._person = frames.clip.source, frames.folder, None if box is None else tuple(box.tolist())
        self._tracked: dict[int, Tracked | None] = {}
        self._latest, self._tracking = 0, asyncio.Lock()
        self._reading_ahead: asyncio.Task | None = None

    async def at(self, index: int, reads_ahead: bool = True) -> Tracked | None:
        """Return the head in a frame, or None if the frame doesn't show it.

        Raises:
            TempconsError: the file can't be decoded at this frame.
        """
        if reads_ahead:
            self._latest = index
        if index not in self._tracked:
            await self._track(index)
        if self._reading_ahead is None or self._reading_ahead.done():
            self._reading_ahead = self._workspace.start(self._read_ahead())
        return self._tracked[index]

    async def _track(self, index: int) -> None:
        async with self._tracking:
            if index not in self._tracked:
                indices = range(index, min(index + BATCH, self._count))
                self._tracked |= await self._workspace.track(track_frames, *self._person, indices)

    async def _read_ahead(self) -> None:
        with suppress(TempconsError):  # raised again when that frame is requested
            while True:
                ahead = range(self._latest, min(self._latest + LOOKAHEAD, self._count))
                if (index := next((index for index in ahead if index not in self._tracked), None)) is None:
                    return
                await self._track(index)
