"""Logging of a run: one W&B run and one CSV file for both phases."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal

from tempcons.cache import make_key
from tempcons.errors import ConfigError

if TYPE_CHECKING:  # Lightning takes seconds to import, and settings are checked before that
    from pytorch_lightning.loggers import Logger

INTERRUPTED_EXIT_CODE = 130
# W&B's messages for an invalid API key, which doesn't always have its own exception type.
WRONG_KEY_PATTERN = r"\b401\b|unauthorized|not logged in"


@dataclass(frozen=True)
class LoggerConfig:
    """W&B settings. CSV files are always written."""

    wandb: Literal["offline", "online", "disabled"]  # "offline" (no account, no network), "online" or "disabled"
    project: str
    group: str | None  # name of the sweep
    tags: list[str]


class RunLog:
    """Logs the curves and results of one run. If the run fails, the W&B run is still closed, and marked as failed."""

    def __init__(self, config: LoggerConfig, folder: Path, settings: dict[str, Any]) -> None:
        self.folder = folder
        self.wandb = None if config.wandb == "disabled" else start_wandb(config, folder, settings)

    def __enter__(self) -> RunLog:
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        if self.wandb is not None:
            self.wandb.finish(exit_code=INTERRUPTED_EXIT_CODE if kind is KeyboardInterrupt else int(kind is not None))

    def loggers(self, phase: str) -> list[Logger]:
        """Return the Lightning loggers for the training curves of "phase1" or "phase2"."""
        if self.wandb is None:
            return []
        from pytorch_lightning.loggers import WandbLogger

        return [WandbLogger(experiment=self.wandb, prefix=phase)]

    def log_epochs(self, folders: Mapping[str, Path], reused: Collection[Path]) -> None:
        """Write all phases' losses and metrics to ``epochs.csv``, and send those of cached phases to W&B too."""
        import pandas as pd

        from tempcons.training.callbacks import load_epochs

        epochs = [(phase, epoch) for phase, folder in folders.items() for epoch in load_epochs(folder)]
        if epochs:
            rows = [{"phase": phase, **epoch} for phase, epoch in epochs]
            pd.DataFrame(rows).to_csv(self.folder / "epochs.csv", index=False)
        for phase, epoch in epochs:
            if self.wandb is not None and folders[phase] in reused:
                self.wandb.log({f"{phase}-{name}": value for name, value in epoch.items()})

    def log_results(self, metrics: Mapping[str, float], files: Mapping[str, Path]) -> None:
        """Send the final metrics, videos and images to W&B."""
        if self.wandb is None:
            return
        import wandb

        self.wandb.summary.update(dict(metrics))
        media: dict[str, Callable[[str], Any]] = {".mp4": partial(wandb.Video, format="mp4"), ".png": wandb.Image}
        self.wandb.log({name: media[path.suffix](str(path)) for name, path in files.items() if path.suffix in media})


def start_wandb(config: LoggerConfig, folder: Path, settings: dict[str, Any], deleted: int = 0) -> Any:
    """Start a W&B run. A restarted job of a sweep resumes its previous run.

    Args:
        deleted: number of this job's runs that were deleted on W&B, whose ids can't be reused.

    Raises:
        ConfigError: in online mode, if there is no account, the API key is wrong, or W&B is unreachable.
    """
    if config.wandb == "offline":
        # Error reporting would make a DNS request.
        os.environ["WANDB_ERROR_REPORTING"] = "false"
    os.environ.setdefault("WANDB_SILENT", "true")
    import wandb

    in_sweep = config.group is not None
    job = {"group": config.group, "name": folder.name, **({"deleted": deleted} if deleted else {})}
    try:
        run = wandb.init(
            project=config.project,
            group=config.group,
            tags=config.tags,
            name=folder.name,
            id=make_key("wandb", job) if in_sweep else None,
            resume="allow" if in_sweep and config.wandb == "online" else None,
            dir=str(folder),
            mode=config.wandb,  # type: ignore[arg-type]
            config=settings,
            settings=wandb.Settings(console="off"),
        )
    except wandb.errors.UsageError as error:
        what = f"W&B online needs an account ({error})"
        raise ConfigError("logger", what, "log in, or logger.wandb=offline") from error
    except wandb.errors.CommError as error:
        if in_sweep and "previously created and deleted" in str(error):
            return start_wandb(config, folder, settings, deleted + 1)
        reason = str(error).splitlines()[0]
        if isinstance(error, wandb.errors.AuthenticationError) or re.search(WRONG_KEY_PATTERN, reason, re.IGNORECASE):
            what = f"W&B doesn't accept the key ({reason})"
            raise ConfigError("logger", what, "wandb login --relogin, or logger.wandb=offline") from error
        raise ConfigError(
            "logger", f"can't start a W&B run ({reason})", "logger.wandb=offline, then wandb sync"
        ) from error
    for phase in ("phase1", "phase2"):
        run.define_metric(f"{phase}-*", step_metric=f"{phase}-epoch")
    return run
