"""The server's view of a person's tracker, which runs in another process and keeps ahead of the player."""

import asyncio
from contextlib import suppress

from tempcons.errors import TempconsError
from tempcons.studio.app.tracking import PreviewFrames, Subject, Tracked, track_frames
from tempcons.studio.app.workspace import Workspace

LOOKAHEAD = 45  # frames that are tracked beyond the last requested one
BATCH = 3  # frames per call to the tracker; few, because a request must wait for the running call


class Heads:
    """One person's heads in a clip, as tracked with the trained parser or with the openly licensed one."""

    def __init__(self, frames: PreviewFrames, subject: Subject, workspace: Workspace) -> None:
        self.subject = subject
        self._frames = frames
        self._workspace = workspace
        self._tracked: dict[bool, dict[int, Tracked | None]] = {False: {}, True: {}}
        self._latest = (0, False)
        self._tracking = asyncio.Lock()
        self._reading_ahead: asyncio.Task | None = None

    async def at(self, index: int, commercial_use: bool = False, reads_ahead: bool = True) -> Tracked | None:
        """Return the head in a frame, or None if the frame doesn't show it.

        Raises:
            TempconsError: the file can't be decoded at this frame.
        """
        if reads_ahead:
            self._latest = index, commercial_use
        if index not in self._tracked[commercial_use]:
            await self._track(index, commercial_use)
        if self._reading_ahead is None or self._reading_ahead.done():
            self._reading_ahead = self._workspace.start(self._read_ahead())
        return self._tracked[commercial_use][index]

    async def _track(self, index: int, commercial_use: bool) -> None:
        async with self._tracking:
            if index not in self._tracked[commercial_use]:
                indices = range(index, min(index + BATCH, len(self._frames)))
                person = self._frames.clip.source, self._frames.folder, self.subject, commercial_use
                self._tracked[commercial_use] |= await self._workspace.track(track_frames, *person, indices)

    async def _read_ahead(self) -> None:
        with suppress(TempconsError):  # the error is raised again when that frame is requested
            while True:
                latest, commercial_use = self._latest
                ahead = range(latest, min(latest + LOOKAHEAD, len(self._frames)))
                index = next((index for index in ahead if index not in self._tracked[commercial_use]), None)
                if index is None:
                    return
                await self._track(index, commercial_use)
