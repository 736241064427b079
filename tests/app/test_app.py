"""What the page is served with; no network and no browser."""

import asyncio
import shlex
from pathlib import PosixPath

import numpy as np
import pytest
import yaml

from tempcons.app.finished import Finished
from tempcons.app.opening import part_settings
from tempcons.app.person import at_place
from tempcons.app.sliders import sliders

pytest.importorskip("aiohttp", reason='the page needs the extra "app"')

from aiohttp.test_utils import TestClient, TestServer

from tempcons.app.server import Server


def test_every_edit_without_further_settings_has_a_slider(tmp_path, monkeypatch):
    found = {slider.plus: slider for slider in sliders("mobile")}
    assert found.keys() >= {"smile", "beard", "eyeglasses", "sunglasses", "angry", "surprised", "nada_sketch"}
    assert found["older"].minus == "younger" and found["older"].low < 0 and "younger" not in found
    assert [name for name, slider in found.items() if slider.is_look] == ["nada_pixar", "nada_sketch"]
    assert found["eyeglasses"].low == found["beard"].low == 0, "nobody takes off what isn't there"


def test_a_new_edit_has_a_slider_by_itself(tmp_path, monkeypatch):
    (tmp_path / "edit").mkdir()
    (tmp_path / "edit" / "glasses_off.yaml").write_text(
        "name: glasses_off\nmobile: {kind: direction, weights: x}\n", encoding="utf-8"
    )
    monkeypatch.setattr("tempcons.app.sliders.CONF", tmp_path)
    [slider] = sliders("mobile")
    assert (slider.title, slider.low, slider.high) == ("Glasses off", 0, 1)


def test_another_face_takes_the_place_of_the_one_before():
    assert at_place(["align.face=1", "seed=2"], "10x20")[:2] == ["seed=2", "align.face_box=[9.0,19.0,11.0,21.0]"]


def test_a_part_between_two_times():
    assert part_settings(np.arange(100) / 25, 1.0, 2.0) == ["clip.start=25", "clip.num_frames=25"]
    assert part_settings(np.arange(100) / 25, 9.0, 9.0) == ["clip.start=98", "clip.num_frames=2"]


class WindowsPath(PosixPath):
    """A path that is written with backslashes."""

    def __str__(self) -> str:
        return super().__str__().replace("/", "\\")

    def as_posix(self) -> str:
        return super().__str__()

    __fspath__ = as_posix


def test_what_was_made_has_a_name_and_addresses(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    folder = WindowsPath("outputs/app/run")
    (folder / "config").mkdir(parents=True)
    for name in ("full.mp4", "report.html"):
        (folder / name).touch()
    settings = ["phase=direct", "edit.stack=[smile:1,eyeglasses:0.7]", "clip.path='/tmp/uploads/0a/Tom\\'s clip.mov'"]
    (folder / "config" / "overrides.yaml").write_text(
        yaml.safe_dump([*settings, "output.cache='/tmp/cache'"]), encoding="utf-8"
    )
    found = Finished.read(folder)
    assert (found.file, found.report) == ("/outputs/app/run/full.mp4", "/outputs/app/run/report.html")
    assert found.name == "Tom's clip (smile, glasses).mp4"
    assert shlex.split(found.command) == ["tempcons", "clip.path=Tom's clip.mov", *settings[:2]]


def test_a_video_of_several_people_is_named_by_their_edits(tmp_path, monkeypatch):
    (tmp_path / "config").mkdir()
    (tmp_path / "full.mp4").touch()
    people = "people=[smile:1+beard:0.5@320x180,smile:1@90x180]"
    (tmp_path / "config" / "overrides.yaml").write_text(
        yaml.safe_dump(["clip.path=talk.mp4", people]), encoding="utf-8"
    )
    found = Finished.read(tmp_path)
    assert found.name == "talk (smile, beard).mp4" and people in found.command


def test_only_pages_of_this_machine_are_answered(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    async def statuses() -> list[int]:
        async with TestClient(TestServer(Server([], tmp_path).application())) as client:
            own = f"http://127.0.0.1:{client.port}"
            asked = [
                client.get("/"),
                client.get("/clips/none", headers={"Origin": own}),
                client.get("/", headers={"Host": "elsewhere.example"}),
                client.post("/clips", headers={"Origin": "http://elsewhere.example"}),
            ]
            return [(await answer).status for answer in asked]

    assert asyncio.run(statuses()) == [200, 404, 403, 403]
