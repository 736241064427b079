"""The steps of a run, in order.

clip -> aligned frames -> latents, geometry -> direct edit -> phase 1 -> phase 2 -> layers -> video -> metrics, report
"""

import logging
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

import numpy as np

from tempcons.baselines.controls import controls
from tempcons.cache import Cache, write_json
from tempcons.config import Config
from tempcons.consistency.generator_phase import tune_generator
from tempcons.consistency.latent_phase import refine_latents
from tempcons.consistency.settings import Recipe
from tempcons.consistency.target import solve_target
from tempcons.context import Context
from tempcons.editing import words
from tempcons.editing.config import EditConfig
from tempcons.editing.edit import edit
from tempcons.faces.choice import count_people
from tempcons.family import load_family
from tempcons.filters.from_run import save_run_filter
from tempcons.frames import Frames, centred_range
from tempcons.long_clip import Excerpt, choose_excerpt, for_excerpt
from tempcons.metrics.evaluate import measure
from tempcons.metrics.identity import FaceNetwork, load_face_network, with_identity
from tempcons.person import EditedPerson, Person, Rendered, edit_person, invert_person, keyframe_indices
from tempcons.planning.plan import PlannedLayer, warn_of_nothing_to_remove
from tempcons.preflight import explain_memory, prepare_run, time_left
from tempcons.report.full_frames import compare_composited
from tempcons.report.report import StepResults, collect_report, print_tables, provenance, write_report
from tempcons.results import Clip, Edited, Latents, Rendering
from tempcons.runtime.latest import point_latest
from tempcons.runtime.streams import opencv_in_one_thread
from tempcons.training.run_log import RunLog
from tempcons.video.clip import read_clip
from tempcons.video.output import Targets, save_photo, write_edited, write_full

log = logging.getLogger(__name__)

MEASURED = 32  # keyframes at most, where they aren't all frames


class Job(NamedTuple):
    """What a run was asked for, and where its results go."""

    config: Config
    folder: Path
    context: Context
    excerpt: Excerpt | None  # of a long clip: the frames that are inverted


class PersonEdit(NamedTuple):
    """One person of a run."""

    config: Config
    person: Person
    result: EditedPerson


def run(config: Config, folder: Path) -> dict[str, float]:
    """Metrics of the last phase, after all steps that ``config`` asks for; finished ones are taken from the cache.

    Raises:
        TempconsError: something the user can fix.
        KeyboardInterrupt: stopped; finished steps and the last checkpoint stay in the cache.
    """
    device = prepare_run(config, folder)
    cache = Cache(Path(config.output.cache), dry_run=config.dry_run)
    clip = read_clip(config.clip, cache)
    family = load_family(config.family, device, config.inversion.encoder)
    knows_faces = config.metrics.identity and not config.dry_run
    faces = load_face_network(device) if knows_faces else None  # before the steps, which take long
    is_direct = len(clip.frames) == 1 or config.draft
    logger = replace(config.logger, wandb="disabled") if is_direct else config.logger  # no curves, and seconds less
    with explain_memory(config.trainer.name), RunLog(logger, folder, config.composed) as logs:
        context = Context(family, cache, config.trainer, config.seed, logs.loggers, config.metrics.every_epochs)
        config.edit.span.check(clip.timestamps_s)  # before the long steps
        for one in (config, *config.others):
            words.log_prompts(one.edit, family.name)
        whole, excerpt = clip, choose_excerpt(config, clip, context)
        job = Job(config, folder, context, excerpt)
        if excerpt is not None:
            config, clip = for_excerpt(config), excerpt.clip
        with time_left(config, clip, whole):
            people = configs_per_person(config, clip, context)
            if is_direct:
                return edit_directly(people, clip, job)
            if config.phase == "full":
                edits = edit_people(people, clip, context)
                written = {} if config.dry_run else deliver(edits, clip, job)
                person, keyframes = edits[0].person, edits[0].result.keyframes
            else:
                edits, written, person = [], {}, invert_person(config, clip, context)
                keyframes = render_keyframes(person, config.edit, np.arange(len(person.latents.codes)), config, context)
            if written:
                log.info("%s is finished; now it is measured", written["full"])
            steps = evaluate(people[0], person, keyframes, context, faces)
            composited = (
                compare_composited(steps, with_and_without_phases(edits, clip, context), context) if edits else {}
            )
            report = collect_report(job.config, steps, composited, context)
            if config.dry_run:
                print("all steps are in the cache")
                return {}
            logs.log_epochs({name: phase.folder for name, phase in steps.phases.items()}, cache.reused)
            files = write_report(folder, report, written)
            logs.log_results(report.result, files)
    point_latest(folder, Path(config.output.root))
    print_tables(report)
    print(f"video: {files.get('full', files['side_by_side'])}\nreport: {folder / 'report.html'}")
    return report.result


