"""Reads a sweep, or any single runs, into pandas tables: the jobs, and the metrics of the finished ones."""

import shlex
from collections.abc import Hashable, Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

import pandas as pd
from omegaconf import OmegaConf

from tempcons.base.settings.quoting import CLIP, program
from tempcons.base.settings.saved_run import SWEEP_FILE, read_saved_settings
from tempcons.consistency.stage_names import COMPARISONS, CONTROLS, MOVED, SOURCE, STAGES, STILL, compared_videos
from tempcons.errors import InputError
from tempcons.networks.training.logger_settings import CURVES_FILE
from tempcons.run.record import used_settings
from tempcons.run.saved.earlier_releases import saved_domain
from tempcons.run.sweep.clips import clip_columns
from tempcons.run.sweep.folders import Folders, as_paths, is_sweep, root_of
from tempcons.run.sweep.pairs import methods_in
from tempcons.run.sweep.study import Study, read_study

# e_warp_2: e_warp with a flow network not used in training.
# distance: the key of lpips in stored files and users' scripts. New columns come last, for readers of the CSV.
METRIC_COLUMNS = ["e_warp", "change", "e_warp_2", "e_long", "distance", "sharpness", "motion", "drift", "lpips"]
METRIC_COLUMNS += ["followed", "blinks", "e_warp_lai2018", "change_lai2018", "coarse_detail", "coarse_detail_abs"]
# The relative changes of e_warp by the phases alone.
GAINS: list[str] = [f"change_{comparison}" for comparison in COMPARISONS]
METRIC_COLUMNS += ["code_distance", "codes_at_alpha", *GAINS]
RECONSTRUCTION = ["reconstruction_psnr", "reconstruction_lpips"]
METRIC_COLUMNS += [*RECONSTRUCTION, "reconstruction_is_poor", "lip_motion"]
CHANGES = {"change": "e_warp", "change_lai2018": "e_warp_lai2018"}  # relative changes from the direct edit
PERCENTAGES = [*CHANGES, *GAINS]
MOTION_STEP = "has_motion_step"  # the column that tells which methods can be compared
# Swept settings that tables average over, or have a column for.
SETTINGS_WITH_COLUMNS = ["edit", "phase", "seed"]


def read_jobs(
    folder: Folders,
    latest: bool = False,
    metrics: bool = False,
    experiment: str | None = None,
    *,
    all_clips: bool = False,
    numbers: bool = False,
) -> pd.DataFrame:
    """Return a sweep's jobs, indexed by folder name. Jobs that were never started have the index "".

    Args:
        folder: a sweep, a folder of single runs, or a list of any runs and such folders. Each run counts as a job.
        latest: return only the jobs of the latest command, if its sweeper plans them in advance.
        metrics: add the ``METRIC_COLUMNS`` of each job's result. They are NaN for an unfinished job.
        experiment: return only the jobs of this experiment, if there are any. Several experiments may share a folder.
        all_clips: also return the jobs on clips that the sweep's latest command doesn't have.
        numbers: convert each setting whose values are all numbers. Otherwise they are texts, such as "0.12".

    Returns:
        ``state`` ("done", "failed", "skipped" or "missing"), ``error``, and every setting that differs between jobs.

    Raises:
        InputError: no jobs in ``folder``, or a damaged file; with ``metrics``, also if no job is finished.

    Example:
        >>> import tempcons
        >>> jobs = tempcons.read_jobs("outputs/sweeps/NAME", metrics=True, numbers=True)  # doctest: +SKIP
        >>> jobs[jobs.alpha < 0.1].e_warp  # doctest: +SKIP
    """
    study = read_study(folder, latest, experiment, all_clips)
    jobs = study.jobs.copy()
    for name in jobs.columns.drop(["state", "error", CLIP], errors="ignore") if numbers else ():
        with suppress(ValueError):  # one of the values is no number
            jobs[name] = pd.to_numeric(jobs[name].mask(jobs[name] == "null"))
    if not metrics:
        return jobs
    return jobs.join(metrics_of(study).query("is_result").set_index("job")[METRIC_COLUMNS])


