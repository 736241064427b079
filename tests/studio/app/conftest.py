"""One server for all tests of the page, and a browser for each file of them."""

import os
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path

import pytest
from app_page import AppPage
from tiny import ROOT
from videos import demo_clip

from experiments.benchmarks.bench_page import fake_camera

QUICK = ["inversion=encoder", "phase1.epochs=1", "phase1.steps=1", "phase2.steps=1", "metrics.every_epochs=0"]


@pytest.fixture(scope="session")
def output_root(tmp_path_factory) -> Path:
    return tmp_path_factory.mktemp("results")


@pytest.fixture(scope="session")
def serve(tmp_path_factory, output_root) -> Callable[[int], AbstractContextManager[str]]:
    """Runs a server whose runs are short on a port, and gives its address. It must leave only results behind."""
    pytest.importorskip("aiohttp", reason='the page needs the extra "app"')
    demo_clip()

    @contextmanager
    def serve_on(port: int) -> Iterator[str]:
        folder = tmp_path_factory.mktemp("app")
        temporary = tmp_path_factory.mktemp("temporary")
        server_script = ROOT / "tests" / "helpers" / "page_server.py"
        command = [sys.executable, server_script, f"--port={port}", f"output.root={output_root}", *QUICK]
        environment = {
            **os.environ,
            "PYTHONPATH": os.pathsep.join([str(ROOT), os.environ["PYTHONPATH"]]),
            "TMPDIR": str(temporary),
        }
        # Under nohup, the server would inherit that SIGHUP is ignored.
        heed_hangup = (lambda: signal.signal(signal.SIGHUP, signal.SIG_DFL)) if os.name == "posix" else None
        with subprocess.Popen(
            command, preexec_fn=heed_hangup, cwd=folder, env=environment, stdout=subprocess.PIPE, text=True
        ) as server:
            assert server.stdout is not None
            try:
                yield next(line.split()[1] for line in server.stdout if line.startswith("open "))
            finally:
                server.send_signal(getattr(signal, "SIGHUP", signal.SIGTERM))  # as a terminal that is closed does
        assert not [*folder.iterdir(), *temporary.glob("tempcons-*")]

    return serve_on


@pytest.fixture(scope="session")
def address(serve) -> Iterator[str]:
    """The address of the server that the tests share."""
    with serve(0) as shared:
        yield shared


@pytest.fixture(scope="module")
def browser(request, address, tmp_path_factory) -> Iterator[AppPage]:
    """The start page. A test file that sets ``CAMERA`` gets a camera that shows the demo clip."""
    arguments = []
    if getattr(request.module, "CAMERA", False):
        arguments = fake_camera(tmp_path_factory.mktemp("camera") / "camera.mjpeg")
    page = AppPage(arguments)
    page.visit(address)
    yield page
    page.close()


@pytest.fixture(autouse=True)
def no_errors(request) -> Iterator[None]:
    """Nothing goes wrong in the page's scripts, whatever a test does."""
    yield
    if "browser" in request.fixturenames:
        problems = request.getfixturevalue("browser").problems
        unexpected = [problem for problem in problems if "422" not in problem]  # the status of a refusal
        problems.clear()
        assert not unexpected
