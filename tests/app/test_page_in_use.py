"""The page in headless Chromium, from a clip to its finished video."""

from collections.abc import Iterator

import pytest
from chromium import Chromium
from videos import demo_clip, encode, moving_square

from tempcons.editing.config import TEXT_MODEL_WEIGHTS
from tempcons.weights import registry

pytest.importorskip("aiohttp", reason='the page needs the extra "app"')

pytestmark = pytest.mark.slow
SETTINGS = ["clip.num_frames=8"]
# Moves a slider as a hand does, and gives what the server was asked for when the picture has followed.
SLIDE = """new Promise((done) => {
  const slider = document.querySelector('[data-plus=%s]');
  const frame = document.querySelector('#frame');
  frame.addEventListener('drawn', (event) => event.detail.includes('%s') && done(event.detail));
  slider.value = %s;
  slider.dispatchEvent(new Event('input', {bubbles: true}));
  slider.dispatchEvent(new Event('change', {bubbles: true}));
})"""
CLIP = "localStorage.getItem('tempcons-clip')"


@pytest.fixture(scope="module")
def learned(browser) -> Chromium:
    """The demo clip, all of whose frames can be edited."""
    browser.upload("#file", demo_clip())
    browser.wait_for("document.querySelector('#times').checkVisibility()")
    return browser


@pytest.fixture(scope="module")
def made(learned) -> Chromium:
    """A video with a smile, next to its source."""
    learned.evaluate(SLIDE % ("smile", "smile", 1))
    learned.click("#go")
    learned.wait_for("!document.querySelector('#running').hidden")
    learned.click("#stop")
    learned.wait_for("document.querySelector('#go').textContent === 'Go on'")
    learned.click("#go")
    learned.wait_for("document.querySelector('#after').readyState >= 2")
    learned.wait_for("document.querySelector('#report').checkVisibility()")
    return learned


@pytest.fixture
def reset(learned) -> Iterator[Chromium]:
    learned.click("#reset")
    yield learned
    learned.click("#reset")


def test_edits_are_chosen_by_pictures_and_sliders_and_undone(reset):
    reset.wait_for("[...document.querySelectorAll('#tiles :not([hidden]) > img')].every(e => e.naturalWidth === 160)")
    assert not reset.page.locator("#tiles [data-edit=glasses_off]").is_visible(), "he has none"
    reset.click("#tiles [data-edit=younger]")
    assert reset.evaluate("document.querySelector('[data-plus=older]').value") == "-1"
    assert "younger%3A1%2B" not in reset.evaluate(SLIDE % ("beard", "beard", 0.5))
    assert reset.evaluate(SLIDE % ("smile", "smile", 0.7)).startswith("id=0&person=smile%3A0.7%2Bbeard%3A0.5")
    reset.page.keyboard.press("Control+z")
    assert reset.evaluate("document.querySelector('[data-plus=smile]').value") == "0"
    reset.click("#tiles [data-edit=nada_pixar]")
    reset.click("#tiles [data-edit=nada_sketch]")
    assert reset.evaluate("document.querySelector('[data-plus=nada_pixar]').value") == "0", "one look at a time"


def test_an_edit_in_words_becomes_a_slider(reset):
    if not all(registry.entry(name).path.is_file() for name in TEXT_MODEL_WEIGHTS):
        pytest.skip("what reads words isn't here: python -m tempcons.weights fetch siglip-text siglip-pieces")
    reset.page.fill("#text", "curly hair")
    reset.page.keyboard.press("Enter")
    reset.wait_for("""document.querySelector('[data-plus="curly hair"]')?.value === '1'""")
    assert reset.evaluate(SLIDE % ('"curly hair"', "curly+hair%3A0.5", 0.5))
    assert reset.evaluate("document.querySelector('#problem').hidden")
    reset.page.fill("#text", "blue hair")
    reset.page.keyboard.press("Enter")
    reset.wait_for("document.querySelector('#problem').textContent.includes('hardly show “blue hair”')")


def test_all_is_reached_and_named_without_a_mouse(reset):
    reset.evaluate("document.querySelector('#picture').focus()")
    reset.page.keyboard.down("Enter")
    reset.wait_for("!document.querySelector('#original').hidden")
    reset.page.keyboard.up("Enter")
    assert reset.evaluate("document.querySelector('#original').hidden")
    reset.click("#tiles [data-edit=smile]")
    assert reset.page.get_by_role("slider", name="Smile", exact=True).is_visible()
    assert reset.page.get_by_role("button", name="Smile", exact=True, pressed=True).is_visible()
    controls = "document.querySelectorAll('progress, input, video:not([aria-hidden])')"
    unnamed = f"[...{controls}].filter(e => !e.ariaLabel && !e.labels?.length)"
    assert reset.evaluate(f"{unnamed}.map(e => e.id)") == []


