"""The cache never returns a stale result.

A stage can be stale only if it reads a setting that its key lacks. So each change must reach the key of the first stage
that reads it, and the stages that it leaves in the cache must give what an empty cache gives.
"""

import json
import shutil
import sys
import threading
from contextlib import contextmanager
from dataclasses import replace
from functools import cache
from pathlib import Path
from typing import NamedTuple

import cv2
import numpy as np
import pytest
from composed import parsed
from shared_work import share_families
from tiny_assets import random_weights
from tiny_family import face_clip
from videos import demo_clip, encode

from tempcons.base.cache import Cache, code_hash
from tempcons.errors import NotCachedError
from tempcons.run import pipeline
from tempcons.video.read import probe, read_pyav

TINY = """
    clip.path=talk.mp4 align.landmarks_path=points.npy trainer=cpu trainer.precision=32-true logger.wandb=disabled
    metrics.every_epochs=0 phase1.epochs=1 ++phase1.steps=1 ++phase2.steps=2 family.flow.updates=1
"""
JOINT = "inversion.codes.steps=2"
INVERSION = f"phase=direct edit=smile residual_motion=false {JOINT}"
STYLE = "inversion=encoder edit=nada_sketch"
IN_DOMAIN = "inversion=encoder edit=surprised"
CALM = f"{STYLE} phase=latent residual_motion=false"
SOLVED = f"{CALM} mapper_init=solved"
BOTH = f"{IN_DOMAIN} phase=both residual_motion=false"
PHASE2 = f"{IN_DOMAIN} phase=generator residual_motion=false"
FADING = f"{IN_DOMAIN} edit.from=0s"
WITH_BASELINE = f"{STYLE} phase=latent baselines=[dvp] baselines.dvp.epochs=1 baselines.dvp.width=2"
TRACKED = f"{STYLE} clip.path=face.mp4 align.landmarks_path=null draft=true"
WITH_GAP = f"{STYLE} align.landmarks_path=gap.npy align.on_missing=keep_original draft=true"


class Group(NamedTuple):
    """Changes of a run that reach the same stage. Their keys are checked one by one, and their results together."""

    settings: str  # to save time, the run ends soon after that stage
    reached: str  # the first stage whose key changes; or the file that changes, if no stage reads the settings
    changes: str


def separately(settings: str, reached: str, changes: str) -> list[Group]:
    """For changes that exclude each other, or of which one could renew a later stage that another leaves stale."""
    return [Group(settings, reached, change) for change in changes.split()]


