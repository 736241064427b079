"""Measures what the phases have made. Every run and :func:`tempcons.make_consistent` end with this."""

from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from tempcons.base.frames import Frames
from tempcons.consistency.additions.step_size import step_metrics
from tempcons.consistency.driver import Phases, Training
from tempcons.consistency.edited_video import EditedVideo, Rendering
from tempcons.consistency.metrics.evaluate import ERRORS, VideoMetrics, by_logged_key, logged_metrics
from tempcons.consistency.settings import PLAN, USED, Recipe
from tempcons.consistency.stage_names import MOVED, SOURCE, WARP
from tempcons.networks.family import Family
from tempcons.networks.training.run_log import RunLog


@dataclass(frozen=True, kw_only=True)
class Outcome:
    """Everything that the phases made and measured."""

    direct: EditedVideo
    networks: Family
    phases: dict[str, Rendering]  # the results of the phases and the motion step by name, in order
    videos: dict[str, Frames]  # the measured frames of each stage, and of the videos that they are compared with
    measured: dict[str, VideoMetrics]  # the metrics of these
    trainings: dict[str, Training]  # by phase
    curve: list[dict[str, float]]  # the losses of each step
    settings: dict[str, Any]  # as plain values, with those that the phases have used

    @property
    def stages(self) -> dict[str, Rendering]:
        """The direct edit and the phases, by name."""
        return {"direct": self.direct, **self.phases}

    @property
    def last(self) -> Rendering:
        """The result."""
        return list(self.stages.values())[-1]

    @property
    def metrics(self) -> dict[str, float]:
        """The metrics of the last stage, those of each stage as ``STAGE/METRIC``, and the errors of the source."""
        summaries = {name: metrics.summary for name, metrics in self.measured.items()}
        source_errors = {name: summaries.get(SOURCE, {}).get(name) for name in (*ERRORS, "e_long")}
        return logged_metrics(summaries, list(self.stages)[-1]) | by_logged_key({"source": source_errors})

    def log(self, run_log: RunLog, metrics: Mapping[str, float], files: Mapping[str, Path]) -> None:
        """Give the loggers the epochs of cached phases, the settings that the video has decided, and the results."""
        for phase, training in self.trainings.items():
            run_log.log_epochs(phase, training.epochs, training.is_reused)
        run_log.log_settings({name: self.settings[name] for name in (USED, PLAN)})
        run_log.log_results(metrics, files)


def measure_outcome(
    phases: Phases,
    recipe: Recipe,
    settings: dict[str, Any],
    run_log: RunLog,
    baselines: Mapping[str, Frames] | None = None,
    controls: Mapping[str, Frames] | None = None,
) -> Outcome:
    """Measure the direct edit, the results of the phases, the source, and other videos, on the same pairs.

    Args:
        recipe, settings: the run's, of which the phases may have replaced some.
        baselines, controls: other videos, each with only the frames that ``phases`` measures.
    """
    direct = phases.video
    results = phases.results
    positions = phases.measurements.positions
    videos = {name: stage.frames.select(positions) for name, stage in {"direct": direct, **results}.items()}
    videos |= baselines or {}
    videos |= controls or {}
    if MOVED in results:
        warped, _ = phases.moved(direct.frames)
        videos[WARP] = warped.select(positions)
    if direct.aligned is not None:
        videos[SOURCE] = direct.aligned.select(positions)
    # The gain of the phases is measured against the warped direct edit, so its pairs count as the result's do.
    measured = phases.measurements.table(videos, controls={SOURCE, *(controls or ())})
    for name, result in results.items():
        measured[name].summary.update(step_metrics(direct, result.codes, phases.recipe))
    if results:
        phases.monitor.end_curve(measured[list(results)[-1]].summary)
    planned = phases.plan.recipe
    used = {"precision": phases.trainer.used_precision} | planned.differences_from(recipe)
    decided = {"mapper_init": planned.mapper_init, "residual_motion": planned.residual_motion}
    return Outcome(
        direct=direct,
        networks=phases.networks,
        phases=results,
        videos=videos,
        measured=measured,
        trainings=phases.trainings,
        curve=list(run_log.points.values()),
        settings=settings | decided | {USED: used, PLAN: phases.plan.record(phases.trainings)},
    )
