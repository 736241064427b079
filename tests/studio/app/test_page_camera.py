"""The camera, with Chromium's fake capture device showing the demo clip."""

import av
import numpy as np
import pytest
from app_page import LOW_WINDOW, AppPage
from videos import read_all

pytestmark = pytest.mark.slow
CAMERA = True
BLUE = "lipstick:blue"


def blue_pixels(image: np.ndarray) -> int:
    return int((image[..., 2].astype(int) - image[..., :2].max(-1) > 60).sum())


@pytest.fixture(scope="module")
def app(browser) -> AppPage:
    """The running camera, with blue lipstick."""
    browser.click("#use-camera")
    browser.wait_for("window.drawn.length > 2")
    assert browser.canvas().shape == (480, 640, 3)
    assert blue_pixels(browser.canvas()) < 20
    browser.type_edit("blue lipstick")
    browser.wait_for(f"window.drawn.at(-1).person === '{BLUE}:1'")
    return browser


def test_the_live_picture_has_the_filter(app):
    assert blue_pixels(app.canvas()) > 200


def test_tiles_show_the_face_and_offer_only_filters(app):
    app.wait_for("document.querySelectorAll('.tile.loaded').length >= 5")
    assert app.page.locator("[data-edit=older]").is_visible()
    assert app.page.locator("[data-edit=younger]").is_hidden()
    app.type_edit("younger")
    app.message("needs a video or a photo").wait_for()
    assert app.chosen == [BLUE]
    app.page.locator(".message:not(.busy) button").click()


def test_the_clean_view_shows_the_edited_picture_alone(app):
    with app.page.context.expect_page() as opened:
        app.click("#clean")
    main, app.page = app.page, opened.value
    try:
        app.page.wait_for_function("document.querySelector('#frame')?.width === 640")
        assert blue_pixels(app.canvas()) > 200
        assert app.evaluate("[...document.body.children].map(e => e.tagName)") == ["CANVAS"]
    finally:
        app.page.close()
        app.page = main


def test_a_recording_is_saved_with_its_filter_and_sound(app, tmp_path, output_root):
    app.click("#record")
    app.page.locator("#record[aria-pressed=true]").wait_for()
    app.evaluate("window.drawn = []")
    app.wait_for("window.drawn.length > 20")
    for width in (320, 390, 900, LOW_WINDOW["width"]):
        app.page.set_viewport_size(LOW_WINDOW | {"width": width})
        assert app.is_in_window("#record")
        assert app.is_in_window("#undo")
    preview = app.canvas()
    app.click("#record")
    video = app.result(tmp_path)
    shown = np.percentile(preview, [10, 50, 95], (0, 1))
    saved = np.percentile(read_all(video)[-1], [10, 50, 95], (0, 1))
    assert saved == pytest.approx(shown, abs=5)
    assert video.suffix == ".mp4"
    assert blue_pixels(read_all(video)[-1]) > 200
    with av.open(str(video)) as container:
        assert container.streams.audio
        assert "Edited" in container.metadata["comment"]
    assert (output_root / app.page.get_attribute("#save", "href").removeprefix("/outputs/")).is_file()
    app.page.keyboard.press("Escape")


def test_frames_come_without_a_track_processor_and_frame_callbacks(app):
    """Firefox has neither in a hidden tab."""
    app.click("#home")
    app.evaluate("""() => {
      window.MediaStreamTrackProcessor = undefined;
      HTMLVideoElement.prototype.requestVideoFrameCallback = () => {};
      window.drawn = [];
    }""")
    app.click("#use-camera")
    app.wait_for("window.drawn.length > 5")
    assert app.canvas().std() > 30


def test_leaving_turns_the_camera_off_and_a_refusal_is_explained(app):
    app.click("#home")
    app.evaluate("""() => {
      const original = navigator.mediaDevices.getUserMedia.bind(navigator.mediaDevices);
      navigator.mediaDevices.getUserMedia = async (wanted) => {
        if (window.stream) throw new DOMException('denied', 'NotAllowedError');
        return (window.stream = await original(wanted));
      };
    }""")
    app.click("#use-camera")
    app.page.locator("#record").wait_for()
    app.click("#home")
    assert app.evaluate("window.stream.active") is False
    app.click("#use-camera")
    app.message("doesn't allow the camera").wait_for()
