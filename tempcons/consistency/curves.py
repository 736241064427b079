"""The training curve of a phase: the losses of each step, and estimates of E_warp and LPIPS at a few steps."""

import json
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import pytorch_lightning as pl
import torch
from torch import Tensor

from tempcons.base.runtime.events import CurvePoint, emit
from tempcons.consistency.epoch_metrics import EpochMetrics
from tempcons.networks.training.preconditioner import without_preconditioning

CURVE_FILE = "curve.jsonl"
INTERVALS = 4  # A phase is estimated before its first step, and at the end of each of this many intervals.


class CurveRecord(pl.Callback):
    """Appends one point per step to ``curve.jsonl``, and emits it. Point n describes the weights after n steps.

    With several devices, only the first device's losses are recorded.

    Args:
        run, phase: see :class:`~tempcons.base.runtime.events.CurvePoint`.
        folder: the phase's cache folder.
        metrics: makes the estimates, unless it is disabled.
        gradients: also record the norm of each loss term's gradient, at the cost of one backward pass per term.
    """

    def __init__(self, run: str | None, phase: str, folder: Path, metrics: EpochMetrics, gradients: bool) -> None:
        self.run, self.phase, self.folder, self.metrics, self.gradients = run, phase, folder, metrics, gradients
        self.point: dict[str, float] = {}

    def on_fit_start(self, trainer: pl.Trainer, pl_module: Any) -> None:
        if trainer.is_global_zero:
            replay_curve(self.run, self.phase, self.folder)  # log the steps that ran before an interruption

    def on_train_batch_start(self, trainer: pl.Trainer, pl_module: Any, *_: Any) -> None:
        epochs_suffice = (trainer.max_epochs or 0) >= INTERVALS * self.metrics.every
        steps = int(trainer.estimated_stepping_batches)
        due = {0} if epochs_suffice else {index * steps // INTERVALS for index in range(INTERVALS)}
        is_free = trainer.global_step == self.metrics.measured_step  # an epoch has just ended, so estimates exist
        self._begin_point(trainer, pl_module, is_free or trainer.global_step in due)

    def on_before_backward(self, trainer: pl.Trainer, pl_module: Any, loss: Tensor) -> None:
        terms, pl_module.loss_terms = pl_module.loss_terms, {}
        self.point |= {"train/loss": loss.item()} | {f"train/loss_{name}": term.item() for name, term in terms.items()}
        if self.gradients:
            with without_preconditioning(pl_module):
                norms = gradient_norms(terms, [weight for weight in pl_module.parameters() if weight.requires_grad])
            self.point |= {f"gradient/{name}": norm for name, norm in norms.items()}
        self._record_point(trainer)

    def on_fit_end(self, trainer: pl.Trainer, pl_module: Any) -> None:
        # Unlike on_train_end, this also runs if the fit was resumed after its last step. The module is on the CPU now.
        self._begin_point(trainer, pl_module.to(trainer.strategy.root_device), with_estimates=True)
        self._record_point(trainer)

    def _begin_point(self, trainer: pl.Trainer, module: pl.LightningModule, with_estimates: bool) -> None:
        self.point = {"step": trainer.global_step}
        if with_estimates and self.metrics.every and trainer.is_global_zero:
            self.point |= {f"estimate/{name}": value.item() for name, value in self.metrics.current(module).items()}

    def _record_point(self, trainer: pl.Trainer) -> None:
        if trainer.is_global_zero:
            with (self.folder / CURVE_FILE).open("a", encoding="utf-8") as file:
                file.write(json.dumps(self.point) + "\n")
            emit(CurvePoint(self.run, self.phase, self.point))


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
