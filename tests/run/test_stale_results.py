"""The cache never returns a stale result: after any change of a setting, it gives what an empty cache gives."""

import json
import random
import shutil
import sys
import threading
from dataclasses import replace
from functools import cache
from pathlib import Path

import cv2
import numpy as np
import pytest
from composed import parsed
from tiny_assets import random_weights
from tiny_family import face_clip
from videos import demo_clip, encode

from tempcons.base.cache import Cache, code_hash
from tempcons.networks.family import load_family
from tempcons.run import pipeline
from tempcons.video.read import probe, read_pyav

TINY = """
    clip.path=talk.mp4 align.landmarks_path=points.npy trainer=cpu trainer.precision=32-true logger.wandb=disabled
    metrics.every_epochs=0 phase1.epochs=1 ++phase1.steps=1 ++phase2.steps=2 family.flow.updates=1
"""
JOINT = "inversion.codes.steps=2 inversion.noise.steps=1 inversion.noise.sizes=[16] inversion.noise.finest_size=8"
INVERSION = f"phase=direct edit=smile residual_motion=0 {JOINT}"
STYLE, IN_DOMAIN = "inversion=encoder edit=nada_sketch", "inversion=encoder edit=surprised"
# Each run with the changes that are made to it, one at a time. To save time, a run ends soon after the stages that
# these settings are for. What they change there reaches later stages in frames and codes, as other changes do.
CHANGES = {
    INVERSION: """
        clip.path=other.mp4 clip.start=1 clip.end=2 clip.num_frames=2 clip.stride=2 clip.reader=pyav
        inversion.pivot={_target_:tempcons.editing.inversion.methods.Projection,projection:{steps:1}}
        inversion.codes.steps=3 inversion.codes.rough_ratio=0
        inversion.codes.components=1 inversion.codes.moving_rows=2 inversion.codes.lr=0.2
        inversion.codes.motion_lr=0.2 inversion.codes.lambda_typical=9 inversion.noise.steps=2
        inversion.noise.sizes=[] inversion.noise.changes=1
        inversion.noise.finest_ratio=3 inversion.noise.lr=0.2 inversion.noise.lambda_l2=0
        inversion.noise.lambda_lpips=90 metrics.slice_row=0.2 family.second_flow={kind:dis} trainer.precision=bf16-mixed
    """,
    f"{INVERSION} inversion.noise.sizes=[]": "inversion.noise.finest_size=16",
    f"{STYLE} phase=latent residual_motion=0": """
        target_pixels=90 lambda_l1=90 mask_eps=false mask_parts=false phase1.warm_up=0
        lambda_photo=900 lambda_eps=900 lambda_target=0 lambda_sharp=900 pairs=anchor fixed_anchor=true
        rare_frames=false pairs_per_step=2 visibility=900 detach_masks=false family.flow.updates=2 flow=dis
        alpha=0.5 lambda_rf=9 mapper=levels mapper_init=zero mapper_init=solved anchor=0 anchor_window=2
        min_sharpness=1.5
        typical_anchor=false phase1.lr=1 phase1.epochs=2 phase1.schedule=constant phase1.kernel_lr=0.1 phase1.steps=2
        phase1.growth=0.5 phase1.patch=1 family.flow.size=31 family.measuring_flow.kind=farneback
        metrics.every_epochs=1 metrics.gradients=true metrics.controls=true trainer.checkpointing=true
        +trainer.gradient_clip_val=1e-9 budget=thorough domain=in
    """,
    f"{STYLE} phase=latent residual_motion=0 mapper_init=solved": "target_anchor=20 target_data=5 target_solver=steady",
    f"{IN_DOMAIN} phase=both residual_motion=0": """
        lambda_r=900 weight_decay=0.01 lambda_m=900 regularise_every=1 first_layer=1 last_layer=6 frozen_share=0.2
        outside_power=3 thumbnails=false phase2.lr=0.01 phase2.epochs=2 phase2.schedule=constant phase2.kernel_lr=0.1
        phase2.noise_lr=0.1 phase2.steps=1 phase2.growth=0.5 phase2.patch=0.5 recipe=released_code
        r_factor=90 phase2.warm_up=1
    """,
    STYLE: """
        residual_motion=false seed=1 edit=nada_elf edit.strength=0.5 edit.from=0.04s edit.to=0.06s
        stitch.recolour=false align.landmarks_path=moved.npy align.smoothing_s=0.5 align.steady_s=0 render.label=true
        render.lossless=true render.crf=30 draft=true phase=both
    """,
    f"{IN_DOMAIN} edit.from=0s": """
        edit.fade=0 every_frame=true excerpt_frames=2 stitch.detail=false stitch.mode=poisson stitch.region=head
        stitch.feather=0.3
    """,
    f"{STYLE} clip.path=face.mp4 align.landmarks_path=null draft=true": """
        align.lookahead=0 align.turn=0 align.face=0 align.face_box=[40,20,130,150] align.scene_cuts=false
        align.on_missing=interpolate
    """,
}
# Settings and groups without a case, by the reason.
WITHOUT_CASE = {
    "no stage reads them": "logger output sweep dry_run render.layer render.keep_depth render.keep_location",
    "they are labels": "trainer.name family.name edit.name edit.description",
    "they reach a run only as values of other settings": "budget domain family.calibration people",
    "they choose hardware, which changes only the rounding": "trainer.accelerator trainer.num_threads trainer.workers",
    "the tiny networks offer no other value": "family.generator family.size family.flow.weights metrics.identity",
    "they belong to an edit's file, which edit=... changes": "edit.layer edit.mobile edit.ffhq",
    "they act only with several processes": "phase1.divide_steps phase2.divide_steps",
    "it needs a callback, and tests/consistency/test_validation.py has its case": "trainer.restore_best",
    "they need other files or processes": "codes clip.fps stitch.tuning trainer.devices",
}
CASES = [(run, change) for run, changes in CHANGES.items() for change in changes.split()]
SAMPLE = {(STYLE, "residual_motion=false"), *random.Random(0).sample(CASES, 5)}
IN_FULL = {*SAMPLE, *((run, changes.split()[0]) for run, changes in CHANGES.items())}
WITH_TIMES = {"manifest.json", "report.html", "epochs.csv"}


