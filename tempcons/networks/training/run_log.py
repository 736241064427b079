"""Logging of a run: every logger gets the curves of both phases on one axis, and the final metrics."""

import glob
from collections import defaultdict
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any

from pytorch_lightning.loggers import Logger
from pytorch_lightning.utilities import rank_zero_only

from tempcons.base.runtime.events import CurvePoint, EpochPoint, Event, emit, subscribe
from tempcons.base.runtime.folder_claim import reserve_in
from tempcons.base.runtime.run_files import LOGGER_FILES
from tempcons.base.settings.components import Component
from tempcons.networks.training.callbacks import VALIDATION_KEYS
from tempcons.networks.training.logger_settings import CURVES_FILE
from tempcons.networks.training.ranks import as_rank_zero

PHASES = ("phase1", "phase2")
Rows = Sequence[Mapping[str, float]]


class RunLog(ExitStack):
    """Feeds the loggers of one run. If the run fails, they are still closed, and told so.

    Args:
        loggers: Lightning loggers. Those that take ``save_dir`` or ``settings`` get the following two by default.
        folder: the folder that the run writes to.
        settings: the run's settings as plain values.
    """

    def __init__(self, loggers: Sequence[Component], folder: Path, settings: dict[str, Any]) -> None:
        super().__init__()
        self.folder = folder
        self.id = str(folder)
        self.points: dict[tuple[str, float], dict[str, float]] = {}  # the curve's points, by phase and step in it
        self.last_values: dict[str, float] = {}  # of every key that was logged, as in the summary of a W&B run
        self._first_steps: dict[str, float] = {}  # the step at which each phase starts on their common axis
        self._loggers: list[Logger] = []
        with ExitStack() as stack:
            stack.enter_context(as_rank_zero())
            for component in loggers:
                logger: Logger = component.build(Logger, save_dir=str(folder), settings=settings)
                self._loggers.append(logger)
                stack.push(partial(_finalize, logger))
                if logger.log_dir and Path(logger.log_dir).is_relative_to(folder):
                    subfolder = glob.escape(Path(logger.log_dir).relative_to(folder).as_posix())
                    reserve_in(folder, *(f"{subfolder}/{name}" for name in LOGGER_FILES))
                logger.log_hyperparams(settings)
            stack.enter_context(subscribe(self._on_event))
            self.push(stack.pop_all())

    def _on_event(self, event: Event) -> None:
        if not isinstance(event, CurvePoint | EpochPoint) or event.run != self.id:
            return
        phase = event.phase
        step = event.step if isinstance(event, EpochPoint) else event.values["step"]
        if phase not in self._first_steps:
            self._first_steps[phase] = self._last_step
        position = self._first_steps[phase] + step
        if isinstance(event, EpochPoint):
            values = {"step": step + 1} | event.values  # the steps done, as in a recorded epoch
            self._log({f"{phase}-{name}": value for name, value in values.items()}, position)
        elif (phase, step) not in self.points:
            self.points[phase, step] = event.values | {"step": position, "train/phase": PHASES.index(phase) + 1}
            self._log(self.points[phase, step], position)

    @property
    def _last_step(self) -> float:
        return max((point["step"] for point in self.points.values()), default=0)

    def _log(self, values: Mapping[str, float], step: float) -> None:
        self.last_values |= values
        for logger in self._loggers:
            logger.log_metrics(dict(values), int(step))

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
        """Return the loggers for the Trainer of "phase1" or "phase2"."""
        return [PhaseLogger(self.id, phase, self._loggers[0])] if self._loggers else []

    def log_epochs(self, phase: str, epochs: Rows, is_reused: bool) -> None:
        """Note the epochs of a finished phase. The loggers have seen them already, unless it came from the cache."""
        for epoch in epochs:
            self.last_values |= {f"{phase}-{name}": value for name, value in epoch.items()}
            if is_reused:  # Lightning logs an epoch at the index of its last step
                self._on_event(EpochPoint(self.id, phase, int(epoch["step"]) - 1, dict(epoch)))

    def log_settings(self, settings: dict[str, Any]) -> None:
        """Add settings that are known only once the run has seen its video."""
        for logger in self._loggers:
            logger.log_hyperparams(settings)

    def log_results(self, metrics: Mapping[str, float], files: Mapping[str, Path]) -> None:
        """Log the final metrics at the last step. A logger with a method of this name gets the files too."""
        self.last_values |= metrics
        for logger in self._loggers:
            if hasattr(logger, "log_results"):
                logger.log_results(metrics, files)
            else:
                logger.log_metrics(dict(metrics), int(self._last_step))


def write_curves(folder: Path, points: Rows, epochs: Mapping[str, Rows]) -> None:
    """Write the points of the training curve to ``curves.csv``, and each phase's epochs to ``epochs.csv``."""
    import pandas as pd

    rows = [{"phase": phase, **epoch} for phase in epochs for epoch in epochs[phase]]
    if points:
        pd.DataFrame(points).to_csv(folder / CURVES_FILE, index=False)
    if rows:
        pd.DataFrame(rows).to_csv(folder / "epochs.csv", index=False)


def _finalize(logger: Logger, kind: type[BaseException] | None, *_: object) -> None:
    logger.finalize("success" if kind is None else "interrupted" if kind is KeyboardInterrupt else "failed")


class PhaseLogger(Logger):
    """Passes what a phase logs on to the :class:`RunLog`, also from another process.

    The run's loggers outlive the phase's Trainer, which would close them. Other attributes, such as ``experiment``, are
    those of the run's first logger.
    """

    def __init__(self, run: str, phase: str, first: Logger) -> None:
        self.run = run
        self.phase = phase
        self.first = first

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_") or name == "first":  # while it is unpickled
            raise AttributeError(name)
        return getattr(self.first, name)

    @property
    def name(self) -> str:
        return ""  # ModelCheckpoint appends it to the Trainer's folder, which is the phase's already

    @property
    def version(self) -> str:
        return ""

    def log_hyperparams(self, params: Any, *args: Any, **kwargs: Any) -> None:
        """The run has logged its settings."""

    @rank_zero_only
    def log_metrics(self, metrics: dict[str, float], step: int | None = None) -> None:
        values = {name: float(value) for name, value in metrics.items() if name not in VALIDATION_KEYS}
        if values.keys() - {"epoch"}:
            emit(EpochPoint(self.run, self.phase, step or 0, values))
