"""Settings of the inversion methods, in a module that loads without Lightning."""

from dataclasses import dataclass

from tempcons.errors import check_number


@dataclass(frozen=True)
class JointConfig:
    """Joint optimisation of all codes of a clip (:mod:`tempcons.editing.inversion.joint_codes`)."""

    steps: int  # optimiser steps for a clip of 32 frames
    components: int  # principal components of the clip that the codes move along
    # number of leading rows that vary per frame; the others, mostly colour, are the same in all frames
    moving_rows: int
    lr: float  # peak learning rate of the shared code
    motion_lr: float  # peak learning rate of the motion directions, per unit of motion rank
    lambda_typical: float  # weight of the pull towards the generator's typical codes, where edits work best
    # steps of the coarse pass on the low-resolution proxy, as a multiple of ``steps``; 0 disables it
    rough_ratio: float = 0.0

    def __post_init__(self) -> None:
        _check_numbers("inversion.codes", self, ("steps", "components", "moving_rows"))


@dataclass(frozen=True)
class PivotalConfig:
    """Pivotal tuning of the generator's weights (Roich et al. 2021) on the whole clip."""

    steps: int  # optimiser steps for a clip of 32 frames; proportional to the clip's length
    batch: int  # frames in a step
    lr: float  # learning rate of Adam
    # weights of squared error and LPIPS
    lambda_l2: float
    lambda_lpips: float
    lambda_r: float  # weight of the local regularisation, which keeps the generator as it was around the pivots

    def __post_init__(self) -> None:
        _check_numbers("inversion.pivotal", self, ("steps", "batch"))


@dataclass(frozen=True)
class ProjectionConfig:
    """Optimisation of the codes; start, rates and schedule as in the projector of Karras et al. 2020 and PTI."""

    steps: int = 450  # optimiser steps for each batch of frames
    batch: int = 4  # frames optimised together
    lr: float = 0.01  # peak learning rate of Adam
    size: int = 256  # maximum side in px at which images are compared
    # weights of squared error and LPIPS
    lambda_l2: float = 0.1
    lambda_lpips: float = 1.0

    def __post_init__(self) -> None:
        for name in ("steps", "batch", "size"):
            check_number(f"inversion.projection.{name}", getattr(self, name), 1)


def _check_numbers(setting: str, config: object, at_least_one: tuple[str, ...]) -> None:
    for name, value in vars(config).items():
        if isinstance(value, int | float):
            check_number(f"{setting}.{name}", value, 1 if name in at_least_one else 0)