@pytest.fixture(scope="module")
def run(tmp_path_factory):
    """Runs the pipeline once for each configuration and cache, and returns the output folder."""
    folder = tmp_path_factory.mktemp("stale")
    face_clip(folder, 3, (64, 64))[0].rename(folder / "other.mp4")
    _, points = face_clip(folder, 3)
    np.save(folder / "moved.npy", np.load(points) + 1)
    face = [cv2.resize(frame[:, 140:500], (180, 180)) for frame in read_pyav(probe(demo_clip()), range(3))]
    encode(folder / "face.mp4", np.stack(face))
    parse = cache(lambda settings: parsed(*TINY.split(), *settings.split()))

    families = {}

    def load_once(*arguments):
        if (key := repr(arguments)) not in families:
            families[key] = load_family(*arguments)
        return families[key]

    @cache
    def run_once(settings: str, cache_folder: Path = folder / "cache") -> Path:
        config, output = parse(settings), tmp_path_factory.mktemp("run")
        pipeline.run_pipeline(replace(config, output=replace(config.output, cache=str(cache_folder))), output)
        return output

    with random_weights(folder / "weights"), pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        # None of these has a setting, so leaving out their work hides no stale result.
        patch.setattr("tempcons.faces.attributes.detect_attributes", lambda *_: [])  # as the tiny weights say
        patch.setattr("tempcons.consistency.mask_images.SAVED_PAIRS", 1)
        patch.setattr("tempcons.run.report.report.render_run", lambda *_: "")  # the page, which isn't compared
        patch.setattr("tempcons.run.stages.job.load_family", load_once)
        yield run_once


def stages(output: Path) -> list[dict]:
    return json.loads((output / "manifest.json").read_bytes())["steps"]


def results(output: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in output.iterdir() if path.is_file() and path.name not in WITH_TIMES}


def add_missing_stages(source: Path, cache_folder: Path) -> None:
    """Copy the stages that a cache lacks, so that a run needn't compute them again. A stale one stays."""
    for manifest in source.glob("*/*/manifest.json"):
        if not (copy := cache_folder / manifest.parent.relative_to(source)).exists():
            shutil.copytree(manifest.parent, copy)


