"""Whom the server answers, by plain requests and in Chromium. Each test starts its own server."""

import asyncio
import os
import socket
from collections.abc import Iterator
from http.client import HTTPConnection, HTTPResponse
from pathlib import Path
from threading import Thread

import pytest
from chromium import Chromium

pytest.importorskip("aiohttp", reason='the page needs the extra "app"')

from aiohttp import web
from aiohttp.test_utils import TestServer

from tempcons.studio.app import access, peers
from tempcons.studio.app.server import Server

NOBODY = 65534
on_linux = pytest.mark.skipif(not peers.SOCKET_TABLES[0].exists(), reason="needs Linux's table of sockets")


def serve(application: web.Application) -> Iterator[int]:
    """Serve an application from another thread, and yield its port."""
    loop = asyncio.new_event_loop()
    server = TestServer(application)
    thread = Thread(target=loop.run_forever)
    thread.start()
    asyncio.run_coroutine_threadsafe(server.start_server(), loop).result()
    yield server.port
    asyncio.run_coroutine_threadsafe(server.close(), loop).result()
    loop.call_soon_threadsafe(loop.stop)
    thread.join()
    loop.close()


@pytest.fixture(autouse=True)
def token_file(tmp_path, monkeypatch) -> Path:
    monkeypatch.setattr(access, "TOKEN_FILE", str(tmp_path / "token"))
    return tmp_path / "token"


@pytest.fixture
def port(tmp_path) -> Iterator[int]:
    server = Server([f"output.root={tmp_path}"], tmp_path / "temporary")
    yield from serve(server.application())
    server.stop()


@pytest.fixture
def other_site(port) -> Iterator[int]:
    """The port of a page that embeds, frames and links to the server."""

    async def page(_: web.Request) -> web.Response:
        own = f"http://127.0.0.1:{port}"
        html = f'<img src="{own}/page/logo.svg"><iframe src="{own}/"></iframe><a href="{own}/">link</a>'
        return web.Response(text=html, content_type="text/html")

    application = web.Application()
    application.router.add_get("/", page)
    yield from serve(application)


def ask(port: int, path: str, headers: dict | None = None, method: str = "GET", client=None) -> HTTPResponse:
    connection = HTTPConnection("127.0.0.1", port)
    connection.sock = client
    connection.request(method, path, headers=headers or {})
    response = connection.getresponse()
    response.read()
    connection.close()
    return response


@on_linux
def test_another_user_is_refused_on_every_route(port, monkeypatch):
    assert ask(port, "/tiles").status == 200
    is_root = os.geteuid() == 0
    if not is_root:  # only root can give a socket to another user, so the server takes that part
        monkeypatch.setattr(os, "geteuid", lambda: NOBODY)
    for request in ("GET /", "GET /outputs/app/a/full.mp4", "GET /camera/watch", "POST /clips/a/save", "GET /?token="):
        client = socket.create_connection(("127.0.0.1", port))
        method, path = request.split()
        if is_root:
            os.fchown(client.fileno(), NOBODY, NOBODY)
        assert ask(port, path, method=method, client=client).status == 403, request


@pytest.mark.parametrize("has_table", [pytest.param(True, marks=on_linux), False])
def test_a_connection_is_the_users_only_while_it_is_open(has_table, monkeypatch, tmp_path):
    if not has_table:
        pytest.importorskip("psutil")
        monkeypatch.setattr(peers, "SOCKET_TABLES", (tmp_path / "none",))
    with socket.create_server(("127.0.0.1", 0)) as server:
        with socket.create_connection(server.getsockname()) as client:
            ends = client.getsockname(), server.getsockname()
            assert peers.is_own_connection(*ends)
        assert not peers.is_own_connection(*ends)


def test_the_token_admits_where_the_system_names_no_owner(port, token_file, monkeypatch):
    monkeypatch.setattr(access, "is_own_connection", lambda *_: False)
    assert [ask(port, path).status for path in ("/", "/?token=wrong", "/?token=%C3%A4")] == [403] * 3
    token = token_file.read_text(encoding="ascii")
    cookie = ask(port, f"/clean?token={token}").headers["Set-Cookie"].partition(";")[0]
    assert token not in cookie
    assert ask(port, "/tiles", {"Cookie": cookie}).status == 200
    assert ask(port, "/tiles", {"Authorization": f"Bearer {token}"}).status == 200
    assert access.Access().token == token
    token_file.chmod(0o644)
    assert access.Access().token != token
    assert not token_file.stat().st_mode & 0o077


def test_fetch_metadata_of_other_sites_is_refused_and_a_tunnel_is_not(port):
    for site, destination, path, status in (
        ("cross-site", "video", "/outputs/app/a/full.mp4", 403),
        ("same-site", "iframe", "/", 403),
        ("cross-site", "document", "/tiles", 403),
        ("cross-site", "document", "/", 200),
        ("none", "document", "/clean", 200),
    ):
        assert ask(port, path, {"Sec-Fetch-Site": site, "Sec-Fetch-Dest": destination}).status == status
    tunnelled = ask(port, "/", {"Host": "localhost:9000", "Origin": "http://localhost:9000"})
    assert (tunnelled.status, tunnelled.headers["Content-Security-Policy"]) == (200, "frame-ancestors 'self'")


@pytest.mark.slow
def test_in_a_browser_another_site_can_only_link_and_the_token_opens_the_page(port, other_site, monkeypatch):
    chromium = Chromium()
    try:
        chromium.open(f"http://127.0.0.1:{other_site}", 800)
        assert chromium.evaluate("document.querySelector('img').naturalWidth") == 0
        assert not chromium.page.frames[1].url.startswith("http")
        chromium.page.click("a")
        chromium.page.locator("#folder", has_text="app").wait_for()
        monkeypatch.setattr(access, "is_own_connection", lambda *_: False)
        chromium.open(f"http://127.0.0.1:{port}/?token={access.Access().token}", 800)
        chromium.page.locator("#folder", has_text="app").wait_for()
        assert not chromium.problems
    finally:
        chromium.close()
