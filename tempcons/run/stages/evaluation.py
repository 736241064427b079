"""Evaluating a run: the aligned reference frames against baselines, and the composited video against its ablation."""

import logging
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

import numpy as np

from tempcons.base.frames import Frames
from tempcons.consistency.driver import Phases
from tempcons.consistency.outcome import Outcome, measure_outcome
from tempcons.consistency.result_file import StoredResult
from tempcons.consistency.settings import PLAN, USED
from tempcons.consistency.stage_names import MOVED
from tempcons.editing.inversion.latents import Latents
from tempcons.editing.inversion.methods import inversion_name
from tempcons.faces.edited_crops import EditedCrops
from tempcons.faces.geometry import Geometry
from tempcons.networks.context import Context
from tempcons.run.baselines.controls import controls
from tempcons.run.config import Config
from tempcons.run.metrics.drift import generator_drift
from tempcons.run.metrics.full_frames import Metrics
from tempcons.run.metrics.identity import identity_scores
from tempcons.run.metrics.kept_motion import KEPT_MOTION, cached_kept_motion
from tempcons.run.person import Person, PhaseResults, without_phases
from tempcons.run.report.full_frames import compare_composited, compared_range
from tempcons.run.report.outcome import report_of
from tempcons.run.report.report import Run, provenance
from tempcons.run.stages.each_person import PersonResult, composited_clip
from tempcons.run.stages.job import Job
from tempcons.run.stages.phases import measured_indices, phases_of
from tempcons.video.clip_frames import Clip

log = logging.getLogger(__name__)


def evaluate(edits: Sequence[PersonResult], job: Job) -> tuple[Outcome, Run]:
    """Measure the first person's edit, and return that with the contents of the report."""
    config, person, references, _ = edits[0]
    outcome, shown, videos = measure_references(config, person, references, job)
    composited = evaluate_composited(shown, edits, job) if job.composites else {}
    layers = [layer for edit in edits for layer in _generated_layers(edit)]
    plans = [(name, layer.runner) for name, layer in layers if layer is not references and layer.runner]
    others = [{"edit": name, **runner.plan.record(runner.trainings)} for name, runner in plans]
    settings = outcome.settings | {
        USED: {"inversion": inversion_name(config.inversion)} | outcome.settings[USED],
        PLAN: outcome.settings[PLAN] | ({"other_layers": others} if others else {}),
    }
    outcome = replace(outcome, settings=settings)
    first, last = np.searchsorted(person.aligned.frame_ids, shown.frame_ids[[0, -1]]).tolist()
    report = replace(
        report_of(outcome, job.config.edit.name, person.clip.fps * len(shown.frame_ids) / (last - first + 1)),
        videos={"input": shown.aligned, **videos},
        manifest=provenance(job.config, person.clip, job.context),
        full=composited,
        are_faces=True,
        are_references=len(shown.frame_ids) <= last - first,
        reconstruction=person.reconstruction,
    )
    results = [
        StoredResult.of(name, layer.last, layer.edited.frame_ids, report.logged if layer is references else {})
        for name, layer in layers
    ]
    return outcome, replace(report, results=results)


def _generated_layers(edit: PersonResult) -> list[tuple[str, PhaseResults]]:
    return edit.composited.rendered if edit.composited else [(edit.config.edit.name, edit.references)]


def measure_references(
    config: Config, person: Person, references: PhaseResults, job: Job
) -> tuple[Outcome, EditedCrops, dict[str, Frames]]:
    """Measure the direct edit, the phases, the baselines and the controls on the aligned crops.

    Returns:
        The outcome, the part of the direct edit that the report shows, and the videos of that part, the result last.
    """
    context = job.context
    whole = references.edited
    geometry = person.geometry.select(np.searchsorted(person.aligned.frame_ids, whole.frame_ids))
    phases = references.runner or Phases.of(whole, config.recipe, context, measured_indices(whole, geometry, config))
    indices = phases.measurements.positions
    edited = whole if len(indices) == len(geometry) else whole.excerpt(indices)
    geometry = geometry.select(indices)
    baselines = run_baselines(config, edited, geometry, person.latents, context.without_logging())
    if config.metrics.same_motion_step and MOVED in phases.results:
        baselines = {name: phases.moved(frames)[0] for name, frames in baselines.items()}
    trivial = controls(edited, config.recipe if phases.results else None, context) if config.metrics.controls else {}
    outcome = measure_outcome(phases, job.config.recipe, job.config.composed, job.run_log, baselines, trivial)

    metrics = outcome.measured
    evaluator = phases.measurements.evaluator
    source = edited.aligned
    if config.renders_every_frame and len(whole.frame_ids) == len(person.geometry):  # not on reference frames
        measurable = {name: outcome.videos[name] for name in metrics if not metrics[name].problem}
        kept = cached_kept_motion(measurable, source, geometry, evaluator.neighbours, context.cache)
        for name in metrics:
            metrics[name].summary.update(kept.get(name, dict.fromkeys(KEPT_MOTION)))
    if "phase2" in phases.results:
        drift = generator_drift(edited, phases.results["phase2"], context)
        for name in phases.results.keys() - {"phase1"}:
            metrics[name].summary["drift"] = drift
    if job.face_network is not None:
        identity = identity_scores(outcome.videos, source, edited.scenes, job.face_network, context.family.device)
        for name in metrics:
            metrics[name].summary.update(identity[name])
    if evaluator.gaps:  # a sample is no video to watch
        log.info("metrics: of a sample of %d frames; metrics=all measures all, and writes phase1.mp4", len(indices))
        metrics = {name: row.on_frames(whole.frame_ids.tolist()) for name, row in metrics.items()}
        videos = {name: stage.frames for name, stage in outcome.stages.items() if name != "phase1"}
        return replace(outcome, measured=metrics), whole, videos
    videos = baselines | {name: outcome.videos[name] for name in outcome.stages}
    return outcome, edited, videos


def evaluate_composited(shown: EditedCrops, edits: Sequence[PersonResult], job: Job) -> dict[Path, Metrics]:
    """Measure the composited video ("result"), and the same video with layers baked from the direct edit ("direct").

    The latter would need a stitch tuning of its own. So with that compositing, only ``metrics.controls`` adds it.
    """
    config = job.config
    span = compared_range(job.clip, shown.frame_ids[shown.anchor], config.every_frame)
    clips = {}
    if config.metrics.controls or not any(edit.config.stitch.tuning for edit in edits):
        clips["direct"] = _composited_without_phases(edits, job, span)
    clips["result"] = composited_clip(edits, job)
    return compare_composited(edits[0].person, clips, span, job.context)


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
        *_, last = phases_of(edited, geometry, recipe, config, context).run(phase).values()
        videos[f"recipe_{recipe.recipe}"] = last.frames
    return videos