CODES = """
    inversion.codes.steps=3 inversion.codes.rough_ratio=0 inversion.codes.components=1 inversion.codes.moving_rows=2
    inversion.codes.lr=0.2 inversion.codes.motion_lr=0.2 inversion.codes.lambda_typical=9
    inversion.pivot={_target_:tempcons.editing.inversion.methods.Projection,projection:{steps:1}}
"""
OF_BOTH_PHASES = """
    lambda_photo=900 lambda_eps=900 lambda_target=9 lambda_sharp=900 lambda_l1=90 mask_eps=false mask_parts=false
    pairs=anchor rare_frames=false pairs_per_step=2 visibility=900 detach_masks=false family.flow.updates=2
"""
OF_PHASE1 = """
    alpha=0.5 lambda_rf=9 target_pixels=90 fixed_anchor=true phase1.lr=1 phase1.epochs=2
    phase1.schedule=constant phase1.steps=2 phase1.warm_up=0
"""
OF_PHASE2 = """
    lambda_r=900 r_factor=90 weight_decay=0.01 lambda_m=900 regularise_every=1 first_layer=1 max_r_weight=1
    last_layer=6 frozen_share=0.2 phase2.lr=0.01 phase2.epochs=2 phase2.schedule=constant
    phase2.steps=1 phase2.warm_up=1
"""
# These reach a key only if they change a plan. tests/consistency/test_phase_plan.py has those cases.
NOT_IN_PLAN = """
    phase1.kernel_lr=0.1 phase1.growth=0.5 phase1.divide_steps=true phase2.growth=0.5 phase2.detail_factor=0.5
    phase1.detail_factor=0.5
    phase2.divide_steps=true device_lr_power=1 ++phase1.repeat_pairs=false ++phase2.repeat_pairs=false
    thumbnails=false phase1.patch=0.5 phase2.patch=0.5 phase2.kernel_lr=0.1 full_step_r_weight=1
"""
OF_A_FIT = "min_sharpness=1.5 metrics.every_epochs=1 metrics.gradients=true +trainer.gradient_clip_val=1e-9"
GROUPS = [
    Group(INVERSION, "clip", "clip.end=2 clip.num_frames=2"),
    Group(INVERSION, "clip", "clip.path=other.mp4 clip.reader=pyav"),
    *separately(INVERSION, "clip", "clip.start=1 clip.stride=2"),
    Group(TRACKED, "faces", "align.lookahead=0 align.face_box=[40,20,130,150] align.scene_cuts=false"),
    Group(TRACKED, "faces", "align.face=0 align.turn=90"),
    Group(WITH_GAP, "geometry", "align.on_missing=interpolate"),
    Group(STYLE, "geometry", "align.landmarks_path=shaken.npy"),
    Group(f"{INVERSION} align.landmarks_path=shaken.npy", "geometry", "align.smoothing_s=0.5"),
    Group(STYLE, "align", "align.steady_s=0"),
    Group("inversion=encoder edit=older draft=true", "align", "excerpt_frames=2"),
    Group(INVERSION, "codes", CODES),
    Group(INVERSION, "codes", "trainer.precision=bf16-mixed"),
    Group(STYLE, "codes", "seed=1"),
    Group(STYLE, "edit", "edit=nada_elf edit.strength=0.5"),
    Group(FADING, "edit", "every_frame=true stitch.detail=false"),
    Group(SOLVED, "target", "target_anchor=20 target_data=5 target_solver=steady"),
    Group(SOLVED, "phase1", f"{OF_BOTH_PHASES} {OF_PHASE1}"),
    Group(SOLVED, "phase1", f"{OF_A_FIT} mapper=levels mapper_init=zero"),
    *separately(CALM, "target", "alpha=0.001 anchor_window=2 mapper_init=solved"),
    Group(CALM, "phase1", "calm_lr_factor=0.5"),
    Group(CALM, "phase1", "anchor=0 typical_anchor=false"),
    Group(CALM, "phase1", "lambda_target=0 flow=dis domain=in"),
    *separately(CALM, "phase1", "family.flow.size=31 family.measuring_flow._target_=tempcons.FarnebackFlow"),
    Group(BOTH, "phase1", "recipe=released_code"),
    Group(f"{BOTH} recipe=released_code", "phase1", "mapper_levels=[coarse] lambda_m_phase1=900 outside_power=1"),
    Group(BOTH, "phase2", OF_PHASE2),
    # After phase 1, other codes would renew phase 2 whatever its key has.
    Group(PHASE2, "phase2", f"{OF_BOTH_PHASES} {OF_A_FIT} outside_power=3"),
    *separately(STYLE, "stitch", "residual_motion=false stitch.recolour=false draft=true"),
    Group(FADING, "stitch", "stitch.mode=poisson stitch.region=head stitch.feather=0.3"),
    Group(CALM, "controls", "metrics.controls=true"),
    Group(WITH_BASELINE, "motion", "metrics.same_motion_step=true"),
    Group(INVERSION, "metrics", "family.second_flow={_target_:tempcons.DISFlow}"),
    *separately(STYLE, "full_frames", "edit.from=0.04s edit.to=0.06s"),
    Group(FADING, "full_frames", "edit.fade=0"),
    Group(INVERSION, "slices.png", "metrics.slice_row=0.2"),
    Group(STYLE, "metrics.json", "phase=both"),
    Group(STYLE, "full.mp4", "render.label=true render.crf=30 render.lossless=true"),
]
# Changes that must reach neither a key nor a result, by the reason.
WITHOUT_EFFECT = {
    "it recomputes the same numbers to save memory": (BOTH, "trainer.checkpointing=true"),
    "auto turns only a sideways picture": (TRACKED, "align.turn=0"),
    "they change no plan of a short clip with tiny networks and an encoder, on one device": (BOTH, NOT_IN_PLAN),
    "phase 2 reads none of them": (PHASE2, f"{OF_PHASE1} mapper=frames"),
}
# Settings and groups without a case, by the reason.
WITHOUT_CASE = {
    "no stage reads them": "logger output sweep dry_run render.layer render.keep_depth render.keep_location",
    "they are labels": "trainer.name family.name edit.name edit.description",
    "they reach a run only as values of other settings": "budget domain family.calibration family.inversion people",
    "it reaches the stages only as edit.strength, and tests/run/planning/test_plan.py has its case": "edit.force",
    "they choose hardware, which changes only the rounding": "trainer.accelerator trainer.num_threads trainer.workers",
    "the tiny networks offer no other value": "family.generator family.size family.flow.weights metrics.identity",
    "it needs the real generator, and tests/editing/inversion/test_frame_detail.py has its case": "inversion.detail",
    "they belong to an edit's file, which edit=... changes": "edit.layer edit.mobile edit.ffhq",
    "it needs a callback, and tests/consistency/test_validation.py has its case": "trainer.restore_best",
    "they need other files or processes": "codes clip.fps stitch.tuning trainer.devices",
}
CASES = [group._replace(changes=change) for group in GROUPS for change in group.changes.split()]
# One group for each stage computes it twice, to show that its result doesn't depend on which stages ran before it.
IN_FULL = {group.reached: group for group in reversed(GROUPS)}.values()
WITH_TIMES = {"manifest.json", "report.html", "epochs.csv"}


