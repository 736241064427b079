"""Apply a filter to many files: each has its own result, a bad one stops no other, and finished ones are skipped."""

import hashlib
import json
import logging
import os
import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from itertools import count
from pathlib import Path

from filelock import FileLock

from tempcons.cache import write_json
from tempcons.errors import InputError, TempconsError, WeightsError
from tempcons.filters.apply import apply_filter
from tempcons.filters.filter import Filter
from tempcons.filters.settings import ApplySettings
from tempcons.filters.stored_layers import encode_layer
from tempcons.video.images import IMAGE_SUFFIXES, VIDEO_SUFFIXES, image_paths, natural_key
from tempcons.video.output import Targets
from tempcons.video.read import check_source

log = logging.getLogger(__name__)

FOLDER, RECORDS = "applied", ".records"  # in ``output.root``; next to results, what each was made from
STEM_BYTES, FILTER_BYTES = 150, 40  # of a result's name; file systems take 255


@dataclass(frozen=True)
class Applied:
    """What became of one video or photo."""

    source: Path
    result: Path | None = None  # None if it failed
    layer: Path | None = None  # the change alone, with ``render.layer``
    was_finished: bool = False  # an earlier start made it
    error: TempconsError | None = None


def apply_to_all(filter_: Filter, sources: Iterable[Path], settings: ApplySettings) -> Iterator[Applied]:
    """The outcome for each video and photo, also of those in folders, as soon as it is there.

    Raises:
        WeightsError: a network is missing, so that no file can be edited.
    """
    recipe, folder = _digest(filter_, settings), settings.root / FOLDER
    for given in dict.fromkeys(sources):
        try:
            clips = _clips_of(given, folder, settings)
        except InputError as error:
            yield Applied(given, error=error)
            continue
        for source, place in clips:
            try:
                yield _apply_once(filter_, source, place, settings, recipe)
            except WeightsError:
                raise
            except TempconsError as error:
                yield Applied(source, error=error)


def _clips_of(given: Path, folder: Path, settings: ApplySettings) -> list[tuple[Path, Path]]:
    """Each clip that an argument means, with the folder for its result."""
    check_source(given)
    if not given.is_dir() or settings.clip.fps is not None:
        return [(given, folder)]
    files, results = [], folder.resolve()
    for parent, children, names in os.walk(given):
        children[:] = [name for name in children if name[0] != "." and Path(parent, name).resolve() != results]
        files += [Path(parent, name) for name in names if name[0] != "."]
    files = [path for path in files if path.suffix.lower() in IMAGE_SUFFIXES | VIDEO_SUFFIXES]
    if not files:
        raise InputError("apply", f"no videos or photos in {given}", "check the folder")
    files.sort(key=lambda path: natural_key(str(path)))
    return [(path, folder / given.resolve().name / path.parent.relative_to(given)) for path in files]


def _apply_once(filter_: Filter, source: Path, folder: Path, settings: ApplySettings, recipe: str) -> Applied:
    """The finished result of this source and recipe, or a new one; the result of another is never overwritten."""
    check_source(source)
    versions = [(path.stat().st_size, path.stat().st_mtime_ns) for path in _files_of(source)]
    key = hashlib.sha256(repr((str(source.resolve()), versions, recipe)).encode(errors="replace")).hexdigest()
    label = re.sub(r"[^\w+-]+", "_", filter_.name)
    name = f"{truncate_name(source.resolve().name if source.is_dir() else source.stem, STEM_BYTES)}"
    name += f"_{truncate_name(label, FILTER_BYTES)}"
    (folder / RECORDS).mkdir(parents=True, exist_ok=True)
    with FileLock(folder / RECORDS / f"{name}.lock"):  # two starts may share a folder
        for number in count(1):
            stem = name if number == 1 else f"{name}_{number}"
            record = folder / RECORDS / f"{stem}.json"
            if (files := _recorded(record, key)) and all((folder / file).is_file() for file in files.values()):
                return _applied(source, {kind: folder / file for kind, file in files.items()}, was_finished=True)
            if files or not any(path.stem in (stem, f"{stem}_layer") for path in folder.iterdir()):
                break
        written = apply_filter(filter_, source, Targets(folder, stem, f"{stem}_layer", source.name), settings)
        write_json(record, {"key": key, "files": {kind: path.name for kind, path in written.items()}})
    return _applied(source, written)


def _applied(source: Path, files: dict[str, Path], was_finished: bool = False) -> Applied:
    return Applied(source, files["full"], files.get("layer"), was_finished)


def _files_of(source: Path) -> list[Path]:
    return image_paths(source) if source.is_dir() else [source]


def _recorded(record: Path, key: str) -> dict[str, str]:
    """The names of the files that were made under a key; none if the record is another's, missing or damaged."""
    try:
        values = json.loads(record.read_text(encoding="utf-8"))
        return dict(values["files"]) if values["key"] == key else {}
    except (OSError, ValueError, KeyError, TypeError):
        return {}


def truncate_name(text: str, length: int) -> str:
    """At most ``length`` bytes of a file's name."""
    return os.fsencode(text)[:length].decode(errors="ignore")


def _digest(filter_: Filter, settings: ApplySettings) -> str:
    """SHA-256 of all that a result depends on, but its source."""
    digest = hashlib.sha256(repr((replace(settings, root=Path()), filter_.commercial_use)).encode())
    for kind, arrays in map(encode_layer, filter_.layers):
        digest.update(b"".join([kind.encode(), *(array.tobytes() for array in arrays.values())]))
    return digest.hexdigest()