def command_line(folder: Folders) -> str:
    """Return the command that runs the sweep, or for single runs the one that prints their table."""
    if not is_sweep(folder):
        return f"{program()} sweep table {shlex.join(map(str, as_paths(folder)))}"
    saved = root_of(folder) / SWEEP_FILE
    hydra: Any = OmegaConf.to_container(read_saved_settings(saved).hydra) if saved.exists() else {}  # unresolved
    overrides = hydra.get("overrides", {})
    # Hydra lists its own settings apart from the task's. Of these, only the user's folders decide what runs.
    sources = hydra.get("runtime", {}).get("config_sources", [])
    arguments = [f"--config-dir={source['path']}" for source in sources if source["provider"] == "command-line"]
    arguments += [argument for argument in overrides.get("hydra", []) if "hydra.searchpath=" in argument]
    arguments += [argument for argument in overrides.get("task", []) if not argument.startswith("output.")]
    return f"{program()} -m {shlex.join(arguments)}"


def count_states(jobs: pd.DataFrame) -> str:
    """Count the jobs by state, as in '4 done, 1 failed'."""
    return ", ".join(f"{number} {state}" for state, number in jobs.state.value_counts().sort_index().items())


def describe_skipped(jobs: pd.DataFrame) -> list[str]:
    """Return a line for each reason why jobs were skipped."""
    reasons = jobs[jobs.state == "skipped"].error.value_counts(sort=False)
    return [f"left out {count} {'job' if count == 1 else 'jobs'}: {reason}" for reason, count in reasons.items()]


def describe_job(job: pd.Series | Mapping[Hashable, Any]) -> str:
    """Format the swept settings in a row of :func:`read_jobs`, as in 'lambda_r=50 alpha=0.04'."""
    settings = ((name, value) for name, value in job.items() if name not in ("state", "error") and pd.notna(value))
    return " ".join(f"{name}={value}" for name, value in settings)


def read_metrics(folder: Folders, experiment: str | None = None, *, all_clips: bool = False) -> pd.DataFrame:
    """Return the metrics of every method in every finished job; see :func:`read_jobs` for the arguments.

    Returns:
        ``job``, ``edit``, ``domain``, ``phase``, ``clip``, ``seed`` and ``settings`` (the other swept settings);
        ``method`` (a key of metrics.json) and ``is_result``, true for the run's final video; ``METRIC_COLUMNS``;
        and ``has_motion_step``.

    Raises:
        InputError: no jobs in ``folder``, or nothing finished.

    Example:
        >>> import tempcons
        >>> metrics = tempcons.read_metrics("outputs/sweeps/NAME")  # doctest: +SKIP
        >>> metrics[metrics.is_result].groupby("settings").e_warp.mean()  # doctest: +SKIP
    """
    return metrics_of(read_study(folder, experiment=experiment, all_clips=all_clips))


def metrics_of(study: Study) -> pd.DataFrame:
    """Return :func:`read_metrics` for the jobs of a study."""
    jobs = study.jobs
    done = jobs[jobs.state == "done"]
    if all(jobs.state == "skipped"):
        raise InputError("sweep", "all jobs were skipped", "choose another edit, or register the missing weights")
    if done.empty:
        remedy = "run the same command again"
        if study.left_out:
            remedy += ", or see the clips of earlier commands with tempcons sweep table --all-clips"
        if any(jobs.state == "missing"):
            remedy += ". Photos and drafts have no metrics, so they count as unfinished"
        raise InputError("sweep", f"none of {len(jobs)} jobs is finished", remedy)
    of_clips = clip_columns(done)
    rows: list[dict[str, Any]] = []
    swept = done.drop(columns=[*SETTINGS_WITH_COLUMNS, *of_clips], errors="ignore")
    for name, job in swept.to_dict("index").items():
        rows += job_rows(study, str(name), describe_job(job))
    metrics = pd.DataFrame(rows)
    if of_clips:
        metrics["clip"] = metrics.job.map(done[of_clips[0]]).fillna(metrics["clip"])
    metrics[METRIC_COLUMNS] = metrics[METRIC_COLUMNS].astype(float)  # unmeasured values are None, and become NaN
    direct = metrics[metrics.method == "direct"].set_index("job")
    return metrics.assign(**{name: metrics[key] / metrics.job.map(direct[key]) - 1 for name, key in CHANGES.items()})


