"""Losses that are not in the paper: their interface, and the two of ``recipe=tempcons``."""

from abc import ABC, abstractmethod
from collections.abc import Collection

import torch.nn.functional as F
from torch import Tensor, nn

from tempcons.consistency.flow_masks import PairFlow, RenderedPair
from tempcons.consistency.pairs import Batch, stack_pair
from tempcons.consistency.settings import PHASE_NAMES, LossConfig, Recipe
from tempcons.errors import ConfigError
from tempcons.networks.training.losses import sharpness_loss

PATTERN_PX = 4  # the period of the repeating pattern that a generator's last two upsamplings can add to the whole image
GRAIN_WEIGHT = 0.3  # the penalty for added detail, relative to the penalty for lost detail
# The weight of the L1 distance within parts that open and close, such as eyes and lips. These parts are too small to
# count in a mean over the image, so without this weight the phases would damp their motion.
PART_WEIGHT = 16.0
BLUR_PX = 3  # the pixels' error is blurred, or else a decoder would drop the fine detail that it can't place exactly
# Below this, the pixels' error grows as a square. Its gradient then fades, and the other losses take over.
MIN_SQUARED_ERROR = 1e-3
# The pixels' error is lowest for a soft image. So the detail that is lost from the target is added, with this weight.
DETAIL_WEIGHT = 0.06


class AddedLoss(nn.Module, ABC):
    """A term that is added to the paper's losses. It is moved to the phase's device, and isn't trained.

    Attributes:
        phases: "phase1", "phase2" or both. When the loss changes, only these phases run again.

    Example:
        >>> import tempcons
        >>> class WarpedL1(tempcons.AddedLoss):
        ...     def forward(self, pair, flow, batch):
        ...         difference = (pair.small - flow.warped).abs().mean(dim=1, keepdim=True)
        ...         return tempcons.masked_mean(difference, flow.mask)
        >>> list(WarpedL1().phases)
        ['phase1', 'phase2']
    """

    phases: Collection[str] = PHASE_NAMES

    @abstractmethod
    def forward(self, pair: RenderedPair, flow: PairFlow, batch: Batch) -> Tensor:
        """Return the unweighted loss, a scalar, of the rendered pairs with their flow and masks."""


class TargetLoss(AddedLoss):
    """The distance to the target video: the phase's own start, or a solved one (:mod:`.additions.start`).

    Args:
        pixels: the weight of the root mean square error. LPIPS hardly sees smooth blotches, and its gradient is noisy.
            Codes that can change each place by itself would follow that noise, and keep the blotches.
    """

    def __init__(self, pixels: float = 0.0) -> None:
        super().__init__()
        self.pixels = pixels

    def forward(self, pair: RenderedPair, flow: PairFlow, batch: Batch) -> Tensor:
        target = stack_pair(batch["target"])
        distance = pair.distance(target).mean()
        if self.pixels:
            squared = F.avg_pool2d(pair.images - target, BLUR_PX, stride=1).square().mean((1, 2, 3))
            lost_detail = DETAIL_WEIGHT * sharpness_loss(pair.images, target, GRAIN_WEIGHT, PATTERN_PX)
            distance = distance + self.pixels * ((squared + MIN_SQUARED_ERROR).sqrt().mean() + lost_detail)
        if "parts" in batch:
            return distance + PART_WEIGHT * (stack_pair(batch["parts"]) * (pair.images - target).abs()).mean()
        return distance


class SharpnessLoss(AddedLoss):
    """The local detail that is lost or added, relative to the direct edit."""

    def forward(self, pair: RenderedPair, flow: PairFlow, batch: Batch) -> Tensor:
        return sharpness_loss(pair.images, stack_pair(batch["direct"]), GRAIN_WEIGHT, PATTERN_PX)


def losses_of_phase(recipe: Recipe, phase: str) -> dict[str, LossConfig]:
    """Return the added losses of "phase1" or "phase2" by name, without those of weight 0.

    Raises:
        ConfigError: a loss has a wrong target or argument, or names a phase that doesn't exist.
    """
    # Weights that all frames share can lower the pixels' error only by fading the features.
    target = LossConfig.of(TargetLoss, recipe.lambda_target, pixels=recipe.target_pixels if phase == "phase1" else 0.0)
    losses = {"target": target, "sharp": LossConfig.of(SharpnessLoss, recipe.lambda_sharp), **recipe.losses}
    return {name: loss for name, loss in losses.items() if loss and phase in _phases(loss) and loss.weight}


def _phases(config: LossConfig) -> Collection[str]:
    config.loss.check(AddedLoss)
    of_class = getattr(config.loss.locate(), "phases", PHASE_NAMES)
    phases = config.phases or of_class
    phases = [phases] if isinstance(phases, str) else phases
    if not phases or set(phases) - set(PHASE_NAMES):
        finding = f"{config.loss.where} belongs to the phases {phases}"
        raise ConfigError("config", finding, f"known: {', '.join(PHASE_NAMES)}")
    return phases
