"""The tables' raw results: one CSV file each, whose rows name their job, commit and machine."""

import platform
import re
import subprocess
from collections.abc import Iterable
from pathlib import Path

import cv2
import pandas as pd
import torch

from experiments.table import ORIGIN, Row
from tempcons.api import compose
from tempcons.errors import InputError

RAW = Path(__file__).with_name("raw")
MEASURED_PATHS = "tempcons", "conf", "train.py", "requirements.txt", ":!*.md"


def read_rows(path: Path) -> pd.DataFrame:
    """Read a raw file; a missing one has no rows."""
    if not path.exists():
        return pd.DataFrame(columns=ORIGIN)
    return pd.read_csv(path, dtype=dict.fromkeys(ORIGIN, str), encoding="utf-8")


def save_job(path: Path, job: str, rows: Iterable[Row], commit: str, machine: str) -> None:
    """Put a job's rows into a raw file, in place of its earlier ones."""
    stored = read_rows(path)
    added = [dict(zip(ORIGIN, (job, commit, machine), strict=True)) | row for row in rows]
    table = pd.DataFrame([*stored[stored.job != job].to_dict("records"), *added]).sort_values("job", kind="stable")
    partial = path.with_suffix(".partial")
    table.to_csv(partial, index=False, float_format="%.5g", encoding="utf-8", lineterminator="\n")
    partial.replace(path)


def measured_commit(checkout: Path) -> str:
    """Return the last commit that changed what is measured; raise InputError if that has uncommitted changes."""

    def git(*arguments: str) -> subprocess.CompletedProcess[str]:
        command = ["git", *arguments, "--", *MEASURED_PATHS]
        return subprocess.run(command, cwd=checkout, capture_output=True, text=True, check=False)

    changes = git("status", "--porcelain")
    commit = git("log", "-1", "--format=%h", "--abbrev=7")
    if changes.stdout or commit.returncode:
        raise InputError("figures", f"the code in {checkout} is not that of a commit", "commit it with git first")
    return commit.stdout.strip()


def describe_machine() -> str:
    """Name the processor, its usable cores, and the device and precision of training."""
    info = Path("/proc/cpuinfo")
    trainer = compose().trainer
    named = re.search(r"model name\s*: (.+)", info.read_text(encoding="utf-8")) if info.exists() else None
    processor = named[1] if named else platform.machine()
    gpu = f"one {torch.cuda.get_device_name()}" if trainer.uses_gpu else "no GPU"
    return f"{cv2.getNumberOfCPUs()} cores ({processor}) and {gpu} in {trainer.used_precision}"
