"""Writing the outputs of a run: the edited video or photo, and the report."""

import logging
import shlex
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

from tempcons.base.cache import write_json
from tempcons.base.runtime.stage_log import logged_stage
from tempcons.base.runtime.streams import opencv_in_one_thread, prefetch
from tempcons.base.settings import extension
from tempcons.base.settings.quoting import program
from tempcons.consistency.outcome import Outcome
from tempcons.run.bundled_targets import ALLOW_FLAG
from tempcons.run.report.outcome import write_outcome
from tempcons.run.report.report import Run, provenance
from tempcons.run.report.terminal import print_metrics
from tempcons.run.stages.each_person import PersonResult, composited_clip
from tempcons.run.stages.job import Job
from tempcons.video.buffer import FrameBuffer
from tempcons.video.output import Targets, write_edited, write_full

log = logging.getLogger(__name__)


def deliver(edits: Sequence[PersonResult], job: Job) -> dict[str, Path]:
    """Write the edited video or photo and the first person's layers, and return the files by name.

    A dry run writes nothing, and neither does a run that ends with the aligned crops.
    """
    config = job.config
    first = edits[0].composited
    if first is None or job.claim is None:
        return {}
    targets = Targets(job.claim.staging)
    title = f"{config.edit.name}, draft" if config.draft else config.title

    def edit[Frame: FrameBuffer](frames: Iterator[Frame]) -> Iterator[Frame]:
        for composite in (edit.composited.composite for edit in edits if edit.composited):
            frames = composite.render(prefetch(frames), job.clip)
        return frames

    with logged_stage("composite and encode"):
        if not job.is_photo and any(person.config.edit.domain == "out" for person in edits):
            # Added to subsampled planes, a change of all colours would leave fringes of the old ones.
            files = write_full(targets, composited_clip(edits, job), job.clip, config.render, title, config.draft)
        else:
            with opencv_in_one_thread():
                files = write_edited(targets, job.clip, edit, config.render, title, config.draft)
    files = job.claim.publish(files)
    if first.composite.layers and (extended := extension.load()) is not None:
        weights = provenance(config, job.clip, job.context)["weights"]
        layers = extended.save_layers(job.claim.staging, config.edit.name, first.reusable_layers(), weights)
        files |= job.claim.publish(layers)
    if not job.is_direct:
        log.info("%s is finished; now it is measured", files["full"])
    return files


def save_manifest(job: Job) -> None:
    """Write ``manifest.json`` of a photo or a draft, which have no report."""
    if job.claim:
        manifest = {**provenance(job.config, job.clip, job.context), "settings": job.config.composed}
        write_json(job.claim.staging / "manifest.json", manifest)


def save_report(outcome: Outcome, report: Run, files: Mapping[str, Path], job: Job) -> dict[str, Path]:
    """Write the report and log the results, unless this is a dry run. Return ``files`` with the new ones."""
    if job.claim is None:
        return {}
    all_files = job.claim.publish(write_outcome(job.claim.staging, outcome, report, files))
    outcome.log(job.run_log, report.logged, all_files)
    return all_files


def print_summary(report: Run | None, files: Mapping[str, Path], job: Job) -> None:
    """Print the metrics, and the paths of the main outputs. These are relative if the run's folder is."""
    files = {name: job.folder / path.name for name, path in files.items()}
    if report is not None:
        for phase, fractions in job.run_log.gradient_fractions().items():
            print(f"gradient of {phase}:", ", ".join(f"{term} {value:.1%}" for term, value in fractions.items()))
        print_metrics(report)
        print(f"video: {files.get('full', files['side_by_side'])}\nreport: {job.folder / 'report.html'}")
        if job.config.edit.domain == "out" and report.full:
            print(f"frame by frame, next to the result: {files['side_by_side']}")
        if not job.composites:
            command = f"{program()} repeat {shlex.quote(str(job.folder))} phase=full"
            if job.config.may_run_own_code:
                command += f" {ALLOW_FLAG}"
            print(f"phase={job.config.phase} ends with the face crops. For the whole video, run: {command}")
    elif job.is_photo:
        print(f"picture: {files['full']}")
    else:
        print(
            f"draft: {files['full']}\nRun the same command without draft=true for the final video; it reuses the codes"
        )
