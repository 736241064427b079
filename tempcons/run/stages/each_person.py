"""The people of a clip: their settings, their direct edits, and their layers."""

import logging
from collections.abc import Sequence
from dataclasses import replace
from typing import NamedTuple

from tempcons.compositing.settings import MAX_PER_SCENE, LayerSpec
from tempcons.consistency.driver import Phases
from tempcons.consistency.setup.unused_settings import values_read, warn_of_unused_recipe
from tempcons.faces.tracking.survey import survey_clip
from tempcons.networks.context import Context
from tempcons.run.config import Config
from tempcons.run.person import CompositedPerson, Person, PhaseResults, edit_person, layers_of
from tempcons.run.planning.plan import PlannedLayer, generated, without_idle_removals
from tempcons.run.planning.unused_settings import warn_of_unused_edit
from tempcons.run.stages.editors import check_results
from tempcons.run.stages.job import Job
from tempcons.run.stages.phases import phases_of_layer, results_of
from tempcons.run.stages.reference_frames import composited_references, direct_edit, reference_indices
from tempcons.video.clip_frames import Clip

log = logging.getLogger(__name__)


class PersonEdit(NamedTuple):
    """The layers of one person before the phases."""

    config: Config
    person: Person
    layers: list[PlannedLayer]
    videos: list[Phases]  # of those layers that the generator renders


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


def edit_directly(people: Sequence[tuple[Config, Person]], job: Job) -> list[PersonEdit]:
    """Plan each person's layers, and edit their frames one by one. Only the first layer's phases will be logged."""
    edits: list[PersonEdit] = []
    quiet = job.context.without_logging()
    for config, person in people:
        config = replace(config, edit=without_idle_removals(config.edit, person.geometry))
        layers = [PlannedLayer(config.edit, LayerSpec("replacement", config.edit.domain))]  # all crops, as they are
        if job.composites:
            config = check_results(config, person, quiet)
            layers = layers_of(person, config.edit, config.stitch)
        asked = [layer for layer in generated(layers) if not layer.spec.precedes_new_glasses]
        logged = asked[0] if asked and not edits else None
        contexts = [(layer, job.context if layer is logged else quiet) for layer in generated(layers)]
        videos = [phases_of_layer(config, person, layer, context) for layer, context in contexts]
        edits.append(PersonEdit(config, person, layers, videos))
    return edits


def warn_of_unused_settings(edits: Sequence[PersonEdit], job: Job) -> None:
    """Log a warning for each typed setting of the edit, the losses or the phases that nobody's layers read."""
    config = job.config
    typed = config.origin.typed_settings
    phase = edits[0].config.phase
    if "wplus" in config.baselines:  # it trains with the settings of phase 1
        phase = {"direct": "latent", "generator": "both"}.get(phase, phase)
    warn_of_unused_recipe(typed, [values_read(video, phase) for edit in edits for video in edit.videos])
    warn_of_unused_edit(typed, config.edit, [layer for edit in edits for layer in edit.layers], job.composites)
    if "edit" in typed and config.composed.get("people"):
        log.warning("edit=%s has no effect: people names each person's edit", typed["edit"])
    if config.excerpt_frames and config.excerpt_frames > MAX_PER_SCENE:
        log.warning("excerpt_frames counts as %d, the most reference frames that a scene gets", MAX_PER_SCENE)


def composite_people(edits: Sequence[PersonEdit], job: Job) -> list[PersonResult]:
    """Bake each person's layers from the results of their phases, and composite them onto those of the earlier ones."""
    results: list[PersonResult] = []
    context = job.context.without_logging()
    for config, person, layers, videos in edits:
        rendered = list(map(results_of, videos))
        if not job.composites:
            results.append(PersonResult(config, person, rendered[0], None))
            continue
        background = composited_clip(results, job)
        span = config.edit.span.within(job.clip.timestamps_s)
        edited = edit_person(person, layers, rendered, span, config.stitch, background, context, config.draft)
        references = edited.references or _without_generator(config, person, edited, context)
        results.append(PersonResult(config, person, references, edited))
    return results


def _without_generator(config: Config, person: Person, edited: CompositedPerson, context: Context) -> PhaseResults:
    """Return the frames to evaluate of an edit whose layers are all ready."""
    if config.is_compared:  # the other methods work on the generator's version
        indices = reference_indices(person, LayerSpec("ready"), config)
        return PhaseResults(direct_edit(person, config.edit, indices, replace(config, phase="direct"), context))
    if edited.composite.layers:
        log.info("edit: %s needs no generator; tempcons apply is faster still", config.edit.name)
    return composited_references(person, edited.clip, context)


def composited_clip(edits: Sequence[PersonResult], job: Job) -> Clip:
    """Return the job's clip with the edits of these people composited into it."""
    return next((edit.composited.clip for edit in reversed(edits) if edit.composited), job.clip)
