"""Write a result in worker processes. It is made in the temporary folder, and only the edited file is kept."""

import asyncio
import shlex
import shutil
from collections.abc import Sequence
from dataclasses import asdict, dataclass, replace
from pathlib import Path
from typing import Any

from tempcons.base.runtime.events import WRITE_VIDEO
from tempcons.errors import TempconsError
from tempcons.studio.app.chosen_face import job_kind, part_arguments
from tempcons.studio.app.finished import Finished, Results, main_file
from tempcons.studio.app.handover import save_handover
from tempcons.studio.app.jobs import NICENESS, POLL_S, WorkerProcess
from tempcons.studio.app.own_styles import OwnStyle
from tempcons.studio.app.time_left import (
    PHASES,
    REPORTING,
    Estimate,
    Progress,
    Stage,
    equivalent_frames,
    load_durations,
    run_stages,
)
from tempcons.studio.app.workspace import Workspace
from tempcons.studio.filters.file import SUFFIX, save_filter
from tempcons.studio.filters.people import PersonFilter, with_place
from tempcons.video.clip_frames import Clip
from tempcons.video.span import Span

DRAFT_CODES = Stage("draft_codes", "Learning the face", 14, per_frame=False)
FILTERING = Stage(WRITE_VIDEO, "Writing the video", 4)


@dataclass(frozen=True)
class Plan:
    """What an export does."""

    part: range  # the ids of the frames to save
    run: list[str] | None  # the settings of the run that comes first, if there is one
    layers: list[int]  # the largest number of layers that the run makes for each person
    filters: list[PersonFilter]  # these are applied in one pass, after the run
    span: Span  # when the filters are visible
    labels: list[str]  # the labels of the edits, for the file's name
    styles: Sequence[OwnStyle] = ()  # the uploaded styles that the run uses
    is_compared: bool = False  # whether a comparison of the saved video with its source leads to the run's report


def span_arguments(span: Span, offset_s: float = 0.0) -> list[str]:
    """Return the settings for a span in a video that begins ``offset_s`` into the source; none for an endless one."""
    times = {"from": span.start_s, "to": span.end_s}
    times = {name: seconds - offset_s for name, seconds in times.items() if seconds is not None and seconds >= offset_s}
    times |= {"fade": span.fade_s} if times else {}
    # All digits are kept, because glasses appear exactly halfway through the fade, where a frame often lies.
    return [f"edit.{name}={seconds!r}s" for name, seconds in times.items()]


