"""Playing, choosing edits and saving with filters, in headless Chromium."""

import json
import re
from collections.abc import Iterator

import cv2
import pytest
from app_page import LOW_WINDOW, AppPage, changed
from videos import demo_clip, encode, moving_square, read_all

from tempcons.studio.filters.file import load_filter

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def opened(browser) -> AppPage:
    browser.open_file(demo_clip())
    return browser


@pytest.fixture
def app(opened) -> Iterator[AppPage]:
    """The demo clip without edits."""
    yield opened
    opened.evaluate("document.querySelector('#result').close()")
    if opened.page.locator("#play").get_attribute("aria-label") == "Pause":
        opened.press("#play")
    opened.evaluate("document.querySelector('#reset').click()")


def test_tiles_show_the_users_face_with_each_filter(app):
    app.wait_for("document.querySelectorAll('.tile.loaded').length >= 9")
    assert app.evaluate("document.querySelector('.tile.loaded img').decode().then(() => true)")
    for name in ("Round glasses", "Pink hair", "Berry lipstick", "Smooth skin", "Cartoon"):
        assert app.page.get_by_role("button", name=name, exact=True).count() == 1
    assert not app.page.locator("[data-edit=glasses_off]").is_visible(), "he wears none"


@pytest.mark.parametrize(("width", "height", "rows"), [(1366, 768, 3), (375, 667, 2)])
def test_keyframe_buttons_tiles_and_three_edits_show_at_once(app, width, height, rows):
    app.toggle("glasses", "goatee", "lipstick")
    app.page.set_viewport_size({"width": width, "height": height})
    app.evaluate("document.querySelector('#panel').scrollTop = 0")
    tiles = [f"[data-edit='{name}'] img" for name in ("narrow_glasses", "stubble", "hair:blue")[:rows]]
    edits = [f".slider[data-edit={name}] button" for name in app.chosen]
    assert [part for part in ("#get-canvas", "#put-canvas", *tiles, *edits, "#go") if not app.is_in_window(part)] == []
    assert app.evaluate(f'document.querySelector("{tiles[-1]}").getBoundingClientRect().bottom') <= app.evaluate(
        "document.querySelector('#actions').getBoundingClientRect().top"
    )
    overflowing = """[...document.querySelectorAll('.tile small:not(:empty)')].filter((badge) => {
      const inner = badge.getBoundingClientRect(), outer = badge.parentElement.getBoundingClientRect();
      return inner.left < outer.left || inner.right > outer.right || badge.scrollWidth > badge.clientWidth;
    }).map((badge) => badge.textContent)"""
    assert app.page.text_content("[data-edit=surprised] small") == "needs a run"
    assert app.evaluate(overflowing) == []
    app.page.set_viewport_size(LOW_WINDOW)


def test_any_frame_shows_the_filter_at_once(app):
    app.slide("#time", 70)
    plain = app.picture(frame=70)
    app.toggle("sunglasses")
    assert changed(plain, app.picture("sunglasses:1", 70)) > 1000
    assert app.page.locator("#progress").is_hidden()


def test_space_plays_the_edit_in_a_loop_even_on_a_tile(app):
    app.click("[data-edit=sunglasses]")
    app.page.keyboard.press("Space")
    frames = "window.drawn.filter(({url}) => url.includes('sunglasses')).map(({frame}) => frame)"
    app.evaluate("window.drawn = []")
    app.wait_for(f"((frames) => frames.length > 8 && frames.some((frame, i) => frame < frames[i - 1]))({frames})")
    app.page.keyboard.press("Space")
    assert app.page.get_by_role("button", name="Play").is_visible()
    assert app.chosen == ["sunglasses"]


def test_alike_tiles_replace_each_other_and_glasses_have_no_slider(app):
    app.toggle("glasses", "goatee", "lipstick", "sunglasses", "moustache", "lipstick:berry")
    assert app.chosen == ["lipstick:berry", "moustache", "sunglasses"]
    assert app.page.locator(".slider span").all_inner_texts() == ["Sunglasses", "Moustache", "Berry lipstick"]
    assert app.page.locator(".slider input").count() == 2
    strong = app.picture("lipstick:berry:1")
    app.slide("[aria-label='Moustache'][type=range]", 0.2)
    assert changed(strong, app.picture("moustache:0.2")) > 100
    app.page.get_by_role("button", name="Turn off Sunglasses").click()
    assert app.chosen == ["lipstick:berry", "moustache"]


