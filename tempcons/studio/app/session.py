"""A file that is open on the page: its trimmed part, the chosen people, and the latest export."""

import asyncio
import secrets
import shutil
from collections.abc import Iterable, Sequence
from dataclasses import asdict
from typing import Any

import numpy as np

from tempcons.errors import InputError, TempconsError
from tempcons.studio.app.chosen_face import MAX_REFINED_FRAMES, ChosenFace
from tempcons.studio.app.export import Export
from tempcons.studio.app.library import Choice, parse_person
from tempcons.studio.app.messages import describe_error
from tempcons.studio.app.opening import Opened, clamp_part
from tempcons.studio.app.preview import PreviewRenderer
from tempcons.studio.app.time_left import INVERSION, Estimate, equivalent_frames, load_durations, run_stages
from tempcons.studio.app.workspace import Workspace
from tempcons.video.clip import ROUNDED_S


class Session:
    """The state of one open file.

    Attributes:
        part: the ids of the frames that are saved.
        people: those who were chosen, by the places of their faces; see :attr:`Opened.places`.
    """

    def __init__(self, opened: Opened, workspace: Workspace) -> None:
        self.name = secrets.token_hex(8)
        self.opened = opened
        self.workspace = workspace
        self.frames = opened.frames
        self.clip = opened.frames.clip
        self.part = opened.part
        self.people: dict[str, ChosenFace] = {}
        self.renderer = PreviewRenderer()
        self.export: Export | None = None
        self.exporting: asyncio.Task | None = None  # this task ends once the export's report is written
        self._choosing = asyncio.Lock()

    async def choose(self, places: Iterable[str]) -> None:
        """Start tracking the faces at these places too."""
        async with self._choosing:
            for index, place in enumerate(self.opened.places):
                if place in places and place not in self.people:
                    person = ChosenFace(self.opened, index, self.workspace)
                    await person.choose_poster(self.part)
                    self.people[place] = person

    async def edits(self, texts: Iterable[str]) -> list[tuple[ChosenFace, list[Choice]]]:
        """Parse each ``smile:1+beard:0.5@320x180``, and choose these people; places without a face are left out."""
        parsed = list(map(parse_person, texts))
        if unchosen := [place for place, _ in parsed if place not in self.people]:
            await self.choose(unchosen)
        return [(self.people[place], choices) for place, choices in parsed if place in self.people]

    def frame_at(self, time_s: float) -> int:
        """Return the id of the first frame that begins at or after a time; the frame count if there is none."""
        return int(np.searchsorted(self.clip.timestamps_s, time_s - ROUNDED_S))

    def trim(self, from_s: float, to_s: float) -> None:
        """Keep only the frames between two times."""
        part = clamp_part(self.frame_at(from_s), self.frame_at(to_s), len(self.frames))
        if part != self.part:
            self.part = part
            self.leave()
            for person in self.people.values():
                person.trim(part)

    def refine(self, person: ChosenFace, choices: Sequence[Choice]) -> None:
        """Start the person's inversion if one of the edits gains from it, unless an export needs the processor."""
        if not (self.export and self.export.is_running) and any(map(self.workspace.library.has_run, choices)):
            person.refine(self.part)

    def check_ready(self) -> None:
        """Raise InputError unless an export can start."""
        if not self.people:
            raise InputError("page", "First choose the face to edit")
        if self.export is not None and self.export.is_running:
            raise InputError("page", "This file is being saved already", "wait for that, or stop it")

    def start_export(self, export: Export) -> None:
        """Start an export. Its run takes over from the preview's inversions, through the cache."""
        self.check_ready()
        if export.plan.run is not None:
            for person in self.people.values():
                person.stop_refining()
        if self.export is not None:
            self.export.stop()  # its report may still be in the making
        self.export = export
        self.exporting = self.workspace.start(export.run())

    def leave(self) -> None:
        """Stop and forget the inversions. An export continues."""
        for person in self.people.values():
            person.stop_refining(forget=True)

    def delete_files(self) -> None:
        """Delete the preview's frames and the uploaded copy."""
        for folder in (self.frames.folder, self.clip.source.parent):
            if folder.is_relative_to(self.workspace.options.temporary):  # the demo clip isn't a copy
                shutil.rmtree(folder, ignore_errors=True)

    def export_state(self) -> dict[str, Any]:
        """Return what the page shows of the latest export; empty without one."""
        return {} if self.export is None else self.export.state() | {"error": self._describe(self.export.error)}

    def state(self, with_frames: bool = True) -> dict[str, Any]:
        """Return all that the page shows of this file, as JSON types."""
        times_s = self.clip.timestamps_s
        people = self.people.values()
        edges_s = [*times_s.tolist(), float(times_s[-1] + np.diff(times_s[-2:]).sum())]
        frames = equivalent_frames(len(self.part), self.clip.frames.size)
        durations = load_durations(self.workspace.options.durations("run"))
        state: dict[str, Any] = {
            "name": self.clip.source.name,
            "error": self._describe(next((person.error for person in people if person.error), None)),
            "asks": not people,
            "faces": [self._face_state(*face) for face in zip(self.opened.boxes, self.opened.places, strict=True)],
            "seen_s": edges_s[self.opened.first_frame],
            "size": self.clip.frames.size,
            "whole": any(person.refined for person in people),
            "refinable": len(self.part) <= MAX_REFINED_FRAMES,
            "revision": sum(person.revision for person in people),
            "photo": len(self.frames) == 1,
            "length_s": edges_s[-1],
            "part": (edges_s[self.part.start], edges_s[self.part.stop]),
            "takes_s": Estimate(run_stages([1]), frames, durations).left_s,
            "inversion_s": Estimate(INVERSION, frames, durations).left_s,
        }
        if with_frames:
            state["times_s"] = edges_s[:-1]
        # Inversions run one after the other, and show as one.
        if jobs := [job.progress() for person in people if (job := person.inversion) and job.is_running]:
            current = max(jobs, key=lambda job: job.passed_s)
            state["progress"] = asdict(current) | {"left_s": sum(job.left_s for job in jobs)}
        if self.export is not None:
            state["run"] = self.export_state()
        return state

    def _face_state(self, box: np.ndarray, place: str) -> dict[str, Any]:
        state = {"box": box.tolist(), "place": place, "chosen": place in self.people}
        if (person := self.people.get(place)) is not None:
            state["whole"] = person.refined is not None
            state |= {"lacks": sorted(person.inapplicable_edits), "poster": person.poster}
        return state

    def _describe(self, error: TempconsError | None) -> str | None:
        return None if error is None else describe_error(error, self.clip.source)
