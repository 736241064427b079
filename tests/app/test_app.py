"""What the page is served with; no network and no browser."""

import asyncio
import shlex
import signal
import subprocess
from collections.abc import Sequence
from datetime import datetime, timedelta
from pathlib import PosixPath
from unittest.mock import Mock

import numpy as np
import pytest
import yaml

from tempcons.app.finished import Finished
from tempcons.app.jobs import Job
from tempcons.app.opening import part_settings
from tempcons.app.person import at_place
from tempcons.app.sliders import sliders
from tempcons.app.words import in_plain_words
from tempcons.runtime.time_left import INVERSION, Estimate, making

pytest.importorskip("aiohttp", reason='the page needs the extra "app"')

from aiohttp.test_utils import TestClient, TestServer

from tempcons.app.server import Server

BEGAN = datetime(2026, 1, 1)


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


EVENTS = (
    (0, "runtime][INFO] - computing on the CPU"),
    (2, "cache][INFO] - clip: done in 2 s"),
    (5, "progress][INFO] - finding the face: 19 of 25, 1 s left"),
    (6, "cache][INFO] - faces: done in 4 s"),
    (11, "cache][INFO] - align: done in 9 s"),
    (25, "callbacks][INFO] - rough codes: epoch 1 of 2, distance 0.5"),
    (39, "callbacks][INFO] - rough codes: epoch 2 of 2, distance 0.3"),
    (66, "callbacks][INFO] - codes: epoch 1 of 1, distance 0.6"),
    (75, "callbacks][INFO] - noise up to 64 px: epoch 1 of 2, psnr_db 27"),
    (83, "callbacks][INFO] - noise up to 64 px: epoch 2 of 2, psnr_db 31"),
    (90, "callbacks][INFO] - noise up to 128 px: epoch 1 of 2, psnr_db 33"),
    (97, "callbacks][INFO] - noise up to 128 px: epoch 2 of 2, psnr_db 34"),
    (100, "cache][INFO] - invert: done in 34 s"),
)


def follow(estimate: Estimate, events: Sequence[tuple[float, str]]) -> tuple[np.ndarray, np.ndarray]:
    """What is said to be left in each second of a job, and the truth."""
    total, left = events[-1][0], []
    for now in range(int(total)):
        lines = [f"[{BEGAN + timedelta(seconds=s)}][tempcons.{text}\n" for s, text in events if s <= now]
        left.append(estimate.update("".join(lines), BEGAN + timedelta(seconds=now)).left_s)
    return np.array(left), total - np.arange(int(total))


@pytest.mark.parametrize(
    "slowness", [lambda s: 1.0, lambda s: 3.0, lambda s: 1.0 + s // 20 % 3], ids=["even", "slow", "varying"]
)
def test_time_left_never_climbs(slowness):
    passed = np.cumsum([slowness(s) for s in range(101)]) - slowness(0)
    left, truth = follow(Estimate(INVERSION, 72, {}), [(float(passed[s]), text) for s, text in EVENTS])
    assert np.all(np.diff(left) < 0)
    assert left[0] == pytest.approx(100, abs=1), "the whole job, at the start"
    assert np.all(np.abs(left - truth)[len(left) // 2 :] < 0.4 * len(left)), "a slower machine shows by its pace"
    assert np.all(np.abs(left - truth)[-len(left) // 10 :] < 0.1 * len(left))


def test_time_left_is_learned_from_finished_parts():
    slow = [(3.0 * s, text) for s, text in EVENTS]
    first = Estimate(INVERSION, 72, {})
    follow(first, slow)
    left, truth = follow(Estimate(INVERSION, 72, first.learned_s), slow)
    assert np.all(np.abs(left - truth) < 0.15 * len(left))


def test_steps_that_were_in_the_cache_or_left_out_do_not_count():
    line = f"[{BEGAN}][tempcons.cache][INFO] - "
    steps = ("clip: reused", "faces: reused", "align: reused", "noise up to 128 px: epoch 2 of 2, loss 1")
    half = "".join(f"{line}{step}\n" for step in steps)
    assert Estimate(INVERSION, 72, {}).update(half, BEGAN).left_s < 8
    assert Estimate(INVERSION, 72, {}).update(f"{half}{line}invert: done\n", BEGAN).left_s == 0


def test_people_are_done_one_after_the_other():
    line = f"[{BEGAN}][tempcons.cache][INFO] - "
    log = "".join(f"{line}{step}\n" for step in ("clip: reused", "align: reused", "invert: reused", "stitch: done"))
    assert Estimate(making(2), 72, {}).update(log, BEGAN).step == "Finding the face"
    assert Estimate(making(1), 72, {}).update(log, BEGAN).step == "Writing the video"


def test_another_face_takes_the_place_of_the_one_before():
    assert at_place(["align.face=1", "seed=2"], "10x20")[:2] == ["seed=2", "align.face_box=[9.0,19.0,11.0,21.0]"]


def test_a_part_between_two_times():
    assert part_settings(np.arange(100) / 25, 1.0, 2.0) == ["clip.start=25", "clip.num_frames=25"]
    assert part_settings(np.arange(100) / 25, 9.0, 9.0) == ["clip.start=98", "clip.num_frames=2"]


def test_errors_are_said_plainly():
    message = in_plain_words("clip: /tmp/x/uploads/0a/my notes.mp4 (10 bytes) is not a video FFmpeg can open; play it")
    assert message == "my notes.mp4 can't be opened: it is no video, or a part of it is missing."
    assert in_plain_words(r"align: no face in C:\Temp\uploads\0a1b\talk.mp4; x").startswith(
        "No face was found in talk.mp4."
    )
    assert in_plain_words("align: no face in any frame; check the clip").startswith("No face was found")
    assert "look alike" in in_plain_words("align: the face in frames 2-9 at [1,2,3,4] may be the chosen one or not; x")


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


def test_a_run_is_stopped_as_windows_does_it(tmp_path, monkeypatch):
    process = Mock(poll=Mock(return_value=None))
    started = Mock(return_value=process)
    monkeypatch.setattr(subprocess, "Popen", started)
    monkeypatch.setattr(subprocess, "CREATE_NEW_PROCESS_GROUP", 512, raising=False)
    monkeypatch.setattr(signal, "CTRL_BREAK_EVENT", 1, raising=False)
    job = Job("__main__", [], tmp_path / "lock", tmp_path / "log", [], 72)
    job.stop()
    assert started.call_args.kwargs["creationflags"] == 512  # else the page would be stopped too
    process.send_signal.assert_called_once_with(1)
    process.poll.return_value = 0xC000013A
    assert job.was_stopped and job.error is None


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
