"""A user's own style: learned or checked before the clip is inverted, so that bad input fails early."""

import logging
import shutil
from dataclasses import replace
from pathlib import Path

from tempcons.config import Config
from tempcons.editing.config import EditConfig
from tempcons.stages.job import Job
from tempcons.styles.file import read_style
from tempcons.styles.learn import PREVIEW_FILE, STYLE_FILE, learn_style

log = logging.getLogger(__name__)


def with_learned_style(config: Config, job: Job) -> Config:
    """Learn the style of ``edit.examples`` into the run's folder, and return settings that name its file instead.

    Raises:
        TempconsError: no example has a face, or ``edit.file`` is no style of this family.
    """

    def learned(edit: EditConfig) -> EditConfig:
        if edit.stack:
            return replace(edit, stack=[learned(part) for part in edit.stack])
        kind = edit.source_for(config.family.name).kind
        if edit.file is not None and kind in ("generator", "generator_examples"):
            read_style(Path(edit.file), config.family.name)
        if edit.examples is None or kind != "generator_examples":
            return edit
        folder = learn_style(Path(edit.examples).expanduser(), edit.steps, job.context)
        if not config.dry_run:
            style, preview = (shutil.copy(folder / name, job.folder) for name in (STYLE_FILE, PREVIEW_FILE))
            log.info("style: see %s; for other clips, set edit=examples edit.file=%s", preview, style)
        return replace(edit, examples=None, file=str(folder / STYLE_FILE))

    return replace(config, edit=learned(config.edit))
