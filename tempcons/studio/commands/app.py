"""``tempcons app``: serve the page on this machine until Ctrl-C."""

import asyncio
import signal
import tempfile
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

try:
    from aiohttp import web
except ImportError as error:
    raise SystemExit('error: the page needs aiohttp; run: pip install "tempcons[app]"') from error

from tempcons.base.runtime.allocator import keep_freed_memory
from tempcons.base.runtime.streams import opencv_in_one_thread
from tempcons.commands import new_parser
from tempcons.studio.app.peers import lists_all_owners
from tempcons.studio.app.server import Server

HOST = "127.0.0.1"


async def serve(settings: list[str], port: int) -> None:
    """Serve the page until the program is stopped. Uploads and the cache are deleted then."""
    with tempfile.TemporaryDirectory(prefix="tempcons-", ignore_cleanup_errors=True) as temporary:
        server = Server(settings, Path(temporary))
        runner = web.AppRunner(server.application(), handle_signals=True, access_log=None, shutdown_timeout=1.0)
        await runner.setup()
        try:
            await web.TCPSite(runner, HOST, port).start()
        except OSError as error:
            raise SystemExit(f"error: port {port} is in use; set --port=0 for a free one") from error
        try:
            _stop_on_hangup()
            query = "" if lists_all_owners() else f"/?token={server.access.token}"
            print(f"open http://{HOST}:{runner.addresses[0][1]}{query}", flush=True)
            with opencv_in_one_thread():  # a face is too small for its thread pool
                await server.load_networks()
                await asyncio.Event().wait()
        finally:
            server.stop()
            await runner.cleanup()
            await asyncio.get_running_loop().shutdown_default_executor()  # its threads may still write there


def _stop_on_hangup() -> None:
    """Stop as on Ctrl-C when the terminal is closed, unless ``nohup`` has said to ignore that."""
    if not hasattr(signal, "SIGHUP") or signal.getsignal(signal.SIGHUP) == signal.SIG_IGN:
        return

    def stop(*_: object) -> None:
        signal.signal(signal.SIGHUP, signal.SIG_IGN)  # the shell and the terminal each send one
        signal.raise_signal(signal.SIGTERM)

    signal.signal(signal.SIGHUP, stop)


def main(arguments: Sequence[str]) -> None:
    """Parse the arguments, and serve the page."""
    parser = new_parser("app", "Edit a face in a video, a photo or the camera, in the browser.")
    parser.add_argument("settings", nargs="*", help="settings for all of the page's runs, such as trainer=24gb")
    parser.add_argument("--port", type=int, default=7860, help="default 7860; 0 takes a free port")
    parsed = parser.parse_args(arguments)
    keep_freed_memory()
    with suppress(web.GracefulExit, KeyboardInterrupt):
        asyncio.run(serve(parsed.settings, parsed.port))
