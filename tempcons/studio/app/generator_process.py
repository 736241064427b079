"""The preview's uses of PyTorch. They run in a helper process, and the server itself never imports it."""

from collections.abc import Sequence
from dataclasses import replace
from functools import lru_cache
from pathlib import Path
from typing import TYPE_CHECKING

import numpy as np

from tempcons.api import compose
from tempcons.base.settings.catalogue import Catalogue
from tempcons.base.settings.folders import folders_in
from tempcons.studio.app.notes import forward_warnings
from tempcons.studio.filters.filter import Filter
from tempcons.video.span import Span

if TYPE_CHECKING:
    from tempcons.editing.config import EditConfig
    from tempcons.studio.app.editor import FrameEditor

# This many editors stay open: a quick and a refined one for each of three people. Others reopen from the cache.
MAX_EDITORS = 6

Arguments = tuple[str, ...]
"""The settings of a run, which identify the editor of its inverted clip."""


def prepare(arguments: Arguments) -> None:
    """Check the settings, fetch the generator, and import what the first edit needs."""
    config = compose(*arguments)
    from tempcons.run.preflight import fetch_files
    from tempcons.studio.app import editor  # noqa: F401

    fetch_files(config)


@lru_cache(maxsize=MAX_EDITORS)
def _editor(arguments: Arguments) -> FrameEditor:
    from tempcons.studio.app.editor import open_editor

    return open_editor(compose(*arguments))


def open_clip(arguments: Arguments) -> tuple[list[int], set[str]]:
    """Invert a clip; return the ids of its frames, and the edits that would find something to remove in it."""
    from tempcons.faces.attributes import TAKE_OFF

    editor = _editor(arguments)
    return editor.person.clip.frame_ids.tolist(), set(filter(editor.has_attribute_for, TAKE_OFF))


def bake(arguments: Arguments, edit: str) -> tuple[Filter | None, list[str]]:
    """Call :meth:`FrameEditor.bake`, and return its warnings too."""
    editor = _editor(arguments)
    notes = list[str]()
    with forward_warnings(notes.append):
        return editor.bake(_stack(arguments, [edit])), notes


def draw(frame_id: int, people: Sequence[tuple[Arguments, list[str]]], span: Span) -> np.ndarray | None:
    """Return a frame (H, W, 3) at full size, with the edits of one person after the other."""
    image = None
    for arguments, edits in people:
        image = _editor(arguments).draw(frame_id, replace(_stack(arguments, edits), span=span), image)
    return image


def _stack(arguments: Arguments, edits: list[str]) -> EditConfig:
    """Build edits for an editor as its run would, with those of its config folders."""
    from tempcons.editing.parse import parse_edit

    return parse_edit({"stack": edits}, _editor(arguments).context.family.name, Catalogue(folders_in(arguments)))


def check_style(path: Path, family: str) -> None:
    """Raise WeightsError for a style file that is damaged, too new, or for another family."""
    from tempcons.editing.styles.file import read_style

    read_style(path, family)


def files_for_text(texts: Sequence[str], family: str) -> list[str]:
    """Check that texts can be read, and return the names of the weights that they need."""
    from tempcons.editing.parse import parse_stack

    edit = parse_stack(texts, family)
    for part in edit.parts:
        part.check_texts()
    return edit.official_weights()


def is_renderable_text(texts: Sequence[str], family: str) -> bool:
    """Return whether the generator's faces can show what the texts say."""
    from tempcons.editing.parse import parse_stack
    from tempcons.studio.prompts.checks import is_renderable

    return all(map(is_renderable, parse_stack(texts, family).parts))
