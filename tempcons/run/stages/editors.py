"""Preparing the editors: they learn or check their weights before the clip is inverted, so bad input fails early."""

from collections.abc import Callable
from dataclasses import replace

from tempcons.editing.config import EditConfig
from tempcons.editing.editor import Editor
from tempcons.run.config import Config
from tempcons.run.person import Person
from tempcons.run.stages.job import Job


def prepare_editors(config: Config, job: Job) -> Config:
    """Return the settings with each editor replaced by the result of its ``prepare``.

    Raises:
        TempconsError: an editor's input is wrong, such as examples without a face.
    """
    folder = None if config.dry_run else job.folder
    return replace(config, edit=_with_editors(config.edit, lambda editor: editor.prepare(job.context, folder)))


def adapt_editors(config: Config, person: Person, job: Job) -> Config:
    """Return the settings with each prepared editor replaced by the result of its ``adapt`` to an inverted person."""
    inverted = person.latents, person.geometry.select(person.inverted_indices)
    folder = None if config.dry_run else job.folder
    return replace(config, edit=_with_editors(config.edit, lambda editor: editor.adapt(*inverted, job.context, folder)))


def _with_editors(edit: EditConfig, change: Callable[[Editor], Editor]) -> EditConfig:
    if edit.stack:
        return replace(edit, stack=[_with_editors(part, change) for part in edit.stack])
    return replace(edit, definition=replace(edit.single, editor=change(edit.editor)))
