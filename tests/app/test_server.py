"""What the server answers for clips of several kinds, without a browser; nothing is learned here."""

import asyncio
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any

import numpy as np
import pytest
from videos import demo_clip, encode, moving_square, read_all

pytest.importorskip("aiohttp", reason='the page needs the extra "app"')

from aiohttp.test_utils import TestClient, TestServer

from tempcons.app.person import Person
from tempcons.app.server import Server

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def frames() -> np.ndarray:
    return read_all(demo_clip())[::12, ::2, ::2]


def served(folder: Any, ask: Callable[[TestClient], Awaitable[None]]) -> None:
    """Run a conversation with a server of its own."""

    async def talk() -> None:
        async with TestClient(TestServer(Server([], folder).application())) as client:
            await ask(client)

    asyncio.run(talk())


@pytest.fixture(autouse=True)
def nothing_is_learned(tmp_path, monkeypatch) -> None:
    async def learn(person: Person, log: Path) -> None:
        pass

    monkeypatch.setattr(Person, "learn", learn)
    monkeypatch.chdir(tmp_path)


async def drop(client: TestClient, path: Any) -> dict[str, Any]:
    """The state of a clip that was dropped."""
    answer = await client.post(f"/clips?name={path.name}", data=path.read_bytes())
    return await state(client, (await answer.json())["clip"])


async def state(client: TestClient, clip: str) -> dict[str, Any]:
    return {"clip": clip, **await (await client.get(f"/clips/{clip}")).json()}


def test_people_are_chosen_before_anything_is_made(tmp_path, frames):
    video = encode(tmp_path / "two.mp4", np.concatenate([frames, frames[:, :, ::-1]], axis=2))

    async def ask(client: TestClient) -> None:
        two = await drop(client, video)
        assert two["asks"] and len(two["faces"]) == 2
        refused = await client.post(f"/clips/{two['clip']}/run", json={"settings": []})
        assert (refused.status, "face" in await refused.text()) == (422, True)
        for number, face in enumerate(two["faces"]):
            await client.post(f"/clips/{two['clip']}/face", params={"place": face["place"]})
            now = await state(client, two["clip"])
            assert not now["asks"] and sum(one["chosen"] for one in now["faces"]) == number + 1

    served(tmp_path, ask)


def test_a_long_video_opens_in_part(tmp_path, frames):
    video = encode(tmp_path / "long.mp4", np.tile(frames, (21, 1, 1, 1)), rate=5)  # 25 s

    async def ask(client: TestClient) -> None:
        long = await drop(client, video)
        assert (long["part"], round(long["length_s"], 1)) == ([0, 10], 25.2)
        answer = await client.post(f"/clips/{long['clip']}/part", params={"from": 20, "to": 22})
        assert (await state(client, (await answer.json())["clip"]))["part"] == [20, 22]
        picture = await client.get(f"/clips/{long['clip']}/part", params={"at": 21})
        assert picture.content_type == "image/jpeg"

    served(tmp_path, ask)


def test_what_is_no_video_or_shows_no_face_is_refused_and_the_clip_before_stays(tmp_path, frames):
    (tmp_path / "notes.mp4").write_text("Dear diary", encoding="utf-8")
    encode(tmp_path / "square.mp4", moving_square(4, 240, 320))
    video = encode(tmp_path / "me.mp4", frames)

    async def ask(client: TestClient) -> None:
        mine = await drop(client, video)
        for name, message in (
            ("notes.mp4", "notes.mp4 can't be opened"),
            ("square.mp4", "No face was found in square"),
        ):
            answer = await client.post(f"/clips?name={name}", data=(tmp_path / name).read_bytes())
            assert answer.status == 422 and (await answer.text()).startswith(message)
        assert await state(client, mine["clip"]) == mine

    served(tmp_path, ask)
