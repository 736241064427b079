"""The page's web application. :mod:`.access` decides whom it answers."""

import asyncio
import logging
import secrets
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import asdict
from pathlib import Path

from aiohttp import web

from tempcons.errors import ConfigError, InputError, TempconsError, WeightsError
from tempcons.networks.weights import registry
from tempcons.networks.weights.arrays import holds_style
from tempcons.networks.weights.fetch import fetch_packaged
from tempcons.studio.app import generator_process, tracking
from tempcons.studio.app.access import Access, Handler
from tempcons.studio.app.camera import CameraRoutes
from tempcons.studio.app.clip_routes import ClipRoutes
from tempcons.studio.app.finished import REPORTS_ROUTE, RESULTS_ROUTE, Results
from tempcons.studio.app.messages import UNUSABLE_FILTER, describe_error
from tempcons.studio.app.options import Options
from tempcons.studio.app.playback import PlayableCopies, poster
from tempcons.studio.app.sliders import baked_edits
from tempcons.studio.app.tiles import OWN, read_text
from tempcons.studio.app.transfers import SOURCE, jpeg_response, receive
from tempcons.studio.app.workspace import Workspace
from tempcons.studio.filters.file import load_filter
from tempcons.studio.prompts.editor import check_characters

log = logging.getLogger(__name__)

PAGE = Path(__file__).parent / "page"
REPORT = Path(__file__).parents[2] / "run" / "report" / "page_assets"  # has the script that keeps videos in step


