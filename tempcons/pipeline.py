"""The steps of a run, in order.

clip -> aligned frames -> latents, geometry -> direct edit -> phase 1 -> phase 2 -> layers -> video -> metrics, report
"""

import logging
import os
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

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
from tempcons.editing.plan import PlannedLayer, warn_of_nothing_to_remove
from tempcons.faces.choice import count_people
from tempcons.family import load_family
from tempcons.frames import Frames, around
from tempcons.metrics.evaluate import measure
from tempcons.metrics.identity import load_face_network, with_identity
from tempcons.person import Person, Rendered, edit_person, invert_person, keyframes_of
from tempcons.report.full_frames import compare_whole
from tempcons.report.report import StepResults, gather, made_of, print_tables, write_report
from tempcons.results import Clip, Edited, Latents, Rendering
from tempcons.runtime import explain_memory, prepare_run, time_left
from tempcons.training.run_log import RunLog
from tempcons.video.clip import read_clip
from tempcons.video.output import Targets, save_photo, write_full

log = logging.getLogger(__name__)

MEASURED = 32  # keyframes at most, where they aren't all frames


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
    with (
        explain_memory(config.trainer.name),
        time_left(config, clip),
        RunLog(logger, folder, config.composed) as logs,
    ):
        context = Context(family, cache, config.trainer, config.seed, logs.loggers, config.metrics.every_epochs)
        config.edit.span.check(clip.timestamps_s)  # before the long steps
        for one in (config, *config.others):
            words.announce(one.edit, family.name)
        config, *others = everybody(config, clip, context)
        if is_direct:
            return edit_directly([config, *others], clip, context, folder)
        person = invert_person(config, clip, context)
        quiet = replace(context, loggers=lambda phase: [], metrics_every=0)
        stitched, written, people = None, {}, [(config, person)]
        if config.phase != "full":
            rendered = [render_keyframes(person, config.edit, np.arange(len(person.latents.codes)), config, context)]
        else:
            stitched, rendered = run_person(config, person, clip, context)
            for other in others:
                people.append((replace(other, anchor=None), invert_person(other, clip, quiet)))
                stitched, _ = run_person(*people[-1], stitched, quiet)
            if not config.dry_run:
                written = write_full(Targets(folder), stitched, clip, config.render, config.title)
                log.info("%s is finished; now it is measured", written["full"])
        edited, phases = measured_part(rendered[0], config)
        videos = {"direct": edited.frames, **{name: phase.frames for name, phase in phases.items()}}
        baselines = run_baselines(config, edited, person.latents, quiet)
        trivial = controls(edited, context) if config.metrics.controls else {}
        measured = {**videos, **baselines, **trivial}
        metrics = measure(edited, measured, context)
        if faces is not None:
            metrics = with_identity(metrics, measured, edited.aligned, edited.scenes, faces, device)
        steps = StepResults(person, edited, phases, {**baselines, **videos}, metrics)
        whole = {}
        if stitched is not None:
            direct = clip
            for settings, someone in people:
                direct = without_phases(settings, someone, direct, quiet)
            whole = compare_whole(steps, {"direct": direct, "result": stitched}, context)
        report = gather(config, steps, whole, context)
        if config.dry_run:
            print("all steps are in the cache")
            return {}
        logs.log_epochs({name: phase.folder for name, phase in phases.items()}, cache.reused)
        files = write_report(folder, report, written)
        logs.log_results(report.result, files)
    point_latest(folder, Path(config.output.root))
    print_tables(report)
    print(f"video: {files.get('full', files['side_by_side'])}\nreport: {folder / 'report.html'}")
    return report.result


def edit_directly(people: Sequence[Config], clip: Clip, context: Context, folder: Path) -> dict[str, float]:
    """The direct edit alone, without metrics: of a photo, in which nothing can flicker, or the draft of a video."""
    is_photo, first = len(clip.frames) == 1, people[0]
    if is_photo:
        log.info("%s is a photo: the edit is made once, without the phases and figures of a video", clip.source.name)
    edited = clip
    for config in people:
        direct = replace(config, phase="direct", anchor=None)
        edited, _ = run_person(direct, invert_person(direct, clip, context), edited, context)
    if context.cache.dry_run:
        print("all steps are in the cache")
        return {}
    if is_photo:
        print(f"picture: {save_photo(Targets(folder), edited, first.render)['full']}")
    else:
        files = write_full(Targets(folder), edited, clip, first.render, f"{first.edit.name}, draft", is_draft=True)
        print(f"draft: {files['full']}\nWithout draft=true, the same command makes the steady video from these codes")
    write_json(folder / "manifest.json", {**made_of(first, clip, context), "settings": first.composed})
    point_latest(folder, Path(first.output.root))
    return {}


