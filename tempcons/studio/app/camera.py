"""Routes for the camera. The browser sends its frames over a WebSocket, and gets each one back with the filters."""

import asyncio
import base64
import json
from collections import deque
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import asdict
from datetime import datetime
from functools import partial
from pathlib import Path

from aiohttp import WSCloseCode, web

from tempcons.errors import ConfigError, TempconsError
from tempcons.faces.head import Head, TrackedHead
from tempcons.faces.masks.choice import choose_parser
from tempcons.faces.tracking.selection import PersonChoice
from tempcons.faces.tracking.tracker import Tracker
from tempcons.studio.app.finished import Results
from tempcons.studio.app.library import Choice, parse_person
from tempcons.studio.app.messages import describe_error
from tempcons.studio.app.preview import (
    PreviewRenderer,
    Weighted,
    allows_commercial_use,
    decode_jpeg,
    encode_jpeg,
    render_tile,
)
from tempcons.studio.app.transfers import download_filter, jpeg_response, receive
from tempcons.studio.app.workspace import Workspace
from tempcons.studio.keyframes.canvas import frontal_cost
from tempcons.video.buffer import RgbBuffer
from tempcons.video.clip import ClipConfig, open_clip
from tempcons.video.output import Targets, write_full

FPS = 30.0  # the frame rate that is assumed for motion blur
POSTER_FRAMES = 20  # the tiles show the best of this many first frames with a face


class LiveEditor:
    """Tracks all faces in frames that arrive one by one, without waiting for later ones, and paints filters on them.

    Attributes:
        candidates: the first frames with a face, for the tiles: each with its cost and its largest head.
        notes: the warnings about the nearest face, by tile.
    """

    def __init__(self) -> None:
        self.candidates: list[tuple[float, Head, RgbBuffer]] = []
        self.notes: dict[str, list[str]] = {}
        self._arrived = deque[RgbBuffer]()
        self._renderer = PreviewRenderer()
        # The running tracker. Its key says whether it uses the openly licensed parser.
        self._tracked: dict[bool, Iterator[tuple[RgbBuffer, list[TrackedHead]]]] = {}

    def edit(self, image: str, filters: Sequence[Weighted]) -> bytes:
        """Edit a JPEG in a data URL, and return a JPEG."""
        source = RgbBuffer(decode_jpeg(base64.b64decode(image.partition(",")[2])))
        self._arrived.append(source)
        if (is_open := allows_commercial_use(filters)) not in self._tracked:
            tracker = Tracker(PersonChoice("all"), choose_parser(is_open), FPS, lag=0)
            self._tracked = {is_open: tracker(iter(self._arrived.popleft, None))}
            self._renderer = PreviewRenderer()
        heads = sorted(next(self._tracked[is_open])[1], key=lambda tracked: tracked.head.pose.scale)
        frame = RgbBuffer(source.pixels)
        for head, track in heads:  # the nearest head is rendered last, on top
            self.notes = self._renderer.render(filters, head, frame, track, lambda head=head: (head, source))  # type: ignore[misc]
        if heads and len(self.candidates) < POSTER_FRAMES:
            self.candidates.append((frontal_cost(heads[-1].head), heads[-1].head, source))
        return encode_jpeg(frame.pixels)