def test_slow_tiles_show_their_time(app):
    marks = [app.page.text_content(f"[data-edit={name}] small") for name in ("beard", "angry", "nada_sketch")]
    assert marks[:2] == ["", "< 1 min"]
    assert re.fullmatch(r"~ \d+ min", marks[2])


def test_an_outdated_picture_says_so(app):
    app.picture()
    held = []
    app.page.route("**/frame?*stubble*", lambda route: held.append(route))
    app.toggle("stubble")
    while not held:
        app.page.wait_for_timeout(20)
    assert app.page.locator("#outdated").is_visible()
    held[0].continue_()
    app.page.unroute("**/frame?*stubble*")
    app.picture("stubble")
    assert app.page.locator("#outdated").is_hidden()


def test_the_tiles_are_one_stop_of_the_tab_key(app):
    frame = app.page.input_value("#time")
    app.page.focus("#put-canvas")
    for key in ("Tab", "Home", "ArrowRight", "Enter", "ArrowDown", "Enter"):
        app.page.keyboard.press(key)
    assert app.chosen == ["goatee", "sunglasses"]
    assert app.page.input_value("#time") == frame
    stops = [app.page.keyboard.press("Tab") or app.evaluate("document.activeElement.id") for _ in range(8)]
    assert (stops[0], stops[-1]) == ("save-filter", "go")


def test_undo_and_redo_restore_the_chosen_tiles(app):
    app.toggle("glasses", "goatee")
    app.click("#reset")
    assert app.chosen == []
    app.click("#undo")
    app.page.keyboard.press("Control+z")
    assert app.chosen == ["glasses"]
    app.click("#redo")
    assert app.chosen == ["glasses", "goatee"]
    app.page.keyboard.press("Control+Shift+z")
    assert app.chosen == []
    assert app.page.locator("#redo").is_disabled()


def test_typed_names_choose_their_tiles(app):
    for text, chosen in (
        ("glasses", ["glasses"]),
        ("Shades", ["sunglasses"]),
        ("green hair", ["hair:green", "sunglasses"]),
    ):
        app.type_edit(text)
        app.page.locator(f'.tile[data-edit="{chosen[0]}"][aria-pressed=true]').wait_for()
        assert app.chosen == chosen
    app.picture("hair:green:1")
    assert app.page.locator(".message:not(.busy)").count() == 0


def test_a_sentence_chooses_its_tiles_and_the_page_names_what_it_ignored(app):
    for text, chosen in (
        ("change hair color to red", ["hair:red"]),
        ("replace his glasses with sunglasses", ["hair:red", "sunglasses"]),
        ("(green hair:1.2)", ["green hair 120 percent", "sunglasses"]),
        ("beerd, photorealistic, 8k", ["beard", "green hair 120 percent", "sunglasses"]),
    ):
        app.type_edit(text)
        for name in chosen:
            app.page.locator(f'.tile[data-edit="{name}"][aria-pressed=true]').wait_for()
        assert app.chosen == chosen
    app.picture("beard:1")
    app.message("'beerd' is taken for 'beard'. ignored: 'photorealistic', '8k'").wait_for()
    app.type_edit("anime style")
    app.message("restyle one keyframe").wait_for()
    assert app.chosen == chosen
    assert app.message("download").count() == 0


def test_the_text_model_is_announced_and_no_text_is_lost_meanwhile(app):
    """The server's answers are played here, because the real download has 0.4 GB."""
    tiles = {tile["name"]: tile for tile in app.evaluate("fetch('/tiles').then(r => r.json())")["tiles"]}
    downloads, state = [], {"is_here": False}

    def answer(route) -> None:
        if state["is_here"]:
            route.fulfill(json={"tiles": [tiles["glasses"]], "turned_off": [], "shown": True})
        elif route.request.url.endswith("&ask"):
            route.fulfill(json={"download_mb": 441, "notes": ["It is tried as a raw prompt"]})
        else:
            downloads.append(route)

    app.page.route("**/words?*", answer)
    app.type_edit("a little beard")
    app.message("a download of 0.4 GB").wait_for()
    assert downloads == []
    assert app.message("raw prompt").count() == 1
    app.page.locator(".message .primary").click()
    app.message("Downloading").wait_for()
    with app.page.expect_response("**/words?*bookish*"):
        app.type_edit("bookish")
    app.page.fill("#text", "still typing")
    state["is_here"] = True
    downloads[0].fulfill(json={"tiles": [tiles["goatee"]], "turned_off": [], "shown": True})
    app.page.locator("[data-edit=glasses][aria-pressed=true]").wait_for()
    app.page.unroute("**/words?*")
    assert app.chosen == ["glasses", "goatee"]
    assert app.page.input_value("#text") == "still typing"


