"""A clip on the page: people in it are learned, their edits are drawn, and videos are made."""

from __future__ import annotations

import asyncio
import secrets
from collections.abc import Iterable, Sequence
from dataclasses import asdict
from datetime import datetime
from pathlib import Path
from typing import Any

import yaml

from tempcons.app.finished import RUNS, SECONDS, Finished
from tempcons.app.jobs import Job
from tempcons.app.messages import describe_error
from tempcons.app.opening import Opened
from tempcons.app.person import Person, at_place, without_face
from tempcons.errors import AmbiguousFaceError, InputError, TempconsError
from tempcons.results import Clip
from tempcons.runtime.time_left import INVERSION, Estimate, Progress, load_durations, run_stages

EVERYBODY = "align.face=all"


class Session:
    """What has been done with a clip.

    Args:
        opened: the clip.
        temporary: a folder for logs.

    Attributes:
        people: those who can be edited, by the places of their faces, such as "320x180"; "" is the only one.
    """

    def __init__(self, opened: Opened, temporary: Path) -> None:
        self.name, self.opened, self.temporary = secrets.token_hex(8), opened, temporary
        self.people: dict[str, Person] = {}
        self.run: Job | None = None
        self.folder = Path()

    @property
    def clip_so_far(self) -> Clip:
        """Its first frames; all that can be edited once somebody has been learned."""
        whole = (one.editor.clip for one in self.people.values() if one.editor and one.is_whole)
        return next(whole, self.opened.clip)

    async def learn(self, places: Iterable[str] | None = None) -> None:
        """Learn the people at these places too; None: the one whom a run would edit, if there is no doubt."""
        if places is None:
            chosen, several = self.opened.chosen, len(self.opened.faces) > 1
            places = [] if chosen is None else [self.opened.places[chosen]] if several else [""]
        new, lock = [place for place in places if place not in self.people], self.temporary / "inversions.lock"
        for place in new:
            settings = at_place(self.opened.settings, place) if place else self.opened.settings
            self.people[place] = Person(settings, self.opened.count, lock)
        learning = [self.people[place].learn(self.temporary / f"{self.name}_{place}.log") for place in new]
        await asyncio.gather(*learning)
        if "" in self.people and isinstance(self.people[""].error, AmbiguousFaceError):
            del self.people[""]  # a second one comes later: the user has to say who it is

    def start_run(self, settings: Sequence[str]) -> None:
        """Make the video with these settings too; a run that was stopped continues where it ended.

        Raises:
            InputError: it isn't known whose face is edited.
        """
        if not self.people:
            raise InputError("page", "first choose the face to edit")
        self.folder = RUNS / f"{datetime.now():%Y-%m-%d_%H-%M-%S}_{secrets.token_hex(8)}"
        self.folder.mkdir(parents=True)
        names_them = any(one.startswith(("people=", "align.face=")) for one in settings)
        own = without_face(self.opened.settings) if names_them else self.opened.settings
        # Without an excerpt, as the page has inverted all frames for its previews.
        chosen = [*own, *settings, "excerpt_frames=null"]
        (self.folder / "config").mkdir()
        (self.folder / "config" / "overrides.yaml").write_text(yaml.safe_dump(chosen), encoding="utf-8")
        lock, log = self.temporary / "runs.lock", self.folder / "log"
        stages = run_stages([1] * _count(settings, len(self.opened.faces)), len(self.opened.times_s) == 1)
        self.run = Job(["run", str(self.folder), *chosen], log, lock, stages, self.opened.count, SECONDS)

    def leave(self) -> None:
        """Another clip takes its place; a run that is under way continues."""
        for person in self.people.values():
            person.leave()

    def end(self) -> None:
        """End its processes, and wait until they write nothing more."""
        self.leave()
        for job in (self.run, *(person.inversion for person in self.people.values())):
            if job is not None:
                job.stop()
                job.process.wait()

    def state(self) -> dict[str, Any]:
        """All that the page shows of it, as plain values."""
        clip, people, places = self.clip_so_far, self.people, self.opened.places
        is_whole = any(person.is_whole for person in people.values())
        count = None if is_whole else 1
        found: dict[str, Any] = {
            "error": self._describe(next((person.error for person in people.values() if person.error), None)),
            "asks": not people,
            "faces": [
                {"box": box, "place": place, "chosen": False, **(people[place].state if place in people else {})}
                for box, place in zip(self.opened.faces, [""] if "" in people else places, strict=True)
            ],
            "seen_s": self.opened.seen_s,
            "size": clip.frames.size,
            "whole": is_whole,
            "photo": len(self.opened.times_s) == 1,
            "length_s": self.opened.length_s,
            "part": self.opened.part,
            "frame_ids": clip.frame_ids[:count].tolist(),
            "times_s": clip.timestamps_s[:count].tolist(),
            "takes_s": Estimate(run_stages([1])[len(INVERSION) :], self.opened.count, load_durations(SECONDS)).left_s,
        }
        jobs = [person.inversion for person in people.values() if person.inversion]
        if any(job.is_running for job in jobs):
            found["progress"] = _together([job.progress() for job in jobs])
        if self.run is not None:
            found["run"] = self._run_state(self.run)
        return found

    def _describe(self, error: TempconsError | None) -> str | None:
        return None if error is None else describe_error(error, self.opened.clip.source)

    def _run_state(self, run: Job) -> dict[str, Any]:
        if run.was_stopped or run.error is not None:
            return {"error": self._describe(run.error), "stopped": run.was_stopped}
        found: dict[str, Any] = {"progress": asdict(run.progress())} if run.is_running else {}
        if not found or any(self.folder.glob("full.*")):  # a video is there before its figures
            found["result"] = asdict(Finished.read(self.folder))
        return found


def _together(several: Sequence[Progress]) -> dict[str, Any]:
    """Jobs that run one after the other, as one."""
    under_way = next((one for one in several if one.left_s), several[-1])
    return {
        "step": under_way.step,
        "passed_s": sum(one.passed_s for one in several),
        "left_s": sum(one.left_s for one in several),
    }


def _count(settings: Sequence[str], faces: int) -> int:
    """How many people a run edits."""
    if EVERYBODY in settings:
        return faces
    return next((one.count("@") for one in settings if one.startswith("people=")), 1)
