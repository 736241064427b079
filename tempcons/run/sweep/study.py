"""Which runs a table has, and in which settings they differ. Sweeps and single runs get that from their records."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

import pandas as pd

from tempcons.base.settings.argument import is_within
from tempcons.base.settings.hydra_internals import expand_jobs
from tempcons.base.settings.quoting import CLIP
from tempcons.base.settings.saved_run import SWEEP_FILE, load_saved_run
from tempcons.errors import InputError
from tempcons.run.sweep.folders import Folders, find_runs, root_of, sweeps_and_runs
from tempcons.run.sweep.history import Command, order_of_rows, read_commands, typed_values
from tempcons.run.sweep.job import METRICS
from tempcons.run.sweep.records import Record, load_if_saved, read_record

# These groups of a manifest repeat what other settings say.
DERIVED = ("used", "plan", "domain", "budget")
VERSION = "version"  # the column that tells runs apart whose code differs, or whose results do without a known reason
SHORT_DIGEST = 6  # the characters of a digest that tell two files of one name apart


@dataclass(frozen=True, eq=False)
class Study:
    """The jobs of a table."""

    root: Path  # the folder that their names are relative to
    jobs: pd.DataFrame  # see :func:`tempcons.read_jobs`
    clips: dict[str, str]  # the name of each job's clip, also if all have the same
    left_out: list[str]  # the clips that only earlier commands of a sweep have named


def read_study(folders: Folders, latest: bool = False, experiment: str | None = None, all_clips: bool = False) -> Study:
    """Read sweeps and single runs; see :func:`tempcons.read_jobs` for the arguments and the errors."""
    root = root_of(folders)
    parts = sweeps_and_runs(folders)
    single_runs = [part for part, is_sweep in parts.items() if not is_sweep]
    directories = (load_if_saved(run).runtime.get("cwd") for run in single_runs)
    start = Path(next(filter(None, directories), Path.cwd()))
    records: list[Record] = []
    others: list[Record] = []
    for part, is_sweep in parts.items():
        current, of_other_clips = _jobs_of(part, latest, experiment) if is_sweep else ([read_record(part, start)], [])
        records += current
        (records if all_clips else others).extend(of_other_clips)
    if not records:
        raise InputError("sweep", f"no jobs in {root}", "give the folder that a sweep printed at its start")

    records = _with_known_values(records)
    names = [record.folder.relative_to(root).as_posix() if record.folder else "" for record in records]
    jobs = pd.DataFrame([(record.state, record.error) for record in records], names, ["state", "error"])
    columns = _columns(records)
    for name in columns:
        jobs[name] = _labels(records, name)
    if len(set(filter(None, versions := _versions(records, columns)))) > 1:
        jobs[VERSION] = versions
    clips = _labels([*records, *others], CLIP)
    kept = clips[: len(records)]
    left_out = [clip for clip in dict.fromkeys(clips) if clip and clip not in kept]
    clips_of_jobs = {job: clip for job, clip in zip(names, kept, strict=True) if clip}
    return Study(root, jobs.rename_axis("job"), clips_of_jobs, left_out)


def _jobs_of(sweep: Path, latest: bool, experiment: str | None) -> tuple[list[Record], list[Record]]:
    """Return a sweep's jobs in the order of its table: those on the latest command's clips, and the others.

    A job is superseded by a later one that was asked for in the same way, as after a config file was edited.
    """
    history = read_commands(sweep)
    commands = [command for command in history if any(_is_of(experiment, typed_values(job)) for job in command.jobs)]
    commands = commands or history or [Command("", planned_jobs(sweep), {})]
    started = list(map(read_record, find_runs(sweep)))
    started.sort(key=lambda job: (job.time, 0 if job.time else _time_of_file(job)))
    planned = [Record.requested(typed_values(job), time=commands[-1].started) for job in commands[-1].jobs]
    jobs = _with_known_values([*started, *planned], history)
    jobs = [job for job in jobs if _is_of(experiment, job.typed)] or jobs
    started = [job for job in jobs if job.folder]
    current = [job for index, job in enumerate(started) if not _find(job, started[index + 1 :])]
    asked = list(dict.fromkeys(_find(job, current) or job for job in jobs if not job.folder))
    listed = asked if latest and asked else list(dict.fromkeys([*asked, *current]))
    if not history:
        return listed, []

    ranks = _ranks(jobs, commands)
    positions = {clip: index for index, clip in enumerate(dict.fromkeys(job.values.get(CLIP) for job in listed))}
    listed.sort(key=lambda job: (positions[job.values.get(CLIP)], ranks[job]))
    newest = asked or [job for job in current if job.time >= commands[-1].started]
    clips = {job.values.get(CLIP) for job in newest} - {None}
    others = [job for job in listed if clips and job.values.get(CLIP) not in (*clips, None)]
    return [job for job in listed if job not in others], others


def planned_jobs(folder: Path) -> list[list[str]]:
    """Return the jobs of the command in a sweep's ``multirun.yaml``; empty if its sweeper chooses them adaptively."""
    saved = load_saved_run(folder) if (folder / SWEEP_FILE).exists() else None
    if saved is None or not saved.hydra["sweeper"]["_target_"].endswith(".BasicSweeper"):
        return []
    return list(map(list, expand_jobs(saved.overrides, saved.search_path)))


def _time_of_file(job: Record) -> float:
    """Return when a job of an earlier release was last started. Only the time of Hydra's file tells that."""
    return max((path.stat().st_mtime for path in Path(job.folder or "").glob("config/overrides.yaml")), default=0)


