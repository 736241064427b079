"""Reads what a run was from its folder: from its record, or for an earlier release from its saved command."""

import json
import os
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import lru_cache
from pathlib import Path
from typing import Any

from tempcons.base.runtime.run_files import RECORD
from tempcons.base.settings.nested import flattened, format_value
from tempcons.base.settings.origin import COMMAND_LINE
from tempcons.base.settings.quoting import CLIP, FILES
from tempcons.base.settings.saved_run import SavedRun, load_saved_run
from tempcons.errors import InputError, TempconsError
from tempcons.run.record import FORMAT, affects_result, damaged, read_json, used_settings
from tempcons.run.saved.earlier_releases import TARGETS
from tempcons.run.sweep.folders import is_job, run_status
from tempcons.run.sweep.history import Command, Row, read_launches, row_of, typed_values
from tempcons.run.sweep.job import METRICS
from tempcons.video.clip import DEMO

Texts = dict[str, str]
# What a run has computed with: the name of its column, and the setting in a record.
HARDWARE = {"device": "trainer.accelerator", "precision": "used.precision"}
ENTRIES = {"finished": str, "overrides": list, "settings": dict, "contents": dict, "code": dict, "sources": dict}


@dataclass(frozen=True, eq=False)
class Record:
    """A single run, or a job of a sweep. One that isn't finished has only the values that its command names."""

    folder: Path | None  # None for a job that was never started
    typed: Texts  # the overrides that last asked for it
    values: Texts  # by setting. Runs differ if these do, so a file has the digest of its content.
    state: str = "missing"
    error: str = ""
    is_job: bool = True
    time: str = ""  # when it was last asked for, or a single run finished; empty for an earlier release
    rows: tuple[Row, ...] = ()  # all ways in which it was asked for
    paths: Texts = field(default_factory=dict)  # the names of the files whose digests are among the values
    sources: dict[str, Texts] = field(default_factory=dict)  # the values that each file or the command line gave
    code: Texts = field(default_factory=dict)  # the digest of each part of the code; empty without a record
    settings: Mapping[str, Any] = field(default_factory=dict)  # those of its record, as numbers, lists and so on
    result: bytes = b""  # its metrics.json

    @classmethod
    def requested(cls, typed: Texts, **fields: Any) -> Record:
        """Describe a run of which only the overrides are known."""
        known: dict[str, Any] = {"folder": None, "typed": typed, "values": typed, "sources": {COMMAND_LINE: typed}}
        return cls(**known | fields)

    @property
    def clip(self) -> str | None:
        """The digest of the clip, or else its name; None if that isn't known."""
        return self.values.get(CLIP)

    def text(self, name: str) -> str | None:
        """Return a setting as it was typed, or else the path that it names; None if it has only a value."""
        is_spelt_out = name in self.typed and "${" not in self.typed[name]
        return self.typed[name] if is_spelt_out else self.paths.get(name)


def read_record(run: Path, start: Path | None = None) -> Record:
    """Read the folder of a run or a job.

    Args:
        start: for a single run of an earlier release, the folder that the paths of its files become relative to.

    Raises:
        InputError: one of its files is damaged, or comes from a later release.
    """
    status = run_status(run)
    launches = read_launches(run)
    stored = _read_stored(run / RECORD) if status["state"] == "done" else None
    if status["state"] == "done" and launches and not stored:  # the job has lost its record, and will run again
        status = {"state": "missing"}
    if launches:
        time, overrides = launches[-1]
    else:
        time = stored["finished"] if stored else ""
        overrides = stored["overrides"] if stored else load_if_saved(run).overrides
    rows = tuple(row_of(overrides) for _, overrides in launches)
    known = {"state": status["state"], "error": status.get("error", ""), "time": time, "rows": rows}
    record = Record.requested(typed_values(overrides), folder=run, is_job=is_job(run), **known)
    if stored:
        record = _with_record(record, stored)
    elif record.state == "done":
        record = _with_manifest(record, run, start)
    if record.state == "done":
        record = replace(record, result=(run / METRICS).read_bytes())
    if record.values.get("codes", "null") != "null":  # such a run ignores the options that Hydra has chosen for these
        return replace(record, values=record.values | dict.fromkeys(("edit", "inversion"), "null"))
    return record


