"""The page of a sweep in headless Chromium."""

from pathlib import Path

import pytest
from sweeps import write_sweep

from tempcons.run.sweep.page import write_sweep_page

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def page(tmp_path_factory) -> Path:
    return write_sweep_page(write_sweep(tmp_path_factory.mktemp("sweeps") / "s"))


@pytest.mark.parametrize(("width", "dark"), [(1280, False), (390, True)])
def test_opens_without_errors(browser, page, width, dark):
    browser.open(page, width, dark)
    assert browser.evaluate("document.documentElement.scrollWidth <= document.documentElement.clientWidth")
    assert browser.evaluate("[...document.querySelectorAll('picture img')].filter(i => i.naturalWidth).length") == 3
    assert browser.requests == [page.resolve().as_uri()]
    assert browser.problems == []


def test_results_play_in_sync_and_link_to_their_runs(opened, page):
    opened.click("#play")
    opened.wait_for("Number(document.querySelector('#scrubber').value) >= 3")
    assert opened.evaluate("[...document.querySelectorAll('video')].filter(v => v.currentTime > 0).length") == 5
    link = "document.querySelector('figure[data-name=job1] figcaption a').href"
    assert opened.evaluate(link) == (page.parent / "job1" / "report.html").as_uri()