class Server:
    """Serves the page.

    Args:
        settings: for all runs, as on the command line.
        temporary: a folder for uploads and the cache, which the caller deletes.

    Raises:
        ConfigError: wrong settings, or an ``output.root`` that can't be created.
    """

    def __init__(self, settings: Sequence[str], temporary: Path) -> None:
        self.options = Options.parse(settings, temporary)
        self.access = Access()
        self.workspace = Workspace(self.options)
        self.results = Results(self.options.results, temporary / "runs")
        self.clips = ClipRoutes(self.workspace, self.results)
        self.camera = CameraRoutes(self.workspace, self.results)
        self._instance = secrets.token_hex(8)
        self._copies = PlayableCopies(self.workspace)
        self.results.runs.mkdir(parents=True, exist_ok=True)
        try:
            self.results.root.mkdir(parents=True, exist_ok=True)
        except OSError as error:
            finding = f"can't create {self.results.root} ({error.strerror})"
            raise ConfigError("output", finding, "set output.root to another folder") from error

    def application(self) -> web.Application:
        """Create the application with all routes."""
        application = web.Application(middlewares=[explain_errors, self.access.guard])
        application.add_routes(
            [
                web.get("/", self.page),
                web.get("/clean", self.clean_view),
                web.get("/tiles", self.tiles),
                web.post("/words", self.words),
                web.post("/filters", self.add_filter),
                web.delete("/filters/{name}", self.remove_filter),
                web.get("/finished", self.finished),
                web.get("/finished/{id}/playable", self.playable),
                web.get("/finished/{id}/poster", self.poster),
                web.delete("/finished/{id}", self.delete),
                *self.clips.routes(),
                *self.camera.routes(),
                web.static("/page", PAGE),
                web.static("/report", REPORT),
                web.static(RESULTS_ROUTE, self.results.root),
                web.static(REPORTS_ROUTE, self.results.runs),
            ]
        )
        application.on_shutdown.extend([self.camera.close, self.clips.sessions.close_sockets])
        application.on_response_prepare.extend([self._add_headers, self.access.add_headers])
        return application

    async def load_networks(self) -> None:
        """Start the helper processes, check all settings and fetch the generator, while the page is already served.

        Raises:
            TempconsError: wrong settings, or files that can't be fetched.
        """
        await self.workspace.track(tracking.prepare)
        await self.workspace.generate(generator_process.prepare, self.options.arguments)

    def stop(self) -> None:
        """End all processes and threads."""
        self._copies.close()
        self.workspace.close()

    async def _add_headers(self, request: web.Request, response: web.StreamResponse) -> None:
        """Keep the browser from mixing in cached scripts of another version, and let an open page notice a restart."""
        response.headers.setdefault("Cache-Control", "no-cache")
        response.headers["X-Instance"] = self._instance

    async def page(self, request: web.Request) -> web.FileResponse:
        return web.FileResponse(PAGE / "index.html")

    async def clean_view(self, request: web.Request) -> web.FileResponse:
        return web.FileResponse(PAGE / "clean.html")

    async def tiles(self, request: web.Request) -> web.Response:
        """List the tiles, and name the edits that are baked from one frame, and the folder of the results."""
        tiles = [asdict(tile) for tile in self.workspace.library.tiles.values()]
        return web.json_response({"tiles": tiles, "baked": baked_edits(), "results": str(self.results.root)})

    async def words(self, request: web.Request) -> web.Response:
        """Return the tiles for ``text``, the notes on how it was read, and whether faces can show it.

        The JSON body may give the group of each tile that is on, by its name. The answer's ``turned_off`` lists
        those of them that the text negates.

        A prompt needs the text model, which is fetched if it is missing. With ``ask``, the answer is its size instead.
        """
        bundled = [tile for tile in self.workspace.library.tiles.values() if tile.section != OWN]
        text = request.query["text"]
        family = self.options.family
        chosen = await request.json() if request.can_read_body else {}
        reading, tiles, turned_off = read_text(text, bundled, chosen)
        answer = {"tiles": list(map(asdict, tiles)), "turned_off": turned_off, "shown": True, "notes": reading.notes}
        if len(tiles) > 1 or any(wish.strength != 1 for wish in reading.requests):  # one plain tile explains itself
            answer["reading"] = str(reading)
        if not (prompts := [tile.name for tile in tiles if tile.section == OWN and not tile.is_filter]):
            return web.json_response(answer)
        for prompt in prompts:
            check_characters(prompt)  # a text of emoji alone leaves no name for its tile
        names = await self.workspace.generate(generator_process.files_for_text, prompts, family)
        missing = [entry for entry in map(registry.entry, names) if not entry.path.is_file()]
        if "ask" in request.query and (size := sum(entry.first_bytes or 0 for entry in missing)):
            return web.json_response({"download_mb": round(size / 1e6), "notes": reading.notes})
        await asyncio.to_thread(fetch_packaged, names)
        is_shown = await self.workspace.generate(generator_process.is_renderable_text, prompts, family)
        return web.json_response(answer | {"shown": is_shown})

    async def add_filter(self, request: web.Request) -> web.Response:
        """Load the filter or style file in the request's body, and return the tiles of its parts."""
        path = request[SOURCE] = await receive(request, self.workspace)
        library = self.workspace.library
        if holds_style(path):
            with _refuse_unusable(path):
                await self.workspace.generate(generator_process.check_style, path, self.options.family)
            tiles = [library.add_style(path, self.options.own_edits)]
        else:
            with _refuse_unusable(path):
                filter_ = await asyncio.to_thread(load_filter, path)
            tiles = library.add_filter(filter_, path)
        return web.json_response({"tiles": [asdict(tile) for tile in tiles]})

    async def remove_filter(self, request: web.Request) -> web.Response:
        """Remove the tile of a loaded filter or style."""
        tile = self.workspace.library.tiles.get(request.match_info["name"])
        if tile is None or not tile.parts:
            raise web.HTTPNotFound(text="No such filter is loaded.")
        self.workspace.library.remove(tile.name)
        return web.json_response({})

    async def finished(self, request: web.Request) -> web.Response:
        """List the results, the newest first."""
        return web.json_response([asdict(result) for result in await asyncio.to_thread(self.results.newest_first)])

    async def playable(self, request: web.Request) -> web.FileResponse:
        """Return a copy of a saved video that every browser plays."""
        return web.FileResponse(await self._copies.get(self._result_file(request)))

    async def poster(self, request: web.Request) -> web.Response:
        """Return the first frame of a saved video."""
        return jpeg_response(await asyncio.to_thread(poster, self._result_file(request)))

    def _result_file(self, request: web.Request) -> Path:
        if (file := self.results.file_of(request.match_info["id"])) is None:
            raise web.HTTPNotFound(text="This result has been deleted.")
        return file

    async def delete(self, request: web.Request) -> web.Response:
        if not await asyncio.to_thread(self.results.delete, request.match_info["id"]):
            raise web.HTTPNotFound(text="This result has been deleted already.")
        return web.json_response({})


@contextmanager
def _refuse_unusable(path: Path) -> Iterator[None]:
    """Answer any fault of a filter or style file with one message. Only the terminal gets the details of its format."""
    try:
        yield
    except (InputError, WeightsError) as error:
        log.warning("%s", error)
        raise web.HTTPUnprocessableEntity(text=UNUSABLE_FILTER.format(name=path.name)) from error


@web.middleware
async def explain_errors(request: web.Request, handler: Handler) -> web.StreamResponse:
    """Answer an error that the user can fix with its message. The terminal gets the full one, with all remedies."""
    try:
        return await handler(request)
    except TempconsError as error:
        log.warning("%s", error)
        raise web.HTTPUnprocessableEntity(text=describe_error(error, request.get(SOURCE))) from error
