"""Before the phases, a run warns of each typed setting that it doesn't read."""

import re
from dataclasses import replace
from unittest.mock import patch

import cv2
import numpy as np
import pytest
from composed import parsed
from shared_work import share_families
from small_family import phases_of
from tiny import STYLE_DIM, tiny_edited
from tiny_assets import random_weights
from tiny_family import face_clip
from videos import demo_clip, encode

import tempcons
from tempcons.consistency.edited_video import EditedVideo
from tempcons.consistency.setup.unused_settings import values_read
from tempcons.run import pipeline
from tempcons.video.read import probe, read_pyav

pytestmark = pytest.mark.slow

SKETCH = "edit=nada_sketch"
FACE = "clip.path=faces.mp4 align.landmarks_path=null"  # two people, who are tracked
TINY = "clip.path=talk.mp4 align.landmarks_path=points.npy trainer=cpu logger.wandb=disabled output.cache=cache"


class WarnedError(Exception):
    """Ends a run once it has warned."""


@pytest.fixture(scope="module", autouse=True)
def folder(tmp_path_factory):
    folder = tmp_path_factory.mktemp("unused")
    face_clip(folder, 4)
    faces = [cv2.resize(frame[:, 140:500], (180, 180)) for frame in read_pyav(probe(demo_clip()), range(3))]
    encode(folder / "faces.mp4", np.tile(faces, (1, 1, 2, 1)))
    np.save(folder / "smirk.npy", np.ones(STYLE_DIM))
    with random_weights(folder / "weights"), pytest.MonkeyPatch.context() as patches:
        patches.chdir(folder)
        share_families(patches)
        yield folder


@pytest.fixture
def unused_in(caplog, monkeypatch, tmp_path):
    """Run settings up to the phases, and return the names of those that got a warning."""
    warn = pipeline.warn_of_unused_settings

    def warn_and_stop(*arguments):
        caplog.clear()
        warn(*arguments)
        raise WarnedError

    def run(settings):
        inversion = [] if "inversion" in settings else ["inversion=encoder"]
        with pytest.raises(WarnedError):
            pipeline.run_pipeline(tempcons.compose(*TINY.split(), *inversion, *settings.split()), tmp_path)
        return sorted(message.split()[0] for message in caplog.messages)

    monkeypatch.setattr(pipeline, "warn_of_unused_settings", warn_and_stop)
    return run


@pytest.mark.parametrize(
    ("run", "used", "unused"),
    [
        ("", "lambda_m=1 outside_power=2 target_anchor=1", "mask_parts=false frozen_share=0.2"),
        ("", "phase2.warm_up=0.5", "mapper_init=calm calm_lr_factor=1"),
        ("", "budget.mesh.phase2.steps=5", "budget.in.phase2.steps=9 phase2.growth=1 residual_motion=true"),
        (SKETCH, "mask_parts=false frozen_share=0.2 calm_lr_factor=1", "lambda_m=1 thumbnails=true"),
        (SKETCH, "", "target_data=1 phase2.detail_factor=1"),
        (SKETCH, "max_r_weight=5", "phase1.kernel_lr=1 phase2.divide_steps=false device_lr_power=1 phase2.patch=0.2"),
        (f"{SKETCH} inversion=encoder", "phase2.lr=0.1", "max_r_weight=50"),
        (f"{SKETCH} trainer.devices=2", "phase2.divide_steps=true device_lr_power=1", "budget.out.phase2.steps=300"),
        (f"{SKETCH} phase=latent", "alpha=0.5 lambda_photo=1", "lambda_r=5 phase2={steps:3}"),
        (f"{SKETCH} phase=generator", "lambda_r=5 mapper_init=solved", "alpha=0.5"),
        (f"{SKETCH} phase2.steps=0", "min_sharpness=0.5", "phase2.lr=0.1 r_factor=1"),
        ("recipe=paper", "mapper_init=random +phase2.steps=3", "target_anchor=1 +phase1.growth=1 +target_pixels=1"),
        ("recipe=paper inversion=encoder", "lambda_m=1", "mapper_init=solved +max_r_weight=1"),
        ("max_r_weight=20", "lambda_r=200", "mapper_levels=[coarse] outside_power=2"),
        ("recipe=released_code phase=latent", "mapper_levels=[coarse] outside_power=2", "lambda_m=1"),
        ("lambda_r=0 lambda_eps=0", "", "regularise_every=2 mask_eps=false"),
        ("edit=[beard,nada_elf]", "mask_parts=false", ""),
        (f"{FACE} people=[beard,nada_elf]", "lambda_m=1 frozen_share=0.2", ""),
        ("phase=direct", "", "alpha=1"),
        ("phase=direct baselines=[wplus]", "lambda_photo=1", "lambda_r=1"),
        ("draft=true", "", "alpha=1"),
        ("edit=lipstick", "", "alpha=1"),
    ],
)
def test_exactly_the_unused_settings_of_the_phases_are_named(unused_in, run, used, unused):
    names = [re.split("[=:]", setting.lstrip("+").replace("={", "."))[0] for setting in unused.split()]
    assert unused_in(f"{run} {used} {unused}") == sorted(names)


@pytest.mark.parametrize(
    ("settings", "unused"),
    [
        ("edit=smile +edit.file=smirk.npy", "edit.file"),
        ("edit=direction edit.file=smirk.npy edit.rows=[1]", ""),
        ("edit=[direction,smile] +edit.file=smirk.npy", ""),
        ("edit=nada_sketch +edit.rows=[1] +edit.tinted=true", "edit.rows edit.tinted"),
        ("edit=smile +edit.component=2 +edit.target=ink +edit.rows=[1]", "edit.component edit.target"),
        ("edit=smile edit.ffhq.strength=2 edit.mobile.strength=2", "edit.ffhq.strength"),
        ("edit=smile phase=both edit.from=0.04s edit.strength=2", "edit.from"),
        ("edit=smile edit.fade=1s", "edit.fade"),
        ("edit=smile edit.fade=1s edit.to=2s +edit.surface.contrast=2", ""),
        ("edit=eyeglasses +edit.surface.contrast=2 +edit.tinted=true", "edit.surface.contrast"),
        ("edit=[eyeglasses,smile] +edit.tinted=true", "edit.tinted"),
        (f"{FACE} edit=beard people=[smile] +edit.rows=[1] edit.strength=2", "edit=beard edit.rows"),
        (f"{FACE} people=[smile]", ""),
        ("edit=older phase=direct", ""),
    ],
)
def test_exactly_the_unused_settings_of_an_edit_are_named(unused_in, settings, unused):
    assert unused_in(settings) == sorted(unused.split())


def test_more_reference_frames_than_a_scene_gets_are_named(unused_in):
    assert unused_in("excerpt_frames=72") == ["excerpt_frames"]


def test_a_style_with_the_frames_own_detail_reads_the_settings_of_its_target(tmp_path):
    phases = phases_of(tiny_edited(), parsed(SKETCH).recipe, tmp_path)
    names = {"target_data", "phase2.detail_factor"}
    assert names.isdisjoint(values_read(phases, "both"))
    with patch.object(EditedVideo, "keeps_motion", True):
        assert names <= values_read(replace(phases), "both").keys()
