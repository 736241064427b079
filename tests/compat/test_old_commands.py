"""Each ``python -m tempcons.NAME`` of earlier releases starts in a process of its own, and does its job."""

import json
import os
import runpy
import subprocess
import sys
from urllib.request import HTTPCookieProcessor, ProxyHandler, build_opener

import pytest
from command_line import exit_code, own_logging
from sweeps import write_sweep
from tiny import ROOT
from videos import moving_square

from tempcons.base.frames import Frames
from tempcons.video.write import VideoSettings, write_video

pytestmark = pytest.mark.filterwarnings("ignore::DeprecationWarning")


@pytest.fixture(autouse=True)
def own_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PYTHONPATH", str(ROOT), prepend=os.pathsep)


def python_m(command: str) -> str:
    """Run ``python -m COMMAND``, check that it succeeds, and return what it printed."""
    ended = subprocess.run([sys.executable, "-m", *command.split()], capture_output=True, text=True, timeout=600)
    assert ended.returncode == 0, ended.stdout + ended.stderr
    return ended.stdout


@pytest.fixture
def run_here(monkeypatch, capsys):
    """Like :func:`python_m` in this process, which saves the imports."""

    def run(command: str) -> str:
        module, *arguments = command.split()
        monkeypatch.setattr(sys, "argv", [module, *arguments])
        monkeypatch.delitem(sys.modules, module, raising=False)
        with own_logging():
            assert exit_code(lambda _: runpy.run_module(module, run_name="__main__"), []) == 0
        return capsys.readouterr().out

    return run


@pytest.mark.slow
@pytest.mark.parametrize(("module", "word"), [("metrics", "--reference"), ("doctor", "SETTING")])
def test_a_slow_command_starts(module, word):
    assert word in python_m(f"tempcons.{module} --help")


@pytest.fixture
def sweep(tmp_path):
    return write_sweep(tmp_path / "grid")


def test_sweep_table(sweep):
    printed = python_m("tempcons.sweep table grid")
    assert "job3" in printed
    assert "tempcons -m" in printed


@pytest.mark.slow
@pytest.mark.parametrize(("command", "expected"), [("status", "no such file"), ("paper", "smile")])
def test_sweep_commands_that_print(sweep, run_here, command, expected):
    assert expected in run_here(f"tempcons.sweep {command} grid")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "file", "content"), [("report", "report.html", b"job3"), ("plot", "grid.png", b"PNG")]
)
@pytest.mark.usefixtures("without_plots")
def test_sweep_commands_that_write(sweep, run_here, command, file, content):
    run_here(f"tempcons.sweep {command} grid")
    assert content in (sweep / file).read_bytes()


@pytest.mark.slow
@pytest.mark.parametrize("module", ["weights", "weights_command"])
def test_weights(module):
    assert "stylegan2-ada-ffhq" in python_m(f"tempcons.{module} list")


@pytest.mark.slow
def test_metrics(tmp_path, run_here):
    write_video(tmp_path / "a.mp4", Frames(moving_square(4)), VideoSettings(fps=25))
    assert "a.mp4" in run_here("tempcons.metrics a.mp4 --out measured")
    assert json.loads((tmp_path / "measured" / "metrics.json").read_text(encoding="utf-8"))


@pytest.mark.slow
def test_doctor(run_here):
    assert "all stages work" in run_here("tempcons.doctor trainer=cpu inversion=encoder phase=direct")


@pytest.mark.slow
def test_app():
    pytest.importorskip("aiohttp", reason="the extra 'app' isn't installed")
    browser = build_opener(ProxyHandler({}), HTTPCookieProcessor())
    with subprocess.Popen([sys.executable, "-m", "tempcons.app", "--port=0"], stdout=subprocess.PIPE, text=True) as app:
        try:
            assert app.stdout is not None
            address = app.stdout.readline().removeprefix("open ").strip()
            with browser.open(address, timeout=300) as page:
                assert b"<title>" in page.read()
        finally:
            app.terminate()
    assert app.returncode == 0
