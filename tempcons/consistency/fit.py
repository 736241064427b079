"""Training of a phase on pairs of frames."""

from dataclasses import asdict
from pathlib import Path
from typing import Any

import torch
from torch import Tensor

from tempcons.consistency.epoch_metrics import EpochMetrics
from tempcons.consistency.flow_masks import FlowMaskCallback
from tempcons.consistency.mask_images import MaskImages
from tempcons.consistency.pairs import AnchorPairDataModule
from tempcons.consistency.phase import ConsistencyPhase
from tempcons.consistency.settings import Recipe
from tempcons.context import Context
from tempcons.frames import Frames
from tempcons.results import Edited
from tempcons.training.callbacks import EpochRecord
from tempcons.training.fit import fit

# Settings of a recipe that the other phase alone reads: a sweep over lambda_r runs phase 1 once.
ONLY_PHASE1 = ("alpha", "lambda_rf", "mapper", "mapper_init", "thumbnails", "phase1")
ONLY_PHASE2 = (
    "lambda_r",
    "lambda_m",
    "outside_power",
    "regularise_every",
    "first_layer",
    "last_layer",
    "frozen_share",
    "phase2",
)


def phase_key(phase: str, recipe: Recipe, context: Context) -> dict[str, Any]:
    """What the result of "phase1" or "phase2" depends on, next to the edited video."""
    unread = {"phase1": ONLY_PHASE2, "phase2": ONLY_PHASE1}[phase]
    read = {k: v for k, v in asdict(recipe).items() if k not in (*unread, "recipe")}
    networks = context.family.cache_key("perceptual", "flow", "measuring_flow")
    return {"recipe": read, "trainer": context.trainer.cache_key(), "seed": context.seed, **networks}


def fit_phase(
    name: str,
    module: ConsistencyPhase,
    edited: Edited,
    codes: Tensor,
    target: Frames | None,
    context: Context,
    folder: Path,
) -> None:
    """Fit a phase over the pairs of the edited video; it ends on the CPU.

    Args:
        name: "phase1" or "phase2".
        module: the phase.
        edited: the direct edit.
        codes: (T, L, D) codes that the phase renders.
        target: frames that the recipe pulls to, if it does.
        context: networks, trainer, seed and loggers.
        folder: for the checkpoint.
    """
    recipe, family, trainer, seed = module.recipe, context.family, context.trainer, context.seed
    torch.manual_seed(seed)
    pairs = AnchorPairDataModule(edited, codes, recipe.pairs, target, recipe.pairs_per_step, seed, trainer.workers)
    callbacks = [
        FlowMaskCallback(family.flow, family.flow_size, recipe),
        MaskImages(folder, edited, codes),
        EpochMetrics(edited, codes, family, context.metrics_every),
        EpochRecord(folder),
    ]
    settings = recipe.phase1 if name == "phase1" else recipe.phase2
    fit(
        module,
        pairs,
        folder,
        trainer,
        f"{name} ({recipe.recipe})",
        settings.epochs,
        epoch_steps=settings.steps,
        callbacks=callbacks,
        logger=context.loggers(name),
    )
