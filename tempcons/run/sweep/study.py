"""The jobs of a table, with the settings in which they differ. Sweeps and single runs get both from their records."""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import groupby
from operator import attrgetter
from pathlib import Path
from typing import Any

import pandas as pd

from tempcons.base.settings.argument import is_within
from tempcons.base.settings.quoting import CLIP
from tempcons.errors import InputError
from tempcons.run.sweep.folders import Folders, root_of, sweeps_and_runs
from tempcons.run.sweep.pairs import Document, read_documents
from tempcons.run.sweep.records import Record, load_if_saved, read_record, with_known_values
from tempcons.run.sweep.selection import select_jobs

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
    records: dict[str, Record]  # those of the finished jobs, by their names
    documents: dict[str, Document]  # their metrics, on the pairs that all jobs of a clip have
    warnings_on_pairs: list[str]


def read_study(folders: Folders, latest: bool = False, experiment: str | None = None, all_clips: bool = False) -> Study:
    """Read sweeps and single runs; see :func:`tempcons.read_jobs` for the arguments and the errors."""
    root = root_of(folders)
    records, others = _read_records(folders, latest, experiment)
    if all_clips:
        records += others
    if not records:
        raise InputError("sweep", f"no jobs in {root}", "give the folder that a sweep printed at its start")
    records = with_known_values(records)

    names = [record.folder.relative_to(root).as_posix() if record.folder else "" for record in records]
    jobs = pd.DataFrame([(record.state, record.error) for record in records], names, ["state", "error"])
    columns = _columns(records)
    for name in columns:
        jobs[name] = _labels(records, name)
    versions = _versions(records, columns)
    if "2" in versions:
        jobs[VERSION] = versions

    clips = _labels([*records, *others], CLIP)
    kept = clips[: len(records)]
    covered = set(kept)
    left_out = [clip for clip in dict.fromkeys(clips) if clip and clip not in covered]
    clips_of_jobs = {job: clip for job, clip in zip(names, kept, strict=True) if clip}
    done = {name: record for name, record in zip(names, records, strict=True) if record.state == "done"}
    documents, warnings = read_documents(root, done, clips_of_jobs)
    return Study(root, jobs.rename_axis("job"), clips_of_jobs, left_out, done, documents, warnings)


def _read_records(folders: Folders, latest: bool, experiment: str | None) -> tuple[list[Record], list[Record]]:
    """Return the runs of a table, and the jobs on clips that the latest command of their sweep doesn't have."""
    parts = sweeps_and_runs(folders)
    directories = (load_if_saved(part).runtime.get("cwd") for part, is_sweep in parts.items() if not is_sweep)
    start = Path(next(filter(None, directories), Path.cwd()))
    records = []
    others = []
    for part, is_sweep in parts.items():
        if is_sweep:
            selected, on_other_clips = select_jobs(part, latest, experiment)
            records += selected
            others += on_other_clips
        else:
            records.append(read_record(part, start))
    return records, others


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

    columns = [*filter(differs, dict.fromkeys(candidates)), *_differing_hardware(done)]
    for equals in grouped(done, columns, lambda record: record.values):
        for name in _differing([record.values for record in equals]):
            recorded = {record.values[name] for record in equals if name in record.values}  # a release may lack it
            if len(recorded) > 1 and not is_within(name, *DERIVED):
                columns.append(name)
    return list(dict.fromkeys(columns))


def _differing_hardware(done: Sequence[Record]) -> Iterator[str]:
    """Yield "device" if the runs' devices differ, and "precision" if one setting of it has meant different ones."""

    def differs(name: str, records: Sequence[Record]) -> bool:
        return len({record.values[name] for record in records if name in record.values}) > 1

    if differs("device", done):
        yield "device"
    if any(differs("precision", runs) for runs in grouped(done, ["device", "trainer.precision"], attrgetter("values"))):
        yield "precision"


def _differing(mappings: Sequence[dict[str, str]]) -> list[str]:
    """Return the keys that don't have the same value in all mappings."""
    mappings = [mapping for mapping, _ in groupby(mappings)]  # most are equal, which is quicker to see as a whole
    names = dict.fromkeys(name for mapping in mappings for name in mapping)
    return [name for name in names if len({mapping.get(name) for mapping in mappings}) > 1]


def grouped(items: Iterable[Any], names: Sequence[str], settings: Callable[[Any], Mapping]) -> list[list[Any]]:
    """Group the items whose ``settings`` agree in the values of these names."""
    groups: dict[tuple, list[Any]] = {}
    for item in items:
        groups.setdefault(tuple(map(settings(item).get, names)), []).append(item)
    return list(groups.values())


def _versions(records: Sequence[Record], columns: Sequence[str]) -> list[str | None]:
    """Number the states of the code, and the different results of equal runs. An unfinished run has no number."""
    done = sorted((record for record in records if record.state == "done"), key=lambda record: record.time)
    codes = {record: record.code or {"tempcons": "an earlier release"} for record in done}
    first = {part: digest for code in reversed(codes.values()) for part, digest in code.items()}
    # A class that only some runs use is no change of the code.
    changes = {record: frozenset(code.items() - first.items()) for record, code in codes.items()}
    results: dict[tuple[object, ...], dict[bytes, int]] = {}
    versions = {}
    for record in done:
        of_equals = results.setdefault((changes[record], *map(record.values.get, columns)), {})
        versions[record] = changes[record], of_equals.setdefault(record.result, len(of_equals))
    numbers = {version: str(number) for number, version in enumerate(dict.fromkeys(versions.values()), 1)}
    return [numbers[versions[record]] if record in versions else None for record in records]


def _labels(records: Sequence[Record], name: str) -> list[str | None]:
    """Return each run's value of a setting as it was last written. Different values never get the same text."""
    texts: dict[str | None, str] = {}
    taken = set()
    for record in sorted(records, key=lambda record: record.time, reverse=True):
        text = record.text(name)
        value = record.values.get(name)
        if text is not None and value is not None and value not in texts:
            texts[value] = f"{text} ({value[:SHORT_DIGEST]})" if text in taken else text
            taken.add(text)
    return [texts.get(value, value) for value in (record.values.get(name) for record in records)]
