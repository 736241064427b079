"""One person of a clip: where their face is, and the best version so far of each edit for it.

An edit improves in up to three steps. A ready-made filter shows at once. Other edits are baked from one good frame,
which the encoder inverts in seconds. Meanwhile a worker inverts the whole part as a run does, and the edits are baked
again from that. Those in ``NEED_INVERSION`` skip the second step.
"""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

import numpy as np

from tempcons.base.frames import evenly_spaced
from tempcons.base.settings.per_person import face_box_at
from tempcons.errors import FaceChoiceError, TempconsError
from tempcons.faces.detection import Detection
from tempcons.studio.app import generator_process
from tempcons.studio.app.heads import Heads
from tempcons.studio.app.jobs import NICENESS, WorkerProcess
from tempcons.studio.app.library import Choice
from tempcons.studio.app.opening import Opened, clamp_part, format_place
from tempcons.studio.app.preview import Weighted
from tempcons.studio.app.tiles import NEED_INVERSION
from tempcons.studio.app.time_left import INVERSION, equivalent_frames
from tempcons.studio.app.tracking import Subject
from tempcons.studio.app.worker import IDLE
from tempcons.studio.app.workspace import Workspace
from tempcons.studio.filters.filter import Filter
from tempcons.studio.keyframes.canvas import frontal_cost

POSTER_FRAMES = 20  # tiles and quick bakes use the best of this many frames, which is longer than a blink
MAX_REFINED_FRAMES = 600  # a longer part is not inverted for the preview


class OpenClip(NamedTuple):
    """Refers to an inverted clip in the generator's process."""

    arguments: generator_process.Arguments
    frame_ids: set[int]


@dataclass
class Resolved:
    """How a person's edits can be shown right now."""

    filters: list[Weighted] = field(default_factory=list)
    replacements: list[Choice] = field(default_factory=list)  # edits that need a run, or the generator per frame
    pending: list[Choice] = field(default_factory=list)  # edits that are being baked