def test_a_wrong_file_gives_a_message_that_can_be_closed_and_the_clip_stays(app, tmp_path):
    (tmp_path / "notes.mp4").write_text("Dear diary", encoding="utf-8")
    encode(tmp_path / "square.mp4", moving_square(2, 240, 320))
    clip = app.clip_id
    app.toggle("glasses", "goatee")
    for name, text, button in (
        ("notes.mp4", "notes.mp4 can't be opened", ".message.error button"),
        ("square.mp4", "No face was found in square.mp4", "#undo"),
        ("notes.mp4", "notes.mp4 can't be opened", "#reset"),
    ):
        app.drop(tmp_path / name)
        app.message(text).wait_for()
        app.page.locator(".message.busy").wait_for(state="detached")
        assert app.is_in_window(".message")
        app.page.locator(button).click()
        assert app.page.locator(".message").count() == 0
    assert app.clip_id == clip


def test_the_picture_follows_the_handles_and_glasses_never_fade(app):
    app.slide("#time", 33)
    plain = app.picture(frame=33)
    app.toggle("sunglasses")
    app.click("#show-span")
    app.slide("#from", 30)
    app.picture("from=1", 30)
    app.slide("#to", 65)
    app.picture("to=2.1", 64)
    app.slide("#time", 33)  # a fifth into the fade
    assert changed(plain, app.picture("from=1", 33), 12) < 20
    assert app.page.inner_text("#when") == "0:01.0 to 0:02.2"
    app.click("#show-span")


@pytest.mark.journey
def test_save_now_writes_the_trimmed_video_which_can_be_deleted(app, tmp_path, output_root):
    app.toggle("sunglasses", "lipstick")
    assert app.page.locator("#best").is_disabled(), "a run has nothing to add"
    app.click("#show-trim")
    app.slide("#end", 42)
    app.picture("sunglasses", 41)
    app.slide("#begin", 30)
    app.click("#show-span")
    app.slide("#from", 36)
    app.page.fill("#fade", "0")
    app.click("#go")
    video = app.result(tmp_path)
    assert video.name == "demo-clip (sunglasses, red lipstick).mp4"
    assert app.is_in_window("#save")
    differences = [changed(*pair) for pair in zip(read_all(video), read_all(demo_clip())[30:42], strict=True)]
    assert max(differences[:6]) < 50
    assert min(differences[6:]) > 1000
    folder = output_root / "app" / app.page.get_attribute("#save", "href").split("/")[-2]
    assert {path.name for path in folder.iterdir()} == {"full.mp4", "filter_1.safetensors", "result.json"}
    assert json.loads((folder / "result.json").read_text(encoding="utf-8"))["command"].startswith("tempcons apply")
    app.click("#beside")
    app.wait_for("document.querySelector('#before').currentTime >= 1")
    app.click("#delete")
    assert folder.exists(), "the first click only asks"
    with app.page.expect_response(lambda response: response.request.method == "DELETE"):
        app.page.get_by_role("button", name="Delete for good").click()
    assert not folder.exists()
    app.click("#show-trim")
    app.click("#show-span")


def test_a_painted_frame_becomes_a_filter(app, tmp_path):
    app.slide("#time", 60)
    plain = app.picture(frame=60)
    app.slide("#time", 10)
    path = app.download("#get-canvas", tmp_path)
    assert path.name == "demo-clip_frame_10.png"
    left, top, right, bottom = app.evaluate(f"fetch('/clips/{app.clip_id}').then(r => r.json())")["faces"][0]["box"]
    cheek = round(0.72 * left + 0.28 * right), round(0.42 * top + 0.58 * bottom)
    cv2.imwrite(str(path), cv2.circle(cv2.imread(str(path)), cheek, 8, (220, 60, 20), cv2.FILLED))
    app.toggle("lipstick")
    app.drop(path.rename(tmp_path / "Untitled-1.png"))
    app.page.get_by_role("button", name="Paint", exact=True, pressed=True).wait_for()
    assert "lipstick" in app.chosen
    app.slide("#time", 60)
    painted = app.picture("own:", 60)
    assert ((painted - plain)[..., 2] > 40).sum() > 60


