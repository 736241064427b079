"""The clips of the study are fetched from a server, here a local one with files of its own."""

import hashlib
import threading
from dataclasses import replace
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer

import pytest

from experiments.paper.clips import fetch_clips, published_clips
from tempcons.base.settings.folders import CONF
from tempcons.errors import InputError


@pytest.fixture
def served(tmp_path, monkeypatch):
    """The study's clips with other contents, the server's address, and its folder."""
    root = tmp_path / "server"
    clips = []
    for clip in published_clips():
        (root / clip.address).parent.mkdir(parents=True, exist_ok=True)
        (root / clip.address).write_text(clip.address)
        clips.append(replace(clip, sha256=hashlib.sha256(clip.address.encode()).hexdigest()))
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("no_proxy", "127.0.0.1")
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory=root)) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield clips, f"http://127.0.0.1:{server.server_port}", root
        server.shutdown()


def test_each_clip_of_the_study_arrives_where_its_settings_look_and_shows_its_licence(served, capsys):
    clips, server, _ = served
    fetch_clips(clips, server)
    assert {clip.target.stem for clip in clips} == {path.stem for path in (CONF / "clip" / "people").iterdir()}
    printed = capsys.readouterr().out
    for clip in clips:
        assert clip.target.read_text() == clip.address
        assert clip.licence in printed


def test_all_failures_are_named_nothing_is_replaced_and_a_second_call_fetches_the_rest(served):
    clips, server, root = served
    gone, changed, taken, *others = clips
    (root / gone.address).unlink()
    (root / changed.address).write_text("another video")
    taken.target.parent.mkdir(parents=True)
    taken.target.write_text("my own copy")
    with pytest.raises(InputError) as raised:
        fetch_clips(clips, server)
    assert [clip for clip in clips if str(clip.target) in str(raised.value)] == [gone, changed, taken]
    assert taken.target.read_text() == "my own copy"
    assert {path.name for path in taken.target.parent.iterdir()} == {clip.target.name for clip in (taken, *others)}

    taken.target.unlink()
    for clip in others:
        (root / clip.address).unlink()
    for clip in gone, changed:
        (root / clip.address).write_text(clip.address)
    fetch_clips(clips, server)
    assert all(clip.target.read_text() == clip.address for clip in clips)
