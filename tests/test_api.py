"""The Python API, and the link to the latest run."""

import shutil
from pathlib import Path
from unittest.mock import Mock

import pytest
from tiny_assets import random_weights
from tiny_family import face_clip

import tempcons
from tempcons.base.runtime.latest import point_latest
from tempcons.errors import ConfigError

pytestmark = pytest.mark.slow


def test_edit_returns_paths_and_metrics(tmp_path):
    home = tmp_path / "it's, here"
    home.mkdir()
    clip, points = face_clip(home)
    quick = ["phase=direct", "inversion=encoder", "trainer=cpu", "logger.wandb=disabled"]
    paths = [f"output.cache={tmp_path}/cache", f"align.landmarks_path={tmp_path}/points.npy"]
    points.rename(tmp_path / "points.npy")
    with random_weights(tmp_path):
        result = tempcons.edit(clip, *quick, *paths, edit="beard", folder=home / "result")
    assert result.folder == home / "result"
    assert result.video.stat().st_size
    assert result.report.stat().st_size
    assert result.metrics["e_warp"] >= 0


def test_several_edits_at_once(monkeypatch, tmp_path):
    run = Mock(return_value={})
    monkeypatch.setattr("tempcons.run.pipeline.run_pipeline", run)
    for keywords in ({"edit": "[smile,beard]"}, {}):
        result = tempcons.edit(
            "demo", f"output.root={tmp_path}", *([] if keywords else ["edit.stack=[smile,beard]"]), **keywords
        )
        config, folder = run.call_args.args
        assert config.edit.name == "smile+beard"
        assert folder == result.folder
    assert len({call.args[1] for call in run.call_args_list}) == 2


@pytest.mark.parametrize(
    ("settings", "edit", "name"),
    [
        (["curly hair"], None, "curly hair"),
        (["smile", "edit.strength=2"], None, "smile"),
        ([], "it's a hat, a red one", "it's a hat, a red one"),
        (["edit.target=ink"], "nada_text", "nada_text"),
        ([], None, "smile"),
    ],
)
def test_edit_is_a_name_or_a_text_prompt(settings, edit, name, monkeypatch, tmp_path):
    run = Mock(return_value={})
    monkeypatch.setattr("tempcons.run.pipeline.run_pipeline", run)
    tempcons.edit("demo", f"output.root={tmp_path}", *settings, edit=edit)
    assert run.call_args.args[0].edit.name == name


def test_latest_links_to_the_newest_run(tmp_path):
    for name in ("first", "second"):
        (tmp_path / name).mkdir()
        (tmp_path / name / "manifest.json").touch()
        (tmp_path / name / "report.html").touch()
        point_latest(tmp_path / name, tmp_path)
        assert (tmp_path / "latest").readlink() == Path(name)
    shutil.rmtree(tmp_path / "second")
    point_latest(tmp_path / "first", tmp_path)
    assert (tmp_path / "latest").readlink() == Path("first")


@pytest.mark.parametrize("kind", ["file", "folder", "link to a file", "link to a folder", "link to another disk"])
def test_a_users_own_file_named_latest_is_kept(tmp_path, caplog, kind):
    latest, own = tmp_path / "latest", tmp_path / "own"
    make = {
        "file": lambda: latest.write_text("holiday", encoding="utf-8"),
        "folder": latest.mkdir,
        "link to a file": lambda: own.write_text("holiday", encoding="utf-8") and latest.symlink_to("own"),
        "link to a folder": lambda: own.mkdir() or latest.symlink_to("own"),
        "link to another disk": lambda: latest.symlink_to(tmp_path.parent / "not mounted"),
    }
    make[kind]()
    before = latest.lstat().st_ino
    point_latest(tmp_path / "first", tmp_path)
    assert latest.lstat().st_ino == before
    assert not list(tmp_path.glob(".latest*"))
    assert "latest isn't a link to a run" in caplog.text


def test_unknown_edit_is_rejected():
    with pytest.raises(ConfigError, match="did you mean smile"):
        tempcons.edit("talk.mp4", edit="smil")
