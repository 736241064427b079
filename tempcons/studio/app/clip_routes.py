"""Routes under ``/clips``: open a file, render its frames, paint on it, and export it."""

import asyncio
import json
import math
import shutil
from contextlib import suppress
from dataclasses import asdict
from pathlib import Path

from aiohttp import web

from tempcons.errors import InputError, TempconsError
from tempcons.networks.weights.fetch import fetch_packaged
from tempcons.studio.app.export import Export
from tempcons.studio.app.finished import Results
from tempcons.studio.app.keyframes import bake_keyframe, painted_canvas, timeline_marks, without_keyframe
from tempcons.studio.app.library import Painting
from tempcons.studio.app.messages import describe_error
from tempcons.studio.app.opening import open_file
from tempcons.studio.app.pictures import PreviewImage, render_frame, render_portrait
from tempcons.studio.app.planning import plan_export
from tempcons.studio.app.preview import encode_jpeg
from tempcons.studio.app.session import Session
from tempcons.studio.app.sessions import Sessions
from tempcons.studio.app.transfers import SOURCE, download, download_filter, jpeg_response, receive
from tempcons.studio.app.workspace import Workspace
from tempcons.video.clip import DEMO, ClipConfig, find_source
from tempcons.video.span import Span


class ClipRoutes:
    """Serves the open files."""

    def __init__(self, workspace: Workspace, results: Results) -> None:
        self._workspace = workspace
        self._results = results
        self.sessions = Sessions(workspace)

    def routes(self) -> list[web.RouteDef]:
        gets = {"source": self.source, "frame": self.frame, "face": self.face, "part": self.still}
        gets |= {"canvas": self.canvas, "filter": self.filter, "hold": self.hold, "keyframes": self.keyframes}
        posts = {"face": self.choose_faces, "part": self.trim, "paint": self.paint, "unpaint": self.remove_keyframe}
        posts |= {"save": self.save, "stop": self.stop}
        return [
            web.get("/exports", self.exports),
            web.post("/clips", self.open),
            web.get("/clips/{clip}", self.state),
            *(web.get(f"/clips/{{clip}}/{name}", handler) for name, handler in gets.items()),
            *(web.post(f"/clips/{{clip}}/{name}", handler) for name, handler in posts.items()),
        ]

    def _session(self, request: web.Request) -> Session:
        session = self.sessions.by_name.get(request.match_info["clip"])
        if session is None:
            raise web.HTTPNotFound(text="This file is no longer open. Drop it again.")
        request[SOURCE] = session.clip.source
        return session

    async def open(self, request: web.Request) -> web.Response:
        """Open the file in the request's body, or the demo clip if no ``name`` is given."""
        is_demo = request.query.get("name", DEMO) == DEMO
        source = await asyncio.to_thread(_demo_clip) if is_demo else await receive(request, self._workspace)
        settings = self._workspace.options.apply
        folder = self._workspace.new_folder("previews")
        try:
            opened = await asyncio.to_thread(open_file, source, settings, folder)
            session = Session(opened, self._workspace)
            await session.choose([] if opened.chosen is None else [opened.places[opened.chosen]])
        except TempconsError as error:
            if not is_demo:
                shutil.rmtree(source.parent, ignore_errors=True)
            raise web.HTTPUnprocessableEntity(text=describe_error(error, source)) from error
        self.sessions.add(session)
        return web.json_response({"clip": session.name})

    async def state(self, request: web.Request) -> web.Response:
        """Return :meth:`Session.state`; ``brief`` leaves out the times of the frames."""
        return web.json_response(self._session(request).state("brief" not in request.query))

    async def hold(self, request: web.Request) -> web.WebSocketResponse:
        return await self.sessions.hold(self._session(request), request)

    async def exports(self, request: web.Request) -> web.Response:
        """List the latest export of each open file, so that any tab can follow and stop it."""
        states = ((session, session.export_state()) for session in self.sessions.by_name.values())
        return web.json_response(
            [{"clip": session.name, "name": session.clip.source.name, **state} for session, state in states if state]
        )

    async def source(self, request: web.Request) -> web.FileResponse:
        return web.FileResponse(self._session(request).clip.source)

    async def choose_faces(self, request: web.Request) -> web.Response:
        """Edit the faces at each ``place=320x180`` too."""
        await self._session(request).choose(request.query.getall("place"))
        return web.json_response({})

    async def trim(self, request: web.Request) -> web.Response:
        """Keep the part between the seconds ``from`` and ``to``."""
        session = self._session(request)
        session.trim(_number(request, "from"), _number(request, "to"))
        return web.json_response({"clip": session.name})

    async def frame(self, request: web.Request) -> web.Response:
        """Return the frame ``id`` with each ``person=smile:0.5+older:1@320x180``, between ``from`` and ``to``."""
        session = self._session(request)
        edits = await session.edits(request.query.getall("person", []))
        span = _span(request, session)
        return _picture_response(await render_frame(session, _frame_id(request, session), edits, span))

    async def face(self, request: web.Request) -> web.Response:
        """Return a small square with the face of ``person`` in the frame ``id``."""
        session = self._session(request)
        if edits := await session.edits([request.query["person"]]):
            person, choices = edits[0]
            return _picture_response(await render_portrait(session, _frame_id(request, session), person, choices))
        raise InputError("page", "First choose the face to edit")

    async def still(self, request: web.Request) -> web.Response:
        """Return the unedited frame at the second ``at``."""
        session = self._session(request)
        frame_id = min(session.frame_at(_number(request, "at")), len(session.frames) - 1)
        return jpeg_response(await self._workspace.paint(lambda: encode_jpeg(session.frames.take(frame_id))))

    async def canvas(self, request: web.Request) -> web.Response:
        """Return the frame ``id`` at full size, as a PNG to paint on; ``with`` names a painting to show on it."""
        session = self._session(request)
        frame_id = _frame_id(request, session)
        painting = self._painting(request)
        png = await asyncio.to_thread(painted_canvas, session, frame_id, painting.baked if painting else None)
        return download(png, f"{session.clip.source.stem}_frame_{frame_id}.png", "image/png")

    async def paint(self, request: web.Request) -> web.Response:
        """Bake the painted frame in the request's body; return its tile, and where paint was left out.

        ``with`` names the tile of a painting whose keyframes the new one has too.
        """
        session = self._session(request)
        picture = await receive(request, self._workspace)
        try:
            painting = await asyncio.to_thread(bake_keyframe, session, picture, self._painting(request))
        except TempconsError as error:
            message = describe_error(TempconsError("paint", error.what), picture, session.clip.source)
            hint = "Download a frame, edit the face, hair or clothes, and keep the whole head in the picture."
            raise web.HTTPUnprocessableEntity(text=f"{message}. {hint}") from error
        tile = self._workspace.library.add_painting(painting, session.clip.source)
        return web.json_response({"tiles": [asdict(tile)], "left_out": painting.baked.left_out})

    async def remove_keyframe(self, request: web.Request) -> web.Response:
        """Return the tile of the painting ``with`` without its keyframe ``id``; null if no keyframe is left."""
        session = self._session(request)
        painting = self._painting(request)
        if painting is None or (frame_id := _frame_id(request, session)) not in painting.pictures:
            raise InputError("page", "There is no such keyframe")
        rest = await asyncio.to_thread(without_keyframe, session, painting, frame_id)
        tile = None if rest is None else asdict(self._workspace.library.add_painting(rest, session.clip.source))
        return web.json_response({"tile": tile})

    async def keyframes(self, request: web.Request) -> web.Response:
        """Return the timeline's marks for the painting that ``with`` names; null if it isn't one of this file."""
        painting = self._painting(request)
        return web.json_response(painting and timeline_marks(painting.baked))

    def _painting(self, request: web.Request) -> Painting | None:
        source = self._session(request).clip.source
        return self._workspace.library.paintings.get((request.query.get("with", ""), source))

    async def filter(self, request: web.Request) -> web.Response:
        """Return the edits of ``person`` as a filter file."""
        session = self._session(request)
        label = self._workspace.library.label
        if edits := await session.edits([request.query["person"]]):
            person, choices = edits[0]
            resolved = await person.resolve_all(choices)
            if resolved.replacements:
                title = label(resolved.replacements[0].name)
                finding = f"“{title}” can't be a filter, because it needs a run on this video"
                raise InputError("page", finding, "turn it off to save the other edits")
            return await download_filter(resolved.filters, [label(choice.name) for choice in choices], self._workspace)
        raise InputError("page", "First choose the face to edit")

    async def save(self, request: web.Request) -> web.Response:
        """Export the edits, given as for :meth:`frame`. ``quality=best`` makes them by a full run."""
        session = self._session(request)
        edits = await session.edits(request.query.getall("person", []))
        is_best = request.query.get("quality") == "best"
        session.check_ready()
        plan = await plan_export(session, edits, _span(request, session), is_best)
        session.start_export(Export(plan, session.clip, self._workspace, self._results))
        return web.json_response({})

    async def stop(self, request: web.Request) -> web.Response:
        if (export := self._session(request).export) is not None:
            export.stop()
        return web.json_response({})


def _demo_clip() -> Path:
    fetch_packaged(["demo-clip"])
    return find_source(ClipConfig(DEMO))


def _number(request: web.Request, name: str) -> float:
    with suppress(KeyError, ValueError):
        value = float(request.query[name])
        if math.isfinite(value):
            return value
    raise web.HTTPBadRequest(text=f"The parameter {name} must be a number.")


def _frame_id(request: web.Request, session: Session) -> int:
    """Return the requested frame, or the nearest one that exists."""
    return min(max(int(_number(request, "id")), 0), len(session.frames) - 1)


def _span(request: web.Request, session: Session) -> Span:
    return Span.parse(request.query) if len(session.frames) > 1 else Span()


def _picture_response(picture: PreviewImage) -> web.Response:
    lacking = json.dumps({"pending": picture.pending, "missing": picture.missing, "notes": picture.notes})
    return jpeg_response(picture.jpeg, **{"X-Lacking": lacking})
