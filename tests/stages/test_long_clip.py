"""Runs that fit the edit on an excerpt, with the real weights, and the filter that they write."""

import json
import logging
from dataclasses import replace

import numpy as np
import pytest
from composed import parsed
from videos import demo_clip, encode, read_all

import tempcons
from tempcons.cache import Cache
from tempcons.context import Context
from tempcons.filters.file import load_filter
from tempcons.stages.long_clip import choose_excerpt
from tempcons.video.clip import read_clip
from tempcons.video.read import probe, read_pyav

QUICK = "inversion=encoder", "draft=true", "trainer=cpu", "excerpt_frames=4"
CHIN = np.s_[:, 215:265, 285:355]


@pytest.fixture(scope="module")
def frames():
    return np.stack(list(read_pyav(probe(demo_clip()), range(12))))


def chin_difference(video, source):
    return np.abs(read_all(video) - read_all(source).astype(float))[CHIN].mean((1, 2, 3))


def test_all_frames_get_the_edit_of_the_excerpt_and_the_filter_gives_the_same(tmp_path, frames):
    blank = np.full_like(frames[:2], 90)
    clip = encode(tmp_path / "talk.mp4", np.concatenate([frames[:8], blank, frames[8:]]))
    settings = *QUICK, f"output.cache={tmp_path / 'cache'}", "align.on_missing=keep_original", "edit.from=0.06s"
    run = tempcons.edit(clip, *settings, "edit.fade=0", edit="beard", folder=tmp_path / "run")
    is_edited = chin_difference(run.video, clip) > 6
    assert is_edited.tolist() == [False] * 2 + [True] * 6 + [False] * 2 + [True] * 4
    steps = json.loads((run.folder / "manifest.json").read_text(encoding="utf-8"))["steps"]
    [crops] = {step["path"] for step in steps if step["step"] == "align"}
    assert len(np.load(f"{crops}/frames.npy")) == 8

    stored = load_filter(run.folder / "filter.safetensors")
    assert stored.name == "beard" and not stored.commercial_use and "mobilestylegan-ffhq" in stored.licences
    [again] = tempcons.apply(run.folder, clip, f"output.root={tmp_path}", "from=0.06s", "fade=0")
    assert chin_difference(again.result, run.video).max() < 2.5


def test_an_edit_that_replaces_pixels_writes_no_filter(tmp_path, frames, caplog):
    clip = encode(tmp_path / "talk.mp4", frames[:2])
    with caplog.at_level(logging.INFO, "tempcons"):
        run = tempcons.edit(clip, *QUICK, f"output.cache={tmp_path / 'cache'}", edit="surprised", folder=tmp_path / "a")
    assert "surprised can't be saved as a filter" in caplog.text and not (run.folder / "filter.safetensors").exists()


@pytest.mark.parametrize(
    ("kind", "setting", "reason"),
    [
        ("one", "edit=glasses_off", "replaces pixels"),
        ("one", "align.face=0", "chosen by a setting"),
        ("two", "edit=beard", "several people"),
        ("gone", "edit=beard", "loses the face"),
    ],
)
def test_all_frames_are_inverted_where_an_excerpt_is_not_enough(tmp_path, frames, caplog, kind, setting, reason):
    pixels = {"one": frames, "two": np.concatenate([frames] * 2, 2), "gone": np.concatenate([frames, 0 * frames[:3]])}
    config = parsed(*QUICK, setting)
    context = Context(None, Cache(tmp_path / "cache"), config.trainer)
    clip = read_clip(replace(config.clip, path=str(encode(tmp_path / "a.mp4", pixels[kind]))), context.cache)
    with caplog.at_level(logging.INFO, "tempcons"):
        assert choose_excerpt(config, clip, context) is None
    assert reason in caplog.text
