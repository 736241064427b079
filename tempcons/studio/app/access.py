"""Who may use the server: only the user who started it, and no page of another site in that user's browser.

The routes read and write files with that user's rights, and every user of a machine can connect to 127.0.0.1.
"""

import asyncio
import os
import secrets
import tempfile
from collections.abc import Awaitable, Callable
from functools import cached_property
from pathlib import Path
from urllib.parse import urlsplit
from weakref import WeakSet

from aiohttp import web

from tempcons.errors import ConfigError
from tempcons.studio.app.peers import is_own_connection

LOCAL = ("127.0.0.1", "localhost")
PAGES = ("/", "/clean")  # the pages that other sites may link to
TOKEN_FILE = "~/.cache/tempcons/app_token"  # not in TEMPCONS_CACHE, which a lab may share
TOKEN_BYTES = 24
PROTECTIVE_HEADERS = {
    "Content-Security-Policy": "frame-ancestors 'self'",
    "Cross-Origin-Resource-Policy": "same-origin",
    "X-Content-Type-Options": "nosniff",
}
SENT_TOKEN = web.RequestKey("sent_token", bool)

Handler = Callable[[web.Request], Awaitable[web.StreamResponse]]


class Access:
    """Admits connections that the system attributes to this user, and requests that carry the user's token."""

    def __init__(self) -> None:
        self._own_connections = WeakSet[asyncio.BaseTransport]()
        # Browsers send a cookie to all ports of a host. So the cookie has its own secret, valid only for this server.
        self._cookie = secrets.token_hex(TOKEN_BYTES)

    @cached_property
    def token(self) -> str:
        """The secret in ``TOKEN_FILE``. It outlasts the server, so that bookmarks and OBS keep working.

        Raises:
            ConfigError: the file can't be read or created.
        """
        try:
            return _load_token(Path(os.path.expanduser(TOKEN_FILE)))
        except OSError as error:
            finding = f"can't keep the page's token in {TOKEN_FILE} ({error.strerror})"
            raise ConfigError("page", finding, "make that folder writable") from error

    @web.middleware
    async def guard(self, request: web.Request, handler: Handler) -> web.StreamResponse:
        """Answer other sites and other users with 403."""
        if _is_from_other_site(request):
            raise web.HTTPForbidden(text="This page is for this machine alone, and no other site may use it.")
        has_cookie = _is_equal(request.cookies.get(_cookie_name(request), ""), self._cookie)
        if not has_cookie and not await self._is_from_owner(request):
            bearer = request.headers.get("Authorization", "").removeprefix("Bearer ")
            if not _is_equal(request.query.get("token", bearer), self.token):
                raise web.HTTPForbidden(
                    text="This page answers only the user who started it. "
                    f"If that is you, add ?token= and the contents of {TOKEN_FILE} to the address."
                )
            request[SENT_TOKEN] = True
        return await handler(request)

    async def add_headers(self, request: web.Request, response: web.StreamResponse) -> None:
        """Forbid other sites to frame or embed a response, and let a browser that sent the token go on without it."""
        response.headers.update(PROTECTIVE_HEADERS)
        if request.get(SENT_TOKEN):
            cookie = f"{_cookie_name(request)}={self._cookie}; Path=/; HttpOnly; SameSite=Lax"
            response.headers.add("Set-Cookie", cookie)

    async def _is_from_owner(self, request: web.Request) -> bool:
        if (transport := request.transport) is None:
            return False
        if transport not in self._own_connections:
            client = transport.get_extra_info("peername")
            server = transport.get_extra_info("sockname")
            if client and await asyncio.to_thread(is_own_connection, client[:2], server[:2]):
                self._own_connections.add(transport)
        return transport in self._own_connections


def _is_from_other_site(request: web.Request) -> bool:
    """Check the host against DNS rebinding, and the fetch metadata too: embedded media and frames send no Origin."""
    origin = f"http://{request.host}"
    header = request.headers.get
    try:
        if urlsplit(origin).hostname not in LOCAL or header("Origin", origin) != origin:
            return True
    except ValueError:
        return True
    is_link = request.method == "GET" and request.path in PAGES and header("Sec-Fetch-Dest") == "document"
    return header("Sec-Fetch-Site", "none") not in ("none", "same-origin") and not is_link


def _cookie_name(request: web.Request) -> str:
    return f"tempcons-{request.host.rpartition(':')[2]}"


def _is_equal(received: str, secret: str) -> bool:
    return received.isascii() and secrets.compare_digest(received, secret)


def _load_token(path: Path) -> str:
    """Read the token. One that is missing, damaged or not private to this user is replaced."""
    if path.is_file():
        status = path.stat()
        token = path.read_bytes().strip()
        is_private = os.name != "posix" or (status.st_uid == os.geteuid() and not status.st_mode & 0o077)
        if is_private and token.isalnum() and len(token) == 2 * TOKEN_BYTES:
            return token.decode()
    path.parent.mkdir(parents=True, exist_ok=True)
    # Only its owner can read a temporary file.
    with tempfile.NamedTemporaryFile("w", encoding="ascii", dir=path.parent, delete=False) as file:
        new_token = secrets.token_hex(TOKEN_BYTES)
        file.write(new_token)
    os.replace(file.name, path)
    return new_token
