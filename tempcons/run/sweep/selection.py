"""Which of the jobs in a sweep's folder belong to its table, and in which order."""

from collections import Counter
from collections.abc import Sequence
from pathlib import Path

from tempcons.base.settings.hydra_internals import expand_jobs
from tempcons.base.settings.quoting import CLIP
from tempcons.base.settings.saved_run import SWEEP_FILE, load_saved_run
from tempcons.run.sweep.folders import find_runs
from tempcons.run.sweep.history import Command, order_of_rows, read_commands, typed_values
from tempcons.run.sweep.records import Record, read_record, with_known_values


def select_jobs(sweep: Path, latest: bool, experiment: str | None) -> tuple[list[Record], list[Record]]:
    """Return a sweep's jobs on the latest command's clips, and those on other clips; see :func:`tempcons.read_jobs`.

    A job is superseded by a later one that was asked for in the same way, as after a config file was edited.
    """
    history = read_commands(sweep)
    commands = [command for command in history if any(_is_of(experiment, typed_values(job)) for job in command.jobs)]
    commands = commands or history or [Command("", planned_jobs(sweep), {})]
    last = commands[-1]
    planned = [Record.requested(typed_values(job), time=last.started) for job in last.jobs]
    jobs = with_known_values([*_started_jobs(sweep), *planned], history)
    jobs = [job for job in jobs if _is_of(experiment, job.typed)] or jobs

    started = [job for job in jobs if job.folder]
    index = _Index(started)
    current = [job for job in started if index.find(job) is job]
    index = _Index(current)
    of_last = list(dict.fromkeys(index.find(job) or job for job in jobs if not job.folder))
    listed = of_last if latest and of_last else list(dict.fromkeys([*of_last, *current]))
    if not history:
        return listed, []

    ranks = _ranks(jobs, commands)
    clips = {clip: number for number, clip in enumerate(dict.fromkeys(job.clip for job in listed))}
    listed.sort(key=lambda job: (clips[job.clip], ranks[job]))
    of_last = of_last or [job for job in current if job.time >= last.started]  # a search plans no jobs
    last_clips = {job.clip for job in of_last if job.clip}
    others = [job for job in listed if last_clips and job.clip and job.clip not in last_clips]
    left_out = set(others)
    return [job for job in listed if job not in left_out], others


def planned_jobs(folder: Path) -> list[list[str]]:
    """Return the jobs of the command in a sweep's ``multirun.yaml``; empty if its sweeper chooses them adaptively."""
    saved = load_saved_run(folder) if (folder / SWEEP_FILE).exists() else None
    if saved is None or not saved.hydra["sweeper"]["_target_"].endswith(".BasicSweeper"):
        return []
    return list(map(list, expand_jobs(saved.overrides, saved.search_path)))


def _started_jobs(sweep: Path) -> list[Record]:
    """Return the jobs that have a folder, in the order in which they were last asked for."""
    runs = find_runs(sweep)
    runs.sort(key=_time_of_settings)  # this orders only the jobs of an earlier release, which have no other time
    return sorted(map(read_record, runs), key=lambda job: job.time)


def _time_of_settings(run: Path) -> float:
    path = run / "config" / "overrides.yaml"
    return path.stat().st_mtime if path.exists() else 0.0


def _is_of(experiment: str | None, typed: dict[str, str]) -> bool:
    return experiment in typed.get("experiment", "").strip("[]").split(",")


class _Index:
    """Finds the job that was asked for in the same way as another, without comparing that one with all."""

    def __init__(self, records: Sequence[Record]) -> None:
        self.records = records
        # For a setting's name and its text or value, the records that have it, as one bit for each.
        self.by_text: Counter[tuple[str, str | None]] = Counter()
        self.by_value: Counter[tuple[str, str | None]] = Counter()
        self.names = {CLIP, *(name for record in records for name in record.typed)}
        for number, record in enumerate(records):
            for name in self.names:
                self.by_text[name, record.typed.get(name)] |= 1 << number
                self.by_value[name, record.values.get(name)] |= 1 << number

    def find(self, wanted: Record) -> Record | None:
        """Return the last record of the same clip that agrees in all settings that the command of either one names."""
        candidates = (1 << len(self.records)) - 1
        for name in self.names & {CLIP, *wanted.typed}:
            candidates &= self.by_text[name, wanted.typed.get(name)] | self.by_value[name, wanted.values.get(name)]
        while candidates:
            number = candidates.bit_length() - 1
            record = self.records[number]
            if all(_agree(record, wanted, name) for name in (CLIP, *wanted.typed, *record.typed)):
                return record
            candidates ^= 1 << number
        return None


def _agree(record: Record, wanted: Record, name: str) -> bool:
    is_same_value = record.values.get(name) == wanted.values.get(name)
    if name == CLIP and name in record.paths and name in wanted.paths:
        return is_same_value
    return record.typed.get(name) == wanted.typed.get(name) or (is_same_value and record.state == "done")


def _ranks(jobs: Sequence[Record], commands: Sequence[Command]) -> dict[Record, int]:
    """Return the position of each job's row. Superseded jobs count too, and rows of earlier releases come first."""
    order = {row: index for index, row in enumerate(order_of_rows(commands))}
    names = {name for job in jobs for name in job.typed} - {CLIP, "seed"}
    rows = {job: tuple(map(job.values.get, names)) for job in jobs}
    ranks = dict.fromkeys(rows.values(), len(order))
    for job, row in rows.items():
        positions = [order[asked] for asked in job.rows if asked in order] if job.time else [-1]
        ranks[row] = min([ranks[row], *positions])
    return {job: ranks[row] for job, row in rows.items()}
