"""The server's routes, without a browser."""

import asyncio
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any

import numpy as np
import pytest
from videos import demo_clip, encode, read_all

pytest.importorskip("aiohttp", reason='the page needs the extra "app"')

from aiohttp.test_utils import TestClient, TestServer

from tempcons.errors import ConfigError
from tempcons.studio.app.server import Server
from tempcons.studio.app.workspace import Workspace

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def frames() -> np.ndarray:
    return read_all(demo_clip())[::12, ::2, ::2]


def converse(folder: Path, conversation: Callable[[TestClient], Awaitable[None]], *settings: str) -> None:
    """Run a conversation with a server of its own."""

    async def serve() -> None:
        server = Server([f"output.root={folder}", *settings], folder / "temporary")
        try:
            async with TestClient(TestServer(server.application())) as client:
                await conversation(client)
        finally:
            server.stop()

    asyncio.run(serve())


async def drop(client: TestClient, path: Path) -> dict[str, Any]:
    """Upload a file, and return its state."""
    response = await client.post("/clips", params={"name": path.name}, data=path.read_bytes())
    return await state(client, (await response.json())["clip"])


async def state(client: TestClient, clip: str) -> dict[str, Any]:
    return {"clip": clip, **await (await client.get(f"/clips/{clip}")).json()}


def test_only_pages_of_this_machine_are_answered(tmp_path):
    async def conversation(client: TestClient) -> None:
        requests = [
            client.get("/"),
            client.get("/clips/none", headers={"Origin": f"http://127.0.0.1:{client.port}"}),
            client.get("/", headers={"Host": "elsewhere.example"}),
            client.post("/clips", headers={"Origin": "http://elsewhere.example"}),
            client.get("/camera/watch", headers={"Origin": "http://elsewhere.example"}),
            client.delete("/finished/none"),
        ]
        assert [(await response).status for response in requests] == [200, 404, 403, 403, 403, 404]

    converse(tmp_path, conversation)


def test_an_output_root_that_is_a_file_is_refused(tmp_path):
    (tmp_path / "file").touch()
    with pytest.raises(ConfigError, match=r"output\.root"):
        Server([f"output.root={tmp_path / 'file'}"], tmp_path)


def test_a_prompt_asks_before_it_downloads_the_text_model(tmp_path, monkeypatch):
    monkeypatch.setenv("TEMPCONS_CACHE", str(tmp_path / "empty"))
    monkeypatch.setenv("TEMPCONS_OFFLINE", "1")

    async def conversation(client: TestClient) -> None:
        answer = await (await client.post("/words?text=curly hair&ask")).json()
        assert answer.keys() == {"download_mb", "notes"}
        assert answer["download_mb"] == 441
        assert "raw prompt, which may not work" in answer["notes"][0]
        assert (await (await client.post("/words?text=glasses")).json())["shown"]
        assert (await client.post("/words?text=curly hair")).status == 422

    converse(tmp_path, conversation)


def test_people_are_chosen_before_a_run_starts(tmp_path, frames, monkeypatch):
    video = encode(tmp_path / "two.mp4", np.concatenate([frames, frames[:, :, ::-1]], axis=2))
    tasks = []

    def start_job(workspace, task, *_):
        tasks.append(task)
        raise ConfigError("test", "no run")

    monkeypatch.setattr(Workspace, "start_job", start_job)

    async def conversation(client: TestClient) -> None:
        two = await drop(client, video)
        assert two["asks"]
        assert len(two["faces"]) == 2
        refused = await client.post(f"/clips/{two['clip']}/save")
        assert (refused.status, "face" in await refused.text()) == (422, True)
        for count, face in enumerate(two["faces"], 1):
            await client.post(f"/clips/{two['clip']}/face", params={"place": face["place"]})
            now = await state(client, two["clip"])
            assert not now["asks"]
            assert sum(face["chosen"] for face in now["faces"]) == count
        person = f"nada_sketch:1@{two['faces'][0]['place']}"
        await client.post(f"/clips/{two['clip']}/save", params={"person": person, "quality": "best"})
        assert (await state(client, two["clip"]))["run"]["error"] == "no run"
        assert tasks[0][0] == "run"
        assert any(setting.startswith("people=[nada_sketch:1@") for setting in tasks[0])

    converse(tmp_path, conversation)


def test_a_long_video_is_trimmed_and_shown_anywhere(tmp_path, frames):
    video = encode(tmp_path / "long.mp4", np.tile(frames, (21, 1, 1, 1)), rate=5)  # 25 s

    async def conversation(client: TestClient) -> None:
        long = await drop(client, video)
        assert (long["part"], round(long["length_s"], 1)) == ([0, 10], 25.2)
        for times, part in (((20, 22), [20, 22]), ((99, 99), [24.8, 25.2])):
            response = await client.post(f"/clips/{long['clip']}/part", params={"from": times[0], "to": times[1]})
            assert (await state(client, (await response.json())["clip"]))["part"] == pytest.approx(part)
        for path in ("part?at=21", "frame?id=120&person=sunglasses:1", "frame?id=999", "face?id=3&person=goatee"):
            assert (await client.get(f"/clips/{long['clip']}/{path}")).content_type == "image/jpeg"
        for path, status in (("frame?id=nan", 400), ("frame?id=0&person=goatee:9", 422), ("frame?id=0&from=x", 422)):
            assert (await client.get(f"/clips/{long['clip']}/{path}")).status == status

    converse(tmp_path, conversation, "clip.end=10s")


def test_a_file_is_closed_after_its_last_tab_and_its_export(tmp_path, frames, monkeypatch):
    monkeypatch.setattr("tempcons.studio.app.sessions.GRACE_S", 0)

    async def conversation(client: TestClient) -> None:
        route = f"/clips/{(await drop(client, encode(tmp_path / 'me.mp4', frames)))['clip']}"
        first, second = [await client.ws_connect(f"{route}/hold") for _ in range(2)]
        await first.close()
        assert (await client.post(f"{route}/save?person=goatee")).status == 200
        await second.close()
        async with asyncio.timeout(300):
            while any(any((tmp_path / "temporary" / name).iterdir()) for name in ("uploads", "previews")):
                await asyncio.sleep(0.05)
        assert (await client.get(route)).status == 404
        assert [result["name"] for result in await (await client.get("/finished")).json()] == ["me (goatee).mp4"]

    converse(tmp_path, conversation)
