"""What a painting has for its own clip alone is saved in the video, and not in the filter."""

import asyncio

import cv2
import pytest
from videos import demo_clip, encode, read_all

pytest.importorskip("aiohttp", reason='the page needs the extra "app"')

from aiohttp.test_utils import TestClient, TestServer

from tempcons.studio.app.server import Server
from tempcons.studio.filters.file import load_filter

pytestmark = pytest.mark.slow


async def paint_and_save(server, clip, png):
    async with TestClient(TestServer(server.application())) as client:
        opened = await client.post("/clips", params={"name": clip.name}, data=clip.read_bytes())
        route = f"/clips/{(await opened.json())['clip']}"
        painted = await client.post(f"{route}/paint", params={"name": "a_frame_1.png"}, data=png)
        tile = (await painted.json())["tiles"][0]["name"]
        marks = await client.get(f"{route}/keyframes", params={"with": tile})
        assert await marks.json() == {"keyframes": [1], "poor": []}
        assert (await client.post(f"{route}/save", params={"person": tile})).ok
        while "result" not in (run := (await (await client.get(route)).json())["run"]):
            assert not run["error"]
            await asyncio.sleep(0.2)


def test_the_saved_video_has_the_edit_of_the_clothes(tmp_path):
    clip = encode(tmp_path / "a.mp4", read_all(demo_clip())[:3])
    picture = cv2.circle(read_all(clip)[1], (190, 335), 16, (20, 220, 20), cv2.FILLED)
    server = Server([f"output.root={tmp_path}"], tmp_path / "temporary")
    try:
        asyncio.run(paint_and_save(server, clip, cv2.imencode(".png", picture[..., ::-1])[1].tobytes()))
    finally:
        server.stop()
    [video] = (tmp_path / "app").rglob("*.mp4")
    [filter_] = (tmp_path / "app").rglob("*.safetensors")
    assert read_all(video)[2, 335, 190].tolist() == pytest.approx([20, 220, 20], abs=15)
    assert not load_filter(filter_).layers[0].sprites
    assert not list(tmp_path.rglob("*.pickle"))
    assert list(tmp_path.rglob("people/*/filter.safetensors"))


def test_the_saved_video_is_restyled_as_a_whole(tmp_path):
    clip = encode(tmp_path / "a.mp4", read_all(demo_clip())[:3])
    negatives = 255 - read_all(clip)
    server = Server([f"output.root={tmp_path}"], tmp_path / "temporary")
    picture = cv2.circle(negatives[1].copy(), (60, 60), 16, (20, 220, 20), cv2.FILLED)  # which no analogy would learn
    try:
        asyncio.run(paint_and_save(server, clip, cv2.imencode(".png", picture[..., ::-1])[1].tobytes()))
    finally:
        server.stop()
    [video] = map(read_all, (tmp_path / "app").rglob("*.mp4"))
    assert cv2.absdiff(video[2], negatives[2]).mean() < 5
    assert video[2, 60, 60].tolist() == pytest.approx([20, 220, 20], abs=20)
