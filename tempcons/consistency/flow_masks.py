"""The callback that gives a phase the flow and masks of a rendered pair (Xu 2022, Section 3.2)."""

from dataclasses import dataclass
from functools import cached_property

import pytorch_lightning as pl
import torch
from torch import Tensor, nn

from tempcons.consistency.losses import difference_mask, fuse_masks, visibility_mask
from tempcons.consistency.settings import Recipe
from tempcons.networks.flow import FlowNetwork
from tempcons.networks.perceptual import FeatureDistance, Features
from tempcons.warp import downscale, round_trip_error, warp


class RenderedPair:
    """Images of B pairs as rendered now; what several losses look at is computed once.

    Args:
        images: (2B, 3, H, W) in [-1, 1], the B anchors first.
        size: side in px at which flow is computed.
        lpips: perceptual network.
    """

    def __init__(self, images: Tensor, size: int, lpips: FeatureDistance) -> None:
        self.images, self.size, self.lpips = images.clamp(-1, 1), size, lpips

    @cached_property
    def features(self) -> Features:
        """LPIPS features of the images."""
        return self.lpips.features(self.images)

    @cached_property
    def small(self) -> Tensor:
        """The images at the size of the flow."""
        return downscale(self.images, self.size)

    @cached_property
    def small_features(self) -> Features:
        """LPIPS features of ``small``."""
        return self.features if self.small is self.images else self.lpips.features(self.small)

    def distance(self, others: Tensor) -> Tensor:
        """(2B,) perceptual distance to other images."""
        perceptual = self.lpips.distance_of_features(self.features, self.lpips.features(others))
        return perceptual + colour_map(self.images, others).mean((1, 2, 3))

    def distance_map(self, others: Tensor) -> Tensor:
        """(2B, 1, H, W) spatial perceptual distance to other images, of the same size or at that of the flow."""
        same = others.shape == self.images.shape
        own, features = (self.images, self.features) if same else (self.small, self.small_features)
        perceptual = self.lpips.map_of_features(features, self.lpips.features(others), others.shape[-2:])
        return perceptual + colour_map(own, others)


@dataclass(frozen=True)
class PairFlow:
    """Flow and masks of B pairs at the size of the flow, each on its own frame's grid, anchors first."""

    flow: Tensor  # (2B, 2, S, S) px, to the other frame of the pair
    error: Tensor  # (2B, 1, S, S) round-trip error in px
    visible: Tensor  # (2B, 1, S, S) M^vis, 0 where the flow leaves the image
    mask: Tensor  # (2B, 1, S, S) fused mask M, 0 likewise
    warped: Tensor  # (2B, 3, S, S) the other frame on this one's grid
    to_input: Tensor | None  # (2B, 1, H, W) spatial distance to the aligned input; None out-of-domain
    difference: Tensor | None  # (2B, 1, H, W) M^PD; None out-of-domain


class FlowMaskCallback(pl.Callback):
    """Computes flow and masks of rendered pairs inside the training graph.

    It attaches itself to the phase as ``flow_masks``. With a differentiable flow network gradients run through flow
    and warp into the images.

    Args:
        flow: flow network.
        size: side in px at which flow is computed; images are brought there by area averaging.
        recipe: sharpness of the visibility, and whether masks carry gradients.
    """

    def __init__(self, flow: FlowNetwork, size: int, recipe: Recipe) -> None:
        self.flow, self.size, self.recipe = flow, size, recipe

    def setup(self, trainer: pl.Trainer, pl_module: pl.LightningModule, stage: str) -> None:
        pl_module.flow_masks = self  # type: ignore[assignment]

    def on_fit_start(self, trainer: pl.Trainer, pl_module: pl.LightningModule) -> None:
        if isinstance(self.flow, nn.Module):
            self.flow.to(pl_module.device)

    def __call__(self, pair: RenderedPair, inputs: Tensor | None) -> PairFlow:
        """Flow and masks of a pair.

        Args:
            pair: rendered images.
            inputs: (2B, 3, H, W) their aligned input frames; None out-of-domain, where M^PD means nothing.
        """
        anchor, frame = pair.small.chunk(2)
        forward, backward = self.flow.pair(anchor, frame)
        flow, back = torch.cat([forward, backward]), torch.cat([backward, forward])
        error = round_trip_error(flow, back)
        warped, inside = warp(torch.cat([frame, anchor]), flow)
        to_input = difference = small_difference = None
        if inputs is not None:
            to_input = pair.distance_map(inputs)
            difference = self._mask(difference_mask(to_input))
            small_difference = downscale(difference, self.size)
        visible = self._mask(visibility_mask(error, self.recipe.visibility))
        mask = fuse_masks(visible, small_difference) * inside
        return PairFlow(flow, error, visible * inside, mask, warped, to_input, difference)

    def _mask(self, mask: Tensor) -> Tensor:
        return mask.detach() if self.recipe.detach_masks else mask


def colour_map(x: Tensor, y: Tensor) -> Tensor:
    """(B, 1, H, W) mean absolute difference of colours."""
    return (x - y).abs().mean(dim=1, keepdim=True)