def edit_people(people: Sequence[Config], clip: Clip, context: Context) -> list[PersonEdit]:
    """Invert and edit one person after the other, each on the result of those before; only the first has curves."""
    edits: list[PersonEdit] = []
    for config in people:
        own, background = context, clip
        if edits:
            config, own, background = replace(config, anchor=None), without_logs(context), edits[-1].result.clip
        person = invert_person(config, clip, own)
        edits.append(PersonEdit(config, person, run_person(config, person, background, own)))
    return edits


def deliver(edits: Sequence[PersonEdit], clip: Clip, job: Job) -> dict[str, Path]:
    """Write the video or the photo, and the first person's filter; returns the files by name."""
    (_, person, first), config, targets = edits[0], job.config, Targets(job.folder)
    made_by = f"{config.edit.name}, draft" if config.draft else config.title
    if len(clip.frames) == 1:
        files = save_photo(targets, edits[-1].result.clip, config.render)
    elif job.excerpt is None:
        files = write_full(targets, edits[-1].result.clip, clip, config.render, made_by, config.draft)
    else:
        edit_all = job.excerpt.edit_for_whole_clip(first.layers, person.aligned, config.edit.span)
        with opencv_in_one_thread():
            files = write_edited(targets, job.excerpt.whole, edit_all, config.render, made_by, config.draft)
    longest = int(np.argmax([len(scene) for scene in person.aligned.scenes]))
    weights = provenance(config, clip, job.context)["weights"]
    return files | save_run_filter(job.folder, config.edit.name, first.layers, longest, weights)


def evaluate(
    config: Config, person: Person, keyframes: Rendered, context: Context, faces: FaceNetwork | None
) -> StepResults:
    """Measure the direct edit, the phases, baselines and controls; with a network for ``faces``, their identity too."""
    edited, phases = measured_part(keyframes, config)
    videos = {"direct": edited.frames, **{name: phase.frames for name, phase in phases.items()}}
    baselines = run_baselines(config, edited, person.latents, without_logs(context))
    measured = {**videos, **baselines, **(controls(edited, context) if config.metrics.controls else {})}
    metrics = measure(edited, measured, context)
    if faces is not None:
        metrics = with_identity(metrics, measured, edited.aligned, edited.scenes, faces, context.family.device)
    return StepResults(person, edited, phases, {**baselines, **videos}, metrics)


def with_and_without_phases(edits: Sequence[PersonEdit], clip: Clip, context: Context) -> dict[str, Clip]:
    """The "result", and its ablation "direct"."""
    for config, person, _ in edits:
        clip = without_phases(config, person, clip, without_logs(context))
    return {"direct": clip, "result": edits[-1].result.clip}


def without_logs(context: Context) -> Context:
    """For steps whose curves aren't the run's."""
    return replace(context, loggers=lambda phase: [], metrics_every=0)


def edit_directly(people: Sequence[Config], clip: Clip, job: Job) -> dict[str, float]:
    """The direct edit alone, without metrics: of a photo, in which nothing can flicker, or the draft of a video."""
    is_photo, config = len(clip.frames) == 1, job.config
    if is_photo:
        log.info("%s is a photo: the edit is made once, without the phases and figures of a video", clip.source.name)
    edits = edit_people([replace(one, phase="direct", anchor=None) for one in people], clip, job.context)
    if config.dry_run:
        print("all steps are in the cache")
        return {}
    path = deliver(edits, clip, job)["full"]
    if is_photo:
        print(f"picture: {path}")
    else:
        print(f"draft: {path}\nWithout draft=true, the same command makes the steady video from these codes")
    write_json(job.folder / "manifest.json", {**provenance(config, clip, job.context), "settings": config.composed})
    point_latest(job.folder, Path(config.output.root))
    return {}


