"""The link to the latest run on Windows, whose call for junctions is simulated."""

import os
import sys
from types import SimpleNamespace

from tempcons.base.runtime import latest


def test_windows_gets_a_junction(tmp_path, monkeypatch):
    monkeypatch.setattr(latest, "sys", SimpleNamespace(platform="win32"))
    monkeypatch.setitem(sys.modules, "_winapi", SimpleNamespace(CreateJunction=os.symlink))
    for run in (tmp_path / "first", tmp_path / "second"):
        run.mkdir()
        for name in ("manifest.json", "full.mp4"):
            (run / name).touch()
        latest.point_latest(run, tmp_path)
        assert (tmp_path / "latest").readlink() == run  # a junction's target is absolute
    assert (tmp_path / "first" / "full.mp4").exists()
