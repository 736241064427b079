"""Somebody in a clip: can be edited on its first frame at once, and on the others once learned."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from tempcons.api import compose
from tempcons.app.finished import SECONDS
from tempcons.app.jobs import Job
from tempcons.errors import ConfigError, TempconsError
from tempcons.faces.attributes import TAKE_OFF
from tempcons.runtime.time_left import INVERSION
from tempcons.settings.people import face_box_at

if TYPE_CHECKING:  # the page is there before the networks
    from tempcons.app.editor import FrameEditor

FIRST = ("inversion=encoder", "clip.num_frames=2")  # enough for one frame


class Person:
    """What is known of somebody.

    Args:
        settings: of a run that edits nobody else.
        frames: of the clip.
        lock: a file; people who have the same one are learned one after the other.

    Attributes:
        editor: None: not yet.
        is_whole: all frames can be edited.
        lacks: edits that take off what isn't there.
        error: why they can't be edited.
    """

    def __init__(self, settings: Sequence[str], frames: int, lock: Path) -> None:
        self.settings, self.frames, self.lock = settings, frames, lock
        self.editor: FrameEditor | None = None
        self.inversion: Job | None = None
        self.is_whole = self.is_left = False
        self.lacks: list[str] = []
        self.error: TempconsError | None = None

    async def learn(self, log: Path) -> None:
        """Make the first frame ready, then all of them."""
        try:
            await self._learn(log)
        except Exception:  # whatever it is, the page must not wait on
            self.error = TempconsError("page", "Something went wrong", "see the program's terminal")
            raise

    async def _learn(self, log: Path) -> None:
        others = [one for one in self.settings if not one.startswith("inversion")]
        try:
            await asyncio.to_thread(self._open, [*others, *FIRST])
        except ConfigError as error:
            self.error = error
            return
        except TempconsError:
            pass  # the face comes later
        if self.is_left:
            return
        self.inversion = Job(["invert", *self.settings], log, self.lock, INVERSION, self.frames, SECONDS)
        await asyncio.to_thread(self.inversion.process.wait)
        if self.inversion.was_stopped:
            return
        self.error = self.inversion.error
        if self.error is None:
            await asyncio.to_thread(self._open, self.settings)
            self.is_whole = True

    def _open(self, settings: Sequence[str]) -> None:
        from tempcons.app.editor import open_editor

        editor = open_editor(compose(*settings))
        self.lacks = [edit for edit in TAKE_OFF if not editor.has(edit)]
        self.editor = editor

    @property
    def state(self) -> dict[str, Any]:
        """What the page shows of them."""
        return {"chosen": True, "editable": self.editor is not None, "whole": self.is_whole, "lacks": self.lacks}

    def leave(self) -> None:
        """Another clip takes the place of this one."""
        self.is_left = True
        if self.inversion is not None:
            self.inversion.stop()


def without_face(settings: Sequence[str]) -> list[str]:
    """Settings that don't say whose face is edited."""
    return [one for one in settings if not re.match(r"align\.face(_box)?=", one)]


def at_place(settings: Sequence[str], place: str) -> list[str]:
    """Settings that edit the face at a place of its first frame, as ``people=[smile@320x180]`` does."""
    x, y = map(int, place.split("x"))
    box = ",".join(map(str, face_box_at(x, y)))
    return [*without_face(settings), f"align.face_box=[{box}]", "stitch.recolour=false"]