class ChosenFace:
    """A face that the user chose.

    Args:
        index: the face's index in ``opened``.

    Attributes:
        poster: the id of a good frame: frontal, sharp, with open eyes.
        inapplicable_edits: edits that remove something which the person isn't known to wear.
        refined: the editor of the inverted part, once it is ready.
        revision: increases whenever frames that were rendered before would look different now.
        error: why the refinement failed.
        notes: the warnings from baking each edit, by its name.
    """

    def __init__(self, opened: Opened, index: int, workspace: Workspace) -> None:
        self.place = opened.places[index]
        self._frames = opened.frames
        self._workspace = workspace
        box = tuple((opened.boxes[index] * opened.frames.scale).tolist()) if self.place else None
        self.heads = Heads(opened.frames, Subject(opened.first_frame, workspace.options.only_face, box), workspace)
        self.poster = opened.first_frame
        self.inapplicable_edits = {"beard_off", "glasses_off"}
        self.refined: OpenClip | None = None
        self.inversion: WorkerProcess | None = None
        self.error: TempconsError | None = None
        self.revision = 0
        self.notes: dict[str, list[str]] = {}
        self._quick: OpenClip | None = None
        self._refinement: asyncio.Task | None = None
        # The key is the edit at strength 1 or -1, and whether it is baked from the refined inversion.
        self._bakes: dict[tuple[Choice, bool], asyncio.Task[Filter | None]] = {}

    async def choose_poster(self, part: range) -> None:
        """Choose the best of the frames that follow the one in which the face was found."""
        candidates = range(self.poster, min(self.poster + POSTER_FRAMES, len(self._frames)))
        heads = {}
        for frame in candidates:
            if tracked := await self.heads.at(frame):
                heads[frame] = tracked.head()
        if heads:
            self.poster = min(heads, key=lambda frame: (frame not in part, frontal_cost(heads[frame])))
            self.inapplicable_edits -= {"glasses_off"} if heads[self.poster].masks.shows_glasses else set()

    def resolve(self, choices: Sequence[Choice], refine: bool = True) -> Resolved:
        """Return the best available version of each edit, and start baking the better ones.

        Raises:
            TempconsError: an edit can't be made. The next call tries it again.
        """
        resolved = Resolved()
        library = self._workspace.library
        for choice in choices:
            filter_ = library.find(choice, self._frames.clip.source)
            bake = None
            if refine and self.refined is not None and library.has_run(choice):
                bake = self._bake(choice, refined=True)
            if choice.name in NEED_INVERSION:
                if bake is None:
                    resolved.replacements.append(choice)
                    continue
            elif filter_ is None and (bake is None or not bake.done()):
                bake = self._bake(choice, refined=False)
            if bake is not None and bake.done():
                if bake.exception() is not None:
                    self._bakes = {key: task for key, task in self._bakes.items() if task is not bake}
                if (filter_ := bake.result()) is None:
                    resolved.replacements.append(choice)
            elif filter_ is None:
                resolved.pending.append(choice)
            if filter_ is not None:
                resolved.filters.append(Weighted(filter_, abs(choice.strength), choice.name))
        return resolved

    async def resolve_all(self, choices: Sequence[Choice], refine: bool = True) -> Resolved:
        """Call :meth:`resolve` until no edit is pending."""
        while (resolved := self.resolve(choices, refine)).pending:
            await asyncio.wait([self._bake(choice, choice.name in NEED_INVERSION) for choice in resolved.pending])
        return resolved

    def editor_for(self, frame_id: int, choices: Sequence[Choice]) -> OpenClip | None:
        """Return the best editor that has inverted a frame well enough for some edits, if there is one."""
        quick = None if any(choice.name in NEED_INVERSION for choice in choices) else self._quick
        return next((editor for editor in (self.refined, quick) if editor and frame_id in editor.frame_ids), None)

    async def place_in(self, part: range) -> str:
        """Return the centre of the face where a part first shows it, in source pixels.

        Raises:
            FaceChoiceError: the part doesn't show the face.
        """
        for position in evenly_spaced(len(part), POSTER_FRAMES):
            if (tracked := await self.heads.at(part[position])) is not None:
                return format_place(Detection.around(tracked.head().points).box / self._frames.scale)
        raise FaceChoiceError("page", "the face isn't found in this part", "trim the video to another part")

    def trim(self, part: range) -> None:
        """Follow the person with whom a part begins, as its export will, unless one was chosen among several."""
        if not self.place and part.start != self.heads.subject.first_frame:
            self.heads = Heads(self._frames, self.heads.subject._replace(first_frame=part.start), self._workspace)
            self.revision += 1

    def refine(self, part: range) -> None:
        """Start inverting a part in the background, unless that is done, running, or would take too long."""
        if self._refinement is None and len(part) <= MAX_REFINED_FRAMES:
            self._refinement = self._workspace.start(self._refine(part))

    def stop_refining(self, forget: bool = False) -> None:
        """Stop the inversion, which resumes from the cache later. ``forget`` also drops a finished one."""
        if self._refinement is not None and (forget or not self._refinement.done()):
            self._refinement.cancel()
            self._refinement = self.error = None
        if self.inversion is not None:
            self.inversion.stop()
        if forget and self.refined is not None:
            self.refined = None
            self.revision = self.revision + 1
            self._bakes = {key: task for key, task in self._bakes.items() if not key[1]}

    def _bake(self, choice: Choice, refined: bool) -> asyncio.Task[Filter | None]:
        unit = Choice(choice.name, float(np.sign(choice.strength)))
        editor = self.refined if refined else None

        async def bake() -> Filter | None:
            arguments = (editor or await self._quick_editor()).arguments
            filter_, self.notes[choice.name] = await self._workspace.generate(
                generator_process.bake, arguments, str(unit)
            )
            self.revision += refined
            return filter_

        if (unit, refined) not in self._bakes:
            self._bakes[unit, refined] = self._workspace.start(bake())
        return self._bakes[unit, refined]

    async def _quick_editor(self) -> OpenClip:
        if self._quick is None:
            arguments = await self._arguments(clamp_part(self.poster, self.poster, len(self._frames)))
            arguments = [argument for argument in arguments if not argument.startswith("inversion")]
            self._quick = await self._open_editor((*arguments, "inversion=encoder"))
        return self._quick

    async def _open_editor(self, arguments: generator_process.Arguments) -> OpenClip:
        frame_ids, removable = await self._workspace.generate(generator_process.open_clip, arguments)
        self.inapplicable_edits = self.inapplicable_edits - removable
        return OpenClip(arguments, set(frame_ids))

    async def _arguments(self, part: range) -> list[str]:
        """Return the settings of a run on this person, such that a run for the same part reuses its inversion."""
        arguments = self._workspace.options.run_arguments(self._frames.clip.source) + part_arguments(part)
        if not self.place:
            return [*arguments, f"align.face={self.heads.subject.face}"]
        place = await self.place_in(part)
        return [*arguments, "align.face=0", box_argument(place), "stitch.recolour=false"]

    async def _refine(self, part: range) -> None:
        try:
            arguments = await self._arguments(part)
            frames = equivalent_frames(len(part), self._frames.clip.frames.size)
            kind = job_kind(part, "run")
            task = ["invert", *arguments]
            job = self.inversion = self._workspace.start_job(task, kind, INVERSION, frames, IDLE)
            # If no core is idle, restart the job at a higher priority. Only root may raise that of a running process.
            if await job.starves():
                job.stop()
                job = self.inversion = self._workspace.start_job(task, kind, INVERSION, frames, NICENESS)
            await job.wait()
            if not job.was_stopped:
                self.refined = await self._open_editor(tuple(arguments))
                self.revision += 1
        except TempconsError as error:
            self.error = error


def part_arguments(part: range) -> list[str]:
    """Return the settings that select a range of frames; none for a photo."""
    return [f"clip.start={part.start}", f"clip.num_frames={len(part)}", "clip.end=null"] if len(part) > 1 else []


def box_argument(place: str) -> str:
    """Return the setting that chooses the face at a place such as "320x180"."""
    return f"align.face_box=[{','.join(map(str, face_box_at(*map(int, place.split('x')))))}]"


def job_kind(part: range, task: str) -> str:
    """Name a kind of job, under which its durations are remembered."""
    return task if len(part) > 1 else f"photo_{task}"
