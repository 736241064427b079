"""The page loses no edit and no result by accident, and says what a restart has cost; in headless Chromium."""

import re
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from app_page import AppPage, changed
from videos import demo_clip, encode, read_all

from tempcons.studio.filters.catalogue import find_filter
from tempcons.studio.filters.file import save_filter

pytestmark = pytest.mark.slow
# What the browser logs of requests that meet no server, or that a new one doesn't know.
NO_SERVER = re.compile(r"net::ERR_|WebSocket connection|status of 404")


@pytest.fixture(scope="module")
def clips(tmp_path_factory) -> dict[str, Path]:
    folder = tmp_path_factory.mktemp("clips")
    frames = read_all(demo_clip())[:4]
    return {"first": encode(folder / "first.mp4", frames[:2]), "second": encode(folder / "second.mp4", frames[2:])}


@pytest.fixture
def app(browser, address, clips) -> AppPage:
    """A new page with the first clip."""
    browser.visit(address)
    browser.open_file(clips["first"])
    return browser


@pytest.fixture
def shown_result(app, output_root) -> Path:
    """The folder of a result that is open in the dialog."""
    app.toggle("glasses")
    app.click("#go")
    app.wait_for("document.querySelector('#result').open")
    return output_root / "app" / app.page.get_attribute("#save", "href").split("/")[-2]


def visit_saved_and_continue(app: AppPage) -> None:
    app.click("#show-results")
    app.page.get_by_role("button", name="Continue editing").click()
    app.page.locator("#frame").wait_for()


def test_each_tab_keeps_its_own_clip_and_edits(app, clips):
    clip = app.clip_id
    app.toggle("goatee")
    with app.other_tab():
        app.open_file(clips["second"])
        app.toggle("sunglasses")
        app.picture("sunglasses")
    app.evaluate("window.drawn = []")
    visit_saved_and_continue(app)
    assert app.chosen == ["goatee"]
    app.picture(f"{clip}/frame")


def test_ctrl_z_undoes_a_typed_edit_but_leaves_typing_to_the_field(app):
    app.toggle("goatee")
    app.type_edit("glasses and blue hair")
    app.page.locator("[data-edit=glasses][aria-pressed=true]").wait_for()
    app.page.keyboard.press("Control+z")
    assert app.chosen == ["goatee"]
    app.page.keyboard.press("Control+Shift+z")
    assert app.chosen == ["glasses", "goatee", "hair:blue"]
    app.page.keyboard.type("smile")
    app.page.keyboard.press("Control+z")
    assert app.page.input_value("#text") != "smile"
    assert app.chosen == ["glasses", "goatee", "hair:blue"]


def test_ctrl_z_undoes_after_a_visit_to_saved(app):
    app.toggle("goatee", "glasses")
    visit_saved_and_continue(app)
    app.page.keyboard.press("Control+z")
    assert app.chosen == ["goatee"]
    visit_saved_and_continue(app)
    app.page.keyboard.press("Control+Shift+z")
    assert app.chosen == ["glasses", "goatee"]


def test_a_double_click_on_delete_only_asks(app, shown_result):
    app.page.dblclick("#delete")
    assert app.evaluate("document.querySelector('#result').open")
    confirm = app.page.get_by_role("button", name="Delete for good")
    assert confirm.count() == 1
    app.page.keyboard.press("Escape")
    confirm.wait_for(state="detached")
    app.click("#show-results")
    # The list shows earlier results until it has been renewed.
    app.page.click(f"#made button:has(img[data-src*='{shown_result.name}'])")
    assert shown_result.exists()
    app.page.click("#delete")
    with app.page.expect_response(lambda response: response.request.method == "DELETE"):
        confirm.click()
    assert not shown_result.exists()


def test_the_question_about_a_dropped_file_can_be_answered_over_a_result(app, shown_result, clips):
    clip = app.clip_id
    app.drop(clips["second"])
    app.message("Open second.mp4").wait_for()
    assert app.is_in_window(".message .primary")
    app.click(".message .primary")
    app.wait_for(f"!window.drawn.at(-1).url.includes('{clip}')")
    assert app.page.locator("#result").is_hidden()
    assert shown_result.exists()
    app.type_edit("green shirt")
    app.message("can't be made").wait_for()  # messages show again without the dialog


def test_after_a_restart_the_page_says_what_was_lost_and_works(browser, serve, clips, tmp_path):
    own = save_filter(tmp_path / "mine.safetensors", find_filter("sunglasses"))
    with serve(0) as address:
        browser.visit(address)
        browser.open_file(clips["first"])
        browser.drop(own)
        browser.picture("own:")
        slow = {"person": "nada_sketch:1", "quality": "best"}
        browser.page.request.post(f"{address}/clips/{browser.clip_id}/save", params=slow)
        browser.page.locator("#stop").wait_for()
    browser.message("The program has ended").wait_for()
    with serve(urlsplit(address).port):
        message = browser.message("The program was restarted").inner_text()
        assert "the unfinished save of first.mp4, the open file first.mp4 with its edits" in message
        assert "your tile “mine”" in message
        assert browser.page.locator(".message").count() == 1
        assert browser.page.locator("#back").is_hidden()
        browser.record_frames()
        browser.open_file(clips["first"])
        assert browser.page.locator("[data-edit^=own]").count() == 0
        plain = browser.picture()
        browser.drop(own)
        assert changed(plain, browser.picture("own:")) > 1000
        browser.page.goto("about:blank")
    browser.problems[:] = [problem for problem in browser.problems if not NO_SERVER.search(problem)]
