"""Evaluating a run: the aligned reference frames against baselines, and the composited video against its ablation."""

import logging
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

import numpy as np

from tempcons.base.frames import Frames
from tempcons.consistency.additions.step_size import step_metrics
from tempcons.consistency.metrics.evaluate import VideoMetrics
from tempcons.consistency.settings import PLAN, USED
from tempcons.consistency.stage_names import CONTROLS, MOVED, SOURCE, WARP
from tempcons.editing.inversion.latents import Latents
from tempcons.editing.inversion.methods import inversion_name
from tempcons.faces.edited_crops import EditedCrops
from tempcons.faces.geometry import Geometry
from tempcons.networks.context import Context
from tempcons.run.baselines.controls import controls
from tempcons.run.cached_phases import CachedPhases
from tempcons.run.config import Config
from tempcons.run.metrics.crops import cached_measurements
from tempcons.run.metrics.drift import generator_drift
from tempcons.run.metrics.full_frames import Metrics
from tempcons.run.metrics.identity import with_identity
from tempcons.run.metrics.kept_motion import with_kept_motion
from tempcons.run.person import PhaseResults, without_phases
from tempcons.run.report.full_frames import compare_composited, compared_range
from tempcons.run.report.report import Run, StepResults, collect_report
from tempcons.run.stages.each_person import PersonResult, composited_clip
from tempcons.run.stages.job import Job
from tempcons.run.stages.measured_frames import measured_indices, measured_part
from tempcons.run.stages.phases import run_recipe
from tempcons.video.clip_frames import Clip

log = logging.getLogger(__name__)


def evaluate(edits: Sequence[PersonResult], job: Job) -> Run | None:
    """Measure the first person's edit, and return the contents of the report. Photos and drafts are not measured."""
    if job.is_direct:
        return None
    results = evaluate_references(edits[0], job)
    composited = evaluate_composited(results, edits, job) if job.composites else {}
    report = collect_report(job.config, results, composited, job.context)
    used = {"inversion": inversion_name(job.config.inversion), "precision": job.config.trainer.used_precision}
    settings = {**report.settings, USED: used, PLAN: _plans(edits)}
    if (recipe := edits[0].references.recipe) is not None:
        used |= recipe.differences_from(job.config.recipe)
        settings["residual_motion"] = recipe.residual_motion  # only the loaded generator says for sure
    return replace(report, settings=settings, curve=list(job.run_log.points.values()))


def _plans(edits: Sequence[PersonResult]) -> dict[str, Any]:
    """Return the plan of the measured layer's phases. Those of further layers and people are in ``other_layers``."""
    measured = edits[0].references
    layers = (layer for edit in edits if edit.composited for layer in edit.composited.rendered)
    others = [{"edit": name, **layer.plan} for name, layer in layers if layer is not measured and layer.plan]
    return (measured.plan or {}) | ({"other_layers": others} if others else {})


