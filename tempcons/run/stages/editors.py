"""What the editors do before the phases: they learn or check their weights, adapt to a person, and try their edit."""

from collections.abc import Callable
from dataclasses import replace

import numpy as np

from tempcons.compositing.reference_frames import rank_frames
from tempcons.editing.config import EditConfig, Trial
from tempcons.editing.editor import Editor
from tempcons.networks.context import Context
from tempcons.run.config import Config
from tempcons.run.person import Person, PhaseResults, edit_person, layers_of
from tempcons.run.planning.plan import generated
from tempcons.run.stages.job import Job
from tempcons.run.stages.reference_frames import direct_edit
from tempcons.video.span import Span


def prepare_editors(config: Config, job: Job) -> Config:
    """Return the settings with each editor replaced by the result of its ``prepare``.

    Raises:
        TempconsError: an editor's input is wrong, such as examples without a face.
    """
    return replace(config, edit=_with_editors(config.edit, lambda editor: editor.prepare(job.context, job.staging)))


def adapt_editors(config: Config, person: Person, job: Job) -> Config:
    """Return the settings with each prepared editor replaced by the result of its ``adapt`` to an inverted person."""
    inverted = person.latents, person.geometry.select(person.inverted_indices)
    folder = job.staging
    return replace(config, edit=_with_editors(config.edit, lambda editor: editor.adapt(*inverted, job.context, folder)))


def _with_editors(edit: EditConfig, change: Callable[[Editor], Editor]) -> EditConfig:
    if edit.stack:
        return replace(edit, stack=[_with_editors(part, change) for part in edit.stack])
    return replace(edit, definition=replace(edit.single, editor=change(edit.editor)))


def check_results(config: Config, person: Person, context: Context) -> Config:
    """Return the settings with the edits as they suit a person."""
    parts = config.edit.parts
    if config.edit.domain == "out" or not any(part.result_check_weights for part in parts):
        return config
    inverted = person.inverted_indices
    best = person.select(inverted[rank_frames(person.geometry.select(inverted), 1)])
    background = best.clip.at(best.aligned.frame_ids)
    direct = replace(config, phase="direct", anchor=None)

    def composite(part: EditConfig) -> np.ndarray:
        plan = layers_of(best, part, config.stitch)
        edits = (direct_edit(best, layer.edit, np.arange(1), direct, context) for layer in generated(plan))
        rendered = map(PhaseResults, edits)
        edited = edit_person(best, plan, rendered, Span(), config.stitch, background, context, quick=True)
        return edited.clip.frames.take(0)

    trial = Trial(best.geometry, background.frames.take(0), composite)
    checked = [part.checked(trial) if part.result_check_weights else part for part in parts]
    return config if checked == parts else replace(config, edit=replace(config.edit, strength=1.0, stack=checked))
