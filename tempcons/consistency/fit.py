"""The training loop that both phases share, and their cache keys."""

from dataclasses import asdict
from pathlib import Path
from typing import Any

import torch
from torch import Tensor

from tempcons.consistency.curves import CurveRecord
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

# Settings that only one phase reads. The other's cache key omits them, so a sweep over lambda_r runs phase 1 once.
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
    """Return everything that the result of "phase1" or "phase2" depends on, apart from the edited video."""
    unused = {"phase1": ONLY_PHASE2, "phase2": ONLY_PHASE1}[phase]
    used = {name: value for name, value in asdict(recipe).items() if name not in (*unused, "recipe")}
    networks = context.family.cache_key("perceptual", "flow", "measuring_flow")
    curve = {"estimates": bool(context.metrics_every), "gradients": context.log_gradients}  # cached with the result
    return {"recipe": used, "curve": curve, "trainer": context.trainer.cache_key(), "seed": context.seed, **networks}


def fit_phase(
    name: str,
    module: ConsistencyPhase,
    edited: Edited,
    codes: Tensor,
    target: Frames | None,
    context: Context,
    folder: Path,
) -> None:
    """Train a phase on frame pairs of the edited video, and leave the module on the CPU.

    Args:
        name: "phase1" or "phase2".
        module: the phase to train.
        edited: the direct edit.
        codes: (T, L, D) codes that the phase renders.
        target: frames for the target loss; None if the recipe has none.
        context: networks, trainer, seed and loggers.
        folder: where the checkpoint, epoch metrics and masks are written.
    """
    recipe, family, trainer, seed = module.recipe, context.family, context.trainer, context.seed
    torch.manual_seed(seed)
    pairs = AnchorPairDataModule(edited, codes, recipe.pairs, target, recipe.pairs_per_step, seed, trainer.workers)
    metrics = EpochMetrics(edited, codes, family, context.metrics_every)
    callbacks = [
        FlowMaskCallback(family.flow, family.flow_size, recipe),
        MaskImages(folder, edited, codes),
        metrics,
        CurveRecord(context.log_id, name, folder, metrics, context.log_gradients),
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