def configs_per_person(config: Config, clip: Clip, context: Context) -> list[Config]:
    """Settings for each person to edit."""
    if config.align.face != "all":
        return [config, *config.others]
    count = count_people(clip, config.align, context)
    log.info("align: %d people are edited, one after the other", count)
    missing = "keep_original" if config.align.on_missing == "error" else config.align.on_missing  # they come and go
    people = [replace(config, align=replace(config.align, face=at, on_missing=missing)) for at in range(count)]
    others = replace(config.stitch, recolour=False)  # a look colours the whole frame once
    return [*people[:1], *(replace(person, stitch=others) for person in people[1:])]


def run_person(config: Config, person: Person, background: Clip, context: Context) -> EditedPerson:
    """The ``background`` with one more person edited."""
    quiet, has_main = without_logs(context), False

    def render(layer: PlannedLayer) -> Rendered:
        nonlocal has_main
        is_main = not has_main and not layer.spec.makes_room  # a run has one set of curves
        has_main |= is_main
        indices = keyframe_indices(person, layer.spec, config)
        log.info("edit: %s, as %s layer from %d keyframes", layer.edit.name, layer.spec.kind, len(indices))
        return render_keyframes(person, layer.edit, indices, config, context if is_main else quiet)

    warn_of_nothing_to_remove(config.edit, person.geometry)
    return edit_person(person, config.edit, config.stitch, render, background, context, config.draft)


def without_phases(config: Config, person: Person, background: Clip, context: Context) -> Clip:
    """The ablation of :func:`run_person`: the same keyframes and compositing, with layers from the direct edit."""

    def render(layer: PlannedLayer) -> Rendered:
        indices = keyframe_indices(person, layer.spec, config)
        return render_keyframes(person, layer.edit, indices, replace(config, phase="direct"), context)

    return edit_person(person, config.edit, config.stitch, render, background, context).clip


def render_keyframes(
    person: Person, edits: EditConfig, indices: np.ndarray, config: Config, context: Context
) -> Rendered:
    """The direct edit of some aligned frames, and the phases that the settings ask for."""
    keyframes = person.latents.select(indices), person.aligned.select(indices)
    edited = edit(*keyframes, edits, context, config.anchor, config.anchor_window)
    return Rendered(edited, run_phases(config.phase, edited, config.recipe, context, measured_range(edited, config)))


def measured_range(edited: Edited, config: Config) -> range:
    """Indices of the keyframes that the report shows."""
    count = len(edited.frame_ids)
    return centred_range(edited.anchor, count, count if config.renders_every_frame else MEASURED)


def measured_part(rendered: Rendered, config: Config) -> Rendered:
    """The :func:`measured_range` of keyframes; phase 1 has rendered no others."""
    shown = measured_range(rendered.edited, config)
    if len(shown) == len(rendered.edited.frame_ids):
        return rendered
    return Rendered(
        rendered.edited.excerpt(shown), rendered.phases | {"phase2": rendered.phases["phase2"].select(shown)}
    )


def run_phases(
    phase: str, edited: Edited, recipe: Recipe, context: Context, shown: range | None = None
) -> dict[str, Rendering]:
    """Phase 1 ("latent"), phase 2 ("generator"), both, or neither ("direct"); of phase 1 the frames ``shown``."""
    found: dict[str, Rendering] = {}
    if phase == "direct":
        return found
    target, codes = solve_target(edited, recipe, context), edited.codes
    if phase != "generator":
        refined = refine_latents(edited, target, recipe, context, shown)
        found["phase1"], codes = refined, refined.codes
    if phase != "latent":
        found["phase2"] = tune_generator(edited, codes, target, recipe, context)
    return found


def run_baselines(config: Config, edited: Edited, latents: Latents, context: Context) -> dict[str, Frames]:
    """Frames of the other recipe and the other methods that the run is compared with."""
    found = {name: b.frames(edited, latents, config.recipe, context) for name, b in config.baselines.items()}
    if config.compare is not None:
        phase = "both" if config.phase == "direct" else config.phase
        *_, last = run_phases(phase, edited, config.compare, context).values()
        found[f"recipe_{config.compare.recipe}"] = last.frames
    return found