@pytest.mark.parametrize(("settings", "change"), CASES, ids=[change for _, change in CASES])
@pytest.mark.slow
def test_a_warm_cache_gives_what_an_empty_one_gives(run, settings, change, tmp_path):
    warm_cache = Path(stages(run(settings))[0]["path"]).parents[1]
    cold = results(run(f"{settings} {change}", tmp_path))
    if (settings, change) not in IN_FULL:  # those also show that a stage doesn't depend on which stages ran before it
        add_missing_stages(tmp_path, warm_cache)
    warm = results(run(f"{settings} {change}"))
    assert warm.keys() == cold.keys() and warm.keys() & {"metrics.json", "full.mp4"}
    assert [name for name in cold if warm[name] != cold[name]] == []


@pytest.mark.slow
def test_a_change_after_phase_2_reaches_the_video_and_reuses_the_phases(run):
    first, second = run(STYLE), run(f"{STYLE} residual_motion=false")
    assert all(results(first)[name] != results(second)[name] for name in ("full.mp4", "metrics.json"))
    assert results(first)["phase2.mp4"] == results(second)["phase2.mp4"]
    assert results(first).keys() - results(second).keys() == {"moved.mp4"}
    assert [stage["reused"] for stage in stages(second) if stage["step"].startswith("phase")] == [True, True]


def setting_names(values: dict, prefix: str = "") -> list[str]:
    nested = (
        setting_names(value, f"{prefix}{name}.") if isinstance(value, dict) else [f"{prefix}{name}"]
        for name, value in values.items()
    )
    return [name for names in nested for name in names]


def test_every_setting_has_a_case():
    changed = {change.partition("=")[0] for _, change in CASES}
    changed |= {f"{name}._target_" for name in ("inversion", "inversion.pivot", "family.flow", "family.measuring_flow")}
    exempt = tuple(f"{name}." for names in WITHOUT_CASE.values() for name in names.split())
    names = setting_names(parsed("edit=nada_sketch").composed)
    missing = [name for name in names if name not in changed and not f"{name}.".startswith(exempt)]
    assert len(names) > 100 and missing == []


# Some inputs are computed while a stage reads them, or are components. Their own keys have the code of these modules.
CODE_OF_INPUTS = {
    "geometry": ["faces.align"],
    "align": ["faces.align"],
    "codes": ["editing.inversion.methods"],
    "edit": ["editing.editors"],
    "target": ["networks.flow", "faces.opening_masks"],
    "motion": ["faces.opening_masks"],
    "phase1": ["networks.weights.flow", "faces.opening_masks"],
    "phase2": ["networks.weights.flow", "faces.opening_masks"],
    "full_frames": ["compositing.composite", "compositing.baking.build"],
}


# These are called back during a stage, for its progress and logs, and by imports.
LISTENERS = {"tempcons.base.runtime.time_left", "tempcons.networks.training.run_log", "tempcons.compat.import_hook"}


def hashed_modules(module: str) -> set[str]:
    names, pending = set(), [module]
    while pending:
        names.add(name := pending.pop())
        pending += set(code_hash._read_once(code_hash.ROOT, name)[1]) - names
    return names


@pytest.mark.slow
@pytest.mark.parametrize("settings", [f"edit=nada_elf {JOINT} metrics.controls=true", "inversion=encoder edit=beard"])
def test_all_code_that_a_stage_runs_is_in_its_key(run, settings, tmp_path, monkeypatch):
    get, unhashed = Cache.get, {}

    def traced_get(self, stage, depends, make, resumable=False):
        def traced_make(folder):
            called = set()
            threading.setprofile(record := lambda frame, *_: called.add(frame.f_globals.get("__name__") or ""))
            sys.setprofile(record)
            try:
                return make(folder)
            finally:
                sys.setprofile(None)
                threading.setprofile(None)
                roots = [make.__module__, *(f"tempcons.{name}" for name in CODE_OF_INPUTS.get(stage, []))]
                hashed = set().union(code_hash.IGNORED, LISTENERS, *map(hashed_modules, roots))
                unhashed.setdefault(stage, set()).update(n for n in called - hashed if n.startswith("tempcons."))

        return get(self, stage, depends, traced_make, resumable)

    monkeypatch.setattr(Cache, "get", traced_get)
    run(settings, tmp_path)
    assert len(unhashed) > 8
    assert not (missing := [(stage, name) for stage, names in unhashed.items() for name in names]), str(missing)
