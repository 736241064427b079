"""The default logger: one W&B run for both phases, with the final metrics in its summary, and the videos."""

import os
import re
import secrets
import sys
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path
from typing import Any

from pytorch_lightning.loggers import WandbLogger

from tempcons.base.runtime.run_files import final_folder
from tempcons.base.settings.typed import build_dataclass
from tempcons.errors import ConfigError
from tempcons.networks.training.callbacks import VALIDATED
from tempcons.networks.training.job_log import is_uploaded, job_run_id, renew_run_id, supersede_offline_logs
from tempcons.networks.training.logger_settings import WandbConfig
from tempcons.networks.training.run_log import PHASES

EXIT_CODES = {"success": 0, "failed": 1, "interrupted": 130}
# W&B's messages for an invalid API key, which doesn't always have its own exception type.
WRONG_KEY_PATTERN = r"\b401\b|unauthorized|not logged in"
# For each kind of row, the keys that give its position: the training curve, and the epochs of each phase.
AXES = (("train/phase", "step"), *((f"{phase}-step",) for phase in PHASES))


class WandbRunLogger(WandbLogger):
    """Starts a W&B run of its own, next to any that the calling program has, and ends it in :meth:`finalize`.

    Args:
        save_dir: the run's folder.
        settings: the run's settings as plain values.
        options: those of :class:`~tempcons.networks.training.logger_settings.WandbConfig`.
    """

    def __init__(self, save_dir: str, settings: dict[str, Any], **options: Any) -> None:
        config = build_dataclass(WandbConfig, options, "logger")
        self._initial_settings = set(settings)
        folder = final_folder(Path(save_dir))
        is_job = job_run_id(folder) is not None
        with ExitStack() as stack:
            is_nested = stack.enter_context(wandb_session(config.mode))
            # A job that is killed must find its log again. W&B gives each log a new folder, so it replaces nothing.
            run = start_wandb(config, folder if is_job else Path(save_dir), settings, is_nested=is_nested)
            super().__init__(experiment=run, save_dir=save_dir)
            # A resumed run's summary holds the last value of each key that reached W&B, even if the job was killed.
            self._uploaded = positions(dict(run.summary)) if run.resumed and is_job else {}
            self._session = stack.pop_all()

    def __getstate__(self) -> dict[str, Any]:
        return super().__getstate__() | {"_session": ExitStack()}  # another process only attaches to the run

    def log_hyperparams(self, params: Any) -> None:
        """Add the settings that the run wasn't started with. W&B's agent forbids setting its own again."""
        if added := {name: value for name, value in params.items() if name not in self._initial_settings}:
            self.experiment.config.update(added, allow_val_change=True)

    def log_metrics(self, metrics: Mapping[str, float], step: int | None = None) -> None:
        """Log a row, unless an earlier attempt at the job has. Its own step is the axis of its panels."""
        if all(position > self._uploaded.get(axis, ()) for axis, position in positions(metrics).items()):
            self.experiment.log(dict(metrics))

    def log_results(self, metrics: Mapping[str, float], files: Mapping[str, Path]) -> None:
        """Put the final metrics into the summary, and upload videos and images."""
        import wandb

        self.experiment.summary.update(dict(metrics))
        media: dict[str, Callable[[str], Any]] = {".mp4": partial(wandb.Video, format="mp4"), ".png": wandb.Image}
        self.experiment.log(
            {name: media[path.suffix](str(path)) for name, path in files.items() if path.suffix in media}
        )

    def finalize(self, status: str) -> None:
        with self._session:
            self.experiment.finish(EXIT_CODES[status])


def positions(row: Mapping[str, float]) -> dict[tuple[str, ...], tuple[float, ...]]:
    """Return a row's position on each of the ``AXES`` that it has."""
    return {axis: tuple(row[key] for key in axis) for axis in AXES if all(key in row for key in axis)}