def everybody(config: Config, clip: Clip, context: Context) -> list[Config]:
    """Settings for each person to edit."""
    if config.align.face != "all":
        return [config, *config.others]
    count = count_people(clip, config.align, context)
    log.info("align: %d people are edited, one after the other", count)
    missing = "keep_original" if config.align.on_missing == "error" else config.align.on_missing  # they come and go
    people = [replace(config, align=replace(config.align, face=at, on_missing=missing)) for at in range(count)]
    others = replace(config.stitch, recolour=False)  # a look colours the whole frame once
    return [*people[:1], *(replace(person, stitch=others) for person in people[1:])]


def run_person(config: Config, person: Person, background: Clip, context: Context) -> tuple[Clip, list[Rendered]]:
    """The ``background`` with one more person edited, and each layer's keyframes; the first are measured."""
    rendered: list[Rendered] = []
    quiet, has_main = replace(context, loggers=lambda phase: [], metrics_every=0), False

    def render(layer: PlannedLayer) -> Rendered:
        nonlocal has_main
        is_main = not has_main and not layer.spec.makes_room  # a run has one set of curves
        has_main |= is_main
        indices = keyframes_of(person, layer.spec, config)
        log.info("edit: %s, as %s layer from %d keyframes", layer.edit.name, layer.spec.kind, len(indices))
        keyframes = render_keyframes(person, layer.edit, indices, config, context if is_main else quiet)
        rendered.insert(0 if is_main else len(rendered), keyframes)
        return keyframes

    warn_of_nothing_to_remove(config.edit, person.geometry)
    return edit_person(person, config.edit, config.stitch, render, background, context, config.draft), rendered


def without_phases(config: Config, person: Person, background: Clip, context: Context) -> Clip:
    """The ablation of :func:`run_person`: the same keyframes and compositing, with layers from the direct edit."""

    def render(layer: PlannedLayer) -> Rendered:
        indices = keyframes_of(person, layer.spec, config)
        return render_keyframes(person, layer.edit, indices, replace(config, phase="direct"), context)

    return edit_person(person, config.edit, config.stitch, render, background, context)


def render_keyframes(
    person: Person, edits: EditConfig, indices: np.ndarray, config: Config, context: Context
) -> Rendered:
    """The direct edit of some aligned frames, and the phases that the settings ask for."""
    keyframes = person.latents.only(indices), person.aligned.only(indices)
    edited = edit(*keyframes, edits, context, config.anchor, config.anchor_window)
    return Rendered(edited, run_phases(config.phase, edited, config.recipe, context, measured_range(edited, config)))


def measured_range(edited: Edited, config: Config) -> range:
    """Indices of the keyframes that the report shows."""
    count = len(edited.frame_ids)
    return around(edited.anchor, count, count if config.draws_every_frame else MEASURED)


def measured_part(rendered: Rendered, config: Config) -> Rendered:
    """The :func:`measured_range` of keyframes; phase 1 has rendered no others."""
    shown = measured_range(rendered.edited, config)
    if len(shown) == len(rendered.edited.frame_ids):
        return rendered
    return Rendered(rendered.edited.excerpt(shown), rendered.phases | {"phase2": rendered.phases["phase2"].only(shown)})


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


def point_latest(folder: Path, root: Path) -> None:
    """``ROOT/latest`` leads to the newest finished run, unless something else has that name."""
    latest, temporary = root / "latest", root / f".latest.{os.getpid()}"
    if os.path.lexists(latest) and not leads_to_run(latest):
        log.warning("%s isn't a link to a run; it stays as it is", latest)
        return
    try:
        root.mkdir(parents=True, exist_ok=True)
        temporary.symlink_to(os.path.relpath(folder, root))
        temporary.replace(latest)
    except OSError as error:  # the file system has no links
        temporary.unlink(missing_ok=True)
        log.warning("%s doesn't lead to this run (%s)", latest, error.strerror)


def leads_to_run(link: Path) -> bool:
    """Whether a path is a link that ``point_latest`` made; the run itself may be gone."""
    target = Path(os.path.realpath(link))
    gone = not target.exists() and target.is_relative_to(os.path.realpath(link.parent))
    is_run = (target / "manifest.json").is_file() and any([*target.glob("full.*"), *target.glob("report.html")])
    return link.is_symlink() and (gone or is_run)
