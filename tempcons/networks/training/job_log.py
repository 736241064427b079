"""Which W&B run a sweep's job logs to, over all attempts at it. This module can be imported without Lightning.

Online, a job that runs again resumes its run. Offline, it writes a new log, and moves the old one aside. If the code
has changed, or if the old log was partly uploaded, the job starts a new run.
"""

import json
import secrets
from pathlib import Path

from tempcons.base.runtime.own_files import write_bookkeeping

# This file in a job's folder holds the W&B run's id, and the version of the code that logs to it.
JOB_FILE = "wandb_run.json"
# This folder in a job's wandb/ hides the offline logs of earlier attempts from ``wandb sync``.
SUPERSEDED = "superseded"


def begin_attempt(folder: Path, code: str) -> None:
    """Give the job in ``folder`` a new run id, unless the same version of the code has started it before."""
    if _read(folder).get("code") != code:
        write_bookkeeping(folder, JOB_FILE, {"code": code, "id": secrets.token_hex(8)})


def job_run_id(folder: Path) -> str | None:
    """Return the id of a job's run; None if ``folder`` is that of a single run."""
    return _read(folder).get("id")


def renew_run_id(folder: Path) -> None:
    """Give a job another run, if its own can't be continued."""
    write_bookkeeping(folder, JOB_FILE, _read(folder) | {"id": secrets.token_hex(8)})


def is_uploaded(folder: Path) -> bool:
    """Return whether W&B has a part of a job's run: an earlier attempt was online, or has been synced."""
    name = f"run-{job_run_id(folder)}.wandb"
    return any(folder.glob(f"wandb/run-*/{name}")) or any(folder.glob(f"wandb/**/{name}.synced"))


def supersede_offline_logs(folder: Path) -> None:
    """Move the offline logs of a job's earlier attempts aside. The next attempt logs the whole curves."""
    target = folder / "wandb" / SUPERSEDED
    for log in sorted(folder.glob("wandb/offline-run-*")):
        target.mkdir(exist_ok=True)
        log.rename(target / f"{len(list(target.iterdir()))}-{log.name}")  # names differ only by the second


def _read(folder: Path) -> dict[str, str]:
    try:
        return dict(json.loads((folder / JOB_FILE).read_text(encoding="utf-8")))
    except FileNotFoundError, ValueError, TypeError:  # a damaged file means a new run, which repeats no point
        return {}
