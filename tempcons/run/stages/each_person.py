"""Editing the people of a clip one after the other, each on top of the result so far."""

import logging
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import NamedTuple

from tempcons.compositing.settings import LayerSpec
from tempcons.faces.tracking.survey import survey_clip
from tempcons.networks.context import Context
from tempcons.run.config import Config
from tempcons.run.person import CompositedPerson, Person, PhaseResults, edit_person
from tempcons.run.planning.plan import PlannedLayer, without_idle_removals
from tempcons.run.stages.editors import check_results
from tempcons.run.stages.job import Job
from tempcons.run.stages.reference_frames import composited_references, direct_edit, reference_indices
from tempcons.video.clip_frames import Clip

log = logging.getLogger(__name__)

# Renders the reference frames of a layer, or for None all crops: see :func:`tempcons.run.pipeline.edit_consistently`.
Method = Callable[[Config, Person, PlannedLayer | None, Context], PhaseResults]


class PersonResult(NamedTuple):
    """The edit of one person in a run."""

    config: Config
    person: Person
    references: PhaseResults  # the reference frames that are evaluated
    composited: CompositedPerson | None  # None if the run ends with the aligned crops


def configs_per_person(job: Job) -> list[Config]:
    """Return the settings for each person to edit. The phases, if any, use a user-chosen anchor for the first only."""
    config = job.config
    people = _all_faces(config, job) if config.align.face == "all" else [config, *config.others]
    if job.is_direct:
        return [replace(person, phase="direct", anchor=None) for person in people]
    return [*people[:1], *(replace(person, anchor=None) for person in people[1:])]


def _all_faces(config: Config, job: Job) -> list[Config]:
    """Expand ``align.face=all`` to one configuration per face."""
    faces = survey_clip(job.clip, config.align, job.context.cache).main_people
    log.info("align: %d people are edited, one after the other", len(faces))
    # People may enter and leave the frame.
    on_missing = "keep_original" if config.align.on_missing == "error" else config.align.on_missing
    people = [replace(config, align=replace(config.align, face=face, on_missing=on_missing)) for face in faces]
    stitch = replace(config.stitch, recolour=False)  # a style must recolour the whole frame only once
    return [*people[:1], *(replace(person, stitch=stitch) for person in people[1:])]


def apply_edit(
    config: Config, person: Person, earlier: Sequence[PersonResult], job: Job, method: Method
) -> PersonResult:
    """Edit an inverted person on top of the ``earlier`` people. Only the first person's phases are logged."""
    config = replace(config, edit=without_idle_removals(config.edit, person.geometry))
    if not job.composites:
        return PersonResult(config, person, method(config, person, None, job.context), None)
    context = job.context.without_logging() if earlier else job.context
    config = check_results(config, person, context.without_logging())
    result = composite_person(config, person, composited_clip(earlier, job), context, method)
    references = result.references
    if references is None and config.is_compared:  # the other methods work on the generator's version
        indices = reference_indices(person, LayerSpec("ready"), config)
        edited = direct_edit(person, config.edit, indices, replace(config, phase="direct"), context)
        references = PhaseResults(edited, {})
    elif references is None:
        if result.composite.layers:
            log.info("edit: %s needs no generator; tempcons apply is faster still", config.edit.name)
        references = composited_references(person, result.clip, context)
    return PersonResult(config, person, references, result)


def composited_clip(edits: Sequence[PersonResult], job: Job) -> Clip:
    """Return the job's clip with the edits of these people composited into it."""
    return next((edit.composited.clip for edit in reversed(edits) if edit.composited), job.clip)


def composite_person(
    config: Config, person: Person, background: Clip, context: Context, method: Method
) -> CompositedPerson:
    """Render the reference frames of each layer, bake the layers, and composite them onto ``background``."""
    has_logged = False

    def render(layer: PlannedLayer) -> PhaseResults:
        nonlocal has_logged
        is_logged = not has_logged and not layer.spec.precedes_new_glasses  # a run has one set of training curves
        has_logged |= is_logged
        return method(config, person, layer, context if is_logged else context.without_logging())

    return edit_person(person, config.edit, config.stitch, render, background, context, config.draft)
