"""Maintain the link ``latest`` in the output root: a symbolic link, or a junction on Windows."""

import logging
import os
import sys
from pathlib import Path

log = logging.getLogger(__name__)


def point_latest(folder: Path, root: Path) -> None:
    """Point ``ROOT/latest`` at a finished run's folder, unless another kind of file has that name."""
    latest = root / "latest"
    temporary = root / f".latest.{os.getpid()}"
    if os.path.lexists(latest) and not leads_to_run(latest):
        log.warning("%s isn't a link to a run; it stays as it is", latest)
        return
    try:
        root.mkdir(parents=True, exist_ok=True)
        if sys.platform == "win32":  # symbolic links need a privilege there
            import _winapi

            _winapi.CreateJunction(os.path.realpath(folder), str(temporary))
            latest.unlink(missing_ok=True)  # a rename can't replace a junction
        else:
            temporary.symlink_to(os.path.relpath(folder.resolve(), root.resolve()))
        temporary.replace(latest)
    except OSError as error:  # the file system has no links
        temporary.unlink(missing_ok=True)
        log.warning("%s doesn't lead to this run (%s); use %s in its place", latest, error.strerror, folder)


def is_link(path: Path) -> bool:
    """Return whether a path is a symbolic link or a junction. ``Path.is_symlink`` doesn't know junctions."""
    return path.is_symlink() or path.is_junction()


def leads_to_run(link: Path) -> bool:
    """Return whether a path is a link made by :func:`point_latest`; the run may have been deleted since."""
    if not is_link(link):
        return False
    target = Path(os.path.realpath(link))
    is_deleted = not target.exists() and target.is_relative_to(os.path.realpath(link.parent))
    is_run = (target / "manifest.json").is_file() and any([*target.glob("full.*"), *target.glob("report.html")])
    return is_deleted or is_run
