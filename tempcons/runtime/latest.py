"""Maintain the symbolic link ``latest`` in the output root."""

import logging
import os
from pathlib import Path

log = logging.getLogger(__name__)


def point_latest(folder: Path, root: Path) -> None:
    """Point ``ROOT/latest`` at a finished run's folder, unless another kind of file has that name."""
    latest, temporary = root / "latest", root / f".latest.{os.getpid()}"
    if os.path.lexists(latest) and not leads_to_run(latest):
        log.warning("%s isn't a link to a run; it stays as it is", latest)
        return
    try:
        root.mkdir(parents=True, exist_ok=True)
        temporary.symlink_to(os.path.relpath(folder, root))
        temporary.replace(latest)
    except OSError as error:  # the file system has no symbolic links
        temporary.unlink(missing_ok=True)
        log.warning("%s doesn't lead to this run (%s)", latest, error.strerror)


def leads_to_run(link: Path) -> bool:
    """Return whether a path is a link made by :func:`point_latest`; the run may have been deleted since."""
    target = Path(os.path.realpath(link))
    is_deleted = not target.exists() and target.is_relative_to(os.path.realpath(link.parent))
    is_run = (target / "manifest.json").is_file() and any([*target.glob("full.*"), *target.glob("report.html")])
    return link.is_symlink() and (is_deleted or is_run)
