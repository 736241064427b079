"""Files of several kinds, dropped on the page in headless Chromium."""

from fractions import Fraction

import av
import numpy as np
import pytest
from app_page import changed
from PIL import Image
from videos import demo_clip, encode, read_all

from tempcons.video.encode import VideoSettings
from tempcons.video.read import probe
from tempcons.video.write import write_video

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
    assert browser.chosen == []
    assert browser.page.locator("#undo").is_disabled()
    stale = f"[...document.querySelectorAll('.tile.loaded')].filter(e => !e.dataset.url.includes('{browser.clip_id}'))"
    assert browser.evaluate(f"{stale}.length") == 0
    assert browser.page.locator("#time").is_hidden()
    assert browser.page.locator("#play").is_hidden()
    browser.toggle("sunglasses")
    browser.click("#go")
    browser.wait_for("document.querySelector('#progress').checkVisibility()")
    assert browser.page.locator("progress").count() == 1
    assert "video" not in browser.page.inner_text("#editor")
    photo = browser.result(tmp_path)
    assert photo.name == "me (sunglasses).jpg"
    assert changed(np.array(Image.open(photo)), frames[0]) > 1000
    browser.page.keyboard.press("Escape")
    browser.page.locator("#go:focus").wait_for()
    browser.click("#show-results")
    browser.page.locator("#made button", has_text="me (sunglasses)").click()
    browser.wait_for("document.querySelector('#result').open && document.querySelector('#photo').naturalWidth === 640")
    script = "document.querySelector('script[type=module]').src"
    browser.evaluate(f"import(new URL('results.js', {script})).then((results) => results.listResults())")
    browser.page.keyboard.press("Escape")
    browser.page.locator("#made button:focus").wait_for()


def test_another_file_replaces_edits_only_after_a_question(browser, frames, tmp_path):
    browser.open_file(encode(tmp_path / "me.mp4", frames[:2]))
    clip = browser.clip_id
    browser.toggle("goatee")
    Image.fromarray(frames[0, :, ::-1][:, 140:500]).save(tmp_path / "other.png")
    for path in (tmp_path / "other.png", encode(tmp_path / "other.mp4", frames[2:4])):
        browser.drop(path)
        question = browser.message("lose your")
        assert path.name in question.inner_text()
        question.get_by_role("button", name="Close the message").click()
        assert (browser.clip_id, browser.chosen) == (clip, ["goatee"])
    browser.drop(tmp_path / "other.png")
    browser.page.get_by_role("button", name="Open it").click()
    browser.page.locator("body[data-view=photo]").wait_for()
    assert browser.chosen == []


def test_non_square_pixels_are_saved_at_the_size_that_a_player_shows(browser, frames, tmp_path):
    squeezed = np.stack([np.array(Image.fromarray(frame).resize((480, 360))) for frame in frames[:2]])
    browser.open_file(encode(tmp_path / "wide.mp4", squeezed, pixel=Fraction(4, 3)))
    browser.toggle("glasses")
    browser.click("#go")
    with av.open(str(browser.result(tmp_path))) as saved:
        [stream] = saved.streams.video
        assert (stream.width, stream.height, stream.sample_aspect_ratio or 1) == (640, 360, 1)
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
    assert browser.edits == [["lipstick"], ["sunglasses"]]
    assert browser.page.locator("[aria-pressed=mixed]").count() == 2
    browser.toggle("lipstick")
    browser.wait_for("window.drawn.at(-1).url.match(/lipstick/g)?.length === 2")
    assert browser.edits == [["lipstick"], ["sunglasses", "lipstick"]]
    browser.click("#undo")
    assert browser.edits == [["lipstick"], ["sunglasses"]]


def test_a_tile_lands_on_the_person_who_was_clicked_just_before(browser, frames, tmp_path):
    half = frames[:2, :, 160:480]
    browser.open_file(encode(tmp_path / "two.mp4", np.concatenate([half, half[:, :, ::-1]], axis=2)))
    plain = browser.picture()
    selectors = ["[title='Person 1']", "[data-edit=goatee]", "[title='Person 2']", "[data-edit=sunglasses]"]
    browser.evaluate(f"{selectors}.forEach((selector) => document.querySelector(selector).click())")
    assert browser.edits == [["goatee"], ["sunglasses"]]
    assert changed(plain[:, 320:], browser.picture("sunglasses")[:, 320:]) > 1000


def test_a_click_on_a_face_in_the_picture_chooses_that_person(browser, frames, tmp_path):
    half = frames[:2, :, 160:480]
    browser.open_file(encode(tmp_path / "two.mp4", np.concatenate([half, half[:, :, ::-1]], axis=2)))
    browser.click("#faces rect:first-child")
    browser.toggle("goatee")
    browser.click("#frame", across=0.75)
    browser.toggle("sunglasses")
    assert browser.edits == [["goatee"], ["sunglasses"]]
    browser.page.mouse.click(*browser.point("#frame", across=0.25), delay=1000)  # holding only shows the original
    assert browser.page.get_by_role("button", name="Person 2", pressed=True).count() == 1


def test_warnings_show_at_the_tile_and_a_10_bit_result_plays(browser, frames, tmp_path):
    grey = frames[:3, ..., [1, 1, 1]].astype(np.uint16) * 257
    browser.open_file(write_video(tmp_path / "grey.mp4", grey, VideoSettings(25, deep_as_hevc=True)))
    browser.toggle("lipstick", "glasses")
    note = browser.page.locator("#tiles section:has([data-edit=lipstick].warns) .notes")
    assert note.inner_text().startswith("Red lipstick: the picture has no colour")
    assert browser.page.locator(".tile.warns").count() == 1
    browser.click("#go")
    saved = probe(browser.result(tmp_path))
    assert (saved.codec, saved.depth) == ("hevc", 10)
    assert "has no colour" in browser.page.inner_text("#result-notes")
    browser.wait_for("document.querySelector('#after').getVideoPlaybackQuality().totalVideoFrames > 2")
    browser.page.keyboard.press("Escape")
    browser.toggle("lipstick")
    assert browser.page.locator(".tile.warns").count() == 0
    browser.click("#show-results")
    browser.wait_for("document.querySelector('#made img')?.naturalWidth === 320")


def test_the_export_of_a_closed_tab_is_stopped_from_another(browser, address, frames, tmp_path):
    browser.open_file(encode(tmp_path / "left.mp4", frames))
    clip = browser.clip_id
    browser.page.request.post(f"{address}/clips/{clip}/save", params={"person": "nada_sketch:1", "quality": "best"})
    browser.visit(address)  # closes the tab, with all that it has stored
    stop = browser.page.get_by_role("button", name="Stop saving left.mp4")
    assert "more steps" in browser.page.locator("#exports span", has_text="Then:").inner_text().lower()
    stop.click()
    stop.wait_for(state="detached")
    assert browser.page.request.get(f"{address}/clips/{clip}").json()["run"]["stopped"]