@pytest.fixture(scope="module")
def run(tmp_path_factory):
    """Runs the pipeline once for each configuration and cache, and returns the output folder."""
    folder = tmp_path_factory.mktemp("stale")
    face_clip(folder, 3, (64, 64))[0].rename(folder / "other.mp4")
    _, points = face_clip(folder, 3)
    np.save(folder / "shaken.npy", np.load(points) + np.reshape([1, 2, 0], (3, 1, 1)))
    np.save(folder / "gap.npy", np.load(points) * np.reshape([1, 1, np.nan], (3, 1, 1)))
    face = [cv2.resize(frame[:, 140:500], (180, 180)) for frame in read_pyav(probe(demo_clip()), range(3))]
    encode(folder / "face.mp4", np.stack(face))
    parse = cache(lambda settings: parsed(*TINY.split(), *settings.split()))

    @cache
    def run_once(settings: str, cache_folder: Path = folder / "cache") -> Path:
        config = parse(settings)
        output = tmp_path_factory.mktemp("run")
        pipeline.run_pipeline(replace(config, output=replace(config.output, cache=str(cache_folder))), output)
        return output

    with random_weights(folder / "weights"), pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        patch.setattr("tempcons.run.report.report.render_run", lambda *_: "")  # the page, which isn't compared
        share_families(patch)
        yield run_once


def stages(output: Path) -> list[dict]:
    return json.loads((output / "manifest.json").read_bytes())["steps"]


def results(output: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in output.iterdir() if path.is_file() and path.name not in WITH_TIMES}


def keys(output: Path) -> list[str]:
    return [stage["key"] for stage in stages(output)]


def differing_files(output: Path, other: Path) -> set[str]:
    return {name for name, _ in results(output).items() ^ results(other).items()}


def copy_stages(output: Path, cache_folder: Path) -> Path:
    """Copy those stages of a run that a cache lacks. A stale one stays."""
    for stage in stages(output):
        copy = cache_folder / stage["step"] / stage["key"]
        if not copy.exists():
            shutil.copytree(stage["path"], copy)
    return cache_folder


