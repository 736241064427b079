"""What was made on the page: it stays in outputs/app, also when the program has ended."""

from __future__ import annotations

import re
import shlex
from dataclasses import dataclass
from pathlib import Path

import yaml

from tempcons.app.sliders import known

RUNS = Path("outputs/app")
SECONDS = RUNS / "seconds.json"  # how long stages took on this machine
MOST = 24  # that are listed
PICTURES = (".jpg", ".png")


@dataclass(frozen=True)
class Finished:
    """A video or picture that was made."""

    # addresses on the page; a picture has no report
    file: str
    report: str
    name: str  # of the file that is saved
    is_photo: bool
    made: float  # when, in seconds since 1970
    command: str  # makes the same from the command line

    @classmethod
    def read(cls, folder: Path) -> Finished:
        """What a run has left in its folder.

        Raises:
            OSError: it didn't end well.
        """
        settings = yaml.safe_load((folder / "config" / "overrides.yaml").read_text(encoding="utf-8"))
        values = dict(one.split("=", 1) for one in settings)
        source = Path(values.pop("clip.path").strip("'").replace("\\'", "'"))
        for name in ("output.cache", "edit"):
            values.pop(name, None)
        edits = re.findall(r"[\[,+](\w+)", values.get("people", "") + values.get("edit.stack", ""))
        file = next(folder.glob("full.*"), folder / "side_by_side.mp4")
        report = folder / "report.html"
        return cls(
            file=f"/{file.as_posix()}",
            report=f"/{report.as_posix()}" if report.exists() else "",
            name=f"{source.stem} ({', '.join(dict.fromkeys(known(one)[0].lower() for one in edits))}){file.suffix}",
            is_photo=file.suffix in PICTURES,
            made=file.stat().st_mtime,
            command=shlex.join(["tempcons", f"clip.path={source.name}", *map("=".join, values.items())]),
        )


def finished() -> list[Finished]:
    """The newest of them first."""
    found = []
    for folder in sorted(RUNS.iterdir(), reverse=True):
        try:
            found.append(Finished.read(folder))
        except OSError:
            continue  # stopped, or still being made
        if len(found) == MOST:
            break
    return found
