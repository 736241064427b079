"""The registry of published weights: their descriptions, download addresses and local paths."""

import hashlib
import json
import os
import re
import shlex
import zipfile
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path

import yaml

from tempcons.base.cache import hash_file, write_json
from tempcons.errors import MissingWeightsError, WeightsError, near_names

CACHE_VARIABLE = "TEMPCONS_CACHE"
MANIFEST = Path(__file__).with_name("manifest.yaml")
CHECKED = "checked.json"


@dataclass(frozen=True)
class Entry:
    """A published file."""

    name: str
    what: str  # one-line description
    file: str  # path in the weights folder
    licence: str
    page: str  # the publisher's web page
    kind: str | None = None  # the network, one of the kinds in layouts.py; None if the file has no tensors
    resolution: int | None = None  # image size in px of the generator that it contains or belongs to
    sha256: str | None = None  # published hash, or its first digits
    # addresses, tried in order: "https://...", "drive:ID" (Google Drive) and "pip:NAME==VERSION" (a package's archive);
    # "#PATH" at their end takes one file out of an archive
    sources: Sequence[str] = ()
    first_bytes: int | None = None  # only this many leading bytes are needed; None for the whole file
    skip_bytes: int = 0  # this many leading bytes are left out; ``sha256`` is that of the rest
    when_needed: bool = False  # whether a run that needs the file downloads it automatically
    first_bytes_sha256: str | None = None  # the hash of the leading bytes as published, before any conversion
    in_torch_cache: bool = False  # its own package keeps it in PyTorch's cache, from where it is copied
    other_kind: str | None = None  # a file of this kind may replace the published one, whatever its hash

    @property
    def path(self) -> Path:
        """The local path of the file, whether or not it exists."""
        return weights_folder() / self.file

    @property
    def local_source(self) -> Path | None:
        """A copy on this machine that saves the download, if there is one."""
        home = os.environ.get("TORCH_HOME") or Path(os.environ.get("XDG_CACHE_HOME") or "~/.cache", "torch")
        copy = Path(os.path.expanduser(home), "checkpoints", self.file).absolute()
        return copy if self.in_torch_cache and copy.is_file() else None

    @property
    def is_on_machine(self) -> bool:
        """Whether the file can be used without a download."""
        return self.path.is_file() or self.local_source is not None


def weights_folder() -> Path:
    """``$TEMPCONS_CACHE/weights``, or ``~/.cache/tempcons/weights``."""
    return Path(os.environ.get(CACHE_VARIABLE) or "~/.cache/tempcons").expanduser() / "weights"


@cache
def entries() -> dict[str, Entry]:
    """Return all entries of the manifest by name."""
    listed = yaml.load(MANIFEST.read_bytes(), getattr(yaml, "CSafeLoader", yaml.SafeLoader))  # ten times as fast
    return {name: Entry(name, **values) for name, values in listed.items() if not name.startswith(".")}


def entry(name: str) -> Entry:
    """Return one entry of the manifest.

    Raises:
        WeightsError: the name is unknown.
    """
    if name not in entries():
        raise WeightsError("weights", f"no weights called {name!r}", near_names(name, entries()))
    return entries()[name]


def require(names: Iterable[str]) -> dict[str, Path]:
    """Return the paths of the named weights, after checking that all of them exist.

    Raises:
        MissingWeightsError: some are missing; the error lists them and the command that fetches them.
    """
    paths = {name: entry(name).path for name in names}
    missing = [name for name, path in paths.items() if not path.is_file()]
    if missing:
        settings = run_settings()
        command = fetch_command("--for", *settings) if settings else fetch_command(*missing)
        error = MissingWeightsError("weights", f"missing: {', '.join(missing)}", command)
        error.names = missing
        raise error
    return paths


def why_unavailable(name: str) -> str | None:
    """Say that weights are neither on this machine nor published, and how to add them; None if they can be had."""
    if (item := entry(name)).sources or item.is_on_machine:
        return None
    return f"{name} has no public weights ({item.what}); to use your own, run: {fetch_command(f'{name}=FILE')}"


def require_file(name: str) -> Path:
    """Return the path of one file; see :func:`require`."""
    return require([name])[name]


def is_path(weights: str) -> bool:
    """Whether a setting gives the path of a file. The names of weights have no suffix and no folder."""
    return any(character in weights for character in ("/", os.sep, "."))


def find_file(weights: str) -> Path:
    """Return the file that a setting gives by its path, or by the name of published weights.

    Raises:
        WeightsError: there is no such file or name, or the weights haven't been downloaded.
    """
    if not is_path(weights):
        return require_file(weights)
    path = Path(os.path.expanduser(weights))
    if not path.is_file():
        raise WeightsError("weights", f"no file {weights}", "give a file's path, or a name from: tempcons weights list")
    return path