class CameraRoutes:
    """Edits the camera's frames, passes them on to clean views, and stores recordings."""

    def __init__(self, workspace: Workspace, results: Results) -> None:
        self._workspace = workspace
        self._results = results
        self._sockets: set[web.WebSocketResponse] = set()
        self._viewers: dict[web.WebSocketResponse, asyncio.Queue[bytes]] = {}
        self._editor: LiveEditor | None = None  # the editor of the camera that connected last

    def routes(self) -> list[web.RouteDef]:
        return [
            web.get("/camera/edit", self.edit),
            web.get("/camera/watch", self.watch),
            web.get("/camera/face", self.face),
            web.get("/camera/filter", self.filter),
            web.post("/camera/recordings", self.add_recording),
        ]

    async def close(self, _: web.Application) -> None:
        """Close all sockets, which would keep the server from stopping."""
        for socket in [*self._sockets, *self._viewers]:
            await socket.close(code=WSCloseCode.GOING_AWAY)

    async def edit(self, request: web.Request) -> web.WebSocketResponse:
        """Answer each message ``{"image": DATA_URL, "person": "beard:1+glasses:1"}`` with a JPEG, in order.

        Text messages say ``{"ready": true}`` once there is a face for the tiles, or ``{"error": TEXT}`` before the
        socket closes. With ``"notes": true``, they also say ``{"notes": {TILE: [TEXT]}}`` when the warnings change.
        """
        socket = web.WebSocketResponse(compress=False)
        editor = LiveEditor()
        is_ready = False
        await socket.prepare(request)
        self._sockets.add(socket)
        self._editor = editor
        try:
            await asyncio.to_thread(choose_parser, commercial_use=False)
            async for message in socket:
                values = json.loads(message.data)
                filters = self._filters(parse_person(values["person"])[1])
                notes = editor.notes
                jpeg = await self._workspace.paint(partial(editor.edit, values["image"], filters))
                await socket.send_bytes(jpeg)
                self._broadcast(jpeg)
                if editor.notes != notes and values.get("notes"):
                    await socket.send_json({"notes": editor.notes})
                if not is_ready and (is_ready := len(editor.candidates) == POSTER_FRAMES):
                    await socket.send_json({"ready": True})
        except ConnectionError:
            pass  # the page was closed
        except (TempconsError, ValueError) as error:
            await socket.send_json({"error": describe_error(error) if isinstance(error, TempconsError) else str(error)})
        finally:
            self._sockets.discard(socket)
            self._broadcast(b"")
        return socket

    async def watch(self, request: web.Request) -> web.WebSocketResponse:
        """Send the edited frames to a clean view; an empty message means that the camera is off."""
        socket = web.WebSocketResponse(compress=False)
        newest = asyncio.Queue[bytes](1)
        await socket.prepare(request)

        async def forward() -> None:
            with suppress(ConnectionError):
                while True:
                    await socket.send_bytes(await newest.get())

        self._viewers[socket] = newest
        forwarding = asyncio.create_task(forward())
        try:
            async for _ in socket:
                pass
        finally:
            forwarding.cancel()
            del self._viewers[socket]
        return socket

    def _broadcast(self, jpeg: bytes) -> None:
        """Hand a frame to each viewer. A slow one skips frames, and never holds up the camera."""
        for newest in self._viewers.values():
            if newest.full():
                newest.get_nowait()
            newest.put_nowait(jpeg)

    async def face(self, request: web.Request) -> web.Response:
        """Return the small picture of a tile: ``person=beard:1``."""
        if self._editor is None or not self._editor.candidates:
            raise web.HTTPNotFound(text="The camera hasn't seen a face yet.")
        _, head, source = min(self._editor.candidates, key=lambda candidate: candidate[0])
        filters = self._filters(parse_person(request.query["person"])[1])
        return jpeg_response(await self._workspace.paint(partial(render_tile, filters, head, RgbBuffer(source.pixels))))

    async def filter(self, request: web.Request) -> web.Response:
        """Return the edits of ``person`` as a filter file."""
        choices = parse_person(request.query["person"])[1]
        labels = [self._workspace.library.label(choice.name) for choice in choices]
        return await download_filter(self._filters(choices), labels, self._workspace)

    async def add_recording(self, request: web.Request) -> web.Response:
        """Save the browser's recording, the request's body, as a result."""
        video = await asyncio.to_thread(self._convert, await receive(request, self._workspace))
        name = f"Camera {datetime.now():%Y-%m-%d %H.%M.%S}"
        folder = self._results.new_folder()
        finished = await asyncio.to_thread(self._results.add, folder, video, extras=[], name=name, command="")
        return web.json_response(asdict(finished))

    def _convert(self, recording: Path) -> Path:
        """Encode a recording like any other result: browsers write WebM without a duration, which phones don't play."""
        clip = open_clip(ClipConfig(str(recording)))
        return write_full(Targets(recording.parent), clip, clip, self._workspace.options.apply.render, "camera")["full"]

    def _filters(self, choices: Sequence[Choice]) -> list[Weighted]:
        filters = []
        for choice in choices:
            if (filter_ := self._workspace.library.find(choice)) is None:
                raise ConfigError("page", f"{choice.name} needs a video or a photo", "save it as a filter from there")
            filters.append(Weighted(filter_, choice.strength, choice.name))
        return filters