class Export:
    """Carries out a plan.

    Attributes:
        result: the saved file, once it is there. A run's report follows later.
        error: why it failed.
    """

    def __init__(self, plan: Plan, clip: Clip, workspace: Workspace, results: Results) -> None:
        self.plan = plan
        self._clip = clip
        self._workspace = workspace
        self._results = results
        self.result: Finished | None = None
        self.error: TempconsError | None = None
        self._is_stopped = False
        self._jobs = list[WorkerProcess]()
        self._frames = equivalent_frames(len(plan.part), clip.frames.size)
        filtering = FILTERING if len(plan.part) > 1 else replace(FILTERING, label="Saving the picture", per_frame=False)
        self._filter_stages = [filtering] if plan.filters else []

    @property
    def is_running(self) -> bool:
        """Whether the result is still to come."""
        return self.result is None and self.error is None and not self._is_stopped

    def stop(self) -> None:
        """Stop the workers. The same export, started again, resumes from the cache."""
        self._is_stopped = self.result is None
        for job in self._jobs:
            job.stop()

    async def run(self) -> None:
        """Make and save the result, or set :attr:`error`."""
        folder = self._workspace.new_folder("runs")
        stored = self._results.new_folder()
        try:
            file, commands = await self._make(folder, stored)
            if self._is_stopped:
                return
            name = f"{self._clip.source.stem} ({', '.join(dict.fromkeys(self.plan.labels))})"
            command = "\n".join(shlex.join(["tempcons", *arguments]) for arguments in commands)
            filters = list(folder.glob(f"filter_*{SUFFIX}"))
            notes = list(dict.fromkeys(note for job in self._jobs for note in job.notes))
            result = await asyncio.to_thread(self._results.add, stored, file, filters, name, command, notes)
            for style in self.plan.styles:  # the saved command needs these files after the temporary folder is gone
                await asyncio.to_thread(style.copy_to, stored)
            self.result = result
            await self._jobs[0].wait()  # a run writes its other files after the video
            await self._add_report(result, folder, file)
        except TempconsError as error:
            self.error = error
        except Exception:  # the page must not wait forever; the traceback goes to the terminal
            self.error = TempconsError("page", "Something went wrong", "see the program's terminal")
            raise
        if self.result is not None and stored.exists():  # the user may have deleted the result meanwhile
            # After several steps, the last one's layer and the run's filter hold only a part of the edit.
            whole_edit = [*file.parent.glob("layer.*"), *folder.glob(f"filter{SUFFIX}")] if len(commands) == 1 else []
            for path in (*folder.glob("manifest.json"), *whole_edit):
                await asyncio.to_thread(shutil.copyfile, path, stored / path.name)

    async def _make(self, folder: Path, stored: Path) -> tuple[Path, list[list[str]]]:
        """Do the run and apply the filters; return the final file, and the arguments of equivalent commands."""
        file = self._clip.source
        name = self._clip.source.name
        commands = list[list[str]]()
        if self.plan.run is not None:
            file = await self._run_pipeline(self.plan.run, folder)
            commands.append([f"clip.path={name}", *self._workspace.options.arguments, *self.plan.run])
            if self.plan.styles:
                commands[0] += [f"--config-dir={stored}"]
        if self.plan.filters and not self._is_stopped:
            filters = []
            for number, chosen in enumerate(self.plan.filters, 1):
                path = await asyncio.to_thread(save_filter, folder / f"filter_{number}{SUFFIX}", chosen.filter)
                filters.append(with_place(str(stored / path.name), chosen.place))
            settings = self._filter_settings()
            file = await self._apply(folder / "filtered", file, settings)
            commands.append(["apply", *filters, "PREVIOUS_RESULT" if commands else name, *settings])
        return file, commands

    async def _add_report(self, result: Finished, folder: Path, file: Path) -> None:
        """Give a result its report, if the run in a folder has written one; ``file`` is the saved video."""
        if not (report := folder / "report.html").exists():
            return
        if self.plan.is_compared:
            part = self.plan.part
            first_edited = part[int(self.plan.span.weights(self._clip.timestamps_s[part]).nonzero()[0][0])]
            report = folder / "comparison.html"
            task = ["compare", str(report), str(self._clip.source), str(file), str(part.start), str(first_edited)]
            job = self._start(task, "compare", [])
            await job.wait()
            if job.was_stopped:
                return
        self._results.add_report(result.id, report)

    def state(self) -> dict[str, Any]:
        """Return what the page shows of the export."""
        if self.result is not None:
            return {"result": asdict(self._results.refresh(self.result))}
        return {"progress": asdict(self._progress())} if self.is_running else {"stopped": self._is_stopped}

    def _progress(self) -> Progress:
        """Return the current worker's progress, with the time of the filters if they follow."""
        started = len(self._jobs) - (self.plan.run is not None)
        durations = load_durations(self._workspace.options.durations(job_kind(self.plan.part, "filter")))
        later_s = Estimate(self._filter_stages[max(started, 0) :], self._frames, durations).left_s
        if not self._jobs:
            return Progress("Starting", 0.0, later_s)
        *earlier, current = (job.progress() for job in self._jobs)
        later = dict.fromkeys([*current.later, *(stage.label for stage in self._filter_stages[started:])])
        passed_s = current.passed_s + sum(job.passed_s for job in earlier)
        return Progress(current.step, passed_s, current.left_s + later_s, tuple(later))

    async def _run_pipeline(self, settings: Sequence[str], folder: Path) -> Path:
        """Run the pipeline until its video is written, and return that."""
        is_draft = "draft=true" in settings
        stages = [stage for stage in run_stages(self.plan.layers, len(self.plan.part) == 1) if stage not in REPORTING]
        if is_draft:
            skipped = "codes", "invert", "reconstruction"
            kept = [stage for stage in stages if stage not in PHASES and stage.name not in skipped]
            stages = [DRAFT_CODES if stage.name == "rough_codes" else stage for stage in kept]
        task = ["run", str(folder), *self._workspace.options.run_arguments(self._clip.source), *settings]
        job = self._start(task, "draft" if is_draft else "run", stages)
        while job.is_running and not any(folder.glob("full.*")):
            await asyncio.sleep(POLL_S)
        if not any(folder.glob("full.*")):
            await self._wait(job)
        return main_file(folder)

    def _filter_settings(self) -> list[str]:
        """Return the settings of the filters. They read the source and have to trim it, unless a run comes first."""
        part = self.plan.part
        options = self._workspace.options
        reads_source = self.plan.run is None
        offset_s = 0.0 if reads_source or not part.start else float(self._clip.timestamps_s[part.start])
        face = [] if self.plan.filters[0].place else [f"align.face={options.only_face}"]
        trim = part_arguments(part) if reads_source and len(part) < len(self._clip.frames) else []
        encoding = [argument for argument in options.arguments if argument.startswith("render.")]
        return [*face, *trim, *span_arguments(self.plan.span, offset_s), *encoding]

    async def _apply(self, folder: Path, source: Path, settings: Sequence[str]) -> Path:
        await asyncio.to_thread(save_handover, folder, self.plan.filters)
        task = ["apply", str(folder), str(source), *settings]
        await self._wait(self._start(task, "filter", self._filter_stages))
        return next(folder.glob("full.*"), source)  # no file is written if the export was stopped

    def _start(self, task: Sequence[str], kind: str, stages: Sequence[Stage]) -> WorkerProcess:
        job = self._workspace.start_job(task, job_kind(self.plan.part, kind), stages, self._frames, NICENESS)
        self._jobs.append(job)
        if self._is_stopped:
            job.stop()
        return job

    async def _wait(self, job: WorkerProcess) -> None:
        await job.wait()
        self._is_stopped |= job.was_stopped
