"""The stages of a run, from top to bottom."""

from contextlib import nullcontext
from dataclasses import replace
from pathlib import Path

from tempcons.base.runtime.latest import point_latest
from tempcons.base.runtime.stage_log import collect_reused, logged_stage, print_reused
from tempcons.run.config import Config
from tempcons.run.person import Person, track_person
from tempcons.run.preflight import without_downloads
from tempcons.run.stages.delivery import deliver, print_summary, save_manifest, save_report
from tempcons.run.stages.each_person import composite_people, configs_per_person, edit_directly, warn_of_unused_settings
from tempcons.run.stages.editors import adapt_editors, prepare_editors
from tempcons.run.stages.evaluation import evaluate
from tempcons.run.stages.job import Job, claim_for_run, open_job
from tempcons.run.stages.reconstruction import with_reconstruction


def run_pipeline(config: Config, folder: str | Path) -> dict[str, float]:
    """Run the stages that ``config`` selects. :func:`tempcons.run_pipeline` documents this, and records the run."""
    folder = Path(folder).expanduser()
    report = None
    with (
        without_downloads(config) if config.dry_run else nullcontext(),
        collect_reused() as reused,
        claim_for_run(config, folder) as claim,
        open_job(config, folder, claim) as job,  # the clip, networks, cache and loggers
    ):
        people = [invert(person_config, job) for person_config in configs_per_person(job)]
        edits = edit_directly(people, job)  # frame by frame, for each layer
        warn_of_unused_settings(edits, job)
        for edit in edits:
            for phases in edit.videos:
                phases.run(edit.config.phase)  # phase 1, phase 2 and the motion step
        results = composite_people(edits, job)  # bake the layers
        files = deliver(results, job)  # the video
        if job.is_direct:
            save_manifest(job)
        else:
            with logged_stage("metrics and report"):
                outcome, report = evaluate(results, job)  # with the baselines
                files = save_report(outcome, report, files, job)  # and the result that tempcons.load reads
    if config.dry_run:
        print("all stages are in the cache")
        return {}
    point_latest(folder, Path(config.output.root))
    print_reused(reused)
    print_summary(report, files, job)
    return {} if report is None else job.run_log.last_values


def invert(config: Config, job: Job) -> tuple[Config, Person]:
    """Track, align and invert one person. Return them with the settings whose editors are ready for them."""
    config = prepare_editors(config, job)  # such as learning a style
    person = track_person(config, job.clip, job.context, for_any_edit=False)
    if config.generated_parts:  # ready layers need no codes
        has_all_frames = len(person.inverted.frames) == len(person.geometry)
        inversion = config.inversion if has_all_frames else config.inversion.for_references()
        with logged_stage("invert"):
            person = replace(person, latents=inversion.invert(person.inverted, job.context, config.draft))
        person = with_reconstruction(person, config, job.context)
    return adapt_editors(config, person, job), person
