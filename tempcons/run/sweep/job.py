"""Runs one job of a sweep and records its status."""

import json
import logging
import traceback
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from filelock import FileLock
from hydra.core.hydra_config import HydraConfig
from omegaconf import DictConfig, OmegaConf

from tempcons.base.cache import make_key
from tempcons.base.runtime.exit_codes import explain_unwritable
from tempcons.base.runtime.folder_claim import claim_folder
from tempcons.base.runtime.own_files import STATE, move_others_aside, write_bookkeeping
from tempcons.base.runtime.run_files import LOG, RECORD, SETTINGS
from tempcons.base.settings.catalogue import Catalogue
from tempcons.base.settings.cli import report_errors
from tempcons.base.settings.named_inputs import named_inputs
from tempcons.base.settings.origin import Origin
from tempcons.errors import MissingWeightsError, TempconsError, describe_error, first_cause
from tempcons.networks.training.job_log import begin_attempt
from tempcons.networks.training.logger_settings import log_destinations
from tempcons.networks.training.settings import computes_on_gpu, precision_in_effect
from tempcons.networks.weights.registry import why_unavailable
from tempcons.run.hydra_files import files_of_job
from tempcons.run.record import code_digests
from tempcons.run.start import run
from tempcons.run.sweep.gpu import reserve_gpu
from tempcons.run.sweep.history import note_launch
from tempcons.run.sweep.launchers import check_devices
from tempcons.run.sweep.names import job_key, run_name
from tempcons.run.sweep.search import Objectives, is_search, objective_names, select_objectives

log = logging.getLogger(__name__)

STATUS, METRICS = "status.json", "metrics.json"


def run_job(config: DictConfig, folder: Path) -> Objectives | None:
    """Run a job unless it is finished, and in a search return the values of ``sweep.objectives``.

    A job that fails records its error and returns None, so that the other jobs continue. One that needs weights which
    nobody has published counts as skipped, as repeating it wouldn't help.
    """
    hydra = HydraConfig.get()
    (folder / STATE).mkdir(exist_ok=True)
    # A job on a cluster may outlive the command that started it.
    with FileLock(folder / STATE / "job.lock"), files_of_job(config, folder):
        try:
            with explain_unwritable():
                note_launch(folder, job_origin().overrides)
                check_devices(config, hydra)
                with reserve_gpu(config.trainer.accelerator):
                    metrics = run_once(config, folder)
        except Exception as error:
            if "logged" in read_status(folder):  # it only lacked a further log, and stays finished
                with report_errors():
                    raise
            write_bookkeeping(folder, STATUS, _status_after(error, folder))
            return None
    if not is_search(hydra):
        return None
    with report_errors():  # the sweeper would go on after an exception, but not after an exit
        return select_objectives(metrics, objective_names(config, hydra), is_first=hydra.job.num == 0)


def _status_after(error: Exception, folder: Path) -> dict[str, str]:
    """Log the error that is being handled, and return the status of the job that it has ended."""
    missing = error.names if isinstance(error, MissingWeightsError) else []
    if reason := "; ".join(filter(None, map(why_unavailable, missing))):
        log.warning("%s is skipped: %s", folder.name, reason)
        return {"state": "skipped", "error": reason}
    cause = first_cause(error)
    text = describe_error(cause)
    log.error("%s failed: %s", folder.name, text, exc_info=not isinstance(cause, TempconsError))
    return {"state": "failed", "error": text, "traceback": traceback.format_exc()}


def run_once(config: DictConfig, folder: Path) -> dict[str, float]:
    """Run the job in ``folder`` unless it is finished and logged, and return its metrics.

    Its GPU must be reserved, because this looks at the card.
    """
    status = read_status(folder)
    # The job's key can't know whether the card works, and whether it has bfloat16.
    on_gpu = computes_on_gpu(config)
    hardware = make_key("hardware", {"gpu": on_gpu, "precision": precision_in_effect(config.trainer.precision, on_gpu)})
    # The folder is named after the settings, unless the user has set hydra.sweep.subdir.
    code = code_key(config, job_origin().folders) + job_key(config) + hardware
    logger_settings: Any = OmegaConf.to_container(config.logger, resolve=True)
    destinations = log_destinations(logger_settings)
    if status["state"] == "done":
        logged = set(status.get("logged", []))
        if status.get("code") != code:
            log.info("%s was finished with other code, settings or hardware, running it again", folder.name)
        elif not (folder / RECORD).exists():
            log.info("%s has lost its %s, running it again", folder.name, RECORD)
        elif destinations <= logged:
            log.info("%s is already finished, skipping it", folder.name)
            return status["metrics"]
        else:
            log.info("%s was finished with other loggers, logging it from the cache", folder.name)
            destinations |= logged
    if status.get("code") != code:
        move_others_aside(folder, STATUS)
        (folder / STATUS).unlink(missing_ok=True)
    if "project" in config.logger and not config.logger.get("group", "absent"):
        OmegaConf.update(config, "logger.group", folder.parent.name)
    name_after_settings(config, folder)
    begin_attempt(folder, code)
    staying = [*named_inputs(config), *(folder / name for name in (*SETTINGS, LOG))]
    with claim_folder(folder, staying, makes_room=True):
        metrics = run(config, folder)
    done = {"state": "done", "code": code, "logged": sorted(destinations), "metrics": metrics}
    write_bookkeeping(folder, STATUS, done)
    return metrics


def name_after_settings(config: DictConfig, folder: Path) -> None:
    """Name the W&B run of the job in ``folder`` after its swept settings, unless it has a name."""
    if "project" in config.logger and not config.logger.get("name", "absent"):
        config.logger.name = run_name(folder)


def job_origin() -> Origin:
    """Return what Hydra composed this job's configuration from."""
    return Origin.of_job(HydraConfig.get())


def code_key(config: DictConfig, folders: Sequence[Path]) -> str:
    """Hash our code, weights and libraries, the edits' files, and the user's code and effects."""
    settings: Any = OmegaConf.to_container(config, resolve=True)
    return make_key("code", code_digests(settings, Catalogue(tuple(folders))))


def read_status(folder: Path) -> dict[str, Any]:
    """Read a job's status. ``state`` is "missing" if the job didn't end or its files are damaged."""
    try:
        status = json.loads((folder / STATUS).read_text(encoding="utf-8"))
        is_whole = status["state"] != "done" or has_metrics(folder)
    except OSError, ValueError, KeyError, TypeError:
        return {"state": "missing"}
    return status if is_whole else {"state": "missing"}


def has_metrics(folder: Path) -> bool:
    """Return whether a run's folder has an undamaged ``metrics.json``."""
    try:
        return "direct" in json.loads((folder / METRICS).read_text(encoding="utf-8"))
    except OSError, ValueError, TypeError:
        return False
