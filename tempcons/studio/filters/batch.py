"""Apply a filter to many files. A file that fails doesn't stop the others, and finished results are skipped."""

import hashlib
import json
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from filelock import FileLock

from tempcons.base.cache import write_json
from tempcons.errors import InputError, TempconsError, WeightsError
from tempcons.studio.filters.apply import apply_filters
from tempcons.studio.filters.folders import list_sources, numbered_names, source_stem, truncate_name
from tempcons.studio.filters.people import PersonFilter, name_of
from tempcons.studio.filters.settings import ApplySettings
from tempcons.studio.filters.stored_layers import encode_layer
from tempcons.video.images import image_paths
from tempcons.video.output import Targets
from tempcons.video.read import check_source

FOLDER = "applied"  # the subfolder of ``output.root`` that gets the results
RECORDS = ".records"  # a folder next to the results, which records the source and settings of each
REVISION = 3  # rises when earlier results must no longer count as finished, such as those that leak a position
FILTER_BYTES = 40  # a result's name keeps this much of the filter's name


@dataclass(frozen=True)
class Applied:
    """The outcome for one video or photo."""

    source: Path
    result: Path | None = None  # None if it failed
    layer: Path | None = None  # the edit as a separate layer, with ``render.layer``
    was_finished: bool = False  # the result of an earlier run was reused
    error: TempconsError | None = None


def apply_to_all(
    filters: Sequence[PersonFilter], sources: Iterable[Path], settings: ApplySettings
) -> Iterator[Applied]:
    """Apply filters to each video and photo, including those in folders, and yield each outcome when it is ready.

    Raises:
        WeightsError: a network is missing, so that no file can be edited.
    """
    digest = _hash_settings(filters, settings)
    folder = settings.root / FOLDER
    for argument in dict.fromkeys(sources):
        try:
            clips = _list_clips(argument, folder, settings)
        except InputError as error:
            yield Applied(argument, error=error)
            continue
        for source, result_folder in clips:
            try:
                yield _apply_once(filters, source, result_folder, settings, digest)
            except WeightsError:
                raise
            except TempconsError as error:
                yield Applied(source, error=error)


def _list_clips(argument: Path, folder: Path, settings: ApplySettings) -> list[tuple[Path, Path]]:
    """Expand a file or folder argument to its clips, each with the folder for its result."""
    check_source(argument)
    if not argument.is_dir() or settings.clip.fps is not None:
        return [(argument, folder)]
    files = list_sources(argument, folder)
    return [(path, folder / argument.resolve().name / path.parent.relative_to(argument)) for path in files]


def _apply_once(
    filters: Sequence[PersonFilter], source: Path, folder: Path, settings: ApplySettings, digest: str
) -> Applied:
    """Reuse the finished result for this source and digest, or write a new one. No other result is overwritten."""
    check_source(source)
    paths = image_paths(source) if source.is_dir() else [source]
    versions = [(path.stat().st_size, path.stat().st_mtime_ns) for path in paths]
    key = hashlib.sha256(repr((str(source.resolve()), versions, digest)).encode(errors="replace")).hexdigest()
    label = re.sub(r"[^\w+-]+", "_", name_of(filters))
    name = f"{source_stem(source)}_{truncate_name(label, FILTER_BYTES)}"
    (folder / RECORDS).mkdir(parents=True, exist_ok=True)
    with FileLock(folder / RECORDS / f"{name}.lock"):  # concurrent runs may share a folder
        for stem in numbered_names(name):
            record = folder / RECORDS / f"{stem}.json"
            if (files := _read_record(record, key)) and all((folder / file).is_file() for file in files.values()):
                finished = {kind: folder / file for kind, file in files.items()}
                return Applied(source, finished["full"], finished.get("layer"), was_finished=True)
            if not any(path.stem in (stem, f"{stem}_layer") for path in folder.iterdir()):
                break
        written = apply_filters(filters, source, Targets(folder, stem, f"{stem}_layer", source.name), settings)
        write_json(record, {"key": key, "files": {kind: path.name for kind, path in written.items()}})
    return Applied(source, written["full"], written.get("layer"))


def _read_record(record: Path, key: str) -> dict[str, str]:
    """Return the file names recorded under a key; empty if the record has another key, or is missing or damaged."""
    try:
        values = json.loads(record.read_text(encoding="utf-8"))
        return dict(values["files"]) if values["key"] == key else {}
    except OSError, ValueError, KeyError, TypeError:
        return {}


def _hash_settings(filters: Sequence[PersonFilter], settings: ApplySettings) -> str:
    """Return the SHA-256 of everything that a result depends on, except its source."""
    digest = hashlib.sha256(repr((REVISION, replace(settings, root=Path()))).encode())
    for chosen in filters:
        digest.update(repr((chosen.place, chosen.filter.commercial_use)).encode())
        for kind, arrays in map(encode_layer, chosen.filter.layers):
            digest.update(b"".join([kind.encode(), *(array.tobytes() for array in arrays.values())]))
    return digest.hexdigest()
