"""``tempcons app``: serve the page on this machine until Ctrl-C."""

import argparse
import asyncio
import tempfile
from collections.abc import Sequence
from pathlib import Path

try:
    from aiohttp import web
except ImportError as error:
    raise SystemExit('error: the page needs aiohttp; run: pip install "tempcons[app]"') from error

from tempcons.app.server import Server
from tempcons.errors import TempconsError

HOST = "127.0.0.1"


async def serve(settings: list[str], port: int) -> None:
    """Serve the page until the program is stopped; uploads go with it."""
    with tempfile.TemporaryDirectory(prefix="tempcons-", ignore_cleanup_errors=True) as temporary:
        server = Server(settings, Path(temporary))
        runner = web.AppRunner(server.application(), handle_signals=True)
        await runner.setup()
        try:
            await web.TCPSite(runner, HOST, port).start()
        except OSError as error:
            raise SystemExit(f"error: port {port} is in use; set --port=0 for a free one") from error
        print(f"open http://{HOST}:{runner.addresses[0][1]}", flush=True)
        try:
            await server.load_networks()
            await asyncio.Event().wait()
        finally:
            server.stop()
            await runner.cleanup()
            await asyncio.get_running_loop().shutdown_default_executor()  # it may still write what must go now


def main(arguments: Sequence[str]) -> None:
    """Read the arguments, and serve the page."""
    parser = argparse.ArgumentParser(prog="tempcons app", description="Edit a face in a video, by sliders.")
    parser.add_argument("settings", nargs="*", help="of all runs, as for train.py: trainer=24gb clip.num_frames=60")
    parser.add_argument("--port", type=int, default=7860)
    given = parser.parse_args(arguments)
    try:
        asyncio.run(serve(given.settings, given.port))
    except TempconsError as error:
        raise SystemExit(f"error: {error}") from None
    except (web.GracefulExit, KeyboardInterrupt):
        pass