def _is_of(experiment: str | None, typed: dict[str, str]) -> bool:
    return experiment in typed.get("experiment", "").strip("[]").split(",")


def _with_known_values(records: Sequence[Record], commands: Iterable[Command] = ()) -> list[Record]:
    """Give the runs that have no record the values that their texts stand for in the others, such as a digest."""
    known: dict[tuple[str, str | None], str] = {}
    for record in sorted(filter(lambda record: record.code, records), key=lambda record: record.time):
        named = (name for name in (*record.typed, *record.paths) if name in record.values)
        known |= {(name, record.text(name)): record.values[name] for name in named}
    known |= {(CLIP, path): digest for command in commands for path, digest in command.clips.items() if digest}

    def completed(record: Record) -> Record:
        paths = {name: text for name, text in record.values.items() if known.get((name, text), text) != text}
        values = record.values | {name: known[name, text] for name, text in paths.items()}
        return replace(record, values=values, paths=record.paths | paths)

    return [record if record.code else completed(record) for record in records]


def _find(wanted: Record, records: Sequence[Record]) -> Record | None:
    """Return the last record of the same clip that agrees in all settings that the command of either one names."""

    def agrees(record: Record, name: str) -> bool:
        is_same_value = record.values.get(name) == wanted.values.get(name)
        if name == CLIP and name in record.paths and name in wanted.paths:
            return is_same_value
        return record.typed.get(name) == wanted.typed.get(name) or (is_same_value and record.state == "done")

    for record in reversed(records):
        if all(agrees(record, name) for name in (CLIP, *wanted.typed, *record.typed)):
            return record
    return None


def _ranks(jobs: Sequence[Record], commands: Sequence[Command]) -> dict[Record, int]:
    """Return the position of each job's row. Superseded jobs count too, and rows of earlier releases come first."""
    order = {row: index for index, row in enumerate(order_of_rows(commands))}
    names = {name for job in jobs for name in job.typed} - {CLIP, "seed"}
    rows = {job: tuple(map(job.values.get, names)) for job in jobs}
    ranks = dict.fromkeys(rows.values(), len(order))
    for job, row in rows.items():
        ranks[row] = min([ranks[row], *(order[asked] for asked in job.rows if asked in order)]) if job.time else -1
    return {job: ranks[row] for job, row in rows.items()}


def _columns(records: Sequence[Record]) -> list[str]:
    """Return the settings in which the runs differ, without those that follow from another column.

    A setting follows from a group if each option's file gave it the same value in all runs. So the candidates are the
    settings to which the command line or one file gave several values. If runs agree in all of these, their other
    settings tell them apart.
    """
    done = [record for record in records if record.state == "done"]
    counted = [record for record in records if record.state == "done" or record.is_job]
    candidates: list[str] = []
    for source in dict.fromkeys(source for record in [*done, *counted] for source in record.sources):
        candidates += _differing([record.sources[source] for record in counted if source in record.sources])

    def differs(name: str) -> bool:
        values = {record.values.get(name) for record in counted if record.state == "done" or name in record.values}
        return len(values) > 1

    columns = list(filter(differs, dict.fromkeys(candidates)))
    for equals in _groups(done, columns):
        for name in _differing([record.values for record in equals]):
            recorded = {record.values[name] for record in equals if name in record.values}  # a release may lack it
            columns += [name] if len(recorded) > 1 and not is_within(name, *DERIVED) else []
    return list(dict.fromkeys(columns))


def _differing(mappings: Sequence[dict[str, str]]) -> list[str]:
    """Return the keys that don't have the same value in all mappings."""
    names = dict.fromkeys(name for mapping in mappings for name in mapping)
    return [name for name in names if len({mapping.get(name) for mapping in mappings}) > 1]


def _groups(records: Iterable[Record], names: Sequence[str]) -> list[list[Record]]:
    """Group the records that agree in these settings."""
    groups: dict[tuple[str | None, ...], list[Record]] = {}
    for record in records:
        groups.setdefault(tuple(map(record.values.get, names)), []).append(record)
    return list(groups.values())


def _versions(records: Sequence[Record], columns: Sequence[str]) -> list[str | None]:
    """Number the states of the code, and the different results of equal runs. An unfinished run has no number."""
    done = sorted((record for record in records if record.state == "done"), key=lambda record: record.time)
    codes = {record: record.code or {"tempcons": "an earlier release"} for record in done}
    first = {part: digest for code in reversed(codes.values()) for part, digest in code.items()}
    # A class that only some runs use is no change of the code.
    changes = {record: frozenset(code.items() - first.items()) for record, code in codes.items()}
    results: dict[tuple[object, ...], list[bytes]] = {}
    versions = {}
    for record in done:
        seen = results.setdefault((changes[record], *map(record.values.get, columns)), [])
        result = Path(record.folder or "", METRICS).read_bytes()
        seen.append(result)
        versions[record] = changes[record], list(dict.fromkeys(seen)).index(result)
    numbers = {version: str(number) for number, version in enumerate(dict.fromkeys(versions.values()), 1)}
    return [numbers[versions[record]] if record in versions else None for record in records]


def _labels(records: Sequence[Record], name: str) -> list[str | None]:
    """Return each run's value of a setting as it was last written. Different values never get the same text."""
    texts: dict[str | None, str] = {}
    for record in sorted(records, key=lambda record: record.time, reverse=True):
        if (text := record.text(name)) is not None and (value := record.values.get(name)) is not None:
            texts.setdefault(value, f"{text} ({value[:SHORT_DIGEST]})" if text in texts.values() else text)
    return [texts.get(value, value) for value in (record.values.get(name) for record in records)]