def label(group: Group) -> str:
    return f"{group.reached}:{group.changes.split()[0]}"


@pytest.mark.slow
@pytest.mark.parametrize("case", CASES, ids=label)
def test_a_change_reaches_its_key_or_its_file(run, case, tmp_path):
    original = run(case.settings)
    warm_cache = copy_stages(original, tmp_path)
    if Path(case.reached).suffix:
        assert case.reached in differing_files(original, run(f"{case.settings} {case.changes}", warm_cache))
    else:
        run(f"{case.settings} dry_run=true")  # without the change, no stage is missing
        with pytest.raises(NotCachedError, match=f"^{case.reached}$"):
            run(f"{case.settings} {case.changes} dry_run=true", warm_cache)


@pytest.mark.slow
@pytest.mark.parametrize("group", GROUPS, ids=label)
def test_a_warm_cache_gives_what_an_empty_one_gives(run, group, tmp_path):
    changed = f"{group.settings} {group.changes}"
    cold = run(changed, tmp_path / "empty")
    warm_cache = copy_stages(run(group.settings), tmp_path / "warm")
    if group not in IN_FULL:
        copy_stages(cold, warm_cache)
    warm = run(changed, warm_cache)
    assert results(cold).keys() & {"metrics.json", "full.mp4"}
    assert differing_files(cold, warm) == set()


@pytest.mark.slow
@pytest.mark.parametrize("reason", WITHOUT_EFFECT)
def test_a_change_without_effect_keeps_all_keys_and_results(run, reason, tmp_path):
    settings, changes = WITHOUT_EFFECT[reason]
    cold = run(f"{settings} {changes}", tmp_path)
    assert keys(cold) == keys(run(settings))
    assert differing_files(cold, run(settings)) == set()


@pytest.mark.slow
def test_a_change_after_phase_2_reaches_the_video_and_reuses_the_phases(run):
    first = run(STYLE)
    second = run(f"{STYLE} residual_motion=false")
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
    changes = " ".join(changes for *_, changes in [*GROUPS, *WITHOUT_EFFECT.values()])
    changed = {change.partition("=")[0].lstrip("+") for change in changes.split()}
    changed |= {f"{name}._target_" for name in ("inversion", "inversion.pivot", "family.flow", "family.measuring_flow")}
    exempt = tuple(f"{name}." for names in WITHOUT_CASE.values() for name in names.split())
    names = setting_names(parsed("edit=nada_sketch").composed)
    missing = [name for name in names if name not in changed and not f"{name}.".startswith(exempt)]
    assert len(names) > 100
    assert missing == []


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


# This is called back during a stage, for its logs.
LISTENERS = {"tempcons.networks.training.run_log"}


@pytest.mark.slow
@pytest.mark.parametrize("settings", [f"edit=nada_elf {JOINT} metrics.controls=true", "inversion=encoder edit=beard"])
def test_all_code_that_a_stage_runs_is_in_its_key(run, settings, tmp_path, monkeypatch):
    stage, unhashed = Cache.stage, {}

    @contextmanager
    def traced_stage(self, name, depends, module, resumable=False):
        called = set()

        def record(frame, *_):
            called.add(frame.f_globals.get("__name__") or "")

        with stage(self, name, depends, module, resumable) as cached:
            threading.setprofile(record)
            sys.setprofile(record)
            try:
                yield cached
            finally:
                sys.setprofile(None)
                threading.setprofile(None)
        roots = [module, *(f"tempcons.{other}" for other in CODE_OF_INPUTS.get(name, []))]
        hashed = set().union(code_hash.IGNORED, LISTENERS, {stage.__module__}, *map(code_hash._with_imports, roots))
        unhashed.setdefault(name, set()).update(n for n in called - hashed if n.startswith("tempcons."))

    monkeypatch.setattr(Cache, "stage", traced_stage)
    run(settings, tmp_path)
    assert len(unhashed) > 8
    assert not (missing := [(stage, name) for stage, names in unhashed.items() for name in names]), str(missing)
