"""Runs that fit the edit on reference frames, with the real weights, and the filter that they write."""

import json
import logging

import numpy as np
import pytest
from videos import demo_clip, encode, read_all

import tempcons
from tempcons.studio.filters.file import load_filter
from tempcons.video.read import probe, read_pyav

pytestmark = pytest.mark.slow

QUICK = "inversion=encoder", "draft=true", "trainer=cpu", "excerpt_frames=4"
CHIN = np.s_[:, 215:265, 285:355]


@pytest.fixture(scope="module")
def frames():
    return np.stack(list(read_pyav(probe(demo_clip()), range(12))))


def chin_difference(video, source):
    return np.abs(read_all(video) - read_all(source).astype(float))[CHIN].mean((1, 2, 3))


@pytest.mark.journey
def test_all_frames_get_the_edit_of_the_reference_frames_and_the_filter_gives_the_same(tmp_path, frames):
    blank = np.full_like(frames[:4], 90)
    clip = encode(tmp_path / "talk.mp4", np.concatenate([frames[:8], blank, frames[8:]]))
    settings = *QUICK, f"output.cache={tmp_path / 'cache'}", "align.on_missing=keep_original", "edit.from=0.06s"
    run = tempcons.edit(clip, *settings, "edit.fade=0", edit="beard", folder=tmp_path / "run")
    is_edited = chin_difference(run.video, clip) > 6
    assert is_edited.tolist() == [False] * 2 + [True] * 6 + [False] * 4 + [True] * 4
    steps = json.loads((run.folder / "manifest.json").read_text(encoding="utf-8"))["steps"]
    [crops] = {step["path"] for step in steps if step["step"] == "align"}
    assert len(np.load(f"{crops}/frames.npy")) == 4

    stored = load_filter(run.folder / "filter.safetensors")
    assert stored.name == "beard"
    assert not stored.commercial_use
    assert "mobilestylegan-ffhq" in stored.licences
    [again] = tempcons.apply(run.folder, clip, f"output.root={tmp_path}", "from=0.06s", "fade=0")
    assert chin_difference(again.result, run.video).max() < 2.5


def test_an_edit_that_replaces_pixels_writes_no_filter(tmp_path, frames, caplog):
    clip = encode(tmp_path / "talk.mp4", frames[:2])
    with caplog.at_level(logging.INFO, "tempcons"):
        run = tempcons.edit(clip, *QUICK, f"output.cache={tmp_path / 'cache'}", edit="surprised", folder=tmp_path / "a")
    assert "surprised can't be saved as a filter" in caplog.text
    assert not (run.folder / "filter.safetensors").exists()