def find_record(weights: str, kind: str) -> dict[str, str]:
    """Return the manifest record of :func:`find_file`'s file; ``kind`` describes a user's own."""
    path = find_file(weights)
    return own_record(path, kind) if is_path(weights) else record(weights)


def verified_file(name: str) -> Path:
    """Return the path of one file. Raise WeightsError if it is missing, or differs from the published one."""
    path = require_file(name)
    verify(entry(name), path)
    return path


def run_settings() -> list[str]:
    """Return the command-line overrides that decide which weights a run needs; [] outside a Hydra run."""
    from hydra.core.hydra_config import HydraConfig

    overrides = HydraConfig.get().overrides.task if HydraConfig.initialized() else []
    return [
        setting
        for setting in overrides
        if re.match(r"\+{0,2}(experiment|family|edit|domain|inversion|baselines)\b", setting)
    ]


def fetch_command(*arguments: str) -> str:
    """Format a ``fetch`` command line for error messages."""
    return shlex.join(["python", "-m", "tempcons", "weights", "fetch", *arguments])


def record(name: str) -> dict[str, str]:
    """Verify a file, and return its name, kind, sha256, licence and page for a run's manifest.

    Raises:
        WeightsError: the file differs from the published one.
    """
    item = entry(name)
    fields = {"name": name, "kind": item.kind or "file", "sha256": verify(item, item.path)}
    return fields | {"licence": item.licence, "card": item.page}


def own_record(path: Path, kind: str) -> dict[str, str]:
    """Return the like of :func:`record` for a user's own file."""
    return {"name": path.name, "kind": kind, "sha256": hash_file(path), "licence": "the user's own", "card": str(path)}


def verify(item: Entry, path: Path) -> str:
    """Compare a file's SHA-256 with the published one of ``item``, and return it.

    If no hash is published, or the file is of the entry's ``other_kind``, its contents are checked instead.

    Raises:
        WeightsError: the file is damaged, or is not ``item``.
    """
    sha256 = hash_file(path)
    published = item.sha256 or ""
    try:
        if not published and item.kind is not None:
            _check_contents(item, path, sha256, item.kind)
        elif item.other_kind and not sha256.startswith(published):
            _check_contents(item, path, sha256, item.other_kind)
        else:
            _check_hash(item, path, sha256, published)
    except WeightsError as error:
        raise WeightsError("weights", error.what, fetch_command(item.name)) from error
    return sha256


def verify_first_bytes(item: Entry, path: Path) -> None:
    """Raise WeightsError unless a download begins with the published bytes, where their hash is known."""
    if item.first_bytes is None or item.first_bytes_sha256 is None:
        return
    digest = hashlib.sha256()
    with path.open("rb") as file:
        while block := file.read(min(1 << 20, item.first_bytes - file.tell())):
            digest.update(block)
    _check_hash(item, path, digest.hexdigest(), item.first_bytes_sha256)


def _check_hash(item: Entry, path: Path, sha256: str, published: str) -> None:
    """Raise WeightsError unless a hash begins with the published digits."""
    if not sha256.startswith(published):
        raise WeightsError("weights", f"{path} is not {item.name}: SHA-256 {sha256[:8]}, {published[:8]} expected")


def _check_contents(item: Entry, path: Path, sha256: str, kind: str) -> None:
    """Raise WeightsError unless a file contains ``item`` as this ``kind``; a passed check is cached by hash."""
    checked_path = weights_folder() / CHECKED
    checked = json.loads(checked_path.read_text(encoding="utf-8")) if checked_path.is_file() else {}
    if checked.get(item.name) == sha256:
        return
    from tempcons.networks.weights.load import inspect  # torch takes seconds to load

    contents = inspect(path)
    if contents.kind == item.kind != kind:  # the published layout, of which only one file is right
        _check_hash(item, path, sha256, item.sha256 or "")
    if contents.kind != kind or item.resolution not in (None, contents.resolution):
        size = f" for {contents.resolution} px" if contents.resolution else ""
        raise WeightsError("weights", f"{path} is not {item.name}: it holds {contents.kind}{size}")
    # PyTorch doesn't verify the archive's checksums.
    if zipfile.is_zipfile(path) and (part := zipfile.ZipFile(path).testzip()):
        raise WeightsError("weights", f"{path}: damaged ({part})")
    write_json(checked_path, checked | {item.name: sha256})
