"""The demo clip with the real weights: its geometry, and edits as they are delivered."""

from dataclasses import replace

import cv2
import numpy as np
import pytest
import torch
from composed import parsed

from experiments.one_person import edit_alone
from tempcons.api import compose
from tempcons.base.cache import Cache
from tempcons.base.frames import Frames
from tempcons.errors import InputError
from tempcons.faces import mesh
from tempcons.faces.geometry import estimate_geometry
from tempcons.faces.raster import silhouette
from tempcons.faces.tracking.survey import survey_clip
from tempcons.networks.context import Context
from tempcons.networks.family import load_family
from tempcons.run.metrics.delivered import FaceScorer
from tempcons.run.person import invert_person
from tempcons.run.stages.editors import check_results
from tempcons.studio.app.editor import FrameEditor
from tempcons.studio.prompts import checks as prompt_check
from tempcons.video.clip import read_clip

pytestmark = pytest.mark.slow

SETTINGS = "clip.stride=6", "inversion=encoder", "draft=true", "trainer=cpu"


@pytest.fixture(scope="module")
def context(tmp_path_factory):
    config = parsed(*SETTINGS)
    family = load_family(config.family, torch.device("cpu"), config.inversion.encoder)
    return Context(family, Cache(tmp_path_factory.mktemp("cache")), config.trainer)


@pytest.fixture(scope="module")
def person(context):
    config = parsed(*SETTINGS)
    return invert_person(config, read_clip(config.clip, context.cache), context)


def edited_frames(person, context, edit):
    config = replace(parsed(*SETTINGS, f"edit={edit}"), phase="direct")
    return edit_alone(config, person, context).clip.frames


def scores(person, frames):
    scorer = FaceScorer(person.geometry)
    for name, video in {"source": person.clip.frames.stream(), "edit": frames}.items():
        list(scorer.watch(name, video))
    return scorer.compute()["edit"].summary


def geometry_of(person, context, frames, name):
    return estimate_geometry(replace(person.clip, frames=Frames(frames), key=name), person.aligned, context.cache)


@pytest.mark.parametrize("edit", ["beard", "older", "eyeglasses"])
def test_an_edit_shows_in_all_frames_and_keeps_the_lips(person, context, edit):
    summary = scores(person, edited_frames(person, context, edit).stream())
    assert summary["change"] > 4
    assert summary["weakest"] > 0.5
    assert summary["lip_sync"] > 0.9
    assert summary["lip_motion"] > 0.7


def test_older_keeps_the_hue_of_the_skin(person, context):
    before = person.clip.frames.take(0)
    after = edited_frames(person, context, "older").take(0)
    cheeks = silhouette(person.geometry.points[0][[117, 346, 411, 187]], before.shape[:2]) > 0.5
    red, _, blue = np.log(after[cheeks] / before[cheeks]).T
    assert red.std() > 0.02
    assert np.abs(red - blue).mean() < 0.04


def test_the_metrics_detect_a_drop_out(person, context):
    frames = edited_frames(person, context, "beard").take(slice(None))
    steady = scores(person, frames)
    frames[5] = person.clip.frames.take(5)
    broken = scores(person, frames)
    assert broken["weakest"] == 0
    assert broken["flicker_1"] > 2 * steady["flicker_1"]


def test_the_page_previews_the_glasses_that_a_run_delivers(person, context):
    source = person.clip.frames.take(4).astype(int)
    exported = edited_frames(person, context, "eyeglasses").take(4)
    preview = FrameEditor(person, context, parsed().stitch).draw(
        int(person.clip.frame_ids[4]), parsed("edit=eyeglasses").edit
    )
    assert np.corrcoef((preview - source).ravel(), (exported - source).ravel())[0, 1] > 0.8


def test_the_mesh_of_a_noisy_still_is_steady_and_a_lost_face_is_found_again(person, context):
    frames = np.repeat(person.clip.frames.take([0]), len(person.clip.frames), 0)
    frames = (frames + np.random.default_rng(0).normal(0, 5, frames.shape)).clip(0, 255).astype(np.uint8)
    frames[8:10] = 128
    still = replace(person.aligned, landmarks=person.aligned.landmarks[[0] * len(frames)])
    geometry = estimate_geometry(replace(person.clip, frames=Frames(frames), key="still"), still, context.cache)
    assert np.linalg.norm(np.diff(geometry.points[:7, :, :2], axis=0), axis=2).mean() < 0.15
    assert geometry.confidence[8:10].max() < 0.1
    assert geometry.confidence[10:].min() > 0.8


@pytest.mark.parametrize("light", [(1, 1, 1), (0.15, 0.2, 0.4)], ids=["daylight", "dim blue"])
def test_an_object_is_an_occluder_but_lighting_is_not(person, context, light):
    frames = person.clip.frames.take(slice(None))
    cv2.circle(frames[3], person.geometry.points[3, mesh.CHIN, :2].astype(int) - [0, 15], 28, (190, 30, 60), -1)
    geometry = geometry_of(person, context, (frames * light).astype(np.uint8), f"object {light}")
    x, y = geometry.in_masks(3)[199, :2].astype(int)
    assert geometry.masks(3).occluder[y, x] > 0.7
    assert geometry.masks(8).occluder[y, x] < 0.25


def test_editing_all_faces_fails_on_a_clip_without_faces(person, context):
    empty = replace(person.clip, frames=Frames(np.zeros((len(person.clip.frames), 64, 64, 3), np.uint8)), key="empty")
    with pytest.raises(InputError, match="no face in any frame"):
        survey_clip(empty, parsed("align.face=all").align, context.cache)


def test_a_prompt_about_the_hairs_colour_changes_no_face(person, context):
    config = replace(compose("edit=blue hair"), phase="direct")
    edited = edit_alone(config, person, context)
    change = edited.clip.frames.take(0).astype(np.float32) - person.clip.frames.take(0)
    face = silhouette(person.geometry.points[0], change.shape[:2]) > 0.5
    assert np.abs(change[face]).mean() < 2
    assert (change[..., 2] - change[..., 0] > 40).sum() > 0.2 * face.sum()


@pytest.mark.parametrize(
    ("prompt", "measured", "strength", "warning"),
    [
        ("a goatee", [(0.3, 0.9)], 1.0, ""),
        ("a goatee", [(0.12, 0.6), (0.2, 0.9)], 1.5, ""),
        ("a goatee", [(0.3, 0.4), (0.1, 0.5)], 1.0, ""),
        ("a goatee", [(0.12, 0.3), (0.13, 0.4)], 1.0, "may not show on this person"),
        ("curly hair", [(0.3, 0.2)], 1.0, ""),
        ("a parrot", [(0.02, 0.4)], 1.0, "may not show on this person"),
    ],
)
def test_a_weak_prompt_is_strengthened_and_one_that_does_not_show_is_named(
    person, context, monkeypatch, caplog, prompt, measured, strength, warning
):
    monkeypatch.setattr(prompt_check, "fetch_packaged", lambda names: None)
    monkeypatch.setattr(prompt_check, "measure_change", lambda part, *_: measured[part.strength > 1])
    checked = check_results(compose(f"edit={prompt}"), person, context)
    assert checked.edit.parts[0].strength == strength
    matches = [warning in record.message for record in caplog.records if record.levelname == "WARNING"]
    assert matches == ([True] if warning else [])


def test_long_hair_is_not_made_bald(person, context, monkeypatch, caplog):
    monkeypatch.setattr(prompt_check, "hair_below_eyes", lambda head: 1.0)
    assert check_results(compose("edit=a bald man"), person, context).edit.parts[0].strength == 0
    assert "is left out" in caplog.text
