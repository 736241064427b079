"""The stages of a run, in order.

clip -> geometry -> aligned frames -> latents -> direct edit -> phase 1 -> phase 2 -> layers -> video -> metrics, report
"""

from pathlib import Path

from tempcons.config import Config
from tempcons.person import invert_person
from tempcons.runtime.latest import point_latest
from tempcons.stages.delivery import deliver, print_summary, save_report
from tempcons.stages.evaluation import evaluate
from tempcons.stages.job import open_job
from tempcons.stages.own_style import with_learned_style
from tempcons.stages.people import PersonEdit, apply_edit, configs_per_person


def run(config: Config, folder: Path) -> dict[str, float]:
    """Run the stages that ``config`` selects, reusing cached ones, and write the outputs to ``folder``.

    Returns:
        The metrics of the last phase. Empty for a photo, a draft or a dry run.

    Raises:
        TempconsError: invalid input or settings.
        NotCachedError: a dry run reached a stage that isn't cached.
        KeyboardInterrupt: the run was stopped. Finished stages and the last checkpoint stay in the cache.
    """
    with open_job(config, folder) as job:  # clip, networks, cache, loggers
        edits: list[PersonEdit] = []
        for person_config in configs_per_person(job):
            person_config = with_learned_style(person_config, job)  # edit=examples
            person = invert_person(person_config, job.clip, job.context, for_any_edit=False)  # track, align, invert
            edits.append(apply_edit(person_config, person, edits, job))  # direct edit, phases 1 and 2, layers
        files = deliver(edits, job)  # video, filter
        report = evaluate(edits, job)  # baselines, metrics
        if config.dry_run:
            print("all stages are in the cache")
            return {}
        files = save_report(report, edits, files, job)
    point_latest(folder, Path(config.output.root))
    print_summary(report, files, job)
    return {} if report is None else report.result
