"""A sweep's folder as pandas tables: its jobs, and the metrics of the finished ones."""

import json
import re
import shlex
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pandas as pd
import yaml
from omegaconf import DictConfig, OmegaConf

from tempcons.errors import InputError
from tempcons.sweep.job import METRICS, read_status
from tempcons.sweep.names import NOT_IN_KEY, combine, jobs_of

# change: of e_warp against the direct edit; e_warp_2: by another flow than the one that phases learn along.
VALUES = ["e_warp", "change", "e_warp_2", "e_long", "distance", "sharpness", "motion"]
# Kinds of edits that are out-of-domain, as in tempcons.editing.config.KINDS, which brings torch.
ADAPTED = {"generator", "generator_text", "checkpoint"}
# Swept settings that tables average over, or have a column for.
OWN_COLUMN = ["edit", "phase", "seed", "clip.path"]


def read_jobs(folder: Path, latest: bool = False) -> pd.DataFrame:
    """Jobs of a sweep by the name of their folder, "" for jobs that were never started.

    Args:
        latest: only those that the latest command asked for, where the sweeper plans them.

    Returns:
        ``state`` ("done", "failed" or "missing"), ``error``, and every setting that differs between jobs.

    Raises:
        InputError: no sweep in ``folder``.
    """
    files = sorted(folder.glob("*/config/overrides.yaml"), key=lambda path: path.stat().st_mtime)
    # a job that was killed while Hydra wrote its settings left an empty file
    started = {
        tuple(yaml.safe_load(path.read_text(encoding="utf-8"))): path.parent.parent
        for path in files
        if path.stat().st_size
    }
    rows = []
    asked = planned_jobs(folder)
    for overrides in dict.fromkeys(asked if latest and asked else [*asked, *started]):
        run = started.get(overrides)
        status = read_status(run) if run else {"state": "missing"}
        about = {"job": run.name if run else "", "state": status["state"], "error": status.get("error", "")}
        rows.append(about | dict(override.lstrip("+~").partition("=")[::2] for override in overrides))
    if not rows:
        raise InputError("sweep", f"no jobs in {folder}", "give the folder that a sweep printed at its start")
    jobs = pd.DataFrame(rows).set_index("job")
    counts = [name for name in jobs.columns[2:] if re.split("[./]", name)[0] not in NOT_IN_KEY]
    swept = [name for name in counts if jobs[name].nunique(dropna=False) > 1]
    return jobs[["state", "error", *swept]]


def read_command(folder: Path) -> Any:
    """Hydra's part of the configuration of a sweep's latest command; None where there is none."""
    path = folder / "multirun.yaml"
    return OmegaConf.load(path).hydra if path.exists() else None


def planned_jobs(folder: Path) -> list[tuple[str, ...]]:
    """Jobs that the latest command asked for; none where the sweeper chooses them as it goes."""
    command = read_command(folder)
    if command is None or not command.sweeper._target_.endswith(".BasicSweeper"):
        return []
    return jobs_of(combine(command.sweeper.params, command.overrides.task))


def command_line(folder: Path) -> str:
    """The command that runs the sweep."""
    command = read_command(folder)
    arguments = command.overrides.task if command else []
    return f"python train.py -m {shlex.join(a for a in arguments if not a.startswith('output.'))}"


def count(jobs: pd.DataFrame) -> str:
    """'4 done, 1 failed'."""
    return ", ".join(f"{number} {state}" for state, number in jobs.state.value_counts().sort_index().items())


def describe(job: pd.Series) -> str:
    """'lambda_r=50 alpha=0.04': the swept settings in a row of :func:`read_jobs`."""
    settings = job.drop(["state", "error"]).dropna()
    return " ".join(f"{name}={value}" for name, value in settings.items())


def read_metrics(folder: Path) -> pd.DataFrame:
    """Metrics of every method in every finished job.

    Returns:
        ``job``, ``edit``, ``domain``, ``phase``, ``clip``, ``seed`` and ``settings`` (what else was swept);
        ``method`` (a key of metrics.json) and ``is_result``, true for what the run ends with; ``VALUES``.

    Raises:
        InputError: no sweep in ``folder``, or nothing finished.
    """
    jobs = read_jobs(folder)
    done = jobs[jobs.state == "done"].drop(columns=OWN_COLUMN, errors="ignore")
    if done.empty:
        raise InputError("sweep", f"none of {len(jobs)} jobs is finished", "run the same command again")
    runs = ((folder / str(name), describe(job)) for name, job in done.iterrows())
    metrics = pd.DataFrame([row for run, settings in runs for row in job_rows(run, settings)])
    direct = metrics[metrics.method == "direct"].set_index("job").e_warp
    metrics[VALUES] = metrics[VALUES].astype(float)  # None where nothing could be measured
    return metrics.assign(change=metrics.e_warp / metrics.job.map(direct) - 1)


def job_rows(run: Path, settings: str) -> Iterator[dict[str, Any]]:
    config: Any = OmegaConf.load(run / "config" / "config.yaml")
    kinds = {source.get("kind") for source in config.edit.values() if isinstance(source, DictConfig)}
    about = {
        "job": run.name,
        "edit": config.edit.name,
        "domain": "out" if kinds & ADAPTED else "in",
        "phase": config.phase,
        "clip": config.clip.path,
        "seed": config.seed,
        "settings": settings,
    }
    document = json.loads((run / METRICS).read_text(encoding="utf-8"))
    methods = {**document, **document.get("controls", {})}
    result = next(name for name in ("phase2", "phase1", "direct") if name in methods)
    for name, values in methods.items():
        if "e_warp" in values:
            second = [flow["e_warp"] for flow in values.get("second_flow", {}).values()]
            measured = {key: values.get(key) for key in VALUES} | {"e_warp_2": second[0] if second else None}
            yield {**about, "method": name, "is_result": name == result, **measured}
