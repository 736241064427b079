"""A browser for the tests of a folder, and a page opened in it; each file gives its own ``page``."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from chromium import Chromium


@pytest.fixture(scope="module")
def browser() -> Iterator[Chromium]:
    started = Chromium()
    yield started
    started.close()


@pytest.fixture
def opened(browser: Chromium, page: Path) -> Iterator[Chromium]:
    browser.open(page, 1280)
    browser.evaluate("document.querySelectorAll('details').forEach(d => { d.open = true; })")
    yield browser
    assert browser.problems == []
