"""Preparing the editors: they learn or check their weights before the clip is inverted, so bad input fails early."""

from dataclasses import replace

from tempcons.config import Config
from tempcons.editing.config import EditConfig
from tempcons.stages.job import Job


def prepare_editors(config: Config, job: Job) -> Config:
    """Return the settings with each editor replaced by the result of its ``prepare``.

    Raises:
        TempconsError: an editor's input is wrong, such as examples without a face.
    """

    def prepared(edit: EditConfig) -> EditConfig:
        if edit.stack:
            return replace(edit, stack=[prepared(part) for part in edit.stack])
        editor = edit.editor.prepare(job.context, None if config.dry_run else job.folder)
        return replace(edit, definition=replace(edit.single, editor=editor))

    return replace(config, edit=prepared(config.edit))
