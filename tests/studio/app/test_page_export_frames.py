"""The saved video has the frames of the preview, in headless Chromium."""

import base64
import re
import shlex

import numpy as np
import pytest
from app_page import AppPage, changed
from two_heads import TWINS_MIDDLE, dyed, twins
from videos import demo_clip, encode, read_all

pytestmark = pytest.mark.slow

FPS = 24
FRAMES_OF_A_RUN = 2  # it inverts and trains, which takes many seconds a frame


@pytest.fixture(scope="module")
def source(tmp_path_factory):
    return encode(tmp_path_factory.mktemp("clip") / "film.mp4", read_all(demo_clip())[:FPS, :, 160:480], FPS)


@pytest.fixture
def app(browser, source) -> AppPage:
    """A second of video without edits."""
    browser.evaluate("document.querySelector('#result').close()")
    browser.open_file(source)
    return browser


def time_the_edit(app, first, end):
    if app.page.locator("#span").is_hidden():
        app.press("#show-span")
    app.slide("#from", first)
    app.slide("#to", end)


def previewed(app, source, frame_ids):
    """Return those of the frames in which the preview shows sunglasses."""
    frames = read_all(source)
    shown = []
    for frame_id in frame_ids:
        app.slide("#time", frame_id)
        if changed(app.picture("sunglasses", frame_id), frames[frame_id]) > 1000:
            shown.append(frame_id)
    return shown


def saved(app, source, folder):
    """Save, and return the frames that show sunglasses."""
    app.press("#go")
    pairs = zip(read_all(app.result(folder)), read_all(source), strict=True)
    return [frame_id for frame_id, pair in enumerate(pairs) if changed(*pair) > 1000]


def test_a_timed_edit_is_saved_in_the_frames_of_the_preview(app, source, tmp_path):
    app.toggle("sunglasses")
    time_the_edit(app, 10, 16)  # both times round up
    app.page.fill("#fade", "0")
    app.page.locator("#fade").blur()
    assert previewed(app, source, [9, 10, 15, 16]) == [10, 15]
    assert saved(app, source, tmp_path) == list(range(10, 16))


@pytest.mark.parametrize(("first", "end", "expected"), [(8, 16, range(10, 15)), (20, 24, range(22, 24))])
def test_the_fade_fits_into_a_short_span(app, source, tmp_path, first, end, expected):
    app.toggle("sunglasses")
    time_the_edit(app, first, end)
    assert app.page.input_value("#fade") == "0.5"
    assert previewed(app, source, range(first, end)) == list(expected)
    assert saved(app, source, tmp_path) == list(expected)
    assert "changes no pixel" not in app.page.inner_text("#result")


def test_two_hair_colours_are_saved_in_one_pass_as_the_preview_shows_them(browser, tmp_path):
    clip = encode(tmp_path / "twins.mp4", twins(3))
    browser.evaluate("document.querySelector('#result').close()")
    browser.open_file(clip)
    for person, tile in (1, "hair:blue"), (2, "hair:red"):
        browser.press(f"[title='Person {person}']")
        browser.page.get_by_role("button", name=f"Person {person}", pressed=True).wait_for()
        browser.toggle(tile)
    browser.slide("#time", 2)
    preview = browser.picture("hair:red", 2)
    browser.press("#go")
    result = read_all(browser.result(tmp_path))[2]
    plain = read_all(clip)[2]
    for colour, own in ("blue", np.s_[:, :TWINS_MIDDLE]), ("red", np.s_[:, TWINS_MIDDLE:]):
        mask = dyed(result, plain, colour)
        assert mask[own].sum() > max(2000, 0.98 * mask.sum())
    assert changed(result, preview) < 100
    assert shlex.split(browser.page.text_content("#command")).count("apply") == 1


def test_compare_in_detail_shows_the_saved_video(app, source, tmp_path):
    frames = read_all(source)[:FRAMES_OF_A_RUN]
    app.open_file(encode(tmp_path / "short.mp4", frames, FPS))
    app.toggle("smile", "hair:red")
    app.page.locator("#best:enabled").dispatch_event("click")
    video = read_all(app.result(tmp_path))
    app.page.locator("#report").wait_for()
    with app.page.expect_popup() as opened:
        app.page.click("#report")
    report = opened.value
    report.wait_for_load_state()
    assert report.get_attribute("#scrubber", "max") == str(len(frames) - 1)
    data = report.get_attribute("video[aria-label=Result]", "src")
    (tmp_path / "shown.mp4").write_bytes(base64.b64decode(data.partition(",")[2]))
    shown = read_all(tmp_path / "shown.mp4")
    assert max(changed(*pair) for pair in zip(shown, video, strict=True)) < 50
    assert dyed(shown, frames, "red").sum((1, 2)).min() > 2000
    report.get_by_role("link", name="report of the run").click()
    report.wait_for_url(re.compile(r"report\.html$"))
    assert "smile" in report.title()
    report.close()
