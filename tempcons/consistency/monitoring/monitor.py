"""Decides whether the phases are validated, and joins their curves with what happens after each training."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from pytorch_lightning import Callback

from tempcons.base.frames import Frames
from tempcons.base.runtime.events import CurvePoint, emit
from tempcons.consistency.monitoring.curves import (
    CurveRecord,
    ValidationSchedule,
    load_curve,
    validation_metrics,
    validation_point,
)
from tempcons.consistency.monitoring.measuring import Measurements
from tempcons.consistency.monitoring.validation import MONITORED
from tempcons.networks.training.callbacks import EpochRecord
from tempcons.networks.training.settings import TrainerConfig

# With one of these Trainer arguments, the user has chosen when to validate.
OWN_SCHEDULE = {"val_check_interval", "check_val_every_n_epoch"}


@dataclass
class Monitor:
    """Validates the phases on one video, and records their curves."""

    measurements: Measurements
    trainer: TrainerConfig
    every_epochs: int  # epochs between validations; 0 disables them
    log_id: str | None  # identifies the log that receives the curves
    log_gradients: bool  # record each loss term's gradient norm
    final_phase: str = "phase2"
    _last_points: dict[str, dict[str, float]] = field(default_factory=dict, init=False)  # where each curve ends

    @property
    def validates(self) -> bool:
        """Whether a training runs Lightning's validation loop."""
        is_wanted = self.every_epochs or self._has_monitoring_callback or self._has_own_schedule
        return bool(self.trainer.arguments.get("limit_val_batches", is_wanted))

    @property
    def _has_monitoring_callback(self) -> bool:
        return any(key in MONITORED for key in self.trainer.monitored.values())

    @property
    def _has_own_schedule(self) -> bool:
        return not OWN_SCHEDULE.isdisjoint(self.trainer.arguments)

    def callbacks(self, phase: str, folder: Path, follows_phase1: bool) -> list[Callback]:
        """Return the callbacks that validate a phase, and write its curve into a folder."""
        callbacks: list[Callback] = []
        if self.validates and not self._has_own_schedule:
            every_epochs = 1 if self._has_monitoring_callback else max(self.every_epochs, 1)
            callbacks.append(ValidationSchedule(every_epochs))
        start = self._known_start(follows_phase1)
        return [*callbacks, CurveRecord(self.log_id, phase, folder, start, self.log_gradients), EpochRecord(folder)]

    def _known_start(self, follows_phase1: bool) -> dict[str, float] | None:
        """Return the validation metrics before a phase, or None if they must be measured."""
        if follows_phase1:
            point = self._last_points.get("phase1")
            return validation_metrics(point) if point else None
        # The curve starts at the direct edit, even if phase 1's MLP starts at solved residuals.
        return self.measurements.validation.start if self.validates else None

    def read_curve(self, phase: str, folder: Path) -> None:
        """Find the end of a finished phase's curve, from which :meth:`extend_curve` goes on."""
        if self.log_id is not None and self.validates:
            self._last_points[phase] = load_curve(folder)[-1]

    def extend_curve(self, phase: str, label: str, frames: Frames | None) -> None:
        """Validate a result that was changed after training, as one more step of the curve, with ``val/LABEL`` = 1.

        Args:
            frames: all frames of the video. None repeats the last values.
        """
        if phase not in self._last_points:
            return
        metrics = validation_metrics(self._last_points[phase]) if frames is None else self.measurements.validate(frames)
        self._add_step(phase, label, metrics)

    def end_curve(self, summary: Mapping[str, Any]) -> None:
        """Add a last step with the result's row of the final table, which the steps before it only estimate."""
        if self.final_phase in self._last_points:
            names = validation_metrics(self._last_points[self.final_phase])
            metrics = {name: summary[name] for name in names if summary[name] is not None}
            self._add_step(self.final_phase, "table", metrics)

    def _add_step(self, phase: str, label: str, metrics: Mapping[str, float]) -> None:
        point = validation_point(self._last_points[phase]["step"] + 1, metrics)
        self._last_points[phase] = point
        if phase == self.final_phase:  # otherwise the next phase's first point shows these values
            emit(CurvePoint(self.log_id, phase, point | {f"val/{label}": 1}))
