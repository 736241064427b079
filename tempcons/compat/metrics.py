"""Metrics of earlier releases. Most are means over frame pairs whose flow the caller gives."""

from collections.abc import Callable
from functools import partial

from torch import Tensor
from torchmetrics import MeanMetric

from tempcons.consistency.additions.step_size import code_distances
from tempcons.consistency.metrics.ewarp import SourceFlow, e_warp
from tempcons.networks.image_generator import ImageGenerator


class NanMean(MeanMetric):
    """The running mean of ``measure``, which returns (B,) values for frames or pairs. NaN values are skipped."""

    def __init__(self, measure: Callable[..., Tensor]) -> None:
        super().__init__(nan_strategy="ignore", sync_on_compute=False)
        self.measure = measure

    def update(self, *inputs: Tensor) -> None:  # type: ignore[override]
        """Add B frames or pairs."""
        super().update(self.measure(*inputs).to(self.device))


WarpError = partial(NanMean, e_warp)


def running_mean(metric: MeanMetric) -> float | None:
    """Return the mean so far, or None if nothing was measured."""
    return metric.compute().item() if metric.weight else None


def e_warp_lai2018(a: Tensor, b: Tensor, flow_ab: Tensor, flow_ba: Tensor) -> Tensor:
    """Return the (B,) errors of frames (B, 3, H, W) along their source's flows (B, 2, H, W)."""
    return SourceFlow(flow_ab, flow_ba).error(a, b)


def code_distance(generator: ImageGenerator, codes: Tensor, refined: Tensor) -> float:
    """Return the mean distance by which a clip's codes (T, ...) have moved, in the unit of ``alpha``."""
    return code_distances(generator, codes, refined).mean().item()