def _read_stored(path: Path) -> dict[str, Any] | None:
    """Read a ``record.json``, if there is one; InputError if it is damaged, or comes from a later release."""
    if not (stored := read_json(path, None)):
        return None
    version = stored.get("format") if isinstance(stored, dict) else None
    if isinstance(version, int) and version > FORMAT:
        raise InputError("sweep", f"{path} has format {version}", "upgrade tempcons")
    if version != FORMAT or not all(isinstance(stored.get(name), kind) for name, kind in ENTRIES.items()):
        raise damaged(path)
    return stored


def _with_record(record: Record, stored: Mapping[str, Any]) -> Record:
    settings = _as_texts({name: TARGETS.get(str(value), value) for name, value in stored["settings"].items()})
    contents = stored["contents"]
    paths = {name: settings[name] for name in contents}
    values = settings | contents | {column: settings[name] for column, name in HARDWARE.items() if name in settings}
    # The clip and a file's content can change although no setting does.
    sources = {"machine": {CLIP: values[CLIP]} if CLIP in values else {}}
    sources |= record.sources
    sources |= {source: _as_texts(given) for source, given in stored["sources"].items()}
    sources |= {f"{name}={path}": {name: contents[name]} for name, path in paths.items()}
    return replace(
        record, values=values, paths=paths, sources=sources, code=stored["code"], settings=stored["settings"]
    )


def _with_manifest(record: Record, run: Path, start: Path | None) -> Record:
    """Describe a finished run without a record. A job of a sweep has the values that were typed."""
    saved = load_if_saved(run)
    used = _as_texts(flattened(used_settings(run)))
    # Without Hydra's record of the chosen options, the manifest still names those of most groups.
    values = {name.removesuffix(".name"): value for name, value in used.items() if re.fullmatch(r"\w+\.name", name)}
    if "used.inversion" in used:
        values["inversion"] = used["used.inversion"]
    values |= _as_texts(saved.runtime.get("choices", {}))
    if start is None:
        return replace(record, values=used | values | record.typed)
    values |= record.typed | used
    directory = Path(saved.runtime.get("cwd", start))
    for name in values.keys() & FILES:
        path = Path(os.path.abspath(directory / os.path.expanduser(values[name])))
        is_file = values[name] != DEMO if name == CLIP else os.path.exists(path)
        if is_file:
            values[name] = str(path.relative_to(start) if path.is_relative_to(start) else path)
    named = {name: values[name] for name in (CLIP, *record.typed, "edit", "inversion", "recipe") if name in values}
    return replace(record, typed={}, values=values, sources={COMMAND_LINE: named})


def with_known_values(records: Sequence[Record], commands: Iterable[Command] = ()) -> list[Record]:
    """Give the runs that have no record the values that their texts stand for in the others, such as a digest."""
    known: dict[tuple[str, str | None], str] = {}
    for record in sorted((record for record in records if record.code), key=lambda record: record.time):
        named = (name for name in (*record.typed, *record.paths) if name in record.values)
        known |= {(name, record.text(name)): record.values[name] for name in named}
    known |= {(CLIP, path): digest for command in commands for path, digest in command.clips.items() if digest}

    def completed(record: Record) -> Record:
        paths = {name: text for name, text in record.values.items() if known.get((name, text), text) != text}
        values = record.values | {name: known[name, text] for name, text in paths.items()}
        return replace(record, values=values, paths=record.paths | paths)

    return [record if record.code else completed(record) for record in records]


def load_if_saved(run: Path) -> SavedRun:
    """Read a run's saved command. A result that was saved from Python has none, and a killed run only a part."""
    try:
        return load_saved_run(run)
    except TempconsError:
        return SavedRun({}, [], {}, is_sweep=False)


def _as_texts(values: Mapping[str, Any]) -> Texts:
    return {name: format_value(value, _as_typed) for name, value in values.items() if affects_result(name)}


def _as_typed(value: Any) -> str:
    return value if isinstance(value, str) else _as_json(value)


@lru_cache(typed=True, maxsize=4096)  # the jobs of a sweep have most of their values in common
def _as_json(value: float | None) -> str:
    return json.dumps(value).removesuffix(".0")
