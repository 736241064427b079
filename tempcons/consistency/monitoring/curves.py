"""The training curve of a phase: each step's losses and learning rates, and the validation at a few steps."""

import json
import math
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import pytorch_lightning as pl
import torch
from torch import Tensor

from tempcons.base.runtime.events import CurvePoint, emit
from tempcons.networks.training.preconditioner import without_preconditioning

CURVE_FILE = "curve.jsonl"
INTERVALS = 3  # A phase of one epoch is validated at the end of each of this many intervals.


class ValidationSchedule(pl.Callback):
    """Makes Lightning validate after every n-th epoch and after the last step. A single epoch is split into thirds.

    ``val_check_interval`` would miss the last step, unless it happened to divide the length of an epoch.
    """

    def __init__(self, every_epochs: int) -> None:
        self.every_epochs = every_epochs
        self.step_before = 0

    def on_train_batch_start(self, trainer: pl.Trainer, *_: Any) -> None:
        self.step_before = trainer.global_step

    def on_train_batch_end(self, trainer: pl.Trainer, *_: Any) -> None:
        intervals = INTERVALS if trainer.max_epochs == 1 else 1
        steps = int(trainer.estimated_stepping_batches)
        ends = {index * steps // intervals for index in range(1, intervals + 1)}
        is_due = trainer.global_step in ends - {self.step_before}  # a batch may only have accumulated gradients
        is_due |= trainer.is_last_batch and (trainer.current_epoch + 1) % self.every_epochs == 0
        trainer.val_check_batch = 1 if is_due else trainer.num_training_batches + 1


class CurveRecord(pl.Callback):
    """Appends one point per step to ``curve.jsonl``, and emits it. Point n describes the weights after n steps.

    With several devices, only the first device's losses are recorded.

    Args:
        run, phase: see :class:`~tempcons.base.runtime.events.CurvePoint`.
        folder: the phase's cache folder.
        start: the validation metrics before the phase, if they are known.
        gradients: also record the norm of each loss term's gradient, at the cost of one backward pass per term.
    """

    def __init__(
        self, run: str | None, phase: str, folder: Path, start: dict[str, float] | None, gradients: bool
    ) -> None:
        self.run = run
        self.phase = phase
        self.folder = folder
        self.gradients = gradients
        self.validated = {} if start is None else {0: start}  # the validation metrics by step

    def state_dict(self) -> dict[str, Any]:
        return {"validated": self.validated}

    def load_state_dict(self, state_dict: dict[str, Any]) -> None:
        self.validated = state_dict["validated"]

    def on_fit_start(self, trainer: pl.Trainer, pl_module: Any) -> None:
        if trainer.is_global_zero:
            replay_curve(self.run, self.phase, self.folder)  # log the steps that ran before an interruption

    def on_train_start(self, trainer: pl.Trainer, pl_module: Any) -> None:
        if trainer.global_step == 0:
            self._validate_if_missing(trainer, pl_module)

    def on_validation_batch_end(self, trainer: pl.Trainer, pl_module: Any, outputs: Any, *_: Any, **__: Any) -> None:
        self.validated.setdefault(trainer.global_step, outputs)

    def on_train_epoch_end(self, trainer: pl.Trainer, pl_module: Any) -> None:
        pl_module.log_dict(self.validated.get(trainer.global_step, {}), sync_dist=trainer.world_size > 1)

    def on_before_backward(self, trainer: pl.Trainer, pl_module: Any, loss: Tensor) -> None:
        terms = pl_module.loss_terms
        pl_module.loss_terms = {}
        point = {"train/loss": loss.item()} | {f"train/loss_{name}": term.item() for name, term in terms.items()}
        point |= learning_rates(trainer.optimizers[0], self.phase)
        if self.gradients:
            with without_preconditioning(pl_module):
                norms = gradient_norms(terms, [weight for weight in pl_module.parameters() if weight.requires_grad])
            point |= {f"gradient/{name}": norm for name, norm in norms.items()}
        self._record_point(trainer, point)

    def on_fit_end(self, trainer: pl.Trainer, pl_module: Any) -> None:
        # Unlike on_train_end, this also runs if the fit was resumed after its last step. The module is on the CPU now.
        self._validate_if_missing(trainer, pl_module.to(trainer.strategy.root_device))
        self._record_point(trainer, {})

    def _validate_if_missing(self, trainer: pl.Trainer, module: Any) -> None:
        """Measure the curve's first or last point, if Lightning's loop doesn't validate there."""
        if trainer.enable_validation and trainer.global_step not in self.validated:
            [batch] = trainer.datamodule.val_dataloader()  # type: ignore[attr-defined]
            self.validated[trainer.global_step] = module.measure(**batch)

    def _record_point(self, trainer: pl.Trainer, values: dict[str, float]) -> None:
        if trainer.is_global_zero:
            point = validation_point(trainer.global_step, self.validated.get(trainer.global_step, {})) | values
            with (self.folder / CURVE_FILE).open("a", encoding="utf-8") as file:
                file.write(json.dumps(point) + "\n")
            emit(CurvePoint(self.run, self.phase, point))


def learning_rates(optimiser: torch.optim.Optimizer, phase: str) -> dict[str, float]:
    """Return the rates of the next step, by keys such as ``lr/phase2`` and ``lr/phase2_kernel``."""
    rates = {}
    for group in optimiser.param_groups:
        name = f"{phase}_{group.get('setting', 'lr')}".removesuffix("_lr")
        rates[f"lr/{name}"] = float(group["lr"]) / group.get("scale", 1.0)
    return rates


def validation_point(step: float, metrics: Mapping[str, float]) -> dict[str, float]:
    """Return a point with the metrics that could be measured, as ``val/NAME`` and as its alias ``estimate/NAME``."""
    known = {name: value for name, value in metrics.items() if not math.isnan(value)}
    return {"step": step} | {prefix + name: value for prefix in ("val/", "estimate/") for name, value in known.items()}


def validation_metrics(point: Mapping[str, float]) -> dict[str, float]:
    """Return the metrics of a :func:`validation_point`."""
    return {key.removeprefix("val/"): value for key, value in point.items() if key.startswith("val/")}


def gradient_norms(terms: Mapping[str, Tensor], weights: Sequence[Tensor]) -> dict[str, float]:
    """Return the Euclidean norm of each scalar term's gradient with respect to all weights. The graph is kept."""
    norms = dict.fromkeys(terms, 0.0)
    for name, term in terms.items():
        if term.requires_grad:
            gradients = torch.autograd.grad(term, weights, retain_graph=True, materialize_grads=True)
            norms[name] = torch.stack([gradient.norm() for gradient in gradients]).norm().item()
    return norms


def load_curve(folder: Path) -> list[dict[str, float]]:
    """Load a phase's points in order. Steps that were repeated after an interruption occur once."""
    path = folder / CURVE_FILE
    lines = path.read_text(encoding="utf-8").splitlines() if path.exists() else []
    return list({point["step"]: point for point in map(json.loads, lines)}.values())


def replay_curve(run: str | None, phase: str, folder: Path) -> None:
    """Emit the recorded points of a phase, so that a cached phase is logged like one that trains."""
    for point in load_curve(folder):
        emit(CurvePoint(run, phase, point))
