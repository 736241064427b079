"""Gives one phase to a Trainer, as its plan says."""

import logging
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

import torch
from pytorch_lightning import Callback
from pytorch_lightning.loggers import Logger

from tempcons.consistency.pairs import AnchorPairDataModule
from tempcons.consistency.phase import ConsistencyPhase
from tempcons.consistency.plan import PhasePlan
from tempcons.networks.training.callbacks import SaveByTime, load_epochs
from tempcons.networks.training.fit import LAST_CHECKPOINT, fit
from tempcons.networks.training.settings import LIMITS

log = logging.getLogger(__name__)


def train_phase(
    plan: PhasePlan,
    module: ConsistencyPhase,
    pairs: AnchorPairDataModule,
    folder: Path,
    callbacks: Sequence[Callback],
    loggers: Sequence[Logger],
) -> None:
    """Train a phase's module, and leave it on the CPU.

    Args:
        folder: receives a checkpoint, from which a later call resumes.

    Raises:
        KeyboardInterrupt: stopped by the user.
    """
    torch.manual_seed(pairs.seed)
    label = f"{plan.phase} ({plan.recipe.recipe})"
    log.info("%s: %s", label, plan.describe())
    # The limits are part of the steps and the pairs. The validation is a single batch, which has no fractions.
    arguments = {key: value for key, value in plan.trainer.arguments.items() if key not in LIMITS}
    fit(
        module,
        pairs,
        folder,
        replace(plan.trainer, arguments=arguments),
        label,
        plan.settings.epochs,
        epoch_steps=plan.settings.steps,
        # SaveByTime comes last, as it must know whether one of the callbacks has scheduled a validation.
        callbacks=[*callbacks, SaveByTime(folder / LAST_CHECKPOINT)],
        logger=loggers,
        validates=pairs.validation is not None,
    )
    trained = describe_training(plan, folder)
    if trained != plan.describe_length():
        log.info("%s: %s", label, trained)


def describe_training(plan: PhasePlan, folder: Path) -> str:
    """Say how long a phase has trained in a folder. A callback may have stopped it early."""
    epochs = load_epochs(folder)
    if not epochs or epochs[-1]["step"] == plan.steps:
        return plan.describe_length()
    return f"stopped at step {epochs[-1]['step']}; the plan was {plan.describe_length()}"