def test_reset_gives_the_whole_time_back(reset):
    reset.evaluate("document.querySelector('#from').value = 500")
    reset.evaluate("document.querySelector('#from').dispatchEvent(new Event('input', {bubbles: true}))")
    assert reset.evaluate("document.querySelector('#when').textContent").startswith("0:00.1 to")
    reset.click("#reset")
    assert reset.evaluate("document.querySelector('#when').textContent") == "all the time"


def test_play_shows_the_next_seconds_with_the_edit(reset):
    reset.click("#tiles [data-edit=smile]")
    reset.click("#play")
    reset.wait_for("document.querySelector('#draft').checkVisibility() && document.querySelector('#time').value > 3")
    reset.wait_for("document.querySelector('#time').value < 4")  # again from the start
    reset.click("#play")
    assert not reset.page.locator("#draft").is_visible()


def test_the_source_plays_beside_the_result(made):
    made.evaluate("""(() => { window.seeks = 0;
      document.querySelector('#before').addEventListener('seeking', () => window.seeks++);
      window.turns = 0;
      document.querySelector('#after').addEventListener('seeking', () => window.turns++); })()""")
    made.evaluate("document.querySelector('#after').play()")
    made.wait_for("window.turns >= 3")
    assert made.evaluate("window.seeks <= window.turns + 1"), "sought while it plays"
    assert made.evaluate("document.querySelector('#before').played.length")


def test_the_video_is_saved_under_its_own_name(made):
    assert made.evaluate("document.querySelector('#save').download") == "demo-clip (smile).mp4"
    saved = "fetch(document.querySelector('#save').href).then(answer => answer.headers.get('content-type'))"
    assert made.evaluate(saved) == "video/mp4"
    assert "edit.stack=[smile:1]" in made.evaluate("document.querySelector('#command').textContent")


def test_a_wrong_file_leaves_what_is_there(made, tmp_path):
    (tmp_path / "notes.mp4").write_text("Dear diary", encoding="utf-8")
    encode(tmp_path / "square.mp4", moving_square(4, 240, 320))
    clip = made.evaluate(CLIP)
    for name in ("notes.mp4", "square.mp4"):
        made.upload("#file", tmp_path / name)
        made.wait_for(f"document.querySelector('#problem').textContent.includes('{name}')")
        assert made.page.locator("#after").is_visible() and made.page.locator("#time").is_enabled()
        assert made.evaluate("document.querySelector('#after').videoWidth")
    assert made.evaluate(CLIP) == clip
    assert "person=smile" in made.evaluate(SLIDE % ("smile", "smile", 0.5))


def test_another_video_is_chosen_without_losing_this_one(made):
    made.click("#other")
    assert made.page.locator("#drop").is_visible() and not made.page.locator("#problem").inner_text()
    assert made.page.locator("#made button").count() == 1
    made.click("#back")
    assert made.page.locator("#frame").is_visible()


def test_a_page_that_is_opened_again_goes_on(made, page):
    made.page.set_viewport_size({"width": 390, "height": 844})
    made.page.reload()
    made.wait_for("document.querySelector('#after').readyState >= 2")
    assert made.evaluate("document.documentElement.scrollWidth <= document.documentElement.clientWidth")
    assert all(request.startswith((page, "blob:")) for request in made.requests)


def test_a_second_video_asks_before_it_takes_the_place_of_one_that_is_learned(made):
    first = made.evaluate(CLIP)
    made.upload("#file", demo_clip())
    made.wait_for(f"{CLIP} !== '{first}' && !document.querySelector('#learning').hidden")
    second = made.evaluate(CLIP)
    made.wait_for("document.querySelector('#learning').textContent.includes('already')")
    made.upload("#file", demo_clip())
    made.wait_for("document.querySelector('#question').open")
    made.page.keyboard.press("Escape")
    assert made.evaluate(CLIP) == second
    made.upload("#file", demo_clip())
    made.click("#question button")
    made.wait_for(f"{CLIP} !== '{second}'")
