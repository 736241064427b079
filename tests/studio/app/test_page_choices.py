"""What a tile, a dropped filter and a typed text choose, and how a refusal is worded; in headless Chromium."""

from collections.abc import Iterator
from pathlib import Path

import numpy as np
import pytest
from app_page import AppPage, changed
from safetensors.numpy import save_file
from videos import demo_clip, encode, read_all

from tempcons.studio.filters.catalogue import find_filter
from tempcons.studio.filters.file import save_filter

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def opened(browser, tmp_path_factory) -> AppPage:
    browser.open_file(encode(tmp_path_factory.mktemp("clip") / "me.mp4", read_all(demo_clip())[:2]))
    return browser


@pytest.fixture
def app(opened) -> Iterator[AppPage]:
    """A short clip without edits and messages."""
    yield opened
    opened.evaluate("document.querySelectorAll('.message').forEach((message) => message.close())")
    opened.evaluate("document.querySelector('#reset').click()")


@pytest.fixture(scope="module")
def party(tmp_path_factory) -> Path:
    """A filter file of glasses and blue hair."""
    return save_filter(tmp_path_factory.mktemp("filter") / "party.safetensors", find_filter("glasses and blue hair"))


def load(app: AppPage, path: Path) -> None:
    """Drop a filter file, and wait until the page has handled it."""
    with app.page.expect_response("**/filters?*"):
        app.drop(path)
    app.page.locator(".message.busy").wait_for(state="detached")


def picture_of_choices(app: AppPage) -> np.ndarray:
    """Wait for the picture that has all of the present edits, and no others."""
    app.wait_for("document.querySelector('#outdated').hidden && window.drawn.at(-1)?.pending.length === 0")
    return app.canvas()


@pytest.mark.parametrize(("tile", "kept"), [("sunglasses", "hair:blue"), ("hair:blond", "glasses")])
def test_a_tile_replaces_only_the_part_of_its_own_kind(app, party, tile, kept):
    app.toggle(kept, tile)
    expected = picture_of_choices(app)
    app.click("#reset")
    load(app, party)
    whole = picture_of_choices(app)
    app.toggle(tile)
    assert changed(expected, whole) > 1000
    assert changed(expected, picture_of_choices(app), 25) < 20
    assert app.page.get_by_role("button", name="party", exact=True).get_attribute("aria-pressed") == "mixed"
    app.page.get_by_role("button", name="party", exact=True).click()
    assert changed(whole, picture_of_choices(app), 25) < 20


def test_a_filter_that_is_dropped_twice_applies_once_and_can_be_removed(app, tmp_path):
    plain = picture_of_choices(app)
    path = save_filter(tmp_path / "twice.safetensors", find_filter("tan and blue hair"))
    tile = app.page.get_by_role("button", name="twice", exact=True)
    load(app, path)
    once = picture_of_choices(app)
    load(app, path)
    assert tile.count() == 1
    assert changed(once, picture_of_choices(app), 0) == 0
    app.page.get_by_role("button", name="Remove twice").click()
    tile.wait_for(state="hidden")
    assert changed(plain, picture_of_choices(app), 0) == 0
    app.click("#undo")
    assert changed(once, picture_of_choices(app), 0) == 0
    tile.press("Delete")
    tile.wait_for(state="hidden")
    app.page.reload()
    app.page.locator("#frame").wait_for()
    app.record_frames()
    assert tile.count() == 0
    load(app, path)
    assert tile.get_attribute("aria-pressed") == "true"


@pytest.mark.parametrize(
    ("tile", "text"),
    [("glasses", "no glasses"), ("round_glasses", "take off his glasses"), ("lipstick:berry", "no lipstick")],
)
def test_a_negation_turns_its_tile_off(app, tile, text):
    app.toggle("goatee", tile)
    with app.page.expect_response("**/words?*"):
        app.type_edit(text)
    app.page.locator(".message.busy").wait_for(state="detached")
    assert app.edits == [["goatee"]]
    app.click("#undo")
    assert app.edits == [["goatee", tile]]


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("😀", "This text can't be read. Write it in English words, without emoji."),
        ("green shirt", "'green shirt' can't be made: only the head is edited"),
    ],
)
def test_a_refused_text_is_explained_without_settings(app, text, message):
    app.type_edit(text)
    assert app.page.inner_text(".message.error") == message
    assert app.chosen == []


@pytest.mark.parametrize("kind", ["truncated", "other tensors"])
def test_a_damaged_filter_file_is_refused_without_the_details_of_its_format(app, party, tmp_path, kind):
    path = tmp_path / "broken.safetensors"
    if kind == "truncated":
        path.write_bytes(party.read_bytes()[:100])
    else:
        save_file({"weight": np.zeros(1)}, path)
    app.drop(path)
    expected = "broken.safetensors is damaged, or not a filter or a style that this version of the program can use."
    assert app.page.inner_text(".message.error") == expected