def evaluate_references(edit: PersonResult, job: Job) -> StepResults:
    """Measure the direct edit, the phases, the baselines and the controls on the aligned crops."""
    config = edit.config
    context = job.context
    whole = edit.references
    person = edit.person
    geometry = person.geometry.select(np.searchsorted(person.aligned.frame_ids, whole.edited.frame_ids))
    indices = measured_indices(whole.edited, geometry, config)
    measurements = whole.measurements or cached_measurements(whole.edited, context, indices)
    edited, phases = measured_part(whole, indices)[:2]
    geometry = geometry.select(indices)
    evaluator = measurements.evaluator
    videos = {"direct": edited.frames, **{name: phase.frames for name, phase in phases.items()}}
    baselines = run_baselines(config, edited, geometry, person.latents, context.without_logging())
    if config.metrics.same_motion_step and MOVED in phases:
        motion_step = CachedPhases.of(edited, config.recipe, context).moved
        baselines = {name: motion_step(frames)[0] for name, frames in baselines.items()}
    measured = {**videos, **baselines}
    measured |= _controls(whole, indices, config, context)
    measured[SOURCE] = edited.aligned
    # The gain of the phases is measured against the warped direct edit, so its pairs count as the result's do.
    metrics = measurements.table(measured, controls=set(CONTROLS) - {WARP})
    if config.renders_every_frame and len(whole.edited.frame_ids) == len(person.geometry):  # not on reference frames
        metrics = with_kept_motion(metrics, measured, geometry, evaluator.neighbours, edited.aligned, context.cache)
    _add_changes_of_phases(metrics, whole, edited, config, context)
    if job.face_network is not None:
        device = context.family.device
        metrics = with_identity(metrics, measured, edited.aligned, edited.scenes, job.face_network, device)
    if evaluator.gaps:  # a sample is no video to watch
        log.info("metrics: of a sample of %d frames; metrics=all measures all, and writes phase1.mp4", len(indices))
        videos = {"direct": whole.edited.frames}
        videos |= {name: stage.frames for name, stage in whole.phases.items() if name != "phase1"}
        metrics = {name: row.on_frames(whole.edited.frame_ids.tolist()) for name, row in metrics.items()}
        return StepResults(person, whole.edited, phases, videos, metrics, len(indices))
    return StepResults(person, edited, phases, {**baselines, **videos}, metrics, len(indices))


def _controls(whole: PhaseResults, indices: np.ndarray, config: Config, context: Context) -> dict[str, Frames]:
    """Return the measured frames of the direct edit with the motion step, and of the optional controls."""
    videos = {}
    if config.metrics.controls:
        edited = measured_part(whole, indices).edited
        videos = controls(edited, config.recipe if whole.phases else None, context)
    if MOVED in whole.phases:
        warped, _ = CachedPhases.of(whole.edited, config.recipe, context).moved(whole.edited.frames)
        videos[WARP] = warped.select(indices)
    return videos


def _add_changes_of_phases(
    metrics: dict[str, VideoMetrics], whole: PhaseResults, measured: EditedCrops, config: Config, context: Context
) -> None:
    """Add to each stage's metrics how far the codes and the generator have moved."""
    for name, phase in whole.phases.items():
        metrics[name].summary.update(step_metrics(whole.edited, phase.codes, config.recipe))
    if "phase2" in whole.phases:
        drift = generator_drift(measured, whole.phases["phase2"], context)
        for name in whole.phases.keys() - {"phase1"}:
            metrics[name].summary["drift"] = drift


def evaluate_composited(results: StepResults, edits: Sequence[PersonResult], job: Job) -> dict[Path, Metrics]:
    """Measure the composited video ("result"), and the same video with layers baked from the direct edit ("direct").

    The latter would need a stitch tuning of its own. So with that compositing, only ``metrics.controls`` adds it.
    """
    config = job.config
    span = compared_range(results, config.every_frame)
    clips = {}
    if config.metrics.controls or not any(edit.config.stitch.tuning for edit in edits):
        clips["direct"] = _composited_without_phases(edits, job, span)
    clips["result"] = composited_clip(edits, job)
    return compare_composited(results, clips, span, job.context)


def _composited_without_phases(edits: Sequence[PersonResult], job: Job, span: range) -> Clip:
    clip = job.clip
    context = job.context.without_logging()
    for config, _, _, composited in edits:
        assert composited is not None
        clip = without_phases(composited, config, clip, context, job.clip.frame_ids[span])
    return clip


def run_baselines(
    config: Config, edited: EditedCrops, geometry: Geometry, latents: Latents, context: Context
) -> dict[str, Frames]:
    """Run the baselines and the recipe in ``config.compare``, and return their frames by name."""
    videos = {name: method.frames(edited, latents, config.recipe, context) for name, method in config.baselines.items()}
    if config.compare is not None:
        phase = "both" if config.phase == "direct" else config.phase
        recipe = replace(config.compare, residual_motion=False) if config.metrics.same_motion_step else config.compare
        compared = run_recipe(phase, replace(edited, unedited=None), geometry, recipe, config, context)
        videos[f"recipe_{recipe.recipe}"] = compared.last.frames
    return videos
