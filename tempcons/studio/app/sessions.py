"""The open files. One is closed, and its copy deleted, when no tab shows it any more and its export has ended."""

import asyncio

from aiohttp import WSCloseCode, web

from tempcons.studio.app.session import Session
from tempcons.studio.app.workspace import Workspace

MAX_SESSIONS = 4  # beyond this number, the oldest sessions without a tab are closed, such as those of scripts
GRACE_S = 60.0  # a session stays open this long without a tab, so that a reloaded tab can continue


class Sessions:
    """Holds the sessions, and knows the tabs of each by their sockets.

    Attributes:
        by_name: the oldest first.
    """

    def __init__(self, workspace: Workspace) -> None:
        self.by_name: dict[str, Session] = {}
        self._workspace = workspace
        self._tabs: dict[web.WebSocketResponse, Session] = {}
        self._closing: dict[Session, asyncio.Task] = {}

    def add(self, session: Session) -> None:
        """Add a session. The inversions of the other sessions are stopped, to free the processor."""
        for other in self.by_name.values():
            other.leave()
        self.by_name[session.name] = session
        for old in list(self.by_name.values())[:-MAX_SESSIONS]:
            self._release(old)

    async def hold(self, session: Session, request: web.Request) -> web.WebSocketResponse:
        """Keep a session open for as long as the request's WebSocket is. Unlike polling, that lasts in a hidden tab."""
        socket = web.WebSocketResponse()
        await socket.prepare(request)
        self._tabs[socket] = session
        if (closing := self._closing.pop(session, None)) is not None:
            closing.cancel()
        try:
            async for _ in socket:
                pass
        finally:
            del self._tabs[socket]
            self._release(session)
        return socket

    async def close_sockets(self, _: web.Application) -> None:
        """Close all sockets, which would keep the server from stopping."""
        for socket in list(self._tabs):
            await socket.close(code=WSCloseCode.GOING_AWAY)

    def _release(self, session: Session) -> None:
        if session not in self._tabs.values() and session not in self._closing:
            self._closing[session] = self._workspace.start(self._close(session))

    async def _close(self, session: Session) -> None:
        await asyncio.sleep(GRACE_S)
        session.leave()
        while session.exporting is not None and not session.exporting.done():
            await asyncio.wait([session.exporting])
            await asyncio.sleep(GRACE_S)  # meanwhile, other tabs show how the export ended
        del self.by_name[session.name], self._closing[session]
        await asyncio.to_thread(session.delete_files)
