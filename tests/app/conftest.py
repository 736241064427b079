"""The page's server, and a browser with the page opened."""

import os
import subprocess
import sys
from collections.abc import Iterator

import pytest
from chromium import Chromium
from tiny import ROOT

QUICK = ["phase=direct", "inversion=encoder", "logger.wandb=disabled"]


@pytest.fixture(scope="module")
def page(request, tmp_path_factory) -> Iterator[str]:
    """The address of a page whose runs are short; a file's ``SETTINGS`` are added."""
    settings = [*QUICK, *getattr(request.module, "SETTINGS", [])]
    command, folder = [sys.executable, "-m", "tempcons.app", "--port=0", *settings], tmp_path_factory.mktemp("app")
    environment = {**os.environ, "PYTHONPATH": str(ROOT)}
    with subprocess.Popen(command, cwd=folder, env=environment, stdout=subprocess.PIPE, text=True) as program:
        assert program.stdout is not None
        yield next(line.split()[1] for line in program.stdout if line.startswith("open "))
        program.terminate()


@pytest.fixture(scope="module")
def browser(page) -> Iterator[Chromium]:
    """The page, opened once for the tests of a file."""
    started = Chromium()
    started.open(page, 1280)
    started.wait_for("document.querySelectorAll('#tiles button').length > 5")
    yield started
    started.close()


@pytest.fixture(autouse=True)
def clean(request) -> Iterator[None]:
    """Nothing goes wrong in the page, whatever is done on it."""
    yield
    if "browser" in request.fixturenames:
        problems = request.getfixturevalue("browser").problems
        assert not [problem for problem in problems if "422" not in problem]  # how a file is refused
