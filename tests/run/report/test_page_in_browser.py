"""The report page in headless Chromium: looked at, played, dragged, wiped."""

from pathlib import Path

import numpy as np
import pytest
from chromium import Chromium
from pages import FPS, HEIGHT, make_run, tinted

from tempcons.run.report.report import write_report

pytestmark = pytest.mark.slow
TIMES = "[...document.querySelectorAll('video')].map(v => v.currentTime)"
SHOWN = "Number(document.querySelector('#scrubber').value)"
# A video that still has to take up the newest frame isn't seeking for a moment.
SETTLED = (
    f"[...document.querySelectorAll('video')].every(v => !v.seeking && Math.floor(v.currentTime * {FPS}) === {SHOWN})"
)
ALIGNED = ".wall:not(:has(.wide))"
# Read from a copy: reading often from the page's own canvas would make the browser complain.
PIXEL = """(() => {{ const c = document.querySelector('{canvas}'), copy = document.createElement('canvas');
  [copy.width, copy.height] = [c.width, c.height];
  const pen = copy.getContext('2d', {{willReadFrequently: true}});
  pen.drawImage(c, 0, 0);
  return [...pen.getImageData({x}, {y}, 1, 1).data].slice(0, 3); }})()"""


@pytest.fixture(scope="module")
def page(tmp_path_factory) -> Path:
    folder = tmp_path_factory.mktemp("run")
    write_report(folder, make_run(tmp_path_factory.mktemp("full")))
    return folder / "report.html"


def frames_shown(browser: Chromium) -> set[int]:
    browser.wait_for(SETTLED)
    return {int(time * FPS) for time in browser.evaluate(TIMES)}


def pixel(browser: Chromium, canvas: str, x: int, y: int) -> np.ndarray:
    return np.array(browser.evaluate(PIXEL.format(canvas=canvas, x=x, y=y)))


@pytest.mark.parametrize(("width", "dark"), [(1280, False), (390, True)])
def test_opens_clean(browser, page, width, dark):
    browser.open(page, width, dark)
    browser.evaluate("document.querySelectorAll('details').forEach(d => { d.open = true; })")
    assert browser.evaluate("document.documentElement.scrollWidth <= document.documentElement.clientWidth")
    ground = browser.evaluate("getComputedStyle(document.body).backgroundColor.match(/\\d+/g).map(Number)")
    assert (sum(ground[:3]) < 200) == dark
    assert browser.evaluate("window.hacked === undefined && document.querySelector('#problem').hidden")
    assert browser.requests == [page.resolve().as_uri()]
    assert browser.problems == []


def test_the_videos_come_first_and_the_figures_are_folded(browser, page):
    browser.open(page, 1280)
    shown = "[...document.querySelectorAll('%s')].filter(e => e.checkVisibility()).length"
    assert browser.evaluate(shown % "video") == 3
    assert browser.evaluate(shown % ".wipe canvas") == 1
    assert browser.evaluate(shown % "table, pre, svg, .slice, .masks img") == 0


def test_plays_together_and_pauses_together(opened):
    opened.click("#play")
    opened.wait_for(f"{SHOWN} >= 3")
    times = opened.evaluate(TIMES)
    assert len(times) == 6
    assert max(times) - min(times) < 2.5 / FPS
    opened.click("#play")
    assert opened.evaluate("[...document.querySelectorAll('video')].every(v => v.paused)")
    assert frames_shown(opened) == {opened.evaluate(SHOWN)}


def test_the_newest_frame_wins_where_keys_are_faster_than_the_videos(opened):
    for key in ["ArrowRight"] * 9 + ["ArrowLeft"]:
        opened.page.keyboard.press(key)
    assert frames_shown(opened) == {8}


def test_charts_and_slices_lead_to_their_frame(opened):
    opened.click(".charts svg", across=0.601)
    assert frames_shown(opened) == {9}
    opened.click(f"{ALIGNED} .slice", down=10.5 / 16)
    assert frames_shown(opened) == {10}


def test_row_of_the_slices_is_dragged(opened):
    line = opened.point(f"{ALIGNED} .row-line")
    last = f"{ALIGNED} .slices figure:last-child canvas"
    assert np.abs(pixel(opened, last, 5, 3) - tinted(120).array[3, HEIGHT // 2, 5]).max() < 40
    shown = opened.evaluate(f"document.querySelector('{ALIGNED} .screen').clientHeight")
    opened.drag(line, (line[0], line[1] - 10 * shown / HEIGHT))
    assert np.abs(pixel(opened, last, 8, 3) - tinted(120).array[3, HEIGHT // 2 - 10, 8]).max() < 40


def test_wipe_shows_two_videos(opened):
    canvas = f"{ALIGNED} .stage canvas"
    left = PIXEL.format(canvas=canvas, x=10, y=40)
    right = PIXEL.format(canvas=canvas, x=54, y=40)
    opened.wait_for(f"{left}[2] < 90 && {right}[2] > 90")
    start, end = (opened.point(f"{ALIGNED} .stage", across) for across in (0.5, 0.95))
    opened.drag(start, end)
    opened.wait_for(f"{right}[2] < 90")


def test_wipe_never_shows_the_right_video_on_the_left_while_that_seeks(opened):
    left = PIXEL.format(canvas=f"{ALIGNED} .stage canvas", x=10, y=40)
    opened.wait_for(f"{SETTLED} && {left}[2] > 30")
    while_seeking = f"""() => {{
      const wall = document.querySelector('{ALIGNED}'), wipe = wall.querySelector('.wipe');
      wall.querySelector(`[data-name="${{wipe.querySelector('select').value}}"] video`).currentTime = 1;
      wipe.dispatchEvent(new Event('input'));
      return {left}[2];
    }}"""
    assert opened.evaluate(while_seeking) < 90
