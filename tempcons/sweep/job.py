"""One job of a sweep."""

import json
import logging
import traceback
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from filelock import FileLock
from omegaconf import DictConfig, OmegaConf

from tempcons.cache import hash_file, make_key, write_json
from tempcons.errors import ConfigError, TempconsError, near_names
from tempcons.settings.cli import CONF
from tempcons.settings.old_names import ENDS
from tempcons.sweep import names  # noqa: F401  registers the resolvers that conf/ uses
from tempcons.sweep.gpu import one_gpu

log = logging.getLogger(__name__)

STATUS, METRICS = "status.json", "metrics.json"
Objectives = float | tuple[float, ...]


def run_job(config: DictConfig, folder: Path) -> Objectives | None:
    """Run the pipeline, unless the job is finished; one that fails leaves the others alone, and returns None.

    Sweepers that search get the metrics that ``sweep.objectives`` names.
    """
    try:
        metrics = run_once(config, folder)
    except Exception as error:
        is_known = isinstance(error, TempconsError)
        text = str(error) if is_known else f"{type(error).__name__}: {error}"
        log.error("%s failed: %s", folder.name, text, exc_info=not is_known)
        write_json(folder / STATUS, {"state": "failed", "error": text, "traceback": traceback.format_exc()})
        return None
    return objectives(metrics, config.sweep.objectives)


def run(config: DictConfig, folder: Path) -> dict[str, float]:
    """Check the configuration, then run the pipeline."""
    # Not at the top: what is wrong with the settings is said before the seconds that the steps take to load.
    from tempcons.config import parse

    settings = parse(config)
    from tempcons import pipeline

    return pipeline.run(settings, folder)


def run_once(config: DictConfig, folder: Path) -> dict[str, float]:
    """Metrics of the job in ``folder``, which is run unless it is finished.

    The lock is for jobs that outlive the command that started them, as a cluster's do.

    Raises:
        ConfigError: the job wants several devices; in a sweep each has a job of its own.
    """
    if config.trainer.devices != 1:
        raise ConfigError("config", f"trainer.devices = {config.trainer.devices} in a sweep", "leave it at 1")
    with FileLock(folder / ".lock"):
        status, code = read_status(folder), code_key()
        if status["state"] == "done":
            if status.get("code") == code:
                log.info("%s is finished, not run again", folder.name)
                return status["metrics"]
            log.info("%s was finished by another version of the code, run again", folder.name)
        (folder / STATUS).unlink(missing_ok=True)
        if config.logger.group is None:
            OmegaConf.update(config, "logger.group", folder.parent.name)
        with one_gpu(config.trainer.accelerator):
            metrics = run(config, folder)
        write_json(folder / STATUS, {"state": "done", "code": code, "metrics": metrics})
        return metrics


def code_key() -> str:
    """16 hex digits of the package's code and networks, and of the edits, which ``edit.stack`` names only."""
    package = Path(__file__).parent.parent
    files = [path for kind in ("*.py", "*.yaml", "*.safetensors") for path in sorted(package.rglob(kind))]
    files += sorted((CONF / "edit").glob("*.yaml"))
    return make_key("code", {str(path.relative_to(package.parent)): hash_file(path) for path in files})


def read_status(folder: Path) -> dict[str, Any]:
    """How a job ended; ``state`` is "missing" where it didn't end or its files are damaged."""
    try:
        name = next((name for name in (STATUS, *ENDS) if (folder / name).exists()), STATUS)
        status = json.loads((folder / name).read_text(encoding="utf-8"))
        status["state"] = ENDS.get(name) or status["state"]
        if status["state"] == "done":
            json.loads((folder / METRICS).read_text(encoding="utf-8"))["direct"]
        return status
    except (OSError, ValueError, KeyError, TypeError):
        return {"state": "missing"}


def objectives(metrics: dict[str, float], searched: Sequence[str]) -> Objectives | None:
    """The metrics that a sweeper searches by, one or several; None if the job hasn't measured one of them."""
    for name in searched:
        if name not in metrics:
            log.warning("sweep.objectives: no metric %r; %s", name, near_names(name, metrics))
            return None
    found = tuple(metrics[name] for name in searched)
    return found[0] if len(found) == 1 else found
