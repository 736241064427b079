"""Settings of the inversion methods, in a module that loads without Lightning."""

from dataclasses import dataclass

from tempcons.base.settings.typed import NonNegative, PositiveCount


@dataclass(frozen=True)
class JointConfig:
    """Joint optimisation of all codes of a clip (:mod:`tempcons.editing.inversion.joint_codes`)."""

    steps: PositiveCount  # optimiser steps for a clip of 32 frames
    components: PositiveCount  # principal components of the clip that the codes move along
    # number of leading rows that vary per frame; the others, mostly colour, are the same in all frames
    moving_rows: PositiveCount
    lr: NonNegative  # peak learning rate of the shared code
    motion_lr: NonNegative  # peak learning rate of the motion directions, per unit of motion rank
    lambda_typical: NonNegative  # weight of the pull towards the generator's typical codes, where edits work best
    # steps of the coarse pass on the low-resolution proxy, as a multiple of ``steps``; 0 disables it
    rough_ratio: NonNegative = 0.0


@dataclass(frozen=True)
class PivotalConfig:
    """Pivotal tuning of the generator's weights (Roich et al. 2021) on the whole clip."""

    steps: PositiveCount  # optimiser steps for a clip of 32 frames; proportional to the clip's length
    batch: PositiveCount  # frames in a step
    lr: NonNegative  # learning rate of Adam
    # weights of squared error and LPIPS
    lambda_l2: NonNegative
    lambda_lpips: NonNegative
    lambda_r: NonNegative  # weight of the local regularisation, which keeps the generator as it was around the pivots


@dataclass(frozen=True)
class ProjectionConfig:
    """Optimisation of the codes; start, rates and schedule as in the projector of Karras et al. 2020 and PTI."""

    steps: PositiveCount = 450  # optimiser steps for each batch of frames
    batch: PositiveCount = 4  # frames optimised together
    lr: float = 0.01  # peak learning rate of Adam
    size: PositiveCount = 256  # maximum side in px at which images are compared
    # weights of squared error and LPIPS
    lambda_l2: float = 0.1
    lambda_lpips: float = 1.0