def job_rows(study: Study, job: str, settings: str) -> Iterator[dict[str, Any]]:
    """Yield one row of :func:`read_metrics` for each method in a job's ``metrics.json``."""
    config = study.records[job].settings or _saved_settings(study.root / job)
    job_info = {
        "job": job,
        "edit": config.get("edit.name", "codes"),
        "domain": "out" if config.get("domain.name") == "out" else "in",
        "phase": config["phase"],
        "clip": study.clips.get(job) or str(config.get(CLIP, "")),
        "seed": config["seed"],
        "settings": settings,
    }
    if codes := config.get("codes"):  # they stand for both, and the clip is optional
        job_info |= {"edit": Path(codes).stem, "clip": codes}
    document = study.documents[job]
    methods = methods_in(document)
    reconstruction = {f"reconstruction_{name}": value for name, value in document.get("reconstruction", {}).items()}
    result = next(name for name in reversed(STAGES) if name in methods)
    for name, values in methods.items():
        second_flow_errors = [flow["e_warp"] for flow in values.get("second_flow", {}).values()]
        known = values | reconstruction
        measured = {key: known.get(key) for key in METRIC_COLUMNS} | {
            "e_warp_2": second_flow_errors[0] if second_flow_errors else None,
            "lpips": values.get("distance"),
        }
        if name == MOVED:  # without a motion step, ``change`` already compares like with like
            measured |= gains_of_phases(methods)
        measured[MOTION_STEP] = has_motion_step(name, MOVED in methods, config)
        yield {**job_info, "method": name, "is_result": name == result, **measured}


def _saved_settings(run: Path) -> dict[str, Any]:
    """Return what :func:`job_rows` needs of a run without a record, by dotted names. Its YAML is slow to parse."""
    saved = run / "config" / "config.yaml"  # a result that was saved from Python may lack it
    used = used_settings(run)
    config: Any = read_saved_settings(saved) if saved.exists() else OmegaConf.create(used)
    names = "edit.name", "phase", CLIP, "seed", "codes", "metrics.same_motion_step"
    names_of_compare = "compare.recipe", "compare.residual_motion"
    values = {
        name: OmegaConf.select(config, name, throw_on_resolution_failure=False) for name in names + names_of_compare
    }
    values["domain.name"] = saved_domain(used if "domain" in used else config)
    return {name: value for name, value in values.items() if value is not None}


def has_motion_step(method: str, result_has_it: bool, config: Mapping[str, Any]) -> bool:
    """Return whether one of a job's methods has the motion step, given the job's settings by their dotted names."""
    if method in (*STAGES, SOURCE):
        return method == MOVED
    is_control = method in CONTROLS and (method not in STILL or config.get("metrics.controls"))
    if is_control or config.get("metrics.same_motion_step"):
        return result_has_it
    return method == f"recipe_{config.get('compare.recipe')}" and bool(config.get("compare.residual_motion"))


def gains_of_phases(methods: dict[str, Any]) -> dict[str, float]:
    """Return those ``GAINS`` that a job has measured, given the metrics of its videos by name."""
    errors = {name: values["e_warp"] for name, values in methods.items() if values.get("e_warp")}
    pairs = compared_videos(errors)
    return {f"change_{name}": errors[after] / errors[before] - 1 for name, (before, after) in pairs.items()}


def read_curves(folder: Path, jobs: pd.DataFrame) -> dict[str, pd.DataFrame]:
    """Return the training curves of the finished ``jobs`` that have any, by their folders' names."""
    files = {name: folder / name / CURVES_FILE for name in jobs.index[jobs.state == "done"]}
    return {name: pd.read_csv(path) for name, path in files.items() if path.exists()}
