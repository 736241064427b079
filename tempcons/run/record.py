"""``record.json``: what a finished run was. Tables tell runs apart by it, and not by paths or the times of files.

Its entries are:

- ``finished``: the time, in UTC.
- ``overrides``: the settings of the command.
- ``settings``: each setting's value and each group's option, by its dotted name.
- ``contents``: for each setting that names files, a digest of their contents.
- ``code``: digests of the framework with its libraries, of its extension, and of the user's classes and files.
- ``sources``: what each config file has set. It shows a file that was edited between two runs.
"""

import json
import os
import re
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from datetime import UTC, datetime
from functools import cache
from pathlib import Path
from typing import Any

from tempcons.base.cache import hash_file_once, hash_named_files, make_key, write_json
from tempcons.base.cache.code_hash import hash_target
from tempcons.base.cache.installation import installation_key
from tempcons.base.cache.loaded_code import ipython_shell
from tempcons.base.runtime.folder_claim import claim_folder
from tempcons.base.runtime.run_files import MANIFEST, RECORD
from tempcons.base.settings import extension
from tempcons.base.settings.argument import is_within
from tempcons.base.settings.catalogue import Catalogue
from tempcons.base.settings.components import components_in
from tempcons.base.settings.edit_texts import is_path, split_path, split_strength
from tempcons.base.settings.folders import PACKAGE, make_importable
from tempcons.base.settings.named_inputs import named_inputs
from tempcons.base.settings.nested import flattened
from tempcons.base.settings.origin import Origin
from tempcons.base.settings.quoting import CLIP, FILES, WEIGHTS
from tempcons.errors import InputError
from tempcons.networks.training.settings import has_usable_gpu

FORMAT = 1
# Groups of settings that don't affect results.
NOT_IN_KEY = ("hydra", "logger", "output", "sweep")
# Groups whose components may write to the files that they name. A job's key must stay the same while the job runs.
WRITERS = ("callbacks", "trainer")
# The settings that name a folder of images, whose stages hash each image.
FOLDERS = re.compile(r"clip\.path|edit\.(.+\.)?examples|baselines\.[^.]+(\.path)?")
# The settings that list edits by their names or files.
STACKS = ("edit.stack", "people")


@contextmanager
def recorded(folder: Path, settings: Mapping[str, Any], origin: Origin) -> Iterator[None]:
    """Claim a folder for the run inside this context, and write its record if it finishes.

    The run's files and its code are hashed before it.

    Args:
        settings: the run's resolved settings, nested. Those in its manifest take precedence.
    """
    if settings.get("dry_run"):
        yield
        return
    given = _relevant(flattened(settings))
    contents = input_contents(settings)
    code = code_digests(settings, Catalogue(origin.folders), with_edits=any(map(given.get, STACKS)))
    sources = {name: _relevant(flattened(values) | groups) for name, (values, groups) in origin.files.items()}
    typed = _relevant(origin.typed_values)
    with claim_folder(folder, named_inputs(settings)) as claim:
        claim.reserve(RECORD)
        yield
        unresolved = {name: value for values in (*sources.values(), typed) for name, value in values.items()}
        values = unresolved | given | _relevant(flattened(used_settings(folder)))
        values |= {name: value for name, value in typed.items() if "${" not in str(value)}
        values |= _automatic_choices(values)
        sources["environment"] = {name: values[name] for name, value in unresolved.items() if "${oc.env" in str(value)}
        record = {"format": FORMAT, "finished": now(), "overrides": origin.overrides, "settings": values}
        write_json(claim.staging / RECORD, record | {"contents": contents, "code": code, "sources": sources})


def now() -> str:
    """Return the time as a text that sorts in the order of time."""
    return datetime.now(UTC).isoformat(timespec="microseconds")


@cache
def affects_result(name: str) -> bool:
    """Return whether a setting or a group can change a run's result."""
    return re.split("[./]", name)[0] not in NOT_IN_KEY


