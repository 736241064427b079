"""One filter gives the same pixels on every way: preview, export, apply, a short run and a long run."""

import asyncio

import cv2
import numpy as np
import pytest
from videos import demo_clip, read_all

pytest.importorskip("aiohttp", reason='the page needs the extra "app"')

from aiohttp.test_utils import TestClient, TestServer

import tempcons
from tempcons.faces.tracking.tracker import LAG
from tempcons.studio.app.preview import decode_jpeg
from tempcons.studio.app.server import Server
from tempcons.studio.app.tracking import PreviewFrames
from tempcons.video.encode import VideoSettings
from tempcons.video.write import write_video

pytestmark = pytest.mark.slow

COMPARED = 6  # frames; with LAG more behind them, they don't depend on where a clip ends
LOSSLESS = "render.lossless=true"


async def preview_and_export(clip, edits, folder):
    server = Server([f"output.root={folder}", LOSSLESS], folder / "temporary")
    person = {"person": edits}
    try:
        async with TestClient(TestServer(server.application())) as client:
            opened = await client.post("/clips", params={"name": clip.name}, data=clip.read_bytes())
            route = f"/clips/{(await opened.json())['clip']}"
            frames = [await client.get(f"{route}/frame", params={"id": index, **person}) for index in range(COMPARED)]
            assert (await client.post(f"{route}/save", params=person)).ok
            while "result" not in (run := (await (await client.get(route)).json())["run"]):
                assert not run["error"]
                await asyncio.sleep(0.2)
            [video] = (folder / "app").rglob("*.mp4")
            return np.stack([decode_jpeg(await frame.read()) for frame in frames]), read_all(video)
    finally:
        server.stop()


def test_all_ways_to_apply_a_filter_give_the_same_pixels(tmp_path, monkeypatch):
    filters, text = "freckles+hair:blue+smooth", "smooth skin, freckles and blue hair"
    monkeypatch.setattr(PreviewFrames, "take", lambda self, index: self.clip.frames.take(index))  # without JPEG
    monkeypatch.setattr(
        "tempcons.studio.app.pictures.encode_jpeg", lambda rgb: cv2.imencode(".png", rgb[..., ::-1])[1].tobytes()
    )
    demo = read_all(demo_clip())[:, :, 160:480]
    short = write_video(tmp_path / "short.mp4", demo[: COMPARED + LAG], VideoSettings(30, lossless=True))
    long = write_video(tmp_path / "long.mp4", demo[: 3 * (COMPARED + LAG)], VideoSettings(30, lossless=True))

    [applied] = tempcons.apply(filters.split("+"), short, LOSSLESS, f"output.root={tmp_path}")
    videos = dict(zip(("preview", "export"), asyncio.run(preview_and_export(short, filters, tmp_path)), strict=True))
    settings = LOSSLESS, "draft=true", f"align.lookahead={LAG}", "edit.to=1s", f"output.cache={tmp_path / 'cache'}"
    for clip in (short, long):
        videos[clip.stem] = read_all(tempcons.edit(clip, *settings, edit=text, folder=tmp_path / clip.stem).video)

    expected = read_all(applied.result)[:COMPARED].astype(int)
    assert (np.abs(expected - demo[:COMPARED]).max(3) > 20).sum((1, 2)).min() > 200
    differences = {name: np.abs(video[:COMPARED] - expected).max() for name, video in videos.items()}
    assert max(differences.values()) <= 2, differences
