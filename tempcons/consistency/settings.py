"""Settings of the phases, in a module that loads without Lightning."""

from dataclasses import dataclass
from typing import Literal

from tempcons.errors import check_number
from tempcons.training.settings import Schedule


@dataclass(frozen=True)
class PhaseSettings:
    """How one phase is optimised."""

    lr: float  # learning rate of Adam, or of the "motion" mapper's plain descent
    epochs: int  # an epoch visits every pair, or as many as ``steps`` allow
    schedule: Schedule = "constant"  # "constant" (the paper), or "cosine": a short rise, then down to 0
    # learning rate of Muon for the generator's convolution kernels; None: Adam trains them too
    kernel_lr: float | None = None
    steps: int | None = None  # optimiser steps in an epoch, at most; None: no limit


@dataclass(frozen=True, kw_only=True)
class Recipe:
    """Weights of the objective (Eq. 3, 5, 8) for one edit, and how it is minimised."""

    recipe: str  # names the recipe in logs and tables; it selects nothing
    alpha: float  # step of the code update (Eq. 2)
    lambda_photo: float  # photometric loss (Eq. 1)
    lambda_eps: float  # flow consistency (Eq. 3, 5, 8)
    lambda_rf: float  # size of the residuals (Eq. 4); phase 1
    lambda_r: float  # local regularisation (Eq. 7); phase 2
    lambda_m: float  # similarity to the input outside the edit (Eq. 6); phase 2, in-domain
    lambda_target: float  # pull to the target; not in the paper, 0 there
    lambda_sharp: float  # as much local detail as the direct edit has; not in the paper, 0 there
    # weights with which the target is solved (:mod:`tempcons.consistency.target`)
    target_anchor: float
    target_data: float
    pairs: Literal["anchor", "neighbour", "both"]  # "anchor" is the paper's; "both" visits those twice
    # phase 1 moves the other frame of a pair only; the anchor stays as the direct edit has it
    fixed_anchor: bool = False
    pairs_per_step: int  # frame pairs on each device in one step
    regularise_every: int  # steps between two evaluations of L_r; the term is scaled by this number
    first_layer: int  # the first synthesis convolution that phase 2 tunes; 0 for all
    last_layer: int | None = None  # the last one that it tunes, in both domains; None for all
    frozen_share: float  # share of the last synthesis layers that stay as they are out-of-domain
    visibility: float  # k of M^vis = exp(-k eps)
    outside_power: float  # power of (1 - M^PD) in Eq. 6
    detach_masks: bool  # masks carry no gradient; else the loss also falls by masking pixels away
    # first weights of the MLP, "zero" (phase 1 starts at the direct edit) or "random"
    mapper_init: Literal["zero", "random"]
    mapper: Literal["levels", "motion"] = "levels"  # the MLP reads whole codes (the paper), or how they differ
    thumbnails: bool = False  # phase 1 learns on thumbnails, where the generator has them
    phase1: PhaseSettings
    phase2: PhaseSettings

    def __post_init__(self) -> None:
        for name, value in vars(self).items():
            if isinstance(value, float):
                check_number(name, value, 0)
        check_number("pairs_per_step", self.pairs_per_step, 1)
        check_number("regularise_every", self.regularise_every, 1)
        check_number("first_layer", self.first_layer, 0)
        check_number("last_layer", self.last_layer, self.first_layer)
        for name, phase in (("phase1", self.phase1), ("phase2", self.phase2)):
            check_number(f"{name}.lr", phase.lr, 0, above=True)
            check_number(f"{name}.epochs", phase.epochs, 0)
            check_number(f"{name}.steps", phase.steps or 1, 1)
