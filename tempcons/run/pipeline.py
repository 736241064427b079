"""The stages of a run, in order.

clip -> geometry -> aligned frames -> latents -> direct edit -> phase 1 -> phase 2 -> layers -> video -> metrics, report
"""

from contextlib import nullcontext
from pathlib import Path

import numpy as np

from tempcons.base.runtime.latest import point_latest
from tempcons.base.runtime.reuse import collect_reused, print_reused
from tempcons.base.runtime.stage_log import logged_stage
from tempcons.networks.context import Context
from tempcons.run.config import Config
from tempcons.run.person import Person, PhaseResults, invert_person
from tempcons.run.planning.plan import PlannedLayer
from tempcons.run.stages.delivery import deliver, print_summary, save_report
from tempcons.run.stages.dry_run import without_downloads
from tempcons.run.stages.each_person import PersonResult, apply_edit, configs_per_person
from tempcons.run.stages.editors import adapt_editors, prepare_editors
from tempcons.run.stages.evaluation import evaluate
from tempcons.run.stages.job import claim_for_run, open_job
from tempcons.run.stages.phases import run_recipe
from tempcons.run.stages.reconstruction import with_reconstruction
from tempcons.run.stages.reference_frames import direct_edit, reference_indices


def run_pipeline(config: Config, folder: str | Path) -> dict[str, float]:
    """Run the stages that ``config`` selects. :func:`tempcons.run_pipeline` documents this, and records the run."""
    folder = Path(folder).expanduser()
    downloads = without_downloads(config) if config.dry_run else nullcontext()
    with (
        downloads,
        collect_reused() as reused,
        claim_for_run(config, folder) as claim,
        open_job(config, folder, claim) as job,  # clip, networks, cache, loggers
    ):
        edits: list[PersonResult] = []
        for person_config in configs_per_person(job):
            person_config = prepare_editors(person_config, job)  # such as learning a style
            person = invert_person(person_config, job.clip, job.context, for_any_edit=False)  # track, align, invert
            person = with_reconstruction(person, person_config, job.context)
            person_config = adapt_editors(person_config, person, job)
            edits.append(apply_edit(person_config, person, edits, job, edit_consistently))  # and bake the layers
        files = deliver(edits, job)  # the video
        with nullcontext() if job.is_direct or config.dry_run else logged_stage("metrics and report"):
            report = evaluate(edits, job)  # baselines, metrics
            if config.dry_run:
                print("all stages are in the cache")
                return {}
            files = save_report(report, edits, files, job)  # and the result that tempcons.load reads
    point_latest(folder, Path(config.output.root))
    print_reused(reused)
    print_summary(report, files, job)
    return {} if report is None else job.run_log.last_values


def edit_consistently(config: Config, person: Person, layer: PlannedLayer | None, context: Context) -> PhaseResults:
    """Apply the paper's method to a layer's reference frames, or for None to all crops: direct edit, phases 1 and 2."""
    edit = config.edit
    indices = np.arange(len(person.latents.codes))
    recipe = config.recipe
    note = f"{edit.name}, on {len(indices)} frames"
    if layer is not None:
        edit = layer.edit
        indices = reference_indices(person, layer.spec, config)
        recipe = config.recipe_of(layer.spec.kind)
        note = f"{edit.name}, as {layer.spec.kind} layer from {len(indices)} reference frames"
    replaces_face = layer is not None and layer.spec.kind == "replacement"
    with logged_stage("direct edit", note):
        edited = direct_edit(person, edit, indices, config, context, layer is not None, replaces_face)
    return run_recipe(config.phase, edited, person.geometry.select(indices), recipe, config, context)  # phases 1, 2
