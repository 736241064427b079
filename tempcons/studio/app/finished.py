"""The saved results in ``output.root/app``: one folder each, which stays until the user deletes it."""

import json
import re
import secrets
import shlex
import shutil
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime
from pathlib import Path

import yaml

from tempcons.base.runtime.new_files import write_json
from tempcons.base.settings.argument import key_value_pairs
from tempcons.errors import InputError
from tempcons.studio.app.playback import needs_copy
from tempcons.studio.app.sliders import title_and_range

RESULTS_ROUTE, REPORTS_ROUTE = "/outputs/app", "/reports"
RECORD = "result.json"
PHOTO_SUFFIXES = (".jpg", ".png")


@dataclass(frozen=True)
class Finished:
    """A saved video or picture."""

    id: str  # the name of its folder
    file: str  # its URL
    report: str  # the URL of the page that compares it with its source; empty if there is none
    name: str  # the file name for the download
    is_photo: bool
    made: float  # when the file was written, in Unix time
    command: str  # the command line that gives the same result
    notes: list[str]  # the warnings of its export
    needs_copy: bool  # whether browsers must play it from a copy; see :mod:`.playback`


class Results:
    """The folder of results.

    Args:
        runs: the temporary folder of the runs. Their reports show the source, so they stay there.
    """

    def __init__(self, root: Path, runs: Path) -> None:
        self.root = root
        self.runs = runs
        self._reports: dict[str, str] = {}  # the URL of each finished report, by the id of its result

    def new_folder(self) -> Path:
        """Return the path for a new result, without creating it."""
        return self.root / f"{datetime.now():%Y-%m-%d_%H-%M-%S}_{secrets.token_hex(4)}"

    def add(
        self,
        folder: Path,
        file: Path,
        extras: Iterable[Path],
        name: str,
        command: str,
        notes: Iterable[str] = (),
    ) -> Finished:
        """Copy a result and the files that go with it into a :meth:`new_folder`, atomically.

        Raises:
            InputError: it can't be written.
        """
        partial = folder.with_name(f".{folder.name}.partial")
        try:
            partial.mkdir(parents=True)
            shutil.copyfile(file, partial / f"full{file.suffix}")
            for path in extras:
                shutil.copyfile(path, partial / path.name)
            write_json(partial / RECORD, {"name": name, "command": command, "notes": list(notes)})
            partial.rename(folder)
        except OSError as error:
            shutil.rmtree(partial, ignore_errors=True)
            finding = f"Can't write to {self.root} ({error.strerror})"
            raise InputError("page", finding, "free some space, and save again") from error
        return self.read(folder)

    def add_report(self, result_id: str, page: Path) -> None:
        """Give a result the page in ``runs`` that compares it with its source."""
        self._reports[result_id] = f"{REPORTS_ROUTE}/{page.relative_to(self.runs).as_posix()}"

    def read(self, folder: Path) -> Finished:
        """Describe the result in a folder; raise OSError if there is none."""
        file = main_file(folder)
        if (folder / RECORD).exists():
            record = json.loads((folder / RECORD).read_text(encoding="utf-8"))
        else:
            record = _record_of_run(folder)
        url = f"{RESULTS_ROUTE}/{folder.name}"
        finished = Finished(
            id=folder.name,
            file=f"{url}/{file.name}",
            report=f"{url}/report.html" if (folder / "report.html").exists() else "",
            name=f"{record['name']}{file.suffix}",
            is_photo=file.suffix in PHOTO_SUFFIXES,
            made=file.stat().st_mtime,
            command=record["command"],
            notes=record.get("notes", []),
            needs_copy=file.suffix not in PHOTO_SUFFIXES and needs_copy(file),
        )
        return self.refresh(finished)

    def refresh(self, finished: Finished) -> Finished:
        """Add the URL of the report, if that has been written."""
        return replace(finished, report=self._reports.get(finished.id, finished.report))

    def newest_first(self) -> list[Finished]:
        """List the results, the newest first."""
        results = []
        for folder in sorted(self.root.glob("[!.]*"), reverse=True):
            with suppress(OSError, ValueError, KeyError):  # the folder holds no result, or a run that was stopped
                results.append(self.read(folder))
        return sorted(results, key=lambda result: -result.made)

    def file_of(self, result_id: str) -> Path | None:
        """Return a result's video or picture, or None if there is no such result."""
        folders = (folder for folder in self.root.iterdir() if folder.name == result_id)
        return next((file for file in map(main_file, folders) if file.is_file()), None)

    def delete(self, result_id: str) -> bool:
        """Delete a result's folder, and return whether there was one."""
        if all(result.id != result_id for result in self.newest_first()):
            return False
        shutil.rmtree(self.root / result_id)
        return True


def main_file(folder: Path) -> Path:
    """Return the edited file in a folder, or the comparison video of a run that wrote no full frames."""
    return next(folder.glob("full.*"), folder / "side_by_side.mp4")


def _record_of_run(folder: Path) -> dict[str, str]:
    """Return the name and command of a whole run folder, which is what earlier versions of the page saved."""
    settings = yaml.safe_load((folder / "config" / "overrides.yaml").read_text(encoding="utf-8"))
    values = dict(key_value_pairs(settings))
    source = Path(values.pop("clip.path").strip("'").replace("\\'", "'"))
    for name in ("output.cache", "edit"):
        values.pop(name, None)
    edits = re.findall(r"[\[,+](\w+)", values.get("people", "") + values.get("edit.stack", ""))
    return {
        "name": f"{source.stem} ({', '.join(dict.fromkeys(title_and_range(edit)[0].lower() for edit in edits))})",
        "command": shlex.join(["tempcons", f"clip.path={source.name}", *map("=".join, values.items())]),
    }
