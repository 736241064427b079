"""The generator's edits on the page, in headless Chromium: baked from one frame, refined, and made by a run."""

import shlex
import shutil
from pathlib import Path

import numpy as np
import pytest
from app_page import AppPage, changed
from page_server import REFINED
from safetensors.numpy import save_file
from videos import demo_clip, encode, read_all

from tempcons.api import compose
from tempcons.networks.weights.arrays import asset_path

pytestmark = pytest.mark.slow
FRAMES = 3


@pytest.fixture(scope="module")
def source(tmp_path_factory):
    return encode(tmp_path_factory.mktemp("clip") / REFINED, read_all(demo_clip())[:FRAMES])


@pytest.fixture(scope="module")
def app(browser, source) -> AppPage:
    browser.open_file(source)
    return browser


def test_an_edit_that_needs_a_run_is_marked_and_shows_no_distorted_face(app):
    def tile_picture(person):
        url = f"/clips/{app.clip_id}/face?id=0&person={person}"
        return app.evaluate(f"fetch('{url}').then(r => r.ok && r.arrayBuffer()).then(b => [...new Uint8Array(b)])")

    for name in ("surprised", "feminine", "masculine"):
        assert app.page.text_content(f"[data-edit={name}] small") == "needs a run"
        assert tile_picture(f"{name}:1") == tile_picture("") != []


def test_an_edit_is_baked_from_one_frame_and_then_refined(app):
    app.slide("#time", FRAMES - 1)
    plain = app.picture(frame=FRAMES - 1)
    app.toggle("angry")
    app.page.locator("#badge", has_text="Preparing Angry").wait_for()
    assert changed(plain, app.picture("angry:1", FRAMES - 1), 10) > 200
    state = f"fetch('/clips/{app.clip_id}').then(r => r.json())"
    app.wait_for(f"{state}.then(state => state.whole || state.error)")
    assert app.evaluate(state)["error"] is None
    app.wait_for(f"{state}.then(state => state.revision >= 2)")  # the inversion, then the edit from it
    assert changed(plain, app.picture("angry:1", FRAMES - 1), 10) > 200


def test_an_edit_that_needs_a_run_shows_once_the_clip_is_inverted(app):
    before = app.picture("angry:1", FRAMES - 1)
    app.toggle("masculine")
    assert changed(before, app.picture("masculine:1", FRAMES - 1), 10) > 200
    assert app.page.text_content("[data-edit=masculine] small") != "needs a run"
    app.toggle("masculine")


def test_a_typed_style_is_its_tile_and_replaces_other_changes_of_the_face(app):
    app.type_edit("Cartoon")
    app.page.locator("[data-edit=nada_pixar][aria-pressed=true]").wait_for()
    assert app.chosen == ["nada_pixar"]
    app.wait_for("window.drawn.at(-1).url.includes('nada_pixar') && !window.drawn.at(-1).missing.length")
    assert changed(read_all(demo_clip())[FRAMES - 1], app.picture("nada_pixar")) > 1000
    assert app.message("hardly").count() == 0


def test_at_most_three_changes_of_the_face_pile_up(app):
    app.page.route(
        "**/frame?*", lambda route: route.continue_(url=route.request.url.partition("&")[0])
    )  # bakes nothing
    app.toggle("surprised", "smile", "younger", "older", "goatee", "glasses")
    assert app.chosen == ["glasses", "goatee", "older", "smile"]
    app.toggle("feminine")
    assert app.chosen == ["feminine", "glasses", "goatee", "older"]
    assert app.message("Smile was turned off").count()
    app.click("#reset")
    app.picture()
    app.page.unroute("**/frame?*")


def test_best_quality_runs_the_pipeline_adds_the_filters_and_keeps_no_unedited_face(app, tmp_path, source, output_root):
    app.toggle("smile", "sunglasses")
    app.click("#best")
    app.page.locator("#stop").click()
    app.page.locator("#best:enabled").click()
    video = app.result(tmp_path)
    assert video.name == "talk (smile, sunglasses).mp4"
    assert min(changed(*pair) for pair in zip(read_all(video), read_all(source), strict=True)) > 1000
    assert "edit.stack=[smile:1]" in app.page.text_content("#command")
    folder = output_root / "app" / app.page.get_attribute("#save", "href").split("/")[-2]
    assert [path.name for path in folder.iterdir() if path.suffix not in (".json", ".safetensors")] == ["full.mp4"]
    app.page.locator("#report").wait_for()
    assert app.evaluate("fetch(document.querySelector('#report').href).then(response => response.ok)")


def test_a_style_file_becomes_a_tile_that_a_run_saves(app, tmp_path, source, output_root):
    app.page.keyboard.press("Escape")
    app.click("#reset")
    plain = app.picture()
    style = tmp_path / "my ink.safetensors"
    save_file({"a": np.zeros(1)}, style, {"kind": "generator_difference"})
    app.upload("#filter-file", style)
    app.message("my ink.safetensors is damaged").get_by_role("button").click()
    shutil.copyfile(asset_path("nada_sketch"), style)
    app.toggle("angry")
    app.upload("#filter-file", style)
    app.page.get_by_role("button", name="my ink", exact=True, pressed=True).wait_for()
    [name] = app.chosen
    assert changed(plain, app.picture(name)) > 10_000
    app.click("#go")
    video = app.result(tmp_path)
    assert video.name == "talk (my ink).mp4", "a sketch has no colour"
    assert np.ptp(read_all(video), axis=-1).mean() < 12, "a sketch has no colour"
    command = shlex.split(app.page.text_content("#command"))
    [part] = compose(*command[1:]).edit.parts
    assert Path(part.editor.file).is_relative_to(output_root)
    assert Path(part.editor.file).read_bytes() == style.read_bytes()
    app.page.keyboard.press("Escape")
    app.open_file(source)
    assert app.page.text_content(f"[data-edit={name}] small") == "needs a run"
