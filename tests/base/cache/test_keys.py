"""A key changes with the contents of what a stage reads, and with nothing else."""

import copy
import importlib
from dataclasses import fields, replace
from importlib import metadata
from pathlib import Path

import numpy as np
import pytest
import torch
from small_family import phases_of
from tiny import FRAMES, tiny_edited, tiny_generator, tiny_recipe

from tempcons.base.cache import Cache, installation, make_key
from tempcons.base.frames import Frames, store_frames
from tempcons.consistency.edited_video import AnchorWindow, EditedVideo
from tempcons.consistency.settings import PhaseSettings
from tempcons.errors import NotCachedError
from tempcons.faces.opening_masks import OpeningMasks


def key(value) -> str:
    return make_key("stage", {"input": value})


def test_large_arrays_differ_by_one_value_their_shape_or_their_type():
    zeros = torch.zeros(100, 100)
    tensors = [zeros, zeros.index_fill(0, torch.tensor(50), 1e-9), zeros.flatten(), zeros.int(), zeros[:0]]
    arrays = [tensor.numpy() for tensor in tensors]
    assert len({key(value) for value in [*tensors, zeros.bfloat16(), *arrays]}) == 11
    assert key(zeros.T) == key(zeros.clone().requires_grad_())


def test_a_network_is_known_by_its_weights_and_settings():
    generator = tiny_generator()
    trained = copy.deepcopy(generator)
    resized = copy.deepcopy(generator)
    trained.conv1.conv.weight.view(-1)[7] += 1e-6
    resized.size = 16
    assert len({key(network) for network in (generator, trained, resized)}) == 3
    assert key(tiny_generator().train().requires_grad_()) == key(generator)


def test_stored_frames_are_known_by_their_pixels_and_not_by_their_file(tmp_path):
    pixels = np.random.default_rng(0).integers(0, 256, (4, 8, 8, 3), np.uint8)
    first = store_frames(tmp_path / "a.npy", (4, 8, 8), [pixels])
    second = store_frames(tmp_path / "b.npy", (4, 8, 8), [pixels])
    assert key(first) == key(second)
    assert key(first.select([0, 1])) != key(first.select([0, 2]))
    assert key(store_frames(tmp_path / "c.npy", (4, 8, 8), [pixels[::-1]])) != key(first)


def test_a_phase_depends_on_every_field_of_the_video(tmp_path):
    edited = replace(tiny_edited(), masks=OpeningMasks(torch.zeros(FRAMES, 3, 5)), rarity=torch.ones(FRAMES))
    changes = {
        "codes": edited.codes + 1,
        "generator": tiny_generator(1),
        "frames": Frames(edited.frames.array[::-1]),
        "domain": "out",
        "frame_ids": edited.frame_ids + 1,
        "aligned": edited.frames,
        "windows": (AnchorWindow(0, range(FRAMES)),),
        "scenes": (range(2), range(2, FRAMES)),
        "masks": OpeningMasks(edited.masks.openings + 1),
        "rarity": torch.arange(1.0, FRAMES + 1),
        "flows": torch.zeros(FRAMES, 2, 4, 4),
        "has_gaps": True,
        "mapper_levels": ("coarse",),
        "fps": 60.0,
    }
    assert changes.keys() == {field.name for field in fields(EditedVideo)} - {"folder"}

    def phase_key(**change) -> str:
        return key(phases_of(replace(edited, **change), tiny_recipe(), tmp_path).key("phase2"))

    assert len({phase_key(), *(phase_key(**{name: value}) for name, value in changes.items())}) == 1 + len(changes)
    assert phase_key(folder=Path("elsewhere"), unedited=None) == phase_key()


def test_phase_2_depends_on_the_codes_of_phase_1(tmp_path):
    phases = phases_of(tiny_edited(), tiny_recipe(phase2=PhaseSettings(1e-3, 1, steps=1)), tmp_path)
    codes = phases.video.codes
    refined = replace(phases.video, codes=codes + 1)
    assert key(phases.tune_generator().frames) != key(phases.tune_generator(refined).frames)


def test_the_motion_step_depends_on_what_it_reads_of_the_video(tmp_path):
    edited = tiny_edited()
    changes = {
        "frames": edited.aligned,
        "aligned": edited.frames,
        "scenes": (range(2), range(2, FRAMES)),
        "masks": OpeningMasks(torch.zeros(FRAMES, 3, 5)),
        "domain": "out",
        "fps": 60.0,
    }
    phases_of(edited, tiny_recipe(), tmp_path).moved(edited.frames)
    only_cached = Cache(tmp_path, dry_run=True)
    phases_of(edited, tiny_recipe(alpha=0.5), only_cached).moved(edited.frames)
    for name, value in changes.items():
        changed = replace(edited, **{name: value})
        with pytest.raises(NotCachedError, match="motion"):
            phases_of(changed, tiny_recipe(), only_cached).moved(changed.frames)


def test_the_metrics_depend_on_the_source(tmp_path):
    def error_along(source):
        video = replace(tiny_edited(), aligned=source, domain="out")
        return phases_of(video, tiny_recipe(), tmp_path).measurements.direct.summary["e_warp_lai2018"]

    assert error_along(tiny_edited().aligned) > 0
    assert error_along(None) is None


@pytest.mark.parametrize("library", ["torch", "opencv-python-headless", "av"])
def test_another_version_of_a_library_computes_a_stage_again(tmp_path, monkeypatch, library):
    before = Cache(tmp_path).get("stage", {}, lambda folder: None)
    version = metadata.version
    monkeypatch.setattr(metadata, "version", lambda name: "0.0" if name == library else version(name))
    monkeypatch.setattr("tempcons.base.cache.stages.installation_key", installation.installation_key.__wrapped__)
    assert Cache(tmp_path).get("stage", {}, lambda folder: None) != before


def test_other_bundled_weights_give_another_key(tmp_path, monkeypatch):
    monkeypatch.setattr(installation, "PACKAGE_FOLDER", tmp_path)
    (tmp_path / "assets").mkdir()
    keys = set()
    for content in (b"before", b"after"):
        (tmp_path / "assets" / "parser.safetensors").write_bytes(content)
        keys.add(key(installation.installation_key.__wrapped__()))
    assert len(keys) == 2


def test_the_code_of_a_users_stage_is_in_its_key(tmp_path, monkeypatch):
    monkeypatch.syspath_prepend(tmp_path)
    answers = []
    for answer in (1, 22):
        (tmp_path / "users_stage.py").write_text(f"def make(folder):\n    return {{'answer': {answer}}}", "utf-8")
        importlib.invalidate_caches()
        module = importlib.reload(importlib.import_module("users_stage"))
        answers.append(Cache.info(Cache(tmp_path).get("stage", {}, module.make))["answer"])
    assert answers == [1, 22]


def test_layers_of_one_name_from_two_modules_have_two_keys():
    first, second = (type("Layer", (torch.nn.Module,), {"__module__": module})() for module in ("ours", "theirs"))
    assert key(first) != key(second)
