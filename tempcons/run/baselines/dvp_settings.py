"""Settings of Deep Video Prior. This module can be imported without Lightning."""

from dataclasses import dataclass

from tempcons.errors import check_number


@dataclass(frozen=True)
class PriorSettings:
    """Architecture and training settings of the network."""

    epochs: int  # passes over the clip, one step per frame
    lr: float  # learning rate of Adam
    lambda_perceptual: float  # weight of LPIPS, which is added to the mean absolute difference
    coarse_to_fine: bool  # train at half resolution for the first four fifths of the epochs
    width: int  # channels of the network's first level

    def __post_init__(self) -> None:
        check_number("baselines.dvp.epochs", self.epochs, 1)
        check_number("baselines.dvp.width", self.width, 1)
        check_number("baselines.dvp.lr", self.lr, 0, above=True)
        check_number("baselines.dvp.lambda_perceptual", self.lambda_perceptual, 0)