@contextmanager
def wandb_session(mode: str) -> Iterator[bool]:
    """Share the W&B session of the calling program, or else have one that ends with this context.

    Yields:
        Whether the program has an active run of its own.
    """
    is_shared = "WANDB_SERVICE" in os.environ  # W&B sets this when a session starts
    if not is_shared:
        os.environ.setdefault("WANDB_SILENT", "true")
        if mode == "offline":
            os.environ["WANDB_ERROR_REPORTING"] = "false"  # it would make a DNS request
    import wandb

    if is_shared and (session := wandb.setup()).most_recent_active_run is not None:
        # An agent's trial is the program's run. While the session names a sweep, W&B gives every run the trial's id.
        sweep_id = session.settings.sweep_id
        session.settings.sweep_id = None
        try:
            yield True
        finally:
            session.settings.sweep_id = sweep_id
        return
    hooks = sys.exit, sys.excepthook  # a session replaces them, and its teardown leaves them so
    try:
        yield False
    finally:
        if not is_shared and "WANDB_SERVICE" in os.environ and wandb.setup().most_recent_active_run is None:
            wandb.teardown()
            sys.exit, sys.excepthook = hooks


def start_wandb(config: WandbConfig, folder: Path, settings: dict[str, Any], is_nested: bool = False) -> Any:
    """Start a W&B run. A restarted job of a sweep resumes its run online, and replaces its log offline.

    Args:
        is_nested: the calling program has a run, to which WANDB_RUN_ID refers.

    Raises:
        ConfigError: in online mode, if there is no account, the API key is wrong, or W&B is unreachable.
    """
    import wandb

    if job_run_id(folder):
        if config.mode == "offline" and is_uploaded(folder):  # only W&B knows which points it has
            renew_run_id(folder)
        supersede_offline_logs(folder)
    job_id = job_run_id(folder)
    inherited_tags = filter(None, os.environ.get("WANDB_TAGS", "").split(","))
    try:
        run = wandb.init(
            project=config.project or None,
            entity=config.entity or None,
            group=config.group or None,
            tags=list(dict.fromkeys([*config.tags, *inherited_tags])),
            name=config.name or final_folder(folder).name,
            id=job_id or (secrets.token_hex(8) if is_nested else None),
            reinit="create_new",  # leaves wandb.run to the calling program
            resume="allow" if job_id and config.mode == "online" else None,
            dir=str(folder),  # not WANDB_DIR: a repeated job must find its earlier logs
            mode=config.mode,  # type: ignore[arg-type]
            config=settings,
            settings=wandb.Settings(console="off", symlink=False),
        )
    except wandb.errors.UsageError as error:
        what = f"W&B online needs an account ({error})"
        raise ConfigError("logger", what, "log in, or set logger.wandb=offline") from error
    except wandb.errors.CommError as error:
        if job_id and "previously created and deleted" in str(error):  # W&B never reuses its id
            renew_run_id(folder)
            return start_wandb(config, folder, settings, is_nested)
        reason = str(error).splitlines()[0]
        if isinstance(error, wandb.errors.AuthenticationError) or re.search(WRONG_KEY_PATTERN, reason, re.IGNORECASE):
            what = f"W&B doesn't accept the key ({reason})"
            raise ConfigError("logger", what, "run wandb login --relogin, or set logger.wandb=offline") from error
        raise ConfigError(
            "logger", f"can't start a W&B run ({reason})", "set logger.wandb=offline, and upload later with wandb sync"
        ) from error
    for section in ("train", "val", "estimate", "gradient", "lr"):
        run.define_metric(f"{section}/*", step_metric="step")
    for phase in PHASES:
        run.define_metric(f"{phase}-*", step_metric=f"{phase}-step")  # a callback may log several times in an epoch
        for name in ("epoch", *VALIDATED):  # val/* has the panels of these
            run.define_metric(f"{phase}-{name}", step_metric=f"{phase}-step", hidden=True)
    return run
