"""Files of several kinds, dropped on the page in headless Chromium."""

import numpy as np
import pytest
from app_page import changed
from PIL import Image
from videos import demo_clip, encode, read_all

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def frames() -> np.ndarray:
    return read_all(demo_clip())[::12]


def test_a_video_plays_right_after_the_drop(browser, frames, tmp_path):
    browser.page.emulate_media(reduced_motion="no-preference")
    browser.open_file(encode(tmp_path / "me.mp4", frames, rate=5))
    browser.page.emulate_media(reduced_motion="reduce")
    browser.toggle("goatee")
    browser.wait_for("new Set(window.drawn.filter(({url}) => url.includes('goatee')).map(e => e.frame)).size > 3")


def test_a_photo_inherits_nothing_and_is_never_called_a_video(browser, frames, tmp_path):
    browser.open_file(encode(tmp_path / "me.mp4", frames))
    browser.toggle("goatee")
    browser.wait_for("document.querySelector('.tile.loaded')")
    Image.fromarray(frames[0]).save(tmp_path / "me.jpg")
    browser.open_file(tmp_path / "me.jpg")
    assert browser.chosen == [] and browser.page.locator("#undo").is_disabled()
    stale = f"[...document.querySelectorAll('.tile.loaded')].filter(e => !e.dataset.url.includes('{browser.clip_id}'))"
    assert browser.evaluate(f"{stale}.length") == 0
    assert browser.page.locator("#time").is_hidden() and browser.page.locator("#play").is_hidden()
    browser.toggle("sunglasses")
    browser.click("#go")
    browser.wait_for("document.querySelector('#progress').checkVisibility()")
    assert browser.page.locator("progress").count() == 1
    assert "video" not in browser.page.inner_text("#editor")
    photo = browser.result(tmp_path)
    assert photo.name == "me (sunglasses).jpg" and changed(np.array(Image.open(photo)), frames[0]) > 1000
    browser.page.keyboard.press("Escape")
    browser.click("#show-results")
    browser.page.locator("#made button", has_text="me (sunglasses)").click()
    browser.wait_for("document.querySelector('#result').open && document.querySelector('#photo').naturalWidth === 640")
    browser.page.keyboard.press("Escape")


def test_each_of_two_people_gets_their_own_edit(browser, frames, tmp_path):
    half = frames[:3, :, 160:480]
    both = np.concatenate([half, half[:, :, ::-1]], axis=2)
    browser.open_file(encode(tmp_path / "two.mp4", both))
    assert browser.page.locator("#faces rect").count() == 2
    assert browser.evaluate("document.querySelector('#go').disabled && document.querySelector('#tiles').disabled")
    browser.click("#faces rect:last-child")
    browser.page.get_by_role("button", name="Person 2", pressed=True).wait_for()
    assert browser.page.locator("#faces").is_hidden()
    browser.toggle("sunglasses")
    browser.page.get_by_role("button", name="Person 1").press("Enter")
    browser.page.get_by_role("button", name="Person 1", pressed=True).wait_for()
    assert browser.chosen == []
    browser.toggle("lipstick")
    browser.click("#go")
    result = read_all(browser.result(tmp_path))[-1]
    left, right = (changed(result[:, side], both[-1, :, side], 30) for side in (slice(320), slice(320, None)))
    assert 50 < left < 1000 < right
    browser.page.keyboard.press("Escape")
    browser.page.get_by_role("button", name="Everybody").press("Enter")
    browser.page.get_by_role("button", name="Everybody", pressed=True).wait_for()
    browser.wait_for("window.drawn.at(-1).url.match(/lipstick/g)?.length === 2")
