"""Delivered footage that codes can't describe: captions, a tongue, paint, blur, the frame's edge and blue light."""

from dataclasses import replace
from functools import cache

import cv2
import numpy as np
import pytest
import torch
from composed import parsed
from tiny import ROOT

from experiments.one_person import edit_alone
from tempcons.base.cache import Cache
from tempcons.faces import mesh
from tempcons.faces.raster import silhouette
from tempcons.networks.context import Context
from tempcons.networks.family import load_family
from tempcons.run.person import invert_person
from tempcons.video.clip import read_clip

FOLDER = ROOT.parent / "shared" / "data" / "inputs" / "footage"

pytestmark = [pytest.mark.slow, pytest.mark.skipif(not FOLDER.is_dir(), reason="the clips may not be distributed")]


@pytest.fixture(scope="module")
def deliver(tmp_path_factory):
    """Returns a frame's source, its direct edit in the video, and its mesh. The inversion takes few steps."""
    base = parsed("trainer=cpu")
    family = load_family(base.family, torch.device("cpu"), "encoder")
    context = Context(family, Cache(tmp_path_factory.mktemp("cache")), base.trainer)

    @cache
    def edited(name, *settings):
        config = parsed(f"clip.path={FOLDER}/{name}.mp4", "trainer=cpu", "inversion.codes.steps=8", *settings)
        config = replace(config, phase="direct")
        person = invert_person(config, read_clip(config.clip, context.cache), context)
        return person, edit_alone(config, person, context).clip

    def frame(name, index, edit="nada_pixar", *settings):
        person, clip = edited(name, f"edit={edit}", *settings)
        images = (frames.take(index).astype(np.float32) for frames in (person.clip.frames, clip.frames))
        return *images, person.geometry.points[index]

    return frame


def around(points, centre, radius):
    """The square around some points of a mesh. Its half side is a fraction of the face's height."""
    x, y = points[centre, :2].mean(0)
    half = radius * np.linalg.norm(points[mesh.FOREHEAD] - points[mesh.CHIN])
    return slice(max(0, round(y - half)), round(y + half)), slice(max(0, round(x - half)), round(x + half))


def band(image, fine=1.0, coarse=4.0):
    grey = image.mean(2)
    return cv2.GaussianBlur(grey, (0, 0), fine) - cv2.GaussianBlur(grey, (0, 0), coarse)


def likeness(source, result, window):
    return np.corrcoef(band(source)[window].ravel(), band(result)[window].ravel())[0, 1]


@pytest.mark.parametrize("edit", ["nada_pixar", "smile"])
def test_captions_stay_out_of_the_frames_that_have_none(deliver, edit):
    source, result, points = deliver("subtitles", 0, edit)
    letters = band(deliver("subtitles", 4, edit)[0]) - band(source)
    chin = around(points, [mesh.CHIN], 0.2)
    ghost = np.corrcoef(letters[chin].ravel(), (band(result) - band(source))[chin].ravel())[0, 1]
    assert abs(ghost) < 0.06


def test_captions_stay_readable(deliver):
    source, result, points = deliver("subtitles", 4)
    assert likeness(source, result, around(points, [17], 0.25)) > 0.98


def test_a_tongue_reaches_the_chin(deliver):
    source, result, points = deliver("tongue", 3)
    assert likeness(source, result, around(points, [17, 199], 0.12)) > 0.75


def test_the_background_of_a_quick_turn_stays_off_the_face(deliver):
    source, result, points = deliver("blur", 5)
    change = cv2.GaussianBlur(result - source, (0, 0), 3)
    tint = np.abs(change[..., 0] - change[..., 1])[around(points, [21, 54], 0.15)]
    assert tint.max() < 30


def test_paint_stays_where_it_is_and_the_eyes_are_not_doubled(deliver):
    source, result, points = deliver("face_paint", 3)
    face = silhouette(points, source.shape[:2]) > 0.5
    is_paint, stays_paint = (face & (image[..., 2] > image[..., 0] + 40) for image in (source, result))
    assert (is_paint & stays_paint).sum() > 0.9 * (is_paint | stays_paint).sum()
    for eye in mesh.LEFT_EYE, mesh.RIGHT_EYE:
        assert likeness(source, result, around(points, eye, 0.08)) > 0.8


def test_an_eye_at_the_frames_edge_is_rendered(deliver):
    source, result, points = deliver("edge", 3)
    eye = around(points, [133], 0.08)  # the inner corner
    assert band(result)[eye].std() > 0.5 * band(source)[eye].std()
    assert likeness(source, result, eye) > 0.6


def test_a_draft_in_blue_light_resembles_the_full_inversion(deliver):
    _, full, points = deliver("blue_light", 3)
    _, draft, _ = deliver("blue_light", 3, "nada_pixar", "draft=true")
    for part in mesh.LEFT_EYE, mesh.RIGHT_EYE, mesh.OUTER_LIPS:
        assert likeness(full, draft, around(points, part, 0.1)) > 0.7
