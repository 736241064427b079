"""Logging of a run: one W&B run for both phases, and the same values as CSV files."""

from __future__ import annotations

import os
import re
import secrets
import sys
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from tempcons.cache import make_key
from tempcons.errors import ConfigError
from tempcons.runtime.events import CurvePoint, Event, subscribe

if TYPE_CHECKING:  # Lightning takes seconds to import, and settings are checked before that
    from pytorch_lightning.loggers import Logger

PHASES = ("phase1", "phase2")
MODES = ("offline", "online", "disabled")
MODE_ALIASES = {"": "offline", "dryrun": "offline", "run": "online", "shared": "online"}  # other values of WANDB_MODE
CURVES_FILE = "curves.csv"
INTERRUPTED_EXIT_CODE = 130
# W&B's messages for an invalid API key, which doesn't always have its own exception type.
WRONG_KEY_PATTERN = r"\b401\b|unauthorized|not logged in"


@dataclass(frozen=True)
class LoggerConfig:
    """W&B settings. CSV files are always written."""

    wandb: str  # "offline" (no account, no network), "online" or "disabled"
    project: str
    group: str | None  # name of the sweep
    tags: list[str]
    entity: str | None = None  # user or team; None: the account's default
    name: str | None = None  # None: the name of the run's folder

    def __post_init__(self) -> None:
        if self.mode not in MODES:
            remedy = f"known: {', '.join(MODES)}; the default is WANDB_MODE"
            raise ConfigError("config", f"logger.wandb = {self.wandb!r}", remedy)

    @property
    def mode(self) -> str:
        """One of ``MODES``."""
        return MODE_ALIASES.get(self.wandb, self.wandb)


class RunLog:
    """Logs the curves and results of one run. If the run fails, the W&B run is still closed, and marked as failed."""

    def __init__(self, config: LoggerConfig, folder: Path, settings: dict[str, Any]) -> None:
        self.folder, self.id = folder, str(folder)
        self.points: dict[tuple[str, float], dict[str, float]] = {}  # by phase and step within it
        self._first_steps: dict[str, float] = {}  # of each phase, on the axis through both
        with ExitStack() as stack:
            self.wandb = None
            if config.mode != "disabled":
                is_nested = stack.enter_context(wandb_session(config.mode))
                self.wandb = start_wandb(config, folder, settings, is_nested=is_nested)
            stack.enter_context(subscribe(self._log_point))
            self._resources = stack.pop_all()

    def __enter__(self) -> RunLog:
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        with self._resources:
            if self.wandb is not None:
                self.wandb.finish(INTERRUPTED_EXIT_CODE if kind is KeyboardInterrupt else int(kind is not None))

    def _log_point(self, event: Event) -> None:
        if not isinstance(event, CurvePoint) or event.run != self.id:
            return
        phase, step = event.phase, event.values["step"]
        if phase not in self._first_steps:
            self._first_steps[phase] = max((point["step"] for point in self.points.values()), default=0)
        if (phase, step) not in self.points:
            position = {"step": self._first_steps[phase] + step, "train/phase": PHASES.index(phase) + 1}
            self.points[phase, step] = event.values | position
            if self.wandb is not None:
                self.wandb.log(event.values | position)

    def gradient_fractions(self) -> dict[str, dict[str, float]]:
        """Return by phase and loss term its gradient norms, summed over the steps, as a fraction of all terms'."""
        sums: dict[str, dict[str, float]] = defaultdict(lambda: defaultdict(float))
        for (phase, _), point in self.points.items():
            for key, norm in point.items():
                if key.startswith("gradient/"):
                    sums[phase][key.removeprefix("gradient/")] += norm
        return {
            phase: {term: norm / (sum(norms.values()) or 1) for term, norm in norms.items()}
            for phase, norms in sums.items()
        }

    def loggers(self, phase: str) -> list[Logger]:
        """Return the Lightning loggers for the values per epoch of "phase1" or "phase2"."""
        if self.wandb is None:
            return []
        from pytorch_lightning.loggers import WandbLogger

        return [WandbLogger(experiment=self.wandb, prefix=phase)]

    def log_epochs(self, folders: Mapping[str, Path], reused: Collection[Path]) -> None:
        """Write ``curves.csv`` and ``epochs.csv``, and send the epochs of cached phases to W&B."""
        import pandas as pd

        from tempcons.training.callbacks import load_epochs

        if self.points:
            pd.DataFrame(self.points.values()).to_csv(self.folder / CURVES_FILE, index=False)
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
        sweep_id, session.settings.sweep_id = session.settings.sweep_id, None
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


def start_wandb(
    config: LoggerConfig, folder: Path, settings: dict[str, Any], deleted: int = 0, is_nested: bool = False
) -> Any:
    """Start a W&B run. A restarted job of a sweep resumes its previous run.

    Args:
        deleted: number of this job's runs that were deleted on W&B, whose ids can't be reused.
        is_nested: the calling program has a run, to which WANDB_RUN_ID refers.

    Raises:
        ConfigError: in online mode, if there is no account, the API key is wrong, or W&B is unreachable.
    """
    import wandb

    in_sweep = bool(config.group)
    job = {"group": config.group, "name": folder.name, **({"deleted": deleted} if deleted else {})}
    try:
        run = wandb.init(
            project=config.project or None,
            entity=config.entity or None,
            group=config.group or None,
            tags=config.tags,
            name=config.name or folder.name,
            id=make_key("wandb", job) if in_sweep else secrets.token_hex(8) if is_nested else None,
            reinit="create_new",  # leaves wandb.run to the calling program
            resume="allow" if in_sweep and config.mode == "online" else None,
            dir=str(folder),
            mode=config.mode,  # type: ignore[arg-type]
            config=settings,
            settings=wandb.Settings(console="off"),
        )
    except wandb.errors.UsageError as error:
        what = f"W&B online needs an account ({error})"
        raise ConfigError("logger", what, "log in, or logger.wandb=offline") from error
    except wandb.errors.CommError as error:
        if in_sweep and "previously created and deleted" in str(error):
            return start_wandb(config, folder, settings, deleted + 1, is_nested)
        reason = str(error).splitlines()[0]
        if isinstance(error, wandb.errors.AuthenticationError) or re.search(WRONG_KEY_PATTERN, reason, re.IGNORECASE):
            what = f"W&B doesn't accept the key ({reason})"
            raise ConfigError("logger", what, "wandb login --relogin, or logger.wandb=offline") from error
        raise ConfigError(
            "logger", f"can't start a W&B run ({reason})", "logger.wandb=offline, then wandb sync"
        ) from error
    for section in ("train", "estimate", "gradient"):
        run.define_metric(f"{section}/*", step_metric="step")
    for phase in PHASES:
        run.define_metric(f"{phase}-*", step_metric=f"{phase}-epoch")
        for name in ("e_warp", "lpips", "sharpness"):  # no automatic panels: these keys don't say "estimate"
            run.define_metric(f"{phase}-{name}", step_metric=f"{phase}-epoch", hidden=True)
    return run
