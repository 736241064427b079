"""What the commands do, as calls: ``tempcons.edit("talk.mp4", "curly hair")``, ``tempcons.steady(...)``."""

from __future__ import annotations

import re
import secrets
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:  # "import tempcons" doesn't wait for torch
    from tempcons.config import Config
    from tempcons.filters.batch import Applied
    from tempcons.painting.run import Painted


@dataclass(frozen=True)
class Result:
    """What a run leaves.

    Attributes:
        folder: with everything that was written.
        video: the edited clip, or photo; of the aligned face alone, side by side, unless whole frames were made.
        report: a page that compares source, frame-by-frame edit and result; a photo has none.
        metrics: of the result.
    """

    folder: Path
    video: Path
    report: Path
    metrics: dict[str, float]


def edit(clip: str | Path, *settings: str, edit: str | None = None, folder: str | Path | None = None) -> Result:
    """Edit the face in a video, as ``python train.py clip.path=CLIP edit=EDIT`` does.

    Args:
        clip: a video, a photo, a folder of images, or "demo".
        settings: an edit's name or a text that says what to change, such as "curly hair", and settings as on the
            command line: "edit.strength=1.3", "phase=direct".
        edit: the same as a name of its own, or several: "[smile,beard]"; None: a smile, unless the settings name one.
        folder: for the results; None: a new one in ``output.root``.

    Raises:
        TempconsError: something the user can fix.
    """
    if folder is not None:
        settings = (setting("output.root", Path(folder).parent), *settings)
    settings = tuple(one if "=" in one else f"edit={one}" for one in settings)
    choosing = ("edit=", "edit.stack=") if edit else ("edit=", "edit.stack=", "edit.target=")
    if not any(one.startswith(choosing) for one in settings):
        settings = (f"edit={edit or 'smile'}", *settings)
    config = compose(setting("clip.path", clip), *settings)
    from tempcons import pipeline

    place = Path(folder or new_folder(config.output.root, config.edit.name))
    metrics = pipeline.run(config, place)
    video = next(place.glob("full.*"), place / "side_by_side.mp4")
    return Result(place, video, place / "report.html", metrics)


def steady(*videos: str | Path, folder: str | Path | None = None) -> Result:
    """Take the flicker out of an edit that any tool made, as ``tempcons steady ORIGINAL EDITED`` does.

    Args:
        videos: the original and the edited video, or that alone; either may be a folder of images. "output.root=..."
            and "output.cache=..." may follow, as on the command line.
        folder: for the results; None: a new one in ``output.root``.

    Raises:
        TempconsError: something the user can fix.
    """
    from tempcons.errors import ConfigError

    settings = [str(value) for value in videos if str(value).startswith("output.")]
    *original, edited = [str(value) for value in videos if str(value) not in settings] or [""]
    if len(original) > 1 or not edited:
        found = f"{len(original) + 1} videos" if edited else "no video"
        raise ConfigError("steady", f"{found} given", "give the original and the edited one, or that alone")
    output = compose(*settings).output
    from tempcons.deflicker.run import run

    place = Path(folder or new_folder(output.root, "steady"))
    metrics = run(edited, original[0] if original else None, place, output)
    return Result(place, place / "steady.mp4", place / "report.html", metrics)


def apply(
    filters: str | Path | Sequence[str | Path], clips: str | Path | Sequence[str | Path], *settings: str
) -> list[Applied]:
    """Put filters on videos and photos, as ``tempcons apply FILTER... CLIP...`` does.

    Args:
        filters: ready-made ones by name, such as "beard", or files.
        clips: videos, photos, and folders of them.
        settings: as on the command line: "strength=1.3", "from=2s", "align.face=all", "output.root=FOLDER".

    Returns:
        The outcome for each file: its ``result``, or the ``error`` with which it failed while the others went on.

    Raises:
        TempconsError: a wrong filter or setting.
    """
    from tempcons.filters.batch import apply_to_all
    from tempcons.filters.catalogue import find_filter
    from tempcons.filters.filter import stack
    from tempcons.filters.settings import parse_settings

    names, paths = ([given] if isinstance(given, str | Path) else given for given in (filters, clips))
    stacked = stack([find_filter(str(name)) for name in names])
    return list(apply_to_all(stacked, [Path(path).expanduser() for path in paths], parse_settings(settings)))


def frame(clip: str | Path, *settings: str) -> list[Path]:
    """Write a good frame to paint on, as ``tempcons frame CLIP`` does; returns its file, or those of several.

    Args:
        settings: as on the command line: "poses=true", "frame=4.5s", "align.face=1", "output.root=FOLDER".

    Raises:
        TempconsError: something the user can fix.
    """
    from tempcons.painting.canvas import write_frames
    from tempcons.painting.settings import OF_FRAME, parse_paint_settings

    return write_frames(Path(clip).expanduser(), parse_paint_settings(settings, OF_FRAME))


def paint(clip: str | Path, pictures: str | Path | Sequence[str | Path], *settings: str) -> Painted:
    """Put what was painted on a frame's face on the whole clip, as ``tempcons paint CLIP PICTURE...`` does.

    Args:
        pictures: painted frames, or transparent layers with the paint alone.
        settings: those of :func:`apply`, and "frame=ID" for a layer.

    Raises:
        TempconsError: something the user can fix, such as a picture that is no frame of the clip.
    """
    from tempcons.painting import run
    from tempcons.painting.settings import OF_PAINT, parse_paint_settings

    paths = [Path(path).expanduser() for path in ([pictures] if isinstance(pictures, str | Path) else pictures)]
    return run.paint(Path(clip).expanduser(), paths, parse_paint_settings(settings, OF_PAINT))


def new_folder(root: str, name: str) -> Path:
    """A folder of its own for each run."""
    now = datetime.now()
    name = re.sub(r"[^\w+]+", "_", name)
    return Path(root) / f"{now:%Y-%m-%d}" / f"{now:%H-%M-%S}_{name}_{secrets.token_hex(3)}"


def compose(*settings: str) -> Config:
    """The checked configuration that ``python train.py SETTINGS`` runs with.

    Raises:
        ConfigError: unknown or wrong settings.
    """
    from tempcons.config import parse
    from tempcons.settings import cli

    return parse(cli.compose(settings))


def setting(name: str, path: str | Path) -> str:
    """``NAME='PATH'``: commas, brackets and blanks have a meaning for Hydra."""
    from tempcons.settings.quoting import quoted

    return f"{name}={quoted(str(path))}"
