"""A reconstruction that loses one eye in one frame of the demo clip: it is found, named, and not delivered."""

from dataclasses import replace

import numpy as np
import pytest
import torch
from composed import parsed

from experiments.one_person import edit_alone
from tempcons.base.cache import Cache
from tempcons.base.frames import Frames
from tempcons.faces import mesh
from tempcons.networks.context import Context
from tempcons.networks.family import load_family
from tempcons.run.person import invert_person
from tempcons.run.stages.reconstruction import with_reconstruction
from tempcons.video.clip import read_clip

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("shared_renderings")]

SETTINGS = "trainer=cpu", "clip.start=10", "clip.num_frames=9", "edit=nada_zombie", "inversion.codes=null"
FAILED = 1  # the index of the frame; eight evenly spaced ones would include it, but their mean wouldn't show it


@pytest.fixture(scope="module")
def context(tmp_path_factory):
    config = parsed(*SETTINGS)
    family = load_family(config.family, torch.device("cpu"), "encoder")
    return Context(family, Cache(tmp_path_factory.mktemp("cache")), config.trainer)


@pytest.fixture(scope="module")
def person(context):
    config = parsed(*SETTINGS)
    return invert_person(config, read_clip(config.clip, context.cache), context)


@pytest.fixture(scope="module")
def one_eyed(person):
    """The same person, whose detail comes from a frame with skin in place of the left eye."""
    frames = person.inverted.frames.take(slice(None))
    x, y = person.geometry.in_crop(FAILED, 256)[mesh.LEFT_EYE, :2].mean(0).astype(int)
    frames[FAILED, y - 10 : y + 10, x - 18 : x + 18] = frames[FAILED, y + 22, x]
    generator = person.latents.generator
    damaged = generator.of(generator, replace(generator.detail, frames=Frames(frames)))
    return replace(person, latents=replace(person.latents, generator=damaged))


def test_a_good_reconstruction_has_no_failed_part(person, context):
    reconstruction = with_reconstruction(person, parsed(*SETTINGS), context).reconstruction
    assert reconstruction.failures == {}
    assert reconstruction.fade_out(30.0) is None


def test_a_lost_eye_is_named_and_the_video_fades_to_the_source_there(one_eyed, context):
    config = parsed(*SETTINGS)
    checked = with_reconstruction(one_eyed, config, context)
    assert not checked.reconstruction.is_poor
    assert "misses the left eye in frames 11, so the video fades" in checked.reconstruction.describe()

    direct = replace(config, phase="direct")
    faded, unfaded = (
        edit_alone(direct, each, context).clip.frames.take(slice(None)).astype(int) for each in (checked, one_eyed)
    )
    source = checked.clip.frames.take(slice(None))

    def change(video, part):
        changes = []
        for frame, before, points in zip(video, source, checked.geometry.points, strict=True):
            x, y = points[part, :2].mean(0).astype(int)
            changes.append(np.abs(frame - before)[y - 5 : y + 5, x - 8 : x + 8].mean())
        return np.array(changes)

    shown = change(faded, mesh.LEFT_EYE) / change(unfaded, mesh.LEFT_EYE)
    assert shown[FAILED] < 0.4, "only the style's frame filter remains"
    assert shown[FAILED + 1] < shown[FAILED + 3] < shown[FAILED + 5] < shown[-1] == 1
    assert np.array_equal(change(faded, mesh.OUTER_LIPS), change(unfaded, mesh.OUTER_LIPS))


def test_a_chosen_inversion_is_only_warned_about(one_eyed, context, caplog):
    config = parsed(*SETTINGS[:-1], "inversion=pti")
    assert with_reconstruction(one_eyed, config, context).reconstruction.fade_out(30.0) is None
    assert "misses the left eye in frames 11. Raise inversion.pivotal.steps" in caplog.text