def _relevant(values: Mapping[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in values.items() if affects_result(name)}


def _automatic_choices(values: Mapping[str, Any]) -> dict[str, Any]:
    """Return what the run has chosen where the settings left that open. Typing the same choice is no difference."""
    choices = {group: values.get(f"{group}.name") for group in ("budget", "domain") if values.get(group) == "auto"}
    device = "gpu" if values.get("trainer.accelerator") != "cpu" and has_usable_gpu() else "cpu"
    choices["trainer.accelerator"] = device
    if values.get("trainer") == "default":
        choices |= {"trainer": device, "trainer.name": device}
    return choices


def used_settings(run: Path) -> dict[str, Any]:
    """Return the settings in a run's manifest, which include what the run has chosen; InputError if it is damaged."""
    return read_json(run / MANIFEST, {}).get("settings", {})


def read_json(path: Path, default: Any) -> Any:
    """Read a JSON file of a run or a sweep, or return the default if there is none; InputError if it is damaged."""
    try:
        return json.loads(path.read_bytes()) if path.exists() else default
    except ValueError as error:
        raise damaged(path) from error


def damaged(path: Path) -> InputError:
    """Return the error for a file of a run or a sweep that doesn't hold what it should."""
    return InputError("sweep", f"{path} is damaged", "copy it again, or delete it and repeat its run")


def input_contents(settings: Mapping[str, Any]) -> dict[str, str]:
    """Return a digest of the files that each setting names, by its dotted name, given nested and resolved settings.

    The digest of a single file or folder doesn't depend on its name.
    """
    readers = {name: value for name, value in settings.items() if name not in (*WRITERS, *NOT_IN_KEY)}
    # Other settings aren't searched, because a word such as "out" or "error" may also be the name of a log file.
    searched = [*FILES, *WEIGHTS, *STACKS, "edit", "baselines"]
    searched += [component.where for component in components_in(readers)]
    contents = {}
    for name, value in flattened(readers).items():
        if is_within(name, *searched) and (hashes := _hash_inputs(name, value)):
            contents[name] = make_key("contents", {"hashes": hashes, "list": value if isinstance(value, list) else ""})
    return contents


def clip_content(path: str) -> str | None:
    """Return a clip's digest as in :func:`input_contents`; None for the demo clip, or if there is no such file."""
    return input_contents({"clip": {"path": path}}).get(CLIP)


def _hash_inputs(name: str, value: Any) -> Any:
    """Return the SHA-256 of each file that a setting names. Those in a folder have their names too."""
    if name == CLIP:
        from tempcons.video.clip import DEMO  # loads the video libraries

        if value == DEMO:  # a file of that name isn't read
            return []
    if name in STACKS:
        items = map(str, value if isinstance(value, list) else [value])
        parts = (part for item in items for part in (item, *re.split("[+@]", item)))
        return hash_named_files([split_path(part)[0] for part in parts if is_path(part)])
    if isinstance(value, str) and FOLDERS.fullmatch(name):
        folder = os.path.expanduser(value)
        if os.path.isdir(folder) and os.access(folder, os.R_OK):  # its reader reports a folder that can't be read
            return {file.name: hash_named_files(file) for file in Path(folder).iterdir() if file.is_file()}
    return hash_named_files(value)


def code_digests(settings: Mapping[str, Any], catalogue: Catalogue, with_edits: bool = True) -> dict[str, str]:
    """Return digests of what results depend on besides settings and inputs: our code and the user's, by name.

    Args:
        with_edits: include the files of all edits, because a stack only names them.
    """
    if ipython_shell():  # %autoreload may have loaded an edited file
        _package_digest.cache_clear()
    digests = {"tempcons": _package_digest(of_extension=False)}
    if _needs_extension(settings, catalogue) and (extended := extension.load()):
        files = hash_named_files(extended.own_files())
        digests[extension.package] = make_key("code", {"code": _package_digest(of_extension=True), "files": files})
    edits = catalogue.listing("edit") if with_edits else {}
    bundled = Catalogue().names("edit")
    for name, values in edits.items():
        named = [] if name in bundled else hash_named_files(values)
        digests[f"edit={name}"] = make_key("edit", {"values": values, "files": named})
    components = components_in([dict(settings), edits])
    targets = {component.target for component in components if not component.target.startswith("tempcons.")}
    make_importable(targets, catalogue.folders)
    return digests | {target: hash_target(target) for target in targets}


def _needs_extension(settings: Mapping[str, Any], catalogue: Catalogue) -> bool:
    """Return whether the edit, or a text in a stack or in ``people``, goes through the extension."""
    edit = settings.get("edit") or {}
    lists = [value if isinstance(value, list) else [value] for value in (edit.get("stack"), settings.get("people"))]
    texts = [text for items in lists for item in filter(None, items) for text in str(item).partition("@")[0].split("+")]
    names = {split_strength(text)[0] for text in texts if not is_path(text)}
    if not names <= set(catalogue.names("edit")):
        return True
    return any(map(extension.is_needed_by, [edit, *(catalogue.load("edit", name) for name in names)]))


@cache
def _package_digest(of_extension: bool) -> str:
    """Hash our files and libraries once. A process keeps running the code that it has loaded when a file is edited."""
    files = [path for pattern in ("*.py", "*.yaml", "*.png", "*.safetensors") for path in PACKAGE.rglob(pattern)]
    folder = PACKAGE / extension.package.rpartition(".")[2]
    files = [path for path in files if path.is_relative_to(folder) == of_extension]
    hashes = {path.relative_to(PACKAGE).as_posix(): hash_file_once(path) for path in files}
    return make_key("code", {"files": hashes, "installation": installation_key()})