def test_keyframes_beyond_the_face_are_marked_and_extended(app, tmp_path):
    def is_green(image):
        return (image[..., 1].astype(int) - image[..., 0] > 100).sum() > 400

    app.slide("#time", 10)
    path = app.download("#get-canvas", tmp_path)
    cv2.imwrite(str(path), cv2.circle(cv2.imread(str(path)), (190, 335), 16, (20, 220, 20), cv2.FILLED))  # on the shirt
    app.drop(path)
    first = app.page.get_by_role("button", name="Keyframe at 0:00.").first
    first.wait_for()
    app.slide("#time", 40)
    assert is_green(app.picture("own:", 40))
    path = app.download("#get-canvas", tmp_path)
    assert is_green(cv2.imread(str(path))), "the next frame has the edit so far"
    app.drop(path)
    app.page.locator("#marks .keyframe").nth(1).wait_for()
    assert len(app.chosen) == 1
    assert app.page.get_by_role("button", name="Paint", exact=True).count() == 1
    first.click()
    assert is_green(app.picture("own:", 10))
    app.page.get_by_role("button", name="Remove it").click()
    first.wait_for(state="detached")
    assert app.page.locator("#marks .keyframe").get_attribute("title") == "Keyframe at 0:01.3"
    assert is_green(app.picture(app.chosen[0], 10))
    assert app.page.get_by_role("button", name="Paint", exact=True).count() == 1
    app.page.locator("#marks .keyframe").click()
    app.page.get_by_role("button", name="Remove it").click()
    assert not is_green(app.picture())
    app.click("#undo")
    app.click("#undo")
    app.page.locator("#marks .keyframe").nth(1).wait_for()


def test_edits_are_saved_as_a_filter_and_loaded_again(app, tmp_path):
    app.toggle("round_glasses", "goatee")
    app.slide("[aria-label='Goatee'][type=range]", 0.5)
    expected = app.picture("goatee:0.5")
    path = app.download("#save-filter", tmp_path)
    assert path.name == "round glasses, goatee.safetensors"
    assert len(load_filter(path).layers) == 2
    app.click("#reset")
    app.upload("#filter-file", path)
    assert changed(expected, app.picture("own:"), 25) < 20
    app.toggle("sunglasses")
    assert app.chosen == ["sunglasses"], "the file has glasses too"
    path.write_bytes(path.read_bytes()[:100])
    app.drop(path)
    app.message("round glasses, goatee.safetensors is damaged").wait_for()


def test_all_controls_have_names_and_the_original_shows_by_keyboard(app):
    app.toggle("goatee")
    app.picture("goatee")
    app.page.focus("#compare")
    app.page.keyboard.down("Enter")
    app.picture()
    assert app.page.inner_text("#badge") == "Original"
    app.page.keyboard.up("Enter")
    app.picture("goatee")
    controls = "document.querySelectorAll('button, progress, input, video:not([aria-hidden])')"
    unnamed = f"[...{controls}].filter(e => !e.ariaLabel && !e.labels?.length && !e.textContent.trim())"
    assert app.evaluate(f"{unnamed}.map(e => e.outerHTML)") == []


@pytest.mark.parametrize(("width", "height"), [(1280, 600), (390, 664)])
def test_picture_timeline_and_save_fit_the_window(app, width, height):
    app.toggle("goatee", "lipstick", "smooth")
    app.page.set_viewport_size({"width": width, "height": height})
    assert all(map(app.is_in_window, ("#frame", "#time", "#play", "#compare", "#undo", "#best", "#go")))
    assert app.evaluate("document.querySelector('#time').offsetWidth") > 0.9 * min(width, 800)
    assert app.evaluate("document.documentElement.scrollWidth") <= width
    ours = "[...document.querySelectorAll('#tiles section:not(:last-child) .tile span')]"
    assert app.evaluate(f"{ours}.filter(e => e.scrollWidth > e.clientWidth).map(e => e.textContent)") == []
    app.page.set_viewport_size(LOW_WINDOW)


def test_a_reloaded_page_continues_and_asks_nobody_else(app, address):
    app.toggle("glasses")
    app.click("#home")
    assert app.page.locator("#drop").is_visible()
    app.click("#back")
    app.page.locator("#frame").wait_for()
    app.page.reload()
    app.page.locator("[data-edit=glasses][aria-pressed=true]").wait_for()
    app.record_frames()
    assert all(request.startswith((address, "blob:")) for request in app.requests)
